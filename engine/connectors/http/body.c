#include "connectors/http/body.h"

#include <inttypes.h>
#include <math.h>

#include "base/check.h"
#include "base/limits.h"
#include "pipeline/data/json/json_lines.h"
#include "pipeline/data/json/json_read.h"

#define NS_PER_MS 1000000
/* A row is added before the limit is checked, and escapes may make it six times as long. */
#define BYTES_MAX (LIMIT_POST_BYTES_MAX + 8 * LIMIT_RECORD_BYTES_MAX)

/* Alertmanager keeps the later of two ends, unless the new end has passed by Alertmanager's clock.
 * So we send an end this far in the past, in case that clock is behind ours. */
#define CLOCK_SKEW_MS 30000.0
#define FOR_EVER_MS   (100 * 365 * 24 * 3600e3)

struct row {
    struct slice id, labels, time, value;
    uint64_t number;
};

struct body_format {
    const char *name;
    const char *head;
    void (*add)(struct body *b, const struct row *row);
    const char *tail;
};

static void put(struct body *b, struct slice bytes)
{
    mill_json_raw(&b->bytes, bytes.data, bytes.size);
}

static void put_text(struct body *b, const char *text)
{
    mill_json_raw(&b->bytes, text, strlen(text));
}

static void add_element(struct body *b, const struct row *row)
{
    put_text(b, b->row_count > 0 ? "," : "");
    put(b, row->value);
}

static void add_json_line(struct body *b, const struct row *row)
{
    json_lines_add(&b->bytes, row->value);
}

static void add_text_line(struct body *b, const struct row *row)
{
    struct mill_cursor c;
    bool is_string = *row->value.data == '"' &&
                     mill_json_value(&c, row->value.data, row->value.size, &b->scratch) == NULL;
    put(b, is_string ? (struct slice){c.value.ptr, c.value.len} : row->value);
    put_text(b, "\n");
}

/* Consecutive rows with the same labels share a stream. */
static void choose_stream(struct body *b, struct slice labels)
{
    if (b->row_count > 0 && slice_equal(labels, buffer_slice(&b->last_labels))) {
        put_text(b, ",");
        return;
    }
    put_text(b, b->row_count > 0 ? "]},{\"stream\":" : "{\"stream\":");
    put(b, labels.size > 0 ? labels : slice_of(b->labels));
    put_text(b, ",\"values\":[");
    buffer_clear(&b->last_labels);
    mill_json_raw(&b->last_labels, labels.data, labels.size);
}

/* Loki drops an entry that repeats another entry's labels, time and line. We use the row's number
 * in the output as nanoseconds, so Loki drops a row that is sent again, but keeps equal rows and
 * their order. */
static void add_entry(struct body *b, const struct row *row)
{
    choose_stream(b, row->labels);
    put_text(b, "[\"");
    if (row->time.size > 0) {
        put(b, row->time);
    } else {
        mill_json_int64(&b->bytes, b->time_ms);
    }
    (void)!buffer_printf(&b->bytes, "%06" PRIu64 "\",", (b->rows_before + row->number) % NS_PER_MS);
    if (*row->value.data == '"') {
        put(b, row->value);
    } else {
        mill_json_string(&b->bytes, row->value.data, row->value.size);
    }
    put_text(b, "]");
}

/* Data streams take only "create". */
static void add_document(struct body *b, const struct row *row)
{
    if (slice_is(row->value, BODY_DELETION)) {
        put_text(b, "{\"delete\":{\"_id\":");
        put(b, row->id);
        put_text(b, "}}\n");
        return;
    }
    if (row->id.size > 0 && *row->id.data == '"') {
        put_text(b, "{\"index\":{\"_id\":");
        put(b, row->id);
    } else {
        (void)!buffer_printf(&b->bytes, "{\"create\":{\"_id\":\"%s-%" PRIu64 "\"", b->epoch_id,
                             row->number);
    }
    bool is_object = *row->value.data == '{';
    put_text(b, is_object ? "}}\n" : "}}\n{\"value\":");
    json_lines_add(&b->bytes, row->value);
    if (!is_object) {
        b->bytes.size--; /* the line end */
        put_text(b, "}\n");
    }
}

static void put_time(struct body *b, const char *name, double ms)
{
    char text[64];
    int size =
        mill_time_write(fmax(ms, 1), "%FT%T.%fZ", &(struct mill_time_form){0}, text, sizeof text);
    check(size > 0);
    (void)!buffer_printf(&b->bytes, ",\"%s\":\"%.*s\"", name, size, text);
}

/* Returns the time in the row's `field`, at most `max_ms`: event times may be ahead of the
 * clock. */
