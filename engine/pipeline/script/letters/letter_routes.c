#include "pipeline/script/letters/letter_routes.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "base/kinds.h"
#include "pipeline/flow/operator_ids.h"
#include "pipeline/output/forms/spool.h"

#define CUT_BYTES  4096 /* bytes that a letter keeps of a record that is too long */
#define MARK_BYTES 4    /* of an output, in the text `others` */

/* --- the graph --- */

static bool is_member(const struct graph_operator *o)
{
    return o->role == ROLE_STAGE || o->role == ROLE_OUTPUT;
}

/* Fill r->leads_to. An operator comes after its inputs, so one pass from the last operator is
 * enough. */
static void find_ends(struct letter_routes *r)
{
    const struct graph *g = r->graph;
    OWNED uint32_t *sums = memory_zero(g->operator_count + 1, sizeof *sums);
    for (uint32_t id = g->operator_count; id > 0; id--) {
        const struct graph_operator *o = &g->operators[id];
        if (is_member(o)) {
            sums[id] = (uint32_t)hash_bytes(r->ids.items[id], strlen(r->ids.items[id]));
        }
        for (uint32_t i = 0; i < o->input_count; i++) {
            sums[o->inputs[i]] += sums[id];
        }
    }
    for (uint32_t id = 0; id <= g->operator_count; id++) {
        texts_add(&r->leads_to, text_format("%08" PRIx32, sums[id]));
    }
}

static void write_mark(const struct letter_routes *r, uint32_t output, char mark[MARK_BYTES + 1])
{
    const char *id = r->ids.items[r->graph->outputs[output].operator_id];
    (void)snprintf(mark, MARK_BYTES + 1, "%04x", (uint16_t)hash_bytes(id, strlen(id)));
}

static bool has_output(const struct letter_routes *r, uint32_t id, uint32_t output)
{
    return r->reaches[(size_t)id * r->graph->output_count + output];
}

static void find_outputs(struct letter_routes *r)
{
    const struct graph *g = r->graph;
    size_t count = g->output_count;
    r->reaches = memory_zero((g->operator_count + 1) * count + 1, sizeof *r->reaches);
    for (uint32_t output = 0; output < count; output++) {
        r->reaches[g->outputs[output].operator_id * count + output] = true;
        for (uint32_t id = g->outputs[output].operator_id; id > 0; id--) {
            const struct graph_operator *o = &g->operators[id];
            for (uint32_t i = 0; i < o->input_count && has_output(r, id, output); i++) {
                r->reaches[o->inputs[i] * count + output] = true;
            }
        }
    }
    for (uint32_t id = 0; id <= g->operator_count; id++) {
        char *marks = memory_zero(count * MARK_BYTES + 1, 1);
        for (uint32_t output = 0; output < count; output++) {
            if (g->outputs[output].operator_id != 0 && !has_output(r, id, output)) {
                write_mark(r, output, marks + strlen(marks));
            }
        }
        texts_add(&r->others, marks);
    }
}

void letter_routes_init(struct letter_routes *r, const struct graph *g)
{
    OWNED_IDENTITIES identities = {0};
    struct error e;
    *r = (struct letter_routes){.graph = g};
    (void)identity_set_of_graph(g, &identities, &e); /* a start has refused what this would */
    operator_ids_make(g, &identities, &r->ids);
    find_ends(r);
    find_outputs(r);
    r->parents = memory_zero(g->segment_count + 1, sizeof *r->parents);
    for (uint32_t s = 0; s < g->segment_count; s++) {
        r->parents[s] = ROUTE_NO_SEGMENT;
        for (uint32_t p = 0; p < s && g->segments[s].input == INPUT_TEE; p++) {
            const struct graph_segment *before = &g->segments[p];
            bool fills = before->terminal == TERMINAL_TEE && before->to == g->segments[s].from;
            r->parents[s] = fills ? p : r->parents[s];
        }
    }
}

