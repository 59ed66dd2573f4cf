/* Goal: a log is opened as far as it is whole; what a crash tore is gone for good, what was saved
 * and is not there any more is refused. Method: logs that are cut at every byte, damaged at every
 * byte, and robbed of files. */
#include "pipeline/source/received/receiver_scan.h"
#include "received.h"

#define LINES "one\ntwo\n"

struct fixture {
    struct received x;
    uint64_t end;  /* of the log when it was last synced */
    uint64_t text; /* likewise */
};

/* Records of 48 bytes in files of 5: nine of them, the third a partial line. */
static void write_log(struct fixture *f)
{
    received_begin(&f->x, 7);
    f->x.options.log_file_bytes = 240;
    assert_int_equal(received_open(&f->x), 0);
    for (int i = 0; i < 9; i++) {
        enum received_kind kind = i == 2 ? RECEIVED_PARTIAL : RECEIVED_LINES;
        assert_int_equal(received_append(&f->x, kind, i == 2 ? 2 : 1, LINES, 8), 0);
    }
    received_sync(&f->x);
    f->end = receiver_log_end(f->x.log);
    f->text = receiver_log_text_end(f->x.log);
    assert_int_equal(f->end, 9 * 48);
    assert_int_equal(f->text, 8 * 8);
    receiver_log_close(f->x.log);
    f->x.log = NULL;
}

static void nothing(void *context, uint64_t at, uint64_t text, bool is_first, bool is_border)
{
    (void)context;
    (void)at;
    (void)text;
    (void)is_first;
    (void)is_border;
}

static int scan(struct fixture *f, struct receiver_scan *s, uint64_t text, uint64_t end)
{
    *s = (struct receiver_scan){.seen = nothing};
    f->x.options.committed = (struct receiver_committed){text, end};
    error_clear(&f->x.error);
    return receiver_scan_run(s, &f->x.options, &f->x.error);
}

static void expect_end(struct fixture *f, uint64_t text, uint64_t end, uint64_t wanted)
{
    struct receiver_scan s;
    assert_int_equal(scan(f, &s, text, end), 0);
    assert_int_equal(s.end, wanted);
    receiver_scan_deinit(&s);
}

static void expect_refusal(struct fixture *f, uint64_t text, uint64_t end, int code,
                           const char *says)
{
    struct receiver_scan s;
    assert_int_equal(scan(f, &s, text, end), code);
    assert_non_null(strstr(f->x.error.message, says));
    assert_non_null(strstr(f->x.error.message, "stdin: "));
    assert_non_null(strstr(f->x.error.message, "--fresh"));
    receiver_scan_deinit(&s);
}

static void a_torn_tail_is_cut_off(void **state)
{
    (void)state;
    for (uint64_t cut = 9 * 48 - 1; cut > 240; cut--) {
        struct fixture f;
        write_log(&f);
        received_harm(&f.x, 240, 32, cut - 240, 0);
        expect_end(&f, 0, 240, cut / 48 * 48);
        expect_end(&f, 0, 240, cut / 48 * 48); /* it stays like this */
        received_end(&f.x);
    }
}

static void what_follows_a_torn_place_goes_too(void **state)
{
    (void)state;
    for (uint64_t at = 0; at < 48; at += 5) {
        struct fixture f;
        write_log(&f);
        received_harm(&f.x, 0, 0, 3 * 48 + at, 4);
        expect_end(&f, 8, 3 * 48, 3 * 48);
        assert_int_equal(received_files(&f.x), 1);
        received_end(&f.x);
    }
}

static void damage_of_what_was_saved_is_said(void **state)
{
    (void)state;
    struct fixture f;
    write_log(&f);
    for (uint64_t at = 0; at < f.end; at += 7) {
        uint64_t start = at < 240 ? 0 : 240;
        received_harm(&f.x, start, start == 0 ? 0 : 32, at - start, 1);
        expect_refusal(&f, 16, f.end, MILL_ECORRUPT, ".log is damaged at byte");
        received_harm(&f.x, start, start == 0 ? 0 : 32, at - start, 1);
    }
    expect_end(&f, 16, f.end, f.end);
    received_end(&f.x);
}

static void a_log_shorter_than_what_was_saved_is_refused(void **state)
{
    (void)state;
    for (uint64_t cut = 9 * 48 - 1; cut >= 240; cut -= 3) {
        struct fixture f;
        write_log(&f);
        received_harm(&f.x, 240, 32, cut - 240, 0);
        expect_refusal(&f, 16, f.end, MILL_EREFUSED, "the job has saved up to byte 432");
        received_end(&f.x);
    }
}

static void remove_file(struct fixture *f, uint64_t start, uint64_t text)
{
    char *path = receiver_file_path(RECEIVED_FOLDER, start, text);
    assert_int_equal(disk_remove(&f->x.disk, path, NULL), 0);
    memory_free(path);
}

static void files_that_are_gone_are_missed(void **state)
{
    (void)state;
    struct fixture f;
    write_log(&f);
    expect_refusal(&f, 16, f.end + 1, MILL_EREFUSED, "ends at byte 432");
    remove_file(&f, 0, 0);
    expect_refusal(&f, 31, f.end, MILL_EREFUSED, "begins after the job's read position");
    expect_end(&f, 32, f.end, f.end); /* it was deleted after a commit */
    remove_file(&f, 240, 32);
    expect_refusal(&f, 32, f.end, MILL_EREFUSED, "ends at byte 0");
    expect_end(&f, 0, 0, 0);
    received_end(&f.x);
}

