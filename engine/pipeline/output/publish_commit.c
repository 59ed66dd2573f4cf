#include "pipeline/output/publish_commit.h"

#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/lock.h"
#include "base/log.h"
#include "base/memory.h"
#include "pipeline/output/publish_internal.h"
#include "pipeline/output/remote.h"
#include "pipeline/state/meta.h"

#define DROP_COUNT_MAX  8192 /* manifests of one lane in one commit */
#define DROP_WARNING_US (60 * INT64_C(1000000))

void publisher_retire(struct publisher *p, struct lane_item *item)
{
    const struct manifest *m = &item->manifest;
    struct remote *r = (struct remote *)remotes_find(&p->remotes, m);
    if (r != NULL && m->epoch > r->retired) {
        r->retired = m->epoch;
    }
    if (!item->is_unstored) {
        const struct manifest_ops *ops = manifest_ops_of(m);
        char *path = ops->find_file == NULL       ? outbox_find_file(p->env, m)
                     : ops->find_leftover != NULL ? ops->find_leftover(m)
                                                  : NULL;
        p->has_unseen = p->has_unseen || (ops->needs_web && p->env->sinks.show_rows == NULL);
        p->done = memory_room(p->done, p->done_count, &p->done_capacity, sizeof *p->done);
        p->done[p->done_count++] = (struct publisher_done){m->epoch, m->output, path, NULL};
    }
    memory_free(item);
}

void publisher_amend(struct publisher *p, struct lane_item *item)
{
    const struct manifest *m = &item->manifest;
    p->done = memory_room(p->done, p->done_count, &p->done_capacity, sizeof *p->done);
    p->done[p->done_count++] = (struct publisher_done){m->epoch, m->output, NULL, item};
}

void publisher_warn_dropped(struct lane *l)
{
    if (l->stored.dropped_rows > l->said_dropped.rows) {
        uint64_t count = l->stored.dropped_rows - l->said_dropped.rows;
        OWNED char *rows =
            count == 1 ? memory_text("row was") : text_format("%" PRIu64 " rows were", count);
        log_warn("%s: its backlog is full, so the oldest %s dropped (%" PRIu64
                 " in all). To keep more, raise the option backlog",
                 l->label, rows, l->stored.dropped_rows);
        l->said_dropped.rows = l->stored.dropped_rows;
        l->said_dropped.time_us = clock_elapsed_us();
    }
}

static void drop(struct publisher *p, struct lane *l, struct lane_item *item)
{
    l->notes.dropped_rows += item->manifest.row_count - item->manifest.settled_count;
    l->notes.dropped_at_ms = clock_now_ms(&clock_machine);
    publisher_retire(p, item);
}

/* Passed manifests (output/round.h) are the oldest, and are only in the store. */
static void drop_passed(struct publisher *p, struct lane *l)
{
    struct store_key from = store_key_outbox(l->first_epoch, 0);
    struct store_key to = store_key_outbox(l->last_epoch + 1, 0);
    OWNED_ITERATOR *i =
        store_iterate(p->env->store, STORE_OUTBOX, store_key_slice(&from), store_key_slice(&to));
    struct slice key;
    struct slice bytes;
    struct manifest m;
    uint32_t count = 0;
    while (store_next(i, &key, &bytes, NULL) == 1 && manifest_read(bytes, &m, NULL) == 0) {
        if (publisher_find_lane(p, &m) != l || !publisher_update(p, &m, &bytes)) {
            continue;
        }
        l->first_epoch = m.epoch;
        l->first_time_ms = manifest_began_ms(&m);
        if (l->round.passed == 0 || l->bytes <= l->bytes_max || count++ == DROP_COUNT_MAX) {
            return;
        }
        struct lane_item *item = lane_item_create(bytes);
        l->round.passed--;
        lane_uncount(l, item);
        drop(p, l, item);
    }
}

