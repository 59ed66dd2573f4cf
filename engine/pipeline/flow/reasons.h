/*
 * Reasons: why records or files were left out, each with a count and the location of the first
 * case.
 *
 * Two failures have one reason when an operator failed in the same way. Messages of one reason may
 * differ in a number or a value, so they are not compared as they are:
 *
 *     a function failed     the script's line counts, and Lua's own message ("attempt to ...");
 *                           a script's message from error() may hold any value
 *     anything else         the text counts, but not its numbers, anything in double quotes, or
 *                           anything after a colon
 *
 * An operator has LIMIT_REASONS_OF_OPERATOR reasons of a kind; others are counted together.
 *
 * Pure. Each worker has its own counts; the coordinator adds them up when the epoch has ended.
 */
#pragma once

#include <stdint.h>

#include "pipeline/flow/watermark.h"
#include "pipeline/format/coding/encoding_check.h"

/** What became of the records. */
enum reason_kind {
    REASON_DEAD_LETTER,
    REASON_SKIPPED,
    REASON_LATE,
    REASON_BYTES,         /**< they went on, but their text is not UTF-8 */
    REASON_ENCODING,      /**< they went on, but their bytes do not fit the option `encoding` */
    REASON_STRAY,         /**< they went on, but their first line does not match record_begins */
    REASON_TIME,          /**< they went on, with a time that was guessed and may be wrong */
    REASON_NON_FINITE,    /**< they went on, with no value in place of NaN or an infinity */
    REASON_UNKNOWN_FIELD, /**< they went on, without a field that their schema lacks */
    REASON_UNTIMELY,      /**< their result may be wrong, because of when they were read */
    REASON_FILE,          /**< a file was not read, or not to its end */
    REASON_SOURCE         /**< a source could not be asked whether it has anything new */
};

#define REASON_NO_SOURCE  UINT32_MAX /* after a shuffle a record has no place in the input */
#define REASON_HEAD_BYTES 40

/** Where a record is. */
struct reason_location {
    uint64_t epoch;
    uint64_t order;  /**< of its block or shard in the epoch: finds the earlier record */
    uint32_t source; /**< index, or REASON_NO_SOURCE */
    uint64_t partition;
    uint64_t offset;
    uint32_t ordinal; /**< among the values that begin at `offset`, from 0 */
    char *name;       /**< of the partition, e.g. a path; after a shuffle the key as JSON; owned */
    char head[REASON_HEAD_BYTES]; /**< how the record begins */
    uint32_t head_size;
    char advice[ENCODING_ADVICE_BYTES]; /**< about the encoding, or whose key is shown; or "" */
};

struct reason {
    enum reason_kind kind;
    uint32_t operator_id;
    uint64_t identity; /**< 0: the operator's other reasons, taken together */
    uint64_t count;
    char *text; /**< the first failure's message: one line; owned */
    struct reason_location first;
    struct watermark_cause cause; /**< for late records: why the first record was late */
    uint64_t printed;             /**< how many were printed already, and... */
    int64_t printed_us;           /**< ...when; the printing code sets both */
};

/** Whether a reason is about the encoding of records that were processed anyway. */
static inline bool reason_is_of_encoding(const struct reason *r)
{
    return r->kind == REASON_BYTES || r->kind == REASON_ENCODING;
}

struct reasons {
    struct reason *items;
    uint32_t count;
};

void reasons_deinit(struct reasons *r);
/** Removes all reasons. */
void reasons_clear(struct reasons *r);

/**
 * Count failures that have one reason.
 * @param message  the reason, perhaps with a traceback ("\n\tat job.lua:3 in f")
 * @param value    text in the message that is ignored in comparisons, e.g. a file's path; or NULL
 * @return the reason when it is new, so that the caller fills in `first`; else NULL
 */
struct reason *reasons_count_many(struct reasons *r, enum reason_kind kind, uint32_t operator_id,
                                  const char *message, const char *value, uint64_t count);

static inline struct reason *reasons_count(struct reasons *r, enum reason_kind kind,
                                           uint32_t operator_id, const char *message,
                                           const char *value)
{
    return reasons_count_many(r, kind, operator_id, message, value, 1);
}

/** Adds the counts of `from` to `into`. Each reason keeps the earlier of its two locations. */
void reasons_add(struct reasons *into, const struct reasons *from);

/** Returns the entry of `r` that counts the same reason as `like`, or NULL. The entry may also
 * count other reasons of that operator. */
struct reason *reasons_find(const struct reasons *r, const struct reason *like);

/** Returns the reason that most dead letters and skipped records have; NULL if no record failed. */
const struct reason *reasons_main(const struct reasons *r);

/** Removes a reason from the table. */
void reasons_remove(struct reasons *r, struct reason *which);
