/*
 * Unpacking bytes as they arrive, from a pipe. Several members, one after the other, give one text;
 * zeros between them are skipped. source/files/unpacker.h does the same for a file.
 *
 * Owner: one receiver. @thread owner only
 */
#pragma once

#include "base/buffer.h"
#include "pipeline/format/coding/packings.h"

/** All zero at first, but for `kind`. */
struct packed_stream {
    enum file_kind kind; /**< a packed kind */
    void *state;         /**< of the library */
    bool is_in_member;   /**< if the bytes end now, they were cut off */
};

/**
 * Unpack until `io` has no more room, or until more bytes are needed.
 *  @return false: the bytes are damaged, or not packed. The output has the earlier text
 */
bool packed_stream_unpack(struct packed_stream *s, struct packing_io *io);
void packed_stream_deinit(struct packed_stream *s);

/** Whether more bytes must come to tell a packing, or a byte order mark, from text. */
bool packed_stream_may_begin(struct slice head);

/* Each of the next two appends the text of bytes that are all there. It returns false if they are
 * damaged or cut off, or if the text does not fit; then `into` has failed. */

bool packed_unpack_all(enum file_kind kind, struct slice packed, struct buffer *into);
/** Deflate, which no file has by itself.
 *  @param has_head  of zlib (RFC 1950). @param packed  out: what follows its end */
bool packed_inflate_all(struct slice *packed, bool has_head, struct buffer *into);
