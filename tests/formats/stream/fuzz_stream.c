/* Goal: no value makes the reader leave its buffers, and what it reads is written as JSON.
 * Input: a value; and for a record, the places of its decimals after a line end. */
#include <string.h>

#include "base/check.h"
#include "formats/stream/stream_values.h"
#include "fuzz/fuzz.h"
#include "pipeline/data/json/json_check.h"

static void read_value(struct slice text, size_t max)
{
    struct arena *scratch = mill_stream_open();
    OWNED_BUFFER packed = {.max = max};
    OWNED_BUFFER line = {.max = max};
    if (mill_stream_read_value(text.data, text.size, scratch, &packed) == NULL) {
        (void)mill_stream_add_value(&line, &packed);
        size_t at = 0;
        check(line.failed || json_check(buffer_slice(&line), &at) == NULL);
    }
    mill_stream_close(scratch);
}

static void read_record(struct slice text, struct slice places, size_t max)
{
    size_t at = 0;
    OWNED_BUFFER marked = {.max = max};
    if (json_check(text, &at) == NULL && json_check(places, &at) == NULL && places.data[0] == '[' &&
        mill_stream_read_record(text.data, text.size, places.data, places.size, &marked) == NULL) {
        check(json_check(buffer_slice(&marked), &at) == NULL);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const char *text = (const char *)data, *end = size > 0 ? memchr(text, '\n', size) : NULL;
    size_t first = end == NULL ? size : (size_t)(end - text), max = 64 * size + 100;
    read_value((struct slice){text, first}, max);
    if (end != NULL) {
        read_record((struct slice){text, first}, (struct slice){end + 1, size - first - 1}, max);
    }
    return 0;
}
