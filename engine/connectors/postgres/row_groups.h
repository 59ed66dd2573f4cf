/*
 * Sorts some rows of a row batch into groups, each of which one statement can write: its rows send
 * the same columns. A column that a statement leaves out gets its default from the database itself.
 *
 * Appended rows keep their order, so a group is a run of them. With a key, the deletes come first,
 * and the rows of one key are merged:
 *
 *     ["ann", {"n": 1}]                   delete   bob
 *     ["bob", null]              ─►       n, city  ann 1 Rome
 *     ["ann", {"city": "Rome"}]           n        bob 2
 *     ["bob", {"n": 2}]
 *
 * The row batch is not changed. So if a merged row fails, its source rows can be tried one by one.
 * Pure.
 */
#pragma once

#include "pipeline/output/sql/row_batch.h"

struct row_group {
    const struct row_batch_row **rows;
    uint32_t count;
    bool *sent; /**< see row_batch_find_sent */
};

struct row_groups {
    struct row_group *items;
    uint32_t count;
    struct row_group keys; /**< a row for each key; it sends only the key's columns */
    uint32_t capacity;
    struct arena arena;
};

/** Rows with a refusal are left out. @param has_fallbacks  see row_batch_find_sent */
void row_groups_init(struct row_groups *g, const struct columns *c,
                     const struct row_batch_row *first, const struct row_batch_row *end,
                     bool has_fallbacks);
void row_groups_deinit(struct row_groups *g);
