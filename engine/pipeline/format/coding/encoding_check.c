#include "pipeline/format/coding/encoding_check.h"

#include <iconv.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "base/unicode.h"
#include "pipeline/data/scan.h"
#include "pipeline/data/utf8.h"
#include "pipeline/format/coding/encoding_guess.h"
#include "pipeline/format/coding/file_format.h"
#include "pipeline/format/coding/recoder.h"

#define SAMPLE_BYTES  2048
#define CONTEXT_BYTES 16 /* of ASCII, sampled before a line's first non-ASCII byte */
#define SHOWN_BYTES   36

/* So many non-ASCII bytes are needed to doubt a non-Latin encoding that the script names. */
#define SURE_BYTES 200

/* Stands for a byte that was replaced. In misread UTF-8, that was a continuation byte like 0x81. */
#define LOST_BYTE '\x81'

struct sample {
    size_t size;
    size_t high;   /* bytes beyond ASCII */
    bool is_lossy; /* it has a LOST_BYTE */
    char bytes[SAMPLE_BYTES];
};

/* --- lines --- */

/* @return the first byte beyond ASCII, or `end` */
static const char *skip_ascii(const char *at, const char *end)
{
    while (end - at >= (ptrdiff_t)sizeof(bytes16) && scan_bits(scan_load(at)) == 0) {
        at += sizeof(bytes16);
    }
    while (at < end && (uint8_t)*at < 0x80) {
        at++;
    }
    return at;
}

static bool has_replacement(struct slice text)
{
    return memmem(text.data, text.size, RECODER_REPLACEMENT, 3) != NULL;
}

bool encoding_next_line(enum encoding_fault fault, struct slice *rest, struct slice *line)
{
    const char *end = rest->data + rest->size;
    for (const char *at = skip_ascii(rest->data, end); at < end; at = skip_ascii(rest->data, end)) {
        const char *before = memrchr(rest->data, '\n', (size_t)(at - rest->data));
        const char *from = before == NULL ? rest->data : before + 1;
        const char *to = memchr(at, '\n', (size_t)(end - at));
        to = to == NULL ? end : to;
        *line = (struct slice){from, (size_t)(to - from)};
        *rest = (struct slice){to, (size_t)(end - to)};
        if (fault == ENCODING_NOT_UTF8   ? !utf8_is_valid(line->data, line->size)
            : fault == ENCODING_REPLACED ? has_replacement(*line)
                                         : true) {
            return true;
        }
    }
    return false;
}

/* --- samples --- */

/*
 * Returns how much of a line fits into `room` without cutting a character. Unless the line is
 * UTF-8, it is cut at a blank, a comma or the like, which is not a second byte in any encoding;
 * without such a byte, it is cut after an even number of bytes.
 */
static size_t fitting_size(struct slice line, size_t room, bool is_utf8)
{
    if (line.size <= room) {
        return line.size;
    }
    size_t size = room;
    while (size > 0 &&
           (is_utf8 ? utf8_continues(line.data[size]) : (uint8_t)line.data[size] >= '0')) {
        size--;
    }
    size_t ascii = (size_t)(skip_ascii(line.data, line.data + room) - line.data);
    return size > ascii || is_utf8 ? size : room - (room - ascii) % 2;
}

static void take_sample(enum encoding_fault fault, struct slice text, struct sample *s)
{
    struct slice line;
    *s = (struct sample){.size = 0};
    while (s->size < SAMPLE_BYTES / 2 && encoding_next_line(fault, &text, &line)) {
        size_t ascii = (size_t)(skip_ascii(line.data, line.data + line.size) - line.data);
        size_t skipped = ascii > CONTEXT_BYTES ? ascii - CONTEXT_BYTES : 0;
        line = slice_after(line, skipped);
        size_t size = fitting_size(line, SAMPLE_BYTES - 1 - s->size, fault != ENCODING_NOT_UTF8);
        memcpy(s->bytes + s->size, line.data, size);
        s->size += size;
        s->bytes[s->size++] = '\n';
    }
}