static double time_until(struct body *b, const struct row *row, const char *field, double max_ms)
{
    struct mill_cell time = json_member(row->value, field, &b->scratch);
    return time.kind == MILL_NUMBER ? fmin(time.num, max_ms) : max_ms;
}

/* A row that was written for another format lacks the labels by which a later row would resolve it.
 * So its alert gets no end, and Alertmanager resolves the alert after its resolve_timeout. */
static void put_foreign_alert(struct body *b, const struct row *row)
{
    struct slice key = json_member_text(row->value, "key");
    put(b, (struct slice){b->labels, strlen(b->labels) - 1});
    put_text(b, ",\"key\":");
    if (key.size > 0 && *key.data == '"') {
        put(b, key);
    } else {
        mill_json_string(&b->bytes, key.size > 0 ? key.data : "", key.size);
    }
    put_text(b, "},\"annotations\":{\"row\":");
    mill_json_string(&b->bytes, row->value.data, row->value.size);
    put_text(b, "}");
}

static void add_alert(struct body *b, const struct row *row)
{
    bool is_foreign = row->id.size == 0 || *row->id.data != '{';
    put_text(b, b->row_count > 0 ? ",{\"labels\":" : "{\"labels\":");
    if (is_foreign) {
        put_foreign_alert(b, row);
    } else {
        put(b, row->labels);
        put_text(b, ",\"annotations\":");
        put(b, row->id);
    }
    double now_ms = (double)b->time_ms;
    if (slice_is(json_member_text(row->value, "status"), "\"resolved\"")) {
        double end_ms = time_until(b, row, "time", now_ms - CLOCK_SKEW_MS);
        put_time(b, "startsAt", time_until(b, row, "since", end_ms));
        put_time(b, "endsAt", end_ms);
    } else if (!is_foreign) {
        double lasts_ms =
            b->resolve_ms > 0 ? fmin((double)b->resolve_ms, FOR_EVER_MS) : FOR_EVER_MS;
        put_time(b, "startsAt", time_until(b, row, "since", now_ms));
        put_time(b, "endsAt", now_ms + lasts_ms);
    }
    put_text(b, "}");
}

static const struct body_format formats[] = {
    {"alertmanager", "[", add_alert, "]"}, {"elastic", "", add_document, ""},
    {"json", "[", add_element, "]"},       {"loki", "{\"streams\":[", add_entry, "]}]}"},
    {"ndjson", "", add_json_line, ""},     {"single", "", add_element, ""},
    {"text", "", add_text_line, ""},
};

const struct body_format *body_format_of(const char *name)
{
    size_t i = 0;
    while (strcmp(formats[i].name, name) != 0) {
        i++;
        check(i < sizeof formats / sizeof *formats);
    }
    return &formats[i];
}

void body_begin(struct body *b)
{
    b->bytes.max = b->last_labels.max = b->scratch.max = BYTES_MAX;
    b->row_count = 0;
    buffer_clear(&b->bytes);
    put_text(b, b->format->head);
}

static bool take_line(struct slice *rest, struct slice *line)
{
    const char *end = memchr(rest->data, '\n', rest->size);
    if (end != NULL) {
        *line = (struct slice){rest->data, (size_t)(end - rest->data)};
        *rest = (struct slice){end + 1, rest->size - line->size - 1};
    }
    return end != NULL;
}

struct slice body_id_of(struct slice row)
{
    struct slice id = {"", 0};
    take_line(&row, &id);
    return id;
}

struct slice body_value_of(struct slice row)
{
    struct slice line;
    for (int i = 0; i < 3; i++) {
        take_line(&row, &line);
    }
    return row;
}

bool body_add(struct body *b, struct slice row, uint64_t number)
{
    struct row r = {.value = row, .number = number};
    if (!take_line(&r.value, &r.id) || !take_line(&r.value, &r.labels) ||
        !take_line(&r.value, &r.time) || r.value.size == 0) {
        return false;
    }
    b->first_row = b->row_count == 0 ? number : b->first_row;
    b->last_start = b->bytes.size;
    b->format->add(b, &r);
    b->row_count++;
    return true;
}

void body_remove_last(struct body *b)
{
    check(b->row_count > 1);
    b->bytes.size = b->last_start;
    b->row_count--;
}

size_t body_size(const struct body *b)
{
    return b->bytes.size + strlen(b->format->tail);
}

struct slice body_end(struct body *b)
{
    put_text(b, b->format->tail);
    check(b->row_count > 0 && !b->bytes.failed);
    return buffer_slice(&b->bytes);
}

void body_deinit(struct body *b)
{
    buffer_deinit(&b->bytes);
    buffer_deinit(&b->last_labels);
    buffer_deinit(&b->scratch);
}
