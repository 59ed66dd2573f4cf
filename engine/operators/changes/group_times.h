/*
 * The times of a shard of groups (groups.h): which windows close and expire in an epoch, and which
 * groups must run without a change.
 *
 *     ── gone ──┤── kept: a change gives the result again ──┤── open ──►   ends of windows
 *            expired                                     closed
 *
 * A group without a window may have a deadline. It then has an item in AREA_PANE, at or before that
 * time. Each shard has a note, struct group_note.
 *
 * The stage's settings say which of these it has: `closes`, `expires`, `has_deadlines`. With
 * `only_expires`, each deadline has GROUP_EXPIRY, and goes by the times of records. All times are
 * real ones, not those of window_scaled.
 *
 * @thread any, but for group_times_mark and group_times_schedule
 */
#pragma once

#include "pipeline/stage/stage_chunk.h"
#include "pipeline/stage/types/state_place.h"

/** Added to a deadline that goes by group_times.expired_ms, and not by `now_ms`. */
#define GROUP_EXPIRY ((uint64_t)1 << 56)

/** Bits of the first byte of a group's value. */
enum { GROUP_IS_GIVEN = 1, GROUP_HAS_DEADLINE = 2 };

struct group_note {
    int64_t gone_ms;  /**< windows up to here have left the store */
    int64_t bound_ms; /**< the kind's own */
    uint64_t shape;   /**< the setting of that name, by which the groups have their deadlines */
    uint64_t fan_out; /**< the most rows that one change has given */
};

struct group_times {
    struct group_note note; /**< as the epoch leaves it */
    struct group_note stored;
    int64_t closed_before_ms;
    int64_t closed_ms;  /**< WATERMARK_END: the input has ended */
    int64_t late_ms;    /**< windows up to here take no changes */
    int64_t expired_ms; /**< windows up to here leave the store */
    int64_t now_ms;     /**< deadlines up to here are due: by event time, or else by the clock */
    bool closes;
    bool expires;
    bool has_deadlines;
};

/* Both return 0, MILL_ECORRUPT or MILL_EIO. */
int group_note_read(const struct state_place *at, struct group_note *n, struct error *e);
int group_times_read(struct group_times *times, const struct graph_stage *stage,
                     const struct stage_task *t, struct error *e);
/** Add the note to the shard's changes, if it has changed. */
void group_times_write(const struct group_times *times, const struct stage_task *t);
/** Add a mark to a shuffle for each group that must run, and remove what has expired. */
int group_times_mark(struct group_times *times, struct stage_chunk *c, bool marks_all,
                     struct mill_shuffle *marks, struct error *e);
/** Whether the time of an item by time has come. */
bool group_times_is_due(const struct group_times *times, uint64_t deadline_ms);
/** Make sure that a key has only one item by time, at or before its deadline. 0 stands for none.
 *  @param indexed_ms  the time of its item before the epoch. @return that time after the epoch */
uint64_t group_times_schedule(const struct group_times *times, const struct state_place *at,
                              struct slice key, uint64_t indexed_ms, uint64_t deadline_ms);

/* As in struct stage_ops. */
bool groups_are_idle(const struct graph_stage *stage, const struct stage_task *t);
bool groups_have_expired(const struct graph_stage *stage, const struct stage_task *t);
int64_t groups_gone_until(const struct graph_stage *stage, const struct stage_task *t);
uint64_t groups_count_open(const struct graph_stage *stage, const struct stage_task *t);
bool groups_can_give_all(const struct graph_stage *stage);
void groups_pack_figures(const struct state_place *at, uint32_t shards, struct buffer *into);
