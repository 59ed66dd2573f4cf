/*
 * The stored state of fill.c. It is part of the state of the windows that are filled, under their
 * number, so it is renamed, moved and dropped with them.
 *
 *     note      for each shard: struct fill_note
 *     latest    AREA_FILLED, for each key that may still get rows: the end of its last result u64,
 *               and the value
 *     earlier   AREA_EARLIER, with correct_for: the values of the other results, by their ends
 *
 * Ends are on the scale of window_scaled, and values are msgpack.
 *
 * @thread the host's worker; fill_note_read: the coordinator too
 */
#pragma once

#include "pipeline/stage/stage.h"
#include "pipeline/stage/types/state_map.h"

struct fill_note {
    int64_t began_ms;  /**< windows up to here had closed before the script had fill */
    int64_t filled_ms; /**< all keys have their rows up to here */
    int64_t closed_ms; /**< a watermark below this time was taken back */
    int64_t due_ms;    /**< scan the latest results at this end; WATERMARK_END: never */
    /** Earlier results up to here are gone; WATERMARK_NONE: no earlier results are kept. */
    int64_t expired_ms;
    uint8_t gaps_only;
};

/** Access to the stored state of one shard in one epoch. */
struct fill_store {
    struct state_place at; /**< of the windows' stage, which owns the changes */
    struct buffer value;
    struct state_cursor scan;
    bool is_scanning;
};

/** The result of a key and window. */
struct fill_result {
    int64_t end_ms; /**< WATERMARK_NONE: there is no result */
    struct slice value;
};

/** A key with its latest result; borrowed until the next call. */
struct fill_latest {
    uint16_t key_group;
    struct slice key;
    struct fill_result result;
};

/* These functions fail with MILL_ECORRUPT or MILL_EIO. */

/** @return 1, or 0 if the task's shard has no note */
int fill_note_read(const struct stage_task *t, struct fill_note *note, struct error *e);

void fill_store_init(struct fill_store *s, const struct stage_task *t, uint32_t window_stage);
void fill_store_deinit(struct fill_store *s);
void fill_note_write(struct fill_store *s, const struct fill_note *note);

/** Go through the shard's latest results, in the order of a shuffle. @return 1, 0 at the end */
int fill_latest_next(struct fill_store *s, struct fill_latest *l, struct error *e);
/** Look up the result of l->key and set l->result. @param into  holds the result's value */
int fill_latest_find(struct fill_store *s, struct fill_latest *l, struct buffer *into,
                     struct error *e);
/** Store the key's latest result, or remove the key if `l` has no result. */
void fill_latest_write(struct fill_store *s, const struct fill_latest *l);

/** @param into  out: the value, alone. @return 1; 0: the key has no such result */
int fill_earlier_find(struct fill_store *s, struct slice key, int64_t end_ms, struct buffer *into,
                      struct error *e);
/** Store an earlier result, or remove it if its value is empty. */
void fill_earlier_write(struct fill_store *s, struct slice key, struct fill_result r);
/** Remove the earlier results whose end is in (after_ms, until_ms]. */
int fill_earlier_expire(struct fill_store *s, int64_t after_ms, int64_t until_ms, struct error *e);

/** Add all results of the shard to a shuffle, by key and end. An entry's `order` is the end, and
 * its `origin` is 0 for a latest result, which comes before an earlier one of the same window. */
int fill_store_sort(struct fill_store *s, struct mill_shuffle *into, struct error *e);

/**
 * A stage of windows calls this when it runs. If the script has taken fill away, the state of fill
 * is removed, since that state would miss all further results.
 */
int fill_store_drop_unused(const struct graph_stage *windows, const struct stage_task *t,
                           struct error *e);
