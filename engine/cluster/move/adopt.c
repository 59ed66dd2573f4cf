#include "cluster/move/adopt.h"

#include <inttypes.h>

#include "base/log.h"
#include "cluster/forward/marks_handover.h"
#include "cluster/move/descent.h"
#include "cluster/move/filler.h"
#include "cluster/move/places.h"
#include "cluster/move/topic_marks.h"
#include "cluster/roster.h"
#include "job/start/backups/restored.h"
#include "job/start/lock_file.h"
#include "pipeline/state/meta.h"
#include "pipeline/state/shard_notes.h"

/* How far an earlier attempt has come. */
struct attempt {
    bool is_claimed;   /* the store is the cluster's */
    bool is_under_way; /* the cluster waits for this store's state */
    bool has_state;    /* the cluster has a state, from any source */
};

static const char *id_of(const struct mover *m)
{
    return settings_text(&m->share.settings, "id");
}

/* --- what is refused --- */

static int look_at_store(const struct mover *m, const struct data_folder *data, struct attempt *a,
                         struct error *e)
{
    OWNED_BUFFER id = {.max = KIB};
    int rc = meta_find(data->store, meta_key(META_CLUSTER), &id, e);
    a->is_claimed = rc == 1;
    if (rc == 1 && !slice_is(buffer_slice(&id), id_of(m))) {
        return error_set(e, MILL_EREFUSED,
                         "%s belongs to an instance of the cluster \"%.*s\"; adopt a backup of "
                         "that cluster instead, from `tidemill backup --end-cluster`",
                         data->path, (int)id.size, id.data);
    }
    if (rc == 0 && data->last.number == 0) {
        return error_set(e, MILL_EREFUSED,
                         "%s has committed no batch, so there is nothing to adopt; just start the "
                         "instances",
                         data->path);
    }
    return rc < 0 ? rc : 0;
}

/* Only the notes are read, and not into the job's store. */
static int look_at_cluster(const struct mover *m, struct attempt *a, struct error *e)
{
    OWNED struct changelogs *notes = memory_zero(1, sizeof *notes + sizeof *notes->items);
    notes->items[notes->count++] = m->logs->items[0];
    struct store *s = store_create_memory();
    int rc = mover_restore(m, notes, s, e);
    a->has_state = notes->begun != 0;
    for (uint32_t shard = 0; shard < SHARD_COUNT && rc >= 0; shard++) {
        struct roster r;
        OWNED_BUFFER store_id = {.max = KIB};
        rc = roster_read(notes, s, shard, &r, e);
        rc = rc == 0 ? shard_note_find(s, shard, ROSTER_ADOPTING_NOTE, &store_id, e) : rc;
        a->has_state = a->has_state || r.exists;
        a->is_under_way = store_id.size == sizeof(uint64_t) &&
                          bytes_get_u64(store_id.data) == m->job.data->store_id;
    }
    m->logs->items[0] = notes->items[0];
    store_close(s);
    return rc < 0 ? rc : 0;
}

static int judge(const struct mover *m, const struct attempt *a, struct error *e)
{
    if (a->has_state && !a->is_claimed) {
        return error_set(
            e, MILL_EREFUSED,
            "%s has run before, and only a new cluster can adopt a job; write cluster = "
            "{ id = \"NEW_NAME\", ... }",
            m->share.label);
    }
    if (a->is_claimed && !a->has_state && !a->is_under_way) {
        return error_set(e, MILL_EREFUSED,
                         "%s belongs to an instance already; if topics were deleted, run `tidemill "
                         "cluster refill`",
                         m->job.data->path);
    }
    return 0;
}

int adopt_check(struct mover *m, struct data_folder *copy, struct error *e)
{
    struct attempt a = {0};
    int rc = look_at_store(m, copy, &a, e);
    if (rc == 0 && a.is_claimed) {
        return error_set(e, MILL_EREFUSED, "the job runs as an instance of the %s already",
                         m->share.label);
    }
    rc = rc == 0 ? mover_take(m, copy, e) : rc;
    rc = rc == 0 ? look_at_cluster(m, &a, e) : rc;
    rc = rc == 0 ? judge(m, &a, e) : rc;
    rc = rc == 0 ? mover_read_control(m, e) : rc;
    return rc == 0 ? mover_await_no_instances(m, e) : rc;
}

/* Rows wait in the outbox, or in a file that is still open. @return 1, 0, or an error */
static int has_waiting_rows(const struct job *job, struct error *e)
{
    const struct slice none = {"", 0};
    int rc = store_has_any(job->data->store, STORE_OUTBOX, none, none, e);
    for (uint32_t i = 0; i < job->changes.before.count && rc == 0; i++) {
        uint16_t number = job->changes.before.items[i].number;
        OWNED_BUFFER value = {.max = SIZE_MAX};
        rc = meta_find(job->data->store, meta_key_numbered(META_ROLL, number), &value, e);
        rc = rc == 0 ? meta_find(job->data->store, meta_key_numbered(META_REMOTE_ROLL, number),
                                 &value, e)
                     : rc;
    }
    return rc;
}

static int check_results(const struct mover *m, bool publishes_again, struct error *e)
{
    const struct data_folder *data = m->job.data;
    int rc = has_waiting_rows(&m->job, e);
    if (rc == 1) {
        return error_set(e, MILL_EREFUSED,
                         "%s may have rows that are not published yet. Start the job with "
                         "`tidemill run --stored`, and adopt it while its outputs work",
                         data->path);
    }
    rc = rc == 0 ? descent_check(data, publishes_again, e) : rc;
    return rc != 0 || publishes_again || restored_is_due(data) ? rc : topic_marks_check(m, e);
}

