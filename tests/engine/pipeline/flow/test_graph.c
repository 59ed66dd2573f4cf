/* Goal: where an operator stands in a segment, and which shard has a stage without keys.
 * Method: graphs by hand. */
#include <string.h>

#include "base/limits.h"
#include "base/memory.h"
#include "pipeline/flow/graph.h"
#include "pipeline/format/records.h"
#include "testing.h"

static void a_stage_without_keys_has_one_shard_others_all(void **state)
{
    (void)state;
    struct graph_stage global = {.is_global = true};
    struct graph_stage keyed = {.is_global = false};
    uint32_t count = 0;
    for (uint32_t shard = 0; shard < SHARD_COUNT; shard++) {
        assert_true(graph_stage_has_shard(&keyed, shard));
        count += graph_stage_has_shard(&global, shard);
    }
    assert_int_equal(count, 1);
    assert_true(graph_stage_has_shard(&global, 13)); /* where every data directory has its state */
}

/* map 3 : flat_map 5 : flat_map 7 : filter 8 : print 9 */
static struct graph_segment lists(void)
{
    static uint32_t operators[] = {3, 5, 7, 8};
    static uint32_t depths[] = {0, 0, 1, 2};
    return (struct graph_segment){
        .operators = operators,
        .depths = depths,
        .operator_count = 4,
        .depth = 2,
        .terminal = TERMINAL_OUTPUT,
    };
}

static void check_place(const struct graph_segment *s, uint32_t op, uint32_t pending,
                        struct graph_location wanted)
{
    struct graph_output outputs[] = {{.operator_id = 9}};
    struct graph g = {.outputs = outputs, .output_count = 1};
    struct mill_control c = {.op = op, .depth = pending};
    struct graph_location at = graph_location_of(&g, s, &c);
    assert_int_equal(at.doing, wanted.doing);
    assert_int_equal(at.operator_id, wanted.operator_id);
    assert_int_equal(at.depth, wanted.depth);
}

static void an_operator_is_as_deep_as_the_lists_around_it(void **state)
{
    (void)state;
    struct graph_segment s = lists();
    check_place(&s, 3, 0, (struct graph_location){DOING_OPERATOR, 3, 0});
    check_place(&s, 5, 0, (struct graph_location){DOING_OPERATOR, 5, 0});
    check_place(&s, 7, 0, (struct graph_location){DOING_OPERATOR, 7, 1});
    check_place(&s, 8, 0, (struct graph_location){DOING_OPERATOR, 8, 2});
    check_place(&s, 9, 0, (struct graph_location){DOING_OPERATOR, 9, 2});
    check_place(&s, 4, 0, (struct graph_location){DOING_OPERATOR, 4, 0}); /* a stage's, as head */
}

static void an_element_is_one_list_deeper_than_what_gave_it(void **state)
{
    (void)state;
    struct graph_segment s = lists();
    check_place(&s, 5 + MILL_IN_LIST, 0, (struct graph_location){DOING_ELEMENT, 5, 1});
    check_place(&s, 7 + MILL_IN_LIST, 0, (struct graph_location){DOING_ELEMENT, 7, 2});
    check_place(&s, 7 + MILL_IN_LIST + MILL_READING, 0,
                (struct graph_location){DOING_ELEMENT, 7, 2});
    /* The loop has not yet come to where C sent it. */
    check_place(&s, 0, 1, (struct graph_location){DOING_ELEMENT, 5, 1});
    check_place(&s, MILL_READING, 2, (struct graph_location){DOING_ELEMENT, 7, 2});
    check_place(&s, 5 + MILL_IN_LIST + MILL_READING, 2,
                (struct graph_location){DOING_ELEMENT, 7, 2});
}

static void a_record_is_read_for_who_would_have_had_it(void **state)
{
    (void)state;
    struct graph_segment s = lists();
    check_place(&s, 0, 0, (struct graph_location){DOING_RECORD, 3, 0});
    s.terminal = TERMINAL_TEE; /* which has no operator: it must not be taken for number 0 */
    check_place(&s, MILL_READING, 0, (struct graph_location){DOING_RECORD, 3, 0});
    struct graph_segment bare = {.terminal = TERMINAL_OUTPUT};
    check_place(&bare, MILL_READING, 0, (struct graph_location){DOING_RECORD, 9, 0});
    bare = (struct graph_segment){.terminal = TERMINAL_TEE, .input_operator = 2};
    check_place(&bare, MILL_READING, 0, (struct graph_location){DOING_RECORD, 2, 0});
}

