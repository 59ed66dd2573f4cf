/* Goal: with its recent changes in a log and in pages, STATE holds what it would without them:
 * for every reader, after a start, in a copy, and when the disk is full or damaged.
 * Method: random batches go to this store and to the one in memory. Their keys are those of
 * deadlines, whose times go on; test builds make the limits small. */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/disk.h"
#include "base/failpoint.h"
#include "base/limits.h"
#include "base/lock.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/state/keys.h"
#include "pipeline/state/recent/recent.h"
#include "pipeline/state/store_database.h"
#include "pipeline/state/store_folder.h"
#include "testing.h"

#define KEY_BYTES   (TIME_KEY_BYTES + 1)
#define VALUE_BYTES (9 * KIB)

static const struct slice none = {"", 0};
static const uint32_t sequences[] = {0x00010005, 0x00016000, 0x80010000, 0x80010001};

struct fixture {
    char *folder;
    char *path;
    struct store *store;
    struct store *model;
    struct chance chance;
    uint64_t now;
    struct error error;
};

static int open_again(struct fixture *x)
{
    store_close(x->store);
    return store_open_rocksdb(x->path, true, &x->store, &x->error);
}

static int begin(void **state)
{
    struct fixture *x = memory_zero(1, sizeof *x);
    x->folder = folder_create();
    x->path = text_path(x->folder, "store");
    x->model = store_create_memory();
    x->chance = (struct chance){33};
    *state = x;
    return open_again(x);
}

static int end(void **state)
{
    struct fixture *x = *state;
    store_close(x->store); /* first: its thread may read the environment */
    unsetenv("TIDEMILL_TEST_BULK_BYTES");
    unsetenv("TIDEMILL_TEST_CHANGES_BYTES");
    unsetenv("TIDEMILL_TEST_CHANGES_FILE_BYTES");
    store_close(x->model);
    folder_remove(x->folder);
    memory_free(x->path);
    memory_free(x);
    return 0;
}

static const struct recent *recent_of(const struct fixture *x)
{
    return ((struct rocksdb_store *)x->store)->recent;
}

/* --- beside the model --- */

/* Mostly of a time near `now`; some are early, and some are too short to have a whole time. */
static struct slice random_key(struct fixture *x, char key[KEY_BYTES])
{
    struct chance *c = &x->chance;
    uint64_t time = chance_below(c, 40) == 0 ? chance_below(c, (uint32_t)x->now + 1)
                                             : x->now + chance_below(c, 300);
    time_key_write((struct time_key){sequences[chance_below(c, 4)], time}, key);
    key[TIME_KEY_BYTES] = (char)chance_below(c, 2);
    return (struct slice){key, KEY_BYTES - (chance_below(c, 10) == 0 ? chance_below(c, 11) : 0)};
}

static void remove_due(struct fixture *x, struct store_batch *b, uint32_t sequence)
{
    char from[TIME_KEY_BYTES];
    char to[TIME_KEY_BYTES];
    OWNED_ITERATOR *i =
        store_iterate(x->model, STORE_STATE, time_key_write((struct time_key){sequence, 0}, from),
                      time_key_write((struct time_key){sequence, x->now}, to));
    struct slice key;
    struct slice value;
    while (store_next(i, &key, &value, NULL) == 1) {
        store_batch_remove(b, STORE_STATE, key);
    }
}

static void add_random(struct fixture *x, struct store_batch *b)
{
    struct chance *c = &x->chance;
    char value[VALUE_BYTES];
    chance_bytes(c, value, sizeof value);
    x->now += chance_below(c, 100);
    remove_due(x, b, sequences[chance_below(c, 4)]);
    for (uint32_t n = 1 + chance_below(c, chance_below(c, 4) == 0 ? 200 : 10); n > 0; n--) {
        char key[KEY_BYTES];
        uint32_t kind = chance_below(c, 1000);
        uint32_t size = chance_below(c, kind < 30 ? VALUE_BYTES : 100);
        if (kind == 0) {
            store_batch_remove_range(b, STORE_STATE, (struct slice){"\0\1", 2},
                                     (struct slice){"\0\2", 2});
        } else if (kind > 750) {
            store_batch_remove(b, STORE_STATE, random_key(x, key));
        } else {
            store_batch_put(b, STORE_STATE, random_key(x, key), (struct slice){value, size});
        }
    }
}

