/*
 * A list of batches as a source: queue_stream. Each batch is one epoch's input, whatever its size.
 * Tests of jobs replace other sources by a queue. If such a source gives text, a batch is lines of
 * text or packed messages, else a msgpack array.
 *
 * One partition, 0, whose offsets count batches. The store keeps, in META, "q" u16 source -> u64:
 * the number of batches that committed epochs have read.
 */
#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "base/memory.h"
#include "base/min_max.h"
#include "base/search.h"
#include "base/text.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/source/earlier_kind.h"
#include "pipeline/source/joined_reader.h"
#include "pipeline/source/reader.h"
#include "pipeline/source/requests.h"
#include "pipeline/source/source.h"
#include "pipeline/source/source_report.h"

/* --- the workers' half --- */

struct queue_reader {
    struct source_reader base;
    const struct queue_batch *batch; /* NULL once `next` has returned it */
    const struct request_list *requests;
    uint64_t offset;
    struct source_done done;
};

static void begin(struct source_reader *base, const struct source_block *block)
{
    struct queue_reader *r = (struct queue_reader *)base;
    r->batch = block->input;
    r->requests = r->batch->requests;
    r->offset = block->start;
    r->done = (struct source_done){.next = block->end};
}

static int next(struct source_reader *base, struct source_piece *piece, struct error *e)
{
    struct queue_reader *r = (struct queue_reader *)base;
    const struct queue_batch *batch = r->batch;
    if (batch == NULL) {
        return 0;
    }
    r->batch = NULL;
    struct slice bytes = batch->bytes;
    uint32_t count = 0;
    size_t head = batch->is_text ? 0 : msgpack_array_header(bytes.data, bytes.size, &count);
    if (head == 0 && !batch->is_text) {
        return error_set(e, MILL_ECORRUPT, "a queue's batch is damaged");
    }
    *piece = (struct source_piece){
        .text = {bytes.data + head, bytes.size - head},
        .value_count = count,
        .offset = r->offset,
        .starts_anew = true,
        .is_stream = batch->is_stream,
        .is_whole = true,
    };
    r->done.bytes = piece->text.size;
    return piece->text.size > 0;
}

static struct source_done done(struct source_reader *base)
{
    return ((const struct queue_reader *)base)->done;
}

/* A line's offset is its offset in the batch, plus the number of the batch. */
static struct slice request(struct source_reader *base, uint64_t offset)
{
    const struct queue_reader *r = (const struct queue_reader *)base;
    return requests_find(r->requests, offset - r->offset);
}

const struct source_reader_ops queue_reader = {
    .size = sizeof(struct queue_reader),
    .counts_batches = true,
    .begin = begin,
    .next = next,
    .done = done,
    .request = request,
};

/* --- the reader for a batch of messages --- */

struct message_reader {
    struct queue_reader queue;
    struct messages messages;
};

static void init_messages(struct source_reader *base)
{
    messages_init(&((struct message_reader *)base)->messages);
}

static void deinit_messages(struct source_reader *base)
{
    messages_deinit(&((struct message_reader *)base)->messages);
}

static int next_messages(struct source_reader *base, struct source_piece *piece, struct error *e)
{
    (void)e;
    struct message_reader *r = (struct message_reader *)base;
    size_t at = r->queue.done.bytes;
    *piece = (struct source_piece){.messages = &r->messages, .offset = at};
    bool has_more = messages_unpack(&r->messages, r->queue.batch->bytes, &at);
    r->queue.done.bytes = at;
    return has_more;
}

/* The frames of a webhook have their request in place of headers. */
static struct slice request_of_frame(struct source_reader *base, uint64_t offset)
{
    const struct messages *all = &((struct message_reader *)base)->messages;
    uint32_t low = SEARCH_LAST(i, all->count, all->entries[i].offset <= offset);
    return all->count > 0 ? messages_get(all, low).headers : (struct slice){NULL, 0};
}

static const struct source_reader_ops frame_reader = {
    .size = sizeof(struct message_reader),
    .init = init_messages,
    .deinit = deinit_messages,
    .begin = begin,
    .next = next_messages,
    .done = done,
    .request = request_of_frame,
};

static const struct source_reader_ops message_reader = {
    .size = sizeof(struct message_reader),
    .init = init_messages,
    .deinit = deinit_messages,
    .begin = begin,
    .next = next_messages,
    .done = done,
};

/* --- the coordinator's half --- */

