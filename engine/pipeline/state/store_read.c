#include "pipeline/state/store_read.h"

#include <string.h>

#include "base/lock.h"
#include "base/memory.h"
#include "base/profile/activity.h"
#include "pipeline/state/recent/recent.h"
#include "pipeline/state/store_database.h"
#include "pipeline/state/store_neighbors.h"
#include "pipeline/state/store_status.h"

#define FILL_EVERY 13 /* a prime, so that each shard gets its turn */

static int report_no_key(struct error *e)
{
    return error_set(e, MILL_ENOENT, "no such key in the data directory");
}

static int append_value(const struct rocksdb_store *s, struct buffer *into, struct slice value,
                        struct error *e)
{
    int rc = buffer_append(into, value.data, value.size);
    return rc == 0 ? 0
                   : error_set(e, rc, "%s: a value of %zu bytes; at most %zu fit here", s->path,
                               value.size, into->max);
}

static struct slice value_of(const rocksdb_pinnableslice_t *pinned)
{
    struct slice value;
    value.data = rocksdb_pinnableslice_value(pinned, &value.size);
    value.data = value.size == 0 ? "" : value.data;
    return value;
}

static int get_from_tables(struct rocksdb_store *s, enum store_family f, struct slice key,
                           struct buffer *value, struct error *e)
{
    WORKING_ON(f == STORE_STATE ? WORK_TABLES : WORK_STORE);
    char *text = NULL;
    rocksdb_pinnableslice_t *found =
        rocksdb_get_pinned_cf(s->db, s->read, store_handle(s, f), key.data, key.size, &text);
    if (text != NULL) {
        return store_status_fail(s->path, store_status_of(text), text, e);
    }
    int rc = found == NULL ? report_no_key(e) : append_value(s, value, value_of(found), e);
    rocksdb_pinnableslice_destroy(found);
    return rc;
}

int store_read_get(struct store *base, enum store_family f, struct slice key, struct buffer *value,
                   struct error *e)
{
    struct rocksdb_store *s = store_when_whole(base);
    if (f == STORE_STATE) {
        LOCKED(&s->recent->lock);
        struct recent_view view;
        recent_view_init(&view, s->recent->pages, s->recent->older);
        struct sorted_change c;
        if (recent_view_find(&view, key, &c)) {
            return c.is_removal ? report_no_key(e)
                                : append_value(s, value, sorted_change_value(&c), e);
        }
    }
    return get_from_tables(s, f, key, value, e);
}

static void ask_for(struct store_asked *a, const struct store_lookup *l, uint32_t place)
{
    a->places[a->count] = place;
    a->keys[a->count] = l->keys[place].data;
    a->sizes[a->count++] = l->keys[place].size;
}

/* @param may_have  out, for each key: whether the tables under the view may have it */
static void take_view(struct rocksdb_store *s, const struct store_lookup *l,
                      struct recent_view *view, bool *may_have)
{
    LOCKED(&s->recent->lock);
    recent_share(s->recent, view);
    for (uint32_t i = 0; i < l->count; i++) {
        may_have[i] = recent_tables_may_have(s, l->keys[i]);
    }
}

/* @param view  out: the values in l->found are borrowed from the view */
static void find_recent(struct rocksdb_store *s, struct store_lookup *l, struct recent_view *view,
                        struct store_asked *rest)
{
    OWNED bool *may_have = memory_alloc(l->count * sizeof *may_have);
    take_view(s, l, view, may_have);
    struct recent_view ahead = *view;
    for (uint32_t i = 0; i < l->count; i++) {
        for (int layer = 0; layer < VIEW_LAYERS && i + PAGES_AHEAD < l->count; layer++) {
            pages_expect(&ahead.cursors[layer], l->keys[i + PAGES_AHEAD]);
        }
        struct sorted_change c;
        bool is_recent = recent_view_find(view, l->keys[i], &c);
        if (is_recent && !c.is_removal) {
            l->found[i] = sorted_change_value(&c);
        } else if (!is_recent && may_have[i]) {
            ask_for(rest, l, i);
        }
    }
}

