#include "pipeline/source/files/text_stream.h"

#include <errno.h>
#include <iconv.h>
#include <string.h>

#include "base/check.h"
#include "base/file.h"
#include "base/memory.h"
#include "pipeline/source/files/unpacker.h"

#define UTF8        "UTF-8"
#define REPLACEMENT "\xef\xbf\xbd" /* U+FFFD */
#define CHAR_BYTES  16             /* no character is longer, in any encoding */

struct text_stream {
    int fd;
    uint64_t at; /* offset of the next byte of a file that is not packed */
    uint64_t size;
    struct unpacker *unpacker; /* NULL until the first packed file */
    bool is_packed;

    struct file_format format; /* of the unpacked text */
    bool is_old_mac;
    bool was_return; /* the last byte was a carriage return, and became a line feed */

    iconv_t iconv;        /* open while there is an encoding */
    char *encoding;       /* the encoding that `iconv` converts from; NULL: not open yet */
    char one[CHAR_BYTES]; /* a character that the caller had no room for */
    size_t one_from;
    size_t one_size;

    size_t next; /* in `bytes` */
    size_t left;
    char bytes[FILE_FORMAT_BYTES]; /* of the unpacked text */
};

static struct text_stream *create(void)
{
    struct text_stream *s = memory_alloc(sizeof *s);
    s->unpacker = NULL;
    s->encoding = NULL;
    return s;
}

static void close_iconv(struct text_stream *s)
{
    if (s->encoding != NULL) {
        iconv_close(s->iconv);
        memory_free(s->encoding);
        s->encoding = NULL;
    }
}

void text_stream_destroy(struct text_stream *s)
{
    if (s != NULL) {
        close_iconv(s);
        unpacker_destroy(s->unpacker);
        memory_free(s);
    }
}

/* --- the unpacked bytes --- */

static int read_unpacked(struct text_stream *s, char *into, size_t size, size_t *got)
{
    if (s->is_packed) {
        return unpacker_read(s->unpacker, into, size, got);
    }
    uint64_t more = s->at < s->size ? s->size - s->at : 0;
    size = more < size ? (size_t)more : size;
    int rc = file_read(s->fd, into, size, s->at, got);
    s->at += *got;
    return rc != 0 ? rc : *got == size ? 0 : MILL_EREFUSED;
}

static int fill(struct text_stream *s)
{
    size_t got = 0;
    memmove(s->bytes, s->bytes + s->next, s->left);
    s->next = 0;
    int rc = read_unpacked(s, s->bytes + s->left, sizeof s->bytes - s->left, &got);
    s->left += got;
    return rc;
}

/* --- UTF-8 --- */

static bool is_open(iconv_t iconv)
{
    return (intptr_t)iconv != -1;
}

bool text_encoding_exists(const char *name)
{
    iconv_t found = iconv_open(UTF8, name);
    if (is_open(found)) {
        iconv_close(found);
    }
    return is_open(found);
}

static void open_iconv(struct text_stream *s)
{
    if (s->encoding == NULL || strcmp(s->encoding, s->format.encoding) != 0) {
        close_iconv(s);
        s->encoding = memory_text(s->format.encoding);
        s->iconv = iconv_open(UTF8, s->encoding);
        check(is_open(s->iconv)); /* the script's encoding was checked when it was loaded */
    }
    (void)iconv(s->iconv, NULL, NULL, NULL, NULL);
}

/* @return 0, or the errno of iconv when the next character was not converted */
static int convert(struct text_stream *s, char *into, size_t size, size_t *got)
{
    char *from = s->bytes + s->next;
    char *to = into;
    size_t room = size;
    size_t left = s->left;
    size_t rc = iconv(s->iconv, &from, &left, &to, &room);
    int why = rc == (size_t)-1 ? errno : 0;
    s->next += s->left - left;
    s->left = left;
    *got = size - room;
    return *got > 0 ? 0 : why;
}

static void replace(struct text_stream *s)
{
    size_t unit = file_format_line_end(&s->format).size;
    size_t size = s->left < unit ? s->left : unit;
    s->next += size;
    s->left -= size;
    memcpy(s->one, REPLACEMENT, sizeof REPLACEMENT - 1);
    s->one_size = sizeof REPLACEMENT - 1;
}

/* Handles a character that iconv refused: it has no room, is cut off, or does not exist. */
static void convert_one(struct text_stream *s, int why)
{
    s->one_from = 0;
    s->one_size = 0;
    if (why == E2BIG) {
        why = convert(s, s->one, sizeof s->one, &s->one_size);
    }
    if (why != 0) {
        replace(s);
    }
}