static struct slice text_of_sample(const struct sample *s)
{
    return (struct slice){s->bytes, s->size};
}

/*
 * Converts a text back to the bytes that it was made from.
 * @return false if that fails, or if the bytes are all ASCII or contain a NUL, as in UTF-16
 */
static bool convert_back(struct sample *text, const char *given, struct sample *raw)
{
    iconv_t back = iconv_open(given, "UTF-8");
    if ((intptr_t)back == -1) {
        return false;
    }
    char *from = text->bytes;
    char *end = from + text->size;
    char *to = raw->bytes;
    size_t room = SAMPLE_BYTES;
    bool is_good = true;
    *raw = (struct sample){.size = 0};
    while (from < end && is_good) {
        const char *lost = memmem(from, (size_t)(end - from), RECODER_REPLACEMENT, 3);
        size_t left = (size_t)((lost == NULL ? end : lost) - from);
        is_good = iconv(back, &from, &left, &to, &room) == 0 && room > 0;
        if (is_good && lost != NULL) {
            *to++ = LOST_BYTE;
            room--;
            from += 3;
            raw->is_lossy = true;
        }
    }
    iconv_close(back);
    raw->size = (size_t)(to - raw->bytes);
    for (size_t i = 0; i < raw->size; i++) {
        raw->high += (uint8_t)raw->bytes[i] >= 0x80;
    }
    return is_good && raw->high > 0 && memchr(raw->bytes, '\0', raw->size) == NULL;
}

/* How much of the bytes beyond ASCII is UTF-8. */
struct utf8_share {
    size_t valid;
    size_t invalid;
    bool has_long; /* a character of three or four bytes */
};

static struct utf8_share count_utf8(struct slice bytes)
{
    struct utf8_share share = {0};
    const char *end = bytes.data + bytes.size;
    for (const char *at = skip_ascii(bytes.data, end); at < end; at = skip_ascii(at, end)) {
        size_t size = text_character(at, (size_t)(end - at));
        share.valid += size;
        share.invalid += size == 0;
        share.has_long = share.has_long || size > 2;
        at += size == 0 ? 1 : size;
    }
    return share;
}

/* --- a text that was converted --- */

/* Copies each non-ASCII word once: a repeated word, as in a column, is no further evidence. */
static void drop_repeats(const struct sample *all, struct sample *once)
{
    const char *end = all->bytes + all->size;
    *once = (struct sample){.is_lossy = all->is_lossy};
    for (const char *at = all->bytes, *to = at; at < end; at = to) {
        size_t high = 0;
        for (; to < end && (uint8_t)*to >= '@'; to++) { /* a second byte may be a letter */
            high += (uint8_t)*to >= 0x80;
        }
        to += to < end;
        size_t size = (size_t)(to - at);
        if (high > 0 && memmem(once->bytes, once->size, at, size) == NULL) {
            memcpy(once->bytes + once->size, at, size);
            once->size += size;
            once->high += high;
        }
    }
}

/* Whether the bytes were UTF-8. Two bytes of a non-Latin encoding may be valid UTF-8 by chance. */
static bool was_utf8(const struct sample *raw, const char *given)
{
    struct utf8_share share = count_utf8(text_of_sample(raw));
    bool is_enough = share.valid >= 12 || (share.has_long && share.valid >= 6);
    return share.invalid * 10 <= share.valid && (is_enough || encoding_is_latin(given));
}

/*
 * Whether the encoding `name` gives mostly other characters than `text` has. Encodings of one
 * language have most characters at the same bytes.
 */
static bool reads_otherwise(const char *name, const struct sample *raw, const struct sample *text)
{
    OWNED_BUFFER scratch = {.max = (size_t)4 * SAMPLE_BYTES};
    struct recoder *r = recoder_create(name);
    struct slice other = recoder_convert(r, text_of_sample(raw), &scratch);
    const char *end = other.data + other.size;
    size_t count = 0;
    size_t found = 0;
    recoder_destroy(r);
    for (const char *at = skip_ascii(other.data, end); at < end && count < 32; count++) {
        size_t size = text_character(at, (size_t)(end - at));
        found += memmem(text->bytes, text->size, at, size) != NULL;
        at = skip_ascii(at + (size == 0 ? 1 : size), end);
    }
    return found * 2 < count;
}

