/* Packs the figures of a running script (stats.h) as the msgpack that a client gets. */
#include <math.h>
#include <stddef.h>

#include "base/kinds.h"
#include "base/memory.h"
#include "base/text.h"
#include "job/epoch/times_text.h"
#include "job/past/past.h"
#include "pipeline/data/pack.h"
#include "pipeline/flow/accounting.h"
#include "pipeline/flow/operator_ids.h"
#include "pipeline/source/source_report.h"
#include "pipeline/stage/changes/reruns.h"
#include "pipeline/stage/stage.h"
#include "pipeline/stage/state_form.h"
#include "runtime/run/stats.h"

#define PARTITIONS_MAX 20 /* of a source, or an event time, that are shown */

const char *stats_id(struct stats *s, const struct job *job, uint32_t operator_id)
{
    if (s->ids.count == 0) {
        operator_ids_make(job->graph, &job->identities, &s->ids);
    }
    return s->ids.items[operator_id];
}

/* Until the script has run an epoch, the newest epoch is from an earlier run. */
static void pack_batch(const struct stats *s, const struct driver *d, struct buffer *b)
{
    const struct epoch_report *r = &s->last;
    int64_t stored_ms =
        d->last.time_ms == 0 ? 0 : d->last.clock_ms + d->commit.clock.kept.offset_ms;
    pack_map(b, 12);
    pack_number(b, "epoch", (double)(s->epochs > 0 ? r->epoch : d->last.number));
    pack_number(b, "time", (double)(s->epochs > 0 ? r->time_ms : d->last.time_ms));
    pack_number(b, "began", (double)(s->epochs > 0 ? s->began_ms : stored_ms));
    pack_number(b, "records", (double)r->records);
    pack_number(b, "bytes", (double)r->sum.bytes);
    pack_number(b, "rows", (double)r->sum.rows);
    pack_number(b, "keys", (double)r->sum.keys);
    pack_number(b, "errors", (double)r->sum.errors);
    pack_number(b, "late", (double)r->sum.late);
    pack_number(b, "scheduling_delay", (double)r->scheduling_us / 1e3);
    pack_number(b, "processing_delay", (double)r->processing_us / 1e3);
    pack_number(b, "total_records", (double)r->total_records);
}

/* @return the stage whose state an operator keeps; NULL: no state, or the store is closed */
static const struct identity *find_state(const struct job *job, uint32_t id)
{
    const struct graph *g = job->graph;
    for (uint32_t i = 0; i < g->stage_count && job->data->store != NULL; i++) {
        if (g->stages[i].operator_id == id && g->stages[i].has_state) {
            return identity_find(&job->identities, IDENTITY_STATE, i);
        }
    }
    return NULL;
}

enum state_layout stats_layout_of(const struct job *job, const struct identity *state)
{
    const struct graph_stage *stage = &job->graph->stages[state->index];
    const struct state_form *form = state_form_of(state);
    if (form != NULL && (form->areas & AREA_BIT(AREA_GROUP)) != 0) {
        return LAYOUT_GROUPS;
    }
    if (stage->is_endless) {
        return LAYOUT_RUNNING;
    }
    return stage->has_windows && stage->window.kind != WINDOW_SESSION ? LAYOUT_PANES : LAYOUT_KEYS;
}

static void pack_state(const struct job *job, const struct identity *state, uint64_t held_bytes,
                       struct buffer *b)
{
    static const char *const kinds[] = {
        [SIZE_EXACT] = "exact", [SIZE_ESTIMATED] = "estimated", [SIZE_AT_LEAST] = "at least"};
    struct state_size size = {.kind = SIZE_AT_LEAST};
    (void)state_size_of(job->data->store, state->number, stats_layout_of(job, state), &size, NULL);
    pack_name(b, "state");
    pack_map(b, 3);
    pack_number(b, "keys", floor(size.entries));
    pack_number(b, "bytes", floor(size.bytes) + (double)held_bytes);
    pack_text(b, "is", kinds[size.kind]);
}

static void pack_code(const struct stats *s, uint32_t id, struct buffer *b)
{
    static const char *const kinds[] = {[CODE_UNKNOWN] = "",
                                        [CODE_IN_C] = "in C",
                                        [CODE_COMPILED] = "compiled",
                                        [CODE_IN_PIECES] = "in pieces",
                                        [CODE_INTERPRETED] = "interpreted"};
    const struct host_code *code = s->code == NULL ? NULL : &s->code[id];
    pack_text(b, "code", code == NULL ? "" : kinds[code->kind]);
    pack_text(b, "why_not_compiled", code == NULL || code->why == NULL ? "" : code->why);
}

