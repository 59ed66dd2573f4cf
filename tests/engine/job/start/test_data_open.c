/* Goal: one engine at a time has a data directory, whatever became of the last start. Method: a
 * real directory that is opened twice, or cannot be made. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/memory.h"
#include "base/text.h"
#include "job/start/data_open.h"
#include "testing.h"

static int begin(void **state)
{
    *state = folder_create();
    return 0;
}

static int end(void **state)
{
    folder_remove(*state);
    return 0;
}

static void a_second_engine_is_refused(void **state)
{
    struct data_folder first;
    struct data_folder second;
    struct error e = {0};
    char pid[32];
    char *path = text_path(*state, "a/job");
    assert_int_equal(data_folder_open(&first, path, NULL, FRESH_OFF, &e), 0);
    assert_int_equal(data_folder_open(&second, path, NULL, FRESH_OFF, &e), MILL_EREFUSED);
    snprintf(pid, sizeof pid, "(process %ld)", (long)getpid());
    assert_non_null(strstr(e.message, "is in use by another tidemill"));
    assert_non_null(strstr(e.message, pid));
    data_folder_close(&first);
    assert_int_equal(data_folder_open(&second, path, NULL, FRESH_ON, &e), 0);
    data_folder_close(&second);
    memory_free(path);
}

static void a_file_in_its_place_is_an_error(void **state)
{
    struct data_folder d;
    char *parent = text_path(*state, "a");
    char *path = text_path(parent, "job");
    FILE *f = fopen(parent, "w");
    assert_non_null(f);
    fclose(f);
    assert_int_equal(data_folder_open(&d, path, NULL, FRESH_OFF, NULL), MILL_EIO);
    memory_free(path);
    memory_free(parent);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_second_engine_is_refused, begin, end),
        cmocka_unit_test_setup_teardown(a_file_in_its_place_is_an_error, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
