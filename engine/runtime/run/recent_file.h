/*
 * The recent records (pipeline/script/recent_records.h) in the file past/recent, so that a start
 * can try a new script on them (change/reload/sample.h). The file is a part of the past, and goes
 * with it. Nothing here fails: without the file there is no sample.
 *
 *     for each source: its number in the store u16, its records as a string
 *
 * @thread the coordinator
 */
#pragma once

#include "job/start/job.h"

#define RECENT_FILE_BYTES_MAX (4 * RECENT_RECORDS_BYTES * LIMIT_SOURCES_MAX)

/** Append the file. */
void recent_file_read(const struct data_folder *d, struct buffer *into);
/** Append what the file would be now. The records of the file stay while there is room. */
void recent_file_collect(const struct job *job, struct recent_records *recent, struct buffer *into);
/** Write the file, if the job keeps a past. */
void recent_file_save(const struct job *job, struct recent_records *recent);
/** Return a source's records in the bytes of a file. They may be empty. */
struct slice recent_file_find(struct slice file, uint16_t source);
