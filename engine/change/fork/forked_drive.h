/*
 * Drives one batch in a fork. There is no event loop: the thread waits for the workers, and
 * commits.
 *
 * @thread the fork's main thread
 */
#pragma once

#include <semaphore.h>

#include "change/fork/forked_rows.h"
#include "change/fork/forked_story.h"
#include "job/past/journal.h"
#include "pipeline/source/source_past.h"

/** The state of a fork's process. forked.c sets it up. */
struct forked {
    const struct embedded_module *modules;
    struct arena arena;
    struct wire_start start;
    struct wire_reader orders;
    struct forked_out out;
    int64_t flushed_us;

    struct data_folder data;
    struct source_recorded sources;
    struct journal_reader journal;
    uint64_t ran_name;      /* the name of the blob that has `ran` */
    struct past_script ran; /* the script that ran the current batch in the job */
    struct identity_set known;
    struct rebuild_plan *rebuild; /* or NULL */

    struct forked_script *now;
    struct forked_script *next; /* the new script, until its first batch */
    bool is_script_sent;
    bool is_fault_said;
    bool is_split_said;
    struct forked_story story;

    /* Of the running batch. */
    struct driver_callbacks callbacks;
    sem_t wake;
    bool is_over;
    struct error error;

    uint64_t first_number; /* of the span's first batch, once that has begun */
};

/** Return the value for f->callbacks. */
struct driver_callbacks forked_callbacks(struct forked *f);

/** Run f->now's next batch, which commit.recorded has, up to its commit. */
int forked_drive(struct forked *f, struct error *e);
