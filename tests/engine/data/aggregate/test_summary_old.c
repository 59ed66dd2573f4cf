/* Goal: what summarize{} kept before format 4 is read whole; other bytes are damage. Method: such a
 * value as the program wrote it then, cut anywhere. tests/e2e/test_windows.py opens one of its
 * stores. */
#include <string.h>

#include "base/error.h"
#include "data/aggregate/summary_old.h"
#include "testing.h"

static const char *const kinds[] = {"count", "sum",      "avg",   "min",
                                    "max",   "distinct", "first", "last"};

static void add_text(struct buffer *b, const char *text)
{
    mill_pack_string(b, text, strlen(text));
}

static void add_number(struct buffer *b, const char *name, double v)
{
    add_text(b, name);
    mill_pack_number(b, v);
}

static void add_set(struct buffer *b, const char *name, const char *values)
{
    add_text(b, name);
    mill_pack_map(b, (uint32_t)strlen(values));
    for (; *values != '\0'; values++) {
        const char encoded[] = {'\x20', *values};
        mill_pack_string(b, encoded, sizeof encoded);
        mill_pack_boolean(b, true);
    }
}

/* @param packed  msgpack; NULL: the value is the number 7 */
static void add_entry(struct buffer *b, const char *name, const char *packed)
{
    add_text(b, name);
    mill_pack_array(b, packed != NULL ? 8 : 5);
    if (packed != NULL) {
        add_text(b, packed);
    } else {
        mill_pack_number(b, 7);
    }
    for (int i = 1; i <= 4; i++) {
        mill_pack_number(b, i * 1e12);
    }
    if (packed != NULL) {
        mill_pack_number(b, 0);
        mill_pack_number(b, 0);
        mill_pack_boolean(b, true);
    }
}

static void write_old(struct buffer *b)
{
    mill_pack_map(b, 12);
    add_number(b, "a.avg", 10);
    add_number(b, "a.avg.2", 4);
    add_set(b, "a.distinct", "xy");
    add_entry(b, "a.first", NULL);
    add_number(b, "a.max", 9);
    add_number(b, "b.count", 3);
    add_set(b, "b.distinct", "yz");
    add_entry(b, "b.last", "\x91\x05"); /* [5] */
    add_number(b, "b.min", -1.5);
    add_number(b, "c.sum", 0);
    add_number(b, "gone.count", 3);
    add_set(b, "gone.distinct", "q");
}

struct form {
    struct summary_part parts[LIMIT_SUMMARY_PARTS_MAX];
    struct summary_form form;
    struct buffer bytes;
};

/* Each kind as a, as b, and c.sum: 17 aggregates. */
static void make_form(struct form *f)
{
    buffer_init(&f->bytes, 1000);
    for (int i = 0; i < 17; i++) {
        const char *name = i == 16 ? "c" : i < 8 ? "a" : "b";
        int kind = i == 16 ? SUMMARY_SUM : i % 8;
        assert_true(kind < (int)(sizeof kinds / sizeof *kinds));
        summary_add_part(&f->bytes, (enum summary_kind)kind, (struct slice){name, 1});
    }
    assert_true(summary_read_form(buffer_slice(&f->bytes), f->parts, &f->form));
}

static void all_aggregates_are_read(void **state)
{
    (void)state;
    struct mill_cell r[LIMIT_SUMMARY_PARTS_MAX];
    struct form f;
    struct buffer old;
    struct buffer into;
    buffer_init(&old, 10000);
    buffer_init(&into, 10000);
    make_form(&f);
    write_old(&old);
    assert_int_equal(summary_old_read(&f.form, buffer_slice(&old), &into), 0);
    mill_summary_read(into.data, (uint32_t)into.size, r);
    assert_true(r[SUMMARY_AVG].num == 2.5 && r[SUMMARY_MAX].num == 9);
    assert_true(r[SUMMARY_DISTINCT].num == 2 && r[SUMMARY_FIRST].num == 7);
    assert_true(r[SUMMARY_COUNT].num == 0 && r[SUMMARY_SUM].kind == MILL_EMPTY);
    assert_true(r[8 + SUMMARY_COUNT].num == 3 && r[8 + SUMMARY_DISTINCT].num == 2);
    assert_true(r[8 + SUMMARY_MIN].num == -1.5 && r[8 + SUMMARY_FIRST].kind == MILL_EMPTY);
    assert_true(r[8 + SUMMARY_LAST].kind == MILL_PACKED && r[8 + SUMMARY_LAST].len == 2);
    assert_true(r[16].kind == MILL_NUMBER && r[16].num == 0);
    buffer_deinit(&old);
    buffer_deinit(&into);
    buffer_deinit(&f.bytes);
}

static void a_value_without_members_is_read_and_a_cut_one_is_damaged(void **state)
{
    (void)state;
    struct form f;
    struct buffer old;
    struct buffer into;
    buffer_init(&old, 10000);
    buffer_init(&into, 10000);
    make_form(&f);
    assert_int_equal(summary_old_read(&f.form, (struct slice){"\x90", 1}, &into), 0);
    write_old(&old);
    for (size_t size = 0; size < old.size; size++) {
        buffer_clear(&into);
        assert_int_equal(summary_old_read(&f.form, (struct slice){old.data, size}, &into),
                         MILL_ECORRUPT);
    }
    buffer_deinit(&old);
    buffer_deinit(&into);
    buffer_deinit(&f.bytes);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_aggregates_are_read),
        cmocka_unit_test(a_value_without_members_is_read_and_a_cut_one_is_damaged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
