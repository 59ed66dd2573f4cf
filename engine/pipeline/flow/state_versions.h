/*
 * Whether a script can use the states that the store has: an operator says which version of a
 * state's format its functions know, and the store knows the version of each state.
 *
 * `migrate` converts the previous format to the script's, and `migrate_back` does the reverse. A
 * script that goes back usually has no `migrate_back`, because it is older than the new format.
 * Then the `migrate_back` of the script that ran last is used; the store has that script.
 *
 * Such a function works between its script's version and an adjacent version. If it takes the other
 * version as an argument, it works between any two.
 *
 * Until all values of a state have the new format, the store has two versions of it
 * (identity.version_before), and a third version is refused. Going back to the previous version is
 * possible at any time.
 *
 * A state of events and a state of changing rows have different formats too. An operator that has a
 * former meaning (struct graph_stage) takes that for a state of events. Any other is refused.
 *
 * Pure: compares two lists.
 */
#pragma once

#include "base/error.h"
#include "pipeline/flow/identity.h"

/**
 * Set version_before and back_operator of a script's states, whose numbers are known
 * (identity_match.h).
 * @param old  of the store
 * @return 0, or MILL_EREFUSED with advice for changing the script
 */
int state_versions_match(const struct identity_set *old, struct identity_set *set, struct error *e);
/**
 * Like state_versions_match, for one state.
 * @param old the state as the store has it, or as a test of the script gives it
 */
int state_version_match(const struct identity *old, struct identity *state, struct error *e);
