/* Goal: each way to find a field gives what going through all members gives, whichever text came
 * before, and reads nothing outside the text.
 * Method: objects by chance, mostly written like the one before, in memory that ends with them. */
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "base/document_ffi.h"
#include "base/limits.h"
#include "base/memory.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json_read.h"
#include "testing.h"

#define COUNT_OF(list) ((uint32_t)(sizeof(list) / sizeof *(list)))

static const char *const field_names[] = {
    "a", "b", "", "speed", "speeD", "twelve_bytes", "a_name_of_many_bytes", "a_name_of_many_byteZ"};
enum { FIELD_NAMES = COUNT_OF(field_names), OBJECT_BYTES = 8 * KIB };

static const char *value_by_chance(struct chance *c)
{
    static const char *const values[] = {"1",
                                         "-2.50",
                                         "55.16758",
                                         "12345678901234567",
                                         "null",
                                         "true",
                                         "\"\"",
                                         "\"a,}\"",
                                         "\"\\\"\"",
                                         "\"é and more than 16 bytes\"",
                                         "1e400",
                                         "\r\t\r1.50",
                                         " 7",
                                         "{\"a\":[1]}",
                                         "[1,\"]\",\"\\\\\",{\"b\":\"\\\"}\"}]",
                                         "\"x\" ",
                                         "3\n"};
    return values[chance_below(c, COUNT_OF(values))];
}

/* @param form  chooses the names and the blanks */
static size_t write_object(struct chance *c, struct chance form, char *text)
{
    static const char *const commas[] = {",", ",", ",", ",", ", ", ", ", ",\n  "};
    static const char *const colons[] = {":", ":", ":", ":", ": ", ": ", ":  ", " :"};
    uint32_t count = chance_below(&form, 20) == 0 ? 80 : chance_below(&form, 9);
    size_t size = (size_t)snprintf(text, 2, "{");
    for (uint32_t i = 0; i < count; i++) {
        bool is_plain = count == 80;
        const char *name = is_plain && i < 70 ? "z" : field_names[chance_below(&form, FIELD_NAMES)];
        name = !is_plain && chance_below(&form, 30) == 0 ? "\\u0061" : name;
        const char *comma = commas[is_plain ? 0 : chance_below(&form, COUNT_OF(commas))];
        const char *colon = colons[is_plain ? 0 : chance_below(&form, COUNT_OF(colons))];
        size += (size_t)snprintf(text + size, 100, "%s\"%s\"%s%s", i > 0 ? comma : "", name, colon,
                                 is_plain ? "5" : value_by_chance(c));
    }
    return size + (size_t)snprintf(text + size, 2, "}");
}

static bool go_to(struct mill_cursor *c, struct slice text, const char *name,
                  struct buffer *scratch)
{
    bool has = mill_json_begin(c, text.data, text.size);
    do {
        has = has && mill_json_next(c, scratch);
    } while (has && !slice_is((struct slice){c->key.ptr, c->key.len}, name));
    return has;
}

static void is_same_cell(const struct mill_cell *a, const struct mill_cell *b)
{
    assert_true(cell_equals(a, b));
    assert_int_equal(a->known, b->known);
}

static void a_remembered_member_is_the_one_in_the_text(void **state)
{
    (void)state;
    struct chance c = {7};
    struct mill_documents *d = mill_documents_create();
    OWNED_BUFFER scratch = {.max = MIB};
    static char texts[6][OBJECT_BYTES];
    size_t sizes[6] = {0};
    double stamps[6] = {0};
    for (uint32_t round = 1; round < rounds(30000); round++) {
        uint32_t i = chance_below(&c, 6);
        if (sizes[i] == 0 || chance_below(&c, 8) == 0) { /* another text in the same place */
            sizes[i] = write_object(&c, (struct chance){chance_next(&c)}, texts[i]);
            stamps[i] = round;
        }
        const char *name = field_names[chance_below(&c, FIELD_NAMES)];
        struct mill_cursor gone;
        struct mill_cursor found;
        bool has = go_to(&gone, (struct slice){texts[i], sizes[i]}, name, &scratch);
        assert_int_equal(
            mill_documents_find(d, &found, texts[i], sizes[i], stamps[i], name, strlen(name)), has);
        if (has) {
            is_same_cell(&found.value, &gone.value);
            assert_ptr_equal(found.at, gone.at);
        }
    }
    mill_documents_destroy(d);
}

