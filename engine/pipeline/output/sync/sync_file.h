/*
 * A file that a sync writes in pieces. Append to `waiting`, and then call sync_file_put.
 *
 * @thread publishing
 */
#pragma once

#include "base/bytes.h"
#include "base/disk.h"

/** All zero: not open. */
struct sync_file {
    const struct disk *disk;
    char *path;
    struct disk_file file;
    uint64_t size; /**< without `waiting` */
    struct buffer waiting;
};

/** Create the file, or empty it. sync_file_close is needed in any case. @owns takes `path` */
int sync_file_open(struct sync_file *f, const struct disk *disk, char *path, struct error *e);
/** Write what waits, if that is enough for a piece. */
int sync_file_put(struct sync_file *f, struct error *e);
/** Write all that waits. The file is not synced. */
int sync_file_flush(struct sync_file *f, struct error *e);
void sync_file_close(struct sync_file *f);
