#include "job/epoch/input.h"

#include "base/memory.h"
#include "base/min_max.h"
#include "pipeline/source/source_past.h"

/* Extra blocks in the queue, so that no worker has to wait for a block. */
#define BLOCKS_AHEAD 2

/* Blocks of one partition come close together, so the search begins at the end. */
static struct epoch_range *find(struct range_list *l, uint16_t source, uint64_t partition)
{
    for (uint32_t i = l->count; i > 0; i--) {
        struct epoch_range *r = &l->items[i - 1];
        if (r->source == source && r->partition == partition) {
            return r;
        }
        if (l->count - i > 64) {
            break;
        }
    }
    return NULL;
}

void ranges_add(struct range_list *l, uint16_t source, uint64_t partition, uint64_t from,
                uint64_t to)
{
    struct epoch_range *r = find(l, source, partition);
    if (r != NULL) {
        r->from = from < r->from ? from : r->from;
        r->to = to > r->to ? to : r->to;
        return;
    }
    l->items = memory_room(l->items, l->count, &l->capacity, sizeof *l->items);
    l->items[l->count++] = (struct epoch_range){source, partition, from, to};
}

bool ranges_have_input(const struct range_list *l, uint16_t source)
{
    for (uint32_t i = 0; i < l->count; i++) {
        if (l->items[i].source == source && l->items[i].to > l->items[i].from) {
            return true;
        }
    }
    return false;
}

/* The sources share batch_bytes equally, in order. A source with less input leaves the rest of its
 * share to the following sources. No source gives more than its own limit. */
uint64_t input_share(const struct graph *g, uint32_t source, uint64_t left)
{
    uint64_t share = left / (g->source_count - source);
    uint64_t bytes_max = g->sources[source].bytes_max;
    share = bytes_max > 0 && bytes_max < share ? bytes_max : share;
    return share > 0 ? share : 1;
}

static int plan(struct input *in, struct error *e)
{
    const struct graph *g = in->job->graph;
    uint64_t left = g->options.batch_bytes;
    in->planned_bytes = in->dry = 0;
    for (uint32_t i = 0; i < g->source_count; i++) {
        struct source *s = in->job->sources[i];
        uint64_t bytes = 0;
        uint64_t share = input_share(g, i, left);
        in->room[i] = share == g->sources[i].bytes_max ? UINT64_MAX : share;
        int rc = s->ops->plan(s, share, &bytes, e);
        if (rc != 0) {
            return rc;
        }
        left -= bytes < left ? bytes : left;
        in->planned_bytes += bytes;
    }
    return 0;
}

/* Another script may have taken over a source. */
static void set_wakeups(const struct input *in, struct source_wakeup wakeup)
{
    for (uint32_t i = 0; i < LIMIT_SOURCES_MAX; i++) {
        if (in->job->sources[i] != NULL) {
            source_set_wakeup(in->job->sources[i], wakeup);
        }
    }
}

void input_set_clock(struct input *in, const struct job_clock *clock, int64_t frozen_ms)
{
    struct source_clock told = {clock->kept.offset_ms, clock->doubted_ms,
                                job_has_manual_clock(in->job), frozen_ms};
    for (uint32_t i = 0; i < in->job->graph->source_count; i++) {
        source_set_clock(in->job->sources[i], told);
    }
}

int input_plan(struct input *in, int64_t now_ms, bool must_reach, struct error *e)
{
    struct job *job = in->job;
    set_wakeups(in, in->wakeup);
    for (uint32_t i = 0; i < job->graph->source_count; i++) {
        struct error missed;
        int rc = source_poll(job->sources[i], now_ms, &missed);
        if (rc != 0 && must_reach) {
            *e = missed;
            return rc;
        }
        if (rc != 0) {
            uint32_t operator_id = job->graph->sources[i].operator_id;
            (void)reasons_count(&job->unread, REASON_SOURCE, operator_id, missed.message, NULL);
        }
    }
    return plan(in, e);
}

