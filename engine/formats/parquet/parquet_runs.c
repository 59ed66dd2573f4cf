#include "formats/parquet/parquet_runs.h"

#include "pipeline/data/varint.h"

#define GROUP 8
/* A shorter run saves less than it costs zstd, which does best on bytes of one kind. */
#define RUN_MIN 64

void parquet_runs_pack(const uint32_t *numbers, uint32_t count, uint32_t width, struct buffer *out)
{
    size_t size = (size_t)((count + GROUP - 1) / GROUP) * width;
    if (buffer_reserve(out, size + sizeof(uint64_t)) != 0) {
        return;
    }
    char *at = out->data + out->size;
    memset(at, 0, size);
    uint64_t bits = 0;
    uint32_t used = 0;
    for (uint32_t i = 0; i < count; i++) {
        bits |= (uint64_t)numbers[i] << used;
        used += width;
        memcpy(at, &bits, sizeof bits);
        at += used / 8;
        bits >>= used & ~7u;
        used %= 8;
    }
    out->size += size;
}

static void add_groups(const uint32_t *numbers, uint32_t count, uint32_t width, struct buffer *out)
{
    if (count > 0) {
        varint_append(out, (uint64_t)((count + GROUP - 1) / GROUP) << 1 | 1);
        parquet_runs_pack(numbers, count, width, out);
    }
}

void parquet_runs_repeat(uint32_t number, uint32_t count, uint32_t width, struct buffer *out)
{
    varint_append(out, (uint64_t)count << 1);
    (void)!buffer_append(out, &number, (width + 7) / 8);
}

void parquet_runs_write(const uint32_t *numbers, uint32_t count, uint32_t width, struct buffer *out)
{
    uint32_t written = 0;
    /* A run can only begin after a whole group. */
    for (uint32_t at = 0; at + RUN_MIN <= count;) {
        uint32_t end = at + 1;
        while (end < count && numbers[end] == numbers[at]) {
            end++;
        }
        if (end - at < RUN_MIN) {
            at += (end - at + GROUP - 1) / GROUP * GROUP;
            continue;
        }
        add_groups(numbers + written, at - written, width, out);
        parquet_runs_repeat(numbers[at], end - at, width, out);
        at = end;
        written = end;
    }
    add_groups(numbers + written, count - written, width, out);
}
