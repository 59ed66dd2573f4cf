/*
 * Finds the known files that a listing of some folders concerns, without a walk over all of them.
 *
 * A file has a few keys: its folder; its name; its inode; if it is lost, its time, by which its
 * content may be recognized elsewhere (file_index.h); and if it is a copy, its original. Thousands
 * of deleted files may have had one name or one inode, so those have other keys than listed files.
 * Keys are hashes, so a search may also give other files.
 *
 * Pure. Owner: one file tree. Files are indices into the registry.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "connectors/files/source/file_registry.h"

struct file_lookup {
    struct lookup_entry *entries; /**< by file and kind of key */
    uint32_t *slots;              /**< by a key: an entry + 1; 0: none */
    uint32_t capacity;            /**< files that both have room for; a power of two */
};

void file_lookup_deinit(struct file_lookup *l);

/** Rebuild the lookup from all files. Call it when their indices have changed. */
void file_lookup_fill(struct file_lookup *l, struct file_registry *r);
/** A file is new, or may have changed. */
void file_lookup_update(struct file_lookup *l, struct file_registry *r, uint32_t file);

uint32_t file_lookup_folder_key(const char *folder);
/** The key of the folder that a file or a subfolder is in. */
uint32_t file_lookup_parent_key(const char *path);
uint32_t file_lookup_name_key(const char *name, bool is_listed);
/** Of files that are listed... */
uint32_t file_lookup_inode_key(uint64_t inode);
/** ...and of those that are not. */
uint32_t file_lookup_gone_key(const struct file_identity *id);
/** Of the copies of a file. */
uint32_t file_lookup_copies_key(uint32_t serial);
uint32_t file_lookup_time_key(int64_t mtime_ns);

/** Append up to `max` files that have a key, those that got it last first. */
void file_lookup_find(const struct file_lookup *l, uint32_t key, uint32_t max,
                      struct file_numbers *found);