struct queue_source {
    struct source base;
    const char *name; /* for messages */
    const struct graph_source *graph;
    const struct source_reader_ops *reader;
    struct queue_batch *batches; /* their bytes are in `arena` */
    struct arena arena;
    uint64_t count;
    uint64_t position; /* batches read by committed epochs */
    bool is_planned;   /* the batch at `position` belongs to the running epoch */
    bool is_out;       /* that batch was handed out */
    bool is_rerun;     /* hand out only what the abandoned run had */
};

static struct queue_source *of(struct source *s)
{
    return (struct queue_source *)s;
}

static int plan(struct source *base, uint64_t bytes_max, uint64_t *bytes, struct error *e)
{
    (void)bytes_max;
    (void)e;
    struct queue_source *q = of(base);
    if (!q->is_rerun) {
        check(!q->is_out);
        q->is_planned = q->position < q->count;
    }
    /* An empty batch counts as one byte, so that its epoch runs. */
    size_t size = q->is_planned ? q->batches[q->position].bytes.size : 0;
    *bytes = q->is_planned && size == 0 ? 1 : size;
    return 0;
}

static int next_block(struct source *base, struct source_block *block, struct error *e)
{
    (void)e;
    struct queue_source *q = of(base);
    if (!q->is_planned || q->is_out) {
        return 0;
    }
    q->is_out = true;
    struct queue_batch *batch = &q->batches[q->position];
    *block = (struct source_block){
        .source = base->index,
        .order = SOURCE_ORDER(base->index, 0),
        .partition_name = q->name,
        .start = q->position,
        .end = q->position + 1,
        .bytes = batch->bytes.size,
        .reader = q->reader,
        .input = batch,
        .starts_a_record = true,
        .takes_unfinished = true,
        .graph = q->graph,
    };
    return 1;
}

static void block_done(struct source *base, const struct source_block *block,
                       const struct source_done *done)
{
    (void)done;
    check(of(base)->is_out && block->start == of(base)->position);
}

static int commit_into(struct source *base, struct store_batch *batch, struct error *e)
{
    (void)e;
    struct queue_source *q = of(base);
    if (q->is_out) {
        position_save(batch, META_QUEUE_POSITION, base->store_id, &(uint64_t){q->position + 1}, 1);
    }
    return 0;
}

static void committed(struct source *base)
{
    struct queue_source *q = of(base);
    q->position += q->is_out;
    q->is_planned = q->is_out = q->is_rerun = false;
}

static void abandon(struct source *base)
{
    struct queue_source *q = of(base);
    if (!q->is_rerun) {
        q->is_planned = q->is_out;
    }
    q->is_out = false;
    q->is_rerun = true;
}

static bool is_drained(const struct source *base)
{
    const struct queue_source *q = (const struct queue_source *)base;
    return q->position + q->is_planned >= q->count;
}

static void each_partition(const struct source *base, source_partition_fn fn, void *context)
{
    const struct queue_source *q = (const struct queue_source *)base;
    fn(context, 0, q->position + q->is_out >= q->count ? PARTITION_ENDED : PARTITION_IS_OPEN);
}

static void close_source(struct source *base)
{
    struct queue_source *q = of(base);
    arena_deinit(&q->arena);
    memory_free(q->batches);
}

static int open_source(struct source *base, const struct source_options *o, struct error *e)
{
    const char *name = graph_source_name(o->graph);
    struct queue_source *q = of(base);
    q->name = arena_text(&q->arena, name);
    q->graph = o->graph;
    q->reader = o->graph->has_messages        ? &message_reader
                : graph_has_frames(o->graph)  ? &frame_reader
                : graph_joins_lines(o->graph) ? &joined_queue_reader
                                              : &queue_reader;
    q->count = o->batch_count;
    q->batches = memory_zero(q->count + 1, sizeof *q->batches);
    for (uint64_t i = 0; i < q->count; i++) {
        struct slice bytes = o->batches[i];
        bytes = arena_slice(&q->arena, bytes);
        bool is_text = !o->graph->gives_values;
        const struct request_list *requests =
            is_text && o->graph->is_received ? requests_unpack(&bytes, &q->arena) : NULL;
        q->batches[i] = (struct queue_batch){
            .requests = requests,
            .bytes = bytes,
            .is_text = is_text,
            .is_stream = is_text && !o->graph->is_received && graph_is_stream(o->graph, bytes),
        };
    }
    /* In a trial, the stored position is not one of `batches`. */
    int rc = o->mode.tries_held
                 ? 0
                 : position_load(o->store, META_QUEUE_POSITION, o->store_id, &q->position, 1, e);
    return rc < 0 ? rc : 0;
}