void input_begin(struct input *in)
{
    in->next_source = 0;
    in->handed_bytes = 0;
    in->handed_blocks = 0;
    in->read.count = 0;
    in->fed = in->empty_blocks = 0;
}

void input_close(struct input *in)
{
    if (in->wakeup.ring != NULL) {
        set_wakeups(in, (struct source_wakeup){NULL, NULL});
    }
    memory_free(in->read.items);
    in->read = (struct range_list){.items = NULL};
}

void input_rank(const struct job *job, uint32_t source, struct source_block *block)
{
    const struct source_ops *ops = job->sources[source]->ops;
    block->source_rank = identity_find(&job->identities, IDENTITY_SOURCE, source)->rank - 1u;
    block->partition_rank =
        ops->rank_partition == NULL ? 0 : ops->rank_partition(block->partition_name);
}

int input_take(struct input *in, uint32_t source, struct epoch *epoch, struct source_block *block,
               struct error *e)
{
    struct source *s = in->job->sources[source];
    int rc = s->ops->next_block(s, block, e);
    in->dry = (in->dry & ~((uint64_t)1 << source)) | (uint64_t)(rc == 0) << source;
    if (rc == 1) {
        input_rank(in->job, source, block);
        in->empty_blocks += in->empty >> source & 1;
        in->room[source] -= min_u64(in->room[source], block->bytes);
        in->next_source = source + 1;
        in->handed_bytes += block->bytes;
        in->handed_blocks++;
        epoch_block_handed(epoch);
    }
    return rc;
}

void input_post(struct pool *pool, const struct source_block *block)
{
    struct task *t = pool_task(TASK_BLOCK);
    t->block = *block;
    pool_post(pool, t);
}

void input_keep_rates(struct input *in, int64_t clock_ms)
{
    const struct graph *g = in->job->graph;
    bool may_rest = input_may_rest(in) && !in->has_end;
    in->resting = 0;
    in->was_hurried = false;
    for (uint32_t i = 0; i < g->source_count; i++) {
        if (may_rest && graph_is_limited(&g->sources[i]) &&
            clock_ms - in->turn_ms[i] < g->options.batch_ms) {
            in->resting |= (uint64_t)1 << i;
        } else {
            in->turn_ms[i] = clock_ms;
        }
    }
}

bool input_may_rest(const struct input *in)
{
    const struct graph *g = in->job->graph;
    uint32_t count = 0;
    for (uint32_t i = 0; i < g->source_count; i++) {
        count += graph_is_limited(&g->sources[i]);
    }
    return in->was_hurried && count > 0 && count < g->source_count;
}

/* If the job ends with its input, nobody waits for what cannot be read now. */
enum source_progress input_progress(const struct input *in, uint32_t source)
{
    struct source *s = in->job->sources[source];
    enum source_progress progress = source_progress(s);
    bool is_dry = (in->dry >> source & 1) != 0;
    return in->has_end && is_dry && s->ops->is_drained(s) && !source_is_waiting(s) ? SOURCE_AT_END
                                                                                   : progress;
}

/* Returns the sources of the tables that a source still waits for. */
static uint64_t awaited_by(const struct input *in, uint32_t source)
{
    uint64_t awaited = in->job->graph->sources[source].awaits & in->loading;
    uint64_t unfinished = in->unfinished | (in->empty & ~in->fed);
    for (uint32_t i = 0; i < LIMIT_SOURCES_MAX && awaited >> i != 0; i++) {
        uint64_t bit = (uint64_t)1 << i;
        if ((awaited & bit & ~unfinished) != 0 && input_progress(in, i) >= SOURCE_PAST_MARK) {
            awaited &= ~bit;
        }
    }
    return awaited;
}

/* Take the next block from the sources in turn. Events may have their turn before the last block of
 * their table, so they get a second one. A replay takes what the first run took.
 * @return 1; 0: no block is ready; or an error */
