/*
 * A record of a receiver log: bytes from one connection.
 *
 *     u64 checksum  u32 size  u8 kind  u8 flags  u16 note_size  u64 connection  u64 text
 *     u64 line_size  then `size` bytes, and `note_size` more
 *
 * The note is not part of the text. It is in the record, so it survives a crash if and only if the
 * lines do. The note is the request that brought the lines (source/requests.h), or a bookmark
 * (receiver_log.h).
 *
 * The *text* of a log is the bytes of its lines, whole, broken and too long, one after the other.
 * Readers, epochs and messages use positions in the text as offsets. The checksum covers all that
 * follows it. It also depends on the log and on the record's place in it, so a client cannot forge
 * a record with the bytes that it sends.
 *
 * Pure.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/disk.h"
#include "base/error.h"
#include "base/limits.h"

enum received_kind {
    RECEIVED_LINES = 1, /**< whole lines, each with its line end */
    RECEIVED_BROKEN,    /**< a line that was cut off by the end of its connection: a dead letter */
    RECEIVED_CROWDED,   /**< the beginning of a line for which there was no room: a dead letter */
    RECEIVED_TOO_LONG,  /**< the beginning of a line longer than a record may be: a dead letter */
    RECEIVED_PARTIAL,   /**< bytes of an unfinished line; not part of the text */
    RECEIVED_MESSAGES,  /**< zero or more whole messages (received_message.h) */
};

#define RECEIVED_HEADER_BYTES   40
#define RECEIVED_BYTES_MAX      ((size_t)LIMIT_RECORD_BYTES_MAX + 2) /* a line with its end */
#define RECEIVED_NOTE_BYTES_MAX ((size_t)UINT16_MAX)
#define RECEIVED_TOO_LONG_BYTES 4096 /* what is kept of a line that is too long */

struct received_record {
    enum received_kind kind;
    bool restarts; /**< for RECEIVED_PARTIAL: the record begins a line instead of continuing it */
    uint64_t connection; /**< its number; unique as long as the engine runs */
    uint64_t text;       /**< where its bytes stand in the text */
    uint64_t line_size;  /**< of RECEIVED_TOO_LONG: bytes of the line, without line end */
    uint32_t size;
    struct slice note; /**< borrowed; may be empty. Decoding a header gives only its size */
    bool is_bookmark;  /**< the note is a bookmark, not a request */
    bool continues;    /**< its transaction goes on in the next record (receiver_log.h) */
};

/** Bytes of the text that are in a record. */
static inline uint64_t received_text_bytes(const struct received_record *r)
{
    return r->kind == RECEIVED_PARTIAL ? 0 : r->size;
}

/** @param seed  of the log and the place: received_seed()  @param bytes  followed by the note */
void received_record_encode(const struct received_record *r, uint64_t seed, const void *bytes,
                            char head[RECEIVED_HEADER_BYTES]);
/**
 * Read the fields, as the walk and tests do. Checks only the fields that a reader relies on.
 * @return false: the bytes are not a header
 */
bool received_record_decode(const char head[RECEIVED_HEADER_BYTES], struct received_record *r);
/** Whether the checksum fits the header, the bytes and the place: for the walk and tests. */
bool received_record_is_whole(const char head[RECEIVED_HEADER_BYTES], const void *bytes,
                              size_t size, uint64_t seed);

/** @param key  of the log  @param at  the record's place in it */
static inline uint64_t received_seed(uint64_t key, uint64_t at)
{
    return key ^ (at * 0x9e3779b97f4a7c15u);
}

/** Reads the records of one file of a log, and checks each record. Owner: the caller. The window is
 *  kept from file to file. */
struct received_walk {
    const struct disk *disk;
    struct disk_file *file; /**< borrowed */
    uint64_t key;           /**< of the checksums */
    uint64_t start;         /**< where in the log the file begins */
    uint64_t at;            /**< where the next record begins */
    uint64_t limit;         /**< nothing from here on is read */

    struct buffer window; /**< bytes from window_at on */
    uint64_t window_at;
};

void received_walk_init(struct received_walk *w);
void received_walk_deinit(struct received_walk *w);

/** Begin at a record, with an empty window. */
void received_walk_begin(struct received_walk *w, struct disk_file *file, uint64_t start,
                         uint64_t at, uint64_t limit);

/**
 * Reads the next record and moves `at` past it. Without a record, `at` stays.
 * @param bytes  without the note; both are borrowed until the next call
 * @return 1; 0 at the limit, or where the file ends; MILL_ENOENT: the file's end or the limit falls
 *         within a record; MILL_ECORRUPT: the bytes are not a record; MILL_EIO
 */
int received_walk_next(struct received_walk *w, struct received_record *record, struct slice *bytes,
                       struct error *e);