/* The script's list may have become shorter than what was read of it. */
static void count(const struct source *base, struct source_count *count)
{
    const struct queue_source *q = (const struct queue_source *)base;
    count->files += q->position < q->count ? q->count - q->position : 0;
}

static bool add_value_location(const struct source *base, const struct reason_location *at,
                               struct buffer *b)
{
    (void)base;
    (void)!buffer_printf(b, "value %" PRIu32 " of batch %" PRIu64, at->ordinal + 1, at->offset + 1);
    return true;
}

static bool add_location(const struct source *base, const struct reason_location *at,
                         struct buffer *b)
{
    const struct queue_source *q = (const struct queue_source *)base;
    return q->count > 0 && !q->batches[0].is_text && add_value_location(base, at, b);
}

/* --- the past: another script may have another list, so the details are the values --- */

static void describe(struct source *base, const struct source_block *block,
                     const struct source_done *done, struct buffer *details)
{
    (void)base;
    (void)done;
    const struct queue_batch *batch = block->input;
    (void)!buffer_append(details, batch->bytes.data, batch->bytes.size);
}

static int take(struct source_finder *f, const struct recorded_block *b, struct source_block *block,
                struct error *e)
{
    (void)e;
    struct queue_batch *batch = block->input = arena_alloc(f->arena, sizeof *batch);
    *batch = (struct queue_batch){.bytes = b->details, .is_text = !f->graph->gives_values};
    block->reader = &queue_reader;
    return 0;
}

/* --- earlier input: the batches of this script's list --- */

struct queue_finder {
    struct source_finder base;
    const struct slice *batches; /* borrowed */
    uint32_t count;
};

struct queue_earlier {
    struct source_earlier base;
    uint64_t at;
    uint64_t end;
};

static int open_finder(struct source_finder *base, const struct source_options *o, struct error *e)
{
    (void)e;
    struct queue_finder *f = (struct queue_finder *)base;
    f->batches = o->batches;
    f->count = o->batch_count;
    return 0;
}

static int open_earlier(struct source_earlier *base, struct store *store, uint16_t store_id,
                        struct error *e)
{
    struct queue_earlier *x = (struct queue_earlier *)base;
    uint64_t read = 0;
    int rc = position_load(store, META_QUEUE_POSITION, store_id, &read, 1, e);
    x->end = min_u64(read, ((const struct queue_finder *)base->finder)->count);
    if (read > x->end) {
        struct earlier_amount gone = earlier_count(read - x->end, "batch", "batches");
        earlier_miss(base, text_format("%s of queue_stream %s not in the script any more",
                                       gone.text, earlier_verb(read - x->end)));
        base->has_gap = true;
    }
    return rc < 0 ? rc : 0;
}

static bool has_records(const struct graph_source *graph, struct slice batch)
{
    uint32_t count = 0;
    return graph->gives_values
               ? msgpack_array_header(batch.data, batch.size, &count) == 0 || count > 0
               : batch.size > 0;
}

static int fill_earlier(struct source_earlier *base, struct error *e)
{
    (void)e;
    struct queue_earlier *x = (struct queue_earlier *)base;
    const struct graph_source *graph = base->finder->graph;
    for (; x->at < x->end && base->section.block_count == 0; x->at++) {
        struct slice batch = ((const struct queue_finder *)base->finder)->batches[x->at];
        struct source_block block = {.partition_name = graph_source_name(graph),
                                     .start = x->at,
                                     .end = x->at + 1,
                                     .bytes = batch.size,
                                     .starts_a_record = true,
                                     .takes_unfinished = true};
        if (has_records(graph, batch)) {
            earlier_add(base, (struct recorded_block){block, block.end, .details = batch});
        }
    }
    return 0;
}

static const struct source_earlier_ops earlier_ops = {
    .size = sizeof(struct queue_earlier),
    .open = open_earlier,
    .fill = fill_earlier,
};

static const struct source_past_ops past_ops = {
    .letter = 'q',
    .describe = describe,
    .size = sizeof(struct queue_finder),
    .open = open_finder,
    .take = take,
    .earlier = &earlier_ops,
    .add_location = add_value_location,
};

static const struct source_report_ops report_ops = {
    .count = count,
    .add_location = add_location,
};

const struct source_ops source_queue = {
    .name = "queue",
    .size = sizeof(struct queue_source),
    .open = open_source,
    .plan = plan,
    .next_block = next_block,
    .block_done = block_done,
    .commit_into = commit_into,
    .committed = committed,
    .abandon = abandon,
    .is_drained = is_drained,
    .each_partition = each_partition,
    .close = close_source,
    .report = &report_ops,
    .past = &past_ops,
};
