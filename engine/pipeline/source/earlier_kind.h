/*
 * What a kind of source does to give its earlier input (source_earlier.h): source_past_ops.earlier.
 * It makes blocks from its position, and its finder reads them like those of a recorded batch.
 *
 * @thread the coordinator's
 */
#pragma once

#include "pipeline/source/past_kind.h"

/** Ends a message about input that a release without the count may have lost. */
#define EARLIER_UNCOUNTED                                                                          \
    "may be gone: the data directory is from a version that did not track this"

/** First member of each kind's struct. */
struct source_earlier {
    const struct source_past_ops *kind;
    struct source_finder *finder; /**< of the recorded source */
    char *missing;                /**< NULL: nothing is */
    uint32_t missing_count;       /**< of its parts */
    bool has_gap;                 /**< set by the kind: source_earlier_has_gap */

    struct section section; /**< that is being filled */
    bool is_first;
    uint64_t room; /**< bytes that it may still take */
};

struct source_earlier_ops {
    size_t size; /**< of its struct, which begins as all zero */
    /** Loads the position, and says what is missing. `close` is called even if it fails. */
    int (*open)(struct source_earlier *x, struct store *store, uint16_t store_id, struct error *e);
    /** Adds the blocks of the next section; none at the end. NULL: nothing can be read again. */
    int (*fill)(struct source_earlier *x, struct error *e);
    void (*close)(struct source_earlier *x); /**< must not use the finder. May be NULL */
};

/** Add a block after the others. This sets its order. */
void earlier_add(struct source_earlier *x, struct recorded_block b);
bool earlier_is_full(const struct source_earlier *x);

/** Add a part to the message about what is missing. @param part  is owned from now on */
void earlier_miss(struct source_earlier *x, char *part);

struct earlier_amount {
    char text[48];
};

/** "1 file", "1,204 files". @param one, many  the noun */
struct earlier_amount earlier_count(uint64_t count, const char *one, const char *many);
/** "512 bytes", "1.2 MiB" */
struct earlier_amount earlier_bytes(uint64_t bytes);

static inline const char *earlier_verb(uint64_t count)
{
    return count == 1 ? "is" : "are";
}
