/*
 * A file that a source knows: what tells it from others, how far it was read, and how it was when
 * last listed.
 *
 * A file is known by its identity and by its *head*: a hash of its first bytes, taken when it was
 * first read. If a file now has that identity, this decides whether it is the known file:
 *
 *     head equal, not shorter than what was read    FILE_SAME       read on from the offset
 *     head differs                                  FILE_ANOTHER    written anew: a new file
 *     head equal, shorter than what was read        FILE_SMALLER    the user must decide
 *
 * If a file became shorter than its head, the hash cannot be computed again. So the head also has
 * *marks*, small hashes of its first 1, 2, 4, ... bytes, and the largest mark that still fits is
 * compared. If a file became empty, it is probably being written again: the decision waits until it
 * has bytes.
 *
 * Many logs begin with the same lines. So the *tail* is kept too: a hash of the last bytes before
 * the offset. It shows whether a log grew, or was written again and is already longer.
 *
 * A file with another identity may also be the known file: a packed log, or a copy. Then they have
 * the same content, which known_file_compare checks. For a packed file, the unpacked text is
 * compared.
 *
 * Pure. Owner: the file's registry.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "pipeline/format/coding/file_format.h"
#include "pipeline/source/files/file_list.h"

#define FILE_HEAD_BYTES 4096
#define FILE_HEAD_MARKS 12 /* 1, 2, 4, ... 2048 bytes */
#define FILE_TAIL_BYTES 1024

#define FILE_BUFFER_BYTES 4096 /* the buffers of most writers have a multiple of this */

struct file_head {
    uint32_t size; /**< bytes that `hash` covers; 0: the file was never opened, or was empty */
    uint64_t hash;
    uint32_t marks[FILE_HEAD_MARKS]; /**< of the first 1 << i bytes, for all below `size` */
};

/** The first bytes of a packed file's text, up to FILE_HEAD_BYTES. */
struct file_text {
    uint32_t size; /**< 0: not known */
    uint64_t hash;
};

/* Kept in the store. */
#define FILE_NEVER 0x01 /* is not read: it was there before the source, or --skip-file */
#define FILE_PACKED                                                                                \
    0x02 /* its text is not its bytes: it is unpacked, or converted. Offsets count bytes of the    \
            text, sizes those of the file */
#define FILE_MISSED  0x04 /* the last listing did not have it */
#define FILE_RETIRED 0x08 /* written anew, or to be read again: it has another serial now */
#define FILE_ASSUMED                                                                               \
    0x10 /* it has another identity, and only its content says that it is the known                \
            one: --reread reads it from its start */
#define FILE_OBJECT     0x20 /* of S3: its name is a key, and a copy of it is read */
#define FILE_FLAGS_KEPT 0x3f

/** Whether the rest of a file is waited for. Times are elapsed times of listings. */
struct file_wait {
    int64_t found_us;   /**< when the file was first listed in this run */
    int64_t since_us;   /**< since when its rest has not been ready; 0: it is */
    bool is_news;       /**< the last listing has found it, and no earlier run */
    bool is_unfinished; /**< it is new, and its last record may go on */
    bool is_recent;     /**< it has changed lately, so a copy that seems damaged may be stalled */
    bool is_no_text;    /**< it will never be read */
    bool is_over;       /**< max_outage has passed */
    bool is_behind;     /**< it is not read before an earlier file that is not ready */
    bool has_grown;     /**< since the last listing */
    bool was_said;      /**< it was reported that its last line waits */
};

struct known_file {
    uint32_t serial; /**< its place in the order of files, and its partition */
    uint8_t flags;   /**< FILE_... */
    char *name;      /**< owned */
    struct file_identity identity;
    struct file_head head; /**< of its bytes as they are */
    struct file_text text; /**< with FILE_PACKED: the head of the unpacked text */
    uint64_t tail;         /**< hash of the last FILE_TAIL_BYTES before `offset`; 0: not known */
    uint32_t copy_of;      /**< serial + 1 of its original (a copy is not read); 0: not a copy */
    uint64_t offset;       /**< of the first byte that no committed epoch has read */
    uint64_t packed_size;  /**< FILE_PACKED: bytes of the file that were read; `offset` is the same
                                place in the text. 0: find it from the start */
    uint64_t size;         /**< when last listed */
    int64_t mtime_ns;      /**< when last listed */
    int64_t missed_ms;     /**< FILE_MISSED: time of the first listing that did not have it */

    /* Of the running epoch: what the fields above become when it commits. */
    uint64_t next_offset;
    uint64_t next_packed_size;
    uint64_t next_tail;

