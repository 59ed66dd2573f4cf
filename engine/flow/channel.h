/*
 * A channel is the name under which a stage's records travel in a cluster. Records may wait in the
 * repartition topic while the script changes. So the name stays if the stage can still use them,
 * and changes if their form does, or if they might be meant for another stage.
 *
 * Pure. @thread any
 */
#pragma once

#include "flow/identity.h"

/** @return e.g. "reduce_by_key 1 of 2 (5f3a09c1)". @owns the caller */
char *channel_name(const struct graph *g, const struct identity_set *identities, uint32_t stage);
