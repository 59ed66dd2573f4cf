/*
 * What a fork tells its parent of the key that it traces: the events of each batch
 * (pipeline/script/story/story_log.h), and how the batch has changed the key's states. Each
 * FORK_TRACE is one event.
 *
 * A row belongs to the key of the group that it came from, whatever later operators make of it. The
 * fork uses Lua even for segments that a job runs in C. Only map_with_state has a state between two
 * records; other operators fold a batch in parts, so their state is read from the store.
 *
 * @thread the fork's main thread, between batches
 */
#pragma once

#include "change/fork/forked_rows.h"

struct told_state;

/** All zero at first. */
struct forked_story {
    struct told_state *states;
    uint32_t state_count;
    bool has_begun;
};

/** Call before each batch of the span. The first call sends the states that the key has. */
int forked_story_begin(struct forked_story *s, struct forked_out *out, const struct job *job,
                       struct error *e);
/** Call after each batch of the span, and after an edit. */
int forked_story_end(struct forked_story *s, struct forked_out *out, const struct job *job,
                     struct error *e);
