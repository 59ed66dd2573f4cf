#include "pipeline/source/section.h"

#include "base/hash.h"
#include "base/search.h"
#include "pipeline/data/sort.h"

enum { STARTS_A_RECORD = 1, TAKES_UNFINISHED = 2, IS_STREAM = 4, IS_SUMMED = 8, IS_EARLIER = 16 };

#define SEQUENCE_MASK (SOURCE_ORDER(1, 0) - 1)

void section_deinit(struct section *s)
{
    memory_free(s->runs);
    memory_free(s->blocks);
    arena_deinit(&s->arena);
    *s = (struct section){0};
}

void section_clear_blocks(struct section *s)
{
    s->block_count = 0;
    arena_reset(&s->arena);
}

uint64_t section_reading(const struct graph_source *graph)
{
    bool is_stream = graph_is_stream(graph, (struct slice){"", 0});
    bool has_own_borders = is_stream || graph->format->head_bytes > 0 || graph_joins_lines(graph);
    const char *begins = graph->record_begins == NULL ? "" : graph->record_begins;
    uint64_t seed = has_own_borders ? ((uint64_t)graph->format->number + 1) * 2 + is_stream : 0;
    seed ^= is_stream ? (uint64_t)graph->decoding.csv.dialect.separator << 32 : 0;
    const struct framing *frames = &graph->decoding.framing;
    seed ^= is_stream ? (uint64_t)frames->size << 40 | (uint64_t)frames->kind << 16 : 0;
    return hash_bytes_seeded(begins, strlen(begins), seed);
}

/* --- partitions --- */

static bool goes_on(const struct partition_run *run, const struct partition_run *next)
{
    return run->first + run->count == next->first && run->place == next->place;
}

static void insert_run(struct section *s, uint32_t at, struct partition_run run)
{
    s->runs = memory_room(s->runs, s->run_count, &s->run_capacity, sizeof run);
    memmove(s->runs + at + 1, s->runs + at, (s->run_count++ - at) * sizeof run);
    s->runs[at] = run;
}

static void join_with_next(struct section *s, uint32_t at)
{
    if (at + 1 < s->run_count && goes_on(&s->runs[at], &s->runs[at + 1])) {
        s->runs[at].count += s->runs[at + 1].count;
        memmove(s->runs + at + 1, s->runs + at + 2, (--s->run_count - at - 1) * sizeof *s->runs);
    }
}

void section_add_partition(void *section, uint64_t partition, enum watermark_progress place)
{
    struct section *s = section;
    struct partition_run run = {partition, 1, place};
    if (s->run_count > 0 && goes_on(&s->runs[s->run_count - 1], &run)) {
        s->runs[s->run_count - 1].count++;
    } else {
        insert_run(s, s->run_count, run);
    }
}

void section_move_partition(void *section, uint64_t partition, enum watermark_progress place)
{
    struct section *s = section;
    uint32_t at = SEARCH_LAST(i, s->run_count, s->runs[i].first <= partition);
    struct partition_run run = s->run_count > 0 ? s->runs[at] : (struct partition_run){0};
    if (partition - run.first >= run.count || run.place == place) {
        return;
    }
    uint32_t before = (uint32_t)(partition - run.first);
    s->runs[at] = (struct partition_run){partition, 1, place};
    if (before + 1 < run.count) {
        insert_run(s, at + 1,
                   (struct partition_run){partition + 1, run.count - before - 1, run.place});
    }
    join_with_next(s, at);
    if (before > 0) {
        insert_run(s, at, (struct partition_run){run.first, before, run.place});
    } else if (at > 0) {
        join_with_next(s, at - 1);
    }
}

void section_each_partition(const struct section *s, source_partition_fn fn, void *context)
{
    for (const struct partition_run *run = s->runs; run < s->runs + s->run_count; run++) {
        for (uint32_t i = 0; i < run->count; i++) {
            fn(context, run->first + i, run->place);
        }
    }
}

/* --- blocks --- */

static void add_block(struct section *s, struct recorded_block b, struct slice name)
{
    b.block.partition_name = arena_string(&s->arena, name.data, name.size);
    b.block.order &= SEQUENCE_MASK;
    b.block.reader = NULL;
    b.block.input = NULL;
    b.block.graph = NULL;
    b.details.data =
        b.details.size > 0 ? arena_copy(&s->arena, b.details.data, b.details.size) : "";
    b.first_details = b.details;
    s->blocks = memory_room(s->blocks, s->block_count, &s->block_capacity, sizeof b);
    s->blocks[s->block_count++] = b;
}

void section_add_block(struct section *s, const struct recorded_block *b)
{
    add_block(s, *b, slice_of(b->block.partition_name));
}