static void wanted_fields_are_those_of_the_last_text(void **state)
{
    (void)state;
    struct chance c = {8};
    struct chance form = {9};
    struct mill_fields *f = mill_fields_create();
    OWNED_BUFFER scratch = {.max = MIB};
    const struct mill_cell *cells[FIELD_NAMES];
    uint32_t wanted = 0;
    uint32_t read = 0;
    char text[OBJECT_BYTES];
    for (uint32_t round = 0; round < rounds(10000); round++) {
        if (round % 500 == 0 && wanted < FIELD_NAMES) {
            cells[wanted] = mill_fields_want(f, field_names[wanted], strlen(field_names[wanted]));
            assert_int_equal(cells[wanted++]->kind, MILL_BOXED);
        }
        form = chance_below(&c, 5) == 0 ? (struct chance){chance_next(&c)} : form;
        size_t size = write_object(&c, form, text);
        OWNED char *exact = exact_copy(text, size);
        mill_fields_read(f, exact, size);
        for (uint32_t i = 0; i < wanted; i++) {
            struct mill_cursor gone;
            bool has = go_to(&gone, (struct slice){exact, size}, field_names[i], &scratch);
            if (cells[i]->kind != MILL_BOXED) {
                is_same_cell(cells[i], has ? &gone.value : &(struct mill_cell){.kind = MILL_EMPTY});
                read++;
            }
        }
    }
    assert_true(read > rounds(10000));
    mill_fields_destroy(f);
}

static void only_some_fields_can_be_wanted(void **state)
{
    (void)state;
    struct mill_fields *f = mill_fields_create();
    const struct mill_cell *last = NULL;
    for (char name = 'A'; name < 'A' + 32; name++) {
        last = mill_fields_want(f, &name, 1);
    }
    assert_null(mill_fields_want(f, "more", 4));
    const char text[] = "{\"more\":1,\"`\":2,\"A\":3}";
    mill_fields_read(f, text, sizeof text - 1);
    assert_true(last->kind == MILL_NUMBER && last->num == 2);
    mill_fields_destroy(f);
}

/* Where a container ends, byte by byte. */
static size_t container_size(const char *text, size_t size)
{
    bool in_string = false;
    for (size_t i = 0, depth = 0; i < size; i++) {
        char c = text[i];
        if (c == '"' || in_string) {
            in_string = in_string != (c == '"');
            i += c == '\\';
        } else if (c == '{' || c == '[') {
            depth++;
        } else if ((c == '}' || c == ']') && --depth == 0) {
            return i + 1;
        }
    }
    return size;
}

static void any_text_is_read_within_its_bytes(void **state)
{
    (void)state;
    struct chance c = {10};
    struct mill_documents *d = mill_documents_create();
    struct mill_fields *f = mill_fields_create();
    (void)mill_fields_want(f, "n", 1);
    for (uint32_t round = 0; round < rounds(50000); round++) {
        char text[100] = "{\"u\":0,\"\":";
        size_t size = 1 + chance_below(&c, sizeof text - 1);
        for (size_t k = 1 + chance_below(&c, 10); k < size; k++) {
            text[k] = chance_of(&c, round % 2 == 0 ? "{}[]:,\"\"\\nu0 |" : "{[]\"\\nnnnnuuuu0000");
        }
        OWNED char *exact = exact_copy(text, size);
        struct mill_cursor found;
        mill_fields_read(f, exact, size);
        (void)mill_documents_find(d, &found, exact, size, round, "n", 1);
        assert_int_equal(json_skip(exact, exact + size) - exact, container_size(exact, size));
    }
    mill_fields_destroy(f);
    mill_documents_destroy(d);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_remembered_member_is_the_one_in_the_text),
        cmocka_unit_test(wanted_fields_are_those_of_the_last_text),
        cmocka_unit_test(only_some_fields_can_be_wanted),
        cmocka_unit_test(any_text_is_read_within_its_bytes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
