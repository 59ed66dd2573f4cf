#include "pipeline/state/store_walk.h"

#include "base/lock.h"
#include "base/memory.h"
#include "pipeline/data/key.h"
#include "pipeline/state/recent/recent.h"
#include "pipeline/state/store_options.h"

struct walk {
    struct store_iterator base;
    struct rocksdb_store *store;
    char *to; /* the end of the walk; RocksDB borrows it */
    size_t to_size;

    rocksdb_readoptions_t *read;
    rocksdb_iterator_t *tables; /* NULL: the tables have nothing for this walk */
    struct slice table_key;
    bool has_table_key;
    bool is_table_key_used; /* also true before the first key is read */
    bool is_begun;

    bool has_view; /* false: the walk is not over STATE */
    struct recent_view view;
    struct sorted_change change;
    bool has_change;

    bool notes_gap; /* it notes the gap from `from` to the first key that it finds */
    struct time_key from;
    uint64_t write_count;
};

static bool is_before_end(const struct walk *w, struct slice key)
{
    return w->to == NULL || key_compare(key.data, key.size, w->to, w->to_size) < 0;
}

static void read_change(struct walk *w)
{
    w->has_change =
        recent_view_next(&w->view, &w->change) && is_before_end(w, sorted_change_key(&w->change));
}

static void open_tables(struct walk *w, enum store_family f)
{
    w->read = store_walk_options();
    if (w->to != NULL) {
        rocksdb_readoptions_set_iterate_upper_bound(w->read, w->to, w->to_size);
    }
    w->tables = rocksdb_create_iterator_cf(w->store->db, w->read, store_handle(w->store, f));
    w->is_table_key_used = true;
}

/* Take the pages and the tables of one moment. @return where the walk really begins */
static struct slice open_state(struct walk *w, struct slice from, char room[TIME_KEY_BYTES])
{
    struct recent *r = w->store->recent;
    LOCKED(&r->lock);
    recent_share(r, &w->view);
    w->has_view = true;
    w->write_count = r->write_count;
    w->notes_gap = from.size == TIME_KEY_BYTES && time_key_read(from, &w->from);
    bool is_past_tables = false;
    if (w->notes_gap) {
        struct time_key first = time_bounds_skip_gap(r->bounds, w->from);
        from = time_key_write(first, room);
        is_past_tables = w->to_size >= sizeof first.sequence &&
                         bytes_get_u32(w->to) == first.sequence &&
                         time_bounds_is_past_end(r->bounds, first);
    }
    if (!is_past_tables && is_before_end(w, from)) {
        open_tables(w, STORE_STATE);
    }
    return from;
}

struct store_iterator *store_walk_begin(struct store *base, enum store_family f, struct slice from,
                                        struct slice to)
{
    struct walk *w = memory_zero(1, sizeof *w);
    char room[TIME_KEY_BYTES];
    w->base.ops = base->ops;
    w->store = store_when_whole(base);
    if (f == STORE_REDO && to.size == 0) {
        to = (struct slice){CHANGE_LOG_PREFIX, CHANGE_LOG_PREFIX_BYTES};
    }
    w->to = to.size > 0 ? memory_copy(to.data, to.size) : NULL;
    w->to_size = to.size;
    from.data = from.size > 0 ? from.data : "";
    if (f == STORE_STATE) {
        from = open_state(w, from, room);
        recent_view_seek(&w->view, from);
        read_change(w);
    } else {
        open_tables(w, f);
    }
    if (w->tables != NULL) {
        rocksdb_iter_seek(w->tables, from.data, from.size);
    }
    atomic_fetch_add(&w->store->iterators, 1);
    return &w->base;
}

/* After an error, each call returns that error again. */
static int read_table_key(struct walk *w, struct error *e)
{
    if (w->is_begun && rocksdb_iter_valid(w->tables)) {
        rocksdb_iter_next(w->tables);
    }
    w->is_begun = true;
    w->has_table_key = rocksdb_iter_valid(w->tables);
    char *text = NULL;
    if (w->has_table_key) {
        w->table_key.data = rocksdb_iter_key(w->tables, &w->table_key.size);
    } else {
        rocksdb_iter_get_error(w->tables, &text);
    }
    w->is_table_key_used = text != NULL;
    return text == NULL ? 0 : store_status_fail(w->store->path, store_status_of(text), text, e);
}

static int find_next(struct walk *w, struct slice *key, struct slice *value, struct error *e)
{
    for (;;) {
        int rc = w->is_table_key_used ? read_table_key(w, e) : 0;
        if (rc != 0 || (!w->has_table_key && !w->has_change)) {
            return rc;
        }
        struct sorted_change c = w->change;
        int order = w->has_table_key ? -1 : 1;
        if (w->has_table_key && w->has_change) {
            order = key_compare(w->table_key.data, w->table_key.size, c.key, c.key_size);
        }
        w->is_table_key_used = order <= 0;
        if (order < 0) {
            *key = w->table_key;
            value->data = rocksdb_iter_value(w->tables, &value->size);
            return 1;
        }
        read_change(w);
        if (!c.is_removal) {
            *key = sorted_change_key(&c);
            *value = sorted_change_value(&c);
            return 1;
        }
    }
}

static void note_gap(struct walk *w, struct slice next)
{
    struct recent *r = w->store->recent;
    LOCKED(&r->lock);
    if (r->write_count == w->write_count) {
        time_bounds_note_gap(r->bounds, w->from, next);
    }
}

int store_walk_next(struct store_iterator *base, struct slice *key, struct slice *value,
                    struct error *e)
{
    struct walk *w = (struct walk *)base;
    int rc = find_next(w, key, value, e);
    if (w->notes_gap && rc >= 0) {
        note_gap(w, rc == 1 ? *key : (struct slice){w->to, w->to_size});
    }
    w->notes_gap = false;
    return rc;
}

void store_walk_end(struct store_iterator *base)
{
    struct walk *w = (struct walk *)base;
    if (w->tables != NULL) {
        rocksdb_iter_destroy(w->tables);
        rocksdb_readoptions_destroy(w->read);
    }
    if (w->has_view) {
        recent_release(w->store->recent, &w->view, 0);
    }
    atomic_fetch_sub(&w->store->iterators, 1);
    memory_free(w->to);
    memory_free(w);
}
