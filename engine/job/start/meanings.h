/*
 * Fits a script's graph to its stored states. A join whose inputs have changed places keeps its
 * sides, and a renamed aggregate keeps the name that it has in the store.
 *
 * Some operators have two meanings. 0.3.0 gave each version of a changing row to an aggregate as
 * one more record; now the aggregate takes the earlier version back. The two keep different states,
 * so the store decides which stage runs (graph_stage.former):
 *
 *     the stored state is     the script's stage reads     the job
 *     of events               changes, and has a former    goes on in that, with a warning
 *     of events               changes                      is refused (flow/state_versions.h)
 *     of changing rows        events                       is refused
 *
 * In all three cases the operator begins again instead if --drop-state names it, or if a start
 * finds its state empty. It gets a new number then, so a number never changes its meaning.
 *
 * A stage has the setting `may_mean_history` if a script may well want the former meaning. Its
 * empty state then keeps that meaning too. If it was derived for an output that 0.3.0 has written,
 * it gets the setting `keeps_history`, and deletes no row of that target.
 *
 * @thread the coordinator
 */
#pragma once

#include "job/start/job.h"

/** Give new numbers to the matched states that begin again. @return 0, MILL_EREFUSED, MILL_EIO */
int meanings_renew(struct job *job, struct error *e);

/** After a match: set `is_legacy` of the outputs that go on keeping a history. */
void meanings_keep_histories(struct job *job);

/** Whether --drop-state names a stored state. The first call takes that override, and warns. */
bool meanings_take_drop(const struct job *job, const struct identity *stored);

/** Make job.graph a copy whose stages, segments and outputs may be changed, and return it. */
struct graph *meanings_own_graph(struct job *job);

/**
 * Set job.graph to a graph that fits the job's identities. A graph that fits already stays
 * untouched, since workers may use it.
 * @return whether a stage has changed
 */
bool meanings_apply(struct job *job);

/** Append a line for each operator that goes on in its former meaning. */
void meanings_describe(const struct job *job, const char *prefix, struct buffer *into);
