/*
 * Whether the end of a file that stands still is the end of a record. A writer with a buffer pauses
 * within a line, for as long as it takes to fill the buffer again. The rule is in
 * docs/reference/connectors/files.md.
 *
 * To find a writer, the job takes a lease on the file and releases it at once. That works on ext4,
 * XFS, Btrfs, ZFS, F2FS, tmpfs and overlayfs, for the file's owner or with CAP_LEASE. Otherwise the
 * writer is unknown. Only UTF-8 lines of up to 64 KiB are checked for complete JSON.
 *
 * A record of several lines holds back the watermark while it waits, so it waits 10 minutes at
 * most.
 *
 * @thread that of the file source
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "connectors/files/source/file_watch.h"
#include "pipeline/format/format.h"

#define LAST_LINE_SAID_MS ((int64_t)60 * 1000)      /* a line that waits so long gets a warning */
#define LAST_LINE_WAIT_MS ((int64_t)10 * 60 * 1000) /* for a writer that is only suspected */

/** Whether a program has the file open for writing. */
enum file_writer { WRITER_NONE, WRITER_FOUND, WRITER_UNKNOWN };

struct last_line {
    enum file_writer writer;
    enum line_form form;
    bool is_at_block;     /**< the file has, or last grew by, a multiple of FILE_BUFFER_BYTES */
    bool holds_watermark; /**< while it waits: it is a part of a record of several lines */
    bool once;
    int64_t unchanged_ms; /**< of the file */
};

/** The rule; pure, and open to tests. @return why the line waits; NULL: it counts */
const char *last_line_why_wait(const struct last_line *line);

/** If the last line of an opened file must wait, the file does not count as standing still. */
void last_line_hold(const struct file_watch *w, struct known_file *f,
                    const struct input_file *file);

/** After a listing: apply the rule to each file whose only unread part is an unfinished line. */
void last_lines_hold(struct file_watch *w);

/** Warn if an opened file goes on within a line that has counted already. */
void last_line_say_split(const struct file_watch *w, struct known_file *f,
                         const struct input_file *file);