    /* Not kept. */
    int64_t last_mtime_ns;   /**< mtime_ns of the listing before */
    int64_t opened_mtime_ns; /**< its time when it was last opened; 0: never */
    int64_t changed_us; /**< elapsed time when size and mtime were first seen; 0: not listed yet */
    uint64_t counted;   /**< its share of the backlog's bytes */
    uint64_t compared;  /**< of a copy: how many bytes were found equal to its original */
    uint64_t awaited;   /**< its size when it last stood still within a binary record; 0: never */
    uint64_t emptied;   /**< if the file is empty: the size that it had before */
    uint64_t split_at;  /**< where a line was last reported to count as two */
    uint32_t listed_at; /**< index in the listing that is being taken */
    bool is_listed;     /**< the last listing had it */
    bool is_outside;    /**< the pattern does not match its name any more */
    bool is_still;      /**< it has stood still for long enough: its last line is complete */
    bool is_live;       /**< FILE_PACKED: lines can be read while it grows: it is converted, and
                             not unpacked */
    bool is_stuck;      /**< the rest of it cannot be read now: an unfinished line, or a packed
                             file that does not unpack */
    bool has_open_record; /**< it is stuck because more lines may belong to its last record */
    bool is_blocked;      /**< it cannot be opened; until the next listing */
    bool must_check;      /**< its head must be checked before it is read */
    bool must_compare;    /**< it has changed since it was compared with a file that it may be a
                               copy of */
    bool is_another;      /**< it was another file when it was opened; until the next listing, which
                               may see no change: a clock's ticks are some ms apart */
    bool is_cut;          /**< the last listing found it shorter than what was read of it */
    bool is_dirty;        /**< to be written with the next commit */
    bool was_warned;      /**< it was reported that it cannot be read */
    bool grew_by_buffers; /**< its last growth was a multiple of FILE_BUFFER_BYTES */
    struct file_wait wait;
};

enum file_verdict { FILE_SAME, FILE_ANOTHER, FILE_SMALLER };

/** Take the head of a file that is read for the first time. @param size at most FILE_HEAD_BYTES */
void file_head_take(struct file_head *h, const void *bytes, size_t size);

/**
 * Decides whether a file with the same identity is the known file.
 * @param head  its first min(size, FILE_HEAD_BYTES) bytes
 * @param size  bytes that it has now
 */
enum file_verdict known_file_judge(const struct known_file *f, const void *head, uint64_t size);

/** How many bytes before an offset the tail covers. */
size_t file_tail_size(uint64_t offset);
/** The tail of these bytes; never 0. */
uint64_t file_tail_of(const void *bytes, size_t size);

/** The beginning of a file with another identity. */
struct file_content {
    const void *head; /**< the first bytes of its text, up to FILE_HEAD_BYTES */
    size_t head_size;
    uint64_t size; /**< of its text; of a .gz as its last bytes say: modulo 1 << 32. 0: not known */
    bool is_packed; /**< as FILE_PACKED */
};

enum file_likeness {
    FILE_UNLIKE,
    FILE_SHORTER, /* it may hold some of what was read of the known file, and nothing else */
    FILE_ALIKE,   /* it begins with what was read, as far as its head and size tell */
};

/** Checks whether a file with another identity has the content that was read of the known file. */
enum file_likeness known_file_compare(const struct known_file *f, const struct file_content *c);

/**
 * Continues the known file in another file, which begins with what was read so far.
 * @param packed       the head of its bytes, when it is packed
 * @param packed_size  its size, when it is packed
 */
void known_file_continue(struct known_file *f, const struct file_content *c,
                         const struct file_head *packed, uint64_t packed_size);

/** Take the head of a file that was not opened yet, and for a packed file also the head of its
 * text. */
void known_file_take_head(struct known_file *f, const struct file_content *c,
                          const struct file_head *packed);

/** Whether the file is missing, or is shorter than what was read of it. */
static inline bool known_file_is_lost(const struct known_file *f)
{
    return !f->is_listed || f->is_cut;
}

/**
 * Sets the format that the file's first bytes show. A file that was unpacked or converted before is
 * still read that way. If an older version or script has read the lines of a `live` file as they
 * are, the rest is converted.
 */
void known_file_take_format(struct known_file *f, enum file_kind kind);

/** A copy of the file as it is once the running epoch is committed. It borrows the name. */
struct known_file known_file_as_next(const struct known_file *f);

/** Bytes of the file that were read. */
uint64_t known_file_read(const struct known_file *f);

/** Bytes of the file that an epoch can take now. */
uint64_t known_file_unread(const struct known_file *f);

/** Bytes that were not read, even if they cannot be taken now. */
uint64_t known_file_left(const struct known_file *f);

/** Whether the file has bytes that cannot be taken now, and are worth waiting for. */
bool known_file_is_unready(const struct known_file *f);

/** Whether the file counts, and was read to its end. */
bool known_file_is_done(const struct known_file *f);

/** A list of indices or serials that grows. */
struct file_numbers {
    uint32_t *items;
    uint32_t count;
    uint32_t capacity;
};

void file_numbers_add(struct file_numbers *n, uint32_t number);

/** The files that have something to read, in the order in which they are read, and how much that
 *  is. So the cost of an epoch depends on what it reads, not on how many files are known. Valid
 *  until the next listing. */
struct file_backlog {
    struct file_numbers files; /**< indices of known files, ascending */
    uint32_t from;             /**< the files before this index are read to their ends */
    uint64_t bytes;            /**< that an epoch can take now */
};

void file_backlog_deinit(struct file_backlog *b);

/** Rebuilds the backlog after a listing. */
void file_backlog_fill(struct file_backlog *b, struct known_file *files, uint32_t count);

/** The same if all files that may have something left are in b.files already. */
void file_backlog_sift(struct file_backlog *b, struct known_file *files);

/** True when no file has anything left to read, now or later. */
bool file_backlog_is_empty(struct file_backlog *b, const struct known_file *files);

/** Call this when known_file_unread of a file may have changed. */
void file_backlog_update(struct file_backlog *b, struct known_file *f);
