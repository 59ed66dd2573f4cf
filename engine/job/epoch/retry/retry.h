/*
 * A retry: an epoch whose input is dead letters (pipeline/script/letters/feed.h). It reads no
 * source, and leaves the watermarks where they are. Its commit notes which letters it has taken
 * (job/start/letter_files.h), and its record in the past has their text, so that a fork repeats it.
 *
 *     PAST_RETRY   the blob of the text, u64
 *
 * In the text, a line "#17" comes before the letters of the file of batch 17.
 *
 * A fork with another script may have processed a record that the job rejected. So if the fork has
 * run the batch that a letter comes from, it takes the letter only if it has itself written a
 * letter for the same record and operator. The fork's own letter is then used up.
 *
 * A fork cannot skip retries. If a record failed because of a side table or a server, the results
 * would then differ even with the same script.
 *
 * Owner: struct commit.
 */
#pragma once

#include "job/past/batch_record.h"
#include "job/start/job.h"
#include "pipeline/script/letters/feed.h"

#define RETRY_TEXT_BYTES_MAX ((size_t)64 * MIB)

/** A dead letter of a fork. */
struct retry_letter {
    uint64_t batch;
    uint64_t line_hash;
};

struct retry {
    bool is_on;         /**< the next or the running epoch is a retry */
    bool is_check;      /**< the epoch is dropped instead of being prepared */
    bool is_posted;     /**< this run of the epoch has its letters */
    bool is_checked;    /**< the check has come to its end */
    struct error error; /**< why the epoch was given up; code 0: it was not */
    struct buffer text;
    struct buffer note; /**< which letters were taken from which files */
    struct feed feed;

    /* In a fork with another script. */
    uint64_t first_batch; /**< the job's first batch that the fork has run; or 0 */
    struct retry_own *own;
    struct buffer used; /**< struct retry_letter: letters that the last epoch took */
};

void retry_open(struct retry *r);
void retry_close(struct retry *r);

/** Add the running epoch's letters to its record. */
void retry_record(const struct retry *r, struct job *job, struct past_batch *b);
/** Add the note to the running epoch's batch. */
void retry_commit_into(const struct retry *r, struct store_batch *batch);

/**
 * In a fork, before each epoch: make the epoch a retry if the recorded batch was a retry.
 * @param blobs  a data directory  @return 0, MILL_ENOENT, MILL_ECORRUPT, MILL_EIO
 */
int retry_take_recorded(struct retry *r, const struct job *job, const struct past_batch *b,
                        const char *blobs, struct error *e);
/** In a fork that opens its script again, as the job was started again: go on from `before`. */
void retry_take_over(struct retry *r, const struct job *job, struct retry *before);
/**
 * In a fork: note the dead letters that the committed epoch has written.
 * @param lines whole lines
 */
void retry_note_own(struct retry *r, const struct job *job, uint64_t batch, struct slice lines);
