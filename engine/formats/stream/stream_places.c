#include "formats/stream/stream_places.h"

#include "base/check.h"
#include "base/min_max.h"
#include "pipeline/data/json/json.h"
#include "pipeline/script/host.h"

#define TEXT_BYTES (POSITION_BYTES / 3 * 4)

/* A stage that goes by arrival sorts by order, and then by position. So each line has an order of
 * its own: the number of its block, and these bits for its number there. */
#define LINE_BITS       22
#define LINE_MAX_NUMBER (((uint64_t)1 << LINE_BITS) - 1)
#define SOURCE_MASK     (~(uint64_t)0 << 56)

struct stream_places {
    uint64_t epoch;
    uint64_t order; /* of the block */
    uint64_t count; /* of its lines so far */
    struct carried by_line[LIMIT_CHUNK_RECORDS_MAX];
};

void mill_stream_add_place(const struct mill_control *c, uint32_t index, struct buffer *into)
{
    struct host *h = c->host;
    char bytes[POSITION_BYTES];
    struct input_position p = shuffle_position(
        &h->position.origin, &h->segments[h->position.segment].feeder, h->position.order, index);
    position_put(bytes, &p);
    json_add_base64(into, bytes, sizeof bytes);
}

struct stream_places *mill_stream_open_places(void)
{
    return memory_zero(1, sizeof(struct stream_places));
}

void mill_stream_close_places(struct stream_places *places)
{
    memory_free(places);
}

static struct input_position read_position(const char *text, size_t size)
{
    uint8_t bytes[TEXT_BYTES];
    if (size != TEXT_BYTES || json_read_base64(text, size, bytes) != POSITION_BYTES) {
        return (struct input_position){0};
    }
    struct input_position p = position_get((const char *)bytes);
    bool is_sound = p.partition >> (POSITION_PARTITION_BITS + 8) == 0 &&
                    p.block <= POSITION_BLOCK_MASK && position_end_of_path(&p) != 0;
    return is_sound ? p : (struct input_position){0};
}

void mill_stream_take_place(const struct mill_control *c, struct stream_places *places,
                            uint32_t index, const char *text, size_t size)
{
    struct host *h = c->host;
    uint64_t order = h->position.order;
    check(index < LIMIT_CHUNK_RECORDS_MAX);
    if (h->position.origin.carried != places->by_line) {
        struct shuffle_origin origin = h->position.origin;
        origin.carried = places->by_line;
        host_set_origin(h, &origin);
    }
    if (order != places->order || h->epoch.number != places->epoch) {
        places->epoch = h->epoch.number;
        places->order = order;
        places->count = 0;
    }
    uint64_t line = min_u64(places->count++, LINE_MAX_NUMBER);
    places->by_line[index] =
        (struct carried){(order & SOURCE_MASK) | (order & ~SOURCE_MASK) << LINE_BITS | line,
                         read_position(text, size)};
}
