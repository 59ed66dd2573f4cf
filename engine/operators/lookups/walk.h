/*
 * Iterates over the entries of some shuffles, one shard after the other: a lookup has one task for
 * all shards.
 */
#pragma once

#include "pipeline/flow/merge.h"
#include "pipeline/flow/share.h"

struct walk {
    struct mill_shuffle *const *shuffles; /**< borrowed */
    uint32_t count;
    uint32_t shards; /**< that are still to be opened, a bit for each */
    struct merge merge;
    const struct shuffle_entry *entry; /**< borrowed until the next step; NULL at the end */
};

static inline void walk_close(struct walk *w)
{
    merge_close(&w->merge);
}

/** Declares a local walk that closes itself. Initialize its first three fields. */
#define OWNED_WALK __attribute__((cleanup(walk_close))) struct walk

/** @return as merge_next */
static inline int walk_next(struct walk *w, struct error *e)
{
    int rc = merge_next(&w->merge, &w->entry, e);
    while (rc == 0 && w->shards != 0) {
        uint32_t shard = shards_next(w->shards, 0);
        w->shards &= ~(1u << shard);
        merge_close(&w->merge);
        rc = merge_open(&w->merge, w->shuffles, w->count, shard, e);
        rc = rc == 0 ? merge_next(&w->merge, &w->entry, e) : rc;
    }
    w->entry = rc == 1 ? w->entry : NULL;
    return rc;
}

static inline struct slice walk_key(const struct walk *w)
{
    return (struct slice){w->entry->key, w->entry->key_size};
}
