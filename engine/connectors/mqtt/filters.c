#include "connectors/mqtt/filters.h"

static const char *find_filter(struct slice filters, struct slice wanted)
{
    for (struct slice filter; mqtt_next_filter(&filters, &filter);) {
        if (slice_equal(filter, wanted)) {
            return filter.data;
        }
    }
    return NULL;
}

bool mqtt_filters_have(struct slice filters, struct slice filter)
{
    return find_filter(filters, filter) != NULL;
}

uint32_t mqtt_filters_count(struct slice filters)
{
    uint32_t count = 0;
    for (struct slice filter; mqtt_next_filter(&filters, &filter);) {
        count++;
    }
    return count;
}

void mqtt_filters_add(struct buffer *filters, struct slice filter)
{
    (void)!buffer_append(filters, filter.data, filter.size + 1);
}

bool mqtt_filters_remove(struct buffer *filters, struct slice filter)
{
    const char *found = find_filter(buffer_slice(filters), filter);
    if (found != NULL) {
        size_t at = (size_t)(found - filters->data);
        filters->size -= filter.size + 1;
        memmove(filters->data + at, found + filter.size + 1, filters->size - at);
    }
    return found != NULL;
}

/* Take the first level. After the last level, `rest` has no data. */
static struct slice take_level(struct slice *rest)
{
    const char *end = memchr(rest->data, '/', rest->size);
    struct slice level = {rest->data, end == NULL ? rest->size : (size_t)(end - rest->data)};
    *rest = end == NULL ? (struct slice){0} : (struct slice){end + 1, rest->size - level.size - 1};
    return level;
}

static bool filter_matches(struct slice filter, struct slice topic)
{
    if ((*topic.data == '$') != (*filter.data == '$')) { /* no wildcard matches $SYS */
        return false;
    }
    while (filter.data != NULL) {
        struct slice level = take_level(&filter);
        if (slice_is(level, "#")) {
            return true;
        }
        if (topic.data == NULL ||
            !(slice_equal(take_level(&topic), level) || slice_is(level, "+"))) {
            return false;
        }
    }
    return topic.data == NULL;
}

bool mqtt_filters_match(struct slice filters, struct slice topic)
{
    for (struct slice filter; topic.size > 0 && mqtt_next_filter(&filters, &filter);) {
        if (filter_matches(filter, topic)) {
            return true;
        }
    }
    return false;
}
