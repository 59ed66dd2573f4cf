#include "cluster/roster.h"

#include <inttypes.h>

#include "base/log.h"
#include "pipeline/state/shard_notes.h"

#define ROSTER_NOTE      "changelogs"
#define TIPS_NOTE        "tips"
#define EPOCH_NOTE       "epoch"
#define EPOCH_NOTE_BYTES 24

/* --- writing --- */

static void add_entry(struct buffer *into, struct slice topic, uint32_t lineage)
{
    (void)!bytes_add_string(into, topic.data, topic.size);
    (void)!bytes_add_u32(into, lineage);
}

static void add_tip(struct buffer *into, const struct replica *r)
{
    (void)!bytes_add_u32(into, r->lineage);
    (void)!bytes_add_u64(into, (uint64_t)r->tip.offset);
    (void)!bytes_add_u64(into, (uint64_t)r->tip.removal_ms);
}

void roster_put(const struct changelogs *all, uint32_t shard, struct store_batch *batch)
{
    OWNED_BUFFER value = {.max = SIZE_MAX};
    for (const struct changelog *log = all->items; log < all->items + all->count; log++) {
        add_entry(&value, slice_of(log->topic), log->replicas[shard].lineage);
    }
    shard_note_put(batch, shard, ROSTER_NOTE, buffer_slice(&value));
}

void roster_put_epoch(struct changelogs *all, uint32_t shard, const struct epoch_last *epoch,
                      struct store_batch *batch)
{
    char value[EPOCH_NOTE_BYTES];
    bytes_put_u64(value, epoch->number);
    bytes_put_u64(value + 8, (uint64_t)epoch->time_ms);
    bytes_put_u64(value + 16, (uint64_t)epoch->clock_ms);
    shard_note_put(batch, shard, EPOCH_NOTE, (struct slice){value, sizeof value});
    all->stamps[shard].epoch = epoch->number;
}

void roster_put_tips(const struct changelogs *all, uint32_t shard, struct store_batch *batch)
{
    OWNED_BUFFER value = {.max = SIZE_MAX};
    (void)!bytes_add_u64(&value, all->stamps[shard].epoch);
    for (uint32_t i = 1; i < all->count; i++) {
        add_tip(&value, &all->items[i].replicas[shard]);
    }
    shard_note_put(batch, shard, TIPS_NOTE, buffer_slice(&value));
}

int roster_put_refilled(const struct changelog *log, struct store *s, uint32_t shard,
                        struct store_batch *batch, struct error *e)
{
    OWNED_BUFFER before = {.max = SIZE_MAX};
    OWNED_BUFFER after = {.max = SIZE_MAX};
    OWNED_BUFFER tips = {.max = SIZE_MAX};
    int rc = shard_note_find(s, shard, ROSTER_NOTE, &before, e);
    rc = rc >= 0 ? shard_note_find(s, shard, TIPS_NOTE, &tips, e) : rc;
    struct reader in = reader_of(buffer_slice(&before));
    while (reader_left(&in) > 0 && !in.failed) {
        struct slice topic = reader_string(&in);
        uint32_t lineage = reader_u32(&in);
        add_entry(&after, topic,
                  slice_is(topic, log->topic) ? log->replicas[shard].lineage : lineage);
    }
    shard_note_put(batch, shard, ROSTER_NOTE, buffer_slice(&after));
    if (rc == 1 && log->replicas[shard].operator_number != SHARD_NOTES_OPERATOR) {
        add_tip(&tips, &log->replicas[shard]);
        shard_note_put(batch, shard, TIPS_NOTE, buffer_slice(&tips));
    }
    return rc < 0 ? rc : 0;
}

/* --- reading --- */

static uint32_t find_topic(const struct changelogs *all, struct slice topic)
{
    uint32_t i = 0;
    while (i < all->count && !slice_is(topic, all->items[i].topic)) {
        i++;
    }
    return i;
}

static void read_entries(const struct changelogs *all, struct reader *in, struct roster *r)
{
    r->exists = true;
    while (reader_left(in) > 0 && !in->failed) {
        uint32_t log = find_topic(all, reader_string(in));
        r->entries[log].lineage = reader_u32(in);
    }
}

