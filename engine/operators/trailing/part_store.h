/*
 * The entries in which a part (part.h) keeps what does not fit into its key's value:
 *
 *     operator, shard + STORE_GROWING_GROUP, key as in a list, tag as a string, letter, name
 *
 * The store does not have the changes of the running epoch, so an entry is never read in the epoch
 * that writes it.
 *
 * Functions return 0, MILL_ECORRUPT, MILL_ENOSPC or MILL_EIO. @thread the host's worker
 */
#pragma once

#include "pipeline/stage/stage.h"

/** The most memory that one list or set of a key takes in an epoch; then MILL_ELIMIT. */
#define PART_BYTES_MAX ((size_t)1 << 30)

enum part_letter { LETTER_MEMBER = 'm', LETTER_PAGE = 'p' };

struct part_store {
    const struct stage_task *task;
    struct slice key; /**< encoded; borrowed */
    struct slice tag; /**< borrowed; empty: part_store_remove_all is for all parts of the key */
    size_t checked;   /**< for shard_check_after */
    struct buffer entry;
};

/** Append an entry's value. @return also MILL_ENOENT */
int part_store_get(struct part_store *s, enum part_letter letter, struct slice name,
                   struct buffer *into, struct error *e);
int part_store_put(struct part_store *s, enum part_letter letter, struct slice name,
                   struct slice value, struct error *e);
int part_store_remove(struct part_store *s, enum part_letter letter, struct slice name,
                      struct error *e);
/** Remove what the store had before the epoch. */
int part_store_remove_all(struct part_store *s, struct error *e);
/** Call this after other changes of the shard. */
int part_store_check(struct part_store *s, struct error *e);

/** @return MILL_ECORRUPT */
int part_store_damaged(struct error *e);
