#include "pipeline/data/msgpack.h"

#include <math.h>
#include <string.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/limits.h"
#include "pipeline/data/decimal.h"
#include "pipeline/data/msgpack_short.h"

#define EXACT_INTEGER_MAX 9007199254740992.0 /* 2^53 */

/* --- writing: each value in its shortest form --- */

/*
 * Appends the byte `first`, then the low `width` bytes of a number.
 * @param width  0, 1, 2, 4 or 8; a constant
 */
__attribute__((always_inline)) static inline void add_head(struct buffer *b, unsigned first,
                                                           uint64_t number, size_t width)
{
    if (buffer_reserve(b, 1 + width) != 0) {
        return; /* the failure sticks in b->failed */
    }
    char *at = b->data + b->size;
    b->size += 1 + width;
    at[0] = (char)first;
    if (width == 1) {
        at[1] = (char)number;
    } else if (width == 2) {
        bytes_put_u16(at + 1, (uint16_t)number);
    } else if (width == 4) {
        bytes_put_u32(at + 1, (uint32_t)number);
    } else if (width == 8) {
        bytes_put_u64(at + 1, number);
    }
}

/* @param first  the first byte for a width of 2; first + 1 is for a width of 4 */
static inline void add_wide(struct buffer *b, unsigned first, uint64_t number)
{
    if (number <= UINT16_MAX) {
        add_head(b, first, number, 2);
    } else {
        add_head(b, first + 1, number, 4);
    }
}

/* @param first  the first byte for a width of 1; the next two are for widths of 2 and 4 */
static inline void add_sized(struct buffer *b, unsigned first, uint64_t number)
{
    if (number <= UINT8_MAX) {
        add_head(b, first, number, 1);
    } else {
        add_wide(b, first + 1, number);
    }
}

void mill_pack_nil(struct buffer *b)
{
    add_head(b, 0xc0, 0, 0);
}

void mill_pack_boolean(struct buffer *b, bool v)
{
    add_head(b, v ? 0xc3 : 0xc2, 0, 0);
}

void mill_pack_uint64(struct buffer *b, uint64_t v)
{
    if (v > UINT32_MAX) {
        add_head(b, 0xcf, v, 8);
    } else if (v > INT8_MAX) {
        add_sized(b, 0xcc, v);
    } else {
        add_head(b, (unsigned)v, 0, 0);
    }
}

void mill_pack_int64(struct buffer *b, int64_t v)
{
    if (v >= 0) {
        mill_pack_uint64(b, (uint64_t)v);
    } else if (v >= -32) {
        add_head(b, (uint8_t)v, 0, 0);
    } else if (v >= INT8_MIN) {
        add_head(b, 0xd0, (uint64_t)v, 1);
    } else if (v >= INT16_MIN) {
        add_head(b, 0xd1, (uint64_t)v, 2);
    } else if (v >= INT32_MIN) {
        add_head(b, 0xd2, (uint64_t)v, 4);
    } else {
        add_head(b, 0xd3, (uint64_t)v, 8);
    }
}

void mill_pack_number(struct buffer *b, double v)
{
    bool whole = v >= -EXACT_INTEGER_MAX && v <= EXACT_INTEGER_MAX && v == (double)(int64_t)v;
    if (whole && !(v == 0 && signbit(v))) {
        mill_pack_int64(b, (int64_t)v);
        return;
    }
    add_head(b, 0xcb, double_bits(v), 8);
}

static inline void add_string_head(struct buffer *b, size_t size)
{
    if (size < 32) {
        add_head(b, 0xa0 | (unsigned)size, 0, 0);
    } else {
        add_sized(b, 0xd9, size);
    }
}

void mill_pack_string(struct buffer *b, const char *s, size_t size)
{
    if (size > UINT32_MAX) {
        b->failed = true;
        return;
    }
    add_string_head(b, size);
    (void)!buffer_append(b, s, size);
}