static void write_random(struct fixture *x)
{
    OWNED_BATCH *b = store_batch_create();
    add_random(x, b);
    assert_int_equal(store_write(x->store, b, true, NULL), 0);
    assert_int_equal(store_write(x->model, b, true, NULL), 0);
}

static void assert_same_walk(struct store_iterator *i, struct store_iterator *model)
{
    struct slice keys[2];
    struct slice values[2];
    while (store_next(model, &keys[0], &values[0], NULL) == 1) {
        assert_int_equal(store_next(i, &keys[1], &values[1], NULL), 1);
        assert_true(slice_equal(keys[0], keys[1]) && slice_equal(values[0], values[1]));
    }
    assert_int_equal(store_next(i, &keys[1], &values[1], NULL), 0);
}

static void assert_same(struct store *s, struct store *model, struct slice from, struct slice to)
{
    OWNED_ITERATOR *i = store_iterate(s, STORE_STATE, from, to);
    OWNED_ITERATOR *m = store_iterate(model, STORE_STATE, from, to);
    assert_same_walk(i, m);
}

static void assert_same_values(struct fixture *x)
{
    enum { COUNT = 60 };
    char bytes[COUNT][KEY_BYTES];
    struct slice keys[COUNT];
    struct slice found[COUNT];
    for (uint32_t i = 0; i < COUNT; i++) {
        struct time_key k = {sequences[i / 15], x->now + i % 15 * 7};
        keys[i] = (struct slice){time_key_write(k, bytes[i]).data, KEY_BYTES};
        bytes[i][TIME_KEY_BYTES] = 0;
    }
    OWNED_BUFFER values = {.max = MIB};
    struct store_lookup l = {STORE_STATE, keys, COUNT, &values, found};
    assert_int_equal(store_get_many(x->store, &l, NULL), 0);
    for (uint32_t i = 0; i < COUNT; i++) {
        OWNED_BUFFER wanted = {.max = MIB};
        OWNED_BUFFER one = {.max = MIB};
        int rc = store_get(x->model, STORE_STATE, keys[i], &wanted, NULL);
        assert_int_equal(store_get(x->store, STORE_STATE, keys[i], &one, NULL), rc);
        assert_int_equal(found[i].data != NULL, rc == 0);
        assert_true(slice_equal(found[i], buffer_slice(&wanted)));
        assert_true(slice_equal(buffer_slice(&one), buffer_slice(&wanted)));
    }
}

static void assert_same_reads(struct fixture *x)
{
    char from[KEY_BYTES];
    char to[KEY_BYTES];
    for (uint32_t i = 0; i < 4; i++) {
        uint64_t first = chance_below(&x->chance, 3) == 0 ? chance_below(&x->chance, 9000) : 0;
        struct time_key last = {sequences[i], x->now + chance_below(&x->chance, 400)};
        assert_same(x->store, x->model,
                    time_key_write((struct time_key){sequences[i], first}, from),
                    chance_below(&x->chance, 8) == 0 ? none : time_key_write(last, to));
    }
    struct slice first = random_key(x, from);
    assert_same(x->store, x->model, first, random_key(x, to));
    assert_same_values(x);
}

static void make_limits_small(void)
{
    setenv("TIDEMILL_TEST_BULK_BYTES", "20000", 1);
    setenv("TIDEMILL_TEST_CHANGES_BYTES", "25000", 1);
    setenv("TIDEMILL_TEST_CHANGES_FILE_BYTES", "3000", 1);
}

static void random_batches_do_what_they_do_in_memory(void **state)
{
    struct fixture *x = *state;
    for (uint32_t round = 0; round < rounds(200); round++) {
        if (round == 50) {
            make_limits_small();
        }
        write_random(x);
        assert_int_equal(chance_below(&x->chance, 40) == 0 ? open_again(x) : 0, 0);
        assert_same_reads(x);
    }
    assert_same(x->store, x->model, none, none);
}

/* What it finds late must not be taken for a gap. */
static void a_walk_sees_the_store_as_it_was(void **state)
{
    struct fixture *x = *state;
    make_limits_small();
    for (uint32_t round = 0; round < rounds(30); round++) {
        char bytes[TIME_KEY_BYTES];
        struct slice from = time_key_write((struct time_key){sequences[2 + round % 2], 0}, bytes);
        OWNED_ITERATOR *i = store_iterate(x->store, STORE_STATE, from, none);
        OWNED_ITERATOR *m = store_iterate(x->model, STORE_STATE, from, none);
        write_random(x);
        write_random(x);
        assert_same_walk(i, m);
        assert_same(x->store, x->model, from, none);
    }
}

