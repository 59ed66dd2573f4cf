/*
 * What target.c offers to target_remove.c. No other file includes this header.
 */
#pragma once

#include <stdint.h>

struct disk;
struct error;

/** Reads the id in the file STORE of a hidden folder.
 *  @return 0; MILL_ENOENT: no such file; MILL_EREFUSED: the file holds no id; or a disk error */
int target_read_store_file(const struct disk *disk, const char *hidden, uint64_t *id,
                           struct error *e);

/** For disk_list. @return 1 if the name is that of any store's hidden folder; else 0 */
int target_is_hidden_name(void *context, const char *name);

/** @return the epoch of a part file of this store; 0 for any other name */
uint64_t target_own_epoch(const struct target *t, const char *name);
