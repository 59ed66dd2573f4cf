/* Goal: the state change of an epoch is in the store whole or not at all, however large it is and
 * whenever it ends; and nothing of it stays behind.
 * Method: a store in memory that forgets unsynced writes and fails at each write, small budgets;
 * the state read back against a plain list. */
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/memory.h"
#include "pipeline/state/delta.h"
#include "pipeline/state/keys.h"
#include "pipeline/state/meta.h"
#include "pipeline/state/parts.h"
#include "testing.h"

enum { STAGES = 2, KEYS = 40 };

struct fixture {
    struct store *store;
    struct delta delta;
    struct epoch_record record; /* newest that is committed; number 0: none */
    int expected[KEYS];         /* values; 0: not there */
};

static int begin_with(void **state, size_t bytes_max)
{
    struct fixture *x = memory_zero(1, sizeof *x);
    x->store = store_create_memory();
    delta_init(&x->delta, x->store, STAGES, bytes_max);
    *state = x;
    return 0;
}

static int begin_small(void **state)
{
    return begin_with(state, 100);
}

static int begin_large(void **state)
{
    return begin_with(state, LIMIT_DELTA_BYTES);
}

static int end(void **state)
{
    struct fixture *x = *state;
    delta_deinit(&x->delta);
    store_close(x->store);
    memory_free(x);
    return 0;
}

static struct slice key_of(char bytes[16], int key)
{
    int size = snprintf(bytes, 16, "key%03d", key);
    return (struct slice){bytes, (size_t)size};
}

static int change(struct fixture *x, int key, int value, struct error *e)
{
    char bytes[16];
    uint32_t stage = (uint32_t)key % STAGES;
    uint32_t shard = (uint32_t)key % SHARD_COUNT;
    struct store_batch *batch = delta_batch(&x->delta, stage, shard);
    if (value == 0) {
        store_batch_remove(batch, STORE_STATE, key_of(bytes, key));
    } else {
        char text[2] = {(char)value, 0};
        store_batch_put(batch, STORE_STATE, key_of(bytes, key), (struct slice){text, 1});
    }
    delta_added(&x->delta, stage, shard);
    if (x->delta.has_failed && e != NULL) {
        *e = x->delta.failure;
    }
    return x->delta.has_failed ? x->delta.failure.code : 0;
}

static uint32_t count(struct fixture *x, enum store_family f)
{
    struct slice none = {"", 0};
    struct store_iterator *i = store_iterate(x->store, f, none, none);
    struct slice key;
    struct slice value;
    uint32_t n = 0;
    while (store_next(i, &key, &value, NULL) == 1) {
        n++;
    }
    store_iterate_end(i);
    return n;
}

static void state_is(struct fixture *x, const int expected[KEYS])
{
    uint32_t there = 0;
    for (int key = 0; key < KEYS; key++) {
        char bytes[16];
        struct buffer value;
        buffer_init(&value, 16);
        int rc = store_get(x->store, STORE_STATE, key_of(bytes, key), &value, NULL);
        assert_int_equal(rc == 0 ? value.data[0] : 0, expected[key]);
        there += expected[key] != 0;
        buffer_deinit(&value);
    }
    assert_int_equal(count(x, STORE_STATE), there);
}

/* The end of epoch n. @return 0 or why it failed; *written: the batch is in the store */
static int commit(struct fixture *x, uint64_t epoch, struct epoch_record *record, bool *written)
{
    struct store_batch *batch = store_batch_create();
    struct store_key key = meta_key(META_EPOCH);
    *record = (struct epoch_record){.number = epoch};
    *written = false;
    int rc = delta_commit_into(&x->delta, batch, record, NULL);
    store_batch_put(batch, STORE_META, store_key_slice(&key), (struct slice){"", 0});
    rc = rc == 0 ? store_write(x->store, batch, true, NULL) : rc;
    *written = rc == 0;
    rc = rc == 0 ? delta_committed(&x->delta, record, NULL) : rc;
    store_batch_destroy(batch);
    return rc;
}

/* Values of `epoch`: some keys change, some go. */
static int value_of(uint64_t epoch, int key)
{
    return (int)((epoch * 7 + (uint64_t)key * 3) % 5);
}

static int run_epoch(struct fixture *x, uint64_t epoch, int after[KEYS], bool *written)
{
    struct epoch_record record;
    *written = false;
    memcpy(after, x->expected, sizeof x->expected);
    int rc = delta_begin(&x->delta, epoch, NULL);
    for (int key = (int)(epoch % 3); key < KEYS && rc == 0; key += 1 + (int)(epoch % 2)) {
        after[key] = value_of(epoch, key);
        rc = change(x, key, after[key], NULL);
    }
    rc = rc == 0 ? commit(x, epoch, &record, written) : rc;
    if (*written) {
        x->record = record;
    }
    return rc;
}