/* Counts the rows that a stage has added: all of its rows, minus the records that it has taken. */
static uint64_t count_filled(const struct graph *g, const struct accounting *c, uint32_t id)
{
    uint64_t taken = c->in[id] - c->counters[id].dead - c->counters[id].skipped;
    return c->heads[graph_stage_of(g, id)].out - taken;
}

/* Counts the records that were processed although something is wrong with them.
 * @param of  an operator for REASON_UNTIMELY; else the index of a source */
static uint64_t count_doubted(const struct driver *d, uint32_t of, enum reason_kind kind)
{
    const struct reasons *all = &d->commit.rejects.run;
    uint64_t count = 0;
    for (uint32_t i = 0; i < all->count; i++) {
        const struct reason *r = &all->items[i];
        uint32_t owner = kind == REASON_UNTIMELY ? r->operator_id : r->first.source;
        count += r->kind == kind && owner == of ? r->count : 0;
    }
    return count;
}

static void pack_reruns(struct rerun_figures f, struct buffer *b)
{
    pack_name(b, "reruns");
    pack_map(b, 3);
    pack_number(b, "rows", (double)f.rows);
    pack_number(b, "waiting", (double)f.waiting);
    pack_number(b, "correcting", f.sweeping > 0);
}

static void pack_operator(struct stats *s, const struct driver *d, const struct accounting *c,
                          uint32_t id, struct buffer *b)
{
    const struct job *job = d->job;
    const struct graph *g = job->graph;
    const struct graph_operator *o = &g->operators[id];
    const struct identity *state = find_state(job, id);
    struct mill_counter lost = accounting_lost(g, c, id);
    const struct graph_stage *stage =
        o->role == ROLE_STAGE ? &g->stages[graph_stage_of(g, id)] : NULL;
    bool corrects = stage != NULL &&
                    (stage->gives_corrections || (stage->has_windows && stage->correct_ms > 0));
    bool adds_rows = stage != NULL && stage->adds_rows;
    const struct stage_ops *ops = state == NULL ? NULL : stage_ops_of(&g->stages[state->index]);
    struct state_place at = {job->data->store, .operator_number = ops != NULL ? state->number : 0};
    bool holds = ops != NULL && ops->count_held != NULL;
    struct stage_held held = holds ? ops->count_held(&at) : (struct stage_held){0};
    uint64_t untimely = count_doubted(d, id, REASON_UNTIMELY);
    size_t begin = b->size;
    pack_text(b, "operator", graph_json_label(o));
    if (o->json_label != NULL) {
        pack_text(b, "step", o->label);
    }
    pack_text(b, "id", stats_id(s, job, id));
    pack_text(b, "name", o->name == NULL ? "" : o->name);
    pack_number(b, "in", (double)c->in[id]);
    pack_number(b, "out", (double)c->out[id]);
    pack_number(b, "filtered", (double)lost.filtered);
    pack_number(b, "dead", (double)lost.dead);
    pack_number(b, "skipped", (double)lost.skipped);
    pack_number(b, "late", (double)lost.late);
    if (lost.lacking > 0) {
        pack_number(b, "lacking", (double)lost.lacking);
    }
    if (untimely > 0) {
        pack_number(b, "untimely", (double)untimely);
    }
    if (adds_rows) {
        pack_number(b, "filled", (double)count_filled(g, c, id));
    }
    if (adds_rows && lost.beyond_limit > 0) {
        pack_number(b, "cut_gaps", (double)lost.beyond_limit);
    }
    if (corrects) {
        pack_number(b, "corrections", (double)lost.corrections);
    }
    if (holds) {
        pack_number(b, "held", (double)held.records);
    }
    if (holds || lost.out_of_order > 0) {
        pack_number(b, "out_of_order", (double)lost.out_of_order);
    }
    if (kind_can(o->kind, CAPABILITY_HAS_STEPS)) {
        pack_number(b, "dropped_matches", (double)lost.beyond_limit);
    }
    if (lost.unrestored > 0) {
        pack_number(b, "unrestored", (double)lost.unrestored);
    }
    uint32_t shards = job->options.share == NULL ? SHARDS_ALL : job->options.share->shards;
    if (ops != NULL && ops->pack_figures != NULL) {
        ops->pack_figures(&at, shards, b);
    }
    if (ops != NULL && graph_following_of(g, state->index).any) {
        pack_reruns(reruns_measure(at.store, at.operator_number, shards), b);
    }
    pack_code(s, id, b);
    if (state != NULL) {
        pack_state(job, state, held.bytes, b);
    }
    pack_map_from(b, begin);
}