void letter_routes_deinit(struct letter_routes *r)
{
    texts_clear(&r->ids);
    texts_clear(&r->leads_to);
    texts_clear(&r->others);
    memory_free(r->reaches);
    memory_free(r->parents);
    *r = (struct letter_routes){.graph = NULL};
}

static const struct graph_segment *first_of(const struct letter_routes *r, uint32_t segment)
{
    while (r->parents[segment] != ROUTE_NO_SEGMENT) {
        segment = r->parents[segment];
    }
    return &r->graph->segments[segment];
}

/* @return the operator of the source or stage */
static uint32_t root_of(const struct letter_routes *r, uint32_t segment)
{
    const struct graph_segment *first = first_of(r, segment);
    return first->input == INPUT_GROUPS ? r->graph->stages[first->from].operator_id
                                        : r->graph->sources[first->from].operator_id;
}

/* @return the number of lists around an operator in a segment; -1: the operator is neither in the
 * segment nor at its end */
static int depth_in(const struct graph *g, uint32_t segment, uint32_t operator_id)
{
    const struct graph_segment *s = &g->segments[segment];
    for (uint32_t i = 0; i < s->operator_count; i++) {
        if (s->operators[i] == operator_id) {
            return (int)s->depths[i];
        }
    }
    return graph_terminal_operator(g, s) == operator_id ? (int)s->depth : -1;
}

uint32_t letter_routes_input_of(const struct letter_routes *r, uint32_t segment)
{
    for (uint32_t p = r->parents[segment]; p != ROUTE_NO_SEGMENT; p = r->parents[p]) {
        const struct graph_segment *s = &r->graph->segments[p];
        if (s->operator_count > 0) {
            return s->operators[s->operator_count - 1];
        }
    }
    return root_of(r, segment);
}

bool letter_routes_has_places(const struct letter_routes *r, uint32_t segment)
{
    bool has_lists = false;
    for (uint32_t p = r->parents[segment]; p != ROUTE_NO_SEGMENT; p = r->parents[p]) {
        has_lists = has_lists || r->graph->segments[p].depth > 0;
    }
    return has_lists && first_of(r, segment)->input != INPUT_GROUPS;
}

uint32_t letter_routes_branch(const struct letter_routes *r, uint32_t segment, uint32_t operator_id,
                              uint32_t *count)
{
    uint32_t root = root_of(r, segment);
    uint32_t branch = 0;
    *count = 0;
    for (uint32_t s = 0; s < r->graph->segment_count; s++) {
        *count += depth_in(r->graph, s, operator_id) >= 0 && root_of(r, s) == root;
        branch = s == segment ? *count : branch;
    }
    return branch;
}

bool letter_routes_takes_values(const struct graph *g, uint32_t stage)
{
    const struct graph_stage *s = &g->stages[stage];
    return settings_flag(&s->settings, "takes_values") ||
           kind_can(g->operators[s->operator_id].kind, CAPABILITY_REDUCES_PAIRS);
}

static bool is_below(const struct letter_routes *r, uint32_t segment, uint32_t above)
{
    while (segment != ROUTE_NO_SEGMENT && segment != above) {
        segment = r->parents[segment];
    }
    return segment == above;
}

bool letter_routes_pass(const struct letter_routes *r, const struct letter_route *route,
                        uint32_t segment)
{
    return route->operator_id == 0 || is_below(r, segment, route->segment) ||
           is_below(r, route->segment, segment);
}

/* --- finding an operator --- */

static bool is_same(const char *a, const char *b)
{
    return a != NULL && b != NULL && strcmp(a, b) == 0;
}

static bool has_id(const struct letter_routes *r, uint32_t id, const char *wanted)
{
    return is_same(r->ids.items[id], wanted) || is_same(r->graph->operators[id].was, wanted);
}

/* A label is `map "clean" at job.lua:7`, or has no name. It begins with the operator's kind, or
 * with the step that the operator is a part of. */