/* A start after the process has gone. */
static void recover(struct fixture *x)
{
    const struct epoch_record *newest = x->record.number > 0 ? &x->record : NULL;
    size_t bytes_max = x->delta.bytes_max;
    delta_deinit(&x->delta);
    delta_init(&x->delta, x->store, STAGES, bytes_max);
    assert_int_equal(delta_recover(x->store, newest, NULL), 0);
    assert_int_equal(count(x, STORE_REDO), 0);
}

/* --- */

static void a_small_change_goes_into_the_batch(void **state)
{
    struct fixture *x = *state;
    bool written = false;
    int after[KEYS];
    assert_int_equal(run_epoch(x, 1, after, &written), 0);
    assert_int_equal(x->record.redo_fragments, 0);
    assert_true(x->record.redo_checksum == 0);
    state_is(x, after);
}

static void a_large_one_goes_through_fragments(void **state)
{
    struct fixture *x = *state;
    bool written = false;
    int after[KEYS];
    for (uint64_t epoch = 1; epoch < 6; epoch++) {
        assert_int_equal(run_epoch(x, epoch, after, &written), 0);
        assert_true(x->record.redo_fragments > 1);
        memcpy(x->expected, after, sizeof after);
        state_is(x, after);
        assert_int_equal(count(x, STORE_REDO), 0);
    }
}

static void a_batch_that_is_small_waits_for_the_end(void **state)
{
    struct fixture *x = *state;
    assert_int_equal(delta_begin(&x->delta, 1, NULL), 0);
    for (int key = 0; key < KEYS; key++) {
        assert_int_equal(change(x, key, 1, NULL), 0);
        assert_true(x->delta.bytes <= 100 + 12 * STAGES * SHARD_COUNT);
    }
    assert_true(x->delta.fragment_count > 0 && count(x, STORE_REDO) == x->delta.fragment_count);
}

static void a_hot_shard_has_small_fragments_that_keep_their_order(void **state)
{
    enum { VALUE = 1 << 20, VALUES = 20 };
    struct fixture *x = *state;
    char key[16];
    int wanted[KEYS] = {0};
    OWNED char *large = memory_zero(VALUE, 1);
    OWNED_BATCH *commit = store_batch_create();
    assert_int_equal(delta_begin(&x->delta, 1, NULL), 0);
    for (int i = 1; i <= VALUES; i++) {
        struct store_batch *batch = delta_batch(&x->delta, 0, 0);
        store_batch_put(batch, STORE_STATE, key_of(key, i), (struct slice){large, VALUE});
        delta_added(&x->delta, 0, 0);
        assert_int_equal(change(x, 0, wanted[0] = i, NULL), 0);
    }
    for (int i = 1; i <= VALUES; i++) {
        assert_int_equal(change(x, i, wanted[i] = i, NULL), 0);
    }
    x->record.number = 1;
    assert_int_equal(delta_commit_into(&x->delta, commit, &x->record, NULL), 0);
    assert_true(x->record.redo_fragments >= VALUES / 2);
    assert_int_equal(delta_committed(&x->delta, &x->record, NULL), 0);
    state_is(x, wanted);
}

static void once_there_are_fragments_each_shard_holds_little(void **state)
{
    enum { VALUE = 1 << 20 };
    struct fixture *x = *state;
    char key[16];
    OWNED char *large = memory_zero(VALUE, 1);
    assert_int_equal(delta_begin(&x->delta, 1, NULL), 0);
    for (int i = 0; i < 24; i++) {
        uint32_t shard = i < 16 ? 0 : 1;
        struct store_batch *batch = delta_batch(&x->delta, 0, shard);
        store_batch_put(batch, STORE_STATE, key_of(key, i), (struct slice){large, VALUE});
        delta_added(&x->delta, 0, shard);
        assert_int_equal(x->delta.fragment_count > 0, i >= 15);
        assert_true(i < 15 || x->delta.bytes <= LIMIT_DELTA_BYTES / SHARD_COUNT);
    }
}

static void a_finished_shard_holds_nothing_once_there_are_fragments(void **state)
{
    struct fixture *x = *state;
    struct delta *d = &x->delta;
    assert_int_equal(delta_begin(d, 1, NULL), 0);
    assert_int_equal(change(x, 0, 1, NULL), 0);
    assert_int_equal(delta_end_shard(d, 0, 0, NULL), 0);
    assert_true(d->bytes > 0 && d->fragment_count == 0);
    for (int key = 1; key < SHARD_COUNT; key++) {
        assert_int_equal(change(x, key, 1, NULL), 0);
    }
    for (uint32_t shard = 0; shard < SHARD_COUNT; shard++) {
        assert_int_equal(delta_end_shard(d, STAGES - 1, shard, NULL), 0);
    }
    assert_true(d->bytes == 0 && d->fragment_count == SHARD_COUNT);
}

