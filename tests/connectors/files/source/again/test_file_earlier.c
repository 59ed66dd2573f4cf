/* Goal: the sections have each record that the job had read once and in order, whatever its format
 * and wherever its file is now; what is gone is counted. Method: files of numbered records, read by
 * a script that gives each record's number. */
#include "base/clock.h"
#include "connectors/files/source/file_registry.h"
#include "job_world.h"
#include "pipeline/script/block_run.h"
#include "pipeline/source/earlier_given.h"
#include "pipeline/source/files/input_folder.h"
#include "pipeline/source/source_overrides.h"
#include "pipeline/state/meta.h"

#define NO_LIMIT UINT64_MAX

struct form {
    const char *options;
    const char *number; /* of the record r, in Lua */
    const char *head;
    const char *before; /* a record's number... */
    const char *after;  /* ...which has six digits */
};

static const struct form forms[] = {
    {"format = 'json'", "r.n", "", "{\"n\":\"", "\"}\n"},
    {"format = 'json'", "r.n", "[\n", "  {\n    \"n\": \"", "\"\n  },\n"},
    {"format = 'csv'", "r.n", "\xef\xbb\xbfn,note\r\n", "", ",a\r\n"},
    {"format = 'csv', multiline = true", "r.n", "n;note\n", "", ";\"a\n1;\"\"b\"\n"},
    {"format = 'msgpack'", "r.n", "", "\x82\xa1n\xa6", "\xa1x\x0a"},
    {"format = 'pattern', pattern = '[<n>] <note>', record_begins = '['", "r.n", "", "[",
     "] failed\n  at a\n  at b\n"},
    {"format = 'cri'", "r.message", "",
     "2024-05-13T10:00:00Z stdout P 0\n2024-05-13T10:00:00Z stdout F ", "\n"},
    {"format = 'csv', encoding = 'latin1'", "r.n", "n,note\n", "", ",\xe4\xf6\xfc\n"},
    {"format = 'csv'", "r.n", "n,note\r", "", ",a\r"},
};

struct files {
    struct job_world *job;
    char *folder;
    const struct form *form;
    struct source_options options;
    struct source *source;
    struct earlier_given again;
    int64_t ahead_ms; /* of the job's clock */
    int written;      /* records */
    int read;         /* the number that the next record must have */
};

static int begin_files(void **state)
{
    struct files *f = memory_zero(1, sizeof *f);
    (void)job_begin_test(state);
    f->job = *state;
    *state = f;
    log_catch();
    return 0;
}

static void close_files(struct files *f)
{
    earlier_end(&f->again);
    source_close(f->source);
    if (f->folder != NULL) {
        folder_remove(f->folder);
        store_close(f->options.store);
    }
}

static int end_files(void **state)
{
    struct files *f = *state;
    close_files(f);
    *state = f->job;
    memory_free(f);
    log_to(NULL, NULL, LOG_INFO);
    return job_end_test(state);
}

static void start_again(struct files *f)
{
    source_close(f->source);
    assert_int_equal(source_open(&f->options, &f->source, NULL), 0);
}

static void start_job(struct files *f, const struct form *form)
{
    close_files(f);
    *f = (struct files){.job = f->job, .folder = folder_create(), .form = form};
    OWNED char *script = text_format(
        "job:file_stream('%s', { %s }):map(function(r) return tonumber(%s) end):to_stdout()",
        f->folder, form->options, form->number);
    job_make(f->job, script);
    uint32_t index = 0;
    while (strcmp(f->job->graph.sources[index].target, f->folder) != 0) {
        index++;
    }
    f->options = (struct source_options){&f->job->graph.sources[index], "files", .index = index,
                                         .store = store_create_memory(), .batch_ms = 100};
    start_again(f);
}

/* @owns the caller */
static char *make_records(struct files *f, int count)
{
    struct buffer text = {.max = 1 << 28};
    (void)!buffer_append_text(&text, f->form->head);
    for (int i = 0; i < count; i++) {
        (void)!buffer_printf(&text, "%s%06d%s", f->form->before, f->written++, f->form->after);
    }
    assert_int_equal(buffer_append_byte(&text, 0), 0);
    return text.data;
}

/* Later files are younger, and all stand still. */
static void put_text(struct files *f, const char *name, const char *text)
{
    if (text_ends_with(name, ".gz")) {
        pack_file(f->folder, name, text, strlen(text));
    } else {
        write_file(f->folder, name, text);
    }
    age_file(f->folder, name, 100000 - f->written);
}

static void put_records(struct files *f, const char *name, int count)
{
    OWNED char *text = make_records(f, count);
    put_text(f, name, text);
}

