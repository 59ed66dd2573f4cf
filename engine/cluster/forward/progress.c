#include "cluster/forward/progress.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/min_max.h"
#include "pipeline/output/round.h"
#include "pipeline/output/row_view.h"

#define SAVE_EVERY_US 200000 /* within one call of progress_send */

struct open_message {
    int64_t offset;
    struct row_load load; /* its rows are those that are left */
    struct buffer left;   /* as manifest.left */
    struct manifest manifest;
    char *rows; /* of the manifest; NULL: the message has not been read yet */
};

static void free_message(struct open_message *m)
{
    buffer_deinit(&m->left);
    memory_free(m->rows);
}

static void forget_messages(struct progress *p)
{
    while (p->count > 0) {
        free_message(&p->open[--p->count]);
    }
    p->loaded = 0;
    p->loaded_bytes = 0;
    p->held_since_us = 0;
}

void progress_close(struct progress *p)
{
    forget_messages(p);
    memory_free(p->open);
    journal_close(&p->journal);
}

static struct open_message *add_message(struct progress *p, int64_t offset, struct row_load load)
{
    p->open = memory_room(p->open, p->count, &p->capacity, sizeof *p->open);
    p->open[p->count] = (struct open_message){offset, load, .left = {.max = SIZE_MAX}};
    return &p->open[p->count++];
}

static int64_t oldest_of(const struct progress *p)
{
    return p->count > 0 ? p->open->offset : p->next;
}

static struct mark mark_of(const struct progress *p)
{
    return (struct mark){p->remote->base.env->store_id, (uint64_t)oldest_of(p), MARK_ALL_ROWS,
                         .id = 0};
}

struct row_load progress_left(const struct progress *p)
{
    struct row_load sum = {0};
    for (uint32_t i = 0; i < p->count; i++) {
        row_load_add(&sum, p->open[i].load);
    }
    return sum;
}

/* --- in the journal --- */

static int decode_progress(struct progress *p, struct error *e)
{
    forget_messages(p);
    p->next = 0;
    if (p->journal.version == JOURNAL_EMPTY) {
        return 0;
    }
    struct reader in = reader_of(buffer_slice(&p->journal.value));
    p->next = (int64_t)reader_u64(&in);
    while (reader_left(&in) > 0 && !in.failed) {
        struct open_message *m =
            add_message(p, (int64_t)reader_u64(&in), (struct row_load){.messages = 1});
        m->load.rows = reader_u64(&in);
        m->load.bytes = reader_u64(&in);
        m->load.oldest_ms = (int64_t)reader_u64(&in);
        struct slice left = reader_string(&in);
        (void)!buffer_append(&m->left, left.data, left.size);
    }
    return in.failed ? error_set(e, MILL_ECORRUPT, "the note of what was sent is damaged in %s",
                                 p->journal.route->topic)
                     : 0;
}

int progress_read(struct progress *p, bool is_reading, struct mark *found, struct error *e)
{
    int rc = journal_read(&p->journal, e);
    if (rc == 0 && !(p->is_known && p->version == p->journal.version)) {
        rc = decode_progress(p, e);
        p->version = p->journal.version;
        p->is_known = rc == 0;
        p->has_changed = false;
        rc = rc == 0 && is_reading && p->count > 0 ? remote_mark_changed(p->remote, e) : rc;
    }
    *found = p->version == JOURNAL_EMPTY ? (struct mark){0} : mark_of(p);
    return rc;
}

/* @return as journal_swap */
static int swap_progress(struct progress *p, struct error *e)
{
    OWNED_BUFFER value = {.max = SIZE_MAX};
    (void)!bytes_add_u64(&value, (uint64_t)p->next);
    for (const struct open_message *m = p->open; p->count > 0 && m < p->open + p->count; m++) {
        (void)!bytes_add_u64(&value, (uint64_t)m->offset);
        (void)!bytes_add_u64(&value, m->load.rows);
        (void)!bytes_add_u64(&value, m->load.bytes);
        (void)!bytes_add_u64(&value, (uint64_t)m->load.oldest_ms);
        (void)!bytes_add_string(&value, m->left.data, m->left.size);
    }
    int rc = journal_swap(&p->journal, buffer_slice(&value), e);
    p->is_known = rc == 1;
    p->has_changed = false;
    p->version = p->journal.version;
    p->saved_us = clock_elapsed_us();
    return rc;
}

int progress_put(struct progress *p, int64_t next, struct error *e)
{
    forget_messages(p);
    p->next = next;
    int rc = swap_progress(p, e);
    return rc == 0 ? remote_mark_changed(p->remote, e) : rc == 1 ? 0 : rc;
}

/* Another instance has sent rows at the same time, so ours may have replaced newer ones. Then the
 * owner must send all rows once more, in their order.
 * @param first  the oldest message that we have sent */
static int send_all_again(struct progress *p, int64_t first, struct error *e)
{
    const struct route *route = p->journal.route;
    const atomic_bool never = false;
    int64_t starts[SHARD_COUNT] = {0};
    int rc = 0;
    while (rc == 0) {
        rc = route_find_offsets(route, &(struct admin){p->journal.admin->client, &never},
                                RD_KAFKA_OFFSET_BEGINNING, starts, e);
        forget_messages(p);
        p->next = starts[route->home];
        rc = rc == 0 ? swap_progress(p, e) : rc;
    }
    if (rc < 0 || p->next > first) {
        log_warn("%s: this instance has sent rows after another had taken over, so %s may have "
                 "old values for their keys until these change again",
                 route->output.label, route->output.target);
    }
    return rc < 0 ? rc : 0;
}