static size_t take_one(struct text_stream *s, char *into, size_t size)
{
    size_t taken = s->one_size < size ? s->one_size : size;
    memcpy(into, s->one + s->one_from, taken);
    s->one_from += taken;
    s->one_size -= taken;
    return taken;
}

static int read_encoded(struct text_stream *s, char *into, size_t size, size_t *got)
{
    *got = 0;
    while (*got == 0) {
        int rc = s->left < CHAR_BYTES ? fill(s) : 0;
        if (s->left == 0 && s->one_size == 0) {
            return rc; /* the text before the damage was returned first */
        }
        if (s->one_size == 0) {
            int why = convert(s, into, size, got);
            if (why != 0) {
                convert_one(s, why);
            }
        }
        *got = *got > 0 ? *got : take_one(s, into, size);
    }
    return 0;
}

static int read_utf8(struct text_stream *s, char *into, size_t size, size_t *got)
{
    if (s->left == 0) {
        return read_unpacked(s, into, size, got);
    }
    *got = s->left < size ? s->left : size;
    memcpy(into, s->bytes + s->next, *got);
    s->next += *got;
    s->left -= *got;
    return 0;
}

/* --- line ends --- */

/* Turns each CR into a line feed, and drops a line feed that follows a CR. @return the new size */
static size_t end_lines(struct text_stream *s, char *text, size_t size)
{
    size_t kept = 0;
    for (size_t i = 0; i < size; i++) {
        bool is_swallowed = s->was_return && text[i] == '\n';
        s->was_return = text[i] == '\r';
        text[kept] = s->was_return ? '\n' : text[i];
        kept += !is_swallowed;
    }
    return kept;
}

/* Encoded text must be converted to see its line ends. */
static bool has_old_line_ends(struct text_stream *s)
{
    static const struct file_reading utf8 = {NULL, false};
    OWNED char *text = memory_alloc(FILE_FORMAT_BYTES);
    size_t got = 0;
    size_t next = s->next;
    size_t left = s->left;
    (void)convert(s, text, FILE_FORMAT_BYTES, &got);
    s->next = next;
    s->left = left;
    (void)iconv(s->iconv, NULL, NULL, NULL, NULL);
    return file_format_find(text, got, &utf8).kind == FILE_OLD_MAC;
}

/* --- a file --- */

static void find_format(struct text_stream *s, const struct input_file *file)
{
    s->is_packed = false;
    (void)fill(s); /* after a failure, the next read fails again */
    enum file_kind packing = file_format_packing(s->bytes, s->left);
    if (packing != FILE_PLAIN) {
        unpacker_begin(&s->unpacker, packing, s->fd, s->size);
        s->is_packed = true;
        s->left = 0;
        (void)fill(s);
    }
    /* Prefer the format found at opening, which may have seen more bytes than file.size covers. */
    bool is_known = !s->is_packed && file->format.kind != FILE_PLAIN;
    s->format = is_known ? file->format : file_format_find(s->bytes, s->left, &file->reading);
}

void text_stream_begin(struct text_stream **s, const struct input_file *file, uint64_t from)
{
    struct text_stream *t = *s = *s == NULL ? create() : *s;
    t->fd = file->fd;
    t->at = 0;
    t->size = file->size;
    t->next = t->left = t->one_size = 0;
    t->was_return = false;
    find_format(t, file);
    t->is_old_mac = t->format.kind == FILE_OLD_MAC;
    if (t->format.kind == FILE_ENCODED) {
        t->next = t->format.mark;
        t->left -= t->format.mark;
        open_iconv(t);
        t->is_old_mac = has_old_line_ends(t);
    }
    if (from > 0) {
        size_t unit = file_format_line_end(&t->format).size;
        check(!t->is_packed);
        t->at = (from + unit - 1) / unit * unit; /* half of a character may have been read */
        t->left = 0;
    }
}

int text_stream_read(struct text_stream *s, void *into, size_t size, size_t *got)
{
    char *text = into;
    size_t more = 1;
    int rc = 0;
    *got = 0;
    while (rc == 0 && *got < size && more > 0) {
        rc = s->format.kind == FILE_ENCODED ? read_encoded(s, text + *got, size - *got, &more)
                                            : read_utf8(s, text + *got, size - *got, &more);
        *got += s->is_old_mac ? end_lines(s, text + *got, more) : more;
    }
    return rc;
}

uint64_t text_stream_rest(const struct text_stream *s)
{
    return s->is_packed ? unpacker_rest(s->unpacker) : 0;
}

const struct file_format *text_stream_format(const struct text_stream *s)
{
    return &s->format;
}

bool text_stream_is_plain(const struct text_stream *s)
{
    return !s->is_packed && s->format.kind == FILE_PLAIN;
}