/* Runs the blocks of a plan. Their numbers must go on from f->read. */
static void run_blocks(struct files *f, struct source *s)
{
    struct source_block block;
    struct source_done done;
    struct error e = {0};
    int rc = 0;
    job_begin(f->job);
    while ((rc = s->ops->next_block(s, &block, &e)) == 1 &&
           (rc = block_run(f->job->hosts[0], &block, &done, &e)) == 0) {
        source_block_done(s, &block, &done);
    }
    if (rc != 0 || source_prepare(s, &e) != 0) {
        fail_msg("%s: %s", f->form->options, e.message);
    }
    assert_int_equal(job_finish(f->job), 0);
    assert_string_equal(job_letters(f->job), "");
    for (const char *row = job_rows(f->job, 0); *row != '\0'; row = strchr(row, '\n') + 1) {
        assert_int_equal(strtol(row, NULL, 10), f->read++);
    }
}

static void run_batch(struct files *f, uint64_t bytes_max)
{
    struct source *s = f->source;
    struct clock clock = clock_machine;
    OWNED_BATCH *batch = store_batch_create();
    assert_int_equal(source_poll(s, clock_now_ms(&clock) + f->ahead_ms, NULL), 0);
    assert_int_equal(s->ops->plan(s, bytes_max, &(uint64_t){0}, NULL), 0);
    run_blocks(f, s);
    assert_int_equal(s->ops->commit_into(s, batch, NULL), 0);
    assert_int_equal(store_write(f->options.store, batch, true, NULL), 0);
    s->ops->committed(s);
}

/* @param missing  "%s" is the folder */
static void assert_missing(struct files *f, const char *missing, bool has_gap)
{
    const char *mark = strstr(missing, "%s");
    OWNED char *wanted = mark == NULL ? memory_text(missing)
                                      : text_format("%.*s%s/%s", (int)(mark - missing), missing,
                                                    f->folder, mark + 2);
    assert_string_equal(earlier_begin(&f->again, f->options), wanted);
    assert_int_equal(source_earlier_has_gap(f->again.earlier), has_gap);
}

/* The earlier input, which was just opened, has the records from `first` up to the job's. */
static void assert_records(struct files *f, int first, uint64_t bytes_max)
{
    int end = f->read;
    f->read = first;
    assert_true(earlier_feed(&f->again, bytes_max) > 0);
    run_blocks(f, f->again.source);
    assert_int_equal(f->read, first + 1);
    for (uint64_t bytes; (bytes = earlier_feed(&f->again, bytes_max)) > 0;) {
        assert_true(bytes <= bytes_max || bytes - bytes_max < 100);
        run_blocks(f, f->again.source);
    }
    assert_int_equal(f->read, end);
    assert_int_equal(folder_count(f->again.scratch), 0);
}

static void assert_all(struct files *f, uint64_t bytes_max)
{
    assert_missing(f, "", false);
    assert_records(f, 0, bytes_max);
}

static void each_form_is_read_up_to_the_position(void **state)
{
    struct files *f = *state;
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        start_job(f, &forms[i]);
        assert_missing(f, "", false);
        assert_int_equal(earlier_feed(&f->again, 100), 0);
        put_records(f, "a", 0);
        age_file(f->folder, "a", 200000);
        put_records(f, "b.gz", 30);
        put_records(f, "c", 600);
        put_records(f, "d", 20);
        put_records(f, "e", 40);
        put_records(f, "f", 10);
        while (f->read <= 650) {
            run_batch(f, f->read < 500 ? 1000 : 50);
        }
        assert_true(f->read <= 690);
        assert_all(f, NO_LIMIT);
        assert_all(f, 777);
        assert_all(f, 29);
    }
}

static void a_large_file_is_cut_into_blocks(void **state)
{
    struct files *f = *state;
    OWNED char *after = text_format("\",\"note\":\"%5000s\"}\n", "");
    start_job(f, &(struct form){"format = 'json'", "r.n", "", "{\"n\":\"", after});
    put_records(f, "a", 2000);
    run_batch(f, 9 * MIB);
    assert_in_range(f->read, 1800, 1999);
    assert_all(f, 5 * MIB);
}

static void a_torn_line_is_left_out(void **state)
{
    struct files *f = *state;
    start_job(f, &forms[0]);
    OWNED char *text = make_records(f, 5);
    write_bytes(f->folder, "a", O_TRUNC, text, strlen(text) - 4);
    run_batch(f, NO_LIMIT);
    assert_int_equal(f->read, 4);
    append_file(f->folder, "a", text + strlen(text) - 4);
    assert_all(f, NO_LIMIT);
}

static void a_log_is_found_after_each_way_of_rotating(void **state)
{
    struct files *f = *state;
    start_job(f, &forms[3]);
    OWNED char *text = make_records(f, 1000);
    put_text(f, "app.log", text);
    run_batch(f, 12000);
    rename_file(f->folder, "app.log", "@4000.s");
    assert_all(f, 5000);
    rename_file(f->folder, "@4000.s", "app.log");
    write_file(f->folder, "app.log.1", text);
    cut_file(f->folder, "app.log", 4096);
    assert_all(f, 5000);
    put_text(f, "app.log.2.gz", text);
    remove_file(f->folder, "app.log.1");
    assert_all(f, 5000);
    cut_file(f->folder, "app.log", 0);
    start_again(f);
    run_batch(f, NO_LIMIT); /* the job follows it, too */
    assert_int_equal(f->read, 1000);
    assert_all(f, 5000);
    remove_file(f->folder, "app.log.2.gz");
    write_file(f->folder, "app.log.2", text);
    assert_all(f, 5000);
}