static bool has_kind(const struct graph_operator *o, const char *label)
{
    const char *own = graph_json_label(o);
    return (text_starts_with(label, o->kind) && label[strlen(o->kind)] == ' ') ||
           strncmp(label, own, strcspn(own, " ") + 1) == 0;
}

static bool has_name(const struct graph_operator *o, const char *label)
{
    OWNED char *quoted = o->name == NULL ? NULL : text_format(" \"%s\" at ", o->name);
    return quoted != NULL && strstr(label, quoted) != NULL;
}

/* Whether an operator leads to an output that the letter's operator did not lead to. */
static bool leads_to_others(const struct letter_routes *r, const struct letter *l, uint32_t id)
{
    size_t size = l->others == NULL ? 0 : strlen(l->others);
    bool found = false;
    for (uint32_t output = 0; output < r->graph->output_count && size > 0; output++) {
        char mark[MARK_BYTES + 1];
        write_mark(r, output, mark);
        for (size_t at = 0; at + MARK_BYTES <= size && has_output(r, id, output);
             at += MARK_BYTES) {
            found = found || memcmp(l->others + at, mark, MARK_BYTES) == 0;
        }
    }
    return found;
}

/* Count an unnamed operator's twins in other branches. @param l  NULL: count only twins that lead
 * where the operator does. Otherwise count all twins that the letter does not rule out */
static uint32_t count_twins(const struct letter_routes *r, uint32_t segment, uint32_t operator_id,
                            const struct letter *l)
{
    const struct graph *g = r->graph;
    uint32_t count = 0;
    for (uint32_t s = 0; s < g->segment_count && g->operators[operator_id].name == NULL; s++) {
        bool is_beside = !is_below(r, s, segment) && !is_below(r, segment, s) &&
                         root_of(r, s) == root_of(r, segment);
        bool has_twin = false;
        for (uint32_t i = 0; i < g->segments[s].operator_count && is_beside && !has_twin; i++) {
            uint32_t id = g->segments[s].operators[i];
            has_twin = id != operator_id &&
                       is_same(g->operators[id].kind, g->operators[operator_id].kind) &&
                       (l == NULL ? is_same(r->leads_to.items[id], r->leads_to.items[operator_id])
                                  : !leads_to_others(r, l, id));
        }
        count += has_twin;
    }
    return count;
}

uint32_t letter_routes_twins(const struct letter_routes *r, uint32_t segment, uint32_t operator_id)
{
    return count_twins(r, segment, operator_id, NULL);
}

/* @return how surely an operator is the letter's; 0: it is not */
static int rank_operator(const struct letter_routes *r, const struct letter *l, uint32_t id)
{
    const struct graph_operator *o = &r->graph->operators[id];
    if (!l->has_route) {
        return has_name(o, l->label)                    ? 3
               : is_same(graph_json_label(o), l->label) ? 2
                                                        : has_kind(o, l->label);
    }
    bool leads_there = is_same(r->leads_to.items[id], l->to);
    if (has_id(r, id, l->id)) {
        return leads_there || o->name != NULL ? 3 : !leads_to_others(r, l, id);
    }
    return leads_there && has_kind(o, l->label) ? 2 : 0;
}

static int rank_source(const struct letter_routes *r, const struct letter *l, uint32_t id)
{
    const struct graph_operator *o = &r->graph->operators[id];
    if (has_id(r, id, l->from)) {
        return 3;
    }
    return is_same(o->name, l->source) || is_same(o->label, l->source) ? 2 : has_kind(o, l->source);
}

static enum letter_verdict find_source(const struct letter_routes *r, const struct letter *l,
                                       uint32_t *source)
{
    const struct graph *g = r->graph;
    int best = 0;
    uint32_t count = 0;
    for (uint32_t i = 0; i < g->source_count; i++) {
        int rank = rank_source(r, l, g->sources[i].operator_id);
        count = rank > best ? 1 : count + (rank == best);
        *source = rank > best ? i : *source;
        best = rank > best ? rank : best;
    }
    if (best == 0 || (best == 1 && l->has_route && g->source_count > 1)) {
        return LETTER_GONE;
    }
    return count == 1 ? LETTER_FED : LETTER_AMBIGUOUS;
}