static void a_segment_ends_at_a_stage_s_or_an_output_s_operator(void **state)
{
    (void)state;
    struct graph_stage stages[] = {{.operator_id = 4}, {.operator_id = 6}};
    struct graph_output outputs[] = {{.operator_id = 8}};
    struct graph g = {.stages = stages, .stage_count = 2, .outputs = outputs, .output_count = 1};
    struct graph_segment s = {.terminal = TERMINAL_STAGE, .to = 1};
    assert_int_equal(graph_terminal_operator(&g, &s), 6);
    s = (struct graph_segment){.terminal = TERMINAL_OUTPUT, .to = 0};
    assert_int_equal(graph_terminal_operator(&g, &s), 8);
    s = (struct graph_segment){.terminal = TERMINAL_TEE, .to = 0};
    assert_int_equal(graph_terminal_operator(&g, &s), 0);
}

static void stages_come_behind_all_sources(void **state)
{
    (void)state;
    assert_true(STAGE_ORDER(0, 0) > (uint64_t)(LIMIT_SOURCES_MAX - 1) << 56);
    assert_true(STAGE_ORDER(0, SHARD_COUNT - 1) < STAGE_ORDER(1, 0));
    assert_true(STAGE_ORDER(LIMIT_STAGES_MAX - 1, 0) > STAGE_ORDER(0, 0));
}

/* Goal: each source has the decoder of its format, and none where records have no fields.
 * Method: sources as the plan describes them, and what their decoder says of a line. */

static void text_and_values_have_no_decoder(void **state)
{
    (void)state;
    const struct graph_source text = {.format = &format_text};
    const struct graph_source queue = {.gives_values = true, .format = &format_text};
    assert_null(graph_decoder_create(&text));
    assert_null(graph_decoder_create(&queue));
}

static uint32_t good_of(const struct graph_source *source, const char *line)
{
    struct mill_records *r = records_create(graph_decoder_create(source));
    struct slice text = {line, strlen(line)};
    records_begin(r, text, 0, 0);
    records_next(r, text, 0);
    uint32_t count = r->count;
    records_destroy(r);
    return count;
}

static void json_is_strict_where_the_source_is(void **state)
{
    (void)state;
    struct graph_source source = {.format = format_named("json")};
    assert_int_equal(good_of(&source, "{\"a\":1}"), 1);
    assert_int_equal(good_of(&source, "{\"a\":nul}"), 1);
    source.decoding.is_strict = true;
    assert_int_equal(good_of(&source, "{\"a\":1}"), 1);
    assert_int_equal(good_of(&source, "{\"a\":nul}"), 0);
}

static void each_format_has_its_own(void **state)
{
    (void)state;
    struct slice columns[] = {{"a", 1}, {"b", 1}};
    struct graph_source source = {.format = format_named("csv")};
    source.decoding.csv = (struct csv_options){.dialect.separator = ';', .columns = {columns, 2}};
    assert_int_equal(good_of(&source, "1;2"), 1);
    assert_int_equal(good_of(&source, "1;2;3"), 0);
    source = (struct graph_source){.format = format_named("pattern"), .decoding.layout = "<a>=<b>"};
    assert_int_equal(good_of(&source, "x=y"), 1);
    assert_int_equal(good_of(&source, "xy"), 0);
    source = (struct graph_source){.format = format_named("access_log")};
    assert_int_equal(good_of(&source, "h - - [10/Oct/2000:13:55:36] \"-\" 200 -"), 1);
    assert_int_equal(good_of(&source, "x=y"), 0);
    source = (struct graph_source){.format = format_named("msgpack")};
    assert_int_equal(good_of(&source, "\x81\xa1x\x01"), 1);
    assert_int_equal(good_of(&source, "x"), 0);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stage_without_keys_has_one_shard_others_all),
        cmocka_unit_test(an_operator_is_as_deep_as_the_lists_around_it),
        cmocka_unit_test(an_element_is_one_list_deeper_than_what_gave_it),
        cmocka_unit_test(a_record_is_read_for_who_would_have_had_it),
        cmocka_unit_test(a_segment_ends_at_a_stage_s_or_an_output_s_operator),
        cmocka_unit_test(stages_come_behind_all_sources),
        cmocka_unit_test(text_and_values_have_no_decoder),
        cmocka_unit_test(json_is_strict_where_the_source_is),
        cmocka_unit_test(each_format_has_its_own),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
