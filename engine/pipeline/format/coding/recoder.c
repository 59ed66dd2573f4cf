#include "pipeline/format/coding/recoder.h"

#include <errno.h>
#include <iconv.h>
#include <string.h>

#include "base/memory.h"
#include "base/unicode.h"

#define STEP_BYTES 4096
#define CHAR_BYTES 16 /* no character is longer, in any encoding */
#define MARK_BYTES 3

struct recoder {
    iconv_t iconv;
    size_t unit;    /* bytes of the smallest characters */
    bool has_begun; /* it is known whether the bytes begin with the mark of UTF-8... */
    bool is_utf8;   /* ...and they do */
    bool has_text;
    size_t held_size;
    char held[CHAR_BYTES];
};

/* Returns the size of a line feed. It is converted twice: the first may get a byte order mark. */
static size_t find_unit(const char *encoding)
{
    char feed[] = "\n";
    char bytes[2 * CHAR_BYTES];
    size_t size = 1;
    iconv_t back = iconv_open(encoding, "UTF-8");
    if ((intptr_t)back == -1) {
        return 1;
    }
    for (size_t i = 0; i < 2; i++) {
        char *from = feed;
        char *to = bytes;
        (void)iconv(back, &from, &(size_t){1}, &to, &(size_t){sizeof bytes});
        size = (size_t)(to - bytes);
    }
    iconv_close(back);
    return size > 0 ? size : 1;
}

struct recoder *recoder_create(const char *encoding)
{
    if (encoding == NULL) {
        return NULL;
    }
    iconv_t opened = iconv_open("UTF-8", encoding);
    if ((intptr_t)opened == -1) {
        return NULL;
    }
    struct recoder *r = memory_zero(1, sizeof *r);
    r->iconv = opened;
    r->unit = find_unit(encoding);
    return r;
}

void recoder_destroy(struct recoder *r)
{
    if (r != NULL) {
        iconv_close(r->iconv);
        memory_free(r);
    }
}

static void put(struct recoder *r, const char *text, size_t size, struct buffer *into)
{
    size_t from = r->has_text ? 0 : utf8_mark_size((struct slice){text, size});
    r->has_text = r->has_text || size > 0;
    if (!into->failed) {
        (void)!buffer_append(into, text + from, size - from);
    }
}

/* @return bytes at the end that are only the beginning of a character, or of the mark */
static size_t convert(struct recoder *r, char *from, size_t left, bool is_last, struct buffer *into)
{
    if (!r->has_begun) {
        bool may_be_marked =
            memcmp(from, BYTE_ORDER_MARK, left < MARK_BYTES ? left : MARK_BYTES) == 0;
        if (may_be_marked && left < MARK_BYTES && !is_last) {
            return left;
        }
        r->has_begun = true;
        r->is_utf8 = may_be_marked && left >= MARK_BYTES;
    }
    if (r->is_utf8) {
        put(r, from, left, into);
        return 0;
    }
    while (left > 0) {
        char text[STEP_BYTES];
        char *to = text;
        size_t rc = iconv(r->iconv, &from, &left, &to, &(size_t){sizeof text});
        int why = rc == (size_t)-1 ? errno : 0;
        put(r, text, (size_t)(to - text), into);
        if (why == EINVAL && !is_last && left < CHAR_BYTES) {
            break;
        }
        if (why != 0 && why != E2BIG) {
            size_t skipped = left < r->unit ? left : r->unit;
            put(r, RECODER_REPLACEMENT, sizeof RECODER_REPLACEMENT - 1, into);
            from += skipped;
            left -= skipped;
        }
    }
    return left;
}

void recoder_add(struct recoder *r, struct slice bytes, struct buffer *into)
{
    while (bytes.size > 0) {
        char step[CHAR_BYTES + STEP_BYTES];
        size_t taken = bytes.size < STEP_BYTES ? bytes.size : STEP_BYTES;
        size_t size = r->held_size + taken;
        memcpy(step, r->held, r->held_size);
        memcpy(step + r->held_size, bytes.data, taken);
        r->held_size = convert(r, step, size, false, into);
        memcpy(r->held, step + size - r->held_size, r->held_size);
        bytes = slice_after(bytes, taken);
    }
}

/* Some encodings hold a letter back, because an accent may follow it. */
void recoder_end(struct recoder *r, struct buffer *into)
{
    char text[CHAR_BYTES];
    char *to = text;
    (void)convert(r, r->held, r->held_size, true, into);
    (void)iconv(r->iconv, NULL, NULL, &to, &(size_t){sizeof text});
    put(r, text, (size_t)(to - text), into);
    *r = (struct recoder){.iconv = r->iconv, .unit = r->unit};
}

struct slice recoder_convert(struct recoder *r, struct slice bytes, struct buffer *scratch)
{
    if (r == NULL || bytes.size == 0) {
        return bytes;
    }
    buffer_clear(scratch);
    recoder_add(r, bytes, scratch);
    recoder_end(r, scratch);
    return (struct slice){scratch->size == 0 ? "" : scratch->data, scratch->size};
}
