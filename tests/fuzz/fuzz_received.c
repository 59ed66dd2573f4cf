/* Goal: whatever a peer sends as syslog, Flume, events or a webhook's body, only whole lines come
 * of it, in JSON where we write it, and the same ones however the bytes are divided. */
#include "base/check.h"
#include "connectors/flume/flume.h"
#include "connectors/http/sse.h"
#include "formats/logs/syslog.h"
#include "formats/logs/syslog_frames.h"
#include "fuzz/fuzz.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_check.h"
#include "pipeline/data/json/json_lines.h"

#define MESSAGE_BYTES_MAX 200

static void check_json(struct buffer *lines)
{
    json_make_utf8(lines, 0);
    for (size_t at = 0, fault = 0; at < lines->size;) {
        const char *end = memchr(lines->data + at, '\n', lines->size - at);
        check(end != NULL && lines->data[at] == '{');
        struct slice line = {lines->data + at, (size_t)(end - lines->data) - at};
        check(json_check(line, &fault) == NULL);
        at += line.size + 1;
    }
}

static void read_syslog(struct slice all, size_t step, struct buffer *lines)
{
    struct syslog_arrival arrival = {.sender = "::1", .time_ms = 1700000000000};
    struct syslog_frames f = {.message.max = MESSAGE_BYTES_MAX, .first = '<'};
    syslog_add_line(lines, all, &arrival);
    for (size_t at = 0; at < all.size; at += step) {
        for (struct slice rest = {all.data + at, step}; syslog_frames_take(&f, &rest);) {
            arrival.is_truncated = f.message.failed;
            if (f.message.size > 0) {
                syslog_add_line(lines, buffer_slice(&f.message), &arrival);
            }
            buffer_clear(&f.message);
        }
    }
    buffer_deinit(&f.message);
    check_json(lines);
}

static void read_flume(struct slice all, size_t step, struct buffer *lines)
{
    struct flume_frames f = {.call.max = MESSAGE_BYTES_MAX};
    enum flume_progress progress = FLUME_NEEDS_MORE;
    for (size_t at = 0; at < all.size && progress == FLUME_NEEDS_MORE; at += step) {
        progress = flume_frames_take(&f, &(struct slice){all.data + at, step});
    }
    struct flume_call call = {
        .form = f.serial % 3, .has_handshake = f.serial & 4, .takes_token = true};
    if (flume_read_call(&call, buffer_slice(&f.call), lines) && call.form == FLUME_EVENT) {
        check_json(lines);
    }
    buffer_deinit(&f.call);
}

static void read_events(struct slice all, size_t step, struct buffer *lines)
{
    struct sse s;
    sse_init(&s, "message", MESSAGE_BYTES_MAX);
    sse_begin(&s);
    for (size_t at = 0; at < all.size; at += step) {
        sse_take(&s, (struct slice){all.data + at, step}, lines);
    }
    check(strpbrk(s.last_id, "\r\n") == NULL);
    sse_deinit(&s);
}

static void compare(void (*read)(struct slice, size_t, struct buffer *), struct slice all)
{
    OWNED_BUFFER whole = {.max = INT32_MAX};
    OWNED_BUFFER bytewise = {.max = INT32_MAX};
    read(all, all.size, &whole);
    read(all, 1, &bytewise);
    check(slice_equal(buffer_slice(&whole), buffer_slice(&bytewise)));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice all = {(const char *)data, size};
    compare(read_syslog, all);
    compare(read_flume, all);
    compare(read_events, all);
    OWNED_BUFFER lines = {.max = INT32_MAX};
    size_t at = 0;
    json_lines_split(&lines, all, &at);
    check(at <= size);
    OWNED_BUFFER finite = {.max = INT32_MAX};
    check_json(mill_json_add_finite(&finite, lines.data, lines.size) ? &finite : &lines);
    return 0;
}
