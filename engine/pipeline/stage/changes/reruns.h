/*
 * Reruns: a producer's row goes through the loops again, although it has not changed, because a
 * function on the way to a ledger has compared a time with the clock, or reads a side table.
 *
 *     producer ─► a group ─► loops ─► ledgers
 *                  │   ▲       │ mill.passed: "ask me again at T"
 *                  ▼   │ at T, or when a table is edited
 *                 its copy
 *
 * The copy is the group as the loops got it. So a rerun costs the same for every kind of producer,
 * however many rows its key has. Only the ledgers that *follow* take it (graph_ledger_follows).
 * A row has a copy while it waits for a time; if a ledger follows side tables, every row has one.
 * An edit starts a *sweep* over the copies, which goes on in each epoch where it has stopped.
 *
 * All of this is a part of the producer's state, behind its note (ledger_note.h):
 *
 *     producer, shard + 0x7b00, 'n'                -> struct rerun_note, the sweep's next id
 *     producer, shard + 0x7b00, 'r', id            -> T u64 or 0, the group (group_copy.h)
 *     producer, shard + 0x7b00, 't', T u64, id     -> nothing
 *
 * @thread the host's worker, but for the last two functions
 */
#pragma once

#include "pipeline/stage/changes/row_id.h"
#include "pipeline/stage/stage_chunk.h"

struct reruns;

/**
 * Find the rows that are due. It may set c->gives_all, if the copies cannot be trusted.
 * @param result  out, also after a failure; NULL: no row can run again. The functions below take
 * NULL, and do nothing then
 * @return 0, MILL_ECORRUPT, MILL_EIO, MILL_ENOSPC, like the functions below
 */
int reruns_open(struct reruns **result, struct stage_chunk *c, struct error *e);
/** Renew the copies of rows that have just run, or are gone. @param ids  ascending */
int reruns_take(struct reruns *r, const struct row_id *ids, uint32_t count, struct error *e);
/** Drop the copy of a row, unless the row is given later in the epoch. No chunk has run yet. */
int reruns_forget(struct reruns *r, struct slice id, struct error *e);
/** Run the rows that are due, and that the producer has not given. The chunk is empty.
 *  @param rc  of the stage so far; an error is returned as it is */
int reruns_close(struct reruns *r, int rc, struct error *e);

/** Whether rows of the task's stage are due in a shard that is not ignored. */
bool reruns_are_due(const struct graph *g, const struct stage_task *t);

struct rerun_figures {
    uint64_t rows;     /**< that have a copy */
    uint64_t waiting;  /**< for a time */
    uint32_t sweeping; /**< shards */
};

/** @param shards  a bit for each */
struct rerun_figures reruns_measure(struct store *s, uint16_t producer, uint32_t shards);
