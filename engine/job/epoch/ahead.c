#include "job/epoch/ahead.h"

#include <string.h>

#include "base/check.h"
#include "base/min_max.h"

#define BLOCKS_OF_WORKER 16
/* With an older reading of the clock, records that came during the commit would seem ahead. */
#define READING_AGE_MS_MAX 2000

static void close_previews(struct ahead *a)
{
    for (uint32_t i = 0; i < LIMIT_SOURCES_MAX; i++) {
        if (a->previews[i] != NULL) {
            a->previews[i]->ops->close(a->previews[i]);
            a->previews[i] = NULL;
        }
    }
}

void ahead_end(struct ahead *a)
{
    close_previews(a);
    for (uint32_t i = 0; i < GRAPH_OUTPUTS_MAX && a->state != AHEAD_NONE; i++) {
        extent_file_destroy(a->outlets[i]);
    }
    memset(a->outlets, 0, sizeof a->outlets);
    a->state = AHEAD_NONE;
}

/* --- guessing --- */

static bool hears_batches_begin(const struct graph *g)
{
    bool hears = false;
    for (uint32_t i = 0; i < g->handler_count; i++) {
        hears = hears || g->handlers[i].event == EVENT_BATCH_STARTED;
    }
    return hears;
}

/* A replay does not fill ahead: the disk may be nearly full. */
bool ahead_is_possible(const struct ahead *a, const struct epoch *epoch)
{
    const struct commit *c = a->commit;
    return a->input->handed_blocks > 0 && !epoch_is_last(epoch) && epoch->run == EPOCH_FIRST_RUN &&
           !c->ratio.on_probation && !job_captures(c->job) && c->exchange == NULL &&
           !job_has_manual_clock(c->job) && !hears_batches_begin(c->job->graph) &&
           a->input->loading == 0 && !input_may_rest(a->input) && times_can_foresee(&c->times);
}

/* The share of a source depends on what earlier sources take, which is known only if no new input
 * can arrive. Otherwise the source has at least an equal share, whose last block may turn out
 * longer.
 * @param sure  out, by source: blocks that end before this many bytes are sure to end as guessed */
static void open_previews(struct ahead *a, uint64_t *sure)
{
    const struct job *job = a->commit->job;
    const struct graph *g = job->graph;
    uint64_t left = g->options.batch_bytes;
    bool is_known = true;
    for (uint32_t i = 0; i < g->source_count; i++) {
        const struct source *s = job->sources[i];
        uint64_t least = g->options.batch_bytes / g->source_count * (g->source_count - i);
        uint64_t share = input_share(g, i, is_known ? left : least);
        sure[i] = is_known ? UINT64_MAX : share;
        a->previews[i] = s->ops->preview == NULL ? NULL : s->ops->preview->open(s, share);
        is_known = is_known && job_is_bounded(job) && a->previews[i] != NULL;
        left -= is_known ? min_u64(left, a->previews[i]->bytes) : 0;
    }
}

/* Take blocks from the sources in turn, like input_hand_out. */
static void guess_blocks(struct ahead *a)
{
    uint32_t sources = a->commit->job->graph->source_count;
    uint64_t most =
        min_u64(AHEAD_BLOCKS_MAX, (uint64_t)BLOCKS_OF_WORKER * a->commit->pool->worker_count);
    uint64_t sure[LIMIT_SOURCES_MAX] = {0};
    open_previews(a, sure);
    a->block_count = 0;
    for (uint32_t i = 0, idle = 0; idle < sources && a->block_count < most; i = (i + 1) % sources) {
        struct source_preview *p = a->previews[i];
        struct source_block *block = &a->blocks[a->block_count];
        bool is_sure =
            p != NULL && sure[i] > 0 && p->ops->next_block(p, block) && block->bytes < sure[i];
        if (is_sure) {
            input_rank(a->commit->job, i, block);
        }
        sure[i] = is_sure ? sure[i] - block->bytes : 0;
        idle = is_sure ? 0 : idle + 1;
        a->block_count += is_sure;
    }
}

void ahead_begin(struct ahead *a, const struct epoch *next, const struct clock_reading *now)
{
    struct commit *c = a->commit;
    check(a->state == AHEAD_NONE && c->pool->out == 0);
    guess_blocks(a);
    if (a->block_count == 0) {
        close_previews(a);
        return;
    }
    a->state = AHEAD_FILLING;
    a->now = *now;
    a->letter_bytes = atomic_load(&c->rejects.dead_letters.bytes);
    results_take_rows(&c->results);
    times_foresee(&c->times, a->watermarks, a->earned);
    commit_open_outlets(c, next->number, a->outlets);
    a->of = commit_describe(c, next);
    a->of.watermarks = a->watermarks;
    a->of.earned = a->earned;
    a->of.outlets = a->outlets;
    pool_begin_epoch(c->pool, &a->of);
    for (uint32_t i = 0; i < a->block_count; i++) {
        input_post(c->pool, &a->blocks[i]);
    }
}

/* --- discarding --- */

/* Ring the wakeup again: finished tasks rang it while the coordinator was not taking them. */
void ahead_discard(struct ahead *a)
{
    if (a->state == AHEAD_FILLING) {
        a->state = AHEAD_DISCARDED;
        a->block_count = 0;
        pool_cancel(a->commit->pool);
        source_wakeup_ring(a->input->wakeup);
    }
}

