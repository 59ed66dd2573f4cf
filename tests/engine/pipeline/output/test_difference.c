/* Goal: a difference says what plain counting says, whatever its budget and whenever it is read.
 * Method: random rows of few values into RocksDB, against arrays. */
#include <stdio.h>
#include <stdlib.h>

#include "base/memory.h"
#include "base/text.h"
#include "pipeline/output/difference.h"
#include "testing.h"

enum { VALUES = 30, PLAIN = 0, KEYED = 1 };

struct fixture {
    char *folder;
    struct store *store;
    struct difference *d;
    uint64_t batch;
    struct buffer seen; /* what a walk gave, as text */

    int times[VALUES][2]; /* of each row without a key, by side */
    int last[VALUES][2];  /* the row of each key; 0: none */
    int walked;
};

static void join_rows(void *context, uint32_t output, struct slice earlier, struct slice later,
                      struct buffer *into)
{
    (void)context;
    (void)output;
    assert_int_equal(buffer_append(into, earlier.data, earlier.size), 0);
    assert_int_equal(buffer_append(into, later.data, later.size), 0);
}

static int begin_with(void **state, size_t bytes_max)
{
    struct fixture *x = memory_zero(1, sizeof *x);
    x->folder = folder_create();
    OWNED char *path = text_path(x->folder, "scratch");
    assert_int_equal(store_open_rocksdb(path, true, &x->store, NULL), 0);
    x->d = difference_create(&(struct difference_options){x->store, bytes_max, join_rows, NULL});
    buffer_init(&x->seen, 1 << 16);
    *state = x;
    return 0;
}

static int begin_small(void **state)
{
    return begin_with(state, 300);
}

static int begin_large(void **state)
{
    return begin_with(state, 1 << 20);
}

static int end(void **state)
{
    struct fixture *x = *state;
    difference_destroy(x->d);
    store_close(x->store);
    folder_remove(x->folder);
    buffer_deinit(&x->seen);
    memory_free(x);
    return 0;
}

static void add_named(struct fixture *x, uint32_t output, enum difference_side side,
                      struct difference_name name, const char *text)
{
    struct difference_row row = {.bytes = slice_of(text), .batch = ++x->batch};
    assert_int_equal(difference_add(x->d, output, side, &name, &row, NULL), 0);
}

static void add(struct fixture *x, enum difference_side side, const char *key, const char *text)
{
    struct difference_name name = {slice_of(key == NULL ? text : key), key != NULL, false};
    add_named(x, key == NULL ? PLAIN : KEYED, side, name, text);
}

static int number_of(struct slice text)
{
    OWNED char *copy = memory_copy(text.size == 0 ? "" : text.data, text.size);
    return (int)strtol(copy, NULL, 10);
}

static int check_entry(void *context, const struct difference_entry *entry, struct error *e)
{
    struct fixture *x = context;
    (void)e;
    if (entry->has_key) {
        const int *last = x->last[number_of(entry->key)];
        assert_int_not_equal(last[0], last[1]);
        assert_int_equal(number_of(entry->before.bytes), last[0]);
        assert_int_equal(number_of(entry->after.bytes), last[1]);
    } else {
        bool is_new = entry->kind == DIFFERENCE_NEW;
        const int *times = x->times[number_of(is_new ? entry->after.bytes : entry->before.bytes)];
        assert_int_equal(entry->count, is_new ? times[1] - times[0] : times[0] - times[1]);
    }
    x->walked += (int)entry->count;
    return 0;
}

static void check_output(struct fixture *x, uint32_t output, struct difference_counts expected)
{
    struct difference_counts counts;
    x->walked = 0;
    assert_int_equal(difference_each(x->d, output, check_entry, x, NULL), 0);
    assert_int_equal(x->walked, difference_size(&expected));
    assert_int_equal(difference_count(x->d, output, &counts, NULL), 0);
    assert_memory_equal(&counts, &expected, sizeof counts);
}

static void check_all(struct fixture *x)
{
    struct difference_counts rows = {0};
    struct difference_counts keys = {0};
    for (int i = 0; i < VALUES; i++) {
        const int *times = x->times[i];
        const int *last = x->last[i];
        int same = times[0] < times[1] ? times[0] : times[1];
        rows.same += (uint64_t)same;
        rows.gone += (uint64_t)(times[0] - same);
        rows.added += (uint64_t)(times[1] - same);
        keys.same += last[0] != 0 && last[0] == last[1];
        keys.gone += last[0] != 0 && last[1] == 0;
        keys.added += last[0] == 0 && last[1] != 0;
        keys.changed += last[0] != 0 && last[1] != 0 && last[0] != last[1];
    }
    check_output(x, PLAIN, rows);
    check_output(x, KEYED, keys);
}

static void random_rows_differ_as_counted(void **state)
{
    struct fixture *x = *state;
    struct chance chance = {34};
    for (uint32_t i = 0; i < rounds(1500); i++) {
        uint32_t side = chance_below(&chance, 2);
        uint32_t value = chance_below(&chance, VALUES);
        OWNED char *name = text_format("%u", value);
        if (chance_below(&chance, 3) > 0) {
            x->times[value][side]++;
            add(x, side, NULL, name);
        } else {
            x->last[value][side] = 1 + (int)chance_below(&chance, 3);
            OWNED char *row = text_format("%d", x->last[value][side]);
            add(x, side, name, row);
        }
        if (chance_below(&chance, 40) == 0) {
            check_all(x);
        }
    }
    check_all(x);
}

