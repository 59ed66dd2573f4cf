/*
 * Control characters in text from outside, on which a terminal would act: C0 except line feed and
 * tab, DEL, and C1. The C1 characters are U+0080 to U+009F, and the bytes 0x80 to 0x9f where they
 * are not part of a UTF-8 character.
 *
 * A terminal also gets none of Unicode's controls of direction (the property Bidi_Control), which
 * turn the rest of a line around, nor the separators of lines and paragraphs. They are written as
 * \u202E, which means the same in JSON.
 *
 * Pure. @thread any
 */
#pragma once

#include "base/buffer.h"
#include "base/bytes.h"

/** What is kept between the calls for one text. All zero at its beginning, but for the flag. */
struct controls_state {
    char held[4]; /**< a character that the next call completes */
    size_t held_size;
    bool is_for_terminal;
};

/** Append the next bytes of a text, with the bytes of control characters written as \x1B. */
void controls_escape(struct controls_state *state, struct slice bytes, struct buffer *into);

/** Put a question mark in the place of each control character. */
void controls_replace(char *text);
