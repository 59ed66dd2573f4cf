/*
 * *Earlier input*: what a source had read before a checkpoint, as far as it is still there. No
 * batch of it is recorded, so its sections (source_past.h) are made from the source's position.
 *
 *     open ─► missing ─► (next ─► source_feed ─► a batch)* ─► close
 *
 * All sections together have each record once. The order is the job's within a partition; files
 * come in the order in which the job began them. Sections name no partitions for the watermark.
 *
 * The first section has only the oldest input: the first record of the oldest file, or the first
 * message of each partition.
 *
 * @thread the coordinator's, between batches
 */
#pragma once

#include "base/buffer.h"
#include "pipeline/source/source.h"

struct source_earlier;

/**
 * Looks at all of the input, so it may take long.
 * @param s       a recorded source. It stays open until the last source_earlier_next
 * @param store   at the checkpoint; it is read only in this call
 * @param result  is set in any case. @owns the caller, until source_earlier_close
 * @return 0, MILL_ECORRUPT; or why a server or a file cannot be asked
 */
int source_earlier_open(struct source *s, struct store *store, struct source_earlier **result,
                        struct error *e);

/** What the source had read and cannot read again, for a person: "3 files of in/ with 1.2 MiB are
 *  gone". Borrowed. @return NULL: nothing is missing */
const char *source_earlier_missing(const struct source_earlier *x);

/** Whether some of what is missing came after the first section. Then the times in that section do
 *  not tell from when on the input is whole. */
bool source_earlier_has_gap(const struct source_earlier *x);

/**
 * Append the next section, with about `bytes_max` of input. It is for a source of the same script.
 * @return 1; 0: there is no more; MILL_ENOENT: input has gone since the opening; or another error
 */
int source_earlier_next(struct source_earlier *x, uint64_t bytes_max, struct buffer *section,
                        struct error *e);

/** Does nothing for NULL. The source may be closed already. */
void source_earlier_close(struct source_earlier *x);