/* --- the steps --- */

static int keep_instances_out(struct filler *f, struct error *e)
{
    OWNED_BATCH *notes = store_batch_create();
    char store_id[sizeof(uint64_t)];
    bytes_put_u64(store_id, f->mover->job.data->store_id);
    uint32_t empty = 0;
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        empty |= (uint32_t)(f->mover->logs->items[0].replicas[shard].lineage == 0) << shard;
        shard_note_put(notes, shard, ROSTER_ADOPTING_NOTE,
                       (struct slice){store_id, sizeof store_id});
    }
    int rc = filler_found(f, 0, empty, e);
    rc = rc == 0 ? filler_commit(f, notes, e) : rc;
    return rc == 0 ? mover_await_no_instances(f->mover, e) : rc;
}

/* A new state gets no lineage, so that the instances give it its initial values. */
static int copy_states(struct filler *f, struct error *e)
{
    const struct mover *m = f->mover;
    int rc = 0;
    progress_begin(m->progress, "filling changelogs", 0);
    for (uint32_t i = 1; i < m->logs->count && rc == 0; i++) {
        const struct changelog *log = &m->logs->items[i];
        if (!identity_find(&m->job.identities, IDENTITY_STATE, log->stage)->is_new) {
            log_info("filling %s", log->topic);
            rc = filler_copy(f, i, SHARDS_ALL, e);
        }
    }
    return rc;
}

/* The store has the states already. It gets the notes when it starts as an instance. */
static int claim_store(const struct mover *m, struct error *e)
{
    OWNED_BATCH *batch = store_batch_create();
    meta_put(batch, meta_key(META_CLUSTER), slice_of(id_of(m)));
    for (uint32_t i = 1; i < m->logs->count; i++) {
        FOR_EACH_SHARD (shard, SHARDS_ALL) {
            replica_save(&m->logs->items[i].replicas[shard], batch);
        }
    }
    return store_write(m->job.data->store, batch, true, e);
}

static int impose_script(struct mover *m, struct error *e)
{
    OWNED_BUFFER message = {.max = LIMIT_CLUSTER_MESSAGE_BYTES};
    struct catalog *catalog = catalog_create(&m->job, NULL);
    int rc = mover_read_control(m, e);
    rc = rc == 0 ? vote_encode_script(VOTE_IMPOSE, m->vote.round, catalog, NULL, &message, e) : rc;
    catalog_destroy(catalog);
    return rc == 0 ? mover_say(m, buffer_slice(&message), e) : rc;
}

static int let_instances_in(struct filler *f, struct store_batch *notes, struct error *e)
{
    struct changelogs *logs = f->mover->logs;
    const struct epoch_record *r = &f->mover->job.data->last;
    const struct epoch_last last = {r->number, r->time_ms, r->clock_ms, 0};
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        shard_note_remove(notes, shard, ROSTER_ADOPTING_NOTE);
        roster_put(logs, shard, notes);
        roster_put_epoch(logs, shard, &last, notes);
        roster_put_tips(logs, shard, notes);
    }
    return filler_commit(f, notes, e);
}

/* Store the script, for commands that run before the instance's first epoch. */
static int store_script(struct mover *m, struct error *e)
{
    OWNED_BATCH *batch = store_batch_create();
    int rc = job_commit_into(&m->job, batch, e);
    return rc == 0 ? store_write(m->job.data->store, batch, true, e) : rc;
}

static int hand_over(struct mover *m, struct filler *f, struct attempt *a, struct error *e)
{
    OWNED_BATCH *notes = store_batch_create();
    int rc = places_to_notes(&m->job, notes, e);
    rc = rc == 0 ? marks_hand_to_cluster(&m->job, notes, e) : rc;
    rc = rc == 0 ? mover_await_no_instances(m, e) : rc;
    rc = rc == 0 ? keep_instances_out(f, e) : rc;
    rc = rc == 0 ? impose_script(m, e) : rc;
    rc = rc == 0 ? copy_states(f, e) : rc;
    a->is_claimed = a->is_claimed || rc == 0;
    rc = rc == 0 ? claim_store(m, e) : rc;
    rc = rc == 0 ? topic_marks_take(m, e) : rc;
    rc = rc == 0 ? let_instances_in(f, notes, e) : rc;
    return rc == 0 ? store_script(m, e) : rc;
}

int adopt_job(struct mover *m, struct data_folder *data, bool publishes_again, struct error *e)
{
    struct attempt a = {0};
    struct filler f = {0};
    int rc = look_at_store(m, data, &a, e);
    rc = rc == 0 ? mover_take(m, data, e) : rc;
    rc = rc == 0 ? filler_open(&f, m, e) : rc;
    rc = rc == 0 ? look_at_cluster(m, &a, e) : rc;
    rc = rc == 0 ? judge(m, &a, e) : rc;
    rc = rc == 0 && !a.is_claimed ? check_results(m, publishes_again, e) : rc;
    if (rc == 0 && a.has_state) {
        log_info("%s belongs to the %s already", data->path, m->share.label);
    } else if (rc == 0 && (rc = hand_over(m, &f, &a, e)) == 0) {
        lock_file_note(data->lock, "cluster", id_of(m));
        log_info("%s has adopted %s, up to batch %" PRIu64 ": %" PRIu64 " entries of state",
                 m->share.label, data->path, data->last.number, f.keys);
    } else if (f.assignment.now_ms != 0) {
        log_warn("the job is not adopted yet; run this command again%s",
                 a.is_claimed ? "" : ", or let it go on alone with `tidemill run --stored`");
    }
    filler_close(&f);
    return rc;
}
