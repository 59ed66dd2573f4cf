/* Goal: a version is forgotten only when none follows it. Method: listings with made-up times. */
#include "connectors/s3/known_objects.h"
#include "testing.h"

/* A listing of one object, whose size is also its version. @return that object */
static struct known_file *list_one(struct known_objects *k, const char *key, uint32_t size,
                                   int64_t now_ms)
{
    struct file_list list = {0};
    struct error e;
    file_list_add(&list, &(struct listed_file){.identity.birth_ns = size, .size = size}, key);
    struct file_moment when = {.now_ms = now_ms, .elapsed_us = 1};
    assert_int_equal(known_objects_list(k, &list, &when, &e), 0);
    file_list_deinit(&list);
    return &k->watch.registry.files[k->watch.registry.count - 1];
}

static void a_predecessor_is_kept_while_its_key_is_listed(void **state)
{
    (void)state;
    struct known_objects k = {0};
    file_watch_init(&k.watch, "s3://bucket", "*");
    struct known_file *f = list_one(&k, "log", 2, 0);
    file_head_take(&f->head, "a\n", 2);
    f->offset = 2;
    list_one(&k, "log", 4, 0);

    struct object_copy copy = known_objects_want(&k, list_one(&k, "log", 6, FILE_FORGET_MS));
    assert_int_equal(copy.prefix_size, 2);
    object_copy_deinit(&copy);

    list_one(&k, "other", 8, 2 * FILE_FORGET_MS);
    assert_null(file_registry_find(&k.watch.registry, 0));
    known_objects_deinit(&k);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_predecessor_is_kept_while_its_key_is_listed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
