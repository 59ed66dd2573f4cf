/*
 * The disks of the machines. A store is in memory, and loses at a kill what was not synced. Files
 * are real ones below the working folder, which all machines share. A sync only takes time.
 */
#pragma once

#include "system/fibers.h"

/** @param on_write  called before each write to a store, sync, link, rename and removal. It may
 * freeze or kill the process */
void disks_open(void (*on_write)(struct process *p));
/** The process was killed. */
void disks_crash(const struct process *p);
