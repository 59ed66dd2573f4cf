/*
 * Where a record of the running chunk came from: for dead letters, for skips, and for the reasons
 * that are counted.
 *
 * @thread the host's worker
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "pipeline/flow/reasons.h"
#include "pipeline/script/host.h"

struct record_location {
    uint64_t offset; /**< in the partition */
    bool has_ordinal;
    uint32_t ordinal;      /**< among the words of the line, or the values of the block */
    struct slice record;   /**< its text; empty for values */
    struct slice key;      /**< after a shuffle: encoded, and the fields above are 0 */
    uint32_t key_operator; /**< the operator that grouped by `key`; 0 if not known */
};

/** Returns the offset of the record that begins at `byte`: `byte` itself, or the offset of its
 * message. */
uint64_t record_location_offset(const struct host *h, uint64_t byte);

/** @param index  in the chunk at the source or stage */
struct record_location record_location_find(const struct host *h, uint32_t index);

/** @return the index, in the chunk at the source or stage, of the record at h->control */
uint32_t record_location_root(const struct host *h, uint32_t segment);

/** The request that brought the record at an offset (source/requests.h); empty: no request. */
struct slice record_location_request(const struct host *h, uint64_t offset);

/** Keep the place of the record that ends the running task, in h->failure.at. */
void record_location_keep(struct host *h, const struct record_location *place);

/** Count why a record failed or was late. @param operator_id  0: it could not be read */
void record_location_count(struct host *h, enum reason_kind kind, uint32_t operator_id,
                           const char *message, const struct record_location *place);

/** Count records of the running stage as REASON_UNTIMELY. @param key  encoded */
void record_location_count_untimely(struct host *h, uint32_t stage, struct slice key,
                                    uint64_t count, const char *message);

/** A piece was run: count its records that are not UTF-8, or do not fit the source's encoding.
 *  @param text  whole records; it lies in h->position.text */
void record_location_check_text(struct host *h, struct slice text);

/** Outputs have written rows of the running chunk: count the keys and the binary records whose
 * text is not UTF-8. Other records were counted when they were read.
 *  @param count  of the chunk at the source or stage */
void record_location_count_bytes(struct host *h, uint32_t count);

/* Skips: elements that ran past their deadline. The next run of the epoch finds them again, by
 * position or key, and does not call the function that took too long. */

/** Write the element at h->control of a segment to h->failure.expired. */
void skip_mark(struct host *h, uint32_t segment);

/** @return whether a skip may name a record of the running block or shard */
bool skip_is_possible(const struct host *h);

/** @param index  of a record of the running chunk. @return the skip that names it, or NULL */
const struct host_skip *skip_find(const struct host *h, uint32_t index);
