#include "connectors/http/sse.h"

#include <ctype.h>

#include "base/unicode.h"

#define RETRY_DIGITS_MAX 9

void sse_init(struct sse *s, const char *wanted, size_t bytes_max)
{
    *s = (struct sse){.wanted = wanted};
    buffer_init(&s->line, bytes_max + sizeof BYTE_ORDER_MARK "data: ");
    buffer_init(&s->data, bytes_max + 1);
}

void sse_deinit(struct sse *s)
{
    buffer_deinit(&s->line);
    buffer_deinit(&s->data);
}

static void set_name(struct sse *s, struct slice name)
{
    s->is_wanted = s->wanted == NULL ||
                   (name.size > 0 ? slice_is(name, s->wanted) : strcmp(s->wanted, "message") == 0);
}

static void begin_event(struct sse *s)
{
    buffer_clear(&s->data);
    set_name(s, (struct slice){"", 0});
}

void sse_begin(struct sse *s)
{
    begin_event(s);
    buffer_clear(&s->line);
    memcpy(s->id, s->last_id, sizeof s->id);
    s->is_first_line = true;
    s->is_after_cr = false;
}

static void add_what_fits(struct buffer *b, const char *bytes, size_t size)
{
    (void)!buffer_append(b, bytes, size < b->max - b->size ? size : b->max - b->size);
}

static void end_event(struct sse *s, struct buffer *lines)
{
    memcpy(s->last_id, s->id, strlen(s->id) + 1);
    if (s->is_wanted && s->data.size > 0) {
        s->data.data[s->data.size - 1] = '\n';
        (void)!buffer_append(lines, s->data.data, s->data.size);
    }
    begin_event(s);
}

static void set_retry(struct sse *s, struct slice digits)
{
    int64_t ms = 0;
    for (size_t i = 0; i < digits.size; i++) {
        if (!isdigit((unsigned char)digits.data[i]) || i == RETRY_DIGITS_MAX) {
            return;
        }
        ms = 10 * ms + (digits.data[i] - '0');
    }
    s->retry_ms = ms;
}

static void take_field(struct sse *s, struct slice line)
{
    const char *colon = memchr(line.data, ':', line.size);
    struct slice name = {line.data, colon != NULL ? (size_t)(colon - line.data) : line.size};
    size_t at = name.size + (colon != NULL);
    at += at < line.size && line.data[at] == ' ';
    struct slice value = {line.data + at, line.size - at};
    if (slice_is(name, "data")) {
        add_what_fits(&s->data, value.data, value.size);
        add_what_fits(&s->data, " ", 1);
    } else if (slice_is(name, "event")) {
        set_name(s, value);
    } else if (slice_is(name, "retry")) {
        set_retry(s, value);
    } else if (slice_is(name, "id") && value.size <= SSE_ID_BYTES_MAX &&
               memchr(value.data, '\0', value.size) == NULL) {
        memcpy(s->id, value.data, value.size);
        s->id[value.size] = '\0';
    }
}

static void end_line(struct sse *s, struct buffer *lines)
{
    if (s->is_first_line) {
        buffer_drop(&s->line, utf8_mark_size(buffer_slice(&s->line)));
    }
    s->is_first_line = false;
    if (s->line.size == 0) {
        end_event(s, lines);
    } else {
        take_field(s, buffer_slice(&s->line));
    }
    buffer_clear(&s->line);
}

void sse_take(struct sse *s, struct slice bytes, struct buffer *lines)
{
    size_t start = 0;
    for (size_t i = 0; i < bytes.size; i++) {
        char c = bytes.data[i];
        if (c == '\r' || (c == '\n' && !s->is_after_cr)) {
            add_what_fits(&s->line, bytes.data + start, i - start);
            end_line(s, lines);
        }
        start = c == '\r' || c == '\n' ? i + 1 : start;
        s->is_after_cr = c == '\r';
    }
    add_what_fits(&s->line, bytes.data + start, bytes.size - start);
}
