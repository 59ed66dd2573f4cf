/*
 * Which script a cluster runs. All instances apply the messages of the control topic in the same
 * order, so they come to the same result without a leader:
 *
 *     PROPOSE ─► LOADED for all shards ─► DRAINED for all shards ─► the script is the cluster's
 *        └──────────────┴─── one REFUSE ──────────┴───────────────► the previous script stays
 *
 * Votes count by shard, so instances may come and go meanwhile. A message that is late, or that
 * comes twice, changes nothing.
 *
 * Pure. Owner: cluster/agreement.h.
 */
#pragma once

#include "flow/share.h"
#include "script/source_text.h"

enum vote_kind {
    VOTE_IMPOSE = 1, /**< sets the script without a vote, as for a new cluster */
    VOTE_PROPOSE,
    VOTE_LOADED,
    VOTE_DRAINED,
    VOTE_REFUSE,
};

struct vote_message {
    enum vote_kind kind;
    uint64_t round;    /**< the newest one that the sender knew */
    uint32_t shards;   /**< of LOADED and DRAINED */
    struct slice body; /**< a script (source_text_encode), or the reason of REFUSE */
};

struct vote_script {
    uint64_t round; /**< in which it was proposed; 0: there is no script */
    uint64_t hash;
    struct source_text text;
};

/** All zero at first. */
struct vote {
    uint64_t round; /**< each IMPOSE and PROPOSE begins one */
    struct vote_script current;
    struct vote_script proposed;
    uint32_t loaded; /**< shards */
    uint32_t drained;
    char *reason;     /**< of the last refusal; or NULL */
    uint64_t *hashes; /**< of each round's script */
};

void vote_deinit(struct vote *v);

/** What instances must have in common: the text, the modules, and the values of --set. */
uint64_t vote_hash(const struct source_text *s);
/** @return 0, MILL_ELIMIT */
int vote_encode(const struct vote_message *m, struct buffer *into);
/** @return false: it is not such a message, and changes nothing */
bool vote_apply(struct vote *v, struct slice message);

/** Whether a script came before the current one, even if it was refused. */
bool vote_has_passed(const struct vote *v, uint64_t hash);

static inline bool vote_is_open(const struct vote *v)
{
    return v->proposed.round != 0;
}

static inline bool vote_is_draining(const struct vote *v)
{
    return vote_is_open(v) && v->loaded == SHARDS_ALL;
}
