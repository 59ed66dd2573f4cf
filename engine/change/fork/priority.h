/*
 * A fork lowers its priority, to give way to the job beside it.
 *
 * It does so only after a short while: on a busy machine the lowest priority gets almost no time,
 * and a small span should not take long there. TIDEMILL_FORK_SHARE_MS sets the processor time that
 * the fork may use before.
 *
 * @thread the main thread
 */
#pragma once

#include <stdbool.h>

/**
 * If the process has used that much processor time, give all its threads the lowest priority for
 * the processor and the disk. Threads that start later inherit the priority.
 * @return whether the priority was lowered
 */
bool priority_lower_when_due(void);

/**
 * The same for a prompt: while this is on, and after that time, threads are lowered as they
 * appear. The main thread keeps its priority, because only root could raise it again. Somebody
 * waits for the answer, so on a busy machine the threads only get a higher nice value.
 * They all use at most half of the cores, rounded up.
 */
void priority_watch_threads(bool is_on);