static int save_progress(struct progress *p, int64_t first, struct error *e)
{
    int rc = p->has_changed ? swap_progress(p, e) : 1;
    if (rc == 0) {
        rc = row_view_replaces_rows(p->remote->base.graph) ? send_all_again(p, first, e) : 0;
        p->is_known = false;
        return rc == 0 ? remote_mark_changed(p->remote, e) : rc;
    }
    return rc == 1 ? 0 : rc;
}

/* --- sending --- */

/* One call of progress_send. */
struct turn {
    struct progress *progress;
    int64_t first; /* the oldest message sent since the progress was saved */
    int64_t pause_ms;
};

static void settle_message(struct progress *p, uint32_t index)
{
    struct open_message *m = &p->open[index];
    p->loaded--;
    p->loaded_bytes -= m->load.bytes;
    free_message(m);
    memmove(m, m + 1, (--p->count - index) * sizeof *m);
    p->held_since_us = p->count > 0 ? p->held_since_us : 0;
}

static void note_rest(struct turn *t, uint32_t index, bool has_failed)
{
    struct progress *p = t->progress;
    const struct remote_rest *rest = p->remote->rest;
    struct open_message *m = &p->open[index];
    p->has_changed = p->has_changed || rest->has_changed;
    if (rest->left_count == 0) {
        settle_message(p, index);
        return;
    }
    m->load.rows = rest->left_count;
    remote_shared_copy(&m->left, buffer_slice(&rest->left));
    if (!has_failed) {
        t->pause_ms = rest->pause_ms;
        p->held_since_us = p->held_since_us != 0 ? p->held_since_us : clock_elapsed_us();
        memcpy(p->reason, rest->reason, sizeof p->reason);
    }
}

static int send_message(struct turn *t, uint32_t index, bool is_retry, struct error *e)
{
    struct progress *p = t->progress;
    struct remote *r = p->remote;
    struct open_message *m = &p->open[index];
    m->manifest.left = buffer_slice(&m->left);
    r->rest->is_retry = is_retry;
    r->rest->ends_round = false;
    t->first = min_i64(t->first, m->offset);
    struct publication one = {r->base.env, &m->manifest, .output = &r->base};
    int rc = r->base.ops->remote->send(r, &one, 0, e);
    note_rest(t, index, rc != 0);
    if (rc == 0 && p->has_changed && clock_elapsed_us() - p->saved_us >= SAVE_EVERY_US) {
        rc = save_progress(p, t->first, e);
        t->first = INT64_MAX;
    }
    return rc;
}

static int send_round(struct turn *t, struct error *e)
{
    struct progress *p = t->progress;
    int64_t begun_us = clock_elapsed_us();
    bool is_over = false;
    int rc = 0;
    for (uint32_t i = 0; rc == 0 && i < p->loaded && !is_over;) {
        uint32_t loaded = p->loaded;
        rc = send_message(t, i, true, e);
        i += p->loaded == loaded;
        is_over = p->remote->rest->ends_round;
    }
    int64_t now_us = clock_elapsed_us();
    p->round_us = now_us + max_i64(t->pause_ms * 1000, now_us - begun_us);
    return rc;
}

static int take_manifest(struct turn *t, const struct manifest *given, struct error *e)
{
    struct progress *p = t->progress;
    int64_t offset = (int64_t)given->epoch - 1;
    bool is_awaited = p->loaded < p->count;
    if (is_awaited && p->open[p->loaded].offset < offset) {
        return remote_mark_changed(p->remote, e);
    }
    if (offset < (is_awaited ? p->open[p->loaded].offset : p->next)) {
        return 0;
    }
    if (!is_awaited) {
        add_message(p, offset,
                    (struct row_load){1, given->row_count, given->byte_count, given->time_ms});
        p->next = offset + 1;
        p->has_changed = true;
    }
    uint32_t index = p->loaded++;
    struct open_message *m = &p->open[index];
    m->manifest = *given;
    m->manifest.rows.data = m->rows = memory_copy(given->rows.data, given->rows.size);
    p->loaded_bytes += m->load.bytes;
    int rc = send_message(t, index, false, e);
    if (p->loaded > index) {
        int64_t due_us = clock_elapsed_us() + t->pause_ms * 1000;
        p->round_us = index == 0 ? due_us : min_i64(p->round_us, due_us);
    }
    return rc;
}

static int send_turn(struct turn *t, const struct message_batch *batch, struct error *e)
{
    int rc = progress_is_due(t->progress, clock_elapsed_us()) ? send_round(t, e) : 0;
    size_t at = 0;
    for (uint32_t i = 0; i < batch->count && rc == 0; i++) {
        struct manifest m = batch->manifests[i];
        m.rows.data = batch->rows.data + at;
        at += m.rows.size;
        rc = take_manifest(t, &m, e);
    }
    return rc;
}

int progress_send(struct progress *p, const struct message_batch *batch, bool is_full,
                  struct error *e)
{
    int rc = journal_read(&p->journal, e);
    if (rc != 0 || !p->is_known || p->version != p->journal.version) {
        return rc != 0 ? rc : remote_mark_changed(p->remote, e);
    }
    struct turn t = {p, .first = INT64_MAX};
    struct error unsaved;
    p->saved_us = clock_elapsed_us();
    p->remote->rest->is_last = is_full && batch->count == 0;
    rc = send_turn(&t, batch, e);
    int saved = save_progress(p, t.first, rc == 0 ? e : &unsaved);
    p->round_us = rc == 0 && saved == 0 ? p->round_us : 0;
    p->remote->mark = mark_of(p);
    return rc != 0 ? rc : saved;
}
