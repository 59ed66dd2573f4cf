#include "pipeline/flow/reasons.h"

#include <ctype.h>
#include <string.h>

#include "base/hash.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/secret.h"
#include "base/text.h"
#include "base/unicode.h"

#define FRAME_START "\n\tat "

static void forget(struct reason *reason)
{
    memory_free(reason->text);
    memory_free(reason->first.name);
}

void reasons_clear(struct reasons *r)
{
    for (uint32_t i = 0; i < r->count; i++) {
        forget(&r->items[i]);
    }
    r->count = 0;
}

void reasons_deinit(struct reasons *r)
{
    reasons_clear(r);
    memory_free(r->items);
    *r = (struct reasons){0};
}

void reasons_remove(struct reasons *r, struct reason *which)
{
    forget(which);
    *which = r->items[--r->count];
}

/* --- when two failures have the same reason --- */

/* Returns the size of a message without its traceback. */
static size_t line_size(const char *message)
{
    return strcspn(message, "\n");
}

/*
 * Returns the size of the number at `index`, such as "12", "-0.5", "1e+06" or "0x1f"; 0 if there is
 * no number. The 2 in "price2" does not count.
 */
static size_t number_size(const char *text, size_t index)
{
    const char *at = text + index;
    size_t sign = *at == '-';
    if (index > 0 && (isalnum((unsigned char)at[-1]) || at[-1] == '_')) {
        return 0;
    }
    return isdigit((unsigned char)at[sign]) ? strspn(at, "-+.0123456789abcdefxABCDEF") : 0;
}

static uint64_t hash_form(const char *text, size_t size, const char *value)
{
    char form[LIMIT_REASON_BYTES];
    size_t kept = 0;
    size_t value_size = value == NULL ? 0 : strlen(value);
    const char *quote = memchr(text, '"', size);
    const char *last_quote = quote == NULL ? NULL : memrchr(text, '"', size);
    for (size_t at = 0; at < size && kept < sizeof form;) {
        size_t number = number_size(text, at);
        if (value_size > 0 && strncmp(text + at, value, value_size) == 0) {
            at += value_size;
        } else if (text + at == quote) { /* a value may have quotes in it */
            at += (size_t)(last_quote - quote) + 1;
        } else if (number > 0) {
            at += number;
        } else {
            form[kept++] = text[at++];
        }
    }
    return hash_bytes(form, kept);
}

/* Whether a message is Lua's own. Such messages name variables, and contain no values. */
static bool is_of_lua(const char *text, size_t size)
{
    return memmem(text, size, ": attempt to ", 13) != NULL ||
           memmem(text, size, ": bad argument #", 16) != NULL;
}

/* Returns `head` if the message's first `head` bytes are like "job.lua:3"; else 0. */
static size_t script_line_size(const char *message, size_t head)
{
    size_t digits = 0;
    while (digits < head && isdigit((unsigned char)message[head - 1 - digits])) {
        digits++;
    }
    return digits > 0 && digits < head && message[head - 1 - digits] == ':' ? head : 0;
}

/*
 * Hashes the words of a message that identify its reason. A function that is left by a tail call
 * ("return assert(...)") is in no traceback. Then the message may begin with the script's line;
 * otherwise the text after a colon is taken for a value: "no number: two".
 */
static uint64_t identify(const char *message, const char *value)
{
    size_t size = line_size(message);
    const char *colon = memmem(message, size, ": ", 2);
    size_t head = colon == NULL ? size : (size_t)(colon - message);
    const char *frame = strstr(message + size, FRAME_START);
    const char *line = frame == NULL ? message : frame + sizeof FRAME_START - 1;
    size_t line_length = frame == NULL ? script_line_size(message, head) : line_size(line);
    if (line_length == 0) {
        return hash_form(message, value == NULL ? head : size, value) | 1;
    }
    uint64_t hash = hash_bytes(line, line_length);
    return (is_of_lua(message, size) ? hash_bytes_seeded(message, size, hash) : hash) | 1;
}

/* --- counting --- */

static struct reason *find(const struct reasons *r, const struct reason *like)
{
    for (uint32_t i = 0; i < r->count; i++) {
        struct reason *reason = &r->items[i];
        if (reason->identity == like->identity && reason->kind == like->kind &&
            reason->operator_id == like->operator_id) {
            return reason;
        }
    }
    return NULL;
}

