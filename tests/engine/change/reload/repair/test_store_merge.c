/* Goal: after a repair, what was computed is the fork's, and all else is the job's.
 * Method: two stores in memory that differ in every key. */
#include <string.h>

#include "base/memory.h"
#include "change/reload/repair/store_merge.h"
#include "pipeline/flow/identity.h"
#include "pipeline/state/meta.h"
#include "testing.h"

static struct slice text(const char *t)
{
    return (struct slice){t, strlen(t)};
}

static void add(struct identity_set *set, enum identity_category category, const char *name)
{
    struct identity *i = identity_set_add(set);
    *i = (struct identity){.category = category, .number = set->next_number++, .is_present = true};
    char **texts[] = {&i->identity, &i->kind, &i->target, &i->detail,
                      &i->place,    &i->line, &i->content};
    for (size_t k = 0; k < sizeof texts / sizeof *texts; k++) {
        *texts[k] = memory_text(name);
    }
}

/* All its values are its name. */
static struct store *make(const char *name, uint64_t waiting)
{
    struct identity_set set = {.next_number = 1};
    add(&set, IDENTITY_SOURCE, name);
    add(&set, IDENTITY_EVENT, name);
    add(&set, IDENTITY_STATE, name);
    add(&set, IDENTITY_OUTPUT, name);
    OWNED_BUFFER graph = {.max = 4096};
    assert_int_equal(identity_set_encode(&set, &graph), 0);
    identity_set_deinit(&set);
    OWNED_BATCH *b = store_batch_create();
    struct store_key manifest = store_key_outbox(waiting, 4);
    meta_put(b, meta_key(META_GRAPH), buffer_slice(&graph));
    store_batch_put(b, STORE_META, text(name), text(name));
    meta_put(b, meta_key_numbered(META_ROLLBACK_SCRIPT, 3), text(name));
    meta_put(b, meta_key_numbered(META_LOG_POSITION, 1), text(name));
    meta_put(b, store_key_watermark(9), text(name));
    meta_put(b, store_key_watermark_partition(9, 1, 7), text(name));
    store_batch_put(b, STORE_STATE, text("a key"), text(name));
    store_batch_put(b, STORE_OUTBOX, store_key_slice(&manifest), text(name));
    struct store *store = store_create_memory();
    assert_int_equal(store_write(store, b, true, NULL), 0);
    return store;
}

/* @param wanted  NULL: there is no such key */
static void expect(struct store *s, enum store_family f, struct store_key key, const char *wanted)
{
    OWNED_BUFFER value = {.max = 4096};
    assert_int_equal(store_get(s, f, store_key_slice(&key), &value, NULL),
                     wanted == NULL ? MILL_ENOENT : 0);
    assert_true(wanted == NULL || slice_is(buffer_slice(&value), wanted));
}

static void expect_members(struct store *s)
{
    struct identity_set set;
    OWNED_BUFFER graph = {.max = 4096};
    assert_int_equal(meta_find(s, meta_key(META_GRAPH), &graph, NULL), 1);
    assert_int_equal(identity_set_decode(buffer_slice(&graph), &set, NULL), 0);
    assert_int_equal(set.count, 4);
    assert_non_null(identity_named(&set, IDENTITY_SOURCE, "job"));
    assert_non_null(identity_named(&set, IDENTITY_EVENT, "fork"));
    assert_non_null(identity_named(&set, IDENTITY_STATE, "fork"));
    assert_non_null(identity_named(&set, IDENTITY_OUTPUT, "job"));
    identity_set_deinit(&set);
}

static void each_half_comes_from_its_store(void **state)
{
    (void)state;
    struct store *job = make("job", 20);
    struct store *fork = make("fork", 10);
    char *folder = folder_create();
    struct spill half;
    assert_int_equal(store_merge_save(job, folder, &half, NULL), 0);
    assert_int_equal(store_merge_load(fork, &half, NULL), 0);
    expect(fork, STORE_STATE, (struct store_key){"a key", 5}, "fork");
    expect(fork, STORE_META, store_key_watermark(9), "fork");
    expect(fork, STORE_META, store_key_watermark_partition(9, 1, 7), "fork");
    expect(fork, STORE_META, meta_key_numbered(META_ROLLBACK_SCRIPT, 3), "fork");
    expect(fork, STORE_META, meta_key_numbered(META_LOG_POSITION, 1), "job");
    expect(fork, STORE_META, meta_key(META_JOB), "job");
    expect(fork, STORE_META, (struct store_key){"fork", 4}, NULL);
    expect(fork, STORE_OUTBOX, store_key_outbox(20, 4), "job");
    expect(fork, STORE_OUTBOX, store_key_outbox(10, 4), NULL);
    expect_members(fork);
    spill_close(&half);
    folder_remove(folder);
    store_close(job);
    store_close(fork);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_half_comes_from_its_store)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
