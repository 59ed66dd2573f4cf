#include "pipeline/data/interval_map.h"

#include <stdbool.h>

#include "base/check.h"
#include "base/memory.h"
#include "pipeline/data/sort.h"

#define LEAF_STEPS_MAX 4

/* A root or a slot is a node's index with this bit, or the index of the last step that begins in
 * the slot or before it. */
#define IS_NODE (UINT32_C(1) << 31)

/* It lasts until the next step. The first step of each map begins at 0. */
struct __attribute__((packed, aligned(4))) interval_step {
    interval_point first;
    uint32_t value;
};

struct interval_node {
    interval_point base; /* where its first slot begins */
    uint32_t shift;      /* a slot has 2^shift points */
    uint32_t first_slot;
    uint32_t slot_count;
};

static int compare_intervals(const void *left, const void *right)
{
    const struct interval *a = left;
    const struct interval *b = right;
    if (a->map != b->map) {
        return a->map < b->map ? -1 : 1;
    }
    if (a->first != b->first) {
        return a->first < b->first ? -1 : 1;
    }
    if (a->last != b->last) {
        return a->last > b->last ? -1 : 1;
    }
    return (a->value > b->value) - (a->value < b->value);
}

void intervals_sort(struct interval *list, uint32_t count)
{
    sort_array(list, count, sizeof *list, compare_intervals);
}

/* --- steps --- */

static void add_step(struct interval_maps *m, interval_point first, uint32_t value)
{
    dcheck(m->steps[m->step_count - 1].first <= first);
    m->step_count += m->steps[m->step_count - 1].first != first;
    m->steps[m->step_count - 1] = (struct interval_step){first, value};
}

/* End the innermost of the open intervals. @return how many are left */
static uint32_t close_interval(struct interval_maps *m, const struct interval *sorted,
                               const uint32_t *open, uint32_t depth)
{
    interval_point last = sorted[open[--depth]].last;
    if (last != INTERVAL_POINT_MAX) {
        add_step(m, last + 1, depth == 0 ? 0 : sorted[open[depth - 1]].value);
    }
    return depth;
}

/* Add the steps of one map. @param open  has room for `count`: the intervals around the point */
static void flatten(struct interval_maps *m, const struct interval *sorted, uint32_t count,
                    uint32_t *open)
{
    uint32_t depth = 0;
    m->steps[m->step_count++] = (struct interval_step){0, 0};
    for (uint32_t i = 0; i < count; i++) {
        while (depth > 0 && sorted[open[depth - 1]].last < sorted[i].first) {
            depth = close_interval(m, sorted, open, depth);
        }
        check(depth == 0 || sorted[i].last <= sorted[open[depth - 1]].last);
        add_step(m, sorted[i].first, sorted[i].value);
        open[depth++] = i;
    }
    while (depth > 0) {
        depth = close_interval(m, sorted, open, depth);
    }
}

/* --- the tree --- */

static uint32_t count_bits(interval_point v)
{
    uint64_t high = (uint64_t)(v >> 64);
    dcheck(v != 0);
    return (uint32_t)(high != 0 ? 128 - __builtin_clzll(high) : 64 - __builtin_clzll((uint64_t)v));
}

static uint32_t slot_of_point(const struct interval_node *node, interval_point point)
{
    interval_point slot = point < node->base ? 0 : (point - node->base) >> node->shift;
    return slot < node->slot_count ? (uint32_t)slot : node->slot_count - 1;
}

static uint32_t add_node(struct interval_maps *m, uint32_t from, uint32_t to)
{
    interval_point span = m->steps[to - 1].first - m->steps[from].first;
    uint32_t span_bits = count_bits(span);
    uint32_t slot_bits = count_bits(to - from);
    struct interval_node node = {.base = m->steps[from].first,
                                 .shift = span_bits > slot_bits ? span_bits - slot_bits : 0,
                                 .first_slot = m->slot_count};
    node.slot_count = (uint32_t)(span >> node.shift) + 1;
    for (uint32_t i = 0; i < node.slot_count; i++) {
        m->slots = memory_room(m->slots, m->slot_count++, &m->slot_capacity, sizeof *m->slots);
    }
    m->nodes = memory_room(m->nodes, m->node_count, &m->node_capacity, sizeof node);
    m->nodes[m->node_count] = node;
    return m->node_count++;
}

/* Each level takes at least 3 of a point's 128 bits. @return the root or the slot for these steps
 */
static uint32_t build_tree(struct interval_maps *m, uint32_t from, uint32_t to)
{
    if (to - from <= LEAF_STEPS_MAX) {
        return to - 1;
    }
    uint32_t index = add_node(m, from, to);
    const struct interval_node node = m->nodes[index];
    for (uint32_t slot = 0; slot < node.slot_count; slot++) {
        uint32_t end = from;
        while (end < to && slot_of_point(&node, m->steps[end].first) == slot) {
            end++;
        }
        uint32_t child = build_tree(m, from, end); /* may move the slots */
        m->slots[node.first_slot + slot] = child;
        from = end;
    }
    check(from == to);
    return index | IS_NODE;
}

void interval_maps_build(struct interval_maps *m, uint32_t map_count, const struct interval *sorted,
                         uint32_t count)
{
    size_t steps_max = 2 * (size_t)count + map_count;
    check(steps_max < IS_NODE);
    *m = (struct interval_maps){.roots = memory_zero(map_count + 1, sizeof *m->roots),
                                .steps = memory_zero(steps_max + 1, sizeof *m->steps),
                                .map_count = map_count};
    OWNED uint32_t *open = memory_zero(count + 1, sizeof *open);
    uint32_t from = 0;
    for (uint32_t map = 0; map < map_count; map++) {
        uint32_t to = from;
        while (to < count && sorted[to].map == map) {
            to++;
        }
        uint32_t zero_step = m->step_count;
        flatten(m, to == from ? NULL : sorted + from, to - from, open);
        m->roots[map] = build_tree(m, zero_step + 1, m->step_count);
        from = to;
    }
    check(from == count);
    m->steps = memory_grow(m->steps, (m->step_count + 1) * sizeof *m->steps);
}

void interval_maps_deinit(struct interval_maps *m)
{
    memory_free(m->roots);
    memory_free(m->steps);
    memory_free(m->nodes);
    memory_free(m->slots);
    *m = (struct interval_maps){0};
}

uint32_t interval_maps_find(const struct interval_maps *m, uint32_t map, interval_point point)
{
    dcheck(map < m->map_count);
    uint32_t at = m->roots[map];
    while ((at & IS_NODE) != 0) {
        const struct interval_node *node = &m->nodes[at & ~IS_NODE];
        at = m->slots[node->first_slot + slot_of_point(node, point)];
    }
    while (m->steps[at].first > point) {
        at--;
    }
    return m->steps[at].value;
}

size_t interval_maps_memory(const struct interval_maps *m)
{
    return m->map_count * sizeof *m->roots + m->step_count * sizeof *m->steps +
           m->node_capacity * sizeof *m->nodes + m->slot_capacity * sizeof *m->slots;
}