static void nothing_is_seen_before_the_commit(void **state)
{
    struct fixture *x = *state;
    const int nothing[KEYS] = {0};
    assert_int_equal(delta_begin(&x->delta, 1, NULL), 0);
    for (int key = 0; key < KEYS; key++) {
        assert_int_equal(change(x, key, 1, NULL), 0);
    }
    state_is(x, nothing);
    recover(x);
    state_is(x, nothing);
}

static void an_epoch_begun_again_forgets_what_it_had(void **state)
{
    struct fixture *x = *state;
    struct epoch_record record;
    bool written = false;
    int expected[KEYS] = {0};
    assert_int_equal(delta_begin(&x->delta, 1, NULL), 0);
    for (int key = 0; key < KEYS; key++) {
        assert_int_equal(change(x, key, 1, NULL), 0);
    }
    assert_int_equal(delta_begin(&x->delta, 1, NULL), 0);
    assert_int_equal(count(x, STORE_REDO), 0);
    expected[3] = 2;
    assert_int_equal(change(x, 3, 2, NULL), 0);
    assert_int_equal(commit(x, 1, &record, &written), 0);
    assert_int_equal(record.redo_fragments, 0);
    state_is(x, expected);
}

/* At every write, in both ways; then a start; then the epoch again. */
static void it_is_whole_whenever_the_process_ends(void **state)
{
    (void)state;
    for (int small = 0; small < 2; small++) {
        for (int write = 1; write < 140; write++) {
            void *own = NULL;
            begin_with(&own, small != 0 ? 60 : 100000);
            struct fixture *x = own;
            int after[KEYS];
            bool written = false;
            assert_int_equal(run_epoch(x, 1, after, &written), 0);
            memcpy(x->expected, after, sizeof after);
            store_memory_fail(x->store, write, MILL_EIO);
            int rc = run_epoch(x, 2, after, &written);
            store_memory_fail(x->store, 0, 0);
            if (write % 2 == 0) {
                store_memory_crash(x->store);
            }
            recover(x);
            state_is(x, written ? after : x->expected);
            if (!written) {
                assert_int_equal(run_epoch(x, 2, after, &written), 0);
                state_is(x, after);
            }
            end(&own);
            if (rc == 0) {
                break;
            }
            assert_true(write < 139);
        }
    }
}

static void fragments_that_are_applied_twice_are_no_harm(void **state)
{
    struct fixture *x = *state;
    int after[KEYS];
    bool written = false;
    assert_int_equal(run_epoch(x, 1, after, &written), 0);
    store_memory_crash(x->store); /* applying and removing them were not synced */
    assert_true(count(x, STORE_REDO) > 0);
    const struct epoch_record record = x->record;
    assert_int_equal(delta_recover(x->store, &record, NULL), 0);
    state_is(x, after);
    recover(x);
    state_is(x, after);
}

/* --- parts --- */

static int begin_with_parts(struct fixture *x, uint64_t epoch)
{
    assert_int_equal(delta_begin(&x->delta, epoch, NULL), 0);
    for (int i = 0; i < KEYS; i++) {
        char key[PART_KEY_HEADER_BYTES];
        store_part_header(key, 1, part_number(epoch, 0), (uint16_t)i);
        delta_put_part(&x->delta, 0, 0, (struct slice){key, sizeof key}, (struct slice){"v", 1});
    }
    return delta_end_shard(&x->delta, 0, 0, NULL);
}

static void parts_need_no_fragments_and_stay_only_if_committed(void **state)
{
    struct fixture *x = *state;
    bool written = false;
    assert_int_equal(begin_with_parts(x, 1), 0);
    assert_int_equal(commit(x, 1, &x->record, &written), 0);
    assert_int_equal(x->record.redo_fragments, 0);

    assert_int_equal(begin_with_parts(x, 2), 0);
    assert_int_equal(delta_begin(&x->delta, 2, NULL), 0);
    assert_int_equal(count(x, STORE_PARTS), KEYS);
}

static void a_write_ahead_that_fails_is_reported_and_undone(void **state)
{
    struct fixture *x = *state;
    bool written = false;
    assert_int_equal(begin_with_parts(x, 1), 0);
    assert_int_equal(commit(x, 1, &x->record, &written), 0);
    store_memory_fail(x->store, 3, MILL_ENOSPC);
    assert_int_equal(begin_with_parts(x, 2), MILL_ENOSPC);
    recover(x);
    assert_int_equal(count(x, STORE_PARTS), KEYS);
}

