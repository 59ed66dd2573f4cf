/* Goal: what is committed of an open file is what stays of it, or the start is refused.
 * Method: records there and back, and one file on a disk that loses power. */
#include <string.h>

#include "base/memory.h"
#include "fake_disk.h"
#include "output_world.h"
#include "pipeline/output/files/roll.h"
#include "testing.h"

#define OPEN_FILE "out/.tidemill-00000000/open-5-0000000000"

struct fixture {
    struct fake_disk *fake;
    struct disk disk;
    struct target target;
    XXH3_state_t *sum;
    struct roll roll;
};

static int begin(void **state)
{
    struct fixture *x = memory_zero(1, sizeof *x);
    x->fake = fake_disk_create(1);
    x->disk = fake_disk_of(x->fake);
    x->target = target_of(&x->disk, "out", 1);
    assert_int_equal(disk_make_folder_safe(&x->disk, x->target.hidden, NULL), 0);
    x->sum = XXH3_createState();
    x->roll = (struct roll){.is_open = true, .length = 4, .checksum = hash_bytes("abcd", 4)};
    *state = x;
    return 0;
}

static int end(void **state)
{
    struct fixture *x = *state;
    XXH3_freeState(x->sum);
    target_deinit(&x->target);
    fake_disk_destroy(x->fake);
    memory_free(x);
    return 0;
}

static void put(struct fixture *x, const char *text)
{
    struct disk_file f;
    assert_int_equal(disk_open(&x->disk, OPEN_FILE, DISK_CREATE, &f, NULL), 0);
    assert_int_equal(disk_write(&x->disk, &f, text, strlen(text), 0, NULL), 0);
    assert_int_equal(disk_sync(&x->disk, &f, NULL), 0);
    disk_close(&x->disk, &f);
}

static void a_record_comes_back(void **state)
{
    (void)state;
    struct roll r = {true, 7, 1ULL << 40, 12, -5, UINT64_MAX};
    struct buffer b;
    buffer_init(&b, ROLL_BYTES_MAX);
    assert_int_equal(roll_encode(&r, "out/a b", "json", &b), 0);
    struct open_file f;
    assert_int_equal(roll_decode((struct slice){b.data, b.size}, &f, NULL), 0);
    assert_true(f.roll.is_open && f.roll.first_epoch == 7 && f.roll.length == 1ULL << 40);
    assert_true(f.roll.rows == 12 && f.roll.opened_ms == -5 && f.roll.checksum == UINT64_MAX);
    assert_true(slice_is(f.folder, "out/a b") && slice_is(f.suffix, "json"));
    for (size_t size = 0; size < b.size; size++) {
        assert_int_equal(roll_decode((struct slice){b.data, size}, &f, NULL), MILL_ECORRUPT);
    }
    b.data[0]++;
    assert_int_equal(roll_decode((struct slice){b.data, b.size}, &f, NULL), MILL_ECORRUPT);
    buffer_deinit(&b);
}

static void what_is_not_committed_is_cut_for_good(void **state)
{
    struct fixture *x = *state;
    put(x, "abcdefgh");
    assert_int_equal(roll_cut(&x->roll, &x->target, 5, x->sum, NULL), 0);
    struct disk_entry entry;
    assert_int_equal(disk_stat(&x->disk, OPEN_FILE, &entry, NULL), 0);
    assert_int_equal(entry.size, 4);
}

static void the_sum_can_be_continued(void **state)
{
    struct fixture *x = *state;
    put(x, "abcdefgh");
    assert_int_equal(roll_cut(&x->roll, &x->target, 5, x->sum, NULL), 0);
    XXH3_64bits_update(x->sum, "ij", 2);
    assert_true(XXH3_64bits_digest(x->sum) == hash_bytes("abcdij", 6));
}

static void a_file_of_many_pieces_is_summed_up_whole(void **state)
{
    struct fixture *x = *state;
    size_t size = 600 * KIB + 1;
    char *text = memory_zero(1, size + 1);
    memset(text, 'a', size);
    put(x, text);
    x->roll.length = size;
    x->roll.checksum = hash_bytes(text, size);
    assert_int_equal(roll_cut(&x->roll, &x->target, 5, x->sum, NULL), 0);
    text[size - 1] = 'b';
    put(x, text);
    assert_int_equal(roll_cut(&x->roll, &x->target, 5, x->sum, NULL), MILL_ECORRUPT);
    memory_free(text);
}

