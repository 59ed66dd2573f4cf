/* Goal: what two lineages say about a state, and under which names its aggregates are stored.
 * Method: items written by hand, whose hashes are their texts. */
#include "base/memory.h"
#include "pipeline/flow/lineage.h"
#include "testing.h"

#define LINE(role, input, name, kind, text, shape, own)                                            \
    role "\t" input "\t" name "\t" kind "\t" text "\t" shape "\t" own "\t" text "\n"
#define ITEM(role, name, text)  LINE(role, "0", name, "", text, text, text)
#define KEY(text)               ITEM("key", "", text)
#define SIDE(input, text)       LINE("key", input, "", "", text, text, text)
#define VALUE(text, shape, own) LINE("value", "0", "", "", text, shape, own)
#define PART(name, kind, text)  LINE("aggregate", "0", name, kind, text, text, text)
#define COUNT(n)                LINE("count", "0", "", n, n, n, n)
#define V                       "a version\n"

static bool is_known_source(const void *context, struct slice source)
{
    (void)context;
    return slice_is(source, "known");
}

static const struct lineage_comparing plainly = {.had_source = is_known_source};

static void changes_to(const char *before, const char *now, enum lineage_verdict verdict,
                       const char *what)
{
    struct lineage_change c = lineage_compare(before, now, &plainly);
    assert_string_equal(c.what == NULL ? "" : c.what, what);
    assert_int_equal(c.verdict, verdict);
    lineage_change_deinit(&c);
}

static void only_a_lineage_of_this_version_is_current(void **state)
{
    (void)state;
    OWNED char *own = lineage_create(KEY("a"));
    assert_true(lineage_is_current(own));
    assert_false(lineage_is_current(V KEY("a")));
    assert_false(lineage_is_current(NULL));
}

static void steps_lines_sides_and_names_of_aggregates_make_no_other_state(void **state)
{
    (void)state;
    assert_true(lineage_is_same(V ITEM("step", "1", "f") ITEM("rule", "2", "r"),
                                V ITEM("rule", "3", "r") ITEM("step", "1", "g")));
    assert_true(lineage_is_same(V SIDE("1", "a") SIDE("2", "b"), V SIDE("1", "b") SIDE("2", "a")));
    assert_true(lineage_is_same(V PART("a", "sum", "x"), V PART("b", "sum", "x")));
    assert_false(lineage_is_same(V PART("a", "sum", "x"), V PART("a", "max", "x")));
    assert_false(lineage_is_same(V ITEM("value", "a", "x"), V ITEM("value", "b", "x")));
    assert_false(lineage_is_same(V KEY("a"), V KEY("a") ITEM("rule", "2", "r")));
    assert_false(lineage_is_same(V KEY("a") KEY("b"), V KEY("a")));
    assert_int_equal(lineage_likeness(V KEY("a") KEY("b"), V KEY("b") KEY("c")), 1);
}

static void another_constant_is_a_change_and_other_code_may_be_one(void **state)
{
    (void)state;
    const char *before = V VALUE("x / 10", "x / n", "own");
    changes_to(before, before, LINEAGE_SAME, "");
    changes_to(before, V VALUE("x / 5", "x / n", "other"), LINEAGE_CHANGED,
               "its values changed: x / 10 -> x / 5");
    changes_to(before, V VALUE("x * 0.1", "x * n", "other"), LINEAGE_DOUBTFUL,
               "its values changed: x / 10 -> x * 0.1");
    changes_to(before, V VALUE("y / 10", "y / n", "own"), LINEAGE_INHERITED,
               "its values changed: x / 10 -> y / 10");
    changes_to(before, V VALUE("~each(x)", "x / n", "other"), LINEAGE_CHANGED,
               "its values changed");
}

static void what_needs_no_earlier_record_is_no_change(void **state)
{
    (void)state;
    changes_to(V KEY("a"), V KEY("a") KEY("b"), LINEAGE_SAME, "");
    changes_to(V ITEM("value", "a", "x") ITEM("value", "b", "y"), V ITEM("value", "a", "x"),
               LINEAGE_SAME, "");
    changes_to(V COUNT("10"), V COUNT("9"), LINEAGE_SAME, "");
    changes_to(V COUNT("9"), V COUNT("10"), LINEAGE_CHANGED, "it has kept only 9 of the 10 values");
    changes_to(V ITEM("source", "", "a"), V ITEM("source", "", "moved"), LINEAGE_SAME, "");
    changes_to(V ITEM("source", "", "a"), V ITEM("source", "", "known"), LINEAGE_CHANGED,
               "its source changed: a -> known");
}

