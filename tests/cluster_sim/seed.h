/*
 * One seed: 2 to 5 instances start, input flows, faults come and end. Then every row must come,
 * every instance that is up must have shards, and the cluster must still reload and stop.
 */
#pragma once

#include "mutants.h"
#include "trace.h"

/** Once in a process, in an empty working folder. It returns only if all is right. */
void seed_run(uint64_t seed, enum trace_level level, enum mutant mutant);
