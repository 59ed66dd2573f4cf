/*
 * The record of a batch: all that its rows depend on, besides the state before it.
 *
 * Batches that are not stored share a number (job/epoch/commit.h), so a batch's place in the past
 * is its *index*, from 1 on. Users see numbers and times.
 *
 * Sources, stages and others put their data in *sections*. This file does not interpret the bytes.
 *
 * Format: flags; the numbers, each as a varint of its difference from the record before;
 * the seed; then the sections, unless they are those of the record before. So a batch without input
 * takes some 20 bytes. A section is kind u8, member u32, size u32, bytes.
 *
 * Pure. A record has one owner at a time.
 */
#pragma once

#include "base/bytes.h"
#include "base/error.h"

#define PAST_RECORD_BYTES_MAX ((size_t)256 << 20)

/** These numbers are stored. */
enum past_section_kind {
    PAST_INPUT = 1,     /**< what a source has read */
    PAST_SKIPS = 2,     /**< elements that ran past their deadline */
    PAST_TABLE = 3,     /**< the version of a side table */
    PAST_LOOKUP = 4,    /**< the answers that a stage got */
    PAST_ROWS = 5,      /**< past_add_rows */
    PAST_EDIT = 6,      /**< a change of state from outside */
    PAST_RETRY = 7,     /**< dead letters that were fed in again */
    PAST_OVERRIDE = 8,  /**< an override of a script's first batch: "--drop-state\0name\0" */
    PAST_MIGRATION = 9, /**< how far a migration of state came */
    PAST_REPAIR = 10,   /**< a fork took over */
    PAST_BLOB = 11,     /**< u64: a blob that other sections name; past.h adds these */
    PAST_REMARK = 13,   /**< text for `history` about sections of the kind in `member` */
    PAST_SILENCE = 14,  /**< u8: what the batch did with idle times (epoch/silence.h) */
    PAST_TIMES =
        15, /**< of an event time, by its number: struct recorded_times (epoch/recording.h) */
    PAST_REBUILD = 16,     /**< no bytes: the PAST_REPAIR of this note was a rebuild (rebuilt.h) */
    PAST_CORRECTIONS = 17, /**< u64: the blob of the rows that this rebuild gave an output */
    PAST_LISTED = 18,      /**< likewise, of the rows that it listed as extra */
    PAST_PRESENCE = 19,    /**< of a source, by its number: u8, enum presence (epoch/outages.h) */
    PAST_LAGS = 20,        /**< the sources that were behind the clock (epoch/lags.h) */
    PAST_LEAD = 21         /**< no bytes: the batch allowed for the lead of its batch time */
};

struct past_batch {
    uint64_t index;

    /* As in struct epoch. */
    uint64_t number;
    int64_t time_ms;
    int64_t previous_ms;
    int64_t clock_ms;
    int64_t shift_ms;
    int64_t machine_ms;
    uint64_t seed;
    uint8_t kind; /**< enum epoch_kind */
    bool is_time_used;

    int64_t elapsed_ms;      /**< as times_advance got it */
    bool closes_all;         /**< likewise */
    int64_t offset_ms;       /**< of the job's clock */
    bool is_virtual;         /**< the job's clock is virtual or manual */
    bool is_stored;          /**< false: the batch took effect in memory only */
    bool is_first_of_run;    /**< what earlier batches left in memory is gone */
    bool is_first_of_script; /**< a start or reload opened the job for this batch */
    bool ended_early;        /**< before its stages, because it had nothing to do */
    bool is_note;            /**< only has a number and sections; a fork does not run it */
    uint64_t script;         /**< the script's blob: script.h */
    uint64_t records;        /**< that the batch read */
    struct buffer sections;
};

struct past_section {
    enum past_section_kind kind;
    uint32_t member;    /**< which source, table, stage or output: the kind's owner decides */
    struct slice bytes; /**< borrowed until the record changes */
};

/** The rows that an output got in a batch. */
struct past_rows {
    uint64_t count;
    uint64_t hash; /**< rows_reader.hash */
};

void past_batch_init(struct past_batch *b);
void past_batch_deinit(struct past_batch *b);
/** A local batch that is freed at the end of its block. It needs past_batch_init. */
#define OWNED_PAST_BATCH __attribute__((cleanup(past_batch_deinit))) struct past_batch
/** Reset a record, but keep its memory. */
void past_batch_clear(struct past_batch *b);
/** @param to  initialised */
void past_batch_copy(struct past_batch *to, const struct past_batch *from);

/** Add a section; the bytes are copied. A record that becomes too large cannot be encoded. */
void past_add(struct past_batch *b, enum past_section_kind kind, uint32_t member,
              struct slice bytes);
/** @return the first such section's bytes; data is NULL if there is none */
struct slice past_find(const struct past_batch *b, enum past_section_kind kind, uint32_t member);
/** Walk over all sections, in the order in which they were added.
 *  @param at  0 at first  @return false: there are no more */
bool past_next_section(const struct past_batch *b, size_t *at, struct past_section *section);

/** @param output  its place in the graph of the batch's script. Without rows, nothing is added */
void past_add_rows(struct past_batch *b, uint32_t output, struct past_rows rows);
/** @return all zero: the output had no rows */
struct past_rows past_find_rows(const struct past_batch *b, uint32_t output);

/** Return the time by which users find a batch: its batch time, but not ahead of the clock. */
static inline int64_t past_batch_shown_ms(const struct past_batch *b)
{
    return b->is_virtual || b->time_ms < b->machine_ms ? b->time_ms : b->machine_ms;
}

/** Return the number of the store's newest batch once `b` has taken effect. */
static inline uint64_t past_batch_stored_number(const struct past_batch *b)
{
    return b->is_stored ? b->number : b->number - 1;
}

/**
 * Append a record.
 * @param before  the previous record that the decoder will have; a cleared record at first
 * @return 0, MILL_ELIMIT
 */
int past_batch_encode(const struct past_batch *b, const struct past_batch *before,
                      struct buffer *into) __attribute__((warn_unused_result));
/** @param b  in: the previous record; out: the decoded record. @return 0, MILL_ECORRUPT */
int past_batch_decode(struct reader *in, struct past_batch *b) __attribute__((warn_unused_result));
