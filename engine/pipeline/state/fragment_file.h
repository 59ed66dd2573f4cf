/*
 * The file `fragments` of a store on disk. It has the fragments of one epoch (delta.h), and REDO
 * has only references to them. RocksDB would write each fragment twice, and copy it six times.
 *
 *     a reference:  0xff u8, offset u64, size u64, checksum u64
 *
 * The file is sealed before the commit, and never changes afterwards.
 *
 * @thread one at a time; fragment_file_copy: any
 */
#pragma once

#include "base/bytes.h"
#include "base/error.h"

#define FRAGMENT_FILE_NAME       "fragments"
#define FRAGMENT_REFERENCE_BYTES 25

struct fragment_file;

/** It does not touch the disk. @owns the caller */
struct fragment_file *fragment_file_create(const char *folder);
void fragment_file_destroy(struct fragment_file *f);

/** Append a fragment. The first one after a seal begins a new file.
 *  @param checksum  its hash_bytes. @return as store_write; after an error the file is gone */
int fragment_file_add(struct fragment_file *f, struct slice fragment, uint64_t checksum,
                      char reference[FRAGMENT_REFERENCE_BYTES], struct error *e);
/** Sync what was added. @param f  may be NULL. @return as fragment_file_add */
int fragment_file_seal(struct fragment_file *f, struct error *e);
/** A file that cannot be removed stays until the next start. @param f  may be NULL */
void fragment_file_remove(struct fragment_file *f);

/** If a value of REDO is a reference, replace it with its fragment.
 *  @return 0, MILL_ECORRUPT, MILL_EIO */
int fragment_file_resolve(const struct fragment_file *f, struct buffer *value, struct error *e);

/** Link or copy a sealed file into a copy of the store. @return as store_copy */
int fragment_file_copy(const struct fragment_file *f, const char *folder, struct error *e);
