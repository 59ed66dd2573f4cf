/*
 * What the job itself writes below the folder of a source: its results and its data directory. A
 * source that read them would feed the job with its own rows.
 *
 * The results are known by the store's id in their names (output/files/target.h), so those of an
 * output that the script no longer has count too.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/stat.h>

#define OWN_NAME_BYTES 24

/** All zero: the job has no files. */
struct own_files {
    char hidden[OWN_NAME_BYTES]; /**< the name of the hidden folder of its outputs */
    char part[OWN_NAME_BYTES];   /**< how the names of its parts begin */
    dev_t device;                /**< of the data directory */
    ino_t inode;
};

/** @param spill  a folder in the data directory; may be NULL */
struct own_files own_files_of(uint64_t store_id, const char *spill);

/** Whether a folder is the data directory, or that of an output. */
bool own_files_have_folder(const struct own_files *own, const char *path);
/** Whether a file is a part of an output. */
bool own_files_have_part(const struct own_files *own, const char *path);