/* Whether the lists around an operator are like the lists that the letter's element came from. */
static bool fits_lists(const struct letter_routes *r, const struct letter *l, uint32_t segment,
                       uint32_t id)
{
    const struct graph *g = r->graph;
    uint32_t depth = (uint32_t)depth_in(g, segment, id);
    enum graph_input input = first_of(r, segment)->input;
    bool is_of_own_list = g->operators[id].role == ROLE_FLAT && l->depth == depth + 1;
    return (l->depth == 0 || l->depth == depth || is_of_own_list) &&
           (!l->has_place || letter_routes_has_places(r, segment)) &&
           (!l->has_ordinal || input == INPUT_WORDS || input == INPUT_CELLS);
}

struct search {
    int rank;
    bool is_ambiguous;
    bool has_misfit;
};

/* Two operators of one segment are on the same path, so either will do. */
static void consider(const struct letter_routes *r, const struct letter *l,
                     struct letter_route found, struct search *s, struct letter_route *best)
{
    uint32_t count = 0;
    int rank = rank_operator(r, l, found.operator_id);
    if (rank == 0) {
        return;
    }
    uint32_t branch = letter_routes_branch(r, found.segment, found.operator_id, &count);
    if (!fits_lists(r, l, found.segment, found.operator_id) ||
        (l->has_route && count != (l->branches > 0 ? l->branches : 1))) {
        s->has_misfit = true;
    } else if (rank >= s->rank && (l->branch == 0 || l->branch == branch)) {
        bool is_other = rank == s->rank && found.segment != best->segment;
        s->is_ambiguous = rank == s->rank && (s->is_ambiguous || is_other);
        *best = rank > s->rank ? found : *best;
        s->rank = rank;
    }
}

/* @param route  in: its kind and root */
static enum letter_verdict find_operator(const struct letter_routes *r, const struct letter *l,
                                         uint32_t root_id, struct letter_route *route)
{
    const struct graph *g = r->graph;
    struct search search = {0};
    struct letter_route found = *route;
    for (found.segment = 0; found.segment < g->segment_count; found.segment++) {
        const struct graph_segment *s = &g->segments[found.segment];
        for (uint32_t i = 0; i <= s->operator_count && root_of(r, found.segment) == root_id; i++) {
            found.operator_id =
                i < s->operator_count ? s->operators[i] : graph_terminal_operator(g, s);
            if (found.operator_id != 0) {
                consider(r, l, found, &search, route);
            }
        }
    }
    if (search.rank == 0) {
        return search.has_misfit ? LETTER_CHANGED : LETTER_GONE;
    }
    bool is_unnamed = l->has_route && g->operators[route->operator_id].name == NULL;
    if (is_unnamed && count_twins(r, route->segment, route->operator_id,
                                  search.rank == 1 ? l : NULL) != l->twins) {
        return LETTER_CHANGED;
    }
    return search.is_ambiguous ? LETTER_AMBIGUOUS : LETTER_FED;
}

/* --- the kinds --- */

static bool is_cut(const struct letter *l)
{
    static const char *const reasons[] = {"a line of ", "the connection ended within",
                                          "the line was not ended", "the message is larger"};
    bool is_unread = is_same(l->label, "reading");
    bool is_short = l->is_cut || (is_unread && l->record.size == CUT_BYTES);
    for (size_t i = 0; i < sizeof reasons / sizeof *reasons && is_unread; i++) {
        is_short = is_short || text_starts_with(l->reason, reasons[i]);
    }
    return is_short;
}

