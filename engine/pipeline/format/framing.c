#include "pipeline/format/framing.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "pipeline/data/varint.h"

#define FAULT_BYTES_MAX  4096
#define LENGTH_BYTES_MAX 5 /* of a varint; some writers pad it to 32 bits */

struct framing framing_of(const char *text)
{
    static const char *const names[] = {"", "message", "line", "fixed", "big", "little", "varint"};
    if (text == NULL) {
        return (struct framing){FRAME_NONE, 0};
    }
    struct slice name = {text, strcspn(text, " ")};
    enum frame_kind kind = FRAME_MESSAGE;
    while (!slice_is(name, names[kind])) {
        check(kind < FRAME_VARINT);
        kind++;
    }
    return (struct framing){kind, (uint32_t)strtoul(text + name.size, NULL, 10)};
}

static enum frame_found take_frame(struct slice *rest, size_t head, uint64_t length,
                                   struct slice *payload)
{
    if (length > LIMIT_FRAME_BYTES_MAX) {
        return FRAME_TOO_LONG;
    }
    if (head + length > rest->size) {
        return FRAME_SHORT;
    }
    *payload = (struct slice){rest->data + head, length};
    *rest = (struct slice){payload->data + length, rest->size - head - length};
    return FRAME_WHOLE;
}

static enum frame_found take_after_integer(const struct framing *f, struct slice *rest,
                                           struct slice *payload)
{
    uint64_t length = 0;
    if (rest->size < f->size) {
        return FRAME_SHORT;
    }
    for (uint32_t i = 0; i < f->size; i++) {
        length = length << 8 | (uint8_t)rest->data[f->kind == FRAME_BIG ? i : f->size - 1 - i];
    }
    return take_frame(rest, f->size, length, payload);
}

static enum frame_found take_after_varint(struct slice *rest, struct slice *payload)
{
    uint64_t length = 0;
    size_t size = rest->size < LENGTH_BYTES_MAX ? rest->size : LENGTH_BYTES_MAX;
    const char *end = varint_get(rest->data, rest->data + size, &length);
    if (end == NULL) {
        return size < LENGTH_BYTES_MAX ? FRAME_SHORT : FRAME_TOO_LONG;
    }
    return take_frame(rest, (size_t)(end - rest->data), length, payload);
}

static enum frame_found take_filled_line(struct slice *rest, struct slice *payload)
{
    while (rest->size > 0) {
        const char *newline = memchr(rest->data, '\n', rest->size);
        size_t size = newline == NULL ? rest->size : (size_t)(newline - rest->data);
        size_t used = size + (newline != NULL);
        *payload = (struct slice){rest->data, size - (size > 0 && rest->data[size - 1] == '\r')};
        *rest = slice_after(*rest, used);
        if (payload->size > 0) {
            return FRAME_WHOLE;
        }
    }
    return FRAME_SHORT;
}

enum frame_found framing_next(const struct framing *f, struct slice *rest, struct slice *payload)
{
    switch (f->kind) {
    case FRAME_LINE:
        return take_filled_line(rest, payload);
    case FRAME_FIXED:
        return take_frame(rest, 0, f->size, payload);
    case FRAME_BIG:
    case FRAME_LITTLE:
        return take_after_integer(f, rest, payload);
    case FRAME_VARINT:
        return take_after_varint(rest, payload);
    case FRAME_NONE:
    case FRAME_MESSAGE:
        break;
    }
    *payload = *rest;
    *rest = (struct slice){rest->data + rest->size, 0};
    return FRAME_WHOLE;
}

const char *framing_fault(enum frame_found found, struct slice *rest)
{
    check(found != FRAME_WHOLE);
    rest->size = rest->size < FAULT_BYTES_MAX ? rest->size : FAULT_BYTES_MAX;
    return found == FRAME_SHORT
               ? "the input ends within a frame; it is cut off, or the option frame does not fit it"
               : "a frame's length is above 8 MiB, so the rest is not read; check the option frame";
}
