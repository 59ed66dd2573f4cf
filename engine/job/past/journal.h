/*
 * The journal: the records of batches, in files past/batches/<index of the first>.log.
 *
 *     frame:  is committed u8, size u32, checksum u64, one or more records (batch_record.h)
 *
 * A stored batch has a frame of its own. It is written before the batch's commit, and its first
 * byte is set after that, so readers in other processes see only what is committed. Batches that
 * are not stored wait in memory, and share a frame. A file is synced when the next one begins.
 *
 * A reader or a writer belongs to one thread at a time.
 *
 * The journal is not in the store: other processes could not follow it there, every checkpoint
 * would copy it, and batches that are not stored would need a write each.
 *
 * An idle batch has a record too: its time can make partitions idle, and another script might emit
 * rows in it.
 */
#pragma once

#include "job/past/batch_record.h"
#include "job/past/folder.h"

/** Reads the journal. The job may add and drop records meanwhile. */
struct journal_reader {
    char *data_path;
    int fd;          /**< -1: no file is open */
    uint64_t file;   /**< the index of its first batch */
    uint64_t offset; /**< of the next frame */
    uint64_t next;   /**< the index that journal_next gives */
    struct buffer frame;
    struct reader rest;      /**< of the frame */
    struct past_batch batch; /**< the last record that was decoded */
};

/** @param data_path  the data directory  @param first  the index of the first batch to read */
void journal_reader_open(struct journal_reader *r, const char *data_path, uint64_t first);
void journal_reader_close(struct journal_reader *r);
#define OWNED_JOURNAL __attribute__((cleanup(journal_reader_close))) struct journal_reader
/**
 * @param batch  out: borrowed until the next call
 * @return 1; 0: no more is committed, but a later call may find more; MILL_ENOENT: the job has
 *         dropped the batch; MILL_ECORRUPT, MILL_EIO
 */
int journal_next(struct journal_reader *r, const struct past_batch **batch, struct error *e);

/**
 * Read the newest committed record.
 * @param batch  initialised
 * @return 1; 0: there is no record; as journal_next
 */
int journal_last(const char *data_path, struct past_batch *batch, struct error *e);

/* --- writing: for past.c --- */

struct journal_writer {
    const char *data_path;     /**< borrowed */
    int fd;                    /**< -1: the next frame begins a file */
    uint64_t first;            /**< the index of the open file's first batch */
    uint64_t size;             /**< of the file's committed frames */
    uint64_t open_size;        /**< of the frame after them, which waits for its commit; or 0 */
    struct buffer frame;       /**< the batches that wait in memory */
    uint64_t frame_first;      /**< the index of the first batch in `frame` */
    struct past_batch before;  /**< the last batch in `frame` */
    struct past_numbers blobs; /**< that the file's records name */
    uint64_t written;          /**< bytes, since past.c last reset this count */
};

/** Add the blobs that a batch names to a list. */
void journal_add_blobs(struct past_numbers *blobs, const struct past_batch *b);

/** Tells whether the store has committed this batch. */
typedef bool (*journal_judge_fn)(void *context, const struct past_batch *batch);

void journal_writer_init(struct journal_writer *w, const char *data_path);
/** The batches that wait in memory are lost. */
void journal_writer_deinit(struct journal_writer *w);
/**
 * At a start: go on with the newest file. Its end is cut off unless it is committed.
 * @param judge  NULL: every batch is committed
 * @param last  out: the newest record  @return 1; 0: there is no record; an error
 */
int journal_recover(struct journal_writer *w, journal_judge_fn judge, void *context,
                    struct past_batch *last, struct error *e);
/** Add a batch that has taken effect. It is written when enough batches wait. */
int journal_add(struct journal_writer *w, const struct past_batch *b, struct error *e);
/**
 * Write a batch that is about to be committed. It replaces an offered batch that was not committed.
 */
int journal_offer(struct journal_writer *w, const struct past_batch *b, struct error *e);
int journal_confirm(struct journal_writer *w, struct error *e);
/** Write the batches that wait in memory. */
int journal_flush(struct journal_writer *w, struct error *e);
/** End the file: the next batch begins another. */
int journal_roll(struct journal_writer *w, struct error *e);
/** Remove the files that have no batch after `index`, and the blobs that only they name.
 *  @param kept  a blob that stays in any case */
int journal_drop(struct journal_writer *w, uint64_t index, uint64_t kept, struct error *e);
/**
 * Remove the records after `index`. No writer is open; other links to the files keep all records.
 */
int journal_cut(const char *data_path, uint64_t index, struct error *e);
