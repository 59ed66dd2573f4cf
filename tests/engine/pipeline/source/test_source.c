/* Goal: the calls of a source reach its own functions with what they were given and bring back what
 * those say; orders sort by source, then by block.
 * Method: a source that writes down what it is called with. */
#include <string.h>

#include "pipeline/source/source.h"
#include "pipeline/source/source_overrides.h"
#include "pipeline/source/source_report.h"
#include "pipeline/state/meta.h"
#include "testing.h"

struct recorder {
    struct source base;
    char calls[200];
    int result;
};

static void note(struct source *s, const char *call)
{
    struct recorder *r = (struct recorder *)s;
    size_t used = strlen(r->calls);
    size_t length = strlen(call);
    assert_true(used + length + 2 <= sizeof r->calls);
    memcpy(r->calls + used, call, length);
    memcpy(r->calls + used + length, " ", 2);
}

static int result_of(struct source *s)
{
    return ((struct recorder *)s)->result;
}

static int poll(struct source *s, int64_t now_ms, struct error *e)
{
    assert_int_equal(now_ms, 17);
    note(s, "poll");
    return error_set(e, result_of(s), "poll");
}

static int plan(struct source *s, uint64_t bytes_max, uint64_t *bytes, struct error *e)
{
    assert_int_equal(bytes_max, 100);
    *bytes = 50;
    note(s, "plan");
    return error_set(e, result_of(s), "plan");
}

static int next_block(struct source *s, struct source_block *block, struct error *e)
{
    block->partition = 9;
    note(s, "next_block");
    return error_set(e, result_of(s), "next_block");
}

static void block_done(struct source *s, const struct source_block *block,
                       const struct source_done *done)
{
    assert_int_equal(block->partition, 9);
    assert_int_equal(done->next, 3);
    note(s, "block_done");
}

static int commit_into(struct source *s, struct store_batch *batch, struct error *e)
{
    assert_null(batch);
    note(s, "commit_into");
    return error_set(e, result_of(s), "commit_into");
}

static void committed(struct source *s)
{
    note(s, "committed");
}

static void abandon(struct source *s)
{
    note(s, "abandon");
}

static bool is_drained(const struct source *s)
{
    return ((const struct recorder *)s)->result == MILL_EIO;
}

static bool wants_commit(const struct source *s)
{
    return ((const struct recorder *)s)->result == MILL_EFAILED;
}

static void close_recorder(struct source *s)
{
    note(s, "close");
}

static const struct source_epoch_ops epoch_ops = {
    .poll = poll,
    .wants_commit = wants_commit,
};

static const struct source_ops recorder_ops = {
    .plan = plan,
    .next_block = next_block,
    .block_done = block_done,
    .commit_into = commit_into,
    .committed = committed,
    .abandon = abandon,
    .is_drained = is_drained,
    .close = close_recorder,
    .epoch = &epoch_ops,
};

/* What only some sources do. */
static void a_source_may_leave_calls_out(void **state)
{
    (void)state;
    static const struct source_ops few_ops = {.close = close_recorder};
    struct recorder r = {.base = {.ops = &few_ops}, .result = MILL_EFAILED};
    assert_int_equal(source_poll(&r.base, 17, NULL), 0);
    assert_int_equal(source_prepare(&r.base, NULL), 0);
    assert_false(source_is_waiting(&r.base));
    assert_false(source_wants_commit(&r.base));
    assert_false(source_has_ended(&r.base));
    assert_true(source_is_idle(&r.base));
    assert_int_equal(source_find_line(&r.base, NULL, 1), 0);
    assert_int_equal(source_apply_override(&r.base, NULL), MILL_ENOENT);
    source_add_override_names(&r.base, NULL);
    struct source *list[] = {&r.base};
    assert_int_equal(sources_count(list, 1).files, 0);
    struct source_count left = {0};
    source_count(&r.base, &left);
    assert_int_equal(left.unread_count, 0);
}

static bool has_ended(const struct source *s)
{
    return ((const struct recorder *)s)->result != 0;
}

static void sources_have_ended_when_each_has(void **state)
{
    (void)state;
    static const struct source_epoch_ops ending = {.has_ended = has_ended};
    static const struct source_ops ending_ops = {.epoch = &ending};
    struct recorder a = {.base = {.ops = &ending_ops}, .result = 1};
    struct recorder b = {.base = {.ops = &ending_ops, .index = 1}, .result = 0};
    struct source *list[] = {&a.base, &b.base};
    assert_true(sources_have_ended(list, 1));
    assert_false(sources_have_ended(list, 2));
}