static void parts_for_a_changelog_wait_for_the_commit(void **state)
{
    struct fixture *x = *state;
    bool written = false;
    x->delta.is_logged = true;
    assert_int_equal(begin_with_parts(x, 1), 0);
    assert_int_equal(count(x, STORE_PARTS), 0);
    assert_int_equal(commit(x, 1, &x->record, &written), 0);
    assert_int_equal(count(x, STORE_PARTS), KEYS);
}

/* --- damage --- */

/* An epoch whose fragments are there and not applied. */
static void leave_fragments(struct fixture *x)
{
    int after[KEYS];
    bool written = false;
    assert_int_equal(run_epoch(x, 1, after, &written), 0);
    store_memory_crash(x->store);
}

static void put_fragment(struct fixture *x, uint32_t fragment, const char *bytes, size_t size)
{
    struct store_key key = store_key_redo(1, fragment);
    struct store_batch *batch = store_batch_create();
    if (bytes == NULL) {
        store_batch_remove(batch, STORE_REDO, store_key_slice(&key));
    } else {
        store_batch_put(batch, STORE_REDO, store_key_slice(&key), (struct slice){bytes, size});
    }
    assert_int_equal(store_write(x->store, batch, true, NULL), 0);
    store_batch_destroy(batch);
}

static void a_fragment_that_is_missing_is_damage(void **state)
{
    struct fixture *x = *state;
    struct error e = {0};
    leave_fragments(x);
    put_fragment(x, 1, NULL, 0);
    assert_int_equal(delta_recover(x->store, &x->record, &e), MILL_ECORRUPT);
    assert_non_null(strstr(e.message, "missing"));
}

static void a_fragment_that_is_another_is_damage(void **state)
{
    struct fixture *x = *state;
    struct error e = {0};
    leave_fragments(x);
    put_fragment(x, 1, "\0\0\0\0\1k\0\0\0\1v", 11);
    assert_int_equal(delta_recover(x->store, &x->record, &e), MILL_ECORRUPT);
    assert_non_null(strstr(e.message, "damaged"));
    const int nothing[KEYS] = {0};
    state_is(x, nothing);
}

static const struct store_ops *sound_ops;

static int get_without_redo(struct store *s, enum store_family f, struct slice key,
                            struct buffer *value, struct error *e)
{
    return f == STORE_REDO ? error_set(e, MILL_EIO, "cannot read")
                           : sound_ops->get(s, f, key, value, e);
}

static void fragments_that_cannot_be_read_stay(void **state)
{
    struct fixture *x = *state;
    leave_fragments(x);
    sound_ops = x->store->ops;
    struct store_ops failing = *sound_ops;
    failing.get = get_without_redo;
    x->store->ops = &failing;
    int rc = delta_recover(x->store, &x->record, NULL);
    x->store->ops = sound_ops;
    assert_int_equal(rc, MILL_EIO);
    assert_int_not_equal(count(x, STORE_REDO), 0);
}

static void fragments_that_no_commit_names_are_removed(void **state)
{
    struct fixture *x = *state;
    put_fragment(x, 0, "rubbish", 7);
    assert_int_equal(delta_recover(x->store, NULL, NULL), 0);
    assert_int_equal(count(x, STORE_REDO), 0);
    put_fragment(x, 0, "rubbish", 7);
    struct epoch_record other = {.number = 2};
    assert_int_equal(delta_recover(x->store, &other, NULL), 0);
    assert_int_equal(count(x, STORE_REDO), 0);
}

#define SMALL(name) cmocka_unit_test_setup_teardown(name, begin_small, end)
#define LARGE(name) cmocka_unit_test_setup_teardown(name, begin_large, end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        LARGE(a_small_change_goes_into_the_batch),
        LARGE(a_hot_shard_has_small_fragments_that_keep_their_order),
        LARGE(once_there_are_fragments_each_shard_holds_little),
        SMALL(a_large_one_goes_through_fragments),
        SMALL(a_batch_that_is_small_waits_for_the_end),
        SMALL(a_finished_shard_holds_nothing_once_there_are_fragments),
        SMALL(nothing_is_seen_before_the_commit),
        SMALL(an_epoch_begun_again_forgets_what_it_had),
        cmocka_unit_test(it_is_whole_whenever_the_process_ends),
        SMALL(fragments_that_are_applied_twice_are_no_harm),
        SMALL(parts_need_no_fragments_and_stay_only_if_committed),
        LARGE(parts_need_no_fragments_and_stay_only_if_committed),
        SMALL(a_write_ahead_that_fails_is_reported_and_undone),
        SMALL(parts_for_a_changelog_wait_for_the_commit),
        SMALL(a_fragment_that_is_missing_is_damage),
        SMALL(a_fragment_that_is_another_is_damage),
        SMALL(fragments_that_cannot_be_read_stay),
        SMALL(fragments_that_no_commit_names_are_removed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
