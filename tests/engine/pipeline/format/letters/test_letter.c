/* Goal: a letter is read with or without its route, and other lines are refused. Method: lines. */
#include <string.h>

#include "pipeline/format/letters/letter.h"
#include "testing.h"

static bool read_text(const char *line, struct arena *arena, struct letter *l)
{
    return letter_read((struct slice){line, strlen(line)}, arena, l);
}

static void a_letter_has_its_record_and_route(void **state)
{
    (void)state;
    struct arena arena = {0};
    struct letter a;
    struct letter b;
    assert_true(read_text("{\"operator\":\"map\",\"retry\":{\"id\":\"s/map\",\"branch\":[1,2]},"
                          "\"reason\":\"x\",\"element\":[4],\"record_base64\":\"/2I=\"}",
                          &arena, &a));
    assert_true(slice_is(a.record, "\xff"
                                   "b") &&
                a.depth == 1 && a.element[0] == 4);
    assert_true(a.has_route && strcmp(a.id, "s/map") == 0 && a.branches == 2);
    assert_true(read_text("{\"operator\":\"filter\",\"reason\":\"y\",\"element\":[4],"
                          "\"record_base64\":\"/2I=\"}",
                          &arena, &b));
    assert_false(b.has_route);
    assert_int_equal(letter_record_hash(&a), letter_record_hash(&b));
    assert_false(read_text("{\"operator\":\"map\",\"reason\":\"cut", &arena, &a));
    assert_false(read_text("{\"operator\":1,\"reason\":\"x\"}", &arena, &a));
    arena_deinit(&arena);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_letter_has_its_record_and_route)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
