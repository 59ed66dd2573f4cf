/*
 * Reads a hash, a sorted set or the strings of a prefix back for a sync
 * (output/sync/sync_comparison.h). A key is the name of a field, a member or a string.
 *
 * @thread publishing
 */
#pragma once

#include "pipeline/output/sync/sync_comparison.h"

extern const struct sync_reader redis_reader;
