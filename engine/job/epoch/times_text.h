/*
 * Messages about watermarks: what moved a watermark, which times do not move it, and what a reset
 * means.
 *
 * @thread the coordinator's
 */
#pragma once

#include "base/buffer.h"
#include "job/epoch/outages.h"
#include "job/start/job.h"
#include "pipeline/flow/watermark.h"

/**
 * Return the name that messages use for a partition of a watermark.
 * @param source  the source's number in the store
 * @owns the caller
 */
char *times_name_partition(const struct job *job, uint16_t source, uint64_t partition);

/** Returns the label of a source's operator; "" if the job has no such source. Borrowed. */
const char *times_label_source(const struct job *job, uint16_t source);

/** Append to the warning of late records what moved the watermark, and which option prevents it. */
void times_add_cause(const struct job *job, const struct watermark_cause *cause, struct buffer *b);

/**
 * Warn of times that the watermark does not believe, or believes although they are ahead of the
 * clock. Call after the epoch's commit, before `w` is marked as committed.
 */
void times_warn_of_held(const struct job *job, uint32_t event, const struct watermark *w);
/** Warn of outages that the running epoch takes beyond max_outage. */
void times_warn_of_outages(const struct job *job, uint32_t event, const struct outages *o);
/** Warn that the end of the input has closed windows that the watermark does not cover. */
void times_warn_of_uncovered(const struct job *job, uint32_t event, const struct watermark *w);

/** Append what --reset-time does to a watermark, and which windows may come again. */
void times_add_reset(const struct job *job, uint32_t event, int64_t watermark_ms, struct buffer *b);
