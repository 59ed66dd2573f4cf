/* Goal: a fixed layout reads a line as the walk does, or not at all; values that change become
 * free. Method: lines of one layout, of which single bytes are changed. A decoder that has seen the
 * layout is compared with one that has seen nothing. */
#include <string.h>

#include "base/limits.h"
#include "base/memory.h"
#include "decoders.h"
#include "formats/json/json_fixed_layout.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json_number.h"
#include "pipeline/format/records.h"
#include "testing.h"

#define LINE "{\"id\":\"0123456789abcdef-3f9a\",\"kind\":\"view\",\"n\":7,\"time\":1700000000}"

static const char *const names[] = {"id", "kind", "n", "time", "absent"};
enum { FIELDS = sizeof names / sizeof *names };

struct reading {
    struct mill_records *records;
    char *text; /* the last line and its padding, and no more */
};

static void begin(struct reading *r)
{
    *r = (struct reading){.records = records_create(json_decoder_create(false))};
    for (size_t i = 0; i < FIELDS; i++) {
        assert_non_null(mill_records_field(r->records, names[i], strlen(names[i])));
    }
}

static void end(struct reading *r)
{
    records_destroy(r->records);
    memory_free(r->text);
}

/* @return whether a fixed layout has read the line, and found all its values readable */
static bool read_line(struct reading *r, const char *line)
{
    size_t size = strlen(line);
    memory_free(r->text);
    r->text = memory_alloc(size + LIMIT_TEXT_PADDING);
    memset(mempcpy(r->text, line, size), '0', LIMIT_TEXT_PADDING);
    records_begin(r->records, (struct slice){r->text, size}, 1, LIMIT_TEXT_PADDING);
    assert_int_equal(records_next(r->records, (struct slice){r->text, size}, 1), size);
    return r->records->count == 1 && r->records->rows[0].reserved == ROW_IS_READABLE;
}

/* The first time a layout is learned, the second time its fixed layout. */
static void teach(struct reading *r, const char *line)
{
    (void)read_line(r, line);
    (void)read_line(r, line);
}

static void are_same(const struct mill_records *a, const struct mill_records *b)
{
    assert_int_equal(a->count, b->count);
    assert_int_equal(a->fault_count, b->fault_count);
    for (size_t i = 0; i < FIELDS && a->count > 0; i++) {
        const struct mill_cell *x = a->columns[i];
        const struct mill_cell *y = b->columns[i];
        assert_int_equal(x->kind, y->kind);
        assert_int_equal(x->len, y->len);
        if (cell_has_bytes(x)) {
            assert_memory_equal(x->ptr, y->ptr, x->len);
        } else if (x->kind != MILL_BAD) {
            assert_int_equal(x->u64, y->u64);
        }
    }
}

static void a_value_that_changes_its_size_becomes_free(void **state)
{
    (void)state;
    const char *others[] = {
        "{\"id\":\"0123456789abcdef-3f9a\",\"kind\":\"click\",\"n\":7,\"time\":1700000000}",
        "{\"id\":\"0123456789abcdef 3f9a\",\"kind\":\"view\",\"n\":7,\"time\":1700000000}",
        "{\"id\":\"0123456789abcdef-3f9a\",\"kind\":\"view\",\"n\":70,\"time\":1700000000}",
        "{\"id\":\"0123456789abcdef-3f9a\",\"kind\":\"view\",\"n\":7,\"time\":\"17000000\"}",
    };
    struct reading r;
    begin(&r);
    teach(&r, LINE);
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        assert_true(read_line(&r, LINE));
        assert_false(read_line(&r, others[i]));
        assert_true(read_line(&r, others[i]));
    }
    end(&r);
}

/* @param other  is taught, too: values in which it differs are free */
static void change_each_byte(const char *other)
{
    static const char bytes[] = "\t\n\r \"#,-019:A\\ex{}\x7f\x80\xff";
    for (size_t at = 0; at < sizeof LINE - 1; at++) {
        for (const char *byte = bytes; *byte != '\0'; byte++) {
            char line[] = LINE "\n";
            line[at] = *byte;
            line[sizeof LINE - 1] = (at + (size_t)(byte - bytes)) % 2 == 0 ? '\n' : '\0';
            struct reading taught;
            struct reading fresh;
            begin(&taught);
            begin(&fresh);
            teach(&taught, LINE);
            teach(&taught, other);
            bool is_readable = read_line(&taught, line);
            assert_false(read_line(&fresh, line));
            are_same(taught.records, fresh.records);
            assert_true(!is_readable || mill_json_is_plain(line, sizeof LINE - 1));
            end(&taught);
            end(&fresh);
        }
    }
}

