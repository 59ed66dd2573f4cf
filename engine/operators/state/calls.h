/*
 * The order of the calls of map_with_state: for each key its records, and its timers that are due.
 *
 *     order of arrival   record record record │ timer timer
 *     order of time      record timer record record timer timer     at equal times: records first
 *
 * Each call is a group of the chunk. Most keys have only records, and their calls are *listed*
 * ahead, many keys at once. But a call may set a timer that is due at once, and a key times out
 * only if a call has left it a state. For such keys the loop asks for one call at a time
 * (mill_call_next). When the chunk has STAGE_CHUNK_GROUPS_MAX groups, the stage takes the states
 * over, and another *round* begins.
 *
 * Rare cases of state.time and of timeouts:
 *   - In order of arrival, a timer in the past sees its own time. With event time, a timeout sees
 *     the later of the watermark at the start of the batch and the time of the key's latest record.
 *   - In order of time, a timer in the past sees the time of the previous call. The timeout of a
 *     key from `initial` starts with the first record.
 *   - With --once, the clock is frozen, but keys that were due at the start still time out.
 *   - After a reload has changed `order`, a key's timeout restarts at its next record, or at the
 *     time when it would have expired.
 *
 * After an error the loop may go back to an earlier call of the same key (struct mill_trial). So
 * the cursor before each call of the round is kept.
 *
 * An operator whose state is kept by C, and not by a function of the script, has the same calls:
 * see struct call_machine.
 *
 * @thread the host's worker
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "operators/state/state_value.h"
#include "operators/state/timers.h"
#include "pipeline/stage/stage_chunk.h"

struct call_rules {
    bool is_by_time;      /**< else in the order of arrival */
    bool has_timers;      /**< the function may call wake_at */
    bool checks_order;    /**< count the records that come after a later record of their key */
    bool only_frees;      /**< timers give no row, so they do not move the watermark */
    bool has_event_time;  /**< records have an event time */
    uint64_t timeout_ms;  /**< 0: keys do not time out */
    uint64_t now_ms;      /**< a timeout starts here, unless it starts at its record's time */
    uint64_t due_ms;      /**< timers and timeouts before this time are due */
    uint64_t again_ms;    /**< as due_ms, for timers that are set in a timer's call */
    uint64_t earliest_ms; /**< time of a call that has no time of its own */
    int64_t offset_ms;    /**< the script's times minus the stored times; 0 with event time */
    uint64_t lead_ms;     /**< of the batch time over the clock; 0 with event time */
    bool has_one_clock;   /**< v2: of all times, only woke_at shows a timer's lead */
};

struct call_record {
    struct mill_cell value;
    uint64_t time_ms;
    uint16_t input;
    uint16_t parsed_size; /**< as in a shuffle's entry */
    struct carried from;
};

/** Returns a record's value for the stage's loop. Its bytes must not be copied. */
static inline struct mill_cell call_record_cell(const struct call_record *r)
{
    struct mill_cell cell = r->value;
    if (cell.kind == MILL_RECORD) {
        cell.known = r->parsed_size;
        __builtin_prefetch(cell.ptr - r->parsed_size);
        __builtin_prefetch(cell.ptr);
    }
    return cell;
}

/** A key that has records or is due. */
struct call_key {
    struct slice key;
    uint32_t first; /**< index of its first record */
    uint32_t count;
    bool is_complete;       /**< else more records follow with the next keys */
    struct mill_cell state; /**< before its first call of the round */
    uint16_t old_version;   /**< of the state, if it is not the script's; else 0 */
    struct key_times times; /**< as stored; after the key's last call, the new times */

    /* Set by calls.c. */
    uint32_t group; /**< of its first call of the round */
    uint32_t group_count;
    /**
     * The timers differ from the stored timers. This and the next three fields are set after the
     * key's last call.
     */
    bool has_new_timers;
    bool has_later_record; /**< times.latest_ms has grown */
    bool has_new_state;    /**< `state` is not as stored, though no group says so */
    uint64_t earliest_ms;  /**< of its timers; 0: it has no timer */
    uint64_t latest_ms;    /**< the latest of its timers that event time can reach */
};

