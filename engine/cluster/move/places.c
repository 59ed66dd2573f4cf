#include "cluster/move/places.h"

#include "base/log.h"
#include "base/min_max.h"
#include "base/text.h"
#include "cluster/exchange/kafka_exchange.h"
#include "cluster/exchange/shard_times.h"
#include "cluster/roster.h"
#include "job/epoch/stored_clock.h"
#include "pipeline/source/kafka/positions.h"
#include "pipeline/state/meta.h"
#include "pipeline/state/shard_notes.h"

static uint16_t number_of(const struct job *job, enum identity_category category, uint32_t index)
{
    return identity_find(&job->identities, category, index)->number;
}

/* @owns the caller */
static char *name_positions(const struct job *job, uint32_t source)
{
    return text_format(POSITIONS_NOTE,
                       identity_origin(identity_find(&job->identities, IDENTITY_SOURCE, source)));
}

/* An empty list is a value too: partitions that come later are read from their beginning. */
static struct slice encode_positions(const struct positions *all, uint32_t shards,
                                     struct buffer *into)
{
    buffer_clear(into);
    (void)positions_encode(all, shards, into);
    return (struct slice){into->size > 0 ? into->data : "", into->size};
}

enum direction { TO_NOTES, FROM_NOTES };

/* A watermark knows a partition by its index in the source's list. */
static int move_times(const struct job *job, uint32_t source, const struct positions *all,
                      enum direction direction, struct store_batch *batch, struct error *e)
{
    int rc = 0;
    for (uint32_t event = 0; event < job->graph->event_count; event++) {
        for (uint32_t i = 0; i < all->count && rc >= 0; i++) {
            const struct kafka_partition *p = &all->items[i];
            struct store_key key = store_key_watermark_partition(
                number_of(job, IDENTITY_EVENT, event), number_of(job, IDENTITY_SOURCE, source), i);
            OWNED char *name = shard_times_name_note(job, event, source, p->topic, p->number);
            OWNED_BUFFER value = {.max = KIB};
            rc = direction == TO_NOTES
                     ? meta_find(job->data->store, key, &value, e)
                     : shard_note_find(job->data->store, p->shard, name, &value, e);
            if (rc == 1 && direction == TO_NOTES) {
                shard_note_put(batch, p->shard, name, buffer_slice(&value));
            } else if (rc == 1) {
                meta_put(batch, key, buffer_slice(&value));
            }
        }
    }
    return rc < 0 ? rc : 0;
}

/* --- from a single job to a cluster --- */

static int spread_source(const struct job *job, uint32_t source, struct store_batch *notes,
                         struct error *e)
{
    OWNED_BUFFER value = {.max = SIZE_MAX};
    struct store_key key =
        meta_key_numbered(META_POSITION, number_of(job, IDENTITY_SOURCE, source));
    int rc = meta_find(job->data->store, key, &value, e);
    if (rc != 1) {
        return rc;
    }
    struct positions all = {0};
    OWNED char *name = name_positions(job, source);
    rc = positions_decode(&all, buffer_slice(&value), e);
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        shard_note_put(notes, shard, name, encode_positions(&all, 1u << shard, &value));
    }
    rc = rc == 0 ? move_times(job, source, &all, TO_NOTES, notes, e) : rc;
    positions_deinit(&all);
    return rc;
}

static int spread_watermarks(const struct job *job, struct store_batch *notes, struct error *e)
{
    struct watermark_exchange x;
    kafka_exchange_init_watermarks(&x, job, SHARDS_ALL);
    int rc = 0;
    for (uint32_t i = 0; i < job->graph->event_count && rc == 0; i++) {
        OWNED_WATERMARK w = watermark_with((struct watermark_options){0});
        rc = watermark_load(&w, job->data->store, number_of(job, IDENTITY_EVENT, i), e);
        watermark_exchange_spread(&x, i, &w);
    }
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        kafka_exchange_put_note(&x, shard, 0, notes);
    }
    watermark_exchange_deinit(&x);
    return rc;
}

int places_to_notes(const struct job *job, struct store_batch *notes, struct error *e)
{
    struct stored_clock stored;
    struct job_clock clock;
    int rc = stored_clock_load(&stored, job->data->store, &clock, e);
    stored.owned = SHARDS_ALL;
    stored_clock_commit_into(&stored, &clock, notes);
    for (uint32_t i = 0; i < job->graph->source_count && rc == 0; i++) {
        rc = spread_source(job, i, notes, e);
    }
    return rc == 0 ? spread_watermarks(job, notes, e) : rc;
}

/* --- from a cluster to a single job --- */

/* watermark_exchange_deinit is needed in any case. */
static int load_watermarks(const struct job *job, struct watermark_exchange *x, struct error *e)
{
    int rc = 0;
    kafka_exchange_init_watermarks(x, job, SHARDS_ALL);
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        int64_t offset = 0;
        rc = rc == 0 ? kafka_exchange_load_note(x, job, shard, &offset, e) : rc;
    }
    return rc;
}

