/*
 * Following the slot. Transactions go into the log, where they count only once they are whole.
 * Their LSN is confirmed after the job has committed them.
 *
 * Each connection asks for the job's last transaction again, and skips the changes that the log
 * has. So a large transaction goes on after a failure. And a server that was put back to a copy of
 * its disk shows here, even after it has written past the job's position: it sends another
 * transaction.
 */
#pragma once

#include "connectors/postgres/follow/follower.h"

enum pg_until {
    PG_UNTIL_STALE, /**< a table needs a snapshot */
    PG_UNTIL_END,   /**< the same; but at the LSN the input ends, and the job's stop is awaited */
    PG_UNTIL_SNAPSHOT, /**< only for pg_catch_up */
};

/** @param lsn  commits from here on are not taken; UINT64_MAX: all are
 *  @param sender  is of no further use */
int pg_stream(struct pg_follower *f, const struct pg_sender *sender, enum pg_until until,
              uint64_t lsn, struct error *e);

/** Follow the changes up to a new slot, also while the server has not made it yet, and whatever the
 *  tables need. In a rare race, it ends too late. */
int pg_catch_up(struct pg_follower *f, const struct pg_sender *sender, struct pg_new_slot *slot,
                struct error *e);
