/*
 * Readers: the worker's half of a source. A reader gives a block's records in *pieces*: text,
 * msgpack values, or messages.
 *
 *     begin(block) ─► next* ─► done
 *
 * Each worker has one reader for each kind, made when it gets the first block of that kind. A
 * reader is kept from block to block, so that a steady job allocates nothing. The coordinator has a
 * reader where it counts lines (struct line_limit).
 *
 * Owner: one worker. @thread the owner's
 */
#pragma once

#include <stdatomic.h>

#include "pipeline/data/messages.h"
#include "pipeline/source/source.h"

#define SOURCE_SAMPLE_BYTES ((size_t)32 * 1024)

struct record_scan;
struct request_list;

struct source_piece {
    struct slice text;    /**< whole lines with their line ends, the last one of a file perhaps
                               without; or records of a stream. Borrowed until the next call */
    uint32_t value_count; /**< not 0: text is so many msgpack values. They are numbered from the
                               start of the block, through all its pieces */
    uint64_t offset;      /**< of text in the partition */
    size_t padding;       /**< bytes after text that may be read, of any content */
    const char *fault;    /**< why text is not a record but a dead letter; else NULL */
    /** Not NULL: the piece consists of these messages, and its offset only orders the pieces of a
     * block. */
    const struct messages *messages;
    /** Of messages that are joined lines: those that do not match record_begins, by index. `text`
     *  is a sample then: the lines of the last records, at most SOURCE_SAMPLE_BYTES. */
    const uint32_t *strays;
    uint32_t stray_count;

    bool is_stream;   /**< line ends do not separate its records */
    size_t own;       /**< of a stream: records that begin in these bytes belong to the block */
    bool is_whole;    /**< of a stream: its last record ends with text, or is too long */
    bool is_cut_off;  /**< with is_whole: it is too long, and more text may follow */
    bool starts_anew; /**< a test's batch: treated like the start of a new file */

    /* Of a stream, the caller sets this for the next call: */
    size_t used;    /**< bytes of text that were whole records. 0: the piece comes again, longer */
    bool is_broken; /**< no more records can be found: the rest counts as read */
    const struct record_scan *too_long; /**< as in struct decoder */
};

/**
 * Takes the next frame of a stream's piece, from piece->used on.
 * @param fault  out: NULL; or why the rest of the piece is a dead letter, which `payload` begins
 * @return false: the piece has no more frames
 */
bool source_piece_next_frame(struct source_piece *piece, const struct framing *f,
                             struct slice *payload, const char **fault);

struct decoder;
struct source_reader;

struct source_reader_ops {
    size_t size;         /**< of its struct, whose first member is a struct source_reader */
    bool counts_batches; /**< offsets of its blocks are numbers of batches */
    /** Sets the fields that must not be zero. May be NULL. */
    void (*init)(struct source_reader *r);
    /** Frees what the reader owns. May be NULL. */
    void (*deinit)(struct source_reader *r);
    void (*begin)(struct source_reader *r, const struct source_block *block);
    /**
     * @param piece in and out: the previous piece; all zero before the first piece
     * @return 1; 0: the block is finished; MILL_EREFUSED: its file is shorter than planned, or
     *         cannot be read like this (the message names it, and says what decides);
     *         MILL_ECORRUPT, MILL_EIO, MILL_ESTOPPED
     */
    int (*next)(struct source_reader *r, struct source_piece *piece, struct error *e);
    /** Called when the block is finished, or given up. */
    struct source_done (*done)(struct source_reader *r);

