/* Goal: however a file that was read comes back, each of its lines is given once, also when the
 * engine sees it in the middle of a rotation.
 * Method: epochs over a real folder (file_epochs.h), with a listing after each step. */
#include "connectors/files/source/file_recognize.h"
#include "file_epochs.h"

/* Long enough for a copy to be one for sure. */
#define LINE "a line that is longer than what may be equal by chance, which is 64 bytes\n"

static void copy_file(const char *folder, const char *from, const char *to, size_t size)
{
    char bytes[4096];
    char *path = text_path(folder, from);
    int fd = open(path, O_RDONLY);
    ssize_t got = read(fd, bytes, size < sizeof bytes ? size : sizeof bytes);
    assert_true(got >= 0);
    close(fd);
    write_bytes(folder, to, O_TRUNC, bytes, (size_t)got);
    memory_free(path);
}

static void a_log_is_copied_and_truncated_under_our_eyes(void **state)
{
    struct fixture *f = *state;
    write_file(f->folder, "a.log", LINE "1\n");
    assert_string_equal(epoch(f, ALL), LINE "1\n");
    copy_file(f->folder, "a.log", "a.log.1", 20);
    assert_string_equal(epoch(f, ALL), "");
    copy_file(f->folder, "a.log", "a.log.1", ALL);
    assert_string_equal(epoch(f, ALL), "");
    append_file(f->folder, "a.log", "in no copy\n");
    assert_string_equal(epoch(f, ALL), "in no copy\n");
    cut_file(f->folder, "a.log", 0);
    assert_string_equal(epoch(f, ALL), "");
    append_file(f->folder, "a.log", "2\n");
    assert_string_equal(epoch(f, ALL), "2\n");
    append_file(f->folder, "a.log.1", "late\n");
    assert_string_equal(epoch(f, ALL), "late\n");
    restart(f);
    assert_string_equal(epoch(f, ALL), "");
    assert_int_equal(caught_count, 0);
}

static void what_was_not_read_before_a_log_was_truncated_is_read_from_its_copy(void **state)
{
    struct fixture *f = *state;
    write_file(f->folder, "a.log", LINE);
    epoch(f, ALL);
    append_file(f->folder, "a.log", "1\n");
    copy_file(f->folder, "a.log", "a.log.1", ALL);
    write_file(f->folder, "a.log", "2\n");
    assert_string_equal(epoch(f, ALL), "1\n2\n");
}

/* Its new beginning is the old one, so it looks as if it were cut in its middle. */
static void a_log_that_begins_as_before_is_not_refused_when_there_is_a_copy(void **state)
{
    struct fixture *f = *state;
    write_file(f->folder, "a.log", "started\n1\n2\n");
    epoch(f, ALL);
    copy_file(f->folder, "a.log", "a.log.1", ALL);
    write_file(f->folder, "a.log", "started\n");
    assert_string_equal(epoch(f, ALL), "started\n");
}

/* The program that copies has a buffer, and stalls before it writes it out. */
static void a_copy_that_gets_its_few_lines_late_is_not_read_again(void **state)
{
    struct fixture *f = *state;
    struct listed_file copy;
    OWNED char *path = text_path(f->folder, "a.log.1");
    write_file(f->folder, "a.log.1", "");
    assert_int_equal(file_stat(path, &copy), 0);
    write_file(f->folder, "a.log", LINE LINE LINE);
    age_file(f->folder, "a.log", -10);
    assert_string_equal(epoch(f, ALL), LINE LINE LINE);
    append_file(f->folder, "a.log.1", LINE);
    age_file(f->folder, "a.log.1", copy.identity.birth_ns == FILE_BIRTH_UNKNOWN ? 0 : -20);
    write_file(f->folder, "a.log", "new\n");
    assert_string_equal(epoch(f, ALL), "new\n");
    assert_true(was_logged("--reread"));
}

static void a_short_file_that_is_newer_than_a_truncated_one_is_read(void **state)
{
    struct fixture *f = *state;
    write_file(f->folder, "a.csv", LINE LINE LINE);
    age_file(f->folder, "a.csv", 10);
    epoch(f, ALL);
    write_file(f->folder, "a-2.csv", LINE "1\n");
    cut_file(f->folder, "a.csv", 0);
    assert_string_equal(epoch(f, ALL), LINE "1\n");
}

static void a_file_whose_unread_end_is_cut_off_is_read(void **state)
{
    struct fixture *f = *state;
    write_file(f->folder, "a", "1\n2\n3\n4\n");
    assert_string_equal(epoch(f, 1), "1\n");
    cut_file(f->folder, "a", 4);
    restart(f);
    assert_string_equal(epoch(f, ALL), "2\n");
}

