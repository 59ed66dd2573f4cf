/*
 * Names that logs get when they are rotated or packed. Pure.
 *
 * A name is a path below the folder of a source. A rotated log is in the folder of its log, or in a
 * subfolder of that, as with `olddir` of logrotate.
 */
#pragma once

#include <stdbool.h>

#include "pipeline/source/files/file_pattern.h"

/**
 * Whether `name` is a rotated name of `log`. For app.log: app.log.1, app.log-20261218, app.log.old,
 * app-20261218.log, app.1.log, each also packed (app.log.1.gz), and app.log.gz.
 */
bool file_name_is_rotated(const char *name, const char *log);
/** Does a name end like that of a packed file: .gz, .xz, .zst, .bz2? */
bool file_name_is_packed(const char *name);

typedef bool (*file_name_fn)(void *context, const char *name);
/**
 * Call a function with the names that a file may have had before it was packed or rotated, until
 * the function returns true.
 * @return whether the function returned true
 */
bool file_name_each_log(const char *rotated, file_name_fn fn, void *context);
/**
 * Finds the log name that matches the pattern and of which `name` is a rotated name.
 * @return false if there is no such name
 */
bool file_name_find_log(const char *name, const char *pattern, char log[FILE_NAME_BYTES_MAX + 1]);
/** Whether a name could be the rotated name of some log. */
bool file_name_has_mark(const char *path);
