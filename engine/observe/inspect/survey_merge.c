#include "observe/inspect/survey_merge.h"

#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/pack.h"

struct survey_answers survey_answers_field(const struct survey_answers *all, const char *name)
{
    struct survey_answers fields = *all;
    for (uint32_t i = 0; i < all->count; i++) {
        fields.items[i].body = cell_find(all->items[i].body, name);
    }
    return fields;
}

/* --- lists --- */

struct cursor {
    struct slice list;
    size_t at;
    uint32_t left; /* items, including `item` */
    struct slice item;
};

static struct cursor cursor_begin(struct slice list)
{
    struct cursor c = {.list = list};
    c.at = msgpack_array_header(list.data, list.size, &c.left);
    c.left = c.at > 0 ? c.left : 0;
    c.item = c.left > 0 ? msgpack_next(list, &c.at) : c.item;
    return c;
}

static void cursor_step(struct cursor *c)
{
    c->item = --c->left > 0 ? msgpack_next(c->list, &c->at) : (struct slice){0};
}

/* --- sorted lists --- */

typedef bool (*is_before_fn)(struct slice a, struct slice b);

/*
 * Merge sorted lists, and append the first `limit` items as a list.
 * @param end  only items before this item are taken; may be empty
 * @return the item that would follow; empty: no item follows
 */
static struct slice merge(const struct survey_answers *all, is_before_fn is_before, uint32_t limit,
                          struct slice end, struct buffer *into)
{
    struct cursor cursors[SURVEY_INSTANCES_MAX];
    size_t begin = into->size;
    for (uint32_t i = 0; i < all->count; i++) {
        cursors[i] = cursor_begin(all->items[i].body);
    }
    for (uint32_t count = 0;; count++) {
        struct cursor *first = NULL;
        struct slice next = end;
        for (struct cursor *c = cursors; c < cursors + all->count; c++) {
            if (c->left > 0 && (next.size == 0 || is_before(c->item, next))) {
                first = c;
                next = c->item;
            }
        }
        if (first == NULL || count == limit) {
            pack_array_from(into, begin);
            return next;
        }
        (void)!buffer_append(into, next.data, next.size);
        cursor_step(first);
    }
}

static bool by_shard(struct slice a, struct slice b)
{
    return survey_number(a, "shard") < survey_number(b, "shard");
}

static bool by_key(struct slice a, struct slice b)
{
    a = survey_text(a, "key");
    b = survey_text(b, "key");
    return slice_compare(a, b) < 0;
}

static bool by_since(struct slice a, struct slice b)
{
    double later_by = survey_number(b, "since") - survey_number(a, "since");
    return later_by != 0 ? later_by > 0 : by_key(a, b);
}

void survey_merge_states(const struct survey_answers *all, uint32_t limit, struct buffer *into)
{
    (void)merge(all, by_shard, limit, (struct slice){0}, into);
}

/* The page ends at the smallest `next`: beyond it, one instance's keys would be missing. */
void survey_merge_pages(const struct survey_answers *all, uint32_t limit, struct buffer *into)
{
    struct survey_answers states = survey_answers_field(all, "states");
    struct slice end = {0};
    for (uint32_t i = 0; i < all->count; i++) {
        struct slice next = cell_find(all->items[i].body, "next");
        bool has_next = survey_text(next, "key").size > 0;
        end = has_next && (end.size == 0 || by_key(next, end)) ? next : end;
    }
    pack_map(into, 2);
    pack_name(into, "states");
    end = merge(&states, by_key, limit, end, into);
    pack_name(into, "next");
    pack_map(into, 1);
    pack_slice(into, "key", survey_text(end, "key"));
}

/* --- sums --- */

/* An instance that has not run a batch yet has an empty list. */
static struct cursor find_longest(const struct survey_answers *all)
{
    struct cursor longest = {.left = 0};
    for (uint32_t i = 0; i < all->count; i++) {
        struct cursor c = cursor_begin(all->items[i].body);
        longest = c.left > longest.left ? c : longest;
    }
    return longest;
}

/* Return from each list the item that has the same id as `item`. */
static struct survey_answers find_same(const struct survey_answers *all, struct slice item,
                                       const char *id)
{
    struct survey_answers same = *all;
    for (uint32_t i = 0; i < all->count; i++) {
        struct cursor c = cursor_begin(all->items[i].body);
        while (c.left > 0 && !slice_equal(survey_text(c.item, id), survey_text(item, id))) {
            cursor_step(&c);
        }
        same.items[i].body = c.item;
    }
    return same;
}

/* Append the fields of a map. */
static void pack_sum(struct slice item, const struct survey_answers *same,
                     const struct survey_sum *how, struct buffer *into)
{
    pack_copy(into, how->id, cell_find(item, how->id));
    for (const char *const *name = how->copied; *name != NULL; name++) {
        pack_copy(into, *name, cell_find(item, *name));
    }
    for (const char *const *name = how->summed; *name != NULL; name++) {
        double sum = 0;
        bool is_there = false;
        for (uint32_t i = 0; i < same->count; i++) {
            sum += survey_number(same->items[i].body, *name);
            is_there = is_there || cell_find(same->items[i].body, *name).size > 0;
        }
        if (is_there) {
            pack_number(into, *name, sum);
        }
    }
}

void survey_merge_sums(const struct survey_answers *all, const struct survey_sum *how,
                       struct buffer *into)
{
    struct cursor c = find_longest(all);
    for (pack_array(into, c.left); c.left > 0; cursor_step(&c)) {
        struct survey_answers same = find_same(all, c.item, how->id);
        size_t begin = into->size;
        pack_sum(c.item, &same, how, into);
        pack_map_from(into, begin);
    }
}

void survey_merge_sums_and_keys(const struct survey_answers *all, const struct survey_sum *how,
                                uint32_t limit, struct buffer *into)
{
    struct cursor c = find_longest(all);
    for (pack_array(into, c.left); c.left > 0; cursor_step(&c)) {
        struct survey_answers same = find_same(all, c.item, how->id);
        struct survey_answers keys = survey_answers_field(&same, "keys");
        size_t begin = into->size;
        pack_sum(c.item, &same, how, into);
        pack_name(into, "keys");
        (void)merge(&keys, by_since, limit, (struct slice){0}, into);
        pack_map_from(into, begin);
    }
}
