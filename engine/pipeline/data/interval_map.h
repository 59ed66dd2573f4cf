/*
 * Maps from points to numbers, made of intervals that are apart or lie within each other. The
 * innermost interval counts. Networks are such intervals, and so are the tiers of a price list.
 *
 * The intervals are flattened into sorted steps. A tree leads to the step of a point: a node
 * divides the span of its steps into about as many equal slots, and a slot with many steps is a
 * node again. So 100,000 networks take one to three nodes, where a binary search takes 17 steps
 * that the processor cannot predict.
 *
 *     intervals   [10 ....... a ....... 40]        [60 c 70]
 *                       [20 b 29]
 *     steps       0:-   10:a   20:b   30:a   41:-   60:c   71:-
 *
 * One struct holds many maps, so that a small map costs only its steps. Never changed after it is
 * built. Pure. @thread any
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

__extension__ typedef unsigned __int128 interval_point;

#define INTERVAL_POINT_MAX (~(interval_point)0)

struct interval {
    interval_point first;
    interval_point last; /**< included */
    uint32_t map;        /**< from 0 */
    uint32_t value;      /**< not 0 */
};

struct interval_maps {
    uint32_t *roots; /**< by map */
    struct interval_step *steps;
    struct interval_node *nodes;
    uint32_t *slots;
    uint32_t map_count;
    uint32_t step_count;
    uint32_t node_count;
    uint32_t node_capacity;
    uint32_t slot_count;
    uint32_t slot_capacity;
};

/** Sort by map, by first point, the outer interval first, and by value. */
void intervals_sort(struct interval *list, uint32_t count);

/**
 * @param m       out. @owns the caller, until interval_maps_deinit
 * @param sorted  by intervals_sort. Of equal intervals, the last counts
 */
void interval_maps_build(struct interval_maps *m, uint32_t map_count, const struct interval *sorted,
                         uint32_t count);
/** Also takes a struct that is all zero. */
void interval_maps_deinit(struct interval_maps *m);

/** @return the value of the innermost interval that has the point; 0 if there is none */
uint32_t interval_maps_find(const struct interval_maps *m, uint32_t map, interval_point point);

/** Bytes of memory that the maps hold on to. */
size_t interval_maps_memory(const struct interval_maps *m);
