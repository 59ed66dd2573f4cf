#include "base/controls.h"

#include <string.h>

#include "base/text.h"
#include "base/unicode.h"

/* @return bytes of the character that a text begins with; 1 if that is not UTF-8 */
static size_t measure(const char *text, size_t size, bool *is_control)
{
    unsigned char first = (unsigned char)text[0];
    size_t length = first < 0x80 ? 0 : text_character(text, size);
    if (length > 0) {
        *is_control = first == 0xc2 && (unsigned char)text[1] < 0xa0;
        return length;
    }
    *is_control =
        (first < ' ' && first != '\n' && first != '\t') || (first >= 0x7f && first < 0xa0);
    return 1;
}

/* @return the code of a character that sets the direction of text or ends a line; else 0 */
static uint32_t direction_code(const char *text, size_t length)
{
    uint32_t code = utf8_get(text, length);
    bool is_one = code == 0x061C || code == 0x200E || code == 0x200F ||
                  (code >= 0x2028 && code <= 0x202E) || (code >= 0x2066 && code <= 0x2069);
    return is_one ? code : 0;
}

/* Whether a text is only the beginning of a character. */
static bool is_unfinished(const char *text, size_t size)
{
    unsigned char first = (unsigned char)text[0];
    size_t length = first < 0xc2 || first > 0xf4 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    bool is_open = size < length;
    for (size_t i = 1; is_open && i < size; i++) {
        is_open = utf8_continues(text[i]);
    }
    return is_open;
}

/* @param text  may be what the state holds */
static void escape(struct controls_state *state, const char *text, size_t size, struct buffer *into)
{
    size_t at = 0;
    while (at < size && !is_unfinished(text + at, size - at)) {
        bool is_control = false;
        size_t length = measure(text + at, size - at, &is_control);
        uint32_t code = state->is_for_terminal ? direction_code(text + at, length) : 0;
        if (code != 0) {
            (void)!buffer_printf(into, "\\u%04X", code);
            at += length;
            continue;
        }
        for (size_t end = at + length; at < end; at++) {
            (void)!(is_control ? buffer_printf(into, "\\x%02X", (unsigned char)text[at])
                               : buffer_append_byte(into, (uint8_t)text[at]));
        }
    }
    state->held_size = size - at;
    memmove(state->held, text + at, size - at);
}

void controls_escape(struct controls_state *state, struct slice bytes, struct buffer *into)
{
    size_t at = 0;
    while (state->held_size > 0 && at < bytes.size) {
        state->held[state->held_size] = bytes.data[at++];
        escape(state, state->held, state->held_size + 1, into);
    }
    if (at < bytes.size) {
        escape(state, bytes.data + at, bytes.size - at, into);
    }
}

void controls_replace(char *text)
{
    const char *end = text + strlen(text);
    char *to = text;
    for (const char *at = text; at < end;) {
        bool is_control = false;
        size_t length = measure(at, (size_t)(end - at), &is_control);
        size_t kept = is_control ? 1 : length;
        memmove(to, is_control ? "?" : at, kept);
        to += kept;
        at += length;
    }
    *to = '\0';
}