static void a_log_is_packed_under_our_eyes(void **state)
{
    struct fixture *f = *state;
    write_file(f->folder, "a.log", LINE);
    epoch(f, ALL);
    rename_file(f->folder, "a.log", "a.log.1");
    append_file(f->folder, "a.log.1", "1\n");
    pack_file(f->folder, "a.log.1.gz", LINE "1\n", strlen(LINE "1\n"));
    assert_string_equal(epoch(f, ALL), "1\n");
    usleep(STILL_MS * 1000 + 5000);
    assert_string_equal(epoch(f, ALL), "");
    remove_file(f->folder, "a.log.1");
    assert_string_equal(epoch(f, ALL), "");
    restart(f);
    assert_string_equal(epoch(f, ALL), "");
    assert_int_equal(caught_count, 0);
}

static void a_log_is_followed_out_of_its_pattern(void **state)
{
    struct fixture *f = *state;
    given_text(&f->given, "pattern", "a.log");
    restart(f);
    write_file(f->folder, "a.log.0", "never seen\n");
    write_file(f->folder, "a.log", "1\n");
    assert_string_equal(epoch(f, ALL), "1\n");
    rename_file(f->folder, "a.log", "a.log.1");
    append_file(f->folder, "a.log.1", "2\n");
    write_file(f->folder, "a.log", "3\n");
    assert_string_equal(epoch(f, ALL), "2\n3\n");
    restart(f);
    rename_file(f->folder, "a.log.1", "moved");
    append_file(f->folder, "moved", "4\n");
    assert_string_equal(epoch(f, ALL), "4\n");
}

static void short_files_with_the_same_content_are_two(void **state)
{
    struct fixture *f = *state;
    write_file(f->folder, "day", "0\n");
    assert_string_equal(epoch(f, ALL), "0\n");
    write_file(f->folder, "day-2", "0\n");
    assert_string_equal(epoch(f, ALL), "0\n");
}

static void what_is_assumed_is_said_once(void **state)
{
    struct fixture *f = *state;
    write_file(f->folder, "a", "1\n");
    write_file(f->folder, "b", "2\n");
    /* A copy made in the same tick of the clock would have the file's time, which makes it sure. */
    age_file(f->folder, "a", 60);
    age_file(f->folder, "b", 30);
    epoch(f, ALL);
    for (char name[] = "a"; name[0] <= 'b'; name[0]++) {
        copy_file(f->folder, name, "new.tmp", ALL);
        append_file(f->folder, "new.tmp", "more\n");
        rename_file(f->folder, "new.tmp", name);
    }
    assert_string_equal(epoch(f, ALL), "more\nmore\n");
    assert_int_equal(caught_count, 1);
    assert_true(was_logged("and 1 more file"));
    assert_true(was_logged("--reread"));
}

static void cut_after_listing(struct fixture *f)
{
    write_file(f->folder, "a", "one\ntwo\n");
    epoch(f, ALL);
    append_file(f->folder, "a", "three\n");
    if (f->given.options.mode.is_bounded) {
        restart(f);
    }
    poll_now(f);
    plan(f, ALL);
    cut_file(f->folder, "a", 4);
}

/* It may be a log that was copied first: the next listing tells. */
static void a_file_that_shrinks_between_listing_and_reading_is_left_to_the_next(void **state)
{
    struct fixture *f = *state;
    struct error e = {0};
    struct source_block block;
    cut_after_listing(f);
    assert_int_equal(f->source->ops->next_block(f->source, &block, &e), 0);
    commit(f);
    uint64_t bytes = 0;
    poll_now(f);
    assert_int_equal(f->source->ops->plan(f->source, ALL, &bytes, &e), MILL_EREFUSED);
    assert_non_null(strstr(e.message, "--reread"));
}

static void with_once_there_is_no_next_listing(void **state)
{
    struct fixture *f = *state;
    struct error e = {0};
    struct source_block block;
    f->given.options.mode.is_bounded = true;
    restart(f);
    cut_after_listing(f);
    assert_int_equal(f->source->ops->next_block(f->source, &block, &e), MILL_EREFUSED);
    assert_non_null(strstr(e.message, "--reread"));
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, begin, end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        CASE(a_log_is_copied_and_truncated_under_our_eyes),
        CASE(what_was_not_read_before_a_log_was_truncated_is_read_from_its_copy),
        CASE(a_log_that_begins_as_before_is_not_refused_when_there_is_a_copy),
        CASE(a_copy_that_gets_its_few_lines_late_is_not_read_again),
        CASE(a_short_file_that_is_newer_than_a_truncated_one_is_read),
        CASE(a_file_whose_unread_end_is_cut_off_is_read),
        CASE(a_log_is_packed_under_our_eyes),
        CASE(a_log_is_followed_out_of_its_pattern),
        CASE(short_files_with_the_same_content_are_two),
        CASE(what_is_assumed_is_said_once),
        CASE(a_file_that_shrinks_between_listing_and_reading_is_left_to_the_next),
        CASE(with_once_there_is_no_next_listing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