static void an_aggregate_may_be_renamed_but_not_new(void **state)
{
    (void)state;
    const char *before = V PART("a", "sum", "x");
    changes_to(before, V PART("b", "sum", "x"), LINEAGE_SAME, "");
    changes_to(before, V PART("a", "sum", "x") PART("b", "sum", "x"), LINEAGE_CHANGED,
               "\"b\" is new: it lacks the earlier records");
    changes_to(before, V PART("a", "max", "x"), LINEAGE_CHANGED,
               "\"a\" is max in place of sum, and begins again");
}

static void rules_and_the_line_are_told_apart_from_the_change(void **state)
{
    (void)state;
    const char *before = V KEY("a") ITEM("step", "job.lua:1", "f") ITEM("step", "job.lua:2", "g");
    const char *filtered = V KEY("a") ITEM("rule", "job.lua:3", "x > 5");
    struct lineage_change c = lineage_compare(before, filtered, &plainly);
    assert_int_equal(c.verdict, LINEAGE_SAME);
    assert_string_equal(c.rules, "x > 5 (job.lua:3)");
    lineage_change_deinit(&c);
    c = lineage_compare(filtered, before, &plainly);
    assert_string_equal(c.rules, "no longer x > 5");
    lineage_change_deinit(&c);
    c = lineage_compare(
        before, V KEY("b") ITEM("step", "job.lua:4", "f") ITEM("step", "job.lua:5", "h"), &plainly);
    assert_string_equal(c.what, "its key changed: a -> b");
    assert_string_equal(c.line, "job.lua:5");
    assert_null(c.rules);
    lineage_change_deinit(&c);
}

static void sides_change_places_only_where_they_may(void **state)
{
    (void)state;
    const char *before = V SIDE("1", "a") SIDE("2", "b");
    const char *now = V SIDE("1", "b") SIDE("2", "a");
    changes_to(before, now, LINEAGE_CHANGED, "its sides have changed places");
    const struct lineage_comparing how = {.may_mirror = true};
    struct lineage_change c = lineage_compare(before, now, &how);
    assert_true(c.is_mirrored && c.verdict == LINEAGE_SAME);
    c = lineage_compare(before, before, &how);
    assert_false(c.is_mirrored);
}

static void a_migration_answers_for_values_but_not_for_keys(void **state)
{
    (void)state;
    const char *before = V KEY("a") ITEM("fold", "", "f");
    const char *now = V KEY("a") ITEM("fold", "", "g");
    const struct lineage_comparing how = {.is_migrated = true};
    struct lineage_change c = lineage_compare(before, now, &plainly);
    assert_true(c.has_fold && !c.has_time);
    lineage_change_deinit(&c);
    assert_int_equal(lineage_compare(before, now, &how).verdict, LINEAGE_SAME);
    c = lineage_compare(before, V KEY("b") ITEM("fold", "", "g"), &how);
    assert_string_equal(c.what, "its key changed: a -> b");
    lineage_change_deinit(&c);
}

static void a_renamed_aggregate_keeps_its_first_name_in_the_store(void **state)
{
    (void)state;
    const char *first = V PART("a", "sum", "x");
    const char *second = V PART("b", "sum", "x");
    assert_null(lineage_stored_names(first, NULL, first));
    OWNED char *names = lineage_stored_names(first, NULL, second);
    assert_true(slice_is(lineage_stored_name(names, (struct slice){"b", 1}), "a"));
    assert_true(slice_is(lineage_shown_name(names, (struct slice){"a", 1}), "b"));
    assert_true(slice_is(lineage_stored_name(names, (struct slice){"z", 1}), "z"));
    assert_null(lineage_stored_names(second, names, first));
    /* A new aggregate with the first name must not get the old one's total. */
    OWNED char *later =
        lineage_stored_names(second, names, V PART("a", "sum", "y") PART("c", "sum", "x"));
    assert_string_equal(later, "a\ta~2\nc\ta\n");
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_lineage_of_this_version_is_current),
        cmocka_unit_test(steps_lines_sides_and_names_of_aggregates_make_no_other_state),
        cmocka_unit_test(another_constant_is_a_change_and_other_code_may_be_one),
        cmocka_unit_test(what_needs_no_earlier_record_is_no_change),
        cmocka_unit_test(an_aggregate_may_be_renamed_but_not_new),
        cmocka_unit_test(rules_and_the_line_are_told_apart_from_the_change),
        cmocka_unit_test(sides_change_places_only_where_they_may),
        cmocka_unit_test(a_migration_answers_for_values_but_not_for_keys),
        cmocka_unit_test(a_renamed_aggregate_keeps_its_first_name_in_the_store),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
