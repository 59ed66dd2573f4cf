/*
 * The messages within a transaction become lines of their tables.
 *
 * Functions return as those of slot.h do. @thread the receiver's
 */
#pragma once

#include "connectors/postgres/follow/follower.h"

/** Of one connection, whose server describes each table before its first change. */
struct pg_changes {
    struct pg_follower *follower;
    struct pg_layout layouts[LIMIT_FOLLOWED_TABLES_MAX]; /**< empty: the changes lack the key */
    uint32_t root;        /**< the oid of a partitioned table that was just described; or 0 */
    uint32_t xid;         /**< of the transaction */
    uint32_t visible_xid; /**< of one that queries are known to see */
};

void pg_changes_deinit(struct pg_changes *c);

/** Take a RELATION. @param is_repeated  it is in a transaction that the job has already */
int pg_changes_describe(struct pg_changes *c, struct pg_message *m, bool is_repeated,
                        struct error *e);
/** Take an INSERT, UPDATE, DELETE or TRUNCATE. */
int pg_changes_take(struct pg_changes *c, struct pg_message *m, struct error *e);
