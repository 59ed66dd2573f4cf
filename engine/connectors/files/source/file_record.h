/*
 * How a source's files are written in the store, in META (big endian):
 *
 *     "f" u16 source              ->  version u8, next serial u32, lost {files u32, bytes u64,
 *                                     uncounted u32, serial end u32}, was polled u8
 *     "f" u16 source u32 serial   ->  version u8, flags u8, device u64, inode u64, birth u64,
 *                                     name, head {size u32, hash u64, marks u32...}, offset u64,
 *                                     packed size u64, size u64, mtime u64, missed u64,
 *                                     tail u64, copy of u32, text {size u32, hash u64}
 *
 * Version 1 of the first one lacks `lost`, and that of the second one ends with `missed`. Both can
 * still be read. The first one sorts directly before the others. A record that no encoder can have
 * written is damage.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/error.h"
#include "pipeline/source/files/known_file.h"
#include "pipeline/state/meta.h"

#define FILE_RECORD_BYTES_MAX 4096

/** What was read, and is in no known file any more. */
struct file_losses {
    uint32_t files;      /**< of which nothing is left */
    uint64_t bytes;      /**< of text, also of files of which a part is left */
    uint32_t uncounted;  /**< files that a release without this count has forgotten, read or not */
    uint32_t serial_end; /**< all these files have smaller serials */
};

/** @param bytes  of what was read of the file; 0 changes nothing */
void file_losses_add(struct file_losses *l, const struct known_file *f, uint64_t bytes);

/** What the store keeps of a source as a whole. */
struct file_source_record {
    uint32_t next_serial; /**< never given to two files */
    bool was_polled;      /**< its folder was listed once */
    struct file_losses lost;
    bool lacks_losses; /**< it was decoded from version 1 */
};

struct store_key file_record_source_key(uint16_t source);
struct store_key file_record_key(uint16_t source, uint32_t serial);
/** Sorts after all keys of a source. */
struct store_key file_record_end_key(uint16_t source);

/** Append a record. `next_offset` and `next_packed_size` are written: what the commit makes true.
 */
void file_record_encode(const struct known_file *f, struct buffer *into);
/**
 * @param f  out: a file that no listing has shown yet. @owns its name: the caller
 * @return 0, or MILL_ECORRUPT with the key in the message
 */
int file_record_decode(struct slice key, struct slice value, struct known_file *f, struct error *e)
    __attribute__((warn_unused_result));

void file_source_record_encode(const struct file_source_record *record, struct buffer *into);
/** @return 0, or MILL_ECORRUPT with the key in the message */
int file_source_record_decode(struct slice key, struct slice value,
                              struct file_source_record *record, struct error *e)
    __attribute__((warn_unused_result));
