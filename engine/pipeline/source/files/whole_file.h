/*
 * Reading a whole file as it was at one moment: a file that changes meanwhile is refused.
 *
 * @thread any
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/buffer.h"
#include "base/error.h"
#include "pipeline/format/coding/file_format.h"
#include "pipeline/source/files/file_list.h"

/**
 * Reads the text of a file: unpacked, in UTF-8 and with line feeds (text_stream.h).
 * @param reading   NULL: the bytes as they are
 * @param size_max  bytes of the text
 * @param into      initialised with room for size_max + LIMIT_TEXT_PADDING; cleared. That many
 * bytes of padding after the text may be read
 * @param as        out: the file's identity, size and time
 * @return 0; MILL_ENOENT; MILL_ELIMIT; MILL_EIO, also when it changed meanwhile; MILL_EREFUSED: it
 *         is not a regular file, or has no text. The message names the path, and what it is.
 */
int whole_file_read(const char *path, const struct file_reading *reading, size_t size_max,
                    struct buffer *into, struct listed_file *as, struct error *e)
    __attribute__((warn_unused_result));

enum file_writers { FILE_HAS_NO_WRITER, FILE_HAS_WRITER, FILE_WRITERS_UNKNOWN };

/** Whether a process has a file open for writing. Only its owner and root can find that out, and
 *  not on every file system. */
enum file_writers whole_file_find_writers(const char *path);

/** Whether a file has not changed. */
bool whole_file_is_same(const struct listed_file *a, const struct listed_file *b);