void mill_pack_array(struct buffer *b, uint32_t count)
{
    if (count < 16) {
        add_head(b, 0x90 | count, 0, 0);
    } else {
        add_wide(b, 0xdc, count);
    }
}

void mill_pack_map(struct buffer *b, uint32_t count)
{
    if (count < 16) {
        add_head(b, 0x80 | count, 0, 0);
    } else {
        add_wide(b, 0xde, count);
    }
}

static bool is_fixed_extension(size_t size)
{
    return size > 0 && size <= 16 && (size & (size - 1)) == 0;
}

static inline void add_extension_head(struct buffer *b, size_t size, unsigned type)
{
    if (is_fixed_extension(size)) {
        add_head(b, 0xd4 + (unsigned)__builtin_ctzll(size), type, 1);
    } else if (size <= UINT8_MAX) {
        add_head(b, 0xc7, size << 8 | type, 2);
    } else {
        add_wide(b, 0xc8, size);
        add_head(b, type, 0, 0);
    }
}

void msgpack_add_record_head(struct buffer *b, uint32_t size)
{
    add_extension_head(b, size, MSGPACK_RECORD);
}

void mill_pack_record(struct buffer *b, const char *json, size_t size)
{
    if (size > UINT32_MAX) {
        b->failed = true;
        return;
    }
    add_extension_head(b, size, MSGPACK_RECORD);
    (void)!buffer_append(b, json, size);
}

void msgpack_add_packed_record(struct buffer *b, struct slice json)
{
    size_t n = json.size;
    if (n > UINT32_MAX / 2) {
        b->failed = true;
        return;
    }
    size_t head = is_fixed_extension(n) ? 2 : n <= UINT8_MAX ? 3 : n <= UINT16_MAX ? 4 : 6;
    add_string_head(b, head + n);
    mill_pack_record(b, json.data, n);
}

static void add_with_text(struct buffer *b, double number, struct slice text, uint8_t type)
{
    char bytes[sizeof number];
    bytes_put_u64(bytes, double_bits(number));
    add_extension_head(b, sizeof bytes + text.size, type);
    (void)!buffer_append(b, bytes, sizeof bytes);
    (void)!buffer_append(b, text.data, text.size);
}

void msgpack_add_spelled(struct buffer *b, double number, struct slice text)
{
    add_with_text(b, number, text, MSGPACK_SPELLED);
}

void mill_pack_sum(struct buffer *b, double near, const char *text, size_t size)
{
    add_with_text(b, near, (struct slice){text, size}, MSGPACK_SUM);
}

void mill_pack_decimal(struct buffer *b, const struct mill_decimal *d)
{
    char text[DECIMAL_TEXT_BYTES];
    add_with_text(b, mill_decimal_number(d), decimal_format(d, text), MSGPACK_DECIMAL);
}

void mill_pack_unseen_null(struct buffer *b)
{
    add_extension_head(b, 4, MSGPACK_SPELLED);
    (void)!buffer_append(b, "null", 4);
}

/* --- reading --- */

/* What one header byte announces. */
struct head {
    size_t skip;    /* bytes of content */
    uint64_t count; /* of elements, or of members */
    unsigned each;  /* values of each: 1 in an array, 2 in a map */
    bool is_extension;
    uint8_t type;    /* of an extension; else 0 */
    bool is_spelled; /* also a decimal or a sum */
    bool is_bad;     /* also extensions that we do not write */
};

/*
 * For the headers from 0xc0 on: the width of the following size; if that is 0, the content's size.
 */
static const uint8_t widths[32] = {0, 0, 0, 0, 1, 2, 4, 1, 2, 4, 0, 0, 0, 0, 0, 0,
                                   0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 2, 4, 2, 4, 2, 4};
static const uint8_t contents[32] = {0, 0, 0, 0, 0, 0, 0, 0, 0,  0, 4, 8, 1, 2, 4, 8,
                                     1, 2, 4, 8, 1, 2, 4, 8, 16, 0, 0, 0, 0, 0, 0, 0};

