/*
 * How the store has the expiring entries of a shard (expiring.h).
 *
 *     note        STATE  operator, 0x7d00 + shard  ->  struct expiring_note. It is there as long as
 *                        the shard has a slice
 *     directory   STATE  the same, the last time of a slice u64, its first block u64
 *                        ->  part u64, first time u64, bytes u32, surplus u32, blocks u16; for each
 *                        block its entries u16; for each block its least and greatest key group,
 * u16 each; for each entry its hash u32 block       PARTS  operator, part u64, the shard's first
 * group, 0xff, number u64
 *                        ->  0 and the entries, or 1 and a zstd frame of them
 *     entry              time u64, size of the key u16, size of the value u16, key, value. Without
 *                        a value it removes its key
 *
 * The blocks of a shard are numbered from 1 in the order of writing, so the entry with the largest
 * number is a key's newest. No encoded key begins with 0xff, so a block is no part of a key.
 *
 * @thread any
 */
#pragma once

#include "base/hash.h"
#include "pipeline/state/keys.h"
#include "pipeline/state/value_codec.h"

#define EXPIRING_ENTRY_BYTES_MAX (60 * KIB) /**< of a key and its value */
#define EXPIRING_BLOCK_BYTES_MAX (128 * KIB)
#define EXPIRING_BLOCK_KEY_BYTES (PART_KEY_HEADER_BYTES + 9)

struct expiring_place {
    struct store *store;
    uint16_t operator_number;
    uint32_t shard;
};

/** All zero: the shard has no slice. */
struct expiring_note {
    uint64_t last_block; /**< the number of the newest */
    uint64_t closed_ms;  /**< entries before this time are gone, though a slice may have them */
    uint64_t last_ms;    /**< no entry is later */
    uint64_t spread_ms;  /**< the times of a slice are no further apart */
    uint64_t life_ms;    /**< as the latest epoch had it: struct expiring_time */
    uint64_t entries;    /**< of all slices, like the next three; also those that are gone */
    uint64_t surplus;    /**< as in a directory */
    uint64_t blocks;
    uint64_t bytes;   /**< before they are packed */
    uint64_t history; /**< a hash of all directories that were written and removed */
};

/** @return 0, MILL_ECORRUPT, MILL_EIO */
int expiring_note_read(const struct expiring_place *p, struct expiring_note *n, struct error *e);
/** Put the note, or remove it if it has no blocks. */
void expiring_note_write(const struct expiring_place *p, const struct expiring_note *n,
                         struct store_batch *batch);

struct expiring_block {
    uint64_t part; /**< state/parts.h */
    uint64_t number;
};

struct slice expiring_block_key(const struct expiring_place *p, struct expiring_block block,
                                char into[EXPIRING_BLOCK_KEY_BYTES]);
/** Whether a key of PARTS is that of a block. */
bool expiring_is_block_key(struct slice key);

#define EXPIRING_GROUPS_BYTES (2 * sizeof(uint16_t))

/** Describes a slice. The bytes are borrowed. */
struct expiring_directory {
    struct expiring_block first; /**< the others have the next numbers */
    uint64_t first_ms;
    uint64_t last_ms;
    uint32_t bytes;
    uint32_t surplus;    /**< its removals, and the earlier entries that it hides */
    struct slice counts; /**< u16 for each block */
    struct slice hashes; /**< u32 for each entry */
    struct slice
        groups; /**< EXPIRING_GROUPS_BYTES for each block; expiring_directory_take leaves it */
};

/** The bits of a key's hash that have no part in its key group. */
static inline uint32_t expiring_bits(uint64_t hash)
{
    return (uint32_t)(hash >> 32);
}

static inline uint32_t expiring_hash(struct slice key)
{
    return expiring_bits(hash_key(key.data, key.size));
}

static inline uint32_t expiring_block_count(const struct expiring_directory *d)
{
    return (uint32_t)(d->counts.size / sizeof(uint16_t));
}

/** Take the first block off a directory.
 *  @param hashes  out: those of its entries. @return false: none is left */
bool expiring_directory_take(struct expiring_directory *d, struct expiring_block *block,
                             struct slice *hashes);
/** Put a directory, and count its slice in the note. */
void expiring_directory_put(const struct expiring_place *p, const struct expiring_directory *d,
                            struct expiring_note *n, struct store_batch *batch);
/** Remove a directory and its blocks, also from the note. */
void expiring_directory_remove(const struct expiring_place *p, const struct expiring_directory *d,
                               struct expiring_note *n, struct store_batch *batch);
/** Walk over the directories whose last time is in [from_ms, to_ms), by that time.
 *  @owns the caller, until store_iterate_end */
struct store_iterator *expiring_directories(const struct expiring_place *p, uint64_t from_ms,
                                            uint64_t to_ms);
/** @return 1, 0 at the end, MILL_ECORRUPT, MILL_EIO */
int expiring_directory_next(struct store_iterator *i, struct expiring_directory *d,
                            struct error *e);

/** The bytes are borrowed. */
struct expiring_entry {
    struct slice key;   /**< encoded */
    struct slice value; /**< empty: the key is removed */
    uint64_t time_ms;
};

#define EXPIRING_ENTRY_HEAD_BYTES 12

/** The buffer must have room. */
void expiring_entry_add(struct buffer *entries, const struct expiring_entry *entry);

/** Take the first entry off those of a block. @return false: no whole entry is left */
static inline bool expiring_entry_take(struct slice *entries, struct expiring_entry *entry)
{
    if (entries->size < EXPIRING_ENTRY_HEAD_BYTES) {
        return false;
    }
    size_t key_size = bytes_get_u16(entries->data + sizeof(uint64_t));
    size_t value_size = bytes_get_u16(entries->data + sizeof(uint64_t) + sizeof(uint16_t));
    size_t size = EXPIRING_ENTRY_HEAD_BYTES + key_size + value_size;
    if (key_size == 0 || size > entries->size) {
        return false;
    }
    const char *key = entries->data + EXPIRING_ENTRY_HEAD_BYTES;
    *entry = (struct expiring_entry){
        {key, key_size}, {key + key_size, value_size}, bytes_get_u64(entries->data)};
    *entries = (struct slice){entries->data + size, entries->size - size};
    return true;
}

/** The first byte of a block. */
enum { EXPIRING_BLOCK_PLAIN, EXPIRING_BLOCK_PACKED };

/** @param entries  out: borrowed from the block, or from the codec. @return 0, MILL_ECORRUPT */
int expiring_block_read(struct value_codec *c, struct slice block, struct slice *entries,
                        struct error *e);

/** @return MILL_ECORRUPT */
int expiring_damaged(struct error *e);