void section_join_blocks(struct section *s)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < s->block_count; i++) {
        const struct recorded_block b = s->blocks[i];
        if (count == 0 || s->blocks[count - 1].block.partition != b.block.partition) {
            s->blocks[count++] = b;
            continue;
        }
        struct recorded_block *joined = &s->blocks[count - 1];
        joined->block.bytes += b.block.bytes;
        if (b.next > joined->next) {
            joined->next = b.next;
            joined->details = b.details;
        }
    }
    s->block_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct recorded_block b = s->blocks[i];
        b.block.end = b.block.limit = b.next;
        b.block.takes_unfinished = true;
        if (b.next > b.block.start) {
            s->blocks[s->block_count++] = b;
        }
    }
}

/* --- bytes --- */

static int compare_orders(const void *left, const void *right)
{
    uint64_t a = ((const struct recorded_block *)left)->block.order;
    uint64_t b = ((const struct recorded_block *)right)->block.order;
    return (a > b) - (a < b);
}

static void encode_block(const struct recorded_block *r, struct buffer *into)
{
    const struct source_block *b = &r->block;
    const uint64_t numbers[] = {b->order, b->partition, b->start, b->end,
                                b->limit, b->bytes,     r->next,  r->sum};
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        (void)!bytes_add_u64(into, numbers[i]);
    }
    (void)!bytes_add_u8(into, (uint8_t)(b->starts_a_record * STARTS_A_RECORD +
                                        b->takes_unfinished * TAKES_UNFINISHED +
                                        b->is_stream * IS_STREAM + b->is_summed * IS_SUMMED +
                                        r->is_earlier * IS_EARLIER));
    (void)!bytes_add_string(into, b->partition_name, strlen(b->partition_name));
    (void)!bytes_add_string(into, r->details.data, r->details.size);
}

int section_encode(struct section *s, struct buffer *into)
{
    sort_array(s->blocks, s->block_count, sizeof *s->blocks, compare_orders);
    (void)!bytes_add_u8(into, (uint8_t)s->letter);
    (void)!bytes_add_u64(into, s->reading);
    (void)!bytes_add_u32(into, s->run_count);
    (void)!bytes_add_u32(into, s->block_count);
    for (uint32_t i = 0; i < s->run_count; i++) {
        (void)!bytes_add_u64(into, s->runs[i].first);
        (void)!bytes_add_u32(into, s->runs[i].count);
        (void)!bytes_add_u8(into, (uint8_t)s->runs[i].place);
    }
    for (uint32_t i = 0; i < s->block_count; i++) {
        encode_block(&s->blocks[i], into);
    }
    return into->failed ? MILL_ELIMIT : 0;
}

static void decode_block(struct section *s, struct reader *in)
{
    struct recorded_block r = {.next = 0};
    struct source_block *b = &r.block;
    uint64_t *numbers[] = {&b->order, &b->partition, &b->start, &b->end,
                           &b->limit, &b->bytes,     &r.next,   &r.sum};
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        *numbers[i] = reader_u64(in);
    }
    uint8_t flags = reader_u8(in);
    b->starts_a_record = (flags & STARTS_A_RECORD) != 0;
    b->takes_unfinished = (flags & TAKES_UNFINISHED) != 0;
    b->is_stream = (flags & IS_STREAM) != 0;
    b->is_summed = (flags & IS_SUMMED) != 0;
    r.is_earlier = (flags & IS_EARLIER) != 0;
    struct slice name = reader_string(in);
    r.details = reader_string(in);
    in->failed = in->failed || b->start > b->end;
    add_block(s, r, name);
}

int section_decode(struct section *s, struct slice bytes, struct error *e)
{
    section_clear_blocks(s);
    s->run_count = 0;
    if (bytes.size == 0) {
        return 0;
    }
    struct reader in = reader_of(bytes);
    s->letter = (char)reader_u8(&in);
    s->reading = reader_u64(&in);
    uint32_t runs = reader_u32(&in);
    uint32_t blocks = reader_u32(&in);
    for (uint32_t i = 0; i < runs && !in.failed; i++) {
        struct partition_run run = {.first = reader_u64(&in)};
        run.count = reader_u32(&in);
        uint8_t place = reader_u8(&in);
        in.failed = in.failed || place > PARTITION_HAS_COME;
        run.place = in.failed ? PARTITION_ENDED : (enum watermark_progress)place;
        insert_run(s, s->run_count, run);
    }
    for (uint32_t i = 0; i < blocks && !in.failed; i++) {
        decode_block(s, &in);
    }
    if (in.failed || reader_left(&in) > 0) {
        s->block_count = s->run_count = 0;
        return section_fail(e);
    }
    return 0;
}

int section_fail(struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "the record of what a batch has read is damaged");
}
