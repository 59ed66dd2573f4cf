#include "formats/json/json_cut.h"

#include <stdio.h>
#include <string.h>

#include "base/limits.h"
#include "base/unicode.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/data/json/json_scan.h"

#define NAME_BYTES_MAX   40
#define RECORD_SEPARATOR '\x1e' /* RFC 7464 */

static inline bool stands_between(char c)
{
    return json_is_blank(c) || c == ',' || c == '[' || c == ']' || c == RECORD_SEPARATOR;
}

const char *json_skip_between(const char *at, const char *end)
{
    while (at < end && stands_between(*at)) {
        at++;
    }
    return at;
}

/* --- one record ---
 *
 * The scan finds the brace that ends an object. It also notices that another record has begun
 * before the current record is finished, so that a broken record does not spoil the following
 * records. All other faults are left to the walk. */

enum scanned {
    SCAN_WHOLE, /* `at` is after the record */
    SCAN_SHORT, /* the text ends within the record */
    SCAN_WRONG  /* the fault is at `at` */
};

struct scan {
    const char *at;
    const char *end;
    uint64_t lists; /* bit n: the container at depth n is an array */
    uint32_t depth;
    char last; /* the last token: one of { [ , : or 'v' for a value or a name */
};

/* Scan from the opening quote to the closing quote. */
static enum scanned scan_string(struct scan *s)
{
    for (s->at++; s->at < s->end; s->at++) {
        if (*s->at == '"') {
            return SCAN_WHOLE;
        }
        if (*s->at == '\n') {
            return SCAN_WRONG;
        }
        s->at += *s->at == '\\';
    }
    s->at = s->end;
    return SCAN_SHORT;
}

static bool is_in_list(const struct scan *s)
{
    return s->depth > LIMIT_JSON_DEPTH_MAX || (s->lists >> (s->depth - 1) & 1) != 0;
}

static bool open_container(struct scan *s, char c)
{
    bool is_value =
        s->last == ':' || s->last == '[' || s->depth == 0 || (s->last == ',' && is_in_list(s));
    if (is_value && s->depth < LIMIT_JSON_DEPTH_MAX) {
        s->lists = (s->lists & ~(UINT64_C(1) << s->depth)) | (uint64_t)(c == '[') << s->depth;
    }
    s->depth += is_value;
    s->last = is_value ? c : s->last;
    return is_value;
}

static bool close_container(struct scan *s, char c)
{
    bool fits = s->depth > LIMIT_JSON_DEPTH_MAX || is_in_list(s) == (c == ']');
    s->depth -= fits;
    s->last = 'v';
    return fits;
}

static enum scanned scan_record(struct scan *s)
{
    for (; s->at < s->end; s->at++) {
        char c = *s->at;
        if (c == '"') {
            enum scanned string = scan_string(s);
            if (string != SCAN_WHOLE) {
                return string;
            }
            s->last = 'v';
        } else if (c == '{' || c == '[') {
            if (!open_container(s, c)) {
                return SCAN_WRONG;
            }
        } else if (c == '}' || c == ']') {
            if (!close_container(s, c)) {
                return SCAN_WRONG;
            }
            if (s->depth == 0) {
                s->at++;
                return SCAN_WHOLE;
            }
        } else if (!json_is_blank(c)) {
            s->last = c == ',' || c == ':' ? c : 'v';
        }
    }
    return SCAN_SHORT;
}

_Static_assert(LIMIT_JSON_DEPTH_MAX == 64, "bits of struct scan");

/* --- where the next record begins after a broken one --- */

/* How far a line is indented. @return -1: a record stands before `at` in its line */
static int64_t indent_of(const char *text, const char *at)
{
    const char *line = at;
    while (line > text && line[-1] != '\n') {
        if (!stands_between(*--line)) {
            return -1;
        }
    }
    return json_skip_indent(line, at) - line;
}

/* Find the next line that is indented at most `indent`, and begins a record or ends an array. */
static const char *find_line(const char *at, const char *end, int64_t indent)
{
    for (const char *newline = memchr(at, '\n', (size_t)(end - at)); newline != NULL;
         newline = memchr(newline + 1, '\n', (size_t)(end - newline - 1))) {
        const char *first = json_skip_indent(newline + 1, end);
        bool begins = first < end && (*first == '{' || *first == '[' || *first == ']');
        if (begins && first - newline - 1 <= indent) {
            return newline;
        }
    }
    return NULL;
}

