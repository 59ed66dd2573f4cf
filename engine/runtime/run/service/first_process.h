/*
 * The first process of a container has duties that other processes do not have. The kernel drops
 * each signal for which it has no handler, also that of abort(), and makes it the parent of all
 * orphans.
 *
 * So as process 1 the program forks. The child does the work, as on any machine. The parent passes
 * signals on, reaps whatever ends, and exits as a shell would: with the child's code, or with 128
 * and the signal that has ended it.
 *
 * Handlers in one process would not do: the signal of abort() would still be lost, and a reaper
 * would steal the children that libuv and os.execute wait for.
 */
#pragma once

/** Fork if this is process 1, and return only in the child. Call it before there are threads. */
void first_process_leave(void);
