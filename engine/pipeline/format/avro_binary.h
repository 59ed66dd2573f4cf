/*
 * The two primitives of Avro's binary encoding on which all others build. A failure sticks in the
 * reader. Pure. @thread any
 */
#pragma once

#include "base/bytes.h"
#include "pipeline/data/varint.h"

/** An integer of more than 64 bits is a failure. */
static inline int64_t avro_take_long(struct reader *in)
{
    const uint8_t *start = in->at;
    uint64_t zigzag = in->failed ? 0 : varint_read(in);
    in->failed = in->failed || (in->at - start == VARINT_BYTES_MAX && in->at[-1] > 1);
    return in->failed ? 0 : varint_unzigzag(zigzag);
}

static inline struct slice avro_take_bytes(struct reader *in)
{
    return reader_bytes(in, (size_t)avro_take_long(in)); /* a negative size is too large */
}
