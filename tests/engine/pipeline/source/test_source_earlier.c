/* Goal: a queue gives the batches that were read, received input says that it is missing, and
 * amounts can be read by a person. Method: positions that are written into a store in memory. */
#include "base/text.h"
#include "earlier_given.h"
#include "pipeline/source/earlier_kind.h"
#include "source_given.h"

static void store_position(struct store *store, enum meta_kind kind, uint64_t number,
                           uint32_t count)
{
    OWNED_BATCH *batch = store_batch_create();
    position_save(batch, kind, 0, (uint64_t[]){number, number}, count);
    assert_int_equal(store_write(store, batch, true, NULL), 0);
}

static void a_queue_gives_the_batches_that_were_read(void **state)
{
    (void)state;
    const struct slice batches[] = {
        {"\x90", 1}, {"\x91\x01", 2}, {"\x92\x02\x03", 3}, {"\x91\x04", 2}};
    struct store *store = store_create_memory();
    struct earlier_given g = {0};
    struct source_given given;
    given_begin(&given, "queue", store);
    given.graph.gives_values = true;
    given.options.batches = batches;
    given.options.batch_count = 4;
    assert_string_equal(earlier_begin(&g, given.options), "");
    assert_string_equal(earlier_read(&g, 100), "");
    store_position(store, META_QUEUE_POSITION, 3, 1);
    assert_string_equal(earlier_begin(&g, given.options), "");
    assert_string_equal(earlier_read(&g, 100), "\x01");
    assert_string_equal(earlier_read(&g, 100), "\x02\x03");
    assert_string_equal(earlier_read(&g, 100), "");
    given.options.batch_count = 2;
    assert_string_equal(earlier_begin(&g, given.options),
                        "1 batch of queue_stream is not in the script any more");
    assert_true(source_earlier_has_gap(g.earlier));
    earlier_end(&g);
    store_close(store);
}

static void received_input_is_missing_once_some_was_read(void **state)
{
    (void)state;
    struct store *store = store_create_memory();
    struct earlier_given g = {0};
    struct source_given given;
    given_begin(&given, "listen", store);
    given.graph.is_received = true;
    assert_string_equal(earlier_begin(&g, given.options), "");
    store_position(store, META_LOG_POSITION, 1258291, 2);
    assert_string_equal(earlier_begin(&g, given.options),
                        "what listen has received is not kept (1.2 MiB)");
    assert_int_equal(earlier_feed(&g, 100), 0);
    earlier_end(&g);
    store_close(store);
}

static void the_message_is_for_a_person(void **state)
{
    (void)state;
    struct source_earlier x = {0};
    const struct earlier_amount parts[] = {earlier_count(1, "ox", "oxen"),
                                           earlier_count(1204, "ox", "oxen"),
                                           earlier_bytes(1023),
                                           earlier_bytes(1024),
                                           earlier_bytes(UINT64_MAX),
                                           earlier_bytes(0),
                                           earlier_bytes(1)};
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        earlier_miss(&x, memory_text(parts[i].text));
    }
    assert_string_equal(x.missing, "1 ox; 1,204 oxen; 1,023 bytes; 1.0 KiB; 16.0 EiB; and more");
    memory_free(x.missing);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_queue_gives_the_batches_that_were_read),
        cmocka_unit_test(received_input_is_missing_once_some_was_read),
        cmocka_unit_test(the_message_is_for_a_person),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
