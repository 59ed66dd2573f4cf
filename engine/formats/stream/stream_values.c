#include "formats/stream/stream_values.h"

#include "base/memory.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_check.h"
#include "pipeline/data/json/json_decimals.h"
#include "pipeline/data/json/json_exact.h"

static const char too_large[] = "the value is too large";

void mill_stream_add_record(struct buffer *into, const char *text, size_t size,
                            struct buffer *scratch)
{
    buffer_clear(scratch);
    json_split_marks((struct slice){text, size}, into, scratch);
    if (scratch->size > 0) {
        json_add_text(into, ",\"decimals\":[");
        mill_json_raw(into, scratch->data + 1, scratch->size - 1);
        json_add_text(into, "]");
    }
}

bool mill_stream_add_value(struct buffer *into, const struct buffer *packed)
{
    size_t from = into->size;
    into->failed = into->failed || packed->failed;
    if (!into->failed) {
        json_exact_write_whole(buffer_slice(packed), into);
    }
    return !into->failed && into->data[from] == '{';
}

void mill_stream_add_id(struct buffer *into, const char *id, size_t size)
{
    static const char digits[] = "0123456789abcdef";
    for (const uint8_t *at = (const uint8_t *)id; at < (const uint8_t *)id + size; at++) {
        mill_json_raw(into, (const char[]){digits[*at >> 4], digits[*at & 15]}, 2);
    }
}

struct arena *mill_stream_open(void)
{
    return memory_zero(1, sizeof(struct arena));
}

void mill_stream_close(struct arena *scratch)
{
    arena_deinit(scratch);
    memory_free(scratch);
}

const char *mill_stream_read_record(const char *text, size_t size, const char *places,
                                    size_t places_size, struct buffer *into)
{
    buffer_clear(into);
    if (!json_join_marks((struct slice){text, size}, (struct slice){places, places_size}, into)) {
        return "decimals has a place that is not that of a number";
    }
    return into->failed ? too_large : NULL;
}

const char *mill_stream_read_value(const char *text, size_t size, struct arena *scratch,
                                   struct buffer *into)
{
    size_t at = 0;
    struct slice json = {text, size};
    const char *wrong = json_check(json, &at);
    buffer_clear(into);
    wrong = wrong == NULL ? json_exact_read_whole(json, scratch, into) : wrong;
    return wrong == NULL && into->failed ? too_large : wrong;
}
