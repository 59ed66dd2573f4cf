/* Goal: the earlier input of a bucket has a log once, however often it was uploaded, and an object
 * that was removed is missing. Method: a registry that is filled by hand, and a server with
 * prepared answers. */
#include "base/hash.h"
#include "connectors/s3/known_objects.h"
#include "fake_http.h"
#include "pipeline/source/earlier_given.h"
#include "pipeline/source/source_given.h"

#define LOG     "206 OK\nETag: \"x\"\nContent-Range: bytes 0-5/6\n\na\nb\nc\n"
#define ITS_TOP "206 OK\nETag: \"x\"\nContent-Range: bytes 0-0/6\n\na"
#define GONE    "404 Not Found\nx-amz-request-id: 1\n\n<Error><Code>NoSuchKey</Code></Error>"

/* A listing of one object, whose size is also its version. It is fetched, and read to its end. */
static void read_object(struct known_objects *k, const char *key, const char *text,
                        struct store *store)
{
    struct file_registry *r = &k->watch.registry;
    uint32_t size = (uint32_t)strlen(text);
    struct file_list list = {0};
    file_list_add(&list, &(struct listed_file){.identity.birth_ns = size, .size = size}, key);
    assert_int_equal(known_objects_list(k, &list, &(struct file_moment){.elapsed_us = 1}, NULL), 0);
    file_list_deinit(&list);
    struct known_file *f = &r->files[r->count - 1];
    struct object_copy copy = known_objects_want(k, f);
    copy.sum = hash_bytes_seeded(text, size, 0);
    copy.prefix_sum = hash_bytes_seeded(text, copy.prefix_size, 0);
    known_objects_fetched(k, f, &copy, &(struct error){0});
    object_copy_deinit(&copy);
    file_head_take(&f->head, text, size);
    f->next_offset = size;
    OWNED_BATCH *batch = store_batch_create();
    file_registry_commit_into(r, 0, batch);
    assert_int_equal(store_write(store, batch, true, NULL), 0);
    file_registry_committed(r);
}

static void a_log_that_was_uploaded_twice_is_read_once(void **state)
{
    (void)state;
    struct store *store = store_create_memory();
    struct known_objects k = {0};
    file_watch_init(&k.watch, "s3://bucket", "*");
    read_object(&k, "old", "z\n", store);
    read_object(&k, "log", "a\nb\n", store);
    read_object(&k, "log", "a\nb\nc\n", store);
    known_objects_deinit(&k);

    struct fake_http server;
    struct source_given given;
    struct earlier_given g = {0};
    fake_http_start(&server, (const char *const[]){GONE, GONE, ITS_TOP, LOG, NULL});
    given_begin(&given, "s3", store);
    given_text(&given, "s3.endpoint", server.url);
    given_flag(&given, "s3.anonymous", true);
    given_number(&given, "s3.timeout_ms", 5000);
    given.graph.target = "s3://bucket";
    assert_string_equal(earlier_begin(&g, given.options),
                        "1 file of s3://bucket/ with 2 bytes is gone");
    assert_string_equal(earlier_read(&g, 100), "a\n");
    assert_string_equal(earlier_read(&g, 100), "b\nc\n");
    assert_string_equal(earlier_read(&g, 100), "");
    earlier_end(&g);
    fake_http_stop(&server);
    store_close(store);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_log_that_was_uploaded_twice_is_read_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
