/* Goal: a stage keeps its address exactly as long as it can use the records of the script before.
 * Method: a graph by hand, changed step by step. */
#include "base/memory.h"
#include "cluster/exchange/stage_address.h"
#include "testing.h"

static struct graph_operator operators[] = {{0}, {.kind = "reduce_by_key"}, {.kind = "count"}};
static struct graph_stage stages[] = {{.kind = "tables", .operator_id = 1},
                                      {.kind = "tables", .operator_id = 2}};
static struct graph graph = {.operators = operators, .stages = stages, .stage_count = 1};
static struct identity identity = {.category = IDENTITY_STATE, .is_present = true};

/* Since the last call. */
static bool has_changed(void)
{
    static char before[100];
    struct identity_set set = {.items = &identity, .count = 1, .next_number = 2};
    OWNED char *name = stage_address_of(&graph, &set, 0);
    bool differs = strcmp(name, before) != 0;
    memcpy(before, name, strlen(name) + 1);
    return differs;
}

static void without_state_it_goes_by_kind_and_form(void **state)
{
    (void)state;
    (void)has_changed();
    graph.stage_count = 2;
    assert_false(has_changed());
    operators[2].kind = operators[1].kind;
    assert_true(has_changed());
    stages[0].combine = COMBINE_MAX;
    assert_true(has_changed());
}

static void with_state_it_goes_by_identity_and_window(void **state)
{
    (void)state;
    char name[] = "clicks";
    char window[] = "10 ms";
    stages[0].has_state = true;
    identity.identity = identity.kind = name;
    identity.detail = window;
    (void)has_changed();
    graph.stage_count = 1;
    assert_false(has_changed());
    window[0] = '2';
    assert_true(has_changed());
    stages[0].reads_changes = true;
    assert_true(has_changed());
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_state_it_goes_by_kind_and_form),
        cmocka_unit_test(with_state_it_goes_by_identity_and_window),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
