/* Goal: the size of a state is right if it is small, about right if it is large, and never more
 * than is there. Method: stores in memory with entries by key, and by pane and key. */
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "pipeline/state/keys.h"
#include "pipeline/state/state_size.h"
#include "testing.h"

enum { OPERATOR = 7, VALUE_BYTES = 10, KEY_BYTES = 8 };

struct entries {
    struct store *store;
    struct store_batch *batch;
};

static struct entries begin(void)
{
    return (struct entries){store_create_memory(), store_batch_create()};
}

static void put(const struct entries *x, const char *header, size_t head_size, const char *text)
{
    char key[40];
    memcpy(key, header, head_size);
    memcpy(key + head_size, text, KEY_BYTES);
    store_batch_put(x->batch, STORE_STATE, (struct slice){key, head_size + KEY_BYTES},
                    (struct slice){"0123456789", VALUE_BYTES});
}

static uint16_t group_of(const char *text)
{
    return key_group_of(hash_bytes(text, KEY_BYTES));
}

static void put_key(const struct entries *x, uint16_t operator_id, uint32_t i)
{
    char text[KEY_BYTES + 1];
    char header[STATE_KEY_HEADER_BYTES];
    snprintf(text, sizeof text, "%08u", i);
    store_state_header(header, operator_id, group_of(text));
    put(x, header, sizeof header, text);
}

static void put_pane(const struct entries *x, uint64_t time_ms, uint32_t i)
{
    char text[KEY_BYTES + 1];
    char header[DEADLINE_KEY_HEADER_BYTES];
    snprintf(text, sizeof text, "%08u", i);
    store_deadline_header(header, OPERATOR, group_of(text), time_ms);
    put(x, header, sizeof header, text);
}

static struct state_size end(struct entries *x, bool has_panes)
{
    struct state_size size;
    assert_int_equal(store_write(x->store, x->batch, true, NULL), 0);
    assert_int_equal(
        state_size_of(x->store, OPERATOR, has_panes ? LAYOUT_PANES : LAYOUT_KEYS, &size, NULL), 0);
    store_batch_destroy(x->batch);
    store_close(x->store);
    return size;
}

static void is_about(const struct state_size *size, double entries, size_t head_bytes)
{
    assert_int_equal(size->kind, SIZE_ESTIMATED);
    assert_true(size->entries > entries * 0.8 && size->entries < entries * 1.2);
    double each = size->bytes / size->entries;
    assert_true(each > (double)(head_bytes + KEY_BYTES + VALUE_BYTES) - 0.01);
    assert_true(each < (double)(head_bytes + KEY_BYTES + VALUE_BYTES) + 0.01);
}

static void a_hot_key_among_a_few_others_gives_a_lower_bound(void **state)
{
    (void)state;
    struct entries x = begin();
    for (uint32_t i = 0; i < 9000; i++) {
        char text[KEY_BYTES + 1];
        char header[STATE_KEY_HEADER_BYTES];
        snprintf(text, sizeof text, "%08u", i);
        store_state_header(header, OPERATOR, (uint16_t)(STORE_KEPT_GROUP + (i >= 10)));
        put(&x, header, sizeof header, text);
    }
    struct state_size size = end(&x, false);
    assert_true(size.kind == SIZE_AT_LEAST && size.entries > 1000);
}

static void a_small_state_is_counted(void **state)
{
    (void)state;
    struct entries x = begin();
    struct state_size size = end(&x, false);
    assert_true(size.entries == 0 && size.bytes == 0 && size.kind == SIZE_EXACT);
    x = begin();
    for (uint32_t i = 0; i < 100; i++) {
        put_key(&x, OPERATOR, i);
        put_key(&x, OPERATOR + 1, i);
        put_pane(&x, 5, i);
    }
    size = end(&x, false);
    assert_true(size.entries == 100 && size.bytes == 100 * 22 && size.kind == SIZE_EXACT);
    x = begin();
    for (uint32_t i = 0; i < 100; i++) {
        put_pane(&x, i, i);
    }
    size = end(&x, true);
    assert_true(size.entries == 100 && size.bytes == 100 * 32 && size.kind == SIZE_EXACT);
}

static void a_large_state_is_estimated(void **state)
{
    (void)state;
    struct entries x = begin();
    for (uint32_t i = 0; i < 50000; i++) {
        put_key(&x, OPERATOR, i);
    }
    struct state_size size = end(&x, false);
    is_about(&size, 50000, STATE_KEY_HEADER_BYTES);
    x = begin();
    for (uint32_t i = 0; i < 60000; i++) {
        put_pane(&x, i % 3 * 1000, i);
    }
    size = end(&x, true);
    is_about(&size, 60000, DEADLINE_KEY_HEADER_BYTES);
}

