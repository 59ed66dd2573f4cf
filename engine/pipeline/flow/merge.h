/*
 * Merging: all workers' runs of one shard as one sequence, in the order of shuffle_compare.
 *
 * A binary heap of cursors; one cursor is one run, in memory or in a file. With a single run, the
 * usual case of a small job, nothing is compared.
 *
 * Reads sealed shuffles, which must not change meanwhile. @thread one at a time for each merge;
 * different shards of the same shuffles may be merged by different threads.
 */
#pragma once

#include "base/error.h"
#include "pipeline/flow/run_file.h"
#include "pipeline/flow/shuffle.h"

struct merge_cursor {
    struct shuffle_entry entry; /**< the cursor's next entry */
    const struct mill_shuffle *shuffle;
    uint32_t at; /**< in memory: place in shuffle->sorted */
    uint32_t end;
    struct packed_run packed; /**< the unread entries, if the cursor reads a packed run */
    bool in_file;
    struct run_reader reader;
};

struct merge {
    struct merge_cursor *cursors; /**< of equal entries, that of the earlier cursor comes first */
    uint32_t cursor_count;
    uint32_t *heap; /**< indexes of cursors that have an entry */
    uint32_t heap_size;
    bool started;
    bool is_received; /**< it reads runs of a cluster's instances */
};

/** @param shuffles  sealed; borrowed until merge_close
 *  @return 0; MILL_EIO or MILL_ECORRUPT (nothing is left open) */
int merge_open(struct merge *m, struct mill_shuffle *const *shuffles, uint32_t shuffle_count,
               uint32_t shard, struct error *e);
void merge_close(struct merge *m);

/** @param entry  out: borrowed until the next call
 *  @return 1, 0 at the end, MILL_EIO or MILL_ECORRUPT */
int merge_next(struct merge *m, const struct shuffle_entry **entry, struct error *e);

/** Whether the bytes of the last entry stay valid as long as the shuffles do. */
static inline bool merge_is_in_memory(const struct merge *m)
{
    return !m->cursors[m->heap[0]].in_file;
}