static int take_next(struct input *in, struct epoch *epoch, struct source_block *block,
                     struct error *e)
{
    uint32_t count = in->job->graph->source_count;
    uint32_t turns = in->loading != 0 ? 2 * count : count;
    int rc = 0;
    in->loading = epoch->run == EPOCH_REPLAY ? 0 : in->loading;
    for (uint32_t turn = 0; turn < turns && rc == 0; turn++) {
        uint32_t source = (in->next_source + turn) % count;
        bool may_read = awaited_by(in, source) == 0 && (in->resting >> source & 1) == 0;
        rc = may_read ? input_take(in, source, epoch, block, e) : 0;
    }
    return rc;
}

int input_hand_out(struct input *in, struct pool *pool, struct epoch *epoch, uint64_t bytes_max,
                   struct error *e)
{
    while (pool->out < pool->worker_count + BLOCKS_AHEAD) {
        struct source_block block;
        if (in->handed_bytes >= bytes_max) {
            return INPUT_IS_FULL;
        }
        int rc = take_next(in, epoch, &block, e);
        if (rc != 1) {
            return rc == 0 ? INPUT_IS_THROUGH : rc;
        }
        input_post(pool, &block);
    }
    return INPUT_IS_OUT;
}

void input_block_done(struct input *in, const struct source_block *block,
                      const struct source_done *done)
{
    struct source *s = in->job->sources[block->source];
    in->bytes_done += done->bytes;
    in->fed |= (uint64_t)done->has_records << block->source;
    in->empty_blocks -= in->empty >> block->source & 1;
    source_block_done(s, block, done);
    ranges_add(&in->read, s->store_id, block->partition, block->start, done->next);
}

void input_abandon(struct input *in)
{
    for (uint32_t i = 0; i < in->job->graph->source_count; i++) {
        in->job->sources[i]->ops->abandon(in->job->sources[i]);
    }
}

/* Without records, only the clock moves a watermark, and the watermark stays `idle` behind the
 * clock. So a source's answer is valid for that long. This does not hold in a cluster, where the
 * records of other instances also move the watermark. */
bool input_confirm(struct input *in)
{
    const struct graph *g = in->job->graph;
    bool is_silent = in->handed_blocks == 0 && in->job->options.share == NULL;
    bool has_answers = true;
    for (const struct graph_event *event = g->events; event < g->events + g->event_count; event++) {
        for (uint32_t i = 0; i < event->source_count; i++) {
            struct source *s = in->job->sources[event->sources[i]];
            has_answers = source_confirm(s, is_silent ? event->idle_ms : 0) && has_answers;
        }
    }
    return has_answers;
}

bool input_has_backlog(const struct input *in)
{
    bool has = false;
    for (uint32_t i = 0; i < in->job->graph->source_count; i++) {
        has = has || in->room[i] == 0 ||
              (in->job->graph->sources[i].bytes_max == 0 && source_is_full(in->job->sources[i]));
    }
    return has;
}

bool input_is_drained(const struct input *in)
{
    bool is_drained = true;
    for (uint32_t i = 0; i < in->job->graph->source_count; i++) {
        const struct source *s = in->job->sources[i];
        is_drained = is_drained && s->ops->is_drained(s) && awaited_by(in, i) == 0;
    }
    return is_drained;
}

bool input_is_waiting(const struct input *in)
{
    bool is_waiting = in->empty_blocks > 0 && (in->empty & ~in->fed) != 0; /* they may have rows */
    for (uint32_t i = 0; i < in->job->graph->source_count; i++) {
        is_waiting =
            is_waiting || (source_is_waiting(in->job->sources[i]) && awaited_by(in, i) == 0);
    }
    return is_waiting;
}

bool input_wants_commit(const struct input *in)
{
    bool wants_commit = false;
    for (uint32_t i = 0; i < in->job->graph->source_count; i++) {
        wants_commit = wants_commit || source_wants_commit(in->job->sources[i]);
    }
    return wants_commit;
}
