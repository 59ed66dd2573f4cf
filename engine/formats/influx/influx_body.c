#include "formats/influx/influx_body.h"

#include "base/ffi.h"
#include "base/memory.h"
#include "formats/influx/influx_line.h"
#include "pipeline/source/received/received_message.h"

int influx_body_split(struct slice body, int64_t unit_ns, int64_t now_ns, struct buffer *messages)
{
    OWNED char *room = memory_alloc(INFLUX_ROOM(body.size));
    OWNED_BUFFER text = {.max = body.size + INFLUX_PADDING};
    OWNED_BUFFER line = {.max = INFLUX_ROOM(body.size)};
    (void)!buffer_append(&text, body.data, body.size);
    int rc = buffer_append(&text, (char[INFLUX_PADDING]){'\n'}, INFLUX_PADDING);
    const char *end = text.data + body.size;
    for (const char *at = text.data; at < end && rc == 0;) {
        struct influx_point p;
        const char *wrong = influx_parse((struct slice){at, (size_t)(end - at)}, unit_ns, room, &p);
        const char *newline = memchr(p.stop, '\n', (size_t)(end + 1 - p.stop));
        struct message m = {.value = {at, (size_t)(newline - at)}, .fault = wrong};
        bool is_point = wrong == NULL && p.measurement.size > 0;
        if (is_point && (unit_ns > 1 || !p.has_time)) {
            buffer_clear(&line);
            mill_json_raw(&line, at, (size_t)(p.fields_end - at));
            mill_json_raw(&line, " ", 1);
            mill_json_int64(&line, p.has_time ? p.time_ns : now_ns - now_ns % unit_ns);
            m.value = buffer_slice(&line);
        }
        rc = is_point || wrong != NULL ? received_message_add(messages, &m) : 0;
        at = newline + 1;
    }
    return rc;
}
