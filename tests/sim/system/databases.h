/*
 * SQLite is real, and so are its files. Each of the engine's statements counts as a write to the
 * disk (disk.h), so a process can be killed between any two.
 */
#pragma once

#include "system/fibers.h"

/** The process was killed: close its connections, which rolls back their transactions. */
void databases_crash(const struct process *p);
