#include "cluster/move/gather.h"

#include "base/clock.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/tree.h"
#include "cluster/agreement.h"
#include "cluster/forward/marks_handover.h"
#include "cluster/members.h"
#include "cluster/move/descent.h"
#include "cluster/move/places.h"
#include "cluster/move/topic_marks.h"
#include "cluster/roster.h"
#include "cluster/shard_keys.h"
#include "job/epoch/commit_record.h"
#include "job/start/backups/backup_copy.h"
#include "job/start/withdrawn.h"
#include "pipeline/output/files/waiting.h"
#include "pipeline/output/published_epoch.h"
#include "pipeline/state/meta.h"
#include "pipeline/state/shard_notes.h"

#define CLOSE_US   1000000 /* a pass that takes less leaves little to read in the cut */
#define PASSES_MAX 5

/* --- the cut --- */

static int say(struct mover *m, enum cut_kind kind, struct error *e)
{
    char message[CUT_MESSAGE_BYTES];
    cut_encode(&m->cut, kind, m->seed, message);
    return mover_say(m, (struct slice){message, sizeof message}, e);
}

static int check_script(const struct mover *m, struct error *e)
{
    if (vote_is_open(&m->vote) || m->vote.current.hash != vote_hash(m->options.source)) {
        return error_set(e, MILL_EREFUSED,
                         "%s is reloading, or this instance has not run its newest script; try "
                         "again with a running instance",
                         m->share.label);
    }
    return 0;
}

static int check_cluster(struct mover *m, struct error *e)
{
    struct members members;
    int rc = members_list(&m->admin, m->share.prefix, &members, e);
    rc = rc == 0 ? mover_read_control(m, e) : rc;
    if (rc == 0 && members.count == 0 && !m->cut.is_final) {
        rc = error_set(e, MILL_EREFUSED,
                       "no instance of the %s runs, and a backup needs one to finish the records "
                       "that are in flight; start one",
                       m->share.label);
    }
    members_deinit(&members);
    return rc == 0 ? check_script(m, e) : rc;
}

static int come_close(const struct mover *m, struct follower *f, struct error *e)
{
    progress_begin(m->progress, "reading changelogs", 0);
    int rc = follower_start(f, m->logs, SHARDS_ALL, e);
    for (int pass = 0; pass < PASSES_MAX && rc == 0; pass++) {
        int64_t since_us = clock_elapsed_us();
        rc = mover_catch_up(m, f, e);
        if (clock_elapsed_us() - since_us < CLOSE_US) {
            break;
        }
        rc = rc == 0 ? follower_aim(f, e) : rc;
    }
    return rc;
}

static bool is_in_cut(const struct mover *m, uint32_t number)
{
    return m->cut.is_open && m->cut.number == number;
}

static int refuse_broken_off(const struct mover *m, struct error *e)
{
    return error_set(e, MILL_EREFUSED,
                     "%s went on before the backup had its state, because of a reload, another "
                     "backup, or a drain that took too long; try again",
                     m->share.label);
}

static int await_drain(struct mover *m, struct follower *f, uint32_t number, struct error *e)
{
    int64_t end_us = clock_elapsed_us() + agreement_timeout_ms(&m->share, m->job.graph) * 1000;
    uint32_t drained = 0;
    int rc = 0;
    progress_begin(m->progress, "draining", 0);
    while (rc == 0 && drained != SHARDS_ALL) {
        if (clock_elapsed_us() > end_us) {
            return error_set(e, MILL_EREFUSED,
                             "%s: only %d of %d shards have drained in time. All instances need "
                             "this version, and little shuffle lag: see `tidemill jobs --cluster`",
                             m->share.label, __builtin_popcount(drained), SHARD_COUNT);
        }
        rc = is_in_cut(m, number) ? follower_read(f, e) : refuse_broken_off(m, e);
        rc = rc == 0 ? progress_add(m->progress, f->read_bytes, e) : rc;
        rc = rc == 0 ? places_find_drained(&m->job, cut_token(&m->cut), &drained, e) : rc;
        rc = rc == 0 ? mover_poll_control(m, e) : rc;
    }
    return rc;
}

/* Drained shards commit nothing more, so the ends that are found then are the ends of the cut. */
static int read_cut(struct mover *m, struct follower *f, uint32_t number, struct error *e)
{
    int rc = check_script(m, e);
    rc = rc == 0 ? await_drain(m, f, number, e) : rc;
    rc = rc == 0 ? follower_aim(f, e) : rc;
    rc = rc == 0 ? mover_catch_up(m, f, e) : rc;
    rc = rc == 0 ? follower_stop(f, e) : rc;
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        rc = rc == 0 ? roster_check(m->logs, f->store, shard, e) : rc;
    }
    (void)FAILPOINT(cluster_after_drain);
    return rc;
}

static int close_cut(struct mover *m, uint32_t number, bool ends, struct error *e)
{
    int rc = is_in_cut(m, number) && !m->cut.is_final ? say(m, ends ? CUT_END : CUT_RESUME, e) : 0;
    bool has_held = m->cut.number == number && (m->cut.is_final || m->cut.closed_by == m->seed);
    return rc != 0 || has_held ? rc : refuse_broken_off(m, e);
}

/* --- from an instance's data directory to a job's --- */

static int remove_entry(const char *path, const char *name, struct error *e)
{
    if (strcmp(name, WAITING_FOLDER) == 0) {
        waiting_unlink(path);
    }
    bool stays = strcmp(name, "store") == 0 || strcmp(name, "LOCK") == 0 ||
                 strcmp(name, BACKUP_UNFINISHED) == 0;
    return stays ? 0 : tree_remove(path, e);
}

