/*
 * Rows of one output, as one worker made them: bytes in the output's format, in extents that each
 * came from one block (or shard). Beyond the budget they go to a spill file. At the end of the
 * epoch rows_reader gives all workers' extents in order of position. If the output has an outlet,
 * the rows go there instead, and there is no spill file.
 *
 *     order 7: rows...  order 9: rows...  order 12: rows...      worker 0
 *     order 8: rows...  order 10: rows...                        worker 1
 *
 * Owner: one worker until the epoch has ended; then whoever prepares the output.
 * @thread owner only
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/ffi.h"
#include "base/spill.h"

enum rows_framing {
    ROWS_LINES,  /**< row "\n" */
    ROWS_FRAMED, /**< u32 size, row */
    ROWS_KEYED   /**< u32 key size, key, u32 size, row */
};

struct rows_extent {
    uint64_t order;  /**< position of its block */
    uint64_t offset; /**< among the worker's bytes: those written, then those in memory */
    uint64_t size;   /**< bytes */
    uint64_t row_count;
};

/** Takes the rows of all workers while the epoch runs (output/extent_file.h). */
struct rows_outlet {
    /** Copy rows->data up to rows->row_start. @return 0, MILL_ENOSPC, MILL_EIO */
    int (*take)(struct rows_outlet *outlet, const struct mill_rows *rows, struct error *e);
};

struct mill_rows {
    enum rows_framing framing;
    bool is_json;   /**< they leave the engine as JSON, and are made valid; set after rows_init */
    bool has_marks; /**< their decimals stay marked, for a table format; set after rows_init */
    bool leads;     /**< they come before all others of their order; set after rows_init */
    bool is_hashed; /**< set after rows_init */
    uint64_t hash;  /**< if is_hashed: the sum of row_hash over all framed rows, in any order */
    struct buffer data; /**< rows since the last spill, and the row being written */
    size_t row_start;   /**< in data: the end of the last whole row */
    size_t bytes_max;   /**< of data; then it is spilled */
    size_t row_max;     /**< bytes of one row; a larger row is dropped */
    uint64_t order;     /**< of the block that runs; the host sets it */
    struct rows_extent *extents;
    uint32_t extent_count;
    uint32_t extent_capacity;
    const char *spill_folder; /**< borrowed */
    struct spill spill;
    struct rows_outlet *outlet; /**< or NULL; the host sets it after rows_clear */
    uint64_t written;           /**< bytes in the spill file, or that the outlet took */
    uint64_t repaired;          /**< JSON rows that had invalid UTF-8; cleared when reported */
    struct error error;         /**< of the first write that failed, until rows_clear */
};

void rows_init(struct mill_rows *r, enum rows_framing framing, const char *spill_folder,
               size_t bytes_max);
/** Let rows be larger than a record may be. */
void rows_allow(struct mill_rows *r, size_t row_max);
void rows_deinit(struct mill_rows *r);
/** Drops all rows, to begin an epoch. */
void rows_clear(struct mill_rows *r);
/** Append one finished row (without its framing); for rows that C makes. */
int rows_add(struct mill_rows *r, const void *bytes, size_t size);

struct rows_extent_ref {
    const struct mill_rows *rows;
    const struct rows_extent *extent;
};

/** Consecutive rows that a reader skips. */
struct rows_gap {
    uint64_t offset; /**< within the bytes of all extents */
    uint64_t size;
    uint64_t row_count;
};

struct rows_reader {
    struct rows_extent_ref *extents; /**< in order */
    uint32_t extent_count;
    uint32_t at;         /**< index of the next extent in `extents` */
    uint64_t offset;     /**< within that extent */
    uint64_t row_count;  /**< of all extents */
    uint64_t byte_count; /**< of all extents, with framing */
    uint64_t hash;       /**< of all extents, as mill_rows.hash */
    struct buffer window;
    struct slice head;           /**< comes before the rows */
    const struct rows_gap *gaps; /**< that are still to come */
    uint32_t gap_count;
    uint64_t position; /**< offset of `rest` within the bytes of all extents */
    struct slice rest; /**< bytes that were read but not yet returned */
};

/** @param rows  of all workers; borrowed, unchanged until rows_reader_close */
void rows_reader_open(struct rows_reader *r, struct mill_rows *const *rows, uint32_t count);
/** Appends more rows. Call it before reading. @param rows borrowed, as in rows_reader_open */
void rows_reader_append(struct rows_reader *r, const struct mill_rows *rows);
/** Likewise, but a single row comes before the others. */
void rows_reader_lead(struct rows_reader *r, const struct mill_rows *row);
/** Skips the first extents until at most `bytes_max` bytes remain. Call it before reading. */
void rows_reader_limit(struct rows_reader *r, uint64_t bytes_max);
/** Restarts the reader, which now skips the gaps. @param gaps  in order; borrowed */
void rows_reader_restart(struct rows_reader *r, const struct rows_gap *gaps, uint32_t count);
/** Give some bytes before the first row. @param head  borrowed */
void rows_reader_prepend(struct rows_reader *r, struct slice head);
void rows_reader_close(struct rows_reader *r);
/** A local reader that is closed at the end of its block. */
#define OWNED_ROWS_READER __attribute__((cleanup(rows_reader_close))) struct rows_reader
/**
 * Returns the next bytes of the sequence, at most 256 KiB; rows may be cut anywhere. It cannot read
 * rows that an outlet took.
 * @return 1, 0 at the end, or MILL_EIO
 */
int rows_reader_bytes(struct rows_reader *r, struct slice *bytes, struct error *e);

/* Reads row by row, for framings with sizes. */
struct rows_cursor {
    struct rows_reader *reader;
    struct buffer held; /**< bytes that were read and not yet given */
    size_t at;
};
void rows_cursor_init(struct rows_cursor *c, struct rows_reader *reader);
void rows_cursor_deinit(struct rows_cursor *c);
/** @param key  out: empty unless the framing is ROWS_KEYED; borrowed until the next call
 *  @return 1, 0 at the end, MILL_ECORRUPT or MILL_EIO */
int rows_cursor_next(struct rows_cursor *c, enum rows_framing framing, struct slice *key,
                     struct slice *row, struct error *e);