/* @param name  out: the encoding that the bytes have instead; "" if it is unknown */
static bool is_misread(struct slice text, const char *given, char name[ENCODING_NAME_BYTES])
{
    struct sample sample;
    struct sample raw;
    take_sample(ENCODING_MISREAD, text, &sample);
    if (sample.size == 0 || !convert_back(&sample, given, &raw)) {
        return false;
    }
    struct sample once;
    drop_repeats(&raw, &once);
    const struct sample *evidence = raw.is_lossy ? &raw : &once;
    if (was_utf8(evidence, given)) {
        snprintf(name, ENCODING_NAME_BYTES, "UTF-8");
        return strcasecmp(given, "utf-8") != 0 && strcasecmp(given, "utf8") != 0;
    }
    bool is_latin = encoding_is_latin(given);
    bool looks_latin = encoding_looks_latin(text_of_sample(&raw));
    bool is_doubted = is_latin ? encoding_looks_foreign(text_of_sample(&raw))
                               : looks_latin || evidence->high >= SURE_BYTES;
    if (!is_doubted) {
        return false;
    }
    if (!encoding_guess(text_of_sample(&raw), name)) {
        snprintf(name, ENCODING_NAME_BYTES, "%s", looks_latin ? "windows-1252" : "");
        return looks_latin || (is_latin && raw.is_lossy);
    }
    return (looks_latin || !encoding_is_latin(name)) && reads_otherwise(name, &raw, &sample);
}

enum encoding_fault encoding_check(struct slice text, const char *given)
{
    char name[ENCODING_NAME_BYTES];
    if (text.size == 0) {
        return ENCODING_FITS;
    }
    if (!utf8_is_valid(text.data, text.size)) {
        return ENCODING_NOT_UTF8;
    }
    return given == NULL                   ? ENCODING_FITS
           : is_misread(text, given, name) ? ENCODING_MISREAD
           : has_replacement(text)         ? ENCODING_REPLACED
                                           : ENCODING_FITS;
}

/* --- advice --- */

const char *encoding_fault_text(enum encoding_fault fault)
{
    return fault == ENCODING_NOT_UTF8 ? "is not UTF-8" : "does not fit the option encoding";
}

static bool is_word_byte(char c)
{
    return (uint8_t)c >= 0x80 || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
}

/* Returns the first non-ASCII word, from which the user can see whether the guess is right. */
static struct slice first_word(struct slice text)
{
    const char *end = text.data + text.size;
    const char *first = skip_ascii(text.data, end);
    const char *from = first;
    while (from > text.data && first - from < SHOWN_BYTES / 2 && is_word_byte(from[-1])) {
        from--;
    }
    const char *to = from;
    while (to < end && is_word_byte(*to)) {
        size_t size = text_character(to, (size_t)(end - to));
        bool is_control = size == 2 && *to == '\xc2' && (uint8_t)to[1] < 0xa0;
        if (size == 0 || is_control || (size_t)(to - from) + size > SHOWN_BYTES) {
            break;
        }
        to += size;
    }
    return (struct slice){from, (size_t)(to - from)};
}

static void advise_option(const char *name, const struct sample *raw, char *advice)
{
    OWNED_BUFFER scratch = {.max = (size_t)4 * SAMPLE_BYTES};
    struct recoder *r = recoder_create(name);
    struct slice word = first_word(recoder_convert(r, text_of_sample(raw), &scratch));
    recoder_destroy(r);
    if (word.size == 0 || raw->is_lossy) {
        snprintf(advice, ENCODING_ADVICE_BYTES, "encoding = \"%s\" most likely reads it", name);
    } else {
        snprintf(advice, ENCODING_ADVICE_BYTES,
                 "encoding = \"%s\" most likely reads it, as \"%.*s\"", name, (int)word.size,
                 word.data);
    }
}

