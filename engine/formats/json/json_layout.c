#include "formats/json/json_layout.h"

#include <string.h>

#include "formats/json/json_plain.h"
#include "pipeline/format/decoder.h"

#define JUDGED_AFTER 256
#define MISSED_MAX   (JUDGED_AFTER / 4)
#define PAUSE_LINES  8192
#define NESTED_MAX   16 /* objects that a layout enters */
#define NESTED_TRIES 32 /* layouts that enter objects, before it shows that their shapes vary */

/* --- reading --- */

/* @param values  out: all values of the line */
static bool read_line(const struct json_layout *layout, struct slice line, struct slice *values)
{
    const char *at = line.data;
    const char *end = line.data + line.size;
    const struct json_key *gap = layout->gaps;
    for (uint32_t i = 0; i < layout->value_count; i++, gap++) {
        bool is_sure = false;
        const char *value = at + gap->size;
        at = json_key_has(gap, at) ? plain_end_of_value(value, end, &is_sure) : NULL;
        if (at == NULL) {
            return false;
        }
        values[i] = (struct slice){value, (size_t)(at - value)};
    }
    return (size_t)(end - at) == gap->size && json_key_has(gap, at);
}

static void judge(struct json_layouts *l, uint32_t fitted, uint32_t missed)
{
    l->tried += fitted + missed;
    l->missed += missed;
    if (l->tried >= JUDGED_AFTER) {
        l->pause_left = l->missed > MISSED_MAX ? PAUSE_LINES : 0;
        l->tried = l->missed = 0;
    }
}

static void try_next(struct json_layouts *l)
{
    l->newest = l->newest + 1 < l->count ? l->newest + 1 : 0;
}

bool json_layouts_read(struct json_layouts *l, struct slice line, struct slice *tokens,
                       uint32_t count)
{
    if (l->pause_left > 0) {
        l->pause_left--;
        return false;
    }
    struct slice values[JSON_LAYOUT_VALUES_MAX];
    uint32_t left = l->count;
    for (; left > 0 && !read_line(&l->items[l->newest], line, values); left--) {
        try_next(l);
    }
    judge(l, left > 0, left == 0);
    if (left == 0) {
        return false;
    }
    struct json_layout *layout = &l->items[l->newest];
    for (uint32_t i = 0; i < count; i++) {
        tokens[i].data = NULL;
    }
    for (uint32_t i = 0; i < layout->value_count; i++) {
        if (layout->gaps[i].field >= 0) {
            tokens[layout->gaps[i].field] = values[i];
        }
    }
    json_fixed_layout_adapt(&l->fixed_layouts[l->newest], layout->gaps, values,
                            layout->value_count);
    return true;
}

void json_layouts_fill(struct json_layouts *l, struct decoder_rows *rows)
{
    for (uint32_t left = l->pause_left == 0 ? l->count : 0; left > 0 && rows->count > 0;) {
        uint32_t read = json_fixed_layout_fill(&l->fixed_layouts[l->newest], rows);
        judge(l, read, 0);
        left = read > 0 ? l->count - 1 : left - 1;
        if (rows->count > 0) {
            try_next(l);
        }
    }
}

/* --- learning --- */

static int32_t field_at(const char *value, const struct slice *tokens, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (tokens[i].data == value) {
            return (int32_t)i;
        }
    }
    return -1;
}

/*
 * Find the value of the member that begins at or after `at`, in a line that is good JSON.
 * @return NULL: its key is not plain
 */
static const char *find_value(const char *at, const char *end)
{
    const char *key = memchr(at, '"', (size_t)(end - at));
    const char *value = key == NULL ? NULL : plain_end_of_string(key + 1, end);
    while (value != NULL && (*value == ':' || *value == ' ' || *value == '\t')) {
        value++;
    }
    return value;
}

/* The walk treats control characters as part of a bare word; here they end the word. */
static bool is_end_of_value(char c)
{
    return c == ',' || c == '}' || json_is_blank(c);
}

/* Whether a value is a plain object with members. */
static bool may_enter(const char *value, const char *end)
{
    return value != NULL && value[0] == '{' && value[1] == '"' &&
           plain_end_of_container(value, end) != NULL;
}

/* @param objects_left  in and out: so many objects that are no wanted field may be entered */
static bool learn(struct json_layout *layout, struct slice line, const struct slice *tokens,
                  uint32_t count, uint32_t *objects_left)
{
    const char *at = line.data;
    const char *end = line.data + line.size;
    layout->value_count = 0;
    while (memchr(at, '"', (size_t)(end - at)) != NULL) {
        bool is_sure = false;
        const char *value = find_value(at, end);
        for (; *objects_left > 0 && may_enter(value, end) && field_at(value, tokens, count) < 0;
             --*objects_left) {
            value = find_value(value, end);
        }
        const char *next = value == NULL ? NULL : plain_end_of_value(value, end, &is_sure);
        if (next == NULL || !is_end_of_value(*next) || value - at > JSON_KEY_BYTES ||
            layout->value_count == JSON_LAYOUT_VALUES_MAX) {
            return false;
        }
        json_key_set(&layout->gaps[layout->value_count++], at, (uint32_t)(value - at),
                     field_at(value, tokens, count));
        at = next;
    }
    bool has_end = end - at <= JSON_KEY_BYTES;
    if (has_end) {
        json_key_set(&layout->gaps[layout->value_count], at, (uint32_t)(end - at), -1);
    }
    return has_end && layout->value_count > 0;
}

void json_layouts_learn(struct json_layouts *l, struct slice line, const struct slice *tokens,
                        uint32_t count)
{
    if (l->pause_left > 0) {
        return;
    }
    struct json_layout learned;
    uint32_t objects_max = l->nested_count < NESTED_TRIES ? NESTED_MAX : 0;
    uint32_t objects_left = objects_max;
    bool is_learned = learn(&learned, line, tokens, count, &objects_left);
    bool is_nested = objects_left < objects_max;
    if (!is_learned && !(is_nested && learn(&learned, line, tokens, count, &(uint32_t){0}))) {
        return;
    }
    if (is_nested && ++l->nested_count == NESTED_TRIES) {
        l->count = l->newest = l->oldest = 0;
        return;
    }
    l->items[l->oldest] = learned;
    json_fixed_layout_clear(&l->fixed_layouts[l->oldest]);
    l->newest = l->oldest;
    l->oldest = (l->oldest + 1) % JSON_LAYOUTS_MAX;
    l->count += l->count < JSON_LAYOUTS_MAX;
}
