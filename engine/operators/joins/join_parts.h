/*
 * Reads and writes the bytes of a key's parts (join_kept.h).
 *
 * An epoch cannot read its own changes. So a part that it may need again is *spilled*: it waits in
 * a file until the key has run. Most of these have expired by then, and never get to the store.
 *
 * Functions return 0, MILL_ENOSPC or MILL_EIO. @thread as state_place.h
 */
#pragma once

#include <math.h>

#include "base/spill.h"
#include "operators/joins/join_kept.h"
#include "pipeline/stage/types/state_map.h"

struct join_parts {
    struct state_place at;
    struct slice key; /**< borrowed, like the next */
    const char *spill_folder;
    struct spill spill;
    struct buffer name;
};

void join_parts_init(struct join_parts *s, const struct state_place *at, const char *spill_folder);
void join_parts_deinit(struct join_parts *s);

/** Replace the bytes of `into`. @return 1; 0: the part is missing; an error */
int join_parts_get(struct join_parts *s, const struct join_part *p, struct buffer *into,
                   struct error *e);
void join_parts_put(struct join_parts *s, struct join_part *p, struct slice records);
int join_parts_spill(struct join_parts *s, struct join_part *p, struct slice records,
                     struct error *e);
/** The part stays in its header without records, so that the others keep their indexes. */
void join_parts_remove(struct join_parts *s, struct join_part *p);
/** A key has run: store its spilled parts, and take the removed ones out of its header. */
int join_parts_end(struct join_parts *s, struct join_header *h, struct buffer *scratch,
                   struct error *e);

/** Make the count and the bounds of a part those of no record. */
static inline void join_part_clear(struct join_part *p)
{
    p->size = p->count = 0;
    p->least_ms = p->lonely_ms = p->from_ms = (double)INFINITY;
    p->last_ms = p->to_ms = -(double)INFINITY;
}
