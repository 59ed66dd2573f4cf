#include "pipeline/stage/shard_expiring.h"

#include "base/log.h"
#include "base/text.h"
#include "pipeline/script/dead_letter.h"
#include "pipeline/stage/shard.h"
#include "pipeline/state/expiring/expiring_walk.h"

#define INDEX_CACHES 4 /* an operator's indexes may have so many times the option state_cache */
/* Records a second, up to which a job has time to pack its blocks. */
#define QUIET_RATE_MAX 4000

int shard_expiring_begin(struct shard_expiring *x, const struct stage_chunk *c,
                         const struct state_lookup *l, struct expiring_time time, struct error *e)
{
    const struct stage_task *t = c->task;
    uint64_t records = shard_count_records(t);
    uint64_t cache_bytes = c->h->graph->options.state_cache;
    *x = (struct shard_expiring){.times = memory_alloc((l->keys_max + 1) * sizeof *x->times)};
    struct expiring_options options = {
        .place = shard_expiring_place(t),
        .cache = t->memory != NULL ? &t->memory->expiring : &x->own,
        .cache_bytes_max =
            (cache_bytes > 0 ? cache_bytes : LIMIT_BLOCK_CACHE_BYTES) / SHARD_COUNT * INDEX_CACHES,
        .epoch = c->h->epoch.number,
        .records = records,
        .time = time,
        .packs = (double)records * 1000 <= (double)t->elapsed_ms * QUIET_RATE_MAX,
    };
    return expiring_begin(&x->entries, &options, e);
}

void shard_expiring_deinit(struct shard_expiring *x)
{
    expiring_deinit(&x->entries);
    expiring_cache_deinit(&x->own);
    memory_free(x->times);
}

int shard_expiring_lookup(struct shard_expiring *x, struct state_lookup *l, uint32_t count,
                          struct error *e)
{
    int rc = state_lookup_run(l, x->entries.writer.place.store, count, e);
    struct expiring_lookup rest = {l->keys, count, l->found, x->times};
    return rc == 0 ? expiring_find(&x->entries, &rest, e) : rc;
}

static int mark_entry(void *context, const struct expiring_entry *entry, struct error *e)
{
    return shard_mark(context, entry->key, 0, "a key in a slice", e);
}

int shard_expiring_mark(const struct stage_task *t, const uint64_t times[2],
                        struct mill_shuffle *own, struct error *e)
{
    struct expiring_place place = shard_expiring_place(t);
    return expiring_each_written(&place, times, mark_entry, own, e);
}

int shard_expiring_end(struct shard_expiring *x, const struct stage_chunk *c, struct error *e)
{
    if (x->entries.is_full) {
        const char *label = dead_letter_label(c->h, c->stage->operator_id);
        OWNED char *topic = text_format("index of %s", label);
        log_warn_once(topic,
                      "%s: has more keys than its index in memory may have, so the further ones "
                      "take several times as long; nothing is lost. To give the index more memory, "
                      "raise the job's option state_cache",
                      label);
    }
    size_t before = store_batch_bytes(shard_changes(c->task));
    int rc = expiring_end(&x->entries, shard_changes(c->task), e);
    return rc == 0 ? shard_check_changes(c->task, before, e) : rc;
}

bool shard_expiring_has_due(const struct stage_task *t, struct expiring_time time)
{
    struct expiring_place place = shard_expiring_place(t);
    FOR_EACH_SHARD (shard, ~t->ignored_shards) {
        place.shard = shard;
        if (expiring_has_due(&place, time)) {
            return true;
        }
    }
    return false;
}
