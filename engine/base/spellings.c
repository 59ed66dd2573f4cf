#include "base/spellings.h"

#include <stdlib.h>

#include "base/hex.h"
#include "base/memory.h"

#define BASE64_BYTES_MIN 6 /* a shorter value is in decoded words by chance */

/* The text after some decoding. It is never longer than the layer before. */
struct layer {
    const struct layer *outer; /* NULL: it is the text itself */
    char coding;
    uint32_t depth;
    struct slice text;
    const size_t *origins; /* of each byte and the end, in the outer layer; NULL for base64 */
    size_t from;           /* of base64: the word in the outer layer */
    size_t to;
};

struct search {
    struct slice value;
    struct buffer *found;
};

/* --- one escape. Each returns how many bytes of the text it has; 0: no escape begins it --- */

static size_t read_percent(struct slice text, char *into, size_t *size)
{
    int byte = text.size >= 3 ? hex_byte(text.data + 1) : -1;
    *into = (char)byte;
    *size = 1;
    return byte < 0 ? 0 : 3;
}

/* @return the number of \uXXXX; or -1 */
static int32_t read_unit(struct slice text)
{
    bool is_there = text.size >= 6 && text.data[0] == '\\' && text.data[1] == 'u';
    int high = is_there ? hex_byte(text.data + 2) : -1;
    int low = high < 0 ? -1 : hex_byte(text.data + 4);
    return low < 0 ? -1 : high * 256 + low;
}

static size_t read_backslash(struct slice text, char *into, size_t *size)
{
    static const char letters[] = "\"\\/'bfnrt";
    static const char meanings[] = "\"\\/'\b\f\n\r\t";
    static const uint8_t leads[] = {0, 0, 0xc0, 0xe0, 0xf0};
    const char *letter = text.size >= 2 ? memchr(letters, text.data[1], sizeof letters - 1) : NULL;
    if (letter != NULL) {
        *into = meanings[letter - letters];
        *size = 1;
        return 2;
    }
    int32_t code = read_unit(text);
    if (code < 0) {
        return 0;
    }
    int32_t second = code >> 10 == 0xd800 >> 10 ? read_unit(slice_after(text, 6)) : -1;
    bool is_pair = second >= 0xdc00 && second <= 0xdfff;
    code = is_pair ? 0x10000 + (code - 0xd800) * 0x400 + (second - 0xdc00) : code;
    *size = code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x10000 ? 3 : 4;
    for (size_t i = *size - 1; i > 0; i--, code >>= 6) {
        into[i] = (char)(0x80 | (code & 0x3f));
    }
    *into = (char)(leads[*size] | code);
    return is_pair ? 12 : 6;
}