static void other_bytes_a_shorter_file_and_none_are_told_apart(void **state)
{
    struct fixture *x = *state;
    struct error e = {0};
    assert_int_equal(roll_cut(&x->roll, &x->target, 5, x->sum, &e), MILL_EREFUSED);
    assert_non_null(strstr(e.message, OPEN_FILE " is gone"));
    put(x, "abc");
    assert_int_equal(roll_cut(&x->roll, &x->target, 5, x->sum, &e), MILL_EREFUSED);
    assert_non_null(strstr(e.message, OPEN_FILE " is shorter than committed"));
    put(x, "abcX");
    assert_int_equal(roll_cut(&x->roll, &x->target, 5, x->sum, &e), MILL_ECORRUPT);
    assert_non_null(strstr(e.message, OPEN_FILE " is damaged"));
}

/* Goal: an open file that no output goes on with is closed where it is, and published.
 * Method: an output that changes between two starts. */

#define HIDDEN "out/" WORLD_HIDDEN

static struct output_world *rolling(void **state, double roll_ms, double roll_bytes)
{
    struct output_world *w = *state;
    world_set(w, "roll_ms", roll_ms);
    world_set(w, "roll_bytes", roll_bytes);
    assert_int_equal(world_open(w), 0);
    return w;
}

/* Start again with another script. */
static void restart(struct output_world *w)
{
    assert_int_equal(world_open(w), 0);
    assert_int_equal(world_publish(w), 0);
}

static void an_output_that_moves_leaves_its_file_closed(void **state)
{
    struct output_world *w = rolling(state, 600, 0);
    world_epoch(w, "[1]");
    assert_int_equal(world_prepare(w, "[2]", 2000, false), 0);
    world_close(w);
    w->graph.target = "elsewhere";
    restart(w);
    assert_false(w->output->has_hidden_rows);
    assert_string_equal(world_read(w, "out/part-1a2b3c4d-0000000001-0000.json"), "[1]\n");
    assert_string_equal(world_list(w, HIDDEN), "STORE");
}

static void an_output_of_another_format_leaves_its_file_closed(void **state)
{
    struct output_world *w = rolling(state, 600, 0);
    world_epoch(w, "[1]");
    world_close(w);
    w->graph.format = "text";
    restart(w);
    assert_string_equal(world_read(w, "out/part-1a2b3c4d-0000000001-0000.json"), "[1]\n");
}

static void an_output_that_rolls_no_more_leaves_its_file_closed(void **state)
{
    struct output_world *w = rolling(state, 600, 0);
    world_epoch(w, "[1]");
    world_close(w);
    world_set(w, "roll_ms", 0);
    restart(w);
    assert_string_equal(world_read(w, "out/part-1a2b3c4d-0000000001-0000.json"), "[1]\n");
}

static void a_file_that_goes_on_is_not_closed(void **state)
{
    struct output_world *w = rolling(state, 600, 0);
    world_epoch(w, "[1]");
    world_close(w);
    restart(w);
    assert_true(w->output->has_hidden_rows);
    assert_string_equal(world_list(w, HIDDEN), "STORE open-5-0000000001");
}

static void its_rows_can_be_counted(void **state)
{
    struct output_world *w = rolling(state, 6000, 0);
    assert_int_equal(open_file_rows(w->store), 0);
    world_epoch(w, "[1]\n[2]");
    world_epoch(w, "[3]");
    assert_int_equal(open_file_rows(w->store), 3);
}

#define ROLL_TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
#define TEST(name)      cmocka_unit_test_setup_teardown(name, output_world_begin, output_world_end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        ROLL_TEST(a_record_comes_back),
        ROLL_TEST(what_is_not_committed_is_cut_for_good),
        ROLL_TEST(the_sum_can_be_continued),
        ROLL_TEST(a_file_of_many_pieces_is_summed_up_whole),
        ROLL_TEST(other_bytes_a_shorter_file_and_none_are_told_apart),
        TEST(an_output_that_moves_leaves_its_file_closed),
        TEST(an_output_of_another_format_leaves_its_file_closed),
        TEST(an_output_that_rolls_no_more_leaves_its_file_closed),
        TEST(a_file_that_goes_on_is_not_closed),
        TEST(its_rows_can_be_counted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
