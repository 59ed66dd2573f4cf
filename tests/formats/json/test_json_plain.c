/* Goal: all readers of JSON agree on where a value ends, and the fast ones accept nothing that they
 * would read wrongly. Method: random values, valid and damaged, as a member of a record. A valid
 * one has a known end; json_check judges the damaged ones. */
#include "base/memory.h"
#include "formats/json/json_cut.h"
#include "formats/json/json_plain.h"
#include "pipeline/data/json/json_check.h"
#include "pipeline/data/json/json_outline.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/format/table/table_token.h"
#include "testing.h"

#define RECORD_HEAD      "{\"v\":"
#define RECORD_TAIL      ",\"z\":1}"
#define BYTES_MAX        ((size_t)1 << 20)
#define ONE_OF(r, texts) (texts)[chance_below(r, sizeof(texts) / sizeof *(texts))]

static void add(struct buffer *b, const char *text)
{
    assert_int_equal(buffer_append_text(b, text), 0);
}

/* Half of the strings are plain, and some are longer than one step of a search. */
static void add_string(struct chance *r, struct buffer *b)
{
    static const char *const plain[] = {"a", "]", "}", "{[", ",", ":", " ", "0123456789abc"};
    static const char *const other[] = {"a", "\\\"", "\\\\", "\\n", "\\u00e9", "é", "}", "abcdefg"};
    bool is_plain = chance_below(r, 2) == 0;
    add(b, "\"");
    for (uint32_t left = chance_below(r, chance_below(r, 4) == 0 ? 40 : 4); left > 0; left--) {
        add(b, is_plain ? ONE_OF(r, plain) : ONE_OF(r, other));
    }
    add(b, "\"");
}

static void add_value(struct chance *r, struct buffer *b, uint32_t depth)
{
    static const char *const scalars[] = {"true",
                                          "false",
                                          "null",
                                          "0",
                                          "7",
                                          "-0",
                                          "-12",
                                          "1.50",
                                          "2e3",
                                          "1E-2",
                                          "123456789012345",
                                          "1234567890123456",
                                          "12345678901234567",
                                          "123456789012345678901"};
    static const char *const commas[] = {",", ",", ",", ", ", ", ", " ,\t "};
    uint32_t kind = chance_below(r, depth < 4 ? 4 : 2);
    if (kind == 0) {
        add(b, ONE_OF(r, scalars));
        return;
    }
    if (kind == 1) {
        add_string(r, b);
        return;
    }
    add(b, kind == 2 ? "{" : "[");
    for (uint32_t i = 0, count = chance_below(r, 4); i < count; i++) {
        add(b, i > 0 ? ONE_OF(r, commas) : "");
        if (kind == 2) {
            add_string(r, b);
            add(b, chance_below(r, 4) == 0 ? ": " : ":");
        }
        add_value(r, b, depth + 1);
    }
    add(b, kind == 2 ? "}" : "]");
}

/* Make a record that zeros follow. @return its member "v" */
static struct slice make_record(struct chance *r, struct buffer *b)
{
    buffer_clear(b);
    add(b, RECORD_HEAD);
    add_value(r, b, 0);
    add(b, RECORD_TAIL);
    assert_int_equal(buffer_reserve(b, LIMIT_TEXT_PADDING), 0);
    memset(b->data + b->size, 0, LIMIT_TEXT_PADDING);
    return (struct slice){b->data + strlen(RECORD_HEAD), b->size - strlen(RECORD_HEAD RECORD_TAIL)};
}

static bool is_valid(const char *at, const char *end)
{
    size_t wrong_at = 0;
    return json_check_syntax((struct slice){at, (size_t)(end - at)}, &wrong_at) == NULL;
}

