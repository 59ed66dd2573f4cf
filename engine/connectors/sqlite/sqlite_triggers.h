/*
 * A trigger's RAISE(ROLLBACK) would undo the whole transaction for one row, and no savepoint stops
 * it. So if a database has such a trigger, our connection turns its triggers off, and runs
 * temporary copies that say RAISE(ABORT). The database itself is not changed.
 *
 * With ten or more triggers, the copies may run in another order.
 */
#pragma once

#include "connectors/sqlite/sqlite.h"

/** Call it at the start of each transaction: the triggers may have changed.
 *  @param has_copies  in and out; false for a new connection */
int sqlite_triggers_prepare(struct sqlite *client, bool *has_copies, struct error *e);

/** If a refusal is from such a trigger, make it an error that may be about the table. @return rc */
int sqlite_triggers_judge(int rc, struct error *e);