static enum letter_verdict from_source(const struct letter_routes *r, const struct letter *l,
                                       struct letter_route *route)
{
    enum letter_verdict verdict = is_cut(l) ? LETTER_CUT : find_source(r, l, &route->root);
    if (verdict != LETTER_FED) {
        return verdict;
    }
    const struct graph_source *source = &r->graph->sources[route->root];
    if ((source->gives_values ? l->record_json : l->record).data == NULL ||
        (source->gives_pairs && l->message.data == NULL)) {
        return LETTER_LACKS;
    }
    if (is_same(l->label, "reading") && l->id == NULL) {
        return LETTER_FED;
    }
    verdict = find_operator(r, l, source->operator_id, route);
    bool lacks_place =
        verdict == LETTER_FED && !l->has_route && letter_routes_has_places(r, route->segment);
    return lacks_place ? LETTER_LACKS : verdict;
}

/* Whether all results of a stage that pass a segment go to ledgers.
 * @param above  ROUTE_NO_SEGMENT: all results */
static bool has_only_ledgers(const struct letter_routes *r, uint32_t stage, uint32_t above)
{
    const struct graph *g = r->graph;
    uint32_t count = 0;
    for (uint32_t i = 0; i < g->segment_count; i++) {
        const struct graph_segment *s = &g->segments[i];
        if (s->terminal == TERMINAL_TEE || s->terminal == TERMINAL_STATE ||
            root_of(r, i) != g->stages[stage].operator_id || !is_below(r, i, above)) {
            continue;
        }
        if (s->ledger == GRAPH_NO_LEDGER) {
            return false;
        }
        count++;
    }
    return count > 0;
}

/* A stage that reads changes takes no values from a letter, since it could never take them back. If
 * its own function has failed, a refresh calls it again. */
static bool is_for_refresh(const struct letter_routes *r, const struct letter *l,
                           struct letter_route *route)
{
    const struct graph *g = r->graph;
    for (uint32_t i = 0; i < g->stage_count && l->has_route; i++) {
        uint32_t id = g->stages[i].operator_id;
        struct letter_route found = {ROUTE_BY_REFRESH, i, id, ROUTE_NO_SEGMENT, ROUTE_NO_SEGMENT};
        if (!has_id(r, id, l->from)) {
            continue;
        }
        bool is_found = is_same(l->id, l->from) ? g->stages[i].reads_changes
                                                : find_operator(r, l, id, &found) == LETTER_FED;
        if (is_found && (l->is_again || has_only_ledgers(r, i, found.segment))) {
            *route = found;
            return true;
        }
    }
    return false;
}

static enum letter_verdict from_stage(const struct letter_routes *r, const struct letter *l,
                                      struct letter_route *route)
{
    const struct graph *g = r->graph;
    enum letter_verdict verdict = LETTER_GONE;
    route->kind = ROUTE_FROM_STAGE;
    for (uint32_t i = 0; i < g->stage_count && verdict == LETTER_GONE; i++) {
        route->root = i;
        if (has_id(r, g->stages[i].operator_id, l->from)) {
            verdict = find_operator(r, l, g->stages[i].operator_id, route);
        }
    }
    if (verdict != LETTER_FED) {
        return verdict;
    }
    route->start = route->segment;
    while (route->start != ROUTE_NO_SEGMENT &&
           !has_id(r, letter_routes_input_of(r, route->start), l->after)) {
        route->start = l->depth == 0 ? r->parents[route->start] : ROUTE_NO_SEGMENT;
    }
    return route->start == ROUTE_NO_SEGMENT ? LETTER_CHANGED : LETTER_FED;
}

/* Whether a letter of an earlier release can be fed to a stage. Such a letter has no time. And if
 * another stage comes before its own, the letter may be of a record that could not be shuffled, and
 * have the values of that other stage. */
static bool old_letter_will_do(const struct letter_routes *r, const struct letter *l,
                               const struct letter_route *route)
{
    const struct graph_stage *stage = &r->graph->stages[route->root];
    bool asks = settings_flag(&stage->settings, "asks_server");
    bool follows_stage = first_of(r, route->segment)->input == INPUT_GROUPS;
    return l->values.size > strlen("[]") && !l->lacks_values && stage->event_count == 0 &&
           !(asks && r->graph->event_count > 0) && (!follows_stage || (l->has_traceback && !asks));
}

