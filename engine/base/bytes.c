#include "base/bytes.h"

#include "base/error.h"

int bytes_add_u8(struct buffer *b, uint8_t v)
{
    return buffer_append(b, &v, sizeof v);
}

int bytes_add_u16(struct buffer *b, uint16_t v)
{
    uint8_t raw[sizeof v];
    bytes_put_u16(raw, v);
    return buffer_append(b, raw, sizeof raw);
}

int bytes_add_u32(struct buffer *b, uint32_t v)
{
    uint8_t raw[sizeof v];
    bytes_put_u32(raw, v);
    return buffer_append(b, raw, sizeof raw);
}

int bytes_add_u64(struct buffer *b, uint64_t v)
{
    uint8_t raw[sizeof v];
    bytes_put_u64(raw, v);
    return buffer_append(b, raw, sizeof raw);
}

int bytes_add_string(struct buffer *b, const void *bytes, size_t size)
{
    if (size > UINT32_MAX) {
        b->failed = true;
        return MILL_ELIMIT;
    }
    int rc = buffer_reserve(b, size + sizeof(uint32_t));
    if (rc == 0) {
        rc = bytes_add_u32(b, (uint32_t)size);
    }
    return rc == 0 ? buffer_append(b, bytes, size) : rc;
}
