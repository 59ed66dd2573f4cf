/* Goal: a rebuild takes from its fork the built states, and the keys of META that are declared so;
 * all else stays the job's. Method: two stores that differ in a key of every kind. */
#include "base/memory.h"
#include "base/text.h"
#include "change/reload/repair/store_graft.h"
#include "pipeline/state/epoch_record.h"
#include "pipeline/state/meta.h"
#include "testing.h"

enum { RUN = 4, NOT_RUN = 5, RANGE_COUNT = 1000 };

static const struct slice built = {"\0\7key", 5};
static const struct slice kept = {"\0\6key", 5};

/* The graft decodes the values of these kinds. */
static bool is_decoded(enum meta_kind kind)
{
    return kind == META_GRAPH || kind == META_EPOCH || kind == META_WATERMARK;
}

static struct store_key key_of(enum meta_kind kind)
{
    return meta_declarations[kind].suffix_max >= 2 ? meta_key_numbered(kind, RUN) : meta_key(kind);
}

/* Its last epoch has read many files. All values that are not decoded are its name. */
static void fill(struct store *store, const char *name, uint64_t last, uint64_t partition)
{
    OWNED_BATCH *b = store_batch_create();
    OWNED_BUFFER value = {.max = MIB};
    OWNED struct epoch_range *ranges = memory_zero(RANGE_COUNT, sizeof *ranges);
    struct epoch_record record = {.number = last, .ranges = ranges, .range_count = RANGE_COUNT};
    assert_int_equal(epoch_record_encode(&record, &value), 0);
    meta_put(b, meta_key(META_EPOCH), buffer_slice(&value));
    for (enum meta_kind kind = 0; kind < META_UNDECLARED; kind++) {
        if (!is_decoded(kind)) {
            meta_put(b, key_of(kind), slice_of(name));
        }
    }
    meta_put(b, store_key_watermark_partition(RUN, 1, partition), slice_of(name));
    meta_put(b, store_key_watermark_partition(NOT_RUN, 1, 0), slice_of(name));
    store_batch_put(b, STORE_STATE, built, slice_of(name));
    store_batch_put(b, STORE_STATE, kept, slice_of(name));
    assert_int_equal(store_write(store, b, true, NULL), 0);
}

/* @param wanted  NULL: there is no such key */
static void expect(struct store *s, enum store_family f, struct slice key, const char *wanted)
{
    OWNED_BUFFER value = {.max = KIB};
    assert_int_equal(store_get(s, f, key, &value, NULL), wanted == NULL ? MILL_ENOENT : 0);
    assert_true(wanted == NULL || slice_is(buffer_slice(&value), wanted));
}

static void expect_meta(struct store *s, struct store_key key, const char *wanted)
{
    expect(s, STORE_META, store_key_slice(&key), wanted);
}

static void each_key_comes_from_its_store(void **state)
{
    (void)state;
    char *folder = folder_create();
    OWNED char *path = text_path(folder, "store");
    struct store *job = store_create_memory();
    struct store *fork = NULL;
    assert_int_equal(store_open_rocksdb(path, true, &fork, NULL), 0);
    fill(job, "job", 10, 1);
    fill(fork, "fork", 12, 2);
    store_close(fork);
    struct rebuild_plan plan = {
        .scope = {.states = {{.number = 6}, {.number = 7, .is_built = true}},
                  .state_count = 2,
                  .events = {{RUN, .runs = true, .is_changed = true}, {.number = NOT_RUN}},
                  .event_count = 2}};
    uint64_t last = 0;
    assert_int_equal(store_graft(job, path, &plan, &last, NULL), 0);
    assert_int_equal(last, 12);
    expect(job, STORE_STATE, built, "fork");
    expect(job, STORE_STATE, kept, "job");
    expect_meta(job, store_key_watermark_partition(RUN, 1, 1), NULL);
    expect_meta(job, store_key_watermark_partition(RUN, 1, 2), "fork");
    expect_meta(job, store_key_watermark_partition(NOT_RUN, 1, 0), "job");
    for (enum meta_kind kind = 0; kind < META_UNDECLARED; kind++) {
        if (!is_decoded(kind)) {
            expect_meta(job, key_of(kind), "job");
        }
    }
    store_close(job);
    folder_remove(folder);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_key_comes_from_its_store)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
