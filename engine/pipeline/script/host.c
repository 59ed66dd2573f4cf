#include "pipeline/script/host.h"

#include <string.h>

#include "base/hash.h"
#include "pipeline/flow/graph.h"
#include "pipeline/flow/ranks.h"
#include "pipeline/output/output.h"
#include "pipeline/script/letters/letter_routes.h"

/* A record of NUL bytes grows sixfold as JSON. */
#define LETTER_BYTES_MAX ((size_t)(7 * LIMIT_RECORD_BYTES_MAX))
#define CELLS_KEPT       (8 * LIMIT_CHUNK_RECORDS_MAX)

static void create_segments(struct host *h)
{
    const struct graph *g = h->graph;
    h->segments = memory_zero(g->segment_count + 1, sizeof *h->segments);
    for (uint32_t i = 0; i < g->segment_count; i++) {
        if (g->segments[i].is_native && g->segments[i].input == INPUT_WORDS) {
            h->segments[i].known_slots =
                memory_zero(LIMIT_DICTIONARY_ENTRIES_MAX + 1, sizeof(uint32_t));
        }
    }
}

static enum table_panes panes_of(const struct graph_stage *s)
{
    if (s->window.kind == WINDOW_SESSION) {
        return TABLE_SPANS;
    }
    return s->is_endless && s->event_count > 0 ? TABLE_TIMES : TABLE_PANES;
}

static bool has_event_time(const struct graph_stage *s)
{
    return !s->is_by_batch && (s->event_count > 0 || settings_flag(&s->settings, "has_row_times"));
}

/* Number the segments that feed the same input of a stage, or the same output. */
static void number_branches(struct host *h)
{
    const struct graph_segment *all = h->graph->segments;
    for (uint32_t i = 0; i < h->graph->segment_count; i++) {
        bool feeds = all[i].terminal == TERMINAL_STAGE || all[i].terminal == TERMINAL_OUTPUT;
        for (uint32_t k = 0; k < i && feeds; k++) {
            if (all[k].terminal == all[i].terminal && all[k].to == all[i].to &&
                all[k].to_input == all[i].to_input) {
                struct shuffle_feeder *before = &h->segments[k].feeder;
                before->branch = before->branch > 0 ? before->branch : 1;
                h->segments[i].feeder.branch = before->branch + 1;
            }
        }
    }
}

static void create_stages(struct host *h)
{
    const struct graph *g = h->graph;
    uint32_t n = g->stage_count;
    h->stages = memory_zero(n + 1, sizeof *h->stages);
    size_t share = (size_t)g->options.shuffle_memory / (n > 0 ? n : 1);
    share = share > MIB ? share : MIB;
    size_t reserve = share / SHUFFLE_RESERVE_DIVISOR;
    h->shuffle_room = (int64_t)(n * (share - reserve) + reserve); /* all but the others' reserves */
    for (uint32_t i = 0; i < n; i++) {
        struct host_stage *stage = &h->stages[i];
        table_init(&stage->table, share);
        summaries_init(&stage->summaries, g->stages[i].summary, share);
        if (g->stages[i].has_windows) {
            table_use_panes(&stage->table, panes_of(&g->stages[i]));
        }
        stage->table.best_count = ranks_count_of(&g->stages[i].settings);
        shuffle_init(&stage->shuffle, h->options.spill_folder, share);
        shuffle_set_spread(&stage->shuffle, g->stages[i].spread, &g->stages[i].settings);
        stage->shuffle.common_room = &h->shuffle_room;
        stage->shuffle.is_in_cluster = g->cluster.count > 0;
        stage->shuffle.has_event_time = has_event_time(&g->stages[i]);
        shuffle_init(&stage->second_pass.shuffle, h->options.spill_folder, share);
        top_init(&stage->top, top_count_of(&g->stages[i].settings));
    }
}

static void create_chunk(struct host *h)
{
    const struct graph *g = h->graph;
    struct host_chunk *c = &h->chunk;
    c->lines = memory_alloc(LIMIT_CHUNK_RECORDS_MAX * sizeof *c->lines);
    c->groups = memory_alloc(LIMIT_CHUNK_RECORDS_MAX * sizeof *c->groups);
    c->carried = memory_alloc(LIMIT_CHUNK_RECORDS_MAX * sizeof *c->carried);
    c->cell_capacity = LIMIT_CHUNK_RECORDS_MAX;
    c->cells = memory_alloc(c->cell_capacity * sizeof *c->cells);
    c->records = memory_zero(g->source_count + 1, sizeof(struct mill_records *));
    c->typed = memory_zero(g->source_count + 1, sizeof *c->typed);
    for (uint32_t i = 0; i < g->source_count; i++) {
        struct decoder *decoder = graph_decoder_create(&g->sources[i]);
        if (decoder != NULL) {
            c->records[i] = records_create(decoder);
            c->records[i]->has_marks = settings_flag(&g->sources[i].settings, "marks_decimals");
        }
        if (decoder != NULL && decoder->ops->columns == NULL) { /* else it refuses other names */
            c->typed[i].label = g->operators[g->sources[i].operator_id].label;
            c->typed[i].holder = "record";
            unseen_names_add_types(&c->typed[i], &g->sources[i].decoding);
        }
    }
}