/* @return whether the outline took the record; then it is written as json_sorted.c writes it */
static bool writers_agree(struct slice record)
{
    OWNED_BUFFER outlines = {.max = BYTES_MAX};
    OWNED_BUFFER outlined = {.max = BYTES_MAX};
    OWNED_BUFFER sorted = {.max = BYTES_MAX};
    uint32_t root = json_outline_read(&outlines, record, MILL_NULLS_KEPT);
    if (root == 0) {
        return false;
    }
    json_outline_add_value(&outlined, &outlines, json_part_at(&outlines, root));
    assert_true(mill_json_sorted(&sorted, record.data, record.size, 1, MILL_NULLS_KEPT));
    assert_true(slice_equal(buffer_slice(&outlined), buffer_slice(&sorted)));
    return true;
}

static void finders_agree(struct slice record, struct slice value)
{
    OWNED_BUFFER scratch = {.max = BYTES_MAX};
    struct mill_cursor c;
    assert_true(mill_json_find(&c, record.data, record.size, "v", 1, &scratch));
    assert_ptr_equal(c.at, value.data + value.size);
    assert_true(slice_equal(json_member_text(record, "v"), value));
    assert_int_equal(json_member(record, "z", &scratch).kind, MILL_NUMBER);
    struct mill_slice rows[2];
    size_t size = record.size;
    assert_int_equal(json_cut(record.data, &size, record.data + size, false, rows, 2), 1);
    assert_int_equal(rows[0].len, record.size);
}

static void all_readers_find_the_end_of_a_valid_value(void **state)
{
    (void)state;
    struct chance r = {1};
    OWNED_BUFFER b = {.max = BYTES_MAX};
    uint32_t plain = 0;
    uint32_t outlined = 0;
    for (uint32_t round = 0; round < rounds(20000); round++) {
        struct slice value = make_record(&r, &b);
        const char *after = value.data + value.size;
        const char *end = b.data + b.size;
        assert_true(is_valid(b.data, end));
        assert_ptr_equal(json_skip(value.data, end), after);
        assert_int_equal(table_token_read(value.data, end).text.size, value.size);
        finders_agree(buffer_slice(&b), value);
        bool is_sure = true;
        const char *plain_end = plain_end_of_value(value.data, end, &is_sure);
        assert_true(plain_end == NULL || plain_end == after);
        plain += plain_end != NULL;
        outlined += writers_agree(buffer_slice(&b));
    }
    assert_true(plain > rounds(20000) / 3 && outlined > rounds(20000) / 3);
}

static void what_a_fast_reader_calls_checked_is_valid(void **state)
{
    (void)state;
    struct chance r = {2};
    OWNED_BUFFER b = {.max = BYTES_MAX};
    for (uint32_t round = 0; round < rounds(40000); round++) {
        struct slice value = make_record(&r, &b);
        const char *end = b.data + b.size;
        size_t damaged = strlen(RECORD_HEAD) + chance_below(&r, (uint32_t)value.size);
        b.data[damaged] =
            chance_of(&r, damaged == strlen(RECORD_HEAD) ? "\"{[0-t" : "\"\\{}[],: 0.-et\n\x01");
        OWNED char *exact = exact_copy(b.data, b.size);
        size_t skipped = (size_t)(json_skip(exact + strlen(RECORD_HEAD), exact + b.size) - exact);
        assert_true(skipped <= b.size);

        bool is_sure = true;
        const char *after = plain_end_of_value(value.data, end, &is_sure);
        assert_true(after == NULL || !is_sure || is_valid(value.data, after));
        assert_true(after == NULL || !is_valid(b.data, end) || after == b.data + skipped);
        struct table_token token = table_token_read(value.data, end);
        assert_true(token.kind == KIND_UNUSUAL ||
                    is_valid(value.data, value.data + token.text.size));
        OWNED_BUFFER outlines = {.max = BYTES_MAX};
        assert_true(json_outline_read(&outlines, buffer_slice(&b), MILL_NULLS_KEPT) == 0 ||
                    is_valid(b.data, end));
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_readers_find_the_end_of_a_valid_value),
        cmocka_unit_test(what_a_fast_reader_calls_checked_is_valid),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