/* If the store cannot be read, publisher_fill will report that. */
static void drop_oldest(struct publisher *p, struct lane *l)
{
    if (l->round.passed > 0 && l->bytes > l->bytes_max) {
        drop_passed(p, l);
    }
    uint32_t count = 0;
    while (l->round.passed == 0 && l->bytes > l->bytes_max && count < DROP_COUNT_MAX) {
        struct lane_item *kept = lane_last_in_doubt(l);
        if (kept == l->tail) {
            uint32_t loaded_count = l->loaded_count;
            if (loaded_count == l->batches || publisher_fill_locked(p, l, true, NULL) != 0 ||
                l->loaded_count == loaded_count) {
                return;
            }
            continue;
        }
        for (; kept != l->tail && l->bytes > l->bytes_max; count++) {
            drop(p, l, lane_remove(l, kept));
        }
    }
}

void publisher_commit_into(struct publisher *p, struct store_batch *batch)
{
    LOCKED(&p->lock);
    for (uint32_t i = 0; i < p->lane_count; i++) {
        if (p->lanes[i]->drops_oldest) {
            drop_oldest(p, p->lanes[i]);
        }
        lane_commit_into(p->lanes[i], batch);
    }
    for (uint32_t i = 0; i < p->done_count; i++) {
        struct store_key key = store_key_outbox(p->done[i].epoch, p->done[i].output);
        const struct lane_item *amended = p->done[i].amended;
        if (amended == NULL) {
            store_batch_remove(batch, STORE_OUTBOX, store_key_slice(&key));
        } else {
            store_batch_put(batch, STORE_OUTBOX, store_key_slice(&key),
                            (struct slice){amended->bytes, amended->size});
        }
    }
    p->in_batch_count = p->done_count;
    remotes_commit_into(&p->remotes, batch);
    if (p->has_unseen && p->done_count > 0) {
        meta_remove(batch, meta_key(META_SHOWN_EPOCH));
    }
    if (p->env->sinks.shown_commit_into != NULL) {
        p->env->sinks.shown_commit_into(p->env->sinks.context, batch);
    }
}

/* Forget the entries of `done` that the commit has removed. Later entries were published since. */
static void forget_done(struct publisher *p, struct texts *paths)
{
    LOCKED(&p->lock);
    for (uint32_t i = 0; i < p->lane_count; i++) {
        p->lanes[i]->stored = p->lanes[i]->in_batch;
    }
    for (uint32_t i = 0; i < p->in_batch_count; i++) {
        if (p->done[i].path != NULL) {
            texts_add(paths, p->done[i].path);
        }
        memory_free(p->done[i].amended);
    }
    if (p->in_batch_count > 0) {
        p->done_count -= p->in_batch_count;
        memmove(p->done, p->done + p->in_batch_count, p->done_count * sizeof *p->done);
        p->in_batch_count = 0;
    }
}

void publisher_committed(struct publisher *p)
{
    OWNED_TEXTS paths = {0};
    remotes_committed(&p->remotes);
    if (p->env->sinks.shown_committed != NULL) {
        p->env->sinks.shown_committed(p->env->sinks.context);
    }
    forget_done(p, &paths);
    for (uint32_t i = 0; i < paths.count; i++) {
        disk_remove(p->env->disk, paths.items[i], NULL);
    }
    for (uint32_t i = 0; i < p->lane_count; i++) {
        struct lane *l = p->lanes[i];
        if (l->drops_oldest && (l->said_dropped.time_us == 0 ||
                                clock_elapsed_us() - l->said_dropped.time_us >= DROP_WARNING_US)) {
            publisher_warn_dropped(l);
        }
    }
}

void publisher_note_sent(struct publisher *p)
{
    LOCKED(&p->lock);
    for (uint32_t i = 0; i < p->lane_count; i++) {
        struct lane *l = p->lanes[i];
        if (publisher_has_marks(l) && l->batches > LIMIT_UNPUBLISHED_EPOCHS) {
            l->notes.sent_max = l->sent_epoch;
        }
    }
}

int publisher_write_marks(struct publisher *p, struct store *store, struct error *e)
{
    OWNED_BATCH *batch = store_batch_create();
    publisher_commit_into(p, batch);
    int rc = store_batch_bytes(batch) > 0 ? store_write(store, batch, true, e) : 0;
    if (rc == 0) {
        publisher_committed(p);
    }
    return rc;
}