static uint64_t read_size(struct reader *r, unsigned width)
{
    return width == 1 ? reader_u8(r) : width == 2 ? reader_u16(r) : reader_u32(r);
}

static inline struct head read_wide_header(struct reader *r, uint8_t byte)
{
    unsigned width = widths[byte - 0xc0];
    uint64_t size = width == 0 ? contents[byte - 0xc0] : read_size(r, width);
    if (byte >= 0xdc) {
        return (struct head){.count = size, .each = byte < 0xde ? 1 : 2};
    }
    struct head h = {.skip = size, .is_bad = byte == 0xc1}; /* which is never used */
    h.is_extension = (byte >= 0xc7 && byte <= 0xc9) || (byte >= 0xd4 && byte <= 0xd8);
    if (h.is_extension) {
        h.type = reader_u8(r);
        h.is_spelled =
            h.type == MSGPACK_SPELLED || h.type == MSGPACK_DECIMAL || h.type == MSGPACK_SUM;
        h.is_bad = h.type != MSGPACK_RECORD && !h.is_spelled;
    }
    return h;
}

/* Always inlined, so that each caller computes only the fields that it reads. */
__attribute__((always_inline)) static inline struct head read_head(struct reader *r)
{
    uint8_t byte = reader_u8(r);
    if (byte >= 0xc0 && byte < 0xe0) {
        return read_wide_header(r, byte);
    }
    if (byte >= 0x80 && byte <= 0x9f) {
        return (struct head){.count = byte & 0x0f, .each = byte < 0x90 ? 2 : 1};
    }
    return (struct head){.skip = byte >= 0xa0 && byte <= 0xbf ? byte & 0x1f : 0};
}

static inline size_t read_container(const void *bytes, size_t size, unsigned each, uint32_t *count)
{
    uint8_t first = size > 0 ? *(const uint8_t *)bytes : 0;
    if ((first & 0xf0) == (each == 1 ? 0x90 : 0x80)) {
        *count = first & 0x0fu;
        return 1;
    }
    struct reader r;
    reader_init(&r, bytes, size);
    struct head h = read_head(&r);
    *count = (uint32_t)h.count;
    return r.failed || h.each != each ? 0 : size - reader_left(&r);
}

size_t msgpack_array_header(const void *bytes, size_t size, uint32_t *count)
{
    return read_container(bytes, size, 1, count);
}

size_t msgpack_map_header(const void *bytes, size_t size, uint32_t *count)
{
    return read_container(bytes, size, 2, count);
}

struct msgpack_item msgpack_step(struct slice bytes, size_t *at)
{
    struct reader r = reader_of(slice_after(bytes, *at));
    struct head h = read_head(&r);
    reader_bytes(&r, h.skip);
    size_t end = bytes.size - reader_left(&r);
    struct msgpack_item item = {.is_map = h.each == 2, .count = (uint32_t)h.count};
    if (h.each == 0) {
        item.scalar = (struct slice){bytes.data + *at, end - *at};
    }
    *at = end;
    return item;
}

struct slice msgpack_record(struct slice value)
{
    const uint8_t *b = (const uint8_t *)value.data;
    if (value.size >= 3 && b[0] == 0xc7 && b[2] == MSGPACK_RECORD && b[1] <= value.size - 3) {
        return (struct slice){value.data + 3, b[1]};
    }
    struct reader r = reader_of(value);
    struct head h = read_head(&r);
    struct slice json = reader_bytes(&r, h.skip);
    bool is_record = !r.failed && h.is_extension && !h.is_bad && !h.is_spelled;
    return is_record ? json : (struct slice){NULL, 0};
}

static bool is_spelling(struct slice content)
{
    size_t end = sizeof(double);
    while (end < content.size && msgpack_is_of_number(content.data[end])) {
        end++;
    }
    return (end == content.size && end > sizeof(double)) || slice_is(content, "null");
}

