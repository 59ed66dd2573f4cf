/*
 * Which script a cluster runs. All instances apply the messages of the control topic in the same
 * order, so they come to the same result without a leader:
 *
 *     PROPOSE ─► LOADED for all shards ─► DRAINED for all shards ─► the script is the cluster's
 *        └──────────────┴─── one REFUSE ──────────┴───────────────► the script before stays
 *
 * Votes count by shard, so instances may come and go meanwhile. A message that is late, or that
 * comes twice, changes nothing.
 *
 * Pure. Owner: cluster/agreement.h.
 */
#pragma once

#include "flow/share.h"
#include "script/source_text.h"

enum ballot_kind {
    BALLOT_IMPOSE = 1, /**< a script is the cluster's at once, as its first one is */
    BALLOT_PROPOSE,
    BALLOT_LOADED,
    BALLOT_DRAINED,
    BALLOT_REFUSE,
};

struct ballot_message {
    enum ballot_kind kind;
    uint64_t round;    /**< the newest that the sender knew */
    uint32_t shards;   /**< of LOADED and DRAINED */
    struct slice body; /**< a script (source_text_encode), or the reason of REFUSE */
};

struct ballot_script {
    uint64_t round; /**< that brought it; 0: there is no script */
    uint64_t hash;
    struct source_text text;
};

/** All zero at first. */
struct ballot {
    uint64_t round; /**< each IMPOSE and PROPOSE begins one */
    struct ballot_script current;
    struct ballot_script proposed;
    uint32_t loaded; /**< shards */
    uint32_t drained;
    char *reason;     /**< of the last refusal; or NULL */
    uint64_t *hashes; /**< of each round's script */
};

void ballot_deinit(struct ballot *b);

/** What instances must have in common: the text, the modules, and the values of --set. */
uint64_t ballot_hash(const struct source_text *s);
/** @return 0, MILL_ELIMIT */
int ballot_encode(const struct ballot_message *m, struct buffer *into);
/** @return false: it is not such a message, and changes nothing */
bool ballot_apply(struct ballot *b, struct slice message);

/** Whether a script came before the current one, even if it was refused. */
bool ballot_has_passed(const struct ballot *b, uint64_t hash);

static inline bool ballot_is_open(const struct ballot *b)
{
    return b->proposed.round != 0;
}

static inline bool ballot_is_draining(const struct ballot *b)
{
    return ballot_is_open(b) && b->loaded == SHARDS_ALL;
}
