#include "pipeline/data/order.h"

#include "base/buffer.h"
#include "base/limits.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/key_value.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/numbers.h"

enum order_type { ORDER_OTHER, ORDER_STRING, ORDER_LIST };

/* @param text  out: of a string */
static enum order_type type_of(const struct mill_cell *value, struct slice *text)
{
    uint32_t count = 0;
    if (value->kind != MILL_PACKED) {
        return ORDER_OTHER;
    }
    if (msgpack_array_header(value->ptr, value->len, &count) > 0) {
        return ORDER_LIST;
    }
    struct mill_cell cell = cell_of_msgpack(cell_slice(value));
    if (cell.kind != MILL_STRING) {
        return ORDER_OTHER;
    }
    *text = cell_slice(&cell);
    return ORDER_STRING;
}

struct mill_cell order_of_msgpack(struct slice bytes)
{
    struct slice text;
    struct mill_cell number = number_of_msgpack(bytes);
    struct mill_cell packed = cell_bytes(MILL_PACKED, bytes);
    return number.kind != MILL_EMPTY || type_of(&packed, &text) == ORDER_OTHER ? number : packed;
}

/* Lists such as {1.5} and {1.50} are one key. Their bytes decide, and not which came first. */
static int compare_lists(struct slice a, struct slice b)
{
    char bytes[2][LIMIT_KEY_BYTES_MAX];
    struct buffer x = {.data = bytes[0], .capacity = sizeof bytes[0], .max = sizeof bytes[0]};
    struct buffer y = {.data = bytes[1], .capacity = sizeof bytes[1], .max = sizeof bytes[1]};
    bool are_keys = key_of_msgpack(a, &x) && key_of_msgpack(b, &y);
    int order = are_keys ? slice_compare(buffer_slice(&x), buffer_slice(&y)) : 0;
    return order != 0 ? order : slice_compare(a, b);
}

bool order_is_extreme(const struct mill_cell *next, const struct mill_cell *so_far, bool is_max)
{
    struct slice a = {"", 0};
    struct slice b = {"", 0};
    enum order_type type = type_of(next, &a);
    enum order_type other = type_of(so_far, &b);
    if (type == ORDER_OTHER || other == ORDER_OTHER) {
        return type == other ? number_is_extreme(next, so_far, is_max) : type == ORDER_OTHER;
    }
    int order = type != other          ? (int)type - (int)other
                : type == ORDER_STRING ? slice_compare(a, b)
                                       : compare_lists(cell_slice(next), cell_slice(so_far));
    return is_max ? order > 0 : order < 0;
}

static size_t skip_digits(const char *text, size_t size, size_t at)
{
    while (at < size && text[at] >= '0' && text[at] <= '9') {
        at++;
    }
    return at;
}

bool mill_order_is_numeral(const char *text, size_t size)
{
    size_t first = size > 0 && (text[0] == '-' || text[0] == '+');
    size_t end = skip_digits(text, size, first);
    bool has_point = end < size && text[end] == '.';
    end = has_point ? skip_digits(text, size, end + 1) : end;
    return end == size && size > first + has_point;
}