#ifdef TIDEMILL_FAILPOINTS
/* The failpoints are those of a file of changes, and of the file with which the tables catch up. */
static void a_write_that_finds_the_disk_full_changes_nothing(void **state)
{
    struct fixture *x = *state;
    static const char *const steps[] = {"bulk_after_file:enospc@1", "bulk_before_ingest:enospc@1",
                                        "bulk_after_ingest:enospc@1"};
    setenv("TIDEMILL_TEST_BULK_BYTES", "1000", 1);
    setenv("TIDEMILL_TEST_CHANGES_BYTES", "3000", 1);
    setenv("TIDEMILL_TEST_CHANGES_FILE_BYTES", "500", 1);
    for (uint32_t round = 0; round < 9; round++) {
        assert_int_equal(failpoint_configure(steps[round % 3], NULL), 0);
        for (int rc = 0; rc == 0;) {
            OWNED_BATCH *b = store_batch_create();
            char key[KEY_BYTES];
            char value[800] = {(char)round};
            store_batch_put(b, STORE_STATE, random_key(x, key),
                            (struct slice){value, chance_below(&x->chance, sizeof value)});
            rc = store_write(x->store, b, true, NULL);
            assert_int_equal(rc == 0 ? store_write(x->model, b, true, NULL) : rc - MILL_ENOSPC, 0);
        }
        assert_same(x->store, x->model, none, none);
        assert_int_equal(open_again(x), 0);
        assert_same(x->store, x->model, none, none);
    }
}
#endif

/* --- keys that grow --- */

#define GROWING_BYTES (DEADLINE_KEY_HEADER_BYTES + 30)

/* @param kind  below 8: of running() or not, which key group, and whether the keys differ only at
 *              their ends, of which a bound knows nothing */
static struct slice growing_key(char key[GROWING_BYTES], uint32_t kind, uint32_t number)
{
    uint16_t group = (kind & 2) != 0 ? KEY_GROUP_COUNT - 1 : 0;
    uint16_t operator_id = (uint16_t)(kind / 4);
    size_t size = (kind & 1) != 0 ? DEADLINE_KEY_HEADER_BYTES : STATE_KEY_HEADER_BYTES;
    memset(key, 'k', GROWING_BYTES);
    if ((kind & 1) != 0) {
        store_deadline_header(key, operator_id, group, 0);
    } else {
        store_state_header(key, operator_id, group);
    }
    size += kind >= 4 ? 22 : 0;
    bytes_put_u32(key + size, number);
    return (struct slice){key, size + sizeof number};
}

static void assert_same_growing(struct fixture *x, uint32_t kind, uint32_t first)
{
    enum { COUNT = 40 };
    char bytes[COUNT][GROWING_BYTES];
    struct slice keys[COUNT];
    struct slice found[COUNT];
    for (uint32_t i = 0; i < COUNT; i++) {
        keys[i] = growing_key(bytes[i], kind, first + i);
    }
    OWNED_BUFFER values = {.max = MIB};
    struct store_lookup l = {STORE_STATE, keys, COUNT, &values, found};
    assert_int_equal(store_get_many(x->store, &l, NULL), 0);
    for (uint32_t i = 0; i < COUNT; i++) {
        OWNED_BUFFER wanted = {.max = MIB};
        int rc = store_get(x->model, STORE_STATE, keys[i], &wanted, NULL);
        assert_int_equal(found[i].data != NULL, rc == 0);
        assert_true(slice_equal(found[i], buffer_slice(&wanted)));
    }
}

