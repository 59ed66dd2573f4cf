/* Goal: an output gets what makes its target right, and the rest is listed. Method: examples; and
 * random runs whose corrections are applied to a model of a table. */
#include "database_world.h"
#include "fork/correction.h"

struct world {
    struct store *store;
    struct correction_input in;
    struct buffer rows;
    struct buffer list;
};

static int collect(void *context, struct slice bytes, struct error *e)
{
    (void)e;
    return buffer_append(context, bytes.data, bytes.size);
}

static void merge(void *context, uint32_t output, struct slice earlier, struct slice later,
                  struct buffer *into)
{
    (void)output;
    row_view_merge(context, earlier, later, into);
}

static void begin(struct world *w, const char *kind, const struct settings *settings)
{
    *w = (struct world){.store = store_create_memory(), .rows.max = MIB, .list.max = MIB};
    struct row_view *v = row_view_create(&(struct graph_output){
        .kind = kind, .format = "rows", .target = "t", .is_keyed = true, .settings = *settings});
    w->in = (struct correction_input){
        .difference = difference_create(&(struct difference_options){w->store, 512, merge, v}),
        .view = v,
        .name = "o",
        .trusts_earlier = true,
        .newest_ms = INT64_MAX,
        .rows = {collect, &w->rows},
        .list = {collect, &w->list},
    };
}

static void end(struct world *w)
{
    difference_destroy(w->in.difference);
    row_view_destroy(w->in.view);
    store_close(w->store);
    buffer_deinit(&w->rows);
    buffer_deinit(&w->list);
}

static void add_row(struct world *w, enum difference_side side, struct slice bytes)
{
    OWNED_BUFFER key = {.max = 256};
    bool is_key = row_view_key(w->in.view, bytes, &key);
    struct difference_name name = {is_key ? buffer_slice(&key) : bytes, is_key, w->in.view->merges};
    struct difference_row row = {.bytes = bytes, .batch = 7};
    assert_int_equal(difference_add(w->in.difference, 0, side, &name, &row, NULL), 0);
}

/* @param rows  with blanks between them */
static void add(struct world *w, enum difference_side side, const char *rows)
{
    OWNED char *copy = memory_text(rows);
    for (char *rest = copy; rest != NULL;) {
        add_row(w, side, row_of(strsep(&rest, " ")));
    }
}

static void assert_text(struct buffer *came, const char *wanted)
{
    for (size_t i = 0; i < came->size; i++) {
        came->data[i] = came->data[i] == '"' ? '\'' : came->data[i];
    }
    assert_slice(buffer_slice(came), wanted);
}

static void make(struct world *w)
{
    struct correction_counts counts;
    buffer_clear(&w->rows);
    buffer_clear(&w->list);
    assert_int_equal(correction_make(&w->in, &counts, NULL), 0);
    for (struct slice rest = buffer_slice(&w->rows), row; row_view_next(w->in.view, &rest, &row);) {
        counts.rows--;
    }
    assert_int_equal(counts.rows, 0);
}

static void expect(struct world *w, const char *rows, const char *list)
{
    make(w);
    OWNED_BUFFER json = {.max = MIB};
    for (struct slice rest = buffer_slice(&w->rows), row; row_view_next(w->in.view, &rest, &row);) {
        mill_json_raw(&json, " ", json.size > 0);
        row_view_json(w->in.view, row, &json);
    }
    assert_text(&json, rows);
    assert_text(&w->list, list);
}

#define LISTED(problem, rest) "{'output':'o','problem':'" problem "','batch':7," rest "}\n"

static void a_wrong_key_gets_its_earlier_row_or_is_deleted_or_is_listed(void **state)
{
    (void)state;
    struct world w;
    begin(&w, "to_redis", SETTINGS(TEXT("key", "h")));
    add(&w, DIFFERENCE_EARLIER, "['old',1]");
    add(&w, DIFFERENCE_BEFORE, "['same',1] ['changed',9] ['old',9] ['odd',9] ['unsent',9]");
    add(&w, DIFFERENCE_BEFORE, "['w',9,{'start_ms':5}] ['w',9,{'start_ms':6}]");
    add(&w, DIFFERENCE_AFTER, "['same',1] ['changed',1]");
    add(&w, DIFFERENCE_UNSENT, "['unsent',9]");
    w.in.newest_ms = 5;
    expect(&w, "['old',1] ['w',null,{'start_ms':6}] ['changed',1]",
           LISTED("stale", "'key':'odd','row':['odd',9]")
               LISTED("stale", "'key':'w:5','row':['w',9,{'start_ms':5}]"));
    w.in.knows_all = w.in.is_reshaped = true;
    expect(&w,
           "['old',1] ['odd',null] ['w',null,{'start_ms':5}] ['w',null,{'start_ms':6}] ['same',1] "
           "['changed',1]",
           "");
    end(&w);
}

