/* Goal: a store follows a catalog by origins, whatever it has missed, and no number or origin is
 * given twice. Method: members by hand. */
#include "base/memory.h"
#include "job/start/catalog/catalog_store.h"
#include "pipeline/state/meta.h"
#include "testing.h"

static struct identity *add_state(struct identity_set *set, const char *name, uint16_t number)
{
    char none[] = "";
    struct identity like = {IDENTITY_STATE, number, .is_present = true, .version = 1};
    like.kind = like.target = like.detail = like.place = like.content = like.line = none;
    struct identity *i = identity_set_add_copy(set, &like);
    i->identity = memory_text(name);
    set->next_number = number + 1;
    return i;
}

static void numbers_and_origins_follow_the_catalog(void **state)
{
    (void)state;
    struct catalog c = {.entries = (struct catalog_entry[3]){{0}}};
    add_state(&c.members, "renamed", 0)->origin = memory_text("first");
    add_state(&c.members, "missed", 0);
    add_state(&c.members, "dropped", 0)->is_present = false;
    struct identity_set stored = {0};
    add_state(&stored, "dropped", 4);
    add_state(&stored, "first", 5);
    struct job job = {.options.basis.catalog = &c};
    assert_int_equal(catalog_store_number(&job, &stored, NULL), 0);
    assert_int_equal(identity_named(&job.changes.before, IDENTITY_STATE, "renamed")->number, 5);
    assert_int_equal(identity_named(&job.changes.before, IDENTITY_STATE, "missed")->number, 6);
    assert_true(job.changes.dropped_count == 1 && job.changes.dropped[0] == 4);

    add_state(&job.identities, "again", 5);
    add_state(&job.identities, "first", 7);
    add_state(&job.identities, "dropped", 8);
    catalog_store_give_origins(&job);
    assert_string_equal(identity_origin(&job.identities.items[0]), "first");
    assert_string_equal(identity_origin(&job.identities.items[1]), "first@2");
    assert_string_equal(identity_origin(&job.identities.items[2]), "dropped@2");
    identity_set_deinit(&job.identities);
    identity_set_deinit(&job.changes.before);
    identity_set_deinit(&stored);
    identity_set_deinit(&c.members);
}

static void a_derived_state_outlives_a_catalog_that_never_had_it(void **state)
{
    (void)state;
    struct catalog c = {.entries = (struct catalog_entry[1]){{0}}};
    struct identity_set stored = {0};
    struct identity *derived = add_state(&stored, "rows of alert", 4);
    memory_free(derived->kind);
    derived->kind = memory_text("current_rows");
    struct source_text script = {0};
    struct job job = {.options = {.basis.catalog = &c, .source = &script}};
    assert_int_equal(catalog_store_number(&job, &stored, NULL), 0);
    assert_int_equal(job.changes.dropped_count, 0);
    assert_non_null(identity_numbered(&job.changes.before, IDENTITY_STATE, 4));

    struct catalog *next = catalog_create(&job, &c); /* of a script without it */
    assert_false(catalog_find(&next->members, derived)->is_present);
    catalog_destroy(next);
    identity_set_deinit(&job.changes.before);
    identity_set_deinit(&stored);
}

static void a_number_is_taken_before_the_first_commit(void **state)
{
    (void)state;
    struct data_folder data = {.store = store_create_memory()};
    struct job job = {.data = &data};
    add_state(&job.identities, "new", 3)->origin = memory_text("new@2");
    assert_int_equal(catalog_store_reserve(&job, NULL), 0);
    OWNED_BUFFER value = {.max = KIB};
    struct identity_set stored;
    assert_int_equal(meta_find(data.store, meta_key(META_GRAPH), &value, NULL), 1);
    assert_int_equal(identity_set_decode(buffer_slice(&value), &stored, NULL), 0);
    assert_true(stored.next_number == 4 && !stored.items[0].is_present);
    assert_string_equal(stored.items[0].origin, "new@2");
    identity_set_deinit(&stored);
    identity_set_deinit(&job.identities);
    store_close(data.store);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(numbers_and_origins_follow_the_catalog),
        cmocka_unit_test(a_derived_state_outlives_a_catalog_that_never_had_it),
        cmocka_unit_test(a_number_is_taken_before_the_first_commit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