static uint32_t count_like(const struct reasons *r, const struct reason *like)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < r->count; i++) {
        count += r->items[i].kind == like->kind && r->items[i].operator_id == like->operator_id;
    }
    return count;
}

/*
 * Returns the reason's entry, or the entry for "other reasons" if the operator has too many.
 * Returns NULL if the entry must be created.
 * @param like  out: its identity is 0 if it counts among the other reasons
 */
static struct reason *find_or_full(const struct reasons *r, struct reason *like)
{
    struct reason *found = find(r, like);
    if (found == NULL && count_like(r, like) >= LIMIT_REASONS_OF_OPERATOR) {
        like->identity = 0;
        found = find(r, like);
    }
    return found;
}

struct reason *reasons_find(const struct reasons *r, const struct reason *like)
{
    struct reason copy = *like;
    return find_or_full(r, &copy);
}

static struct reason *append(struct reasons *r, const struct reason *like)
{
    r->items = memory_grow(r->items, (r->count + 1) * sizeof *r->items);
    struct reason *reason = &r->items[r->count++];
    *reason = *like;
    return reason;
}

/*
 * A script's error() may omit the line. Then `line` is set to the innermost function's line.
 * @return the size of `line`; 0 if the message has its line already
 */
static size_t missing_line(const char *message, const char **line)
{
    const char *frame = strstr(message, FRAME_START);
    size_t first_size = 0;
    for (*line = NULL; frame != NULL; frame = strstr(frame, FRAME_START)) {
        frame += sizeof FRAME_START - 1;
        const char *end = memmem(frame, line_size(frame), " in ", 4);
        size_t size = end == NULL ? line_size(frame) : (size_t)(end - frame);
        if (strncmp(message, frame, size) == 0) {
            return 0;
        }
        first_size = *line == NULL ? size : first_size;
        *line = *line == NULL ? frame : *line;
    }
    return first_size;
}

static char *copy_text(const char *message)
{
    const char *line = NULL;
    size_t size = line_size(message);
    size_t head = missing_line(message, &line);
    if (size < LIMIT_REASON_BYTES) {
        return text_format("%.*s%s%.*s", (int)head, line == NULL ? "" : line, head > 0 ? ": " : "",
                           (int)size, message);
    }
    return text_format("%.*s...", (int)utf8_start(message, LIMIT_REASON_BYTES), message);
}

struct reason *reasons_count_many(struct reasons *r, enum reason_kind kind, uint32_t operator_id,
                                  const char *message, const char *value, uint64_t count)
{
    struct reason like = {
        .kind = kind, .operator_id = operator_id, .identity = identify(message, value)};
    struct reason *reason = find_or_full(r, &like);
    if (reason != NULL) {
        reason->count += count;
        return NULL;
    }
    like.count = count;
    OWNED char *shown = secret_hide_quoted(message);
    like.text = copy_text(shown);
    like.first.source = REASON_NO_SOURCE;
    return append(r, &like);
}

static bool is_earlier(const struct reason_location *a, const struct reason_location *b)
{
    return a->epoch != b->epoch ? a->epoch < b->epoch : a->order < b->order;
}

static void take_texts(struct reason *reason, const struct reason *from)
{
    reason->text = memory_text(from->text);
    reason->first = from->first;
    reason->cause = from->cause;
    reason->first.name = from->first.name == NULL ? NULL : memory_text(from->first.name);
}

void reasons_add(struct reasons *into, const struct reasons *from)
{
    for (uint32_t i = 0; i < from->count; i++) {
        const struct reason *more = &from->items[i];
        struct reason like = *more;
        struct reason *reason = find_or_full(into, &like);
        if (reason == NULL) {
            take_texts(append(into, &like), more);
            continue;
        }
        reason->count += more->count;
        if (is_earlier(&more->first, &reason->first)) {
            forget(reason);
            take_texts(reason, more);
        }
    }
}

const struct reason *reasons_main(const struct reasons *r)
{
    const struct reason *most = NULL;
    for (uint32_t i = 0; i < r->count; i++) {
        const struct reason *reason = &r->items[i];
        bool is_failure = reason->kind == REASON_DEAD_LETTER || reason->kind == REASON_SKIPPED;
        if (is_failure &&
            (most == NULL || reason->count > most->count ||
             (reason->count == most->count && is_earlier(&reason->first, &most->first)))) {
            most = reason;
        }
    }
    return most;
}
