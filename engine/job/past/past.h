/*
 * The past of a running job: it takes the record of each batch, takes checkpoints, and drops what
 * is too old or too much. job/epoch/recording.h feeds it. Other processes read it through
 * journal.h, checkpoint.h and blob.h.
 *
 *     past_tend ─► the batch runs ─► past_offer ─► the commit ─► past_confirm ─► past_tend ...
 *                                └─► past_add_committed, if it is not stored ─────┘
 *
 * Nothing here fails. If the past cannot be kept, all of it is dropped, with a warning and a count,
 * and it begins again some time later. Meanwhile records are ignored.
 *
 * The past stays an eighth below keep_max, to allow for growth between two measurements (usage.h).
 * It shrinks before the disk fills up. If a batch or a start still runs out of space, all of the
 * past is dropped before the job waits, unless the full disk is an output's. A script's `keep`
 * takes effect when its first batch is committed, so a reload that fails drops nothing.
 *
 * Owner: the opener of the data directory; data_folder.past points to the past.
 * @thread any: the past has a lock
 */
#pragma once

#include "job/past/batch_record.h"
#include "job/past/checkpoint.h"
#include "job/past/retention.h"
#include "job/past/splice.h"
#include "job/start/data_folder.h"

struct past;

/**
 * Continue the past in the folder if it ends with the store's newest batch; otherwise remove it.
 * Nothing is kept before the first past_tend.
 * @param data  open, on disk; borrowed. Its `past` is set until past_close
 * @param index  of the batch before the next one, if the folder has no past: 0, except in a fork
 */
struct past *past_open(struct data_folder *data, uint64_t index);
/** @param p  may be NULL */
void past_close(struct past *p);

/** The job between two batches. */
struct past_moment {
    struct retention keep;
    int64_t clock_ms;   /**< on the job's steady scale */
    bool is_new_script; /**< the next batch is the first of another script, or of other values */
    /** Append what the job has in memory only. Called if a checkpoint is taken. */
    void (*save)(const void *context, struct buffer *into);
    const void *context;
};

/**
 * Before a batch: take a checkpoint if one is due. Nothing is dropped by `keep` before the batch
 * is committed, because its script may be withdrawn.
 * @return whether the batch is to be recorded. @thread the store's owner
 */
bool past_tend(struct past *p, const struct past_moment *now);

/** In place of past_tend, before a batch that runs nothing: make its record a note. No script need
 *  be running. past_offer and past_confirm follow. */
void past_begin_note(struct past *p, struct past_batch *b);

/**
 * Name a blob in a record.
 * @param b NULL: the blob is the record's script
 * @return false: the blob is not kept; use past_put_blob
 */
bool past_use_blob(struct past *p, struct past_batch *b, uint64_t name);
/**
 * Keep bytes as a blob, and name it in a record.
 * @return the blob's name, which is hash_bytes of the bytes
 */
uint64_t past_put_blob(struct past *p, struct past_batch *b, struct slice bytes);

/** Write the record of a batch that is about to be committed. It gets the next index.
 *  @param input_bytes  that the batch has read */
void past_offer(struct past *p, struct past_batch *b, uint64_t input_bytes);
/**
 * The offered batch is committed: drop what need not be kept. Also call it for a batch that is not
 * recorded.
 */
void past_confirm(struct past *p);
/** Add a batch that has taken effect without a commit. It gets the next index, and may wait in
 *  memory. Otherwise as past_confirm. */
void past_add_committed(struct past *p, struct past_batch *b);
/** Let readers see all batches so far. @return the index of the newest; 0: no past is kept */
uint64_t past_flush(struct past *p);

/**
 * A write has found a disk full: drop the past, unless the past is on another disk.
 * @param p  may be NULL
 */
void past_make_room(struct past *p, const struct error *full);
/** As past_make_room, for a data directory that could not be opened for lack of space. */
void past_make_room_in(const char *data_path, const struct error *full);

struct past_figures {
    bool is_kept;
    uint64_t bytes; /**< that only the past holds, when they were last measured */
    uint32_t checkpoints;
    uint64_t first_batch; /**< the number of the first batch that can run again */
    int64_t span_ms;      /**< from the oldest checkpoint to the newest batch */
    uint64_t drops;       /**< times that the whole past was lost, since the start */
    uint64_t cuts;        /**< checkpoints dropped early for lack of space */
};

/** @param p  may be NULL */
struct past_figures past_figures(struct past *p);
