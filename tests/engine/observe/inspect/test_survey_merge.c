/* Goal: answers of instances merge into what one job would have answered. Method: written as JSON,
 * with ' for ". */
#include "observe/inspect/survey_merge.h"
#include "pipeline/data/cell.h"
#include "pipeline/format/letters/letter.h"
#include "testing.h"

typedef void (*merge_fn)(const struct survey_answers *all, uint32_t limit, struct buffer *into);

static char *as_json(struct arena *arena, const char *text)
{
    char *json = arena_copy(arena, text, strlen(text) + 1);
    for (char *c = json; (c = strchr(c, '\'')) != NULL;) {
        *c = '"';
    }
    return json;
}

static void merges(merge_fn merge, uint32_t limit, const char *a, const char *b, const char *wanted)
{
    struct arena arena = {0};
    struct survey_answers all = {.count = 2};
    OWNED_BUFFER merged = {.max = 1000};
    OWNED_BUFFER json = {.max = 1000};
    for (uint32_t i = 0; i < all.count; i++) {
        OWNED_BUFFER body = {.max = 1000};
        const char *text = as_json(&arena, i == 0 ? a : b);
        assert_true(letter_pack_json((struct slice){text, strlen(text)}, &arena, &body));
        all.items[i].body = (struct slice){arena_copy(&arena, body.data, body.size), body.size};
    }
    merge(&all, limit, &merged);
    cell_scanned_to_json(buffer_slice(&merged), &json);
    assert_int_equal(buffer_append_byte(&json, 0), 0);
    assert_string_equal(json.data, as_json(&arena, wanted));
    arena_deinit(&arena);
}

static void states_come_shard_by_shard(void **state)
{
    (void)state;
    merges(survey_merge_states, 3, "[{'shard':1,'key':'z'},{'shard':1,'key':'a'},{'shard':3}]",
           "[{'shard':0},{'shard':2}]",
           "[{'shard':0},{'shard':1,'key':'z'},{'shard':1,'key':'a'}]");
    merges(survey_merge_states, 3, "[]", "5", "[]");
}

static void a_page_ends_where_the_first_instance_has_stopped(void **state)
{
    (void)state;
    const char *cut = "{'states':[{'key':'a'}],'next':{'key':'c'}}";
    const char *whole = "{'states':[{'key':'b'},{'key':'d'}],'next':{'key':''}}";
    merges(survey_merge_pages, 9, cut, whole,
           "{'states':[{'key':'a'},{'key':'b'}],'next':{'key':'c'}}");
    merges(survey_merge_pages, 1, cut, whole, "{'states':[{'key':'a'}],'next':{'key':'b'}}");
    merges(survey_merge_pages, 2, "{}", whole, whole);
}

static void merge_alerts(const struct survey_answers *all, uint32_t limit, struct buffer *into)
{
    const struct survey_sum how = {"operator", (const char *const[]){"label", NULL},
                                   (const char *const[]){"firing", "silent", "pending", NULL}};
    survey_merge_sums_and_keys(all, &how, limit, into);
}

static void alerts_are_added_up_by_name_with_their_oldest_keys(void **state)
{
    (void)state;
    merges(merge_alerts, 2, "[{'operator':'y','firing':2,'keys':[{'since':1},{'since':5}]}]",
           "[{'operator':'x','label':'X'},{'operator':'y','label':'Y','firing':1,"
           "'keys':[{'since':3}]}]",
           "[{'operator':'x','label':'X','keys':[]},{'operator':'y','label':'Y','firing':3,"
           "'keys':[{'since':1},{'since':3}]}]");
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(states_come_shard_by_shard),
        cmocka_unit_test(a_page_ends_where_the_first_instance_has_stopped),
        cmocka_unit_test(alerts_are_added_up_by_name_with_their_oldest_keys),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
