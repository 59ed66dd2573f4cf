/*
 * What clients get of the watch on growth (runtime/run/growth/growth.h).
 *
 * @thread the coordinator
 */
#pragma once

#include "runtime/run/runner.h"

/** Append two fields to a map: the lists `growth`, of states, and `disks`. */
void growing_pack(struct runner *r, struct buffer *into);
