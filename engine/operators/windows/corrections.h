/*
 * Windows that stay after their result, so that late records can correct it: correct_for.
 *
 *     ── gone ──┤── kept: a record gives the result again ──┤── open ──►   ends of windows
 *            expired                                    watermark
 *
 * `expired` is the watermark that records have earned, minus correct_for. A script may raise
 * correct_for, and a removed window does not come back. So each shard has a note that says which
 * windows have been removed: struct correction_note. Without a note, all closed windows are gone. A
 * stage without correct_for removes the note. If the watermark is taken back, `gone_ms` moves back
 * too: the windows after the watermark are open again.
 *
 * All times are on the scale of window_scaled.
 *
 * @thread the host's worker; corrections_read and corrections_gone_until: the coordinator too
 */
#pragma once

#include "pipeline/stage/stage_chunk.h"

/** mill_group.left of a window. */
enum window_result {
    RESULT_FIRST,
    RESULT_AGAIN,    /**< replaces an earlier result */
    RESULT_WITHDRAWN /**< a null that withdraws an earlier result */
};

struct correction_note {
    int64_t gone_ms;  /**< windows up to here have left the store */
    int64_t given_ms; /**< no window that ends later has ever given a result */
    /**
     * The input had ended, so all windows have given their results. The watermark may still be
     * before the windows of records that are ahead of the clock.
     */
    uint8_t has_ended;
};

/** The state of corrections for one shard in one epoch. */
struct corrections {
    const struct graph_stage *stage;
    struct stage_task task; /**< if the input ends again, before_ms is at least given_ms */
    bool is_on;
    bool has_note;
    struct correction_note note; /**< as at the start of the epoch; defaults if none is stored */
    struct correction_note next;
    bool updates;              /**< emit = "update": open windows give results, too */
    int64_t gone_ms;           /**< the note's, or the watermark if that was taken back */
    int64_t expired_before_ms; /**< windows up to here take no records */
    int64_t expired_ms;        /**< windows up to here leave the store */
};

/** Read the note of the task's shard. Stages without correct_for get their times here, too.
 * @return 0, MILL_ECORRUPT, MILL_EIO */
int corrections_read(struct corrections *k, const struct graph_stage *stage,
                     const struct stage_task *t, struct error *e);
/** Add the note to the shard's changes. Call this after the stage has run. */
void corrections_write(const struct corrections *k);

/** Set which kind of result the group is, and count the result if it is a correction. */
void corrections_note_result(struct corrections *k, struct stage_chunk *c, struct mill_group *g,
                             int64_t end_ms, enum window_result result);
/**
 * Write a dead letter for records whose window is gone. That is only possible in a cluster, whose
 * other instances do not know the note.
 */
int corrections_refuse(struct stage_chunk *c, struct slice key, struct error *e);

/** As stage_ops.is_idle. @param is_idle  checks one shard whose note needs no change */
bool corrections_are_idle(const struct graph_stage *stage, const struct stage_task *t,
                          bool (*is_idle)(const struct corrections *k));
/** As stage_ops.can_give_all, for the stages that use unchanged.h. */
bool corrections_can_give_all(const struct graph_stage *stage);
/** As stage_ops.gone_until. */
int64_t corrections_gone_until(const struct graph_stage *stage, const struct stage_task *t);
