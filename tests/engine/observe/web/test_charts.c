/* Goal: a reader gets each change of the charts that its script has, also from another thread and
 * after a stop. Method: manifests with one row. */
#include "base/text.h"
#include "chart_world.h"
#include "observe/web/charts.h"
#include "testing.h"

static struct charts charts;
static struct graph_output described = {.label = "to_dashboard"};
static const struct graph graph = {.outputs = &described, .output_count = 1};

static void *show_seven(void *unused)
{
    static const struct output_env env;
    struct output output = {.graph = &described};
    struct manifest m = {.rows = {"\0\0\0\1\7", 5}, .byte_count = 5, .row_count = 1};
    assert_int_equal(
        charts_show(&charts, &(struct publication){.env = &env, .manifest = &m, .output = &output},
                    NULL),
        0);
    return unused;
}

static bool has_seven(uint64_t *version)
{
    OWNED_BUFFER json = {.max = KIB};
    return charts_write(&charts, &graph, version, &json) && memmem(json.data, json.size, ",7]", 3);
}

static int begin(void **state)
{
    (void)state;
    charts_init(&charts);
    described.settings = *chart_settings("bar", "each", NULL);
    return 0;
}

static int end(void **state)
{
    (void)state;
    charts_deinit(&charts);
    return 0;
}

static void a_change_comes_once(void **state)
{
    (void)state;
    pthread_t thread;
    uint64_t version = 0;
    assert_int_equal(pthread_create(&thread, NULL, show_seven, NULL), 0);
    while (!has_seven(&version)) {
        sched_yield();
    }
    pthread_join(thread, NULL);
    assert_false(has_seven(&version));
}

static void charts_of_earlier_scripts_give_way(void **state)
{
    (void)state;
    for (int i = 0; i < 2 * LIMIT_OUTPUTS_MAX; i++) {
        OWNED char *other = text_format("%d", i);
        described.settings = *chart_settings("bar", other, NULL);
        assert_false(has_seven(&(uint64_t){0}));
        show_seven(NULL);
        assert_true(has_seven(&(uint64_t){0}));
    }
}

static void charts_come_back_unless_the_script_has_lost_them(void **state)
{
    (void)state;
    OWNED_BUFFER saved = {.max = MIB};
    struct reader from;
    show_seven(NULL);
    charts_save(&charts, &saved);
    charts_deinit(&charts);
    charts_init(&charts);
    reader_init(&from, saved.data, saved.size);
    charts_restore(&charts, &from);
    assert_false(charts_prune(&charts, &graph));
    assert_true(has_seven(&(uint64_t){0}));
    assert_true(charts_prune(&charts, &(struct graph){.outputs = &described}));
    assert_false(has_seven(&(uint64_t){0}));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_change_comes_once, begin, end),
        cmocka_unit_test_setup_teardown(charts_of_earlier_scripts_give_way, begin, end),
        cmocka_unit_test_setup_teardown(charts_come_back_unless_the_script_has_lost_them, begin,
                                        end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