static void pack_operators(struct stats *s, const struct driver *d, struct buffer *into)
{
    const struct graph *g = d->job->graph;
    struct accounting c = {.counters = s->operators, .heads = s->heads};
    size_t begin = into->size;
    if (s->operators == NULL) {
        pack_array(into, 0);
        return;
    }
    accounting_follow(g, &c);
    for (uint32_t id = 1; id <= g->operator_count; id++) {
        if (g->operators[id].role != ROLE_UNUSED) {
            pack_operator(s, d, &c, id, into);
        }
    }
    pack_array_from(into, begin);
}

static void pack_step(const struct graph *g, uint32_t id, struct buffer *into)
{
    if (id != 0) {
        pack_name(into, graph_json_label(&g->operators[id]));
    }
}

/* Returns the first operator that a segment runs. For a segment without operators (several readers
 * follow), returns the operator that the segment reads. */
static uint32_t first_operator(const struct graph *g, const struct graph_segment *s)
{
    if (s->input_operator != 0 || s->operator_count > 0 || graph_terminal_operator(g, s) != 0) {
        return s->input_operator;
    }
    return s->input == INPUT_GROUPS ? g->stages[s->from].operator_id
           : s->input == INPUT_TEE  ? 0
                                    : g->sources[s->from].operator_id;
}

/* Packs a segment's figures, and its operators from the first to the last. */
static void pack_loop(const struct graph *g, const struct graph_segment *s,
                      const struct host_loop *loop, struct buffer *into)
{
    uint32_t first = first_operator(g, s);
    uint32_t last = graph_terminal_operator(g, s);
    pack_map(into, 4);
    pack_name(into, "steps");
    pack_array(into, (first != 0) + s->operator_count + (last != 0));
    pack_step(g, first, into);
    for (uint32_t i = 0; i < s->operator_count; i++) {
        pack_step(g, s->operators[i], into);
    }
    pack_step(g, last, into);
    pack_number(into, "records", (double)loop->records);
    pack_number(into, "ns", (double)loop->us * 1e3 / (double)loop->records);
    pack_flag(into, "in_c", s->is_native);
}

static void pack_loops(const struct stats *s, const struct graph *g, struct buffer *into)
{
    size_t begin = into->size;
    for (uint32_t i = 0; i < g->segment_count && s->loops != NULL; i++) {
        if (s->loops[i].records > 0) {
            pack_loop(g, &g->segments[i], &s->loops[i], into);
        }
    }
    pack_array_from(into, begin);
}

static void pack_unread(struct source *source, const struct source_count *left, struct buffer *b)
{
    pack_array(b, left->unread_count);
    for (uint32_t i = 0; i < left->unread_count; i++) {
        const struct source_unread *p = &left->unread[i];
        OWNED char *name = source_name_partition(source, p->partition);
        pack_map(b, 3);
        pack_text(b, "partition", name == NULL ? "" : name);
        pack_number(b, "offset", (double)p->offset);
        pack_number(b, p->lag > 0 ? "lag" : "bytes", (double)(p->lag > 0 ? p->lag : p->bytes));
    }
}

