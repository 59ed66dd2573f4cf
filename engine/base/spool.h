/*
 * A list of byte strings that is written once, and then read in order any number of times. Its end
 * is in memory, and the rest in a spill file. So a short list costs what a buffer costs.
 *
 *     an entry, and a block of entries in the file   size u32, bytes
 *
 * Owner: one thread.
 */
#pragma once

#include "base/bytes.h"
#include "base/spill.h"

struct spool {
    struct buffer end; /**< entries */
    size_t entry_at;   /**< where the last of them begins */
    size_t block_bytes;
    uint64_t count;
    struct spill spill;
    const char *folder; /**< borrowed */
};

void spool_init(struct spool *s, const char *spill_folder);
void spool_deinit(struct spool *s);
void spool_clear(struct spool *s);

/** Begin an entry. @return where the caller appends its bytes, before spool_end */
struct buffer *spool_begin(struct spool *s);
/** @return 0, MILL_ENOSPC, MILL_EIO */
int spool_end(struct spool *s, struct error *e);
/** Add a whole entry. @return as spool_end */
int spool_add(struct spool *s, const void *bytes, size_t size, struct error *e);

/** The spool must not change while it is read. */
struct spool_reader {
    const struct spool *spool;
    struct slice entry; /**< borrowed until the next step; not aligned */
    struct slice rest;  /**< of the block that is read */
    uint64_t offset;    /**< of the next block in the file */
    uint64_t count;     /**< entries that were read */
    char *block;
};

/** @return 1; 0 at the end; MILL_EIO */
int spool_next(struct spool_reader *r, struct error *e);
void spool_reader_close(struct spool_reader *r);
/** A local reader: OWNED_SPOOL_READER r = {.spool = s}; */
#define OWNED_SPOOL_READER __attribute__((cleanup(spool_reader_close))) struct spool_reader
