/*
 * The rows of the group that latest.c runs, between reading and writing them (latest_rows.h).
 *
 * Pure. Owner: one run of the stage, which uses it for each of its groups. @thread any
 */
#pragma once

#include "operators/changes/latest_rows.h"

#define LATEST_TABLES_MAX 256 /**< of one key: each change rewrites all of its rows */

struct kept_row {
    struct slice stored;       /**< empty: it is new */
    struct change_version old; /**< of `stored` */
    struct buffer next;        /**< empty: no record has replaced it */
    struct change_version now; /**< of `next`, or else `old` */
    bool is_dropped;           /**< a record without a table has replaced it */
};

/** All zero: no group was read. */
struct latest_group {
    struct kept_row *rows;
    uint32_t count;      /**< at least 1 */
    uint32_t made_count; /**< of the rows that have a buffer */
    uint32_t capacity;
};

/** Begin a group. @param stored  borrowed. @return false: it is damaged */
bool latest_group_read(struct latest_group *k, struct slice stored);
/** The same for a group that began without its stored rows. It keeps the record that it has. */
bool latest_group_read_late(struct latest_group *k, struct slice stored);
/** Find or add a table's row. @return NULL: the key is in too many tables */
struct kept_row *latest_group_find(struct latest_group *k, struct slice table);
/** Write the `next` of all rows. @param into  is empty, and may get another allocation */
void latest_group_write(struct latest_group *k, struct buffer *into);
void latest_group_deinit(struct latest_group *k);