/* Advises on packed, binary or UTF-16 input. Only file sources detect these formats themselves. */
static bool advise_format(struct slice text, char *advice)
{
    static const struct file_reading reading = {NULL, false};
    size_t size = text.size < SAMPLE_BYTES ? text.size : SAMPLE_BYTES;
    struct file_format f =
        file_format_find(text.data, size - (size > 2 && size % 2 == 1), &reading);
    if (file_format_is_packed(f.kind)) {
        snprintf(advice, ENCODING_ADVICE_BYTES, "it is compressed with %s: unpack it first",
                 file_format_name(f.kind));
    } else if (f.kind == FILE_OTHER) {
        snprintf(advice, ENCODING_ADVICE_BYTES, "it is %s: %s", f.what, f.advice);
    } else if (f.kind == FILE_ENCODED && memchr(text.data, '\0', size) != NULL) {
        snprintf(advice, ENCODING_ADVICE_BYTES, "encoding = \"%s\" most likely reads it",
                 f.encoding);
    }
    return *advice != '\0';
}

static void advise_bytes(struct slice text, char *advice)
{
    char name[ENCODING_NAME_BYTES];
    struct sample raw;
    struct utf8_share share = count_utf8(text);
    take_sample(ENCODING_NOT_UTF8, text, &raw);
    if (advise_format(text, advice) || advise_format(text_of_sample(&raw), advice)) {
        return;
    }
    if (share.valid >= 6 && share.valid >= 3 * share.invalid) {
        snprintf(advice, ENCODING_ADVICE_BYTES,
                 "the text around it is UTF-8, so it is damaged or has mixed encodings; "
                 "mill.latin1 converts a string from Windows-1252");
    } else if (memchr(raw.bytes, '\0', raw.size) == NULL &&
               encoding_guess(text_of_sample(&raw), name)) {
        advise_option(name, &raw, advice);
    } else {
        snprintf(advice, ENCODING_ADVICE_BYTES,
                 "if it is text, the option encoding reads it; iconv --list shows the names");
    }
}

void encoding_advise(enum encoding_fault fault, struct slice text, const char *given,
                     char advice[ENCODING_ADVICE_BYTES])
{
    char name[ENCODING_NAME_BYTES] = "";
    struct sample sample;
    struct sample raw;
    *advice = '\0';
    if (fault == ENCODING_NOT_UTF8) {
        advise_bytes(text, advice);
    } else if (!is_misread(text, given, name) || *name == '\0') {
        snprintf(advice, ENCODING_ADVICE_BYTES,
                 "bytes that %.30s does not have became U+FFFD; without the option, a warning "
                 "names the likely encoding",
                 given);
    } else if (strcmp(name, "UTF-8") == 0) {
        snprintf(advice, ENCODING_ADVICE_BYTES, "it is most likely UTF-8, which needs no option");
    } else {
        take_sample(ENCODING_MISREAD, text, &sample);
        (void)convert_back(&sample, given, &raw);
        advise_option(name, &raw, advice);
    }
}

void encoding_explain(struct slice text, const char *given, struct error *e)
{
    char advice[ENCODING_ADVICE_BYTES];
    const char *last = text.size == 0 ? NULL : memrchr(text.data, '\n', text.size);
    text.size = last == NULL ? text.size : (size_t)(last - text.data);
    enum encoding_fault fault = encoding_check(text, given);
    if (fault == ENCODING_FITS) {
        return;
    }
    encoding_advise(fault, text, given, advice);
    if (utf8_is_valid(e->message, strlen(e->message))) {
        error_prefix(e, "it %s; %s. The resulting error: ", encoding_fault_text(fault), advice);
    } else { /* nobody could read the names in the message */
        error_set(e, e->code, "it %s; %s", encoding_fault_text(fault), advice);
    }
}
