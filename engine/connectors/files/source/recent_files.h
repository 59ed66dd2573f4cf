/*
 * The files that may still count for a watermark. A file that was read to its end counts until it
 * has been silent for `idle` (flow/watermark.h). After that it need not be a partition, so the cost
 * of event time does not depend on the files that are done. If it grows, it is a partition again.
 *
 * Owner: one file tree.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "connectors/files/source/file_registry.h"
#include "pipeline/source/source.h"

struct recent_files {
    struct recent_entry *items; /**< by serial */
    uint32_t count;
    uint32_t capacity;
    int64_t clock_ms; /**< for how long the source has looked for input */
};

void recent_files_deinit(struct recent_files *x);

/** Take the files that the stored watermarks know. @return 0, MILL_ECORRUPT, MILL_EIO */
int recent_files_load(struct recent_files *x, struct store *store, uint16_t source, struct error *e)
    __attribute__((warn_unused_result));

/** A file has something to read, or has had until now. */
void recent_files_note(struct recent_files *x, uint32_t serial);

/** Let time pass, and drop the files that were not noted for longer than `idle_ms`.
 *  @return whether there were any */
bool recent_files_pass(struct recent_files *x, int64_t passed_ms, int64_t idle_ms);

/** As file_partitions_each, for these files. */
void recent_files_each(const struct recent_files *x, const struct file_registry *r,
                       source_partition_fn fn, void *context);
