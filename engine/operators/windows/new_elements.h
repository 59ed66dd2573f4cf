/*
 * Finds the values of a batch that a set in the store does not have yet. The set has an item for
 * each value, whose name ends with the encoded value. Values are looked up many at a time.
 *
 * @thread the host's worker
 */
#pragma once

#include "pipeline/stage/types/state_map.h"

#define NEW_ELEMENTS_MAX 1024 /**< looked up at a time */

/** @param name  borrowed. @return 0 to go on */
typedef int (*new_element_fn)(void *context, struct slice name, struct error *e);

struct new_elements {
    bool is_empty; /**< the set; the caller may set it */
    new_element_fn fn;
    void *context;
    struct state_lookup lookup;
    struct arena arena; /**< holds the names that wait for a lookup */
    struct slice *names;
};

/** @param fn  gets each new value, in order */
void new_elements_init(struct new_elements *n, const struct state_place *at, new_element_fn fn,
                       void *context);
void new_elements_deinit(struct new_elements *n);

/**
 * Add a value. Values must be ascending, and of one set until new_elements_flush. A value that is
 * added twice may reach `fn` twice.
 * @return as new_elements_flush
 */
int new_elements_add(struct new_elements *n, struct key_item member, struct error *e);
/** Look up the waiting values. @return 0, what `fn` returned, MILL_ECORRUPT, MILL_EIO */
int new_elements_flush(struct new_elements *n, struct error *e);
