/* Goal: each operator is listed once, after its inputs. Method: a graph whose numbers are in
 * another order. */
#include "base/memory.h"
#include "pipeline/flow/graph_order.h"
#include "testing.h"

static void each_comes_once_and_after_its_inputs(void **state)
{
    (void)state;
    enum { COUNT = 6 };
    /* 1 -> 6 -> 5 -> 2 <- 4, and 2 -> 3 <- 6 */
    struct graph_operator operators[COUNT + 1] = {
        [2] = {.inputs = (uint32_t[]){5, 4}, .input_count = 2},
        [3] = {.inputs = (uint32_t[]){2, 6}, .input_count = 2},
        [5] = {.inputs = (uint32_t[]){6}, .input_count = 1},
        [6] = {.inputs = (uint32_t[]){1}, .input_count = 1},
    };
    struct graph g = {.operators = operators, .operator_count = COUNT};
    OWNED uint32_t *order = graph_order(&g);
    bool is_seen[COUNT + 1] = {false};
    for (uint32_t k = 0; k < COUNT; k++) {
        assert_in_range(order[k], 1, COUNT);
        assert_false(is_seen[order[k]]);
        for (uint32_t i = 0; i < operators[order[k]].input_count; i++) {
            assert_true(is_seen[operators[order[k]].inputs[i]]);
        }
        is_seen[order[k]] = true;
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_comes_once_and_after_its_inputs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
