/*
 * Packs small values of the store with zstd. The first byte of such a value is its owner's: it says
 * whether the rest is packed.
 *
 * @thread one at a time
 */
#pragma once

#include <zstd.h>

#include "base/bytes.h"

/** All zero: ready. */
struct value_codec {
    ZSTD_CCtx *packer; /**< made when it is first needed, like the next */
    ZSTD_DCtx *unpacker;
    struct buffer result;
};

void value_codec_deinit(struct value_codec *c);

/**
 * @param plain  a first byte, and more
 * @param mark  the first byte of the packed form
 * @return the packed form, borrowed until the next call; or `plain`, if that is smaller
 */
struct slice value_codec_pack(struct value_codec *c, struct slice plain, uint8_t mark);

/**
 * @param bytes  in: what follows the mark; out: what followed the plain value's first byte,
 *               borrowed until the next call
 * @return false: the value is damaged, empty, or has more than bytes_max
 */
bool value_codec_unpack(struct value_codec *c, struct slice *bytes, size_t bytes_max);
