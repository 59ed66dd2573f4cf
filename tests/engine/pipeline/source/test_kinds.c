/* Goal: each kind in a plan has its code; tests of jobs feed all that needs input with a queue.
 * Method: kinds by their names, opened for a store in memory. */
#include "pipeline/source/reader.h"
#include "pipeline/source/source.h"
#include "pipeline/source/source_past.h"
#include "source_given.h"

/* What opens a source of a kind. */
static const struct source_ops *ops_of(const char *kind, bool queues_only, bool capture)
{
    struct store *store = store_create_memory();
    struct source *source = NULL;
    struct source_given given;
    given_begin(&given, kind, store);
    given_number(&given, "rows_per_second", 1);
    given_number(&given, "rows", 1);
    given_text(&given, "pattern", "*");
    given.graph.is_received = strcmp(kind, "listen") == 0;
    given.options.mode.input = queues_only ? MODE_INPUT_GIVEN : MODE_INPUT_SOURCES;
    given.options.mode.outputs = capture ? MODE_OUTPUTS_CAPTURED : MODE_OUTPUTS_PUBLISHED;
    assert_int_equal(source_open(&given.options, &source, NULL), 0);
    const struct source_ops *ops = source->ops;
    source_close(source);
    store_close(store);
    return ops;
}

static void a_kind_has_its_code(void **state)
{
    (void)state;
    assert_string_equal(ops_of("rate", false, false)->name, "rate");
    assert_ptr_equal(ops_of("queue", false, false), &source_queue);
    assert_ptr_not_equal(ops_of("files", false, false), &source_queue);
}

static void tests_give_a_source_its_input(void **state)
{
    (void)state;
    assert_ptr_equal(ops_of("files", true, true), &source_queue);
    assert_ptr_equal(ops_of("listen", true, true), &source_queue);
    assert_string_equal(ops_of("rate", true, true)->name, "rate"); /* it makes its own */
}

static void nobody_is_heard_while_a_job_is_looked_at(void **state)
{
    (void)state;
    assert_ptr_equal(ops_of("listen", false, true), &source_queue);
    assert_ptr_not_equal(ops_of("files", false, true), &source_queue);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_kind_has_its_code),
        cmocka_unit_test(tests_give_a_source_its_input),
        cmocka_unit_test(nobody_is_heard_while_a_job_is_looked_at),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