static int write_entry(void *context, const struct difference_entry *entry, struct error *e)
{
    struct buffer *seen = context;
    const struct slice parts[] = {entry->key, entry->earlier.bytes, entry->before.bytes,
                                  entry->after.bytes};
    (void)e;
    const char *signs = "=+-~";
    (void)!buffer_printf(seen, "%c%d", signs[entry->kind], (int)entry->count);
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        (void)!buffer_append_byte(seen, ',');
        (void)!buffer_append(seen, parts[i].data, parts[i].size);
    }
    return buffer_printf(seen, "@%d ", (int)entry->first_batch);
}

static void assert_seen(struct fixture *x, const char *expected)
{
    assert_int_equal(buffer_append_byte(&x->seen, 0), 0);
    assert_string_equal(x->seen.data, expected);
    buffer_clear(&x->seen);
}

static void assert_walk(struct fixture *x, uint32_t output, const char *expected)
{
    assert_int_equal(difference_each(x->d, output, write_entry, &x->seen, NULL), 0);
    assert_seen(x, expected);
}

static void rows_are_listed_in_the_order_in_which_they_came(void **state)
{
    struct fixture *x = *state;
    add(x, DIFFERENCE_AFTER, NULL, "z");
    add(x, DIFFERENCE_BEFORE, NULL, "");
    add(x, DIFFERENCE_BEFORE, NULL, "m");
    add(x, DIFFERENCE_AFTER, NULL, "a");
    add(x, DIFFERENCE_AFTER, NULL, "z");
    assert_walk(x, PLAIN, "+2,,,,z@0 -1,,,,@0 -1,,,m,@0 +1,,,,a@0 ");
    add(x, DIFFERENCE_AFTER, NULL, "m");
    add(x, DIFFERENCE_AFTER, NULL, "m");
    add(x, DIFFERENCE_AFTER, NULL, "");
    assert_walk(x, PLAIN, "+2,,,,z@0 +1,,,,a@0 +1,,,,m@0 ");
}

static void rows_that_were_never_sent_are_missing(void **state)
{
    struct fixture *x = *state;
    struct difference_counts counts;
    add(x, DIFFERENCE_BEFORE, "k", "1");
    add(x, DIFFERENCE_AFTER, "k", "1");
    difference_add_same(x->d, PLAIN, 2);
    add(x, DIFFERENCE_BEFORE, NULL, "wrong");
    assert_walk(x, KEYED, "");
    add(x, DIFFERENCE_UNSENT, "k", "1");
    add(x, DIFFERENCE_UNSENT, NULL, "right");
    add(x, DIFFERENCE_UNSENT, NULL, "wrong");
    assert_walk(x, KEYED, "=1,k,,1,1@1 ");
    assert_walk(x, PLAIN, "+1,,,,right@0 ");
    assert_int_equal(difference_count(x->d, PLAIN, &counts, NULL), 0);
    assert_int_equal(counts.same, 1);
}

static void earlier_rows_are_told_but_not_counted(void **state)
{
    struct fixture *x = *state;
    struct difference_counts counts;
    add(x, DIFFERENCE_BEFORE, "k", "1");
    add(x, DIFFERENCE_BEFORE, "k", "2");
    add(x, DIFFERENCE_EARLIER, "k", "0");
    add(x, DIFFERENCE_EARLIER, "other", "0");
    add(x, DIFFERENCE_EARLIER, NULL, "row");
    assert_walk(x, KEYED, "-1,k,0,2,@1 ");
    assert_walk(x, PLAIN, "");
    assert_int_equal(difference_count(x->d, KEYED, &counts, NULL), 0);
    assert_int_equal(counts.same, 0);
}

static void rows_that_merge_add_up_and_any_key_is_found(void **state)
{
    struct fixture *x = *state;
    struct difference_name name = {slice_of("k"), true, true};
    add_named(x, KEYED, DIFFERENCE_BEFORE, name, "a");
    add_named(x, KEYED, DIFFERENCE_AFTER, name, "abc");
    assert_walk(x, KEYED, "~1,k,,a,abc@1 ");
    add_named(x, KEYED, DIFFERENCE_BEFORE, name, "b");
    add_named(x, KEYED, DIFFERENCE_BEFORE, name, "c");
    assert_walk(x, KEYED, "");
    assert_int_equal(difference_find(x->d, KEYED, name.bytes, write_entry, &x->seen, NULL), 1);
    assert_int_equal(difference_find(x->d, KEYED, slice_of("x"), write_entry, &x->seen, NULL), 0);
    assert_seen(x, "=1,k,,abc,abc@1 ");
    assert_int_equal(difference_each_key(x->d, KEYED, write_entry, &x->seen, NULL), 0);
    assert_seen(x, "=1,k,,abc,abc@1 ");
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(random_rows_differ_as_counted, begin_small, end),
        cmocka_unit_test_setup_teardown(random_rows_differ_as_counted, begin_large, end),
        cmocka_unit_test_setup_teardown(rows_are_listed_in_the_order_in_which_they_came,
                                        begin_small, end),
        cmocka_unit_test_setup_teardown(rows_that_were_never_sent_are_missing, begin_large, end),
        cmocka_unit_test_setup_teardown(earlier_rows_are_told_but_not_counted, begin_large, end),
        cmocka_unit_test_setup_teardown(rows_that_merge_add_up_and_any_key_is_found, begin_large,
                                        end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
