/*
 * Reads the rows of a manifest one by one, and then those of publication.next, for outputs whose
 * framing is ROWS_FRAMED.
 *
 * Owner: the function that publishes the manifest.
 */
#pragma once

#include "pipeline/output/output.h"

struct outbox_rows {
    const struct publication *publication; /**< of the row that was returned last */
    uint64_t count;                        /**< rows returned from that publication so far */
    const struct disk *disk;
    struct disk_file file; /**< not open if the rows are inline, or in extents */
    uint64_t offset;       /**< of the next read */
    bool has_extents;
    struct extent_reader extents;
    struct buffer window;
    struct slice rest; /**< bytes that were read, but not returned yet */
};

/** Call outbox_rows_close in any case. @param p  borrowed until then */
int outbox_rows_open(struct outbox_rows *r, const struct publication *p, struct error *e);
void outbox_rows_close(struct outbox_rows *r);
/** @param row  out: borrowed until the next call
 *  @return 1; 0 at the end; MILL_ECORRUPT, or a disk error */
int outbox_rows_next(struct outbox_rows *r, struct slice *row, struct error *e);

/* A set of rows has a bit for each row of the manifest. */

static inline void row_set_add(uint8_t *set, uint64_t row)
{
    set[row / 8] |= (uint8_t)(1U << (row % 8));
}

static inline bool row_set_has(const uint8_t *set, uint64_t row)
{
    return (set[row / 8] >> (row % 8) & 1) != 0;
}
