/* Goal: a state follows the stored one with its name, else with its lineage, else with its order.
 * Method: little scripts, with a letter for each item of a lineage. test_identity_match.c has
 * states without lineages. */
#include "identity_world.h"

/* @param items  a word for each state. @param may_begin  as with a rebuild */
static int start_traced(struct world *w, const char *text, const char *items, bool may_begin)
{
    struct script s;
    char lineages[MEMBERS_MAX][128] = {""};
    states(&s, text);
    for (uint32_t k = 0; *items != '\0'; items++) {
        size_t size = strlen(lineages[k]);
        if (*items == ' ') {
            k++;
            continue;
        }
        snprintf(lineages[k] + size, sizeof lineages[k] - size, "key\t0\t\t\t%c\ts\to\tt\n",
                 *items);
        s.stages[k].lineage = lineages[k];
    }
    identity_set_deinit(&w->set);
    w->error = (struct error){0};
    assert_int_equal(identity_set_of_graph(&s.graph, &w->set, NULL), 0);
    for (uint32_t k = 0; k < w->set.count; k++) {
        w->set.items[k].may_begin = may_begin;
    }
    int rc = identity_match(&w->store, &w->set, &w->error);
    if (rc == 0) {
        identity_set_deinit(&w->store);
        record(&w->set, &w->store);
    }
    return rc;
}

static void matched(struct world *w, const char *text, const char *items, const char *expected)
{
    assert_int_equal(start_traced(w, text, items, false), 0);
    assert_string_equal(numbers(w, IDENTITY_STATE), expected);
}

static void unmatched(struct world *w, const char *text, const char *items, const char *advice)
{
    assert_int_equal(start_traced(w, text, items, false), MILL_EREFUSED);
    assert_non_null(strstr(w->error.message, advice));
}

static void unnamed_states_move_with_their_lineages(void **state)
{
    matched(*state, "update update", "a b", "1new 2new");
    matched(*state, "update update", "b a", "2 1");
    matched(*state, "update update update", "c a b", "3new 1 2");
}

static void a_name_counts_before_a_lineage(void **state)
{
    matched(*state, "update=x update=y", "a b", "1new 2new");
    matched(*state, "update=x update=y", "b a", "1 2");
}

static void another_name_needs_the_same_lineage_or_was(void **state)
{
    matched(*state, "update=x", "a", "1new");
    matched(*state, "update=y", "a", "1");
    unmatched(*state, "update=z", "b", "--drop-state y");
    matched(*state, "update=z<y", "b", "1");
}

static void edited_states_follow_the_most_alike_and_then_their_order(void **state)
{
    matched(*state, "update update", "ab cd", "1new 2new");
    matched(*state, "update update", "ce af", "2 1");
    matched(*state, "update update", "g h", "2 1");
    unmatched(*state, "update", "i", "name each, and say which it was");
}

static void equal_lineages_keep_their_order(void **state)
{
    matched(*state, "update update", "a a", "1new 2new");
    matched(*state, "update update update", "a a a", "1 2 3new");
}

static void a_misfit_is_refused_unless_it_may_begin(void **state)
{
    struct world *w = *state;
    matched(w, "update=x", "a", "1new");
    unmatched(w, "map_with_state=x", "a", "--reset-state x");
    assert_int_equal(start_traced(w, "map_with_state=x", "a", true), 0);
    assert_string_equal(numbers(w, IDENTITY_STATE), "2new");
    assert_int_equal(w->set.items[0].predecessor, 1);
}

static void one_in_the_place_of_another_inherits_nothing(void **state)
{
    struct world *w = *state;
    matched(w, "update=x", "a", "1new");
    assert_int_equal(start_traced(w, "update=y", "b", true), 0);
    assert_string_equal(numbers(w, IDENTITY_STATE), "2new");
    assert_int_equal(w->set.items[0].predecessor, 1);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(unnamed_states_move_with_their_lineages),
        TEST(a_name_counts_before_a_lineage),
        TEST(another_name_needs_the_same_lineage_or_was),
        TEST(edited_states_follow_the_most_alike_and_then_their_order),
        TEST(equal_lineages_keep_their_order),
        TEST(a_misfit_is_refused_unless_it_may_begin),
        TEST(one_in_the_place_of_another_inherits_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
