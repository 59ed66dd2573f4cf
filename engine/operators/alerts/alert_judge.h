/*
 * Has Lua judge the values of an alert (operators/alerts/verdicts.lua). A verdict depends on no
 * state, so one loop judges many values at once.
 *
 * Each value is a group, whose `left` gets the verdict. If the alert has further functions, cells
 * for their answers follow the value.
 *
 * @thread the host's worker
 */
#pragma once

#include "operators/alerts/alert_key.h"
#include "pipeline/stage/stage_chunk.h"

struct alert_judge {
    struct stage_chunk *c; /**< must have no other groups while samples are queued */
    bool has_functions;
    bool has_answers;
    int64_t offset_ms;                                  /**< as in struct alert_moment */
    struct alert_sample *asked[STAGE_CHUNK_GROUPS_MAX]; /**< by group */
};

struct alert_asking {
    struct slice key;
    uint32_t ordinal; /**< among the key's values in this epoch */
    bool is_awaited;  /**< the key has no value, so only silent_after is called */
};

/**
 * Queue a sample. It has its verdict and its answers after the next alert_judge_run at the latest.
 * @return as stage_chunk_merge, like the next
 */
int alert_judge_ask(struct alert_judge *j, const struct alert_asking *who, struct alert_sample *s,
                    struct error *e);
int alert_judge_run(struct alert_judge *j, struct error *e);