static void read_epoch(const struct changelogs *all, struct reader *in, struct roster *r)
{
    (void)all;
    r->epoch.number = reader_u64(in);
    r->epoch.time_ms = (int64_t)reader_u64(in);
    r->epoch.clock_ms = (int64_t)reader_u64(in);
}

static void read_tips(const struct changelogs *all, struct reader *in, struct roster *r)
{
    r->has_tips = reader_u64(in) == r->epoch.number;
    while (reader_left(in) > 0 && !in->failed) {
        uint32_t lineage = reader_u32(in);
        struct replica_tip tip = {.offset = (int64_t)reader_u64(in)};
        tip.removal_ms = (int64_t)reader_u64(in);
        for (uint32_t i = 1; i < all->count; i++) {
            r->entries[i].tip = r->entries[i].lineage == lineage ? tip : r->entries[i].tip;
        }
    }
}

int roster_read(const struct changelogs *all, struct store *s, uint32_t shard, struct roster *r,
                struct error *e)
{
    static const struct {
        const char *name;
        void (*read)(const struct changelogs *all, struct reader *in, struct roster *r);
    } notes[] = {{ROSTER_NOTE, read_entries}, {EPOCH_NOTE, read_epoch}, {TIPS_NOTE, read_tips}};
    *r = (struct roster){0};
    int rc = 0;
    for (size_t i = 0; i < sizeof notes / sizeof *notes && rc >= 0; i++) {
        OWNED_BUFFER value = {.max = UINT32_MAX};
        rc = shard_note_find(s, shard, notes[i].name, &value, e);
        if (rc == 1) {
            struct reader in = reader_of(buffer_slice(&value));
            notes[i].read(all, &in, r);
            rc = in.failed ? error_set(e, MILL_ECORRUPT, "a shard's list of changelogs is damaged")
                           : 0;
        }
    }
    for (uint32_t i = 1; i < all->count && !r->has_tips; i++) {
        /* a later removal may have replaced the tip */
        r->entries[i].tip.removal_ms = REPLICA_LONG_AGO;
    }
    return rc;
}

/* --- judging --- */

const char *roster_find_damage(const struct roster *r, const struct changelogs *all, uint32_t log,
                               uint32_t shard)
{
    const struct replica *copy = &all->items[log].replicas[shard];
    const struct roster_entry *listed = &r->entries[log];
    bool is_expected = listed->lineage != 0 || (log == 0 && shards_have(all->begun, shard));
    if (!is_expected) {
        return NULL;
    }
    if (copy->is_cut) {
        return "has lost its first messages";
    }
    if (copy->lineage == 0 || copy->lineage != listed->lineage) {
        return "was deleted or has lost its first messages";
    }
    if (copy->flaw != NULL) {
        return "was deleted or has lost messages";
    }
    bool has_end = log == 0
                       ? r->epoch.number >= all->stamps[shard].epoch
                       : copy->last >= listed->tip.offset ||
                             replica_may_lack(copy->aim, listed->tip, all->items[log].deletes_ms);
    return has_end ? NULL : "has lost its last messages";
}

bool roster_is_current(const struct roster *r, const struct changelogs *all, uint32_t log,
                       uint32_t shard)
{
    const struct replica *copy = &all->items[log].replicas[shard];
    const struct replica_tip *tip = &r->entries[log].tip;
    if (!r->has_tips || copy->lineage != r->entries[log].lineage) {
        return false;
    }
    if (log == 0) {
        return all->stamps[shard].epoch != 0 && r->epoch.number >= all->stamps[shard].epoch;
    }
    return copy->last >= tip->offset ||
           replica_may_lack(copy->whole, *tip, all->items[log].deletes_ms);
}