/* With `capture`, each row is a line. Keyed rows keep their framing, because they are sorted
 * first. */
static enum rows_framing rows_framing_of(const struct host *h, const struct graph_output *o)
{
    enum rows_framing framing = output_ops_of(o)->framing;
    return h->options.capture && framing != ROWS_KEYED ? ROWS_LINES : framing;
}

static void create_outputs(struct host *h)
{
    const struct graph *g = h->graph;
    h->rows = memory_zero(g->output_count, sizeof *h->rows);
    size_t share = LIMIT_ROWS_BYTES / g->output_count;
    for (uint32_t i = 0; i < g->output_count; i++) {
        const struct graph_output *o = &g->outputs[i];
        rows_init(&h->rows[i], rows_framing_of(h, o), h->options.spill_folder, share);
        h->rows[i].is_json = h->options.capture || strcmp(o->format, "json") == 0;
        h->rows[i].has_marks = h->options.capture ? settings_flag(&o->settings, "keeps_decimals")
                                                  : settings_text(&o->settings, "schema") != NULL &&
                                                        output_ops_of(o)->framing == ROWS_LINES;
        h->rows[i].is_hashed = g->options.keep_ms > 0 && g->cluster.count == 0;
        if (o->operator_id == 0) {
            rows_allow(&h->rows[i], LETTER_BYTES_MAX);
        }
    }
}

struct host *host_alloc(const struct host_options *options)
{
    struct host *h = memory_zero(1, sizeof *h);
    const struct graph *g = options->graph;
    h->options = *options;
    h->graph = g;
    h->control.host = h;
    h->position.segment = HOST_RUNS_NOTHING;
    h->counts.operators = memory_zero(g->operator_count + 1, sizeof *h->counts.operators);
    h->counts.heads = memory_zero(g->stage_count + 1, sizeof *h->counts.heads);
    h->counts.loops = memory_zero(g->segment_count + 1, sizeof *h->counts.loops);
    h->times.events = memory_zero(g->event_count + 1, sizeof *h->times.events);
    buffer_init(&h->feeding.header, LIMIT_HEADER_BYTES);
    h->tees = memory_zero(g->tee_count + 1, sizeof *h->tees);
    buffer_init(&h->key, LIMIT_KEY_BYTES_MAX);
    buffer_init(&h->value, LIMIT_RECORD_BYTES_MAX + KIB);
    h->splitters = memory_zero(g->splitter_count + 1, sizeof *h->splitters);
    for (uint32_t i = 0; i < g->splitter_count; i++) {
        splitter_init(&h->splitters[i], g->splitters[i].data, g->splitters[i].size);
    }
    create_segments(h);
    number_branches(h);
    create_stages(h);
    create_chunk(h);
    create_outputs(h);
    batch_init(&h->batch, options->spill_folder);
    side_reader_init(&h->sides, options->sides);
    (void)side_reader_refresh(&h->sides);
    return h;
}

static void free_elements(struct host *h)
{
    const struct graph *g = h->graph;
    for (uint32_t i = 0; i < g->splitter_count; i++) {
        splitter_deinit(&h->splitters[i]);
    }
    for (uint32_t i = 0; i < g->segment_count; i++) {
        memory_free(h->segments[i].known_slots);
    }
    for (uint32_t i = 0; i < g->stage_count; i++) {
        memory_free(h->stages[i].facts.text);
        table_deinit(&h->stages[i].table);
        summaries_deinit(&h->stages[i].summaries);
        shuffle_deinit(&h->stages[i].shuffle);
        shuffle_deinit(&h->stages[i].second_pass.shuffle);
        top_deinit(&h->stages[i].top);
    }
    for (uint32_t i = 0; i < g->output_count; i++) {
        rows_deinit(&h->rows[i]);
    }
    for (uint32_t i = 0; i < g->source_count; i++) {
        records_destroy(h->chunk.records[i]);
        unseen_names_deinit(&h->chunk.typed[i]);
    }
}