static void keys_that_grow_are_found(void **state)
{
    struct fixture *x = *state;
    struct chance *c = &x->chance;
    char key[GROWING_BYTES];
    char value[2 * KIB];
    make_limits_small();
    for (uint32_t round = 0; round < rounds(100); round++) {
        OWNED_BATCH *b = store_batch_create();
        chance_bytes(c, value, sizeof value);
        for (uint32_t n = chance_below(c, 30); n > 0; n--) {
            struct slice k = growing_key(key, chance_below(c, 8), 3 * round + chance_below(c, 30));
            if (chance_below(c, 5) == 0) {
                store_batch_remove(b, STORE_STATE, k);
            } else {
                store_batch_put(b, STORE_STATE, k,
                                (struct slice){value, chance_below(c, sizeof value)});
            }
        }
        assert_int_equal(store_write(x->store, b, true, NULL), 0);
        assert_int_equal(store_write(x->model, b, true, NULL), 0);
        assert_int_equal(chance_below(c, 15) == 0 ? open_again(x) : 0, 0);
        for (uint32_t n = 0; n < 4; n++) {
            assert_same_growing(x, chance_below(c, 8), 3 * round);
        }
    }
}

#ifdef TIDEMILL_FAILPOINTS
/* Only a false positive of the filter reads blocks. */
static void new_keys_read_no_filter_of_a_catch_up_however_small_the_cache(void **state)
{
    enum { BATCHES = 20, KEYS = 100, ALL = BATCHES * KEYS };
    struct fixture *x = *state;
    char key[GROWING_BYTES];
    make_limits_small();
    unsetenv("TIDEMILL_TEST_CHANGES_BYTES");
    ((struct rocksdb_store *)x->store)->has_tiers = true; /* also on a disk with little room */
    store_set_budget(x->store, (struct store_budget){.cache_bytes = 1, .threads = 1});
    for (uint32_t first = 0; first < ALL; first += KEYS) {
        OWNED_BATCH *b = store_batch_create();
        for (uint32_t i = first; i < first + KEYS; i++) {
            store_batch_put(b, STORE_STATE, growing_key(key, 0, 2 * i), (struct slice){key, 8});
        }
        assert_int_equal(store_write(x->store, b, true, NULL), 0);
    }
    assert_int_equal(store_folder_settle(x->store, NULL), 0);
    assert_int_equal(recent_of(x)->pages->count, 0);

    rocksdb_set_perf_level(rocksdb_enable_count);
    rocksdb_perfcontext_t *counters = rocksdb_perfcontext_create();
    rocksdb_perfcontext_reset(counters);
    OWNED_BUFFER value = {.max = KIB};
    for (uint32_t i = 0; i < ALL; i++) {
        struct slice absent = growing_key(key, 0, 2 * i + 1);
        assert_int_equal(store_get(x->store, STORE_STATE, absent, &value, NULL), MILL_ENOENT);
    }
    uint64_t reads = rocksdb_perfcontext_metric(counters, rocksdb_block_read_count);
    rocksdb_perfcontext_destroy(counters);
    assert_in_range(reads, 1, ALL / 10);
    assert_int_equal(store_get(x->store, STORE_STATE, growing_key(key, 0, 2), &value, NULL), 0);
}
#endif

static bool tables_may_have(struct fixture *x, uint32_t kind, uint32_t number)
{
    struct rocksdb_store *s = (struct rocksdb_store *)x->store;
    char key[GROWING_BYTES];
    LOCKED(&s->recent->lock);
    return recent_tables_may_have(s, growing_key(key, kind, number));
}

static void the_tables_are_not_asked_for_a_key_after_their_last_one(void **state)
{
    struct fixture *x = *state;
    for (uint32_t kind = 0; kind < 4; kind++) {
        OWNED_BATCH *b = store_batch_create();
        char key[GROWING_BYTES];
        assert_false(tables_may_have(x, kind, 7));
        store_batch_put(b, STORE_STATE, growing_key(key, kind, 7), none);
        store_batch_remove_range(b, STORE_STATE, (struct slice){"a", 1}, (struct slice){"b", 1});
        assert_int_equal(store_write(x->store, b, true, NULL), 0);
        assert_true(tables_may_have(x, kind, 7) && !tables_may_have(x, kind, 8));
        assert_int_equal(open_again(x), 0);
        assert_true(tables_may_have(x, kind, 7) && !tables_may_have(x, kind, 8));
    }
}

/* --- what it costs --- */

