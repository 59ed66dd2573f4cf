/*
 * The folder past/ of a data directory:
 *
 *     batches/<index>.log     the journal (journal.h); <index>.blobs lists the blobs that it names
 *     checkpoints/<index>/    the store after that batch (checkpoint.h)
 *     blobs/<hash>            scripts, versions of side tables and the like (blob.h)
 *     received/<source>/      files of a receiver's log that batches have read. While the folder
 *                             received/ is there, they are moved into it, and not removed
 *     recent                  the latest records (runtime/run/recent_file.h)
 *     forks/<name>/           the files of a command; removed when no process holds its lock
 *
 * Indexes and hashes in names have 16 hex digits. @thread any
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/error.h"

/** Ascending, each once. All zero: empty. */
struct past_numbers {
    uint64_t *items;
    uint32_t count;
    uint32_t capacity;
};

void past_numbers_add(struct past_numbers *list, uint64_t number);
bool past_numbers_has(const struct past_numbers *list, uint64_t number);
void past_numbers_clear(struct past_numbers *list);
#define OWNED_NUMBERS __attribute__((cleanup(past_numbers_clear))) struct past_numbers

/** <data_path>/past/<subfolder>/<number><ending>. @owns the caller */
char *past_path(const char *data_path, const char *subfolder, uint64_t number, const char *ending);
/**
 * Add the numbers in the file names that past_path makes. A missing folder counts as empty.
 * @return 0, MILL_EIO
 */
int past_list(const char *data_path, const char *subfolder, const char *ending,
              struct past_numbers *list, struct error *e);
/** Write a file that is whole or absent after a kill. It is not synced. */
int past_write_file(const char *path, const void *bytes, size_t size, struct error *e);
/** As past_write_file, but only the file's owner may read it. */
int past_write_private_file(const char *path, const void *bytes, size_t size, struct error *e);

/** Remove all but forks/. */
int past_remove(const char *data_path, struct error *e);

/** A command's own folder in past/forks. */
struct past_fork_folder {
    char *path;
    int lock; /**< children that inherit it hold the folder too; it is closed on exec */
};

/** Create and lock an empty folder. @return 0, MILL_ENOSPC, MILL_EIO */
int past_fork_folder_open(struct past_fork_folder *f, const char *data_path, struct error *e);
/** Remove the folder, if it still exists. */
void past_fork_folder_close(struct past_fork_folder *f);
/** Remove the folders in past/forks that no process has locked. */
void past_fork_folders_sweep(const char *data_path);