static void pack_source(struct stats *s, const struct driver *d, uint32_t index, struct buffer *b)
{
    const struct graph *g = d->job->graph;
    struct source *source = d->job->sources[index];
    struct source_unread unread[PARTITIONS_MAX];
    struct source_count left = {.unread = unread, .unread_max = PARTITIONS_MAX};
    source_count(source, &left);
    struct outage down;
    size_t begin = b->size;
    pack_text(b, "source", g->operators[g->sources[index].operator_id].label);
    pack_text(b, "id", stats_id(s, d->job, g->sources[index].operator_id));
    pack_number(b, "up", !left.is_cut_off && !source_find_outage(source, &down));
    pack_number(b, "files", (double)left.files);
    pack_number(b, "bytes", (double)left.bytes);
    pack_number(b, "received_bytes", (double)left.received_bytes);
    pack_number(b, "refused", (double)left.refused);
    pack_number(b, "files_done", (double)left.files_done);
    pack_number(b, "unread_folders", (double)left.unread_folders);
    pack_number(b, "misencoded",
                (double)(left.escaped + count_doubted(d, index, REASON_BYTES) +
                         count_doubted(d, index, REASON_ENCODING)));
    pack_number(b, "non_finite", (double)count_doubted(d, index, REASON_NON_FINITE));
    pack_number(b, "unknown_fields", (double)count_doubted(d, index, REASON_UNKNOWN_FIELD));
    pack_number(b, "stray", (double)count_doubted(d, index, REASON_STRAY));
    pack_number(b, "guessed_times", (double)count_doubted(d, index, REASON_TIME));
    if (g->sources[index].is_received && g->sources[index].has_messages) {
        pack_number(b, "lost_connections", (double)left.lost_connections);
        pack_number(b, "lost_sessions", (double)left.lost_sessions);
        pack_number(b, "refused_filters", (double)left.refused_filters);
        pack_number(b, "doubtful_payloads", (double)left.doubtful_payloads);
    }
    if (left.has_messages) {
        pack_number(b, "lag", (double)left.lag);
        pack_flag(b, "connected", !left.is_cut_off);
    }
    pack_name(b, "unread");
    pack_unread(source, &left, b);
    pack_map_from(b, begin);
}

static double or_zero(int64_t time_ms)
{
    return time_ms == WATERMARK_NONE ? 0 : (double)time_ms;
}

void stats_pack_basis(const struct job *job, const struct watermark *w, struct buffer *into)
{
    static const char *const movers[] = {
        [MOVED_BY_RECORD] = "record", [MOVED_BY_CLOCK] = "clock", [MOVED_BY_END] = "once"};
    static const char *const effects[] = {[ABSENCE_NO_EFFECT] = "",
                                          [ABSENCE_PASSED] = "passed",
                                          [ABSENCE_WAITS] = "connecting",
                                          [ABSENCE_HOLDS] = "holds"};
    const struct watermark_basis *b = &w->basis;
    bool holds = b->held.time_ms > b->believed.time_ms;
    bool is_ahead = b->feed == FEED_AHEAD || (b->feed == FEED_UNKNOWN && b->alone_epochs > 0);
    OWNED char *name = holds ? times_name_partition(job, b->held.source, b->held.partition) : NULL;
    pack_text(into, "moved_by", w->now_ms == WATERMARK_NONE ? "" : movers[b->mover]);
    pack_number(into, "by_records", or_zero(w->earned_ms));
    bool is_guess = w->options.is_told && job->options.share != NULL; /* watermark_advance_told */
    pack_number(into, "by_clock", b->runs_alone && !is_guess ? or_zero(b->clock_ms) : 0);
    pack_number(into, "ahead_records", (double)b->held_count);
    pack_number(into, "ahead_time", holds ? (double)b->held.time_ms : 0);
    pack_text(into, "ahead_partition", holds ? name : "");
    pack_number(into, "feed_ahead", is_ahead);
    pack_text(into, "outage", effects[b->absence]);
    pack_text(into, "outage_source",
              b->absence == ABSENCE_NO_EFFECT ? "" : times_label_source(job, b->absent_source));
    pack_number(into, "held_by_outage", b->absence == ABSENCE_HOLDS);
    pack_number(into, "passed_outages", (double)b->passed_outages);
}

static void pack_partition(const struct job *job, const struct watermark_partition *p,
                           int64_t max_delay_ms, struct buffer *b)
{
    OWNED char *name = times_name_partition(job, p->source, p->partition);
    bool has_time = p->progress != PARTITION_WAITS && p->now.seen_ms != WATERMARK_NONE;
    pack_map(b, 2);
    pack_text(b, "partition", name);
    pack_number(b, "watermark", has_time ? (double)(p->now.seen_ms - max_delay_ms) : 0);
}