/* Put 100 deadlines of a time, and remove those of the time before. */
static void move_deadlines(struct fixture *x, uint64_t time, bool is_for_tables)
{
    OWNED_BATCH *b = store_batch_create();
    for (int i = 0; i < 100; i++) {
        char key[KEY_BYTES] = {[TIME_KEY_BYTES] = (char)i};
        time_key_write((struct time_key){sequences[2], time - 1}, key);
        store_batch_remove(b, STORE_STATE, (struct slice){key, sizeof key});
        time_key_write((struct time_key){sequences[2], time}, key);
        store_batch_put(b, STORE_STATE, (struct slice){key, sizeof key}, none);
    }
    if (is_for_tables) {
        store_batch_remove_range(b, STORE_STATE, (struct slice){"a", 1}, (struct slice){"b", 1});
    }
    assert_int_equal(store_write(x->store, b, true, NULL), 0);
}

static void deadlines_that_come_and_go_leave_nothing(void **state)
{
    struct fixture *x = *state;
    move_deadlines(x, 1, true);
    move_deadlines(x, 2, false);
    size_t bytes = recent_of(x)->pages->bytes;
    for (uint64_t time = 3; time < 20; time++) {
        move_deadlines(x, time, false);
    }
    assert_in_range(recent_of(x)->pages->bytes, 1, bytes + 100);
}

static void a_walk_does_not_pass_what_was_removed_long_ago(void **state)
{
    struct fixture *x = *state;
    rocksdb_perfcontext_t *counts = rocksdb_perfcontext_create();
    char bytes[TIME_KEY_BYTES];
    struct slice from = time_key_write((struct time_key){sequences[2], 0}, bytes);
    for (uint64_t time = 1; time < 10; time++) {
        move_deadlines(x, time, true);
        rocksdb_perfcontext_reset(counts);
        assert_int_equal(store_has_any(x->store, STORE_STATE, from, none, NULL), 1);
        assert_int_equal(rocksdb_perfcontext_metric(counts, rocksdb_internal_delete_skipped_count),
                         100);
    }
    rocksdb_perfcontext_destroy(counts);
}

static void write_large(struct fixture *x, uint32_t key, size_t size)
{
    OWNED_BATCH *b = store_batch_create();
    OWNED char *value = memory_zero(1, size);
    store_batch_put(b, STORE_STATE, (struct slice){(char *)&key, sizeof key},
                    (struct slice){value, size});
    assert_int_equal(store_write(x->store, b, true, NULL), 0);
}

static void assert_large(struct store *s, uint32_t key, size_t size)
{
    OWNED_BUFFER value = {.max = size};
    struct slice bytes = {(char *)&key, sizeof key};
    assert_int_equal(store_get(s, STORE_STATE, bytes, &value, NULL), 0);
    assert_int_equal(value.size, size);
}

static void the_pages_and_the_log_stay_within_their_limits(void **state)
{
    struct fixture *x = *state;
    for (uint32_t i = 0; i < 12; i++) {
        write_large(x, 0, MIB + i);
        assert_in_range(recent_of(x)->log.bytes, 1, 10 * MIB);
    }
    for (uint32_t key = 1; key <= 5; key++) {
        write_large(x, key, 12 * MIB);
        assert_in_range(recent_of(x)->pages->bytes, 1, LIMIT_MEMTABLE_BYTES * LIMIT_MEMTABLE_COUNT);
    }
    assert_int_equal(open_again(x), 0);
    assert_large(x->store, 0, MIB + 11);
    assert_large(x->store, 1, 12 * MIB);
    assert_large(x->store, 5, 12 * MIB);
}

/* So many MiB of states, from a key on, to both stores. @return whether they became recent ones */
static bool write_states(struct fixture *x, uint32_t first, uint32_t mib)
{
    OWNED_BATCH *b = store_batch_create();
    char value[16 * KIB] = {0};
    for (uint32_t n = first; n < first + mib * (MIB / sizeof value); n++) {
        char key[GROWING_BYTES];
        chance_bytes(&x->chance, value, sizeof value);
        store_batch_put(b, STORE_STATE, growing_key(key, 0, n),
                        (struct slice){value, sizeof value});
    }
    assert_int_equal(store_write(x->store, b, true, NULL), 0);
    assert_int_equal(store_write(x->model, b, true, NULL), 0);
    return recent_of(x)->pages->count > 0;
}

