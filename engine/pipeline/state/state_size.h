/*
 * How large the state of an operator is, for people who look at a running job.
 *
 * A small state is counted. A large state is estimated from a few key groups, because keys are
 * spread evenly over the groups. So the answer takes a few milliseconds, however large the state
 * is.
 *
 * @thread any
 */
#pragma once

#include "base/error.h"
#include "pipeline/state/store.h"

enum state_size_kind { SIZE_EXACT, SIZE_ESTIMATED, SIZE_AT_LEAST };

struct state_size {
    double entries;
    double bytes; /**< of keys and values, before the store compresses them */
    enum state_size_kind kind;
};

enum state_layout {
    LAYOUT_KEYS,    /**< an entry for each key */
    LAYOUT_PANES,   /**< an entry for each pane and key */
    LAYOUT_RUNNING, /**< as LAYOUT_PANES, or as LAYOUT_KEYS if the entry has more than times */
    LAYOUT_GROUPS   /**< of changing rows. Their rows and deadlines add only to the bytes */
};

/** @return 0, MILL_ECORRUPT, MILL_EIO */
int state_size_of(struct store *s, uint16_t operator_id, enum state_layout layout,
                  struct state_size *result, struct error *e);
/** As state_size_of, but closely enough to show a trend, and with what windows keep by key. It
 *  counts sixteen times as many entries. */
int state_size_closely(struct store *s, uint16_t operator_id, enum state_layout layout,
                       struct state_size *result, struct error *e);
/** Measure some shards only. @param shards  a bit for each. @return likewise */
int state_size_of_shards(struct store *s, uint16_t operator_id, enum state_layout layout,
                         uint32_t shards, struct state_size *result, struct error *e);
