/*
 * Writing JSON (RFC 8259): tokens, and whole keys. data/cell.h writes values.
 *
 * Numbers get the shortest text that reads back to the same double; whole numbers within 2^53
 * without a fraction. NaN and infinities have no JSON: the caller turns them into an error. Strings
 * are bytes: those that JSON reserves are escaped, all others are written as they came, so that a
 * word of a binary file is read back as the word that it was. All JSON that leaves the engine goes
 * through json_make_utf8 last.
 *
 * Tokens are written with mill_json_* of base/tidemill_ffi.h, as the Lua half does.
 */
#pragma once

#include <stddef.h>

#include "base/bytes.h"
#include "base/ffi.h"

void json_add_text(struct buffer *b, const char *s);

/** Begin a member of an object, after a comma unless it is the first. @param name  needs no escapes
 */
void json_add_name(struct buffer *b, const char *name);
/** Append a member whose value is a string. */
void json_add_member(struct buffer *b, const char *name, const char *text);
/** Like json_add_member. Bytes that are not UTF-8 become the member NAME_base64, and lose nothing.
 */
void json_add_bytes_member(struct buffer *b, const char *name, struct slice bytes);

/** Append an encoded key as JSON. @return 0, or MILL_ECORRUPT */
int json_add_key(struct buffer *b, const void *key, size_t size);

/** Append bytes as a base64 string, with its quotes (RFC 4648, section 4). */
void json_add_base64(struct buffer *b, const void *bytes, size_t size);
/**
 * Decodes a base64 text without its quotes.
 * @param into room for `size` bytes
 * @return bytes; SIZE_MAX if the text is not base64
 */
size_t json_read_base64(const char *text, size_t size, uint8_t *into);

/**
 * JSON is UTF-8, texts of users need not be. Make whole values valid before they leave the engine.
 * A byte that is not UTF-8 is shown as the four characters \xe9, as Python's "backslashreplace"
 * does: any reader accepts them, a person understands them, and the byte can be recovered.
 * @param b     reaching its maximum sets its failed flag
 * @param from  offset of the values' first byte; earlier bytes are not checked
 * @return whether there was such a byte
 */
bool json_make_utf8(struct buffer *b, size_t from);
/** The same, but the marks of decimals stay (json_decimals.h). */
bool json_make_utf8_with_marks(struct buffer *b, size_t from);