static void a_large_batch_stays_recent_if_that_spares_the_tables(void **state)
{
    struct fixture *x = *state;
    assert_false(write_states(x, 0, 17));
    for (uint32_t n = 0; n < 500; n++) {
        char bytes[GROWING_BYTES];
        OWNED_BUFFER value = {.max = MIB};
        struct slice key = growing_key(bytes, 0, n);
        struct slice found;
        struct store_lookup lookup = {STORE_STATE, &key, 1, &value, &found};
        assert_int_equal(store_get_many(x->store, &lookup, NULL), 0);
    }
    assert_true(write_states(x, 0, 17)); /* its keys were read */
    assert_false(write_states(x, 2000, 17));
    assert_true(write_states(x, 0, 5));
    assert_true(write_states(x, 0, 5));
    assert_true(write_states(x, 0, 17)); /* the last changes have replaced others */
    assert_int_equal(open_again(x), 0);
    assert_same(x->store, x->model, none, none);
}

/* With the smaller limit for batches, a thread writes the pages while the next batches come. */
static void pages_that_are_kept_do_what_memory_does(void **state)
{
    struct fixture *x = *state;
    uint32_t kept = 0;
    setenv("TIDEMILL_TEST_CHANGES_BYTES", "150000", 1);
    for (uint32_t round = 0; round < rounds(200); round++) {
        if (round == 100) {
            assert_int_equal(open_again(x), 0);
            setenv("TIDEMILL_TEST_BULK_BYTES", "20000", 1);
        }
        OWNED_BATCH *b = store_batch_create();
        for (uint32_t n = 0; n < 80; n++) {
            char key[KEY_BYTES];
            char value[300];
            struct time_key k = {sequences[n % 4], chance_below(&x->chance, 60)};
            chance_bytes(&x->chance, value, sizeof value);
            if (chance_below(&x->chance, 3) == 0) {
                store_batch_remove(b, STORE_STATE, time_key_write(k, key));
            } else {
                store_batch_put(b, STORE_STATE, time_key_write(k, key),
                                (struct slice){value, 100 + 2 * n});
            }
        }
        assert_int_equal(store_write(x->store, b, true, NULL), 0);
        assert_int_equal(store_write(x->model, b, true, NULL), 0);
        kept += recent_of(x)->has_kept;
        assert_int_equal(chance_below(&x->chance, 40) == 0 ? open_again(x) : 0, 0);
        assert_same(x->store, x->model, none, none);
        assert_same_reads(x);
    }
    assert_true(kept > 0);
}

/* --- files --- */

static void a_copy_has_the_files_of_the_log(void **state)
{
    struct fixture *x = *state;
    OWNED char *path = text_path(x->folder, "copy");
    struct store *copy = NULL;
    write_large(x, 1, MIB);
    write_large(x, 2, 10);
    assert_int_equal(store_copy(x->store, path, NULL), 0);
    write_large(x, 1, 20);
    move_deadlines(x, 1, true);
    assert_int_equal(store_open_rocksdb(path, false, &copy, NULL), 0);
    assert_large(copy, 1, MIB);
    assert_large(copy, 2, 10);
    store_close(copy);
}

static void a_file_must_be_as_its_record_says_and_others_are_removed(void **state)
{
    struct fixture *x = *state;
    OWNED char *path = text_path(x->path, "changes-1");
    OWNED char *stale = text_path(x->path, "changes-2");
    OWNED_BUFFER bytes = {.max = 2 * MIB};
    write_large(x, 1, MIB);
    assert_int_equal(disk_read(&disk_real, path, &bytes, NULL), 0);
    assert_int_equal(disk_rename(&disk_real, path, stale, NULL), 0);
    assert_int_equal(open_again(x), MILL_ECORRUPT);
    assert_non_null(strstr(x->error.message, path));
    bytes.data[KIB] ^= 1;
    assert_int_equal(disk_replace(&disk_real, path, bytes.data, bytes.size, NULL), 0);
    assert_int_equal(open_again(x), MILL_ECORRUPT);
    bytes.data[KIB] ^= 1;
    assert_int_equal(disk_replace(&disk_real, path, bytes.data, bytes.size, NULL), 0);
    assert_int_equal(open_again(x), 0);
    assert_large(x->store, 1, MIB);
    assert_int_equal(disk_read(&disk_real, stale, &bytes, NULL), MILL_ENOENT);
}

