/*
 * Keeps silence over a kill: how long each partition has been idle, and how far the clock has moved
 * event time (pipeline/flow/watermark.h). Both grow in epochs that have nothing else to store.
 *
 * A *save* is due after each silence_gap_ms. The next stored epoch then writes the idle times. If
 * silence is being counted, and a stage waits for the clock, the running epoch is stored for that.
 *
 * A fork decides nothing here: it does what the record of its batch says (PAST_SILENCE).
 *
 * Owner: struct commit.
 */
#pragma once

#include "job/epoch/times.h"
#include "job/past/batch_record.h"

struct silence {
    /* Time in which the job could read, up to the last commit. */
    int64_t run_ms;     /**< since the start */
    int64_t quiet_ms;   /**< since the last input */
    int64_t unsaved_ms; /**< since a save was last due */
    bool has_resumed;   /**< the sources have found their partitions since the start */
    bool saves_idle;    /**< the next stored epoch writes the idle times */

    /* Of the running epoch. */
    int64_t elapsed_ms;
    bool has_input;
    bool is_due;
    bool must_store;
    bool resumes; /**< it is the epoch in which has_resumed turns true */
};

/** An epoch whose input has ended. */
struct silence_epoch {
    int64_t elapsed_ms; /**< as for times_advance */
    bool has_input;
    bool is_last; /**< before a stop, or of an advance. It is stored in any case */
};

/**
 * How much silence a kill may lose. It is little after a start, so that a job which is killed often
 * still gets on. It grows with the silence, so that an idle job writes ever less. Pure.
 */
int64_t silence_gap_ms(int64_t run_ms, int64_t quiet_ms);

/** A run of an epoch begins. @param recorded  in a fork; else NULL */
void silence_begin(struct silence *s, struct times *t, const struct past_batch *recorded);
/** Decide whether the epoch saves. Call after times_advance, as often as that; not in a fork. */
void silence_count(struct silence *s, const struct times *t, struct silence_epoch epoch);
/** The epoch is stored. Call before times_commit_into. */
void silence_save(const struct silence *s, struct times *t);
void silence_record(const struct silence *s, struct past_batch *b);
void silence_committed(struct silence *s, bool is_stored);

/** Whether the clock can give a stage something to do. */
bool silence_affects(const struct graph_stage *s);
/** Whether a stage has a deadline or a held record at or after from_ms, and before end_ms. */
bool silence_finds_entries(const struct job *job, uint32_t stage, int64_t from_ms, int64_t end_ms);
/** Whether any stage has something that waits for the clock. */
bool silence_is_awaited(const struct job *job);
