/*
 * Writes a store's shards into changelogs, each as a new lineage. A state takes as many
 * transactions as it needs. Nobody uses a lineage before a roster names it, so the caller sends the
 * rosters last, and an interrupted fill changes nothing.
 *
 * All fillers of a cluster have one transactional id, so a second filler fences the first.
 * Functions return the errors that mover.h lists. @thread the mover's
 *
 * A partition is not emptied first: brokers refuse that for a compacted topic, and deleting the
 * topic would delete its intact partitions too. No roster can name the lineage of the notes. So
 * they are filled in one transaction, and their lineage is the previous one plus 1.
 */
#pragma once

#include "cluster/assignment.h"
#include "cluster/move/mover.h"

struct filler {
    const struct mover *mover;
    struct assignment assignment; /**< of all shards, without the group */
    uint64_t keys;                /**< keys of states that were sent */

    /* Of the open transaction. */
    bool has_begun;
    int64_t begun_us;
    uint64_t bytes;
};

/** Ends the transaction that an earlier filler has left. filler_close is needed in any case. */
int filler_open(struct filler *f, const struct mover *m, struct error *e);
void filler_close(struct filler *f);

/** Begin a new lineage in these partitions of a changelog. */
int filler_found(struct filler *f, uint32_t log, uint32_t shards, struct error *e);
/**
 * As filler_found, and send what the job's store has of these partitions. Afterwards their replicas
 * have their tips. Commits now and then while it copies a state, but never while it copies notes.
 */
int filler_copy(struct filler *f, uint32_t log, uint32_t shards, struct error *e);
/** Send notes, and commit them with all that is not committed yet. */
int filler_commit(struct filler *f, const struct store_batch *notes, struct error *e);
