/* Goal: each row becomes one object, also if its bytes come in parts; a failure leaves no file. */
#include "base/buffer.h"
#include "base/disk.h"
#include "base/memory.h"
#include "base/text.h"
#include "command/attach/row_file.h"
#include "testing.h"

static const char rows[] = "{\"a\":[1]}\n[1,{}]\n7\n";

static void rows_may_come_in_parts(void **state)
{
    (void)state;
    char *folder = folder_create();
    OWNED char *path = text_path(folder, "rows.jsonl");
    for (size_t cut = strcspn(rows, "\n") + 1; cut < sizeof rows; cut++) {
        OWNED_BUFFER text = {.max = 1 << 20};
        struct row_file f;
        assert_int_equal(row_file_open(&f, folder, NULL), 0);
        assert_int_equal(row_file_add(&f, (struct slice){rows, cut}, NULL), 0);
        assert_int_equal(row_file_add(&f, (struct slice){rows + cut, strlen(rows) - cut}, NULL), 0);
        assert_int_equal(row_file_close(&f, 0, NULL), 0);
        assert_int_equal(f.rows, 3);
        assert_int_equal(f.wrapped, 2);
        assert_int_equal(disk_read(&disk_real, path, &text, NULL), 0);
        assert_true(slice_is(buffer_slice(&text),
                             "{\"a\":[1]}\n{\"tidemill.row\":[1,{}]}\n{\"tidemill.row\":7}\n"));
    }
    folder_remove(folder);
}

static void too_many_rows_leave_no_file(void **state)
{
    (void)state;
    char *folder = folder_create();
    struct row_file f;
    assert_int_equal(row_file_open(&f, folder, NULL), 0);
    f.room = 100;
    assert_int_equal(row_file_add(&f, (struct slice){rows, strlen(rows)}, NULL), 0);
    int rc = row_file_add(&f, (struct slice){rows, strlen(rows)}, NULL);
    assert_int_equal(row_file_close(&f, rc, NULL), MILL_ELIMIT);
    assert_int_equal(folder_count(folder), 0);
    folder_remove(folder);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_may_come_in_parts),
        cmocka_unit_test(too_many_rows_leave_no_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