static int take_tasks(struct pool *pool, bool goes_on, struct error *e)
{
    int rc = 0;
    struct task *next = NULL;
    for (struct task *t = pool_take_done(pool); t != NULL; t = next) {
        next = t->next;
        if (goes_on && t->kind == TASK_RENEW && t->rc != 0) {
            *e = t->error;
            rc = t->rc;
        } else if (goes_on && t->rc == MILL_EDEADLINE) {
            pool_pin(pool, t->worker, pool_task(TASK_RENEW));
        }
        pool_task_free(t);
    }
    return rc;
}

int ahead_take_back(struct ahead *a, bool goes_on, struct error *e)
{
    check(a->state == AHEAD_DISCARDED || a->state == AHEAD_BLOCKING);
    struct commit *c = a->commit;
    int rc = take_tasks(c->pool, goes_on, e);
    if (rc != 0 || c->pool->out > 0) {
        return rc;
    }
    bool has_epoch = goes_on && a->state == AHEAD_BLOCKING;
    ahead_end(a);
    atomic_store(&c->rejects.dead_letters.is_full, false);
    if (has_epoch) {
        commit_start_workers(c);
    }
    for (uint32_t i = 0; i < a->block_count && has_epoch; i++) {
        input_post(c->pool, &a->blocks[i]);
    }
    return 0;
}

/* --- joining --- */

/* The guess must be recent: the epoch also reads input that arrived during the commit, and compares
 * the times of that input with this reading. */
struct clock_reading ahead_begins_at(const struct ahead *a, const struct clock_reading *now)
{
    bool is_recent = now->since_boot_ms - a->now.since_boot_ms <= READING_AGE_MS_MAX;
    return a->state == AHEAD_FILLING && is_recent ? a->now : *now;
}

static bool is_same_epoch(const struct host_epoch *a, const struct host_epoch *b, uint32_t stages)
{
    return a->number == b->number && a->time_ms == b->time_ms && a->shift_ms == b->shift_ms &&
           a->seed == b->seed && a->first_shard == b->first_shard &&
           a->skip_count == b->skip_count && a->latest_ms == b->latest_ms &&
           a->is_trial == b->is_trial &&
           memcmp(a->watermarks, b->watermarks, stages * sizeof *a->watermarks) == 0 &&
           memcmp(a->earned, b->earned, stages * sizeof *a->earned) == 0;
}

static bool is_same_block(const struct source_block *a, const struct source_block *b)
{
    return a->source == b->source && a->order == b->order && a->partition == b->partition &&
           a->start == b->start && a->end == b->end && a->limit == b->limit &&
           a->reader == b->reader && a->graph == b->graph && a->is_stream == b->is_stream &&
           a->starts_a_record == b->starts_a_record && a->takes_unfinished == b->takes_unfinished &&
           strcmp(a->partition_name, b->partition_name) == 0;
}

/* Take as many blocks from the sources as the workers have begun, and replace the guesses by them.
 * @param taken  out: the number of blocks taken
 * @return 1: all blocks equal their guesses; 0: one differs or is missing; or an error */
static int take_blocks(struct ahead *a, struct epoch *epoch, uint32_t *taken, struct error *e)
{
    uint32_t begun = a->block_count - pool_cancel(a->commit->pool);
    int rc = begun > 0;
    while (rc == 1 && *taken < begun) {
        struct source_block guess = a->blocks[*taken];
        struct source_block *block = &a->blocks[*taken];
        rc = input_take(a->input, guess.source, epoch, block, e);
        *taken += rc == 1;
        const struct source_preview_ops *ops = a->previews[guess.source]->ops;
        rc = rc == 1 ? is_same_block(&guess, block) && ops->has_same_input(&guess, block) : rc;
    }
    return rc;
}

static void keep(struct ahead *a, uint32_t block_count)
{
    struct commit *c = a->commit;
    for (uint32_t i = 0; i < GRAPH_OUTPUTS_MAX; i++) {
        extent_file_destroy(c->outlets[i]);
        c->outlets[i] = a->outlets[i];
    }
    atomic_fetch_add(&c->rejects.dead_letters.bytes, c->rejects.dead_bytes - a->letter_bytes);
    a->blocks_kept += block_count;
    a->state = AHEAD_NONE;
}

int ahead_join(struct ahead *a, struct epoch *epoch, struct error *e)
{
    struct commit *c = a->commit;
    check(a->state != AHEAD_BLOCKING && epoch->phase == EPOCH_FILLING);
    if (a->state == AHEAD_NONE) {
        commit_start_workers(c);
        return 0;
    }
    uint32_t taken = 0;
    bool is_same =
        a->state == AHEAD_FILLING && is_same_epoch(&a->of, &c->of, c->job->graph->stage_count);
    int rc = is_same ? take_blocks(a, epoch, &taken, e) : 0;
    if (rc == 1) {
        keep(a, taken);
        return 0;
    }
    ahead_discard(a);
    if (rc == 0) {
        a->state = AHEAD_BLOCKING;
        a->block_count = taken;
    }
    return rc;
}