/* @return -1 if it is not of the alphabet */
static int base64_digit(char c, char coding)
{
    if ((c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z')) {
        return c >= 'a' ? c - 'a' + 26 : c - 'A';
    }
    if (c >= '0' && c <= '9') {
        return c - '0' + 52;
    }
    const char *last = coding == 'b' ? "+/" : "-_";
    return c == last[0] ? 62 : c == last[1] ? 63 : -1;
}

/* --- layers --- */

static void add_match(const struct search *s, const struct layer *l, size_t from)
{
    struct spelling found = {.from = from, .to = from + s->value.size};
    for (; l->outer != NULL; l = l->outer) {
        if (l->origins == NULL) {
            found = (struct spelling){.from = l->from, .to = l->to};
        } else {
            found.from = l->origins[found.from];
            found.to = l->origins[found.to];
        }
        found.codings[l->depth - 1] = l->coding;
    }
    (void)!buffer_append(s->found, &found, sizeof found);
}

static bool begins_with(const char *text, struct slice value)
{
    size_t i = 0;
    while (i < value.size &&
           (text[i] == value.data[i] || (text[i] == '+' && value.data[i] == ' '))) {
        i++;
    }
    return i == value.size;
}

static void search_layer(const struct search *s, const struct layer *l);

static void search_unescaped(const struct search *s, const struct layer *outer, char coding)
{
    struct slice text = outer->text;
    if (memchr(text.data, coding, text.size) == NULL) {
        return;
    }
    OWNED char *bytes = memory_alloc(text.size);
    OWNED size_t *origins = memory_zero(text.size + 1, sizeof *origins);
    size_t size = 0;
    for (size_t at = 0; at < text.size;) {
        size_t count = 0;
        size_t taken = text.data[at] != coding ? 0
                       : coding == '%'
                           ? read_percent(slice_after(text, at), bytes + size, &count)
                           : read_backslash(slice_after(text, at), bytes + size, &count);
        if (taken == 0) {
            bytes[size] = text.data[at];
            taken = count = 1;
        }
        for (; count > 0; count--) {
            origins[size++] = at;
        }
        at += taken;
    }
    origins[size] = text.size;
    if (size < text.size) {
        search_layer(
            s, &(struct layer){outer, coding, outer->depth + 1, {bytes, size}, origins, 0, 0});
    }
}

/* Other letters may come before the word, so each of the first four may be its first. */
static void search_word(const struct search *s, const struct layer *outer, char coding, size_t from,
                        size_t to)
{
    size_t end = to;
    while (end < outer->text.size && end < to + 2 && outer->text.data[end] == '=') {
        end++;
    }
    OWNED char *bytes = memory_alloc(to - from);
    for (size_t first = from; first < from + 4; first++) {
        size_t size = 0;
        uint32_t bits = 0;
        for (size_t i = 0; first + i < to; i++) {
            bits = (bits & 0xff) << 6 | (uint32_t)base64_digit(outer->text.data[first + i], coding);
            if (i % 4 != 0) {
                bytes[size++] = (char)(bits >> (6 - 2 * (i % 4)));
            }
        }
        search_layer(
            s, &(struct layer){outer, coding, outer->depth + 1, {bytes, size}, NULL, first, end});
    }
}

static void search_words(const struct search *s, const struct layer *l, char coding)
{
    size_t from = 0;
    for (size_t at = 0; at <= l->text.size; at++) {
        if (at < l->text.size && base64_digit(l->text.data[at], coding) >= 0) {
            continue;
        }
        if (3 * (at - from) >= 4 * s->value.size) {
            search_word(s, l, coding, from, at);
        }
        from = at + 1;
    }
}

static void search_layer(const struct search *s, const struct layer *l)
{
    if (l->text.size < s->value.size) {
        return;
    }
    for (size_t at = 0; at + s->value.size <= l->text.size; at++) {
        if (begins_with(l->text.data + at, s->value)) {
            add_match(s, l, at);
            at += s->value.size - 1;
        }
    }
    if (l->depth == SPELLING_DEPTH_MAX) {
        return;
    }
    search_unescaped(s, l, '\\');
    search_unescaped(s, l, '%');
    if (s->value.size >= BASE64_BYTES_MIN) {
        search_words(s, l, 'b');
        search_words(s, l, 'u');
    }
}

/* The longest comes first, and then the simplest. If the order of decoding makes no difference,
 * JSON is the outer one. A word of both alphabets counts as plain base64. */
static int compare_spellings(const void *first, const void *second)
{
    const struct spelling *a = first;
    const struct spelling *b = second;
    if (a->from != b->from) {
        return a->from < b->from ? -1 : 1;
    }
    if (a->to != b->to) {
        return a->to > b->to ? -1 : 1;
    }
    static const char preferred[] = "\\%bu";
    int order = (int)strlen(a->codings) - (int)strlen(b->codings);
    for (size_t i = 0; order == 0 && a->codings[i] != '\0'; i++) {
        order = (int)(strchr(preferred, a->codings[i]) - strchr(preferred, b->codings[i]));
    }
    return order;
}

void spellings_find(struct slice text, struct slice value, struct buffer *found)
{
    if (value.size > 0) {
        search_layer(&(struct search){value, found}, &(struct layer){.text = text});
    }
    if (found->size > 0) {
        qsort(found->data, found->size / sizeof(struct spelling), sizeof(struct spelling),
              compare_spellings);
    }
}

void mill_spellings_find(const char *text, size_t text_size, const char *value, size_t value_size,
                         struct buffer *found)
{
    spellings_find((struct slice){text, text_size}, (struct slice){value, value_size}, found);
}