static int forget_instance(struct store *s, enum store_family family, struct store_batch *batch,
                           struct error *e)
{
    struct slice key = {"", 0};
    struct slice value;
    OWNED_ITERATOR *i = store_iterate(s, family, key, key);
    int rc = 0;
    while ((rc = store_next(i, &key, &value, e)) == 1) {
        if (family != STORE_META || meta_declarations[meta_kind_of(key)].move == META_REMOVED) {
            store_batch_remove(batch, family, key);
        }
    }
    return rc;
}

/* The id differs from the instance's, whose marks are not the job's. But all backups through one
 * instance have the same id, since --keep finds backups by id. */
static int rename_store(struct data_folder *d, struct error *e)
{
    struct published_epoch file;
    d->store_id = hash_bytes_seeded("backup", strlen("backup"), d->store_id);
    int rc = published_epoch_open(&file, &d->disk, d->path,
                                  (struct published_epoch_store){d->store_id, 0}, e);
    published_epoch_close(&file);
    return rc == 0 ? data_folder_write_version(d, e) : rc;
}

/* Without the option `cluster` a withdrawn script has another text, so no start would recognise
 * it. */
static void warn_of_withdrawn(const struct mover *m)
{
    struct withdrawn w;
    if (withdrawn_read(m->job.data->store, &w, NULL) == 0 && w.count > 0) {
        log_warn("%s has gone back to an earlier script, and the file may still have the one that "
                 "was withdrawn; see `tidemill history --diff 0` before you run it on the backup",
                 m->share.label);
    }
}

static int become_job(const struct mover *m, bool is_final, struct error *e)
{
    struct data_folder *d = m->job.data;
    struct epoch_record last;
    OWNED_BATCH *places = store_batch_create();
    OWNED_BATCH *batch = store_batch_create();
    warn_of_withdrawn(m);
    int rc = places_from_notes(&m->job, m->logs, places, &last, e);
    rc = rc == 0 ? forget_instance(d->store, STORE_META, batch, e) : rc;
    rc = rc == 0 ? forget_instance(d->store, STORE_OUTBOX, batch, e) : rc;
    rc = rc == 0 ? store_write(d->store, batch, false, e) : rc;
    descent_put(places, settings_text(&m->share.settings, "id"), last.number, is_final);
    d->last = (struct epoch_record){0}; /* the instance's epochs are removed */
    if (rc == 0 && commit_record(d, &last, places, COMMIT_SYNCED, e) != COMMIT_DONE) {
        rc = e->code;
    }
    data_folder_committed(d, &last);
    rc = rc == 0 ? rename_store(d, e) : rc;
    rc = rc == 0 ? topic_marks_bequeath(m, d, e) : rc;
    rc = rc == 0 ? marks_hand_to_job(&m->share, &m->job, e) : rc;
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        rc = rc == 0 ? shard_keys_remove(d->store, SHARD_NOTES_OPERATOR, shard, e) : rc;
    }
    return rc == 0 ? data_folder_write_version(d, e) : rc; /* syncs */
}

/* A cluster that goes on waits no longer than it must. A cluster that is to end goes on if anything
 * fails, such as a database that does not take the last rows. */
static int use_cut(struct mover *m, struct follower *f, bool ends, struct error *e)
{
    uint32_t number = m->cut.number;
    struct error ignored;
    int rc = read_cut(m, f, number, e);
    rc = rc == 0 && ends ? become_job(m, true, e) : rc;
    int closed = close_cut(m, number, ends && rc == 0, rc == 0 ? e : &ignored);
    rc = rc == 0 ? closed : rc;
    return rc == 0 && !ends ? become_job(m, m->cut.is_final, e) : rc;
}

static int take_cut(struct mover *m, bool ends, struct error *e)
{
    struct follower f;
    int rc = follower_open(&f, &m->share, m->job.data->store, m->admin, e);
    f.is_quiet = true;
    rc = rc == 0 ? come_close(m, &f, e) : rc;
    rc = rc == 0 ? mover_read_control(m, e) : rc;
    rc = rc == 0 && !m->cut.is_open ? say(m, CUT_BEGIN, e) : rc;
    rc = rc == 0 ? use_cut(m, &f, ends, e) : rc;
    follower_close(&f);
    return rc;
}

int gather_cluster(struct mover *m, const char *folder, bool ends, uint64_t *epoch, struct error *e)
{
    struct data_folder d;
    data_folder_init(&d, folder);
    int rc = data_folder_open_store(&d, e);
    rc = rc == 0 ? mover_check_instance(&d, e) : rc;
    if (rc == MILL_EINVAL && !ends) { /* a backup was restored here, and no job has started since */
        data_folder_close(&d);
        return 0;
    }
    rc = rc == 0 ? check_cluster(m, e) : rc;
    FOR_EACH_FILE (file, &d.disk, folder, &rc, e) {
        rc = remove_entry(file.path, file.name, e);
    }
    rc = rc == 0 ? disk_make_folder(&d.disk, d.spill, e) : rc;
    rc = rc == 0 ? mover_take(m, &d, e) : rc;
    rc = rc == 0 ? take_cut(m, ends, e) : rc;
    if (m->cut.is_final) {
        log_info("%s has ended. As long as its topics exist, this command can be repeated. Dead "
                 "letters and late records stay in the instances' data directories",
                 m->share.label);
    }
    *epoch = d.last.number;
    data_folder_close(&d);
    return rc;
}