static enum letter_verdict into_stage(const struct letter_routes *r, const struct letter *l,
                                      struct letter_route *route)
{
    const struct graph *g = r->graph;
    struct search search = {0};
    route->kind = ROUTE_INTO_STAGE;
    for (uint32_t s = 0; s < g->segment_count; s++) {
        uint32_t id = graph_terminal_operator(g, &g->segments[s]);
        int rank = g->segments[s].terminal == TERMINAL_STAGE ? rank_operator(r, l, id) : 0;
        search.is_ambiguous |= rank == search.rank && id != route->operator_id;
        if (rank > search.rank) {
            *route = (struct letter_route){ROUTE_INTO_STAGE, g->segments[s].to, id, s, s};
            search = (struct search){.rank = rank};
        }
    }
    if (search.rank == 0) {
        return l->input.data == NULL ? LETTER_LACKS : LETTER_GONE;
    }
    if (search.is_ambiguous) {
        return LETTER_AMBIGUOUS;
    }
    bool has_all = l->has_route ? l->input.data != NULL : old_letter_will_do(r, l, route);
    if (!letter_routes_takes_values(g, route->root)) {
        return LETTER_LACKS;
    }
    return settings_flag(&g->stages[route->root].settings, "is_by_time") ? LETTER_PASSED
           : has_all                                                     ? LETTER_FED
                                                                         : LETTER_LACKS;
}

static enum letter_verdict into_output(const struct graph *g, const struct letter *l,
                                       struct letter_route *route)
{
    uint32_t count = 0;
    route->kind = ROUTE_INTO_OUTPUT;
    for (uint32_t i = 0; i < g->output_count; i++) {
        const struct graph_output *o = &g->outputs[i];
        if (o->operator_id != 0 && is_same(o->target, l->output) && is_same(o->format, "json")) {
            route->root = i;
            count++;
        }
    }
    if (count != 1) {
        return count == 0 ? LETTER_GONE : LETTER_AMBIGUOUS;
    }
    const struct graph_output *o = &g->outputs[route->root];
    route->operator_id = o->operator_id;
    const char *partitions = settings_text(&o->settings, "partitions");
    bool has_its_folder = partitions == NULL
                              ? l->folder.size == 0
                              : is_same(partitions, l->partition_by) && spool_is_folder(l->folder);
    return has_its_folder && o->is_keyed == l->is_pair ? LETTER_FED : LETTER_CHANGED;
}

/* The output, alert or lookup after a derived stage takes each row for the current one. A letter's
 * row may have changed or gone since. */
static bool may_be_stale(const struct letter_routes *r, const struct letter_route *route)
{
    const struct graph_segment *first = first_of(r, route->segment);
    return first->input == INPUT_GROUPS && r->graph->stages[first->from].reads_changes &&
           kind_can(r->graph->operators[root_of(r, route->segment)].kind, CAPABILITY_IS_DERIVED);
}

enum letter_verdict letter_routes_find(const struct letter_routes *r, const struct letter *l,
                                       struct letter_route *route)
{
    *route = (struct letter_route){ROUTE_FROM_SOURCE, 0, 0, ROUTE_NO_SEGMENT, ROUTE_NO_SEGMENT};
    if (l->row.data != NULL) {
        return into_output(r->graph, l, route);
    }
    if (l->source != NULL) {
        return from_source(r, l, route);
    }
    if (is_for_refresh(r, l, route)) {
        return LETTER_FED;
    }
    enum letter_verdict verdict = l->after != NULL && l->input.data != NULL
                                      ? from_stage(r, l, route)
                                      : into_stage(r, l, route);
    return verdict == LETTER_FED && may_be_stale(r, route) ? LETTER_LACKS : verdict;
}
