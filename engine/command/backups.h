/*
 * Backups and checks, as functions of tidemill.engine. Each returns a table. After a failure that
 * has `error` and `code`, the exit code. SIGINT and SIGTERM end the program after it has cleaned
 * up.
 *
 *     engine.backup{data=, folder=, job=, keep=, verify=}        (backup/make.h)
 *         -> path, batch, bytes, shared, removed, others; and as check
 *     engine.check{path=, is_backup=}                            (backup/checkup.h)
 *         -> batch, keys, damaged, is_running, is_backup, has_contents, findings: kind, file, what
 *     engine.restore{backup=, data=, owner=, publish_again=}     (backup/restore.h)
 *         -> aside; and as check
 *     engine.list_backups{folder=, job=}                         (backup/series.h)
 *         -> a list of names
 *     engine.backup_origin{path=}
 *         -> from, owner, store: what is known of them; is_data: it is a data directory or a backup
 *     engine.open_bucket{url=, settings=}                        (backup/bucket.h)
 *         -> bucket; is_backup: the URL names one, and not a folder of them
 *     engine.adopt{launch=, data=, choices=, publish_again=}     (command/moving.h)
 *     engine.refill{launch=, data=, accept_stale=}
 *
 * For a cluster, backup also takes `launch` and `end_cluster`.
 * The first five take `bucket`, if the backup or its folder is on S3.
 * With `progress = true` they show a line of progress on a terminal.
 *
 * @thread the main thread
 */
#pragma once

#include <lua.h>

/** Add the functions to the table on top of the stack. */
void backups_register(lua_State *L);
