/* Goal: no body makes the parser leave its buffers. Each point that the listener logs can be read
 * again as a whole, has a time, and gives valid JSON. */
#include "base/check.h"
#include "base/memory.h"
#include "formats/influx/influx_body.h"
#include "formats/influx/influx_line.h"
#include "fuzz/fuzz.h"
#include "pipeline/data/json/json_check.h"
#include "pipeline/source/received/received_message.h"

static void read_again(const struct message *m)
{
    size_t size = m->value.size;
    OWNED char *text = memory_alloc(size + INFLUX_PADDING);
    OWNED char *room = memory_alloc(INFLUX_ROOM(size));
    memcpy(text, m->value.data, size);
    memset(text + size, '1', INFLUX_PADDING);
    text[size] = size % 2 == 0 ? '\n' : '\r';
    struct influx_point p;
    const char *wrong = influx_parse((struct slice){text, size}, 1, room, &p);
    check(p.stop <= text + size);
    if (m->fault == NULL) {
        size_t at = 0;
        check(wrong == NULL && p.has_time && p.stop + 1 >= text + size);
        check(json_check(p.measurement, &at) == NULL && json_check(p.tags, &at) == NULL &&
              json_check(p.fields, &at) == NULL);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    OWNED_BUFFER messages = {.max = SIZE_MAX / 2};
    struct slice body = {(const char *)data, size};
    check(influx_body_split(body, size % 3 == 0 ? 1000 : 1, 5, &messages) == 0);
    for (struct slice rest = buffer_slice(&messages); rest.size > 0;) {
        struct message m;
        check(received_message_next(&rest, &m));
        read_again(&m);
    }
    return 0;
}