static void a_changed_line_is_read_as_the_walk_reads_it(void **state)
{
    (void)state;
    change_each_byte(LINE);
    change_each_byte("{\"id\":\"\",\"kind\":\"\",\"n\":-1,\"time\":1}");
}

static void a_number_is_read_as_the_walk_reads_it(void **state)
{
    (void)state;
    struct chance c = {3};
    struct reading taught;
    begin(&taught);
    for (uint32_t round = 0; round < rounds(5000); round++) {
        char line[32] = "{\"n\":";
        struct slice token = {line + 5, 1 + chance_below(&c, 18)};
        for (size_t i = 0; i < token.size; i++) {
            line[5 + i] = "-0000123456789."[(i > 0) + chance_below(&c, 14)];
        }
        line[5 + token.size] = '}';
        (void)read_line(&taught, line);
        struct mill_cell wanted = json_number_cell(token);
        const struct mill_cell *cell = taught.records->columns[2];
        assert_int_equal(taught.records->count, 1);
        assert_true(cell->kind == wanted.kind && cell->known == wanted.known);
        assert_true(wanted.kind == MILL_BAD || cell->u64 == wanted.u64);
    }
    end(&taught);
}

static void a_line_that_is_cut_or_goes_on_does_not_fit(void **state)
{
    (void)state;
    struct reading r;
    begin(&r);
    teach(&r, LINE);
    for (size_t size = 1; size < sizeof LINE - 1; size++) {
        char line[] = LINE;
        line[size] = '\0';
        (void)read_line(&r, line);
        assert_int_equal(r.records->count, 0);
    }
    assert_false(read_line(&r, LINE "x"));
    assert_int_equal(r.records->count, 0);
    end(&r);
}

static void lines_are_cut_where_their_records_end(void **state)
{
    (void)state;
    struct reading r;
    begin(&r);
    teach(&r, LINE);
    (void)read_line(&r, LINE "\n" LINE "\r\n" LINE " \n" LINE LINE "\n" LINE "\r");
    assert_int_equal(r.records->count, 6);
    for (uint32_t i = 0; i < 6; i++) {
        assert_int_equal(r.records->rows[i].len, sizeof LINE - 1 + (i == 2 || i == 5));
        assert_true(r.records->columns[2][i].num == 7);
    }
    assert_int_equal(r.records->rows[1].reserved, ROW_IS_READABLE);
    end(&r);
}

/* One source may have files of both kinds. */
static void a_fixed_layout_of_several_lines_reads_no_file_of_lines(void **state)
{
    (void)state;
    struct reading r;
    begin(&r);
    r.records->decoder->is_stream = r.records->decoder->is_whole = true;
    teach(&r, "{\n\"n\":7\n}");
    assert_true(read_line(&r, "{\n\"n\":7\n}"));
    r.records->decoder->is_stream = false;
    (void)read_line(&r, "{\n\"n\":7\n}\n");
    assert_int_equal(r.records->count, 0);
    end(&r);
}

static void the_widest_layout_has_room(void **state)
{
    (void)state;
    OWNED_BUFFER line = {.max = 8 * KIB};
    for (int i = 0; i < JSON_FIXED_LAYOUT_VALUES_MAX; i++) {
        assert_int_equal(buffer_printf(&line, "%c\"%0*d\":\"%0*d\"", i == 0 ? '{' : ',',
                                       JSON_KEY_BYTES - 4, i, JSON_FIXED_LAYOUT_VALUE_BYTES - 2, i),
                         0);
    }
    assert_int_equal(buffer_printf(&line, "%*s", JSON_KEY_BYTES, "}"), 0);
    struct reading r;
    begin(&r);
    teach(&r, line.data);
    assert_true(read_line(&r, line.data));
    end(&r);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_value_that_changes_its_size_becomes_free),
        cmocka_unit_test(a_changed_line_is_read_as_the_walk_reads_it),
        cmocka_unit_test(a_number_is_read_as_the_walk_reads_it),
        cmocka_unit_test(a_line_that_is_cut_or_goes_on_does_not_fit),
        cmocka_unit_test(lines_are_cut_where_their_records_end),
        cmocka_unit_test(a_fixed_layout_of_several_lines_reads_no_file_of_lines),
        cmocka_unit_test(the_widest_layout_has_room),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
