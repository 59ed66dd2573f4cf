/*
 * The objects of recorded batches (source/past_kind.h). A fork fetches each again, and passes the
 * copy to the finder of files. Any version will do that begins with the bytes that the job had.
 *
 *     details   string key, u64 version, size, time, checksum; then those of a file
 */
#pragma once

#include "connectors/files/source/again/file_past.h"
#include "connectors/s3/object_copy.h"

struct object_finder {
    struct source_finder base;
    struct s3 *client;
    struct object_copy copy;  /**< of the object whose blocks come now; no path: none */
    struct file_finder files; /**< knows only that copy */
    uint64_t partition;       /**< of the last object that was found... */
    bool was_found;           /**< ...if there is one */
};

void object_past_describe(const struct known_file *known, const struct source_block *block,
                          const struct source_done *done, struct buffer *details);

/** As for files (files/source/again/file_earlier.h). */
extern const struct source_earlier_ops object_earlier_ops;

/* As in source_past_ops. */
int object_past_open(struct source_finder *f, const struct source_options *o, struct error *e);
void object_past_close(struct source_finder *f);
int object_past_find(struct source_finder *base, const struct recorded_block *b, struct error *e);
int object_past_take(struct source_finder *base, const struct recorded_block *b,
                     struct source_block *block, struct error *e);
uint64_t object_past_find_line(struct source_finder *base, const struct reason_location *at,
                               uint64_t bytes_max);
