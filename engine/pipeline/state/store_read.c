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

static int get_state(struct rocksdb_store *s, struct slice key, struct buffer *value,
                     struct error *e)
{
    struct recent *r = s->recent;
    uint64_t write_count = 0;
    {
        LOCKED(&r->lock);
        struct recent_view view;
        recent_view_init(&view, r->pages, r->older);
        struct sorted_change c;
        if (recent_view_find(&view, key, &c) ||
            pages_find(&(struct pages_cursor){.pages = r->notes}, key, &c)) {
            return c.is_removal ? report_no_key(e)
                                : append_value(s, value, sorted_change_value(&c), e);
        }
        write_count = r->write_count;
    }
    size_t before = value->size;
    int rc = get_from_tables(s, STORE_STATE, key, value, e);
    if (rc == MILL_ENOENT) {
        recent_keep_note(r, key, (struct slice){NULL, 0}, write_count);
    } else if (rc == 0 && value->size > before) {
        recent_keep_note(r, key, slice_after(buffer_slice(value), before), write_count);
    }
    return rc;
}

int store_read_get(struct store *base, enum store_family f, struct slice key, struct buffer *value,
                   struct error *e)
{
    struct rocksdb_store *s = store_when_whole(base);
    return f == STORE_STATE ? get_state(s, key, value, e) : get_from_tables(s, f, key, value, e);
}

/* Set the keys of the places. */
static void ask_for(struct store_asked *a, const struct store_lookup *l)
{
    for (uint32_t i = 0; i < a->count; i++) {
        a->keys[i] = l->keys[a->places[i]].data;
        a->sizes[i] = l->keys[a->places[i]].size;
    }
}

static void take_view(struct rocksdb_store *s, struct recent_view *view)
{
    LOCKED(&s->recent->lock);
    recent_share(s->recent, view);
}

/* Leave the places of the keys that the tables must be asked for.
 * @param view  out: the values in l->found are borrowed from the view */
static void find_recent(struct rocksdb_store *s, struct store_lookup *l, struct recent_view *view,
                        struct store_asked *rest)
{
    take_view(s, view);
    struct pages_lookup lacking = {l->keys, l->found, rest->places, rest->count};
    for (int layer = 0; layer < VIEW_LAYERS; layer++) {
        pages_find_many(view->pages[layer], &lacking);
    }
    LOCKED(&s->recent->lock);
    rest->count = 0;
    for (uint32_t i = 0; i < lacking.count; i++) {
        uint32_t place = rest->places[rest->count] = lacking.places[i];
        rest->count += recent_tables_may_have(s, l->keys[place]);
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
    struct store_asked asked = {l->count, places, keys, sizes};
    struct recent_view view;
    bool has_recent = l->family == STORE_STATE;
    memset(l->found, 0, l->count * sizeof *l->found);
    for (uint32_t i = 0; i < l->count; i++) {
        places[i] = i;
    }
    if (has_recent) {
        find_recent(s, l, &view, &asked);
    }
    ask_for(&asked, l);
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
