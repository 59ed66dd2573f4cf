#include "connectors/kafka/source/block_queue.h"

#include "base/memory.h"
#include "pipeline/data/sort.h"

static void drop(struct message_batch **list)
{
    message_batches_destroy(*list);
    *list = NULL;
}

void block_queue_deinit(struct block_queue *f)
{
    fetcher_close(f->fetcher);
    drop(&f->rest);
    drop(&f->out);
    memory_free(f->blocks);
}

static struct kafka_range range_of(const struct block_queue *f, uint32_t index,
                                   struct kafka_position from, uint64_t to)
{
    const struct kafka_partition *p = &f->positions->items[index];
    return (struct kafka_range){index, p->topic, p->number, from, to, .may_skip = false};
}

static void assign(struct block_queue *f)
{
    OWNED struct kafka_range *ranges = memory_zero(f->positions->count + 1, sizeof *ranges);
    uint32_t count = 0;
    for (uint32_t i = 0; i < f->positions->count; i++) {
        const struct kafka_partition *p = &f->positions->items[i];
        if (p->is_assigned && !(f->once && p->is_at_end)) {
            ranges[count] = range_of(f, i, p->handed, f->once ? p->end : OFFSET_UNKNOWN);
            bool is_committed = position_equals(&p->handed, &p->committed);
            ranges[count].may_skip = p->may_skip && is_committed;
            ranges[count++].may_adopt = p->may_adopt && is_committed;
        }
    }
    drop(&f->rest);
    fetcher_assign(f->fetcher, ranges, count);
    f->must_assign = false;
}

/* --- blocks --- */

static bool has_room(const struct block_queue *f)
{
    return f->budget.bytes > 0 && f->budget.records > 0 && f->block_count < LIMIT_KAFKA_BLOCKS_MAX;
}

/* Returns the next message batch, or as much of it as the epoch may take. */
static struct message_batch *take_within_budget(struct block_queue *f)
{
    if (!has_room(f)) {
        return NULL;
    }
    struct message_batch *p = f->rest != NULL ? f->rest : fetcher_take(f->fetcher);
    f->rest = NULL;
    if (p == NULL || message_batch_charge(p, &f->budget)) {
        return p;
    }
    struct message_batch *head = fetcher_lend(f->fetcher);
    if (message_batch_split(p, &f->budget, head)) {
        f->rest = p;
    } else {
        fetcher_give_back(f->fetcher, p);
    }
    return head;
}

static struct message_batch *take_new(struct block_queue *f)
{
    if (f->must_assign) {
        assign(f);
    }
    struct message_batch *p = take_within_budget(f);
    if (p != NULL && p->messages.count > 0) {
        struct kafka_position from = {.next = p->messages.entries[0].offset};
        f->blocks = memory_room(f->blocks, f->block_count, &f->block_capacity, sizeof *f->blocks);
        f->blocks[f->block_count++] = range_of(f, p->partition, from, p->after.next);
    }
    return p;
}

/* Each range of a rerun was one message batch, and becomes one batch again. A range's end need not
 * be the partition's end. */
static struct message_batch *take_again(struct block_queue *f)
{
    struct message_batch *p = fetcher_take(f->fetcher);
    if (p != NULL) {
        f->rerun_count += p->is_at_end;
        p->is_at_end = f->once && p->after.next >= f->positions->items[p->partition].end;
    }
    return p;
}

static struct source_block hand_out(struct block_queue *f, struct message_batch *p)
{
    struct kafka_partition *partition = &f->positions->items[p->partition];
    p->messages.topic = slice_of(partition->topic);
    p->messages.partition = partition->number;
    p->next = f->out;
    f->out = p;
    return (struct source_block){
        .order = (uint64_t)p->partition * LIMIT_KAFKA_BLOCKS_MAX + partition->block_count++,
        .partition = p->partition,
        .partition_name = partition->name,
        .start = p->messages.entries[0].offset,
        .end = p->after.next,
        .bytes = message_batch_bytes(p),
        .reader = &message_batch_reader,
        .input = p,
    };
}

bool block_queue_next(struct block_queue *f, struct source_block *block)
{
    struct message_batch *p = NULL;
    while ((p = f->is_rerun ? take_again(f) : take_new(f)) != NULL) {
        positions_hand(&f->positions->items[p->partition], &p->messages, p->after);
        struct kafka_partition *partition = &f->positions->items[p->partition];
        partition->is_at_end = p->is_at_end;
        partition->awaited =
            p->is_at_end && p->after.next >= partition->end ? 0 : partition->awaited;
        if (p->messages.count > 0) {
            *block = hand_out(f, p);
            return true;
        }
        fetcher_give_back(f->fetcher, p);
    }
    return false;
}

void block_queue_done(struct block_queue *f, const struct source_block *block)
{
    struct message_batch **at = &f->out;
    while (*at != block->input) {
        at = &(*at)->next;
    }
    *at = (*at)->next;
    fetcher_give_back(f->fetcher, block->input);
}

bool block_queue_is_drained(const struct block_queue *f)
{
    for (uint32_t i = 0; i < f->positions->count; i++) {
        if (f->positions->items[i].is_assigned && !f->positions->items[i].is_at_end) {
            return false;
        }
    }
    return true;
}

bool block_queue_is_waiting(const struct block_queue *f)
{
    return f->is_rerun ? f->rerun_count < f->block_count
                       : f->once && has_room(f) && !block_queue_is_drained(f);
}

/* --- the end of an epoch --- */

void block_queue_committed(struct block_queue *f)
{
    positions_commit(f->positions);
    f->block_count = 0;
    f->is_rerun = false;
}

static int compare_ranges(const void *left, const void *right)
{
    const struct kafka_range *a = left;
    const struct kafka_range *b = right;
    if (a->partition != b->partition) {
        return a->partition < b->partition ? -1 : 1;
    }
    return (a->to > b->to) - (a->to < b->to);
}

void block_queue_abandon(struct block_queue *f)
{
    positions_rewind(f->positions);
    drop(&f->rest);
    drop(&f->out);
    sort_array(f->blocks, f->block_count, sizeof *f->blocks, compare_ranges);
    fetcher_assign(f->fetcher, f->blocks, f->block_count);
    f->must_assign = f->is_rerun = true;
    f->rerun_count = 0;
}

void block_queue_reset(struct block_queue *f)
{
    f->must_assign = f->must_assign || positions_moved_shards(f->positions) != 0;
    positions_rewind(f->positions);
    drop(&f->out);
    f->block_count = 0;
    f->is_rerun = false;
}