int places_find_drained(const struct job *job, uint64_t token, uint32_t *shards, struct error *e)
{
    struct watermark_exchange x;
    int rc = load_watermarks(job, &x, e);
    x.drain = token;
    *shards = watermark_exchange_drained_shards(&x);
    watermark_exchange_deinit(&x);
    return rc;
}

static int join_watermarks(const struct job *job, struct store_batch *batch, struct error *e)
{
    struct watermark_exchange x;
    int rc = load_watermarks(job, &x, e);
    for (uint32_t i = 0; i < job->graph->event_count && rc == 0; i++) {
        OWNED_BUFFER value = {.max = KIB};
        OWNED_WATERMARK w = watermark_with((struct watermark_options){0});
        if (!watermark_exchange_join(&x, i, &w) || watermark_encode(&w, &value) != 0) {
            rc = error_set(e, MILL_ECORRUPT, "the shards differ in their watermarks");
        } else {
            meta_put(batch, store_key_watermark(number_of(job, IDENTITY_EVENT, i)),
                     buffer_slice(&value));
        }
    }
    watermark_exchange_deinit(&x);
    return rc;
}

static int join_source(const struct job *job, uint32_t source, struct store_batch *batch,
                       struct error *e)
{
    struct positions all = {0};
    OWNED char *name = name_positions(job, source);
    OWNED_BUFFER value = {.max = SIZE_MAX};
    uint32_t begun = 0;
    int rc = 0;
    for (uint32_t shard = 0; shard < SHARD_COUNT && rc == 0; shard++) {
        buffer_clear(&value);
        rc = shard_note_find(job->data->store, shard, name, &value, e);
        begun |= (uint32_t)(rc == 1) << shard;
        rc = rc == 1 ? positions_decode(&all, buffer_slice(&value), e) : rc;
    }
    if (rc == 0 && begun != 0 && begun != SHARDS_ALL) { /* `start` applies to the other shards */
        rc = error_set(e, MILL_EREFUSED, "some shards have not begun to read %s; try again",
                       identity_find(&job->identities, IDENTITY_SOURCE, source)->identity);
    }
    if (rc == 0 && begun != 0) {
        meta_put(batch, meta_key_numbered(META_POSITION, number_of(job, IDENTITY_SOURCE, source)),
                 encode_positions(&all, SHARDS_ALL, &value));
        rc = move_times(job, source, &all, FROM_NOTES, batch, e);
    }
    positions_deinit(&all);
    return rc;
}

/* No shard's steady scale may go back, so the job takes the scale that is furthest ahead. */
static int join_clocks(const struct job *job, const struct changelogs *logs,
                       struct store_batch *batch, struct epoch_record *last, struct error *e)
{
    int64_t least_ms = INT64_MAX;
    int64_t most_ms = INT64_MIN;
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        struct roster r;
        struct stored_clock unused = {0};
        int rc = roster_read(logs, job->data->store, shard, &r, e);
        struct job_clock_handover from = {.epoch = r.epoch};
        rc = rc == 0 ? stored_clock_load_shard(&unused, job->data->store, shard, &from, e) : rc;
        if (rc != 0) {
            return rc;
        }
        last->number = r.epoch.number > last->number ? r.epoch.number : last->number;
        last->time_ms = max_i64(last->time_ms, from.epoch.time_ms);
        last->clock_ms = max_i64(last->clock_ms, from.epoch.clock_ms);
        least_ms = from.offset_ms < least_ms ? from.offset_ms : least_ms;
        most_ms = max_i64(most_ms, from.offset_ms);
    }
    if (most_ms - least_ms > JOB_CLOCK_JUMP_MS) {
        log_warn("the shards have run on machines whose clocks differed, so some timeouts of the "
                 "backup end up to %.0f s early",
                 (double)(most_ms - least_ms) / 1000);
    }
    const struct job_clock clock = {{least_ms, .first_ms = last->time_ms}, .is_kept = true};
    stored_clock_commit_into(&(struct stored_clock){0}, &clock, batch);
    return 0;
}

int places_from_notes(const struct job *job, const struct changelogs *logs,
                      struct store_batch *batch, struct epoch_record *last, struct error *e)
{
    *last = (struct epoch_record){.number = job->data->last.number,
                                  .interval_ms = job->graph->options.batch_ms,
                                  .script_hash = job->script_hash};
    int rc = join_clocks(job, logs, batch, last, e);
    for (uint32_t i = 0; i < job->graph->source_count && rc == 0; i++) {
        rc = join_source(job, i, batch, e);
    }
    return rc == 0 ? join_watermarks(job, batch, e) : rc;
}
