/* Goal: whatever is written as JSON is JSON, and numbers read back to the same double.
 * Input: taken as a double, as a string, as msgpack, as JSON with NaN, as a record to outline,
 * and as bytes for base64. */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/error.h"
#include "fuzz/fuzz.h"
#include "json_grammar.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_outline.h"

static void check_json(struct buffer *b)
{
    check(!b->failed && is_json(b->data, b->size));
    buffer_clear(b);
}

static void check_number(struct buffer *b, const uint8_t *data)
{
    double v = 0;
    memcpy(&v, data, sizeof v);
    check(mill_json_number(b, v) == (isfinite(v) != 0));
    if (!isfinite(v)) {
        return;
    }
    check(buffer_append_byte(b, 0) == 0);
    double back = strtod(b->data, NULL);
    check(memcmp(&back, &v, sizeof v) == 0);
    b->size--;
    check_json(b);
}

/* What has an outline is written as the record's table would be. */
static void check_outline(struct buffer *b, struct slice text, uint32_t nulls)
{
    OWNED_BUFFER outlines = {.max = 64 * text.size + 4096};
    OWNED_BUFFER sorted = {.max = b->max};
    uint32_t root = json_outline_read(&outlines, text, nulls);
    if (root != 0) {
        json_outline_add_value(b, &outlines, json_part_at(&outlines, root));
        check(!mill_json_sorted(&sorted, text.data, text.size, 1, nulls) ||
              slice_equal(buffer_slice(&sorted), buffer_slice(b)));
        check_json(b);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buffer b;
    buffer_init(&b, 64 * size + 100);
    if (size >= sizeof(double)) {
        check_number(&b, data);
    }
    mill_json_string(&b, (const char *)data, size);
    check_json(&b);
    json_add_base64(&b, data, size);
    check_json(&b);
    if (mill_json_add_finite(&b, (const char *)data, size)) {
        OWNED_BUFFER again = {.max = b.max};
        check(!is_json((const char *)data, size) && !mill_json_add_finite(&again, b.data, b.size));
        buffer_clear(&b);
    }
    check_outline(&b, (struct slice){(const char *)data, size}, MILL_NULLS_DROPPED);
    check_outline(&b, (struct slice){(const char *)data, size}, MILL_NULLS_KEPT);
    size_t used = 0;
    int rc = cell_msgpack_to_json((struct slice){(const char *)data, size}, &used, &b);
    check(rc == 0 || rc == MILL_ECORRUPT);
    if (rc == 0) {
        check_json(&b);
    }
    buffer_deinit(&b);
    return 0;
}
