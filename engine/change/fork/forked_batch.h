/*
 * Runs recorded batches in a fork, one at a time, and changes the script where the journal or the
 * parent's request asks for it.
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
    bool gives_way; /* the priority is lowered already, or no job runs */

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
    struct forked_story story;

    /* Of the running batch. */
    struct driver_callbacks callbacks;
    sem_t wake;
    bool is_over;
    struct error error;
};

/** Return the value for f->callbacks. */
struct driver_callbacks forked_callbacks(struct forked *f);

/**
 * Load the script of f->start.request into f->next. Call it before the first batch, so that the
 * user hears of a mistake in the script without waiting for the batches before the span.
 */
int forked_load_new_script(struct forked *f, struct error *e);

/** Run the journal's next record, which is a batch, an edit or a note, and send its frames. */
int forked_run_batch(struct forked *f, const struct past_batch *b, struct error *e);

/** Send a frame without bytes. @return as forked_send */
int forked_send_mark(struct forked *f, uint32_t kind, uint64_t count, struct error *e);

/** Run f->now's next batch, which commit.recorded has, up to its commit. */
int forked_drive(struct forked *f, struct error *e);
