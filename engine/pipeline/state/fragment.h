/*
 * A fragment of an epoch's large change (delta.h), as it is in REDO or in fragment_file.h:
 *
 *     for each change:  enum store_change u8 (+ 0x10: of PARTS), key as a string, value as a string
 *
 * @thread any
 */
#pragma once

#include "base/bytes.h"
#include "pipeline/state/store.h"

#define FRAGMENT_BYTES_MAX ((size_t)1 << 31)

/** A put or a removal in STATE or PARTS. Key and value are borrowed. */
struct fragment_change {
    enum store_change change;
    enum store_family family;
    struct slice key;
    struct slice value;
};

void fragment_add(struct buffer *fragment, const struct fragment_change *c);
/** @return 1, 0 at the end, MILL_ECORRUPT */
int fragment_next(struct reader *fragment, struct fragment_change *c, struct error *e);
/** Read a fragment into an empty buffer. @return 0, MILL_ECORRUPT, MILL_EIO */
int fragment_read(struct store *store, uint64_t epoch, uint32_t number, struct buffer *bytes,
                  struct error *e);
