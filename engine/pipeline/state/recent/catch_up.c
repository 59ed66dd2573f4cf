#include "pipeline/state/recent/catch_up.h"

#include "base/check.h"
#include "base/profile/activity.h"
#include "base/thread.h"

static void prepare_file(struct catch_up *c, struct rocksdb_store *s, const struct pages *p)
{
    c->store = s;
    c->left = (struct pages_cursor){.pages = p};
    c->file = (struct store_bulk){0};
    error_clear(&c->error);
    atomic_store(&c->is_written, false);
}

static void write_file(struct catch_up *c)
{
    (void)store_bulk_write_file(&c->file, c->store, STORE_STATE, pages_next, &c->left, &c->error);
    atomic_store(&c->is_written, true);
}

static void *run_thread(void *context)
{
    WORKING_FOR(WORK_COMMIT, NULL);
    write_file(context);
    return NULL;
}

void catch_up_begin(struct catch_up *c, struct rocksdb_store *s, const struct pages *p,
                    bool compresses)
{
    check(!c->has_thread);
    if (store_bulk_is_worth_a_file(s, STORE_STATE, p->bytes)) {
        prepare_file(c, s, p);
        c->file.is_compressed = compresses;
        c->has_thread = thread_try_start(&c->thread, run_thread, c) == 0;
    }
}

bool catch_up_is_busy(struct catch_up *c)
{
    return c->has_thread && !atomic_load(&c->is_written);
}

static void join_thread(struct catch_up *c)
{
    pthread_join(c->thread, NULL);
    c->has_thread = false;
}

static void add_to_batch(struct rocksdb_store *s, const struct pages *p)
{
    rocksdb_column_family_handle_t *handle = store_handle(s, STORE_STATE);
    struct pages_cursor all = {.pages = p};
    struct sorted_change c;
    while (pages_next(&all, &c)) {
        if (c.is_removal) {
            rocksdb_writebatch_delete_cf(s->batch, handle, c.key, c.key_size);
        } else {
            rocksdb_writebatch_put_cf(s->batch, handle, c.key, c.key_size,
                                      sorted_change_value(&c).data, c.value_size);
        }
    }
}

static int give_file(struct catch_up *c, struct rocksdb_store *s, struct error *e)
{
    if (c->error.code != 0) {
        store_bulk_remove(&c->file, s);
        return error_set(e, c->error.code, "%s", c->error.message);
    }
    if (store_bulk_ingest(&c->file, s, &s->unfinished) != 0) {
        s->is_written = false;
        return store_refuse_if_unfinished(s, e);
    }
    store_bulk_remove(&c->file, s);
    return 0;
}

int catch_up_finish(struct catch_up *c, struct rocksdb_store *s, const struct pages *p,
                    struct error *e)
{
    if (c->has_thread) {
        join_thread(c);
    } else if (store_bulk_is_worth_a_file(s, STORE_STATE, p->bytes)) {
        prepare_file(c, s, p);
        write_file(c);
    } else {
        add_to_batch(s, p);
        return 0;
    }
    return give_file(c, s, e);
}

void catch_up_abandon(struct catch_up *c)
{
    if (c->has_thread) {
        join_thread(c);
        store_bulk_remove(&c->file, c->store);
    }
}