static void a_packed_record_that_is_large_is_a_file(void **state)
{
    struct fixture *x = *state;
    OWNED char *path = text_path(x->path, "changes-1");
    OWNED char *value = memory_zero(1, 600 * KIB);
    OWNED_BATCH *b = store_batch_create();
    struct disk_entry file;
    chance_bytes(&x->chance, value, 200 * KIB);
    store_batch_put(b, STORE_STATE, slice_of("key"), (struct slice){value, 600 * KIB});
    assert_int_equal(store_write(x->store, b, true, NULL), 0);
    assert_int_equal(store_write(x->model, b, true, NULL), 0);
    assert_int_equal(open_again(x), 0);
    assert_int_equal(disk_stat(&disk_real, path, &file, NULL), 0);
    assert_in_range(file.size, 128 * KIB, 300 * KIB);
    assert_same(x->store, x->model, none, none);
}

/* --- earlier releases --- */

static void the_log_needs_no_new_family_and_walks_do_not_find_it(void **state)
{
    struct fixture *x = *state;
    write_large(x, 1, 10);
    assert_int_equal(store_has_any(x->store, STORE_REDO, none, none, NULL), 0);
    rocksdb_options_t *options = rocksdb_options_create();
    size_t count = 0;
    char *text = NULL;
    char **families = rocksdb_list_column_families(options, x->path, &count, &text);
    assert_int_equal(count, 6);
    rocksdb_list_column_families_destroy(families, count);
    rocksdb_options_destroy(options);
}

static void a_store_that_keeps_its_format_has_no_log(void **state)
{
    struct fixture *x = *state;
    x->store->keeps_format = true;
    write_large(x, 1, 10);
    assert_int_equal(open_again(x), 0);
    assert_int_equal(recent_of(x)->log.bytes, 0);
    assert_large(x->store, 1, 10);
}

/* --- while the tables catch up --- */

/* 33 MiB are set aside, by a write that changes the key 1. */
static void begin_to_catch_up(struct fixture *x)
{
    for (uint32_t key = 1; key <= 3; key++) {
        write_large(x, key, 11 * MIB);
    }
    write_large(x, 1, MIB);
    assert_true(recent_of(x)->catch_up.has_thread);
}

static void assert_caught_up(struct store *s)
{
    assert_large(s, 1, MIB);
    assert_large(s, 2, 11 * MIB);
    assert_large(s, 3, 11 * MIB);
}

static void a_write_does_not_wait_for_the_file_and_closing_uses_it(void **state)
{
    struct fixture *x = *state;
    OWNED char *path = text_path(x->folder, "copy");
    struct store *copy = NULL;
    begin_to_catch_up(x);
    assert_caught_up(x->store);
    assert_int_equal(store_copy(x->store, path, NULL), 0);
    assert_int_equal(open_again(x), 0);
    assert_in_range(recent_of(x)->log.bytes, MIB, MIB + KIB);
    assert_caught_up(x->store);
    assert_int_equal(store_open_rocksdb(path, false, &copy, NULL), 0);
    assert_caught_up(copy);
    store_close(copy);
}

static void a_deadline_that_is_on_its_way_to_the_tables_can_be_removed(void **state)
{
    struct fixture *x = *state;
    char from[TIME_KEY_BYTES];
    char to[TIME_KEY_BYTES];
    move_deadlines(x, 5, false);
    for (uint32_t key = 1; key <= 3; key++) {
        write_large(x, key, 11 * MIB);
    }
    for (uint64_t time = 6; time <= 7; time++) {
        move_deadlines(x, time, time == 7);
        assert_int_equal(store_has_any(x->store, STORE_STATE,
                                       time_key_write((struct time_key){sequences[2], 0}, from),
                                       time_key_write((struct time_key){sequences[2], time}, to),
                                       NULL),
                         0);
    }
}

#ifdef TIDEMILL_FAILPOINTS
static void a_later_write_tells_that_the_thread_has_failed(void **state)
{
    struct fixture *x = *state;
    OWNED_BATCH *b = store_batch_create();
    store_batch_remove_range(b, STORE_STATE, (struct slice){"a", 1}, (struct slice){"b", 1});
    setenv("TIDEMILL_TEST_CHANGES_FILE_BYTES", "100000000", 1);
    assert_int_equal(failpoint_configure("bulk_after_file:enospc@1", NULL), 0);
    begin_to_catch_up(x);
    assert_int_equal(store_write(x->store, b, true, NULL), MILL_ENOSPC);
    assert_caught_up(x->store);
    assert_int_equal(store_write(x->store, b, true, NULL), 0);
    assert_int_equal(open_again(x), 0);
    assert_int_equal(recent_of(x)->log.bytes, 0);
    assert_caught_up(x->store);
}
#endif