static void every_call_reaches_the_source(void **state)
{
    (void)state;
    struct recorder r = {.base = {.ops = &recorder_ops}, .result = MILL_EFAILED};
    struct source *s = &r.base;
    struct error e = {0};
    struct source_block block = {0};
    struct source_done done = {.next = 3};
    uint64_t bytes = 0;
    assert_int_equal(source_poll(s, 17, &e), MILL_EFAILED);
    assert_string_equal(e.message, "poll");
    assert_int_equal(s->ops->plan(s, 100, &bytes, &e), MILL_EFAILED);
    assert_string_equal(e.message, "plan");
    assert_int_equal(bytes, 50);
    assert_int_equal(s->ops->next_block(s, &block, &e), MILL_EFAILED);
    assert_string_equal(e.message, "next_block");
    s->ops->block_done(s, &block, &done);
    assert_int_equal(s->ops->commit_into(s, NULL, &e), MILL_EFAILED);
    assert_string_equal(e.message, "commit_into");
    s->ops->committed(s);
    s->ops->abandon(s);
    assert_true(source_wants_commit(s));
    assert_false(s->ops->is_drained(s));
    r.result = MILL_EIO;
    assert_false(source_wants_commit(s));
    assert_true(s->ops->is_drained(s));
    s->ops->close(s);
    assert_string_equal(r.calls, "poll plan next_block block_done commit_into committed abandon "
                                 "close ");
}

/* What a connection sent is nowhere to be looked up by a line. */
static void what_was_received_shows_how_it_begins(void **state)
{
    struct {
        const char *head;
        const char *expected;
    } cases[] = {
        {"tea 3", "stdin: \"tea 3\""},
        {"0123456789012345678901234567890123456789", /* there may be more */
         "stdin: \"0123456789012345678901234567890123456789\"..."},
        {"012345678901234567890123456789012345678\xc3",
         "stdin: \"012345678901234567890123456789012345678\"..."},
        {"\xff\xfe", "stdin, byte 9"},
    };
    static const struct source_ops none = {.open = NULL};
    const struct source s = {.ops = &none};
    char name[] = "stdin";
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct reason_location at = {.name = name, .offset = 9};
        at.head_size = (uint32_t)strlen(cases[i].head);
        memcpy(at.head, cases[i].head, at.head_size);
        struct buffer b;
        buffer_init(&b, 1000);
        source_add_location(&s, &at, &b);
        assert_int_equal(buffer_append_byte(&b, 0), 0);
        assert_string_equal(b.data, cases[i].expected);
        buffer_deinit(&b);
    }
}

static void orders_sort_by_source_then_by_block(void **state)
{
    (void)state;
    assert_true(SOURCE_ORDER(0, UINT32_MAX) < SOURCE_ORDER(1, 0));
    assert_true(SOURCE_ORDER(1, 5) < SOURCE_ORDER(1, 6));
    assert_true(SOURCE_ORDER(63, 0) > SOURCE_ORDER(62, 1ull << 50));
}

/* Goal: numbers come back as they were saved; a record of another size is damage.
 * Method: a store in memory. */

static void write_record(struct store *store, const char *bytes, size_t size)
{
    struct store_key key = meta_key_numbered(META_POSITION, 7);
    struct store_batch *batch = store_batch_create();
    store_batch_put(batch, STORE_META, store_key_slice(&key), (struct slice){bytes, size});
    assert_int_equal(store_write(store, batch, true, NULL), 0);
    store_batch_destroy(batch);
}

static void numbers_come_back(void **state)
{
    (void)state;
    struct store *store = store_create_memory();
    uint64_t numbers[2] = {5, 1ull << 50};
    uint64_t read[2] = {1, 1};
    assert_int_equal(position_load(store, META_POSITION, 7, read, 2, NULL), 0);
    assert_true(read[0] == 0 && read[1] == 0);
    struct store_batch *batch = store_batch_create();
    position_save(batch, META_POSITION, 7, numbers, 2);
    assert_int_equal(store_write(store, batch, true, NULL), 0);
    store_batch_destroy(batch);
    assert_int_equal(position_load(store, META_POSITION, 7, read, 2, NULL), 1);
    assert_memory_equal(read, numbers, sizeof read);
    assert_int_equal(position_load(store, META_POSITION, 8, read, 2, NULL), 0);
    store_close(store);
}

static void another_size_is_damage(void **state)
{
    (void)state;
    static const char bytes[5000];
    static const size_t sizes[] = {0, 7, 9, 16, 5000};
    struct store *store = store_create_memory();
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        uint64_t number = 0;
        struct error e = {0};
        write_record(store, bytes, sizes[i]);
        assert_int_equal(position_load(store, META_POSITION, 7, &number, 1, &e), MILL_ECORRUPT);
        assert_non_null(strstr(e.message, "META p/7"));
    }
    store_close(store);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_call_reaches_the_source),
        cmocka_unit_test(a_source_may_leave_calls_out),
        cmocka_unit_test(sources_have_ended_when_each_has),
        cmocka_unit_test(what_was_received_shows_how_it_begins),
        cmocka_unit_test(orders_sort_by_source_then_by_block),
        cmocka_unit_test(numbers_come_back),
        cmocka_unit_test(another_size_is_damage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