static void a_webhook_gets_only_what_it_was_about_to_get(void **state)
{
    (void)state;
    struct world w;
    begin(&w, "for_each_batch", SETTINGS(TEXT("", "")));
    add(&w, DIFFERENCE_BEFORE, "1 8 2 9");
    add(&w, DIFFERENCE_AFTER, "1 2 2 3");
    add(&w, DIFFERENCE_UNSENT, "2 9");
    expect(&w, "2",
           LISTED("extra", "'row':8") LISTED("missing", "'row':2") LISTED("missing", "'row':3"));
    w.in.resends = true;
    expect(&w, "2 2 3", LISTED("extra", "'row':8"));
    end(&w);
}

static void a_target_that_the_script_has_left_gets_nothing(void **state)
{
    (void)state;
    struct world w;
    begin(&w, "to_redis", SETTINGS(TEXT("key", "h")));
    add(&w, DIFFERENCE_BEFORE, "['a',1] ['b',1]");
    add(&w, DIFFERENCE_UNSENT, "['b',1]");
    w.in.is_removed = w.in.knows_all = true;
    expect(&w, "", LISTED("stale", "'key':'a','row':['a',1]"));
    end(&w);
}

/* @param digits  the value, and the start of the window */
static void add_message(struct world *w, enum difference_side side, const char *digits)
{
    OWNED char *row =
        text_format("\x97\xc0\xa1k\xa1%c\xafwindow_start_ms\xa1%c\xadwindow_end_ms\xa1%c",
                    digits[0], digits[1], digits[1] + 1);
    add_row(w, side, (struct slice){row, strlen(row)});
}

static void a_topic_ends_on_the_last_window_of_a_key(void **state)
{
    (void)state;
    struct world w;
    begin(&w, "to_kafka", SETTINGS(TEXT("topic", "t")));
    add_message(&w, DIFFERENCE_BEFORE, "91");
    add_message(&w, DIFFERENCE_BEFORE, "52");
    add_message(&w, DIFFERENCE_AFTER, "41");
    add_message(&w, DIFFERENCE_AFTER, "52");
    expect(&w,
           "{'key':'k','window_start_ms':'1','window_end_ms':'2','value':4} "
           "{'key':'k','window_start_ms':'2','window_end_ms':'3','value':5}",
           "");
    end(&w);
}

/* --- a table with missing = "keep": for each key whether it exists, and three columns --- */

#define KEYS 4

struct model {
    int cells[KEYS][4];
};

static void apply(struct model *t, struct row_view *v, struct slice row)
{
    OWNED_BUFFER json = {.max = 256};
    row_view_json(v, row, &json);
    OWNED char *text = memory_copy(json.data, json.size);
    int *cells = t->cells[strchr(text, '[')[1] - '0'];
    cells[0] = 1;
    for (int i = 1; i < 4; i++) {
        const char *at = strstr(text, (char[]){'"', (char)('a' + i), '"', '\0'});
        cells[i] = at == NULL ? cells[i] : at[4] == 'n' ? 0 : at[4] - '0';
    }
    if (row_view_deletes(v, row)) {
        memset(cells, 0, sizeof t->cells[0]);
    }
}

/* @param t  gets them; or NULL */
static void run(struct world *w, enum difference_side side, struct model *t, struct chance *seed)
{
    for (uint64_t count = chance_below(seed, 7); count > 0; count--) {
        int key = (int)chance_below(seed, KEYS);
        int column = (int)chance_below(seed, 4);
        OWNED char *text = column == 0 ? text_format("[%d,null]", key)
                                       : text_format("[%d,{'%c':%d}]", key, 'a' + column,
                                                     1 + (int)chance_below(seed, 2));
        add_row(w, side, row_of(text));
        if (t != NULL) {
            apply(t, w->in.view, row_of(text));
        } else {
            add_row(w, DIFFERENCE_UNSENT, row_of(text));
        }
    }
}

static void a_table_that_merges_ends_as_if_it_had_got_the_right_rows(void **state)
{
    (void)state;
    for (uint64_t round = 1; round <= 1000; round++) {
        struct chance seed = {round};
        struct world w;
        struct model got = {0};
        begin(&w, "to_sqlite", SETTINGS(TEXT("key", "k"), TEXT("missing", "keep")));
        run(&w, DIFFERENCE_EARLIER, &got, &seed);
        struct model right = got;
        run(&w, DIFFERENCE_BEFORE, &got, &seed);
        if (round % 2 == 0) {
            run(&w, DIFFERENCE_BEFORE, NULL, &seed);
        }
        run(&w, DIFFERENCE_AFTER, &right, &seed);
        w.in.knows_all = true;
        make(&w);
        for (struct slice rest = buffer_slice(&w.rows), row;
             row_view_next(w.in.view, &rest, &row);) {
            apply(&got, w.in.view, row);
        }
        assert_memory_equal(&got, &right, sizeof got);
        assert_int_equal(w.list.size, 0);
        end(&w);
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_wrong_key_gets_its_earlier_row_or_is_deleted_or_is_listed),
        cmocka_unit_test(a_webhook_gets_only_what_it_was_about_to_get),
        cmocka_unit_test(a_target_that_the_script_has_left_gets_nothing),
        cmocka_unit_test(a_topic_ends_on_the_last_window_of_a_key),
        cmocka_unit_test(a_table_that_merges_ends_as_if_it_had_got_the_right_rows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