static void files_that_were_there_before_are_left_out(void **state)
{
    struct files *f = *state;
    struct form form = forms[0];
    form.options = "format = 'json', new_files_only = true";
    start_job(f, &form);
    put_records(f, "a", 5);
    run_batch(f, NO_LIMIT);
    f->read = 5;
    put_records(f, "b", 5);
    run_batch(f, NO_LIMIT);
    assert_missing(f, "", false);
    assert_records(f, 5, NO_LIMIT);
}

/* Each has ten records, and 150 bytes. */
static void read_four_files(struct files *f)
{
    start_job(f, &forms[0]);
    for (char name[] = "a"; name[0] <= 'd'; name[0]++) {
        put_records(f, name, 10);
    }
    run_batch(f, NO_LIMIT);
}

static void let_it_forget(struct files *f)
{
    run_batch(f, NO_LIMIT);
    f->ahead_ms += FILE_FORGET_MS;
    run_batch(f, NO_LIMIT);
    start_again(f);
}

static void files_that_are_gone_count_also_when_they_are_forgotten(void **state)
{
    struct files *f = *state;
    read_four_files(f);
    remove_file(f->folder, "a");
    assert_missing(f, "1 file of %s with 150 bytes is gone", false);
    let_it_forget(f);
    assert_missing(f, "1 file of %s with 150 bytes is gone", false);
    write_file(f->folder, "b", "");
    assert_missing(f, "2 files of %s with 300 bytes are gone", false);
    assert_records(f, 20, 100);
    remove_file(f->folder, "d");
    assert_missing(f, "3 files of %s with 450 bytes are gone", true);
    let_it_forget(f);
    assert_missing(f, "3 files of %s with 450 bytes are gone", true);
}

static void what_was_read_of_a_skipped_file_is_missing(void **state)
{
    struct files *f = *state;
    read_four_files(f);
    append_file(f->folder, "a", "more\n");
    start_again(f);
    OWNED char *path = text_path(f->folder, "a");
    struct override skip = {.kind = OVERRIDE_SKIP_FILE, .name = path};
    assert_int_equal(source_apply_override(f->source, &skip), 1);
    run_batch(f, NO_LIMIT);
    assert_missing(f, "1 file of %s with 150 bytes is gone", false);
    assert_records(f, 10, 100);
}

static void the_lines_that_a_copy_lacks_are_missing(void **state)
{
    struct files *f = *state;
    start_job(f, &forms[0]);
    OWNED char *text = make_records(f, 10);
    put_text(f, "app.log", text);
    run_batch(f, NO_LIMIT);
    text[120] = '\0';
    put_text(f, "app.log.1", text);
    cut_file(f->folder, "app.log", 0);
    run_batch(f, NO_LIMIT);
    assert_missing(f, "30 bytes of the files of %s are gone", true);
    f->read = 8;
    assert_records(f, 0, 100);
}

/* As 0.3.0 wrote it, with four files. */
static void store_old_record(struct files *f)
{
    OWNED_BATCH *batch = store_batch_create();
    meta_put(batch, file_record_source_key(0), (struct slice){"\1\0\0\0\4\1", 6});
    assert_int_equal(store_write(f->options.store, batch, true, NULL), 0);
    start_again(f);
}

static void an_older_store_says_what_it_cannot_know(void **state)
{
    struct files *f = *state;
    const char *doubt =
        "1 file of %s may be gone: the data directory is from a version that did not track this";
    read_four_files(f);
    store_old_record(f);
    assert_all(f, 100);
    remove_file(f->folder, "a");
    let_it_forget(f);
    assert_missing(f, "1 file of %s with 150 bytes is gone", false);
    store_old_record(f);
    assert_missing(f, doubt, false);
    put_records(f, "e", 10);
    run_batch(f, NO_LIMIT);
    assert_missing(f, doubt, false);
    assert_records(f, 10, 100);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, begin_files, end_files)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        CASE(each_form_is_read_up_to_the_position),
        CASE(a_large_file_is_cut_into_blocks),
        CASE(a_torn_line_is_left_out),
        CASE(a_log_is_found_after_each_way_of_rotating),
        CASE(files_that_were_there_before_are_left_out),
        CASE(files_that_are_gone_count_also_when_they_are_forgotten),
        CASE(what_was_read_of_a_skipped_file_is_missing),
        CASE(the_lines_that_a_copy_lacks_are_missing),
        CASE(an_older_store_says_what_it_cannot_know),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
