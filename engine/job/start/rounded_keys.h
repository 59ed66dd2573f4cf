/*
 * Releases before 0.4.0 rounded a whole number beyond 64 bits. Such a number now keeps its digits,
 * so it no longer finds the state of its rounded key. Several ids may have shared that state, so it
 * cannot be given to one of them.
 *
 * @thread the coordinator
 */
#pragma once

#include "job/start/job.h"

/** At the first start after such a release: warn of each state that has a rounded key. */
void rounded_keys_warn(const struct job *job);
