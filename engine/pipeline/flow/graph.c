#include "pipeline/flow/graph.h"

#include <string.h>

#include "base/check.h"
#include "base/hash.h"

bool graph_source_is_like(const struct graph_source *s, const struct graph_source *other)
{
    return other != NULL && strcmp(s->target, other->target) == 0 &&
           settings_are_equal(&s->settings, &other->settings);
}

uint32_t graph_stage_of(const struct graph *g, uint32_t operator_id)
{
    for (uint32_t i = 0; i < g->stage_count; i++) {
        if (g->stages[i].operator_id == operator_id) {
            return i;
        }
    }
    check(false);
    return 0;
}

bool graph_stage_has_shard(const struct graph_stage *stage, uint32_t shard)
{
    uint64_t hash = hash_key(GLOBAL_KEY, sizeof GLOBAL_KEY - 1);
    return !stage->is_global || shard == shard_of_group(key_group_of(hash));
}

uint32_t graph_terminal_operator(const struct graph *g, const struct graph_segment *segment)
{
    switch (segment->terminal) {
    case TERMINAL_STAGE:
        return g->stages[segment->to].operator_id;
    case TERMINAL_OUTPUT:
        return g->outputs[segment->to].operator_id;
    case TERMINAL_TEE:
    case TERMINAL_STATE:
        break;
    }
    return 0;
}

/*
 * Returns how many lists are around an operator. The stage whose groups the segment reads is not in
 * the segment, and has depth 0.
 */
static uint32_t depth_of(const struct graph_segment *segment, uint32_t operator_id,
                         uint32_t terminal_operator)
{
    for (uint32_t i = 0; i < segment->operator_count; i++) {
        if (segment->operators[i] == operator_id) {
            return segment->depths[i];
        }
    }
    return operator_id == terminal_operator ? segment->depth : 0;
}

/*
 * Returns the operator whose lists hold the records of this depth: the last with a smaller depth.
 */
static uint32_t list_operator(const struct graph_segment *segment, uint32_t depth)
{
    uint32_t id = 0;
    for (uint32_t i = 0; i < segment->operator_count; i++) {
        if (segment->depths[i] < depth) {
            id = segment->operators[i];
        }
    }
    return id;
}

struct graph_location graph_location_of(const struct graph *g, const struct graph_segment *segment,
                                        const struct mill_control *c)
{
    uint32_t terminal = graph_terminal_operator(g, segment);
    uint32_t id = c->op & ~(uint32_t)(MILL_IN_LIST | MILL_READING | MILL_MIGRATING);
    if (c->depth > 0) {
        return (struct graph_location){DOING_ELEMENT, list_operator(segment, c->depth), c->depth};
    }
    if (id == 0) {
        id = segment->operator_count > 0 ? segment->operators[0] : terminal;
        return (struct graph_location){DOING_RECORD, id != 0 ? id : segment->input_operator, 0};
    }
    uint32_t depth = depth_of(segment, id, terminal);
    if ((c->op & MILL_IN_LIST) != 0) {
        return (struct graph_location){DOING_ELEMENT, id, depth + 1};
    }
    return (struct graph_location){DOING_OPERATOR, id, depth};
}

struct decoder *graph_decoder_create(const struct graph_source *source)
{
    if (source->gives_values || source->format->create_decoder == NULL) {
        return NULL;
    }
    return source->format->create_decoder(&source->decoding);
}

/* The records of a container's two streams overlap, so only some line ends are borders. */
bool graph_is_stream(const struct graph_source *s, struct slice head)
{
    return s->format->read_container_line != NULL || (graph_has_frames(s) && !s->has_messages) ||
           (s->format->is_stream != NULL && s->format->is_stream(&s->decoding, head));
}

bool graph_reads_source(const struct graph *g, uint32_t source)
{
    bool reads = !g->is_partial;
    for (const struct graph_segment *s = g->segments; s < g->segments + g->segment_count; s++) {
        reads = reads || (s->input != INPUT_GROUPS && s->input != INPUT_TEE && s->from == source &&
                          !s->is_left_out);
    }
    return reads;
}