struct slice msgpack_spelling(struct slice value, double *number)
{
    struct reader r = reader_of(value);
    struct head h = read_head(&r);
    struct slice content = reader_bytes(&r, h.skip);
    *number = (double)NAN;
    if (r.failed || !h.is_spelled) {
        return (struct slice){NULL, 0};
    }
    if (content.size <= sizeof *number) {
        return (struct slice){"null", 4};
    }
    uint64_t bits = bytes_get_u64(content.data);
    memcpy(number, &bits, sizeof bits);
    return (struct slice){content.data + sizeof bits, content.size - sizeof bits};
}

bool msgpack_is_decimal(struct slice value)
{
    struct reader r = reader_of(value);
    return read_head(&r).type == MSGPACK_DECIMAL;
}

bool msgpack_is_sum(struct slice value)
{
    struct reader r = reader_of(value);
    return read_head(&r).type == MSGPACK_SUM;
}

static int scan(const void *bytes, size_t size, bool takes_extensions, size_t *value_size)
{
    struct reader r;
    reader_init(&r, bytes, size);
    uint64_t left[LIMIT_VALUE_DEPTH_MAX + 1]; /* values still to come, by depth */
    int depth = 0;
    left[0] = 1;
    while (depth >= 0) {
        if (left[depth] == 0) {
            depth--;
            continue;
        }
        left[depth]--;
        struct head h = read_head(&r);
        struct slice content = reader_bytes(&r, h.skip);
        if (r.failed || h.is_bad || h.count * h.each > reader_left(&r) ||
            (h.is_extension && (!takes_extensions || (h.is_spelled && !is_spelling(content))))) {
            return MILL_ECORRUPT;
        }
        if (h.each > 0) {
            if (depth == LIMIT_VALUE_DEPTH_MAX) {
                return MILL_ECORRUPT;
            }
            left[++depth] = h.count * h.each;
        }
    }
    *value_size = size - reader_left(&r);
    return 0;
}

int msgpack_scan(const void *bytes, size_t size, size_t *value_size)
{
    return scan(bytes, size, true, value_size);
}

/* Not inlined, so that short forms do not pay for its stack frame. */
__attribute__((noinline)) static struct slice next_scanned(struct slice bytes, size_t *at)
{
    struct slice value = {bytes.data + *at, 0};
    if (msgpack_scan(value.data, bytes.size - *at, &value.size) != 0) {
        return (struct slice){NULL, 0};
    }
    *at += value.size;
    return value;
}

struct slice msgpack_next(struct slice bytes, size_t *at)
{
    if (*at >= bytes.size) {
        return (struct slice){NULL, 0};
    }
    const uint8_t *b = (const uint8_t *)bytes.data + *at;
    size_t left = bytes.size - *at;
    size_t size = b[0] == 0xd9 && left > 1 ? 2u + b[1] : msgpack_short_sizes[b[0]];
    if (size == 0 || size > left) {
        return next_scanned(bytes, at);
    }
    *at += size;
    return (struct slice){(const char *)b, size};
}

bool msgpack_is_plain(const void *bytes, size_t size)
{
    size_t value_size = 0;
    return scan(bytes, size, false, &value_size) == 0 && value_size == size;
}

enum msgpack_found msgpack_measure(const void *bytes, size_t size, size_t *value_size)
{
    struct reader r;
    reader_init(&r, bytes, size);
    uint64_t left = 1; /* values still to come, at all depths */
    while (left > 0) {
        struct head h = read_head(&r);
        left += h.count * h.each - 1;
        if (h.is_bad && !h.is_extension) {
            return MSGPACK_NONE;
        }
        if (left > LIMIT_RECORD_BYTES_MAX || h.skip > LIMIT_RECORD_BYTES_MAX) {
            return MSGPACK_NONE;
        }
        reader_bytes(&r, h.skip);
        if (r.failed) {
            return MSGPACK_SHORT;
        }
    }
    *value_size = size - reader_left(&r);
    return MSGPACK_WHOLE;
}