    /** Between begin and next: the first bytes of the partition, up to `size`, for decoders that
     *  take names from there. Borrowed until the next call. NULL: no partition has a header */
    int (*head)(struct source_reader *r, size_t size, struct slice *head, struct error *e);
    /** While a piece is read: returns the number of the file's line at an offset of the piece, from
     *  1; 0: unknown. This may read all of the file before the piece. NULL: the source has no
     *  files. */
    uint64_t (*line)(struct source_reader *r, uint64_t offset);
    /**
     * While a piece is read: gets up to `size` bytes of the file's text, at most
     * LIMIT_HEADER_BYTES, from any offset. Borrowed until the next call.
     * @return 0, MILL_EIO, MILL_ESTOPPED
     */
    int (*text_at)(struct source_reader *r, uint64_t offset, size_t size, struct slice *text,
                   struct error *e);
    /** While a piece is read: returns when the file was last written, in ms since 1970; 0: it is
     * not known */
    int64_t (*written_ms)(struct source_reader *r);
    /** While a piece is read: returns the number of the connection that sent what is at an offset.
     * NULL: the source has no connections. */
    uint64_t (*client)(struct source_reader *r, uint64_t offset);
    /** While a piece is read: returns the request that brought the bytes at an offset (requests.h),
     * or an empty slice if it was not kept. Borrowed as the piece is. NULL: the source has no
     * requests. */
    struct slice (*request)(struct source_reader *r, uint64_t offset);
    /** Before the first piece: gets the last later header before the block, as the decoder finds
     * it (decoder.h). Empty if no such header has come. May be NULL. */
    int (*later_header)(struct source_reader *r, struct decoder *d, struct slice *line,
                        struct error *e);
    /** After the last piece: that header still counts, which saves a search of the block. May be
     * NULL. */
    void (*keep_header)(struct source_reader *r);
};

/** First member of every reader. */
struct source_reader {
    const struct source_reader_ops *ops;
    struct source_reader *next; /**< in its owner's list */
    /** Borrowed. While the value is not 0, slow calls end with MILL_ESTOPPED. May be NULL. */
    const atomic_int *is_unwanted;
};

extern const struct source_reader_ops file_reader;
extern const struct source_reader_ops queue_reader;
extern const struct source_reader_ops receiver_reader;

/** What queue_reader reads: the `input` of a batch's block. */
struct queue_batch {
    struct slice bytes;
    bool is_text;                        /**< lines; else a msgpack array */
    bool is_stream;                      /**< of text: line ends do not separate its records */
    const struct request_list *requests; /**< the requests that brought its lines; or NULL */
};

/** Returns the reader of a kind from its owner's list, and creates the reader if it is missing. */
struct source_reader *source_reader_get(struct source_reader **list,
                                        const struct source_reader_ops *ops,
                                        const atomic_int *is_unwanted);
void source_readers_destroy(struct source_reader *list);

/** This many bytes of a line that is too long go into its dead letter. */
#define SOURCE_TOO_LONG_BYTES 4096
/**
 * Writes the reason for the dead letter of a line that is too long.
 * @param line_size without line end
 */
void source_explain_too_long(char *text, size_t size, uint64_t line_size);

/**
 * How many lines an epoch takes of a source at most: max_records_per_batch.
 *
 * Before a block is handed out, its lines are counted by the same kind of reader that the worker
 * uses. So both agree on what a line is, also if it is unfinished or too long. The block ends after
 * the last line that the epoch may take, and so does the plan. Such a block is read twice, the
 * second time from the page cache.
 *
 *     block      ├──────────────┬────────────────────┤
 *                1st line  ...  ▲ the first line that the epoch may not take
 *
 * Owner: one source. @thread coordinator only
 */
struct line_limit {
    uint64_t max;                 /**< lines of an epoch; 0: no limit */
    uint64_t left;                /**< lines that the running epoch may still take */
    struct source_reader *reader; /**< NULL until something is counted */
};

void line_limit_init(struct line_limit *l, uint64_t max);
void line_limit_deinit(struct line_limit *l);

/** Begin an epoch. */
void line_limit_begin(struct line_limit *l);

/** Whether the epoch has all the lines that it may take. */
bool line_limit_is_reached(const struct line_limit *l);

/**
 * Count the lines that begin in a block, and end it before the first line that the epoch may not
 * take. Call this only while there is a limit that is not reached.
 * @param block  of text that can be cut; out: its end
 * @return 0, or the error of reading (nothing is counted)
 */
int line_limit_cut(struct line_limit *l, struct source_block *block, struct error *e);

/** Call this after taking a block that cannot be cut: the epoch may take no more lines. */
void line_limit_use_up(struct line_limit *l);
