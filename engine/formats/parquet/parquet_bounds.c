#include "formats/parquet/parquet_bounds.h"

#include <math.h>

#include "base/unicode.h"

static struct parquet_bound exactly(const void *bytes, size_t size)
{
    struct parquet_bound b = {.size = size, .is_exact = true};
    memcpy(b.bytes, bytes, size);
    return b;
}

static struct parquet_bounds of_booleans(struct slice values)
{
    bool min = memchr(values.data, 0, values.size) == NULL;
    bool max = memchr(values.data, 1, values.size) != NULL;
    return (struct parquet_bounds){true, exactly(&min, 1), exactly(&max, 1)};
}

/* @param sign  the bit that is flipped to make the values sort as unsigned numbers */
static struct parquet_bounds of_integers(struct slice values, uint64_t sign)
{
    uint64_t min = UINT64_MAX;
    uint64_t max = 0;
    for (size_t at = 0; at < values.size; at += sizeof min) {
        uint64_t v = 0;
        memcpy(&v, values.data + at, sizeof v);
        v ^= sign;
        min = v < min ? v : min;
        max = v > max ? v : max;
    }
    min ^= sign;
    max ^= sign;
    return (struct parquet_bounds){true, exactly(&min, sizeof min), exactly(&max, sizeof max)};
}

static struct parquet_bounds of_doubles(struct slice values)
{
    double min = HUGE_VAL;
    double max = -HUGE_VAL;
    for (size_t at = 0; at < values.size; at += sizeof min) {
        double v = 0;
        memcpy(&v, values.data + at, sizeof v);
        if (isnan(v)) {
            return (struct parquet_bounds){.are_known = false};
        }
        min = v < min ? v : min;
        max = v > max ? v : max;
    }
    /* The format asks for this, since some readers sort -0 before 0. */
    min = min == 0 ? -0.0 : min;
    max = max == 0 ? 0.0 : max;
    return (struct parquet_bounds){true, exactly(&min, sizeof min), exactly(&max, sizeof max)};
}

static bool is_decimal_less(const char *a, const char *b)
{
    return *a != *b ? (int8_t)*a < (int8_t)*b : memcmp(a, b, PARQUET_DECIMAL_BYTES) < 0;
}

static struct parquet_bounds of_decimals(struct slice values)
{
    const char *min = values.data;
    const char *max = values.data;
    for (const char *v = min; v < values.data + values.size; v += PARQUET_DECIMAL_BYTES) {
        min = is_decimal_less(v, min) ? v : min;
        max = is_decimal_less(max, v) ? v : max;
    }
    return (struct parquet_bounds){true, exactly(min, PARQUET_DECIMAL_BYTES),
                                   exactly(max, PARQUET_DECIMAL_BYTES)};
}

static inline bool is_less(struct slice a, struct slice b)
{
    return slice_compare(a, b) < 0;
}

static struct parquet_bound prefix_of(struct slice text)
{
    bool fits = text.size <= PARQUET_BOUND_BYTES;
    struct parquet_bound b =
        exactly(text.data, fits ? text.size : utf8_start(text.data, PARQUET_BOUND_BYTES));
    b.is_exact = fits;
    return b;
}

/*
 * Make a prefix greater than all strings that begin with it. A character whose last byte cannot
 * grow within UTF-8 is dropped.
 * @return false if no character is left
 */
static bool round_up(struct parquet_bound *b)
{
    for (; b->size > 0; b->size = utf8_start(b->bytes, b->size - 1)) {
        uint8_t last = (uint8_t)b->bytes[b->size - 1];
        if (last != 0x7f && last < 0xbf) {
            b->bytes[b->size - 1] = (char)(last + 1);
            return true;
        }
    }
    return false;
}

static struct parquet_bounds of_strings(struct slice values)
{
    struct slice min = {"", 0};
    struct slice max = {"", 0};
    for (size_t at = 0; at < values.size;) {
        size_t size = parquet_value_size(PARQUET_STRING, values.data + at);
        struct slice v = {values.data + at + sizeof(uint32_t), size - sizeof(uint32_t)};
        min = at == 0 || is_less(v, min) ? v : min;
        max = is_less(max, v) ? v : max;
        at += size;
    }
    struct parquet_bounds b = {.min = prefix_of(min), .max = prefix_of(max)};
    b.are_known = b.max.is_exact || round_up(&b.max);
    return b;
}

struct parquet_bounds parquet_bounds_find(enum parquet_type type, struct slice values)
{
    switch (values.size == 0 ? PARQUET_NULL : type) {
    case PARQUET_BOOLEAN:
        return of_booleans(values);
    case PARQUET_INT64:
    case PARQUET_TIME:
    case PARQUET_LOCAL:
        return of_integers(values, UINT64_C(1) << 63);
    case PARQUET_UINT64:
        return of_integers(values, 0);
    case PARQUET_DOUBLE:
        return of_doubles(values);
    case PARQUET_DECIMAL:
        return of_decimals(values);
    case PARQUET_STRING:
        return of_strings(values);
    case PARQUET_NULL:
    case PARQUET_JSON:
        break;
    }
    return (struct parquet_bounds){.are_known = false};
}