/* Returns where a broken record ends, or NULL if the text does not show that. */
static const char *end_of_broken(const char *text, const char *start, const struct scan *s)
{
    if (s->depth == 1 && s->last == ',' && *s->at == '{') {
        return s->at; /* a new record begins where a name is expected */
    }
    int64_t indent = indent_of(text, start);
    if (indent >= 0) {
        return find_line(start, s->end, indent);
    }
    const char *closed = json_skip(start, s->end);
    return closed < s->end ? closed : memchr(start, '\n', (size_t)(s->end - start));
}

/* --- rows --- */

/* Returns the end of text that is not an object: the next object, or the end of the line. */
static const char *end_of_stray(const char *at, const char *end)
{
    while (at < end && *at != '{' && *at != '\n') {
        at = *at == '"' ? json_skip(at, end) : at + 1;
    }
    return at < end ? at : NULL;
}

/* @return NULL: more text is needed */
static const char *end_of_row(const char *text, const char *start, const char *end)
{
    if (*start != '{') {
        return end_of_stray(start, end);
    }
    struct scan s = {.at = start, .end = end};
    switch (scan_record(&s)) {
    case SCAN_WHOLE:
        return s.at;
    case SCAN_WRONG:
        return end_of_broken(text, start, &s);
    case SCAN_SHORT:
        break;
    }
    return NULL;
}

static struct mill_slice trim(const char *start, const char *end)
{
    while (end > start + 1 && (json_is_blank(end[-1]) || end[-1] == ',')) {
        end--;
    }
    return (struct mill_slice){.ptr = start, .len = (uint32_t)(end - start)};
}

uint32_t json_cut(const char *text, size_t *size, const char *own_end, bool is_whole,
                  struct mill_slice *rows, uint32_t rows_max)
{
    const char *end = text + *size;
    const char *used = text;
    uint32_t count = 0;
    while (count < rows_max) {
        const char *start = json_skip_between(used, end);
        if (start == end || start >= own_end) {
            used = start;
            break;
        }
        const char *after = end_of_row(text, start, end);
        if (after == NULL && !is_whole) {
            break;
        }
        used = after == NULL ? end : after;
        rows[count++] = trim(start, used);
    }
    *size = (size_t)(used - text);
    return count;
}

/* --- which texts --- */

/* Whether only blanks precede `at` in its line. */
static bool is_first(const char *at)
{
    do {
        at--;
    } while (json_is_indent(*at));
    return *at == '\n';
}

/* Whether a record ends in its first line, or breaks off there. */
static bool is_line(const struct scan *s, enum scanned result, const char *start)
{
    bool is_one = memchr(start, '\n', (size_t)(s->at - start)) == NULL;
    if (result == SCAN_WRONG) {
        return is_one || (*s->at == '{' && is_first(s->at));
    }
    const char *next = json_skip_indent(s->at, s->end);
    return is_one && (next == s->end || memchr(next, '\n', (size_t)(s->end - next)) != NULL);
}

/* Find the first line that begins with JSON: a comment may precede that line. */
static const char *find_start(const char *at, const char *end)
{
    while (at < end) {
        const char *first = json_skip_indent(at, end);
        if (first < end && *first != '\n' && (*first == '{' || stands_between(*first))) {
            return first;
        }
        const char *newline = memchr(first, '\n', (size_t)(end - first));
        at = newline == NULL ? end : newline + 1;
    }
    return end;
}

bool json_is_stream(struct slice head)
{
    const char *end = head.data + head.size;
    const char *start = find_start(head.data + utf8_mark_size(head), end);
    if (start == end || *start != '{') {
        return start < end;
    }
    struct scan s = {.at = start, .end = end};
    enum scanned result = scan_record(&s);
    return !is_line(&s, result, start);
}

/* --- records within a record --- */

static const char *skip_space(const char *at, const char *end, char also)
{
    while (at < end && (json_is_blank(*at) || *at == also)) {
        at++;
    }
    return at;
}

struct slice json_find_list(struct slice text)
{
    const char *end = text.data + text.size;
    const char *at = json_skip_between(text.data, end);
    at = skip_space(at, end, '{');
    while (at < end && *at == '"') {
        const char *name = at;
        const char *after = json_skip(name, end);
        at = skip_space(after, end, ':');
        if (at < end && *at == '[') {
            const char *item = skip_space(at + 1, end, ' ');
            if (item < end && *item == '{') {
                return (struct slice){name + 1, (size_t)(after - name) - 2};
            }
        }
        at = skip_space(json_skip(at, end), end, ',');
    }
    return (struct slice){NULL, 0};
}

const char *json_advise(struct slice text, const char *fault, char *into, size_t size)
{
    struct slice list = json_find_list(text);
    if (list.size == 0 || list.size > NAME_BYTES_MAX) {
        return fault;
    }
    snprintf(into, size, "%s; jq -c '.%.*s[]' writes the records in it one per line", fault,
             (int)list.size, list.data);
    return into;
}