/* On a deeper level, the next ingestion would have each of these files written again. */
static void the_tables_of_the_log_stay_in_level_0(void **state)
{
    struct fixture *x = *state;
    struct rocksdb_store *s = (struct rocksdb_store *)x->store;
    for (int i = 0; i < 20; i++) {
        OWNED_BATCH *b = store_batch_create();
        store_batch_put(b, STORE_STATE, slice_of("key"), slice_of("value"));
        assert_int_equal(store_write(x->store, b, true, NULL), 0);
        char *text = NULL;
        rocksdb_flush_cf(s->db, s->flush, store_handle(s, STORE_REDO), &text);
        assert_null(text);
    }
    char *count = rocksdb_property_value_cf(s->db, store_handle(s, STORE_REDO),
                                            "rocksdb.num-files-at-level0");
    assert_string_equal(count, "20");
    rocksdb_free(count);
}

/* --- threads --- */

#define WRITE_COUNT 40

static void *write_numbers(void *store)
{
    for (char number = 1; number <= WRITE_COUNT; number++) {
        OWNED_BATCH *b = store_batch_create();
        store_batch_put(b, STORE_META, none, (struct slice){&number, 1});
        for (uint32_t key = 0; key < 500; key++) {
            store_batch_put(b, STORE_STATE, (struct slice){(char *)&key, sizeof key},
                            (struct slice){&number, 1});
        }
        if (store_write(store, b, true, NULL) != 0) {
            abort();
        }
    }
    return NULL;
}

static void who_has_seen_the_rest_of_a_batch_finds_all_its_state(void **state)
{
    struct fixture *x = *state;
    pthread_t writer;
    make_limits_small();
    assert_int_equal(pthread_create(&writer, NULL, write_numbers, x->store), 0);
    uint32_t wrong = 0;
    for (char seen = 0; seen < WRITE_COUNT;) {
        OWNED_BUFFER meta = {.max = 1};
        if (store_get(x->store, STORE_META, none, &meta, NULL) != 0) {
            continue;
        }
        seen = meta.data[0];
        OWNED_ITERATOR *i = store_iterate(x->store, STORE_STATE, none, none);
        struct slice key;
        struct slice value;
        uint32_t count = 0;
        for (char first = 0; store_next(i, &key, &value, NULL) == 1; count++) {
            first = count == 0 ? value.data[0] : first;
            wrong += value.data[0] != first || first < seen;
        }
        wrong += count != 500;
    }
    pthread_join(writer, NULL);
    assert_int_equal(wrong, 0);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, begin, end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(random_batches_do_what_they_do_in_memory),
        TEST(a_walk_sees_the_store_as_it_was),
#ifdef TIDEMILL_FAILPOINTS
        TEST(a_write_that_finds_the_disk_full_changes_nothing),
        TEST(a_later_write_tells_that_the_thread_has_failed),
        TEST(new_keys_read_no_filter_of_a_catch_up_however_small_the_cache),
#endif
        TEST(keys_that_grow_are_found),
        TEST(the_tables_are_not_asked_for_a_key_after_their_last_one),
        TEST(deadlines_that_come_and_go_leave_nothing),
        TEST(a_walk_does_not_pass_what_was_removed_long_ago),
        TEST(the_pages_and_the_log_stay_within_their_limits),
        TEST(pages_that_are_kept_do_what_memory_does),
        TEST(a_large_batch_stays_recent_if_that_spares_the_tables),
        TEST(a_packed_record_that_is_large_is_a_file),
        TEST(a_copy_has_the_files_of_the_log),
        TEST(a_file_must_be_as_its_record_says_and_others_are_removed),
        TEST(the_log_needs_no_new_family_and_walks_do_not_find_it),
        TEST(a_store_that_keeps_its_format_has_no_log),
        TEST(a_write_does_not_wait_for_the_file_and_closing_uses_it),
        TEST(a_deadline_that_is_on_its_way_to_the_tables_can_be_removed),
        TEST(the_tables_of_the_log_stay_in_level_0),
        TEST(who_has_seen_the_rest_of_a_batch_finds_all_its_state),
    };
    return cmocka_run_group_tests_name("state/recent/recent", tests, NULL, NULL);
}
