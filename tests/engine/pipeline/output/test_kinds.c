/* Goal: each output of a plan, and each manifest of a store, has one kind; what is in stores keeps
 * its number. Method: the table, and manifests of all numbers. */
#include <string.h>

#include "output_world.h"
#include "pipeline/output/output.h"

/* Stores have manifests with these numbers: a new kind adds a number, and no number changes. A
 * number stays taken when its room is deleted. */
static const char *const makers[256] = {
    [1] = "print",     [2] = "for_each_batch", [3] = "to_files",      [4] = "save_as_text_files",
    [5] = "to_files",  [10] = "to_kafka",      [11] = "to_postgres",  [12] = "to_sqlite",
    [13] = "to_redis", [14] = "to_http",       [15] = "to_dashboard", [16] = "to_remote_files",
    [17] = "to_mqtt",  [18] = "to_s3_files",   [19] = "to",
};

static bool makes(const struct output_ops *kind, int number)
{
    bool found = false;
    for (int i = 0; i < 2 && kind->manifests[i] != NULL; i++) {
        found = found || kind->manifests[i]->number == number;
    }
    return found;
}

static bool is_built(const char *name)
{
    const struct output_ops *const *kind = output_kinds;
    while (*kind != NULL && strcmp((*kind)->name, name) != 0) {
        kind++;
    }
    return *kind != NULL;
}

static void a_manifest_s_number_stays_what_it_is(void **state)
{
    (void)state;
    for (int number = 0; number < 256; number++) {
        struct manifest m = {.kind = (uint8_t)number};
        struct buffer bytes;
        buffer_init(&bytes, 1000);
        assert_int_equal(manifest_encode(&m, &bytes), 0);
        int rc = manifest_read((struct slice){bytes.data, bytes.size}, &m, NULL);
        if (makers[number] == NULL) {
            assert_int_equal(rc, MILL_ECORRUPT);
        } else {
            assert_int_equal(rc == 0, is_built(makers[number]));
        }
        if (rc == 0) {
            assert_int_equal(manifest_ops_of(&m)->number, number);
            assert_true(
                makes(output_ops_of(&(struct graph_output){.kind = makers[number], .target = ""}),
                      number));
        }
        buffer_deinit(&bytes);
    }
}

static void no_two_kinds_have_one_name_or_number(void **state)
{
    (void)state;
    for (const struct output_ops *const *a = output_kinds; *a != NULL; a++) {
        for (const struct output_ops *const *b = a + 1; *b != NULL; b++) {
            assert_string_not_equal((*a)->name, (*b)->name);
            for (int i = 0; i < 2 && (*a)->manifests[i] != NULL; i++) {
                const struct manifest_ops *m = (*a)->manifests[i];
                assert_true(!makes(*b, m->number) || m == (*b)->manifests[0]);
            }
        }
    }
}

static void an_output_that_cannot_be_opened_leaves_nothing(void **state)
{
    struct output_world *w = *state;
    fake_disk_fail(w->fake, 1, MILL_ENOSPC);
    assert_int_equal(world_open(w), MILL_ENOSPC);
    assert_null(w->output);
    assert_non_null(strstr(w->error.message, "to_files at job.lua:9: "));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, output_world_begin, output_world_end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_manifest_s_number_stays_what_it_is),
        cmocka_unit_test(no_two_kinds_have_one_name_or_number),
        TEST(an_output_that_cannot_be_opened_leaves_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