/** How far the calls of a key have come. */
struct call_cursor {
    uint32_t record;      /**< index of the next record among the key's records */
    uint32_t ordinal;     /**< calls of the key in this epoch */
    uint32_t timer_calls; /**< since its last record */
    uint32_t mark;        /**< of the timers */
    /** The latest time of the key's records; in the order of time, of its calls. */
    uint64_t time_ms;
    uint64_t timer_ms;     /**< the latest timer that was called since its last record */
    uint64_t out_of_order; /**< records out of order, of all keys */
    bool has_state;
};

#define CALL_NO_DEADLINE UINT64_MAX

/**
 * Keeps a key's state from the key's first call to its last, in the order of time. The key has one
 * timer, which follows `deadline_ms`. An operator embeds this struct in its own.
 */
struct call_machine {
    const struct call_machine_ops *ops;

    /* `open` and `settle` set these. */
    uint64_t deadline_ms; /**< the last millisecond before the timer's call; or CALL_NO_DEADLINE */
    bool has_state;
};

struct call_machine_ops {
    const char *contents; /**< of a state, in the plural, for messages */
    /**
     * Start the next key.
     * @param state  borrowed until `close` or `keep`
     * @return false: the state is damaged
     */
    bool (*open)(struct call_machine *m, const struct mill_cell *state);
    /** Begin a call. @param record  NULL: the timer's call, for deadline_ms */
    void (*begin)(struct call_machine *m, const struct call_record *record);
    /** End a call. A call that has failed must change nothing. */
    void (*settle)(struct call_machine *m);
    /** Copy all borrowed bytes, because the key's calls continue in the next round. */
    void (*keep)(struct call_machine *m);
    /** After the key's last call: set k->state and k->has_new_state, and raise k->latest_ms. */
    void (*close)(struct call_machine *m, struct call_key *k);
};

struct calls {
    struct stage_chunk *chunk;
    struct mill_call *shared; /**< with the loop */
    struct call_rules rules;
    struct call_machine *machine; /**< borrowed; NULL: the script's function has the state */
    struct call_key *keys;        /**< borrowed, like the records */
    uint32_t key_count;
    const struct call_record *records;

    uint32_t key;    /**< index of the current key; earlier keys have had their last call */
    bool is_open;    /**< `timers` and `cursor` belong to the current key */
    bool is_named;   /**< a named timer of the key was set, cancelled or called */
    bool is_damaged; /**< the stored timers or machine's state of some key could not be read */
    struct timers timers;
    struct call_cursor cursor;
    struct call_cursor *before; /**< by call of the round */
    struct buffer named;

    /* The newest call. */
    bool is_running; /**< its outcome has not been applied yet */
    bool has_warned;
    bool is_stopped; /**< the call has hit a limit on consecutive timers */
    uint32_t mark;
    uint32_t timer; /**< number of its timer */
    struct timer_setting setting;

    uint64_t reached_ms; /**< the least watermark at which the calls so far are due; or 0 */
};

void calls_init(struct calls *c, struct stage_chunk *chunk, const struct call_rules *rules,
                struct call_machine *machine);
void calls_deinit(struct calls *c);

/**
 * Continue with new keys. If the previous last key was not complete, it must be the first key here.
 */
void calls_take(struct calls *c, struct call_key *keys, uint32_t key_count,
                const struct call_record *records);
/**
 * Run the next calls through the stage's loop. The chunk must be empty, and gets a group for each
 * call. The keys have had all calls if it gets fewer than STAGE_CHUNK_GROUPS_MAX groups.
 * @return as stage_ops.run
 */
int calls_run_round(struct calls *c, struct error *e);
