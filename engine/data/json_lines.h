/*
 * JSON with one value in each line, made from JSON that may have line ends anywhere.
 *
 * Pure. A buffer that reaches its maximum sets its failed flag. @thread any
 */
#pragma once

#include "base/bytes.h"

/** Append a value with blanks for its line ends, and then a line end. */
void json_lines_add(struct buffer *lines, struct slice value);
