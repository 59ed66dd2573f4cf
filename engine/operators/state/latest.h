/*
 * join_latest, for one key after the other: each left record with the newest right record at its
 * time.
 *
 *     stored and new lefts ──by their time──┬─ before the watermark: due ─► a group for each pair
 *                                           └─ the others wait ─┐               ▲
 *     stored and new rights ─► sorted by time ──────────────────┴─► state       │
 *                                     └─────────────────────────────────────────┘
 *
 *     state   msgpack: [lefts, rights], each a list of [time, value, position, is_text]. A record
 *             is the string of its JSON text, with is_text. Earlier versions have no position.
 *             A paged key adds latest.item_ms, as two numbers
 *
 * A group has the two sides as its cells, and the left record's time. A record that is larger than
 * a state is a group with one cell; the loop makes a dead letter of it.
 *
 * A key whose rights do not fit into a state is *large*. The rights that the watermark passes are
 * sorted on disk then, together with the due lefts, whose pairs come by time.
 *
 * A large key is *paged* if even the records that wait do not fit. They are then items
 * (latest_items.h), until none is left. Its state has only the newest right that was passed.
 *
 * If the rights are the versions of a table, a null ends a row. It is no partner, and once it is
 * passed, the key needs no right. A row with a ttl is the list ["\0ttl", its last time, the row].
 *
 * Left records are not held as in the order of time (held.h), because pairs would then come by
 * time, and not in the order of arrival.
 *
 * @thread the host's worker
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/spool.h"
#include "operators/state/calls.h"

struct latest_right {
    uint64_t time_ms;
    uint32_t at; /**< of its entry in `right_bytes`; so it is also the order of arrival */
    uint32_t size;
    struct input_position position;
};

struct latest {
    struct stage_chunk *chunk;
    uint64_t due_ms;     /**< lefts before this time are due */
    uint64_t oldest_ms;  /**< no future left record is before this time */
    uint64_t reached_ms; /**< the least watermark at which the pairs so far are due; or 0 */

    bool reads_table;
    size_t bytes_max;    /**< of a state; tests lower it */
    uint64_t item_count; /**< that the epoch has written */

    /* The key. */
    bool is_open;
    bool is_changed;   /**< its state is not as it is stored */
    uint32_t ordinal;  /**< of its next group */
    uint64_t given_ms; /**< as reached_ms */
    /** The watermark at which the first waiting left is due; 0: no left waits. */
    uint64_t next_ms;
    struct buffer waiting; /**< entries */
    uint32_t waiting_count;
    struct spool due; /**< entries */
    struct buffer right_bytes;
    struct latest_right *rights;
    uint32_t right_count;
    uint32_t right_capacity;
    bool is_sorted;
    bool was_full;              /**< from then on, passed rights go to `sorted` */
    uint64_t sorted_count;      /**< above 0: the key is large */
    struct mill_shuffle sorted; /**< entries, by time */
    struct buffer newest;       /**< the last right entry that was read from `sorted` */
    bool is_paged;
    uint64_t item_ms[2];    /**< by side: the time of its first item plus 1; 0: it has none */
    struct spool coming[2]; /**< by side: the entries of a paged key that are not items yet */
    struct buffer scratch;  /**< an entry; the state */
};

void latest_init(struct latest *l, struct stage_chunk *chunk, const struct call_rules *rules);
void latest_deinit(struct latest *l);
/** Warn if the sides cannot match: pipeline/stage/join_watch.h. */
void latest_watch(const struct stage_chunk *chunk);

#define LATEST_PLACE_BYTES (2 * POSITION_BYTES)

/** Write the position of a record of the running loop as hexadecimal digits, and a NUL. The texts
 *  sort as the positions do. @param s  the shuffle at which the loop ends */
__attribute__((visibility("default"))) void
mill_latest_place(struct mill_shuffle *s, uint32_t origin, char hex[LATEST_PLACE_BYTES + 1]);

/**
 * Take a key's records. If the key is complete, add its pairs to the chunk, which runs when it is
 * full, and set its state and timer. The state is borrowed until the next call.
 * @return as stage_ops.run
 */
int latest_run(struct latest *l, struct call_key *k, const struct call_record *records,
               struct error *e);