static void deleted_files_that_come_back_are_passed_over(void **state)
{
    (void)state;
    struct fixture f;
    write_log(&f);
    received_harm(&f.x, 0, 0, 100, 0); /* only in part */
    expect_end(&f, 32, f.end, f.end);
    assert_int_equal(received_files(&f.x), 1);
    received_end(&f.x);
    write_log(&f);
    received_harm(&f.x, 0, 0, 100, 1); /* or without all of their bytes */
    expect_end(&f, 32, f.end, f.end);
    received_end(&f.x);
}

static void expect_part(struct receiver_scan *s, uint32_t i, uint64_t connection, const char *text)
{
    assert_int_equal(s->partials[i].connection, connection);
    assert_int_equal(s->partials[i].bytes.size, strlen(text));
    assert_memory_equal(s->partials[i].bytes.data, text, strlen(text));
}

static void lines_without_an_end_are_found(void **state)
{
    (void)state;
    struct fixture f;
    received_begin(&f.x, 1);
    assert_int_equal(received_open(&f.x), 0);
    received_append(&f.x, RECEIVED_PARTIAL, 1, "ab", 2);
    received_append(&f.x, RECEIVED_PARTIAL, 2, "x", 1);
    received_append(&f.x, RECEIVED_PARTIAL, 1, "cd", 2);
    received_append(&f.x, RECEIVED_LINES, 2, "xy\n", 3);
    received_append(&f.x, RECEIVED_PARTIAL, 3, "lost", 4);
    received_append(&f.x, RECEIVED_BROKEN, 3, "lost", 4);
    received_append(&f.x, RECEIVED_PARTIAL, 4, "old", 3);
    struct received_record again = {.kind = RECEIVED_PARTIAL, .connection = 4, .restarts = true};
    assert_int_equal(receiver_log_append(f.x.log, &again, "old and new", 11, NULL), 0);
    receiver_log_close(f.x.log);
    f.x.log = NULL;
    struct receiver_scan s;
    assert_int_equal(scan(&f, &s, 0, 0), 0);
    assert_int_equal(s.partial_count, 2);
    expect_part(&s, 0, 1, "abcd");
    expect_part(&s, 1, 4, "old and new");
    receiver_scan_deinit(&s);
    received_end(&f.x);
}

/* Goal: the files of a log are found, and nothing else is. Method: a folder with both. */

static void touch(struct received *x, const char *path, size_t size)
{
    struct disk_file f;
    char bytes[100] = {0};
    assert_int_equal(disk_open(&x->disk, path, DISK_CREATE, &f, NULL), 0);
    assert_int_equal(disk_write(&x->disk, &f, bytes, size, 0, NULL), 0);
    disk_close(&x->disk, &f);
}

static void names_say_where_a_file_is(void **state)
{
    (void)state;
    char *path = receiver_file_path("a/b", 0x4000001, UINT64_MAX);
    assert_string_equal(path, "a/b/0000000004000001-ffffffffffffffff.log");
    memory_free(path);
}

static void files_are_found_in_order(void **state)
{
    (void)state;
    struct received x;
    received_begin(&x, 1);
    assert_int_equal(disk_make_folder(&x.disk, "f", NULL), 0);
    touch(&x, "f/000000000000000a-0000000000000005.log", 7);
    touch(&x, "f/0000000000000002-0000000000000001.log", 8);
    touch(&x, "f/ffffffffffffff00-ffffffffffffff00.log", 0);
    static const char *const others[] = {
        "f/0000000000000002-000000000000001.log",
        "f/0000000000000002-0000000000000001.log.tmp",
        "f/000000000000000A-0000000000000005.log",
        "f/0000000000000002_0000000000000001.log",
        "f/0000000000000002-000000000000000g.log",
        "f/0000000000000002-0000000000000001.lag",
        "f/.hidden",
    };
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        touch(&x, others[i], 1);
    }
    assert_int_equal(disk_make_folder(&x.disk, "f/0000000000000003-0000000000000001.log", NULL), 0);
    struct receiver_files s = {0};
    assert_int_equal(receiver_files_find(&x.disk, "f", &s, NULL), 0);
    assert_int_equal(s.count, 3);
    assert_true(s.items[0]->start == 2 && s.items[0]->text == 1 && s.items[0]->end == 10);
    assert_true(s.items[1]->start == 10 && s.items[1]->text == 5 && s.items[1]->end == 17);
    assert_true(s.items[2]->start == 0xffffffffffffff00 && s.items[2]->end == s.items[2]->start);
    assert_null(receiver_files_at(&s, 1));
    assert_ptr_equal(receiver_files_at(&s, 2), s.items[0]);
    assert_ptr_equal(receiver_files_at(&s, 9), s.items[0]);
    assert_ptr_equal(receiver_files_at(&s, 10), s.items[1]);
    assert_ptr_equal(receiver_files_at(&s, UINT64_MAX), s.items[2]);
    receiver_files_drop_first(&s);
    assert_int_equal(s.items[0]->start, 10);
    receiver_files_drop_last(&s);
    assert_int_equal(s.count, 1);
    receiver_files_deinit(&s);
    assert_int_equal(receiver_files_find(&x.disk, "none", &s, NULL), MILL_ENOENT);
    received_end(&x);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_torn_tail_is_cut_off),
        cmocka_unit_test(what_follows_a_torn_place_goes_too),
        cmocka_unit_test(damage_of_what_was_saved_is_said),
        cmocka_unit_test(a_log_shorter_than_what_was_saved_is_refused),
        cmocka_unit_test(files_that_are_gone_are_missed),
        cmocka_unit_test(deleted_files_that_come_back_are_passed_over),
        cmocka_unit_test(lines_without_an_end_are_found),
        cmocka_unit_test(names_say_where_a_file_is),
        cmocka_unit_test(files_are_found_in_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
