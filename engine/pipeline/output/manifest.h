/*
 * Manifests: what an output prepared for an epoch, as the epoch's batch holds it. A manifest says
 * all that publishing needs: the rows, or the file with them, and where they go. So rows still go
 * out when the script that made them is gone or has changed. The manifest's kind decides how it is
 * published (struct manifest_ops in output/output.h).
 *
 * For a remote target (output/remote.h), `folder` is the target, `name` holds the output's
 * settings, and `part` its format.
 *
 * A manifest stays in OUTBOX until a commit notes that it was published.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/disk.h"
#include "base/error.h"
#include "base/limits.h"
#include "pipeline/output/extent_file.h"

#define MANIFEST_BYTES_MAX ((size_t)(2 * LIMIT_INLINE_ROWS_BYTES))

struct manifest {
    uint8_t kind;    /**< manifest_ops.number */
    uint16_t output; /**< its number in the store */
    uint64_t epoch;
    uint64_t id; /**< of the epoch: output/batch_ids.h */
    int64_t time_ms;
    int64_t machine_ms; /**< when the epoch began; 0: at time_ms. Read it with manifest_began_ms */
    bool is_keyed;      /**< rows are pairs */
    uint64_t first_row; /**< its first row's number in the whole output, from 1; 0: not counted */
    uint64_t row_count;
    uint64_t byte_count;   /**< of the rows, in the file or inline */
    uint64_t checksum;     /**< XXH3 of the rows, or of the index of their extents */
    uint32_t extent_count; /**< 0: the file has the rows in order; else see output/extent_file.h */
    struct slice rows;     /**< inline, when `file` is empty */
    struct slice file;     /**< the file with the rows, in outbox/ or in the output's folder */
    struct slice folder;   /**< for files, the folder that contains `name` */
    struct slice name;     /**< the final name of the file, or of a new folder */
    struct slice part;     /**< the file's name in the new folder; else empty */
    struct slice label;    /**< of the output, for messages */
    /** Which rows are still to be sent, in the kind's own form (output/round.h). Empty: all. */
    struct slice left;
    uint64_t settled_count; /**< rows that are not among them */
};

static inline int64_t manifest_began_ms(const struct manifest *m)
{
    return m->machine_ms != 0 ? m->machine_ms : m->time_ms;
}

int manifest_encode(const struct manifest *m, struct buffer *into)
    __attribute__((warn_unused_result));
/**
 * Accepts unknown kinds: to read a manifest of the store, use manifest_read (output/output.h).
 * @param m out: its slices are borrowed from bytes.
 * @return 0, or MILL_ECORRUPT
 */
int manifest_decode(struct slice bytes, struct manifest *m, struct error *e)
    __attribute__((warn_unused_result));

static inline struct extent_index manifest_index(const struct manifest *m)
{
    return (struct extent_index){m->byte_count, m->extent_count, m->checksum};
}

typedef int (*manifest_rows_fn)(void *context, struct slice bytes, struct error *e);

/** Passes all bytes of a file to `fn`. @return 0, a disk error, or what fn returned */
int file_pieces_each(const struct disk *disk, const char *path, manifest_rows_fn fn, void *context,
                     struct error *e);
/** Computes the XXH3 of a file. @return 0, or a disk error */
int file_checksum(const struct disk *disk, const char *path, uint64_t *sum, struct error *e);

/** Passes all bytes of the rows to `fn`, in chunks. @param path  the file, or NULL: inline
 *  @return 0, a disk error, or what fn returned; for a file of extents also MILL_ECORRUPT */
int manifest_rows_each(const struct disk *disk, const struct manifest *m, const char *path,
                       manifest_rows_fn fn, void *context, struct error *e);

/** Compares the rows with their checksum. @return 0, MILL_ECORRUPT, or a disk error */
int manifest_rows_check(const struct disk *disk, const struct manifest *m, const char *path,
                        struct error *e);
