/*
 * Merging: all workers' runs of one shard as one sequence, in the order of shuffle_compare.
 *
 * The shard's lanes are sorted together, and are then one run. That is usually the only one, and
 * nothing more is compared. Runs from files or from a cluster are merged by a binary heap of
 * cursors.
 *
 * The shuffles must not change meanwhile. @thread one at a time for each merge;
 * the same shuffles may be merged by different threads.
 */
#pragma once

#include "base/error.h"
#include "pipeline/flow/run_file.h"
#include "pipeline/flow/shuffle.h"

struct merge_cursor {
    const struct shuffle_entry *entry; /**< the cursor's next entry: in a lane, or `copy` */
    struct shuffle_refs sorted;        /**< if the cursor reads lanes */
    uint32_t at;
    struct shuffle_entry copy;
    struct packed_run packed; /**< the unread entries, if the cursor reads a packed run */
    bool in_file;
    struct run_reader reader;
};

struct merge {
    struct merge_cursor *cursors; /**< of equal entries, that of the earlier cursor comes first */
    uint32_t cursor_count;
    struct merge_cursor
        *unread;    /**< the cursors as they were opened; NULL: the sorts are borrowed */
    uint32_t *heap; /**< indexes of cursors that have an entry */
    uint32_t heap_size;
    const struct shuffle_ref *next; /**< the unread entries, once only lanes are left */
    const struct shuffle_ref *end;
    bool started;
    bool is_received; /**< it reads runs of a cluster's instances */
};

/** @param shuffles  borrowed until merge_close
 *  @return 0; MILL_EIO or MILL_ECORRUPT (nothing is left open) */
int merge_open(struct merge *m, struct mill_shuffle *const *shuffles, uint32_t shuffle_count,
               uint32_t shard, struct error *e);
/** Read the same entries without sorting them again. @param first  from merge_open; it must stay
 * open
 *  @return as merge_open */
int merge_open_again(struct merge *m, const struct merge *first, struct error *e);
void merge_close(struct merge *m);

/** For merge_next: take the next entry from the heap. */
int merge_next_of_heap(struct merge *m, const struct shuffle_entry **entry, struct error *e);

/** @param entry  out: borrowed until the next call
 *  @return 1, 0 at the end, MILL_EIO or MILL_ECORRUPT */
static inline int merge_next(struct merge *m, const struct shuffle_entry **entry, struct error *e)
{
    if (m->next == m->end) {
        return merge_next_of_heap(m, entry, e);
    }
    shuffle_prefetch_values(m->next, m->end);
    *entry = m->next++->entry;
    return 1;
}

/** Whether the bytes of the last entry stay valid as long as the shuffles do. */
static inline bool merge_is_in_memory(const struct merge *m)
{
    return !m->cursors[m->heap[0]].in_file;
}
