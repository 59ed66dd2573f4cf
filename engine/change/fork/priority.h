/*
 * Work beside a running job, in a fork or at the prompt, lets the job come first.
 *
 * It runs at a nice value of 5. Where it competes with another thread, it gets a quarter of the
 * processor (sched(7)), so it also ends on a machine that is never idle.
 *
 * With SCHED_IDLE it would get almost nothing on a busy machine, while a faulty script goes on
 * writing. The priority has no effect across cgroups, among which the kernel divides the time
 * first.
 *
 * @thread the main thread
 */
#pragma once

#include <stdbool.h>

/**
 * Lower the priority of this process for the processor and the disk, unless it is lower already.
 * Later threads and child processes inherit it. Only root could raise it again.
 */
void priority_give_way(void);

/**
 * While this is on, the calling thread and the threads that it starts use half of its cores,
 * rounded up. A job's threads wake more slowly if no core is idle, whatever the priorities are.
 */
void priority_leave_cores(bool is_on);
