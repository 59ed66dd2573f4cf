/*
 * The figures of a running script, for `tidemill stats`: what each operator has done with its
 * records, the last epoch, what the sources have left, and how far event time is.
 *
 * Workers count anyway; the figures are added up between two epochs. How large states are, and what
 * LuaJIT made of the loops, is looked up when a client asks.
 *
 * @thread the coordinator
 */
#pragma once

#include "base/text.h"
#include "job/epoch/driver.h"
#include "pipeline/flow/refusal_ratio.h"
#include "pipeline/script/host_code.h"
#include "pipeline/state/state_size.h"

struct stats {
    struct mill_counter *operators; /**< since the script began; NULL: nothing yet */
    struct mill_counter *heads;     /**< as `operators`, by stage */
    struct host_loop *loops;        /**< since the script began, by segment */
    struct host_code *code;         /**< by operator; NULL: nobody has looked yet */
    struct texts ids;               /**< by operator; empty until stats_id is called */
    uint32_t code_count;            /**< of operators */
    bool wants_code;                /**< a client asked: update `code` after this epoch */
    struct epoch_report last;       /**< the newest committed epoch */
    int64_t began_ms;               /**< of that epoch, by the machine's clock */
    struct refusal_ratio refusals[LIMIT_OUTPUTS_MAX]; /**< by output */
    uint64_t epochs;                                  /**< since the script began */
};

void stats_deinit(struct stats *s);
/** Add the figures of a committed epoch, before the next epoch begins. */
void stats_add(struct stats *s, const struct driver *d, const struct epoch_report *report);

/** Look at what LuaJIT has compiled, if a client has asked and the workers are idle. */
void stats_look_at_code(struct stats *s, const struct driver *d);

/**
 * Return an operator's id for metrics (pipeline/flow/operator_ids.h). It lives as long as the
 * stats.
 */
const char *stats_id(struct stats *s, const struct job *job, uint32_t operator_id);

enum state_layout stats_layout_of(const struct job *job, const struct identity *state);

/** Append fields to a map: the batch, lists of operators, sources and event times
 *  (docs/reference/inspecting.md shows what people see). */
void stats_pack(struct stats *s, const struct driver *d, struct buffer *into);
/** As stats_pack, for a caller that asks often: does not look again at what LuaJIT compiled. */
void stats_pack_figures(struct stats *s, const struct driver *d, struct buffer *into);

/** Append fields to a map: what has moved a watermark, and what it holds back or assumes. */
void stats_pack_basis(const struct job *job, const struct watermark *w, struct buffer *into);
