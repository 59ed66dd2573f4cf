/*
 * Writes a row, which is JSON, as a message. Fields come in the order of their numbers, as other
 * libraries write them.
 *
 * Pure. @thread any
 */
#pragma once

#include "formats/protobuf/protobuf_schema.h"

/**
 * @param json     checked
 * @param scratch  is reset
 * @return 0, or MILL_EINVAL with an error as for pb_blame. A full buffer only sets its failed flag
 */
int pb_write(const struct pb_type *t, struct slice json, struct buffer *into, struct arena *scratch,
             struct error *e);
