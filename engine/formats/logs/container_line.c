#include "formats/logs/container_line.h"

#include <string.h>

#include "base/check.h"
#include "pipeline/data/json/json_check.h"
#include "pipeline/data/json/json_escape.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/data/time/timestamp.h"

#define TIME_BYTES_MIN 20 /* 2024-05-13T10:00:00Z */

static bool read_time(struct slice text, int64_t *ms)
{
    static const struct mill_time_form usual = {0};
    return text.size >= TIME_BYTES_MIN && text.data[10] == 'T' &&
           timestamp_read(text, &usual, ms) == NULL;
}

static bool read_stream(struct slice name, bool *is_stderr)
{
    *is_stderr = slice_is(name, "stderr");
    return *is_stderr || slice_is(name, "stdout");
}

static struct slice take_word(struct slice *line)
{
    const char *blank = line->size == 0 ? NULL : memchr(line->data, ' ', line->size);
    struct slice word = {line->data, blank == NULL ? line->size : (size_t)(blank - line->data)};
    size_t taken = word.size + (blank != NULL);
    *line = slice_after(*line, taken);
    return word;
}

const char *container_line_read_cri(struct slice line, struct container_line *result,
                                    struct buffer *text)
{
    *result = (struct container_line){0};
    if (line.size > 0 && line.data[0] == '{') {
        return "not a CRI log: this is JSON; format = \"docker\" reads the logs of Docker";
    }
    if (!read_time(take_word(&line), &result->time_ms)) {
        return "not a CRI log: the line does not begin with a time such as 2024-05-13T10:00:00Z";
    }
    if (!read_stream(take_word(&line), &result->is_stderr)) {
        return "not a CRI log: there is no stdout or stderr after the time";
    }
    struct slice tags = take_word(&line); /* more tags may follow the first, after colons */
    bool has_tag = tags.size == 1 || (tags.size > 1 && tags.data[1] == ':');
    if (!has_tag || (tags.data[0] != 'F' && tags.data[0] != 'P')) {
        return "not a CRI log: there is no F or P after the stream";
    }
    result->is_partial = tags.data[0] == 'P';
    line.size -= !result->is_partial && line.size > 0 && line.data[line.size - 1] == '\r';
    int rc = buffer_append(text, line.data, line.size);
    check(rc == 0);
    return NULL;
}

/* @return the bytes between the quotes; data NULL: `json` is not a string */
static struct slice string_of(struct slice json)
{
    bool is_string = json.size >= 2 && json.data[0] == '"';
    return is_string ? (struct slice){json.data + 1, json.size - 2} : (struct slice){NULL, 0};
}

static const char *add_log(struct slice log, struct container_line *result, struct buffer *text)
{
    int rc = buffer_reserve(text, log.size + 1);
    check(rc == 0);
    char *into = text->data + text->size;
    size_t size = json_unescape(log.data, log.size, into);
    if (size == SIZE_MAX) {
        return "not a log of Docker: \"log\" has an invalid escape";
    }
    result->is_partial = size == 0 || into[size - 1] != '\n';
    if (!result->is_partial) {
        size -= size > 1 && into[size - 2] == '\r' ? 2 : 1;
    }
    text->size += size;
    return NULL;
}

const char *container_line_read_docker(struct slice line, struct container_line *result,
                                       struct buffer *text)
{
    *result = (struct container_line){0};
    size_t at = 0;
    struct mill_cursor cursor;
    struct slice json = json_trim(line);
    if (json.size == 0 || json.data[0] != '{' || json_check(json, &at) != NULL ||
        !mill_json_begin(&cursor, json.data, json.size)) {
        return read_time(take_word(&line), &result->time_ms)
                   ? "not a log of Docker: the line begins with a time; format = \"cri\" reads the "
                     "logs of containerd and CRI-O"
                   : "not a log of Docker: the line is not a valid JSON object";
    }
    struct slice log = {NULL, 0};
    bool has_stream = false;
    bool has_time = false;
    for (struct json_item item; json_next_item(&cursor, &item);) {
        if (slice_is(item.name, "\"log\"")) {
            log = string_of(item.value);
        } else if (slice_is(item.name, "\"stream\"")) {
            has_stream = read_stream(string_of(item.value), &result->is_stderr);
        } else if (slice_is(item.name, "\"time\"")) {
            has_time = read_time(string_of(item.value), &result->time_ms);
        } else if (slice_is(item.name, "\"attrs\"") && item.value.data[0] == '{') {
            result->attrs = item.value;
        }
    }
    if (log.data == NULL || !has_stream || !has_time) {
        return "not a log of Docker: it needs \"log\", \"stream\" and \"time\"; format = \"json\" "
               "reads other objects";
    }
    return add_log(log, result, text);
}