/* Most blocks of PARTS are read once, and would only push others out of the block cache. So few
 * lookups fill it, which is enough for indexes, filters and blocks that are read often. */
static const rocksdb_readoptions_t *options_for(struct rocksdb_store *s, enum store_family f)
{
    bool fills = f != STORE_PARTS || atomic_fetch_add(&s->parts_lookups, 1) % FILL_EVERY == 0;
    return fills ? s->read : s->read_once;
}

/* @param values  out, for each asked key. @return 0, or what the first key failed with */
static int find_in_tables(struct rocksdb_store *s, struct store_lookup *l,
                          const struct store_asked *a, rocksdb_pinnableslice_t **values,
                          struct error *e)
{
    WORKING_ON(l->family == STORE_STATE ? WORK_TABLES : WORK_STORE);
    OWNED char **errors = memory_zero(a->count, sizeof *errors);
    rocksdb_batched_multi_get_cf(s->db, options_for(s, l->family), store_handle(s, l->family),
                                 a->count, a->keys, a->sizes, values, errors, true);
    int rc = 0;
    for (uint32_t i = 0; i < a->count; i++) {
        if (errors[i] != NULL) {
            rc = store_status_fail(s->path, store_status_of(errors[i]), errors[i],
                                   rc == 0 ? e : NULL);
        } else if (values[i] != NULL) {
            l->found[a->places[i]] = value_of(values[i]);
        }
    }
    return rc;
}

/* Copy the values that were found, which are still borrowed, into l->values. */
static int copy_values(const struct rocksdb_store *s, struct store_lookup *l, struct error *e)
{
    size_t bytes = 0;
    for (uint32_t i = 0; i < l->count; i++) {
        bytes += l->found[i].size;
    }
    int rc = buffer_reserve(l->values, bytes);
    for (uint32_t i = 0; i < l->count && rc == 0; i++) {
        struct slice value = l->found[i];
        if (value.data != NULL) {
            l->found[i].data = value.size == 0 ? "" : l->values->data + l->values->size;
            rc = buffer_append(l->values, value.data, value.size);
        }
    }
    return rc == 0 ? 0 : error_set(e, rc, "%s: %zu bytes do not fit", s->path, bytes);
}

static size_t bytes_found(const struct store_lookup *l)
{
    size_t bytes = 0;
    for (uint32_t i = 0; i < l->count; i++) {
        bytes += l->found[i].data != NULL ? l->keys[i].size + l->found[i].size : 0;
    }
    return bytes;
}

int store_read_get_many(struct store *base, struct store_lookup *l, struct error *e)
{
    struct rocksdb_store *s = store_when_whole(base);
    OWNED uint32_t *places = memory_alloc(l->count * sizeof *places);
    OWNED const char **keys = memory_alloc(l->count * sizeof *keys);
    OWNED size_t *sizes = memory_alloc(l->count * sizeof *sizes);
    OWNED rocksdb_pinnableslice_t **values = memory_zero(l->count, sizeof(void *));
    struct store_asked asked = {0, places, keys, sizes};
    struct recent_view view;
    bool has_recent = l->family == STORE_STATE;
    memset(l->found, 0, l->count * sizeof *l->found);
    if (has_recent) {
        find_recent(s, l, &view, &asked);
    }
    for (uint32_t i = 0; i < l->count && !has_recent; i++) {
        ask_for(&asked, l, i);
    }
    OWNED_ARENA copies = {0};
    uint32_t done = store_neighbors_find(s, l, &asked, &copies);
    struct store_asked rest = {asked.count - done, places + done, keys + done, sizes + done};
    int rc = rest.count > 0 ? find_in_tables(s, l, &rest, values, e) : 0;
    rc = rc == 0 ? copy_values(s, l, e) : rc;
    for (uint32_t i = 0; i < rest.count; i++) {
        rocksdb_pinnableslice_destroy(values[i]);
    }
    if (has_recent) {
        recent_release(s->recent, &view, bytes_found(l));
    }
    if (rc != 0) {
        memset(l->found, 0, l->count * sizeof *l->found);
    }
    return rc;
}
