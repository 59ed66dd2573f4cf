/*
 * Matches the members of a script with the members in the store (flow/identity.h).
 *
 * Every start on an existing store compares the two sets. flow/state_match.h pairs the states. Any
 * other member goes on if its identity is the same. Refused, with lines to paste:
 *   - unnamed members of a kind (of sources and outputs: of a kind and target) that occurs more
 *     than once, when their number or order changed, as far as their details, places and contents
 *     tell. `print` and `to_stdout` may change places, because their manifests can be published
 *     without knowing which output made them;
 *   - a source that got another name together with other changes;
 *   - a new member when all numbers are given.
 * A folder that a script names with mill.beside continues from a path with the same ending, and
 * vice versa. If these members differ by names alone, the names are taken over by place.
 *
 * Derived states take no part in all this. One continues if its owner does, with the same target,
 * and its own options are the same. Else it begins empty, and the old one is left out of the set.
 *
 * Pure: compares two lists.
 */
#pragma once

#include "base/error.h"
#include "pipeline/flow/identity.h"

/**
 * Gives each member of `set` the number of the matching old member, or a fresh number. Old members
 * that were removed and must not be forgotten are added, not present.
 * @param old  of the store; empty for a new store
 * @return 0, or MILL_EREFUSED with advice for changing the script
 */
int identity_match(const struct identity_set *old, struct identity_set *set, struct error *e);

/** Returns the old state that a derived state continues, or NULL. Its owner must be matched. */
const struct identity *identity_match_derived(const struct identity_set *old,
                                              const struct identity_set *set,
                                              const struct identity *derived);

/** Makes a member of a matched set a new one, with a fresh number. @return 0, MILL_EREFUSED */
int identity_renew(const struct identity_set *old, struct identity_set *set, struct identity *i,
                   struct error *e);
