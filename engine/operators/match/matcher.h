/*
 * The logic of match: how a record or a time-out changes a key's open matches.
 * docs/reference/operators/match.md has the rules.
 *
 * The loop calls the functions of the steps, and says which of them fit (mill_match_* of
 * base/tidemill_ffi.h). A call of the operator has three phases:
 *
 *     matcher_begin_record ─► the loop asks ─► mill_match_apply ─► the loop reads the rows ─┐
 *     matcher_begin_timer ───────────────────────────────────────► the loop reads the rows ─┤
 *                                                                            matcher_settle ◄┘
 *
 * The open matches change only in matcher_settle. So a function that fails changes nothing, and a
 * call can begin again.
 *
 * In these cases Flink 2.3.0 departs from its own rules, because of how its automaton is built.
 * !x is a never step, b? is optional, b{1,2} has times, and y fits no step.
 *
 *     steps           records              here, with overlap    Flink
 *     a !x b          a, then both x, b    nothing               a b
 *     a b{1,2} !x     a b                  a b                   a time-out
 *     a !x b{1,2} c   a b y x b c          a b c; a b b c        a b c
 *     a !x b? c? d    a b y x c d          a b d; a b c d        a b d
 *     a b{1,2} !x c   a b y x b c          nothing               a b b c
 *     a b? c          a y                  a times out once      once for each waiting branch
 *
 * Flink also reports time-outs for a first record that started a complete match. Without overlap,
 * it may choose another of several complete matches with the same first record.
 *
 * Pure. Owner: whoever runs a stage's shard.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"
#include "base/memory.h"
#include "operators/match/match_parts.h"

/**
 * Limits for the open matches of a key, so that they fit into a state. Beyond either limit, the
 * matches that began first are dropped.
 */
#define MATCH_RECORD_BYTES_MAX (8 * MIB)
#define MATCH_SPANS_MAX        200000

enum match_choice { MATCH_NO_OVERLAP, MATCH_OVERLAP, MATCH_ONE_AT_A_TIME };

/** A set of steps has one bit for each step, from 0. The Lua side has validated the pattern. */
struct pattern {
    uint32_t step_count;
    uint32_t least[MATCH_STEPS_MAX]; /**< records of a step, if it takes any */
    uint32_t most[MATCH_STEPS_MAX];
    uint32_t optional;
    uint32_t next;
    uint32_t never;
    uint32_t unread; /**< steps whose records no function of a later step looks at */
    enum match_choice choice;
    bool gives_partial;
    uint64_t within_ms; /**< 0: matches never time out */
    uint32_t open_max;
    /**
     * The names of the steps, each followed by ' '; by '*' if the step has `times`; or by '!' if it
     * is `never`. Each state begins with this string, so that it can be shown without the script.
     */
    struct slice legend;
};

struct match_row {
    struct match match;
    bool is_timed_out;
};

struct mill_match {
    struct pattern pattern;
    uint32_t first_steps; /**< which may take the first record */
    /** What a match waits for once a step has its `least` records. */
    uint32_t follows[MATCH_STEPS_MAX];
    uint32_t may_end; /**< steps that only optional steps follow */

    /* The key. */
    struct matches kept;
    struct match_parts parts;
    uint32_t waits;                   /**< of all open matches */
    uint32_t newest[MATCH_STEPS_MAX]; /**< the last record that each step took, for any match */
    bool is_changed;                  /**< since the key was opened */
    uint64_t too_many;                /**< matches that were dropped for open_max */
    /** Matches that were dropped for the size of their records. */
    uint64_t too_large;
    struct buffer own;  /**< a stored form, whose bytes the records borrow */
    struct arena arena; /**< the bytes of later records, and what was read of bundles */
    size_t own_bytes;   /**< of the records in `own`, as matches_bytes_of counts */
    uint32_t own_count; /**< records whose bytes are in `own` or `arena` */

    /* The call. */
    struct mill_cell record;
    uint64_t time_ms;
    bool has_fits;        /**< some match's `fits` is set */
    bool is_applied;      /**< `after` has the matches that the call leaves */
    bool is_taken;        /**< the call's record is the last record of `kept` */
    uint32_t span_count;  /**< of `kept`, before the call */
    uint32_t asked_step;  /**< the step + 1 for which the loop goes through the matches */
    uint32_t asked_count; /**< how many matches the loop has passed */
    struct match fresh;   /**< the match that the call's record may begin */
    struct match_list after;
    struct match_row *rows;
    uint32_t row_count;
    uint32_t row_capacity;

    /* What the loop reads. */
    struct match *current; /**< NULL: nothing */
    /** The span of `current` whose step has its records in `list`. */
    const struct match_span *listed;
    struct match_place *list;
    uint32_t list_capacity;
};

/** @param store  borrowed */
void matcher_init(struct mill_match *m, const struct pattern *pattern, struct match_store *store);
void matcher_deinit(struct mill_match *m);

/**
 * Start the next key.
 * @param stored  its state; empty if it has no open match. The state is borrowed, like the bytes of
 *        records, until the next key or matcher_own
 * @return false if the state is damaged
 */
bool matcher_open(struct mill_match *m, struct slice stored);
/** Copy all borrowed bytes. Call this between two calls of the operator. */
void matcher_own(struct mill_match *m);
/**
 * End a key that has changed: bring its parts up to date, and append the stored form of its open
 * matches, if it has any.
 * @param may_add  whether new parts can be read when the key is opened again
 */
void matcher_close(struct mill_match *m, bool may_add, struct buffer *into);

/** @return the steps that the loop must test */
uint32_t matcher_begin_record(struct mill_match *m, const struct mill_cell *record,
                              uint64_t time_ms);
/** Time out the matches whose last millisecond is at or before a time. */
void matcher_begin_timer(struct mill_match *m, uint64_t time_ms);
/** End the call. A call that failed before its rows changes nothing. */
void matcher_settle(struct mill_match *m);

/** Whether the key has open matches that will time out. */
bool matcher_has_deadline(const struct mill_match *m);
/**
 * Returns the last millisecond of the oldest open match, or with `of_last` of the newest. Requires
 * matcher_has_deadline.
 */
uint64_t matcher_deadline(const struct mill_match *m, bool of_last);