void host_free(struct host *h)
{
    free_elements(h);
    if (h->feeding.routes != NULL) {
        letter_routes_deinit(h->feeding.routes);
        memory_free(h->feeding.routes);
    }
    buffer_deinit(&h->feeding.header);
    given_rows_deinit(&h->given);
    batch_deinit(&h->batch);
    side_reader_deinit(&h->sides);
    source_readers_destroy(h->readers);
    reasons_deinit(&h->counts.reasons);
    arena_deinit(&h->arena);
    buffer_deinit(&h->key);
    buffer_deinit(&h->value);
    for (uint32_t i = 0; i < h->graph->event_count; i++) {
        memory_free(h->times.events[i].times);
    }
    memory_free(h->times.each);
    memory_free(h->chunk.carried);
    void *const blocks[] = {h->splitters,
                            h->tees,
                            h->segments,
                            h->stages,
                            h->rows,
                            h->chunk.lines,
                            h->chunk.groups,
                            h->chunk.cells,
                            h->chunk.records,
                            h->chunk.typed,
                            h->times.events,
                            h->times.seen,
                            h->counts.operators,
                            h->counts.heads,
                            h->counts.loops,
                            h->failure.at.name,
                            h->failure.expired.key};
    for (size_t i = 0; i < sizeof blocks / sizeof *blocks; i++) {
        memory_free(blocks[i]);
    }
    memory_free(h);
}

void host_stop(struct host *h)
{
    atomic_fetch_or(&h->is_unwanted, 1);
    watchdog_hurry(&h->watch);
}

#define SHARD_BITS 20 /* of a block of a stage; a retry has the number of its letter there */
#define NO_BASE    UINT64_MAX /* no chunk of the block or shard has run yet */

static void set_start(struct host *h, uint64_t partition, uint64_t start)
{
    h->position.first.block = position_block_at(start);
    for (uint32_t i = 0; i < h->graph->stage_count; i++) {
        h->stages[i].shuffle.partition = partition;
    }
}

void host_set_partition(struct host *h, uint64_t partition, uint64_t start)
{
    struct input_position *first = &h->position.first;
    /* A partition of map_partitions has its source above bit 36. */
    uint64_t folded = partition ^ partition >> 36 << (POSITION_PARTITION_BITS - 8);
    first->partition =
        position_partition((first->partition >> POSITION_PARTITION_BITS) - 1, folded);
    set_start(h, partition, start);
}

void host_set_block(struct host *h, const struct source_block *block)
{
    uint64_t rank = block->partition_rank != 0 ? block->partition_rank : block->partition;
    host_set_order(h, block->order);
    h->position.first.partition = position_partition(block->source_rank, rank);
    set_start(h, block->partition, block->start);
}

void host_set_order(struct host *h, uint64_t order)
{
    uint64_t number = order & (((uint64_t)1 << 56) - 1);
    h->position.order = order;
    h->position.origin = (struct shuffle_origin){0};
    h->position.first.offset = NO_BASE;
    set_start(h, number, h->epoch.number << SHARD_BITS | number % (1 << SHARD_BITS));
    h->position.first.partition = position_partition(order >> 56, 0);
    for (uint32_t i = 0; i < h->graph->segment_count; i++) {
        h->segments[i].feeder.previous = 0;
    }
    for (uint32_t i = 0; i < h->graph->stage_count; i++) {
        h->stages[i].shuffle.order = order;
        h->stages[i].shuffle.next_partition =
            number; /* so that small blocks are dealt evenly, too */
        h->stages[i].shuffle.origin = (struct shuffle_origin){0};
    }
    for (uint32_t i = 0; i < h->graph->output_count; i++) {
        h->rows[i].order = order;
    }
}

void host_set_origin(struct host *h, const struct shuffle_origin *origin)
{
    struct input_position *first = &h->position.first;
    first->offset = first->offset == NO_BASE ? origin->base : first->offset;
    h->position.origin = *origin;
    h->position.origin.first = *first;
    for (uint32_t i = 0; i < h->graph->stage_count; i++) {
        h->stages[i].shuffle.origin = h->position.origin;
    }
}

void host_seed(struct host *h, uint64_t partition, uint64_t offset)
{
    uint64_t words[3] = {h->control.random[0], partition, offset};
    h->control.random[1] = hash_bytes(words, sizeof words);
}

void host_end_life(struct host *h, enum mill_life life)
{
    h->lives.generation[life]++;
}

void host_give_back_cells(struct host *h)
{
    struct host_chunk *c = &h->chunk;
    if (c->cell_capacity > CELLS_KEPT) {
        c->cell_capacity = LIMIT_CHUNK_RECORDS_MAX;
        c->cells = memory_grow(c->cells, c->cell_capacity * sizeof *c->cells);
    }
}

int host_write_error(const struct host *h, struct error *e)
{
    const struct error *found = NULL;
    for (uint32_t i = 0; i < h->graph->stage_count && found == NULL; i++) {
        found = h->stages[i].shuffle.error.code != 0 ? &h->stages[i].shuffle.error : NULL;
    }
    for (uint32_t i = 0; i < h->graph->output_count && found == NULL; i++) {
        found = h->rows[i].error.code != 0 ? &h->rows[i].error : NULL;
    }
    if (found == NULL) {
        return 0;
    }
    *e = *found;
    return e->code;
}