/* Without a watermark the time is 0. */
static void pack_event(struct stats *s, const struct job *job, uint32_t index,
                       const struct watermark *w, struct buffer *b)
{
    const struct graph *g = job->graph;
    const struct watermark_partition *slowest[PARTITIONS_MAX];
    uint32_t count = watermark_slowest(w, PARTITIONS_MAX, slowest);
    size_t begin = b->size;
    pack_text(b, "event_time", g->operators[g->events[index].operator_id].label);
    pack_text(b, "id", stats_id(s, job, g->events[index].operator_id));
    pack_number(b, "watermark", w->now_ms == WATERMARK_NONE ? 0 : (double)w->now_ms);
    pack_number(b, "partitions", (double)w->count);
    pack_name(b, "slowest");
    pack_array(b, count);
    for (uint32_t i = 0; i < count; i++) {
        pack_partition(job, slowest[i], g->events[index].max_delay_ms, b);
    }
    stats_pack_basis(job, w, b);
    pack_map_from(b, begin);
}

/* A table's id is its path. Queries have no path, so the second query is "the query#2". */
static void pack_table(const struct job *job, uint32_t index, struct buffer *b)
{
    const struct graph_side *sides = job->graph->sides;
    uint32_t number = 1;
    for (uint32_t i = 0; i < index; i++) {
        number += strcmp(sides[i].path, sides[index].path) == 0;
    }
    OWNED char *numbered = text_format("%s#%u", sides[index].path, number);
    struct outage down;
    pack_map(b, 5);
    pack_text(b, "table", sides[index].label);
    pack_text(b, "id", number == 1 ? sides[index].path : numbered);
    pack_number(b, "up", !side_tables_find_outage(job->sides, index, &down));
    pack_number(b, "misencoded", (double)side_tables_misencoded(job->sides, index));
    pack_number(b, "left_out", (double)side_tables_left_out(job->sides, index));
}

static void pack_lookups(struct stats *s, const struct driver *d, struct buffer *b)
{
    const struct graph *g = d->job->graph;
    size_t begin = b->size;
    for (uint32_t i = 0; i < g->stage_count; i++) {
        const struct stage_server *server = d->stages.servers[i];
        struct outage down;
        if (server != NULL) {
            pack_map(b, 7);
            pack_text(b, "lookup", g->operators[g->stages[i].operator_id].label);
            pack_text(b, "id", stats_id(s, d->job, g->stages[i].operator_id));
            pack_number(b, "up", !outage_read(&server->outage, &down));
            pack_number(b, "hits", (double)server->hits);
            pack_number(b, "asked", (double)server->asked);
            pack_number(b, "not_found", (double)server->not_found);
            pack_number(b, "failed", (double)server->failed);
        }
    }
    pack_array_from(b, begin);
}

static void pack_past(struct past *past, struct buffer *b)
{
    struct past_figures f = past_figures(past);
    pack_map(b, 6);
    pack_number(b, "checkpoints", f.checkpoints);
    pack_number(b, "first_batch", (double)f.first_batch);
    pack_number(b, "span", (double)f.span_ms);
    pack_number(b, "bytes", (double)f.bytes);
    pack_number(b, "cuts", (double)f.cuts);
    pack_number(b, "drops", (double)f.drops);
}

void stats_pack(struct stats *s, const struct driver *d, struct buffer *into)
{
    s->wants_code = true;
    if (s->epochs > 0) {
        stats_look_at_code(s, d);
    }
    stats_pack_figures(s, d, into);
}

void stats_pack_figures(struct stats *s, const struct driver *d, struct buffer *into)
{
    const struct graph *g = d->job->graph;
    pack_name(into, "batch");
    pack_batch(s, d, into);
    pack_number(into, "batches", (double)s->epochs);
    pack_number(into, "clock_jumps", (double)d->commit.clock.jumps);
    pack_name(into, "past");
    pack_past(d->job->data->past, into);
    pack_name(into, "operators");
    pack_operators(s, d, into);
    pack_name(into, "loops");
    pack_loops(s, g, into);
    pack_name(into, "sources");
    pack_array(into, g->source_count);
    for (uint32_t i = 0; i < g->source_count; i++) {
        pack_source(s, d, i, into);
    }
    pack_name(into, "tables");
    pack_array(into, g->side_count);
    for (uint32_t i = 0; i < g->side_count; i++) {
        pack_table(d->job, i, into);
    }
    pack_name(into, "lookups");
    pack_lookups(s, d, into);
    pack_name(into, "event_times");
    pack_array(into, d->commit.times.count);
    for (uint32_t i = 0; i < d->commit.times.count; i++) {
        pack_event(s, d->job, i, &d->commit.times.marks[i], into);
    }
}