static int check_changelog(const struct roster *r, const struct changelogs *all, uint32_t log,
                           uint32_t shard, struct error *e)
{
    const char *topic = all->items[log].topic;
    const char *damage = roster_find_damage(r, all, log, shard);
    if (damage != NULL) {
        return error_set(
            e, MILL_EREFUSED,
            "the topic %s %s (partition %" PRIu32 "). The data directories still have "
            "their copies, so do not use --fresh: stop all instances, and run `tidemill "
            "cluster refill JOB` for each one",
            topic, damage, shard);
    }
    const struct replica *copy = &all->items[log].replicas[shard];
    bool is_back = all->items[log].is_revived && !copy->is_cut &&
                   (copy->passed == 0 || copy->passed == copy->lineage);
    if (copy->lineage != r->entries[log].lineage && !is_back) {
        return error_set(e, MILL_EREFUSED,
                         r->exists ? "the topic %s is left from an earlier state; delete it, or "
                                     "give the state a new name with named()"
                                   : "the topic %s has a state that the cluster does not know. If "
                                     "its topic of shards was deleted, run `tidemill cluster "
                                     "refill JOB` for each instance; else use a new id",
                         topic);
    }
    return 0;
}

static void accept_loss(struct roster *r, struct changelogs *all, uint32_t log, uint32_t shard)
{
    const char *topic = all->items[log].topic;
    struct replica *copy = &all->items[log].replicas[shard];
    const char *damage = roster_find_damage(r, all, log, shard);
    if (damage != NULL && copy->lineage == 0) {
        log_warn_once(topic,
                      "the topic %s %s, so the renamed state begins empty in the shards concerned",
                      topic, damage);
        r->entries[log] = (struct roster_entry){0};
        *copy = (struct replica){.operator_number = copy->operator_number, .shard = shard};
    }
}

static void warn_of_dropped(const struct changelogs *all, struct store *s, uint32_t shard)
{
    OWNED_BUFFER roster = {.max = UINT32_MAX};
    (void)shard_note_find(s, shard, ROSTER_NOTE, &roster, NULL);
    struct reader in = reader_of(buffer_slice(&roster));
    while (reader_left(&in) > 0 && !in.failed) {
        struct slice topic = reader_string(&in);
        (void)reader_u32(&in);
        if (find_topic(all, topic) == all->count) {
            OWNED char *name = memory_copy(topic.data, topic.size);
            log_warn_once(name,
                          "the script no longer has the state in %s; delete that topic once the "
                          "script has run for a minute",
                          name);
        }
    }
}

static int check_adoption(struct store *s, uint32_t shard, struct error *e)
{
    OWNED_BUFFER value = {.max = KIB};
    int rc = shard_note_find(s, shard, ROSTER_ADOPTING_NOTE, &value, e);
    return rc == 1 ? error_set(e, MILL_EREFUSED,
                               "it has only a part of the job's state; wait for `tidemill cluster "
                               "adopt`, or run that command again if it was interrupted")
                   : rc;
}

int roster_check(struct changelogs *all, struct store *s, uint32_t shard, struct error *e)
{
    struct roster r;
    int rc = roster_read(all, s, shard, &r, e);
    rc = rc == 0 ? check_adoption(s, shard, e) : rc;
    bool is_outdated = r.entries[all->count].lineage != 0;
    if (rc == 0 && is_outdated) {
        warn_of_dropped(all, s, shard);
    }
    for (uint32_t i = 0; i < all->count && rc == 0; i++) {
        struct replica *copy = &all->items[i].replicas[shard];
        if (all->items[i].may_be_lost) {
            accept_loss(&r, all, i, shard);
        }
        rc = check_changelog(&r, all, i, shard, e);
        uint32_t is_back = all->items[i].is_revived && r.entries[i].lineage == 0;
        all->items[i].back = (all->items[i].back & ~(1u << shard)) | is_back << shard;
        is_outdated = is_outdated || r.entries[i].lineage == 0 || !r.has_tips;
        copy->tip = r.has_tips && r.entries[i].lineage != 0
                        ? r.entries[i].tip
                        : (struct replica_tip){copy->last, REPLICA_LONG_AGO};
    }
    if (rc == 0) {
        all->stamps[shard].epoch = r.epoch.number;
        all->outdated = (all->outdated & ~(1u << shard)) | (uint32_t)is_outdated << shard;
    }
    return rc;
}
