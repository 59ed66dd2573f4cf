/*
 * The disks of the machines. A store is in memory, and loses at a kill what was not synced. Files
 * are real ones below the working folder, which all machines share. A sync only takes time.
 *
 * A machine that is *equipped* has its folder out/ on a disk that can lose power and fail
 * (fake_disk.h). Its store may be RocksDB, which loses nothing that was written.
 */
#pragma once

#include "base/disk.h"
#include "system/fibers.h"

/** @param on_write  called before each write to a store, sync, link, rename and removal. It may
 * freeze or kill the process */
void disks_open(void (*on_write)(struct process *p));
/** Such a write. It takes time. */
void disks_wait(void);
/** Returns a copy of a store in memory. */
struct store *disks_copy_store(struct store *s);
/** The process was killed. */
void disks_crash(const struct process *p);

/** @param is_slow  reading a file or its size may take time */
void disks_equip(struct machine *m, bool has_rocksdb, bool is_slow);
/** Let the next write to out/ or to the store fail. @param code  0: none fails */
void disks_fail(struct machine *m, int code);
/** Returns the disk whose root is out/. */
struct disk disks_output(const struct machine *m);
