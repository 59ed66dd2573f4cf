/*
 * Files with bytes that cannot be read yet: a compressed file that may still be written, or an
 * unfinished last record. Such a file is not quiet, and files that were found with it or after it
 * do not overtake it. struct file_wait has what a listing finds out.
 *
 * @thread that of the file source
 */
#pragma once

#include "connectors/files/source/file_watch.h"
#include "pipeline/flow/catch_up.h"

/** After a listing: find the files that are not ready, and those that wait behind them. */
void unready_files_find(struct file_watch *w);

/**
 * Returns what the files that are not ready mean for a source that has handed out all else.
 * @param marked_us  the moment of the listing that was marked
 */
enum source_progress unready_files_progress(const struct file_watch *w, int64_t marked_us);
