/*
 * A sorted set of rows that belongs to a group (groups.h). Its first rows, the *head*, are in the
 * group's value, and each other row is an entry of the store:
 *
 *     in the group's value   rows in the head u32, other rows u64, then name and value of each row
 *                            of the head as strings; nothing if the set is empty
 *     an entry               in AREA_GROUP; its name is the group's, the set's tag, and the row's
 *
 * So a small set needs no lookup, and a row after the head is written without reading it. The store
 * is walked only when the head has too few rows, and from where the head ended.
 *
 * @thread the host's worker
 */
#pragma once

#include "operators/changes/row_change.h"
#include "pipeline/data/key.h"
#include "pipeline/stage/types/state_map.h"

/** Where a set's entries are. All fields are borrowed. */
struct row_place {
    const struct state_place *at; /**< NULL: no entry is read or written */
    bool is_leaving;              /**< the group is removed, so no entry is written */
    struct key_item group;
    struct slice tag;
};

static inline struct row_place row_place_tagged(struct row_place group, struct slice tag)
{
    group.tag = tag;
    return group;
}

struct row {
    struct slice name;
    struct slice value;
};

/** Copy a name or a value into an arena. An empty one is returned as it is, also with data NULL. */
static inline struct slice row_copy(struct arena *arena, struct slice bytes)
{
    return bytes.size == 0 ? bytes
                           : (struct slice){arena_copy(arena, bytes.data, bytes.size), bytes.size};
}

/** A set as it is in its group's value. */
struct row_head {
    uint32_t count;
    uint64_t others;
    struct reader rows;
};

/** @return false: the bytes are damaged */
bool row_head_read(struct slice set, struct row_head *head);
/** Take the next row off a head that was read. @return false at its end */
bool row_head_next(struct row_head *head, struct row *row);
/** Returns how many rows a set has; 0 if it is damaged. */
uint64_t row_set_size(struct slice set);
/** @return MILL_ECORRUPT */
int row_set_damaged(struct error *e);

/** Reads the rows that a set had before the epoch. */
struct row_cursor {
    struct row_place place;
    struct row_head head;
    struct slice from;
    struct slice last; /**< the name of the last row of the head that was read */
    bool reads_others;
    struct state_cursor others;
    struct row row; /**< borrowed until the next step */
    bool is_entry;  /**< it is not of the head */
};

/** @param from  rows with smaller names are left out; borrowed. @return 0, MILL_ECORRUPT */
int row_cursor_open(struct row_cursor *c, const struct row_place *place, struct slice set,
                    struct slice from, struct error *e);
/** @return 1, 0 at the end, MILL_ECORRUPT, MILL_EIO */
int row_cursor_next(struct row_cursor *c, struct error *e);
void row_cursor_close(struct row_cursor *c);

/** What the head of a set must have. */
struct row_wants {
    uint32_t count;    /**< at least 1 */
    bool has_ties;     /**< also those with the score of the last (row_is_tied), and one more */
    size_t bytes;      /**< it takes more rows while it is smaller than this; 0: 256 bytes */
    bool is_counted;   /**< a name may be added many times. Its value is the count, a u64 */
    bool drops_others; /**< the set is only a head: rows that it does not want are forgotten */
    bool takes_back;   /**< while it has room, entries are read and moved into it */
};

/**
 * Whether two names begin with the same score. That is an inverted key: of a number; or, after
 * ROW_SCORE_BY_KEY, of a string that holds the key of any other value (data/order.h).
 */
bool row_is_tied(struct slice name, struct slice other);
#define ROW_SCORE_BY_KEY 0xFF

/** Returns the head for a set that is often read whole, as the side of a join is. */
struct row_wants row_wants_for_walks(struct slice set);

/** Makes the next version of a set in one pass. All zero: ready to be opened. */
struct row_writer {
    struct row_cursor old;
    struct row_wants wants;
    bool has_old; /**< old.row was read, and is in no place yet */
    bool fills;   /**< all rows so far are in the head */
    bool is_tied;
    size_t tie_at; /**< where the name of the last wanted row is in `head` */
    size_t tie_size;
    uint32_t count;
    uint64_t others;
    struct buffer head;
    struct buffer key;
    struct buffer found;
};

/** row_writer_close must follow, also after a failure. */
int row_writer_open(struct row_writer *w, const struct row_place *place, struct slice set,
                    struct row_wants wants, struct error *e);
/** Names must ascend. @param delta, value  as in struct row_change */
int row_writer_change(struct row_writer *w, struct slice name, int64_t delta, struct slice value,
                      struct error *e);
/** Take a final row out of the set, if it was there before this change. */
int row_writer_release(struct row_writer *w, struct slice name, const struct row_change *c,
                       struct error *e);
/** Append the set, unless `rc` is an error. @return rc, or another error */
int row_writer_close(struct row_writer *w, int rc, struct buffer *into, struct error *e);
void row_writer_deinit(struct row_writer *w);
