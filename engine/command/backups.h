/*
 * Backups and checks, as functions of tidemill.engine. Each returns a table. After a failure, the
 * table has `error` and `code`, the exit code. SIGINT and SIGTERM end the program after it has
 * cleaned up.
 *
 *     engine.backup{data=, folder=, job=, keep=, verify=}        (runtime/backup/make.h)
 *         -> path, batch, bytes, shared, removed, others; and as check
 *     engine.check{path=, is_backup=}                            (runtime/backup/checkup.h)
 *         -> batch, keys, damaged, is_running, is_backup, findings: kind, file, what
 *     engine.restore{backup=, data=, owner=, publish_again=}     (runtime/backup/restore.h)
 *         -> aside; and as check
 *     engine.list_backups{folder=, job=}                         (runtime/backup/series.h)
 *         -> a list of names
 *     engine.backup_origin{path=}
 *         -> from, owner, store: what is known of them; is_data: it is a data directory or a backup
 *     engine.open_bucket{url=, settings=}                        (runtime/backup/bucket.h)
 *         -> bucket; is_backup: the URL names one, and not a folder of them
 *     engine.adopt{launch=, data=, choices=, publish_again=}     (command/moving.h)
 *     engine.refill{launch=, data=, accept_stale=}
 *
 * For a cluster, backup also takes `launch` and `end_cluster`.
 * The first five functions take `bucket`, if the backup or its folder is on S3.
 * With `progress = true` they show a line of progress on a terminal.
 *
 * @thread the main thread
 */
#pragma once

#include <lauxlib.h>

extern const luaL_Reg backups_functions[];
