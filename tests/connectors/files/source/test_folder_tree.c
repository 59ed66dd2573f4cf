/* Goal: without watches, a log that was growing before a start does not wait for its turn.
 * Method: a real tree, and rounds that follow each other too quickly for a turn of all folders. */
#include "connectors/files/source/folder_tree.h"
#include "pipeline/source/files/input_folder.h"

#define FOLDERS 50

/* Runs a round. @return whether it has listed the folder */
static bool round_lists(struct folder_tree *t, const char *name)
{
    struct file_list list = {0};
    struct read_folder read;
    bool is_listed = false;
    (void)folder_tree_begin(t, false);
    while (folder_tree_read_next(t, &list, &read, NULL) == 1) {
        is_listed = is_listed || strcmp(read.name, name) == 0;
    }
    file_list_deinit(&list);
    return is_listed;
}

static void a_folder_with_a_growing_file_is_in_each_round(void **state)
{
    (void)state;
    char *folder = folder_create();
    for (uint32_t i = 0; i < FOLDERS; i++) {
        OWNED char *sub = text_format("%s/%u", folder, i);
        assert_int_equal(mkdir(sub, 0700), 0);
        write_file(sub, "a", "a\n");
    }
    age_file(folder, "7", 3600);
    age_file(folder, "7/a", 60);
    struct folder_tree *t = folder_tree_open(folder, "*", NULL, false);
    for (uint32_t i = 0; i < 10; i++) {
        assert_true(round_lists(t, "7"));
    }
    folder_tree_close(t);
    folder_remove(folder);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_folder_with_a_growing_file_is_in_each_round),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
