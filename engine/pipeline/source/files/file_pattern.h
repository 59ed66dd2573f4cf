/*
 * Which files a source reads, by their paths below its folder. Pure.
 *
 * A pattern has * ? [] as in a shell, and two slashes separate its alternatives. An alternative
 * without a slash is for the file's own name, in any folder. One with a slash is for the whole
 * path, and a part of two stars stands for any number of folders.
 */
#pragma once

#include <stdbool.h>

/** The longest path of a file below the folder of its source. */
#define FILE_NAME_BYTES_MAX 1024

/** The last part of a path. @return it borrows from the path */
const char *file_pattern_base(const char *path);

/** False for a name that begins with '.' or '_', or ends in ".tmp": such a file is never read. */
bool file_pattern_is_visible(const char *name);
/** The same for the name of a folder. One like _day=1 is visible, and lost+found is not. */
bool file_pattern_is_visible_folder(const char *name);

bool file_pattern_matches(const char *pattern, const char *path);
/** Whether the pattern may match a file in this folder or below it. */
bool file_pattern_enters(const char *pattern, const char *folder);
