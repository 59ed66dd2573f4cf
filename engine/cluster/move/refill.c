#include "cluster/move/refill.h"

#include <inttypes.h>

#include "base/log.h"
#include "base/text.h"
#include "cluster/move/filler.h"
#include "cluster/roster.h"

struct refill {
    struct mover *mover;
    struct store *store;
    struct filler filler;
    bool accepts_stale;
    uint32_t known; /* shards whose notes are whole */
    bool has_filled;
    bool has_missing;
};

/* The damaged partitions of a changelog, by what the store has of them. */
struct survey {
    uint32_t current;
    uint32_t stale;
    uint32_t absent;
};

/* "shards 0 2 4". @owns the caller */
static char *list_shards(uint32_t shards)
{
    OWNED_BUFFER text = {.max = KIB};
    (void)!buffer_append_text(&text, __builtin_popcount(shards) == 1 ? "shard" : "shards");
    FOR_EACH_SHARD (shard, shards) {
        (void)!buffer_printf(&text, " %" PRIu32, shard);
    }
    return memory_copy(text.data, text.size);
}

static int take_survey(const struct refill *x, uint32_t log, struct survey *s, struct error *e)
{
    const struct changelogs *logs = x->mover->logs;
    FOR_EACH_SHARD (shard, x->known) {
        struct roster r;
        int rc = roster_read(logs, x->store, shard, &r, e);
        if (rc != 0) {
            return rc;
        }
        if (roster_find_damage(&r, logs, log, shard) == NULL) {
            continue;
        }
        /* Another lineage may be what an interrupted fill has left. */
        uint32_t lineage = logs->items[log].replicas[shard].lineage;
        if (lineage == 0 || lineage != r.entries[log].lineage) {
            s->absent |= 1u << shard;
        } else if (roster_is_current(&r, logs, log, shard)) {
            s->current |= 1u << shard;
        } else {
            s->stale |= 1u << shard;
        }
    }
    return 0;
}

static void report_missing(const struct changelogs *logs, uint32_t log, uint32_t shards,
                           const char *here)
{
    while (shards != 0) {
        const char *owner = logs->stamps[shards_next(shards, 0)].instance;
        uint32_t owned = 0;
        FOR_EACH_SHARD (shard, shards) {
            owned |= (uint32_t)(strcmp(logs->stamps[shard].instance, owner) == 0) << shard;
        }
        OWNED char *list = list_shards(owned);
        log_warn("%s still lacks %s: %s. The last owner %s%s", logs->items[log].topic, list, here,
                 *owner != '\0' ? "was " : "is not known", owner);
        shards &= ~owned;
    }
}

/* Stale notes get the epoch of the shard's stamp, so that they count as current. */
static int put_notes(const struct refill *x, uint32_t log, uint32_t shard,
                     struct store_batch *notes, struct error *e)
{
    struct changelogs *logs = x->mover->logs;
    struct roster r;
    int rc = roster_read(logs, x->store, shard, &r, e);
    if (rc == 0 && r.epoch.number < logs->stamps[shard].epoch) {
        r.epoch.number = logs->stamps[shard].epoch;
        roster_put_epoch(logs, shard, &r.epoch, notes);
    }
    return rc == 0 ? roster_put_refilled(&logs->items[log], x->store, shard, notes, e) : rc;
}

/* After a kill before the last write, the store gets the new lineage like any other instance. */
static int fill(struct refill *x, uint32_t log, uint32_t shards, struct error *e)
{
    struct changelogs *logs = x->mover->logs;
    OWNED_BATCH *batch = store_batch_create();
    OWNED char *list = list_shards(shards);
    log_info("filling %s of %s", list, logs->items[log].topic);
    progress_begin(x->mover->progress, "filling", 0);
    int rc = filler_copy(&x->filler, log, shards, e);
    FOR_EACH_SHARD (shard, shards) {
        rc = rc == 0 ? put_notes(x, log, shard, batch, e) : rc;
    }
    rc = rc == 0 ? mover_await_no_instances(x->mover, e) : rc;
    rc = rc == 0 ? filler_commit(&x->filler, batch, e) : rc;
    changelogs_save(logs, shards, batch);
    x->has_filled = true;
    return rc == 0 ? store_write(x->store, batch, true, e) : rc;
}

static int fix_changelog(struct refill *x, uint32_t log, struct error *e)
{
    struct changelogs *logs = x->mover->logs;
    struct survey s = {0};
    int rc = take_survey(x, log, &s, e);
    if (rc == 0 && x->accepts_stale && s.stale != 0) {
        OWNED char *list = list_shards(s.stale);
        log_warn("%s gets %s from a copy that may be old, so records may %s",
                 logs->items[log].topic, list,
                 log == 0 ? "count twice" : "be missing in the state");
        s = (struct survey){s.current | s.stale, 0, s.absent};
    }
    rc = rc == 0 && s.current != 0 ? fill(x, log, s.current, e) : rc;
    if (rc != 0) {
        return rc;
    }
    report_missing(logs, log, s.stale, "the copy here is not known to be current");
    report_missing(logs, log, s.absent, "there is no copy here");
    x->has_missing = x->has_missing || (s.stale | s.absent) != 0;
    if (log > 0) {
        return 0;
    }
    x->known &= ~(s.stale | s.absent);
    /* States with a flaw could not be judged without the notes. */
    return s.current != 0 ? mover_restore(x->mover, logs, x->store, e) : 0;
}

int refill_changelogs(struct mover *m, struct data_folder *data, bool accepts_stale,
                      struct error *e)
{
    struct refill x = {m, data->store, .accepts_stale = accepts_stale, .known = SHARDS_ALL};
    int rc = mover_check_instance(data, e);
    rc = rc == 0 ? mover_await_no_instances(m, e) : rc;
    rc = rc == 0 ? mover_take(m, data, e) : rc;
    rc = rc == 0 ? filler_open(&x.filler, m, e) : rc;
    rc = rc == 0 ? mover_restore(m, m->logs, data->store, e) : rc;
    for (uint32_t i = 0; rc == 0 && i < m->logs->count; i++) {
        rc = fix_changelog(&x, i, e);
    }
    filler_close(&x.filler);
    if (rc == 0 && x.has_missing) {
        return error_set(e, MILL_EREFUSED,
                         "%s is not complete yet; run `tidemill cluster refill` for the other "
                         "instances. If none has a current copy, --accept-stale takes an old one",
                         m->share.label);
    }
    if (rc == 0) {
        log_info("%s: all changelogs are complete%s; start the instances", m->share.label,
                 x.has_filled ? " again" : ", so there was nothing to fill");
    }
    return rc;
}
