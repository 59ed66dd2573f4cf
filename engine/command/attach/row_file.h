/*
 * The file of JSON lines from which a stream of the prompt reads. A source reads only objects, so
 * any other row is wrapped as the field "tidemill.row". So is a row that may have the mark of a
 * decimal, because a source sees marks only in nested values.
 *
 * @thread one at a time
 */
#pragma once

#include <stdio.h>

#include "base/bytes.h"
#include "base/error.h"

struct row_file {
    FILE *file;
    char *path;
    uint64_t room; /**< bytes that the file may still get */
    uint64_t rows;
    uint64_t wrapped;
    bool is_in_row;
    bool is_wrapping;
};

/** @return the free bytes of a folder's disk; UINT64_MAX: not known */
uint64_t row_file_free_space(const char *folder);

/** The file may take half of the free space, because the job needs the same disk.
 *  row_file_close is needed in any case. */
int row_file_open(struct row_file *f, const char *folder, struct error *e);
/** @param rows  lines; the last may continue in the next call
 *  @return 0, MILL_ELIMIT, MILL_ENOSPC, MILL_EIO */
int row_file_add(struct row_file *f, struct slice rows, struct error *e);
/** @param rc  of the work so far. After a failure the file is removed. @return rc, or a new error
 */
int row_file_close(struct row_file *f, int rc, struct error *e);