static void many_entries_of_one_key_are_not_those_of_all(void **state)
{
    (void)state;
    struct entries x = begin();
    for (uint32_t i = 0; i < 20000; i++) {
        char text[KEY_BYTES + 1];
        char header[DEADLINE_KEY_HEADER_BYTES];
        snprintf(text, sizeof text, "%08u", i);
        store_deadline_header(header, OPERATOR, 3000, 5);
        bytes_put_u16(header + DEADLINE_TIME_END, 3000 | STORE_ELEMENT_GROUP);
        put(&x, header, sizeof header, text);
    }
    struct state_size size = end(&x, true);
    assert_int_equal(size.kind, SIZE_AT_LEAST);
    assert_true(size.entries > 1000 && size.entries <= 20000);
}

static void parts_of_a_state_count_as_bytes(void **state)
{
    (void)state;
    struct entries x = begin();
    char part[PART_KEY_HEADER_BYTES];
    put_key(&x, OPERATOR, 1);
    for (uint16_t number = OPERATOR - 1; number <= OPERATOR + 1; number++) {
        store_part_header(part, number, 3, 0);
        store_batch_put(x.batch, STORE_PARTS, (struct slice){part, sizeof part},
                        (struct slice){"0123456789", VALUE_BYTES});
    }
    struct state_size size = end(&x, false);
    assert_true(size.kind == SIZE_EXACT && size.entries == 1);
    assert_true(size.bytes ==
                STATE_KEY_HEADER_BYTES + KEY_BYTES + PART_KEY_HEADER_BYTES + 2 * VALUE_BYTES);
}

static void kept_sessions_count_without_their_notes(void **state)
{
    (void)state;
    for (uint32_t each = 1; each <= 1000; each *= 1000) {
        struct entries x = begin();
        for (uint32_t i = 0; i < each * SHARD_COUNT; i++) {
            char text[KEY_BYTES + 8];
            char header[STATE_KEY_HEADER_BYTES];
            snprintf(text, sizeof text, "%08u", i);
            store_state_header(header, OPERATOR, (uint16_t)(STORE_KEPT_GROUP + i % SHARD_COUNT));
            store_batch_put(x.batch, STORE_STATE, (struct slice){header, sizeof header},
                            (struct slice){"note", 4});
            put(&x, header, sizeof header, text);
        }
        assert_true(end(&x, false).entries == each * SHARD_COUNT);
    }
}

static void check_shards(uint32_t keys, bool has_panes)
{
    const uint32_t shards = 0x8422;
    struct entries x = begin();
    struct state_size size;
    double wanted = 0;
    for (uint32_t i = 0; i < keys; i++) {
        char text[16];
        snprintf(text, sizeof text, "%08u", i);
        wanted += shards >> shard_of_group(group_of(text)) & 1;
        has_panes ? put_pane(&x, i % 2, i) : put_key(&x, OPERATOR, i);
    }
    assert_int_equal(store_write(x.store, x.batch, true, NULL), 0);
    assert_int_equal(state_size_of_shards(x.store, OPERATOR, has_panes ? LAYOUT_PANES : LAYOUT_KEYS,
                                          shards, &size, NULL),
                     0);
    if (keys < 1000) {
        assert_true(size.entries == wanted && size.kind == SIZE_EXACT);
    } else {
        is_about(&size, wanted, has_panes ? DEADLINE_KEY_HEADER_BYTES : STATE_KEY_HEADER_BYTES);
    }
    store_batch_destroy(x.batch);
    store_close(x.store);
}

static void other_shards_are_left_out(void **state)
{
    (void)state;
    for (int has_panes = 0; has_panes <= 1; has_panes++) {
        check_shards(500, has_panes);
        check_shards(30000, has_panes);
    }
}

static void a_close_look_reaches_the_end_of_many_panes(void **state)
{
    (void)state;
    enum { PANES = 3000, KEYS = 64 };
    struct entries x = begin();
    struct state_size size;
    for (uint32_t i = 0; i < PANES * KEYS; i++) {
        put_pane(&x, 60000 * (1 + i / KEYS), i);
    }
    assert_int_equal(store_write(x.store, x.batch, true, NULL), 0);
    assert_int_equal(state_size_closely(x.store, OPERATOR, LAYOUT_PANES, &size, NULL), 0);
    is_about(&size, PANES * KEYS, DEADLINE_KEY_HEADER_BYTES);
    assert_int_equal(end(&x, true).kind, SIZE_AT_LEAST);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(other_shards_are_left_out),
        cmocka_unit_test(parts_of_a_state_count_as_bytes),
        cmocka_unit_test(kept_sessions_count_without_their_notes),
        cmocka_unit_test(a_hot_key_among_a_few_others_gives_a_lower_bound),
        cmocka_unit_test(a_close_look_reaches_the_end_of_many_panes),
        cmocka_unit_test(a_small_state_is_counted),
        cmocka_unit_test(a_large_state_is_estimated),
        cmocka_unit_test(many_entries_of_one_key_are_not_those_of_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
