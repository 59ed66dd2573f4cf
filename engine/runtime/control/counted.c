#include "runtime/control/counted.h"

#include "pipeline/data/msgpack.h"
#include "pipeline/data/pack.h"

#define HEADER_BYTES_MAX 5

static void put_header(struct buffer *b, size_t begin, bool is_map)
{
    char header[HEADER_BYTES_MAX];
    size_t end = b->size;
    uint32_t count = 0;
    for (size_t at = begin; at < end && !b->failed; count++) {
        b->failed = msgpack_next(buffer_slice(b), &at).size == 0;
    }
    (is_map ? pack_map : pack_array)(b, is_map ? count / 2 : count);
    if (!b->failed) {
        size_t size = b->size - end;
        memcpy(header, b->data + end, size);
        memmove(b->data + begin + size, b->data + begin, end - begin);
        memcpy(b->data + begin, header, size);
    }
}

void counted_list(struct buffer *b, size_t begin)
{
    put_header(b, begin, false);
}

void counted_map(struct buffer *b, size_t begin)
{
    put_header(b, begin, true);
}
