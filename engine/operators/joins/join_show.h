/*
 * What people see of a key of a join (tidemill state): [left, right], each a list of its records as
 * [time, value, is_matched, is_text]. is_matched is only known for a side whose unmatched records
 * are given. A text is the JSON of a record.
 */
#pragma once

#include "base/buffer.h"
#include "base/bytes.h"

/**
 * Append a key's records as msgpack. Sets into->failed if they are damaged.
 * @param closed_ms  records until then are gone
 */
void join_show(struct slice records, double closed_ms, struct buffer *into);
