/* Goal: filling ahead changes no batch, whatever becomes of the commit meanwhile; and its work is
 * kept where the guess can be right. Method: a simulation of the real driver (epoch_world.h). A
 * seed makes the input, the faults, and how far the workers come during each commit. The same job
 * runs without filling ahead, with the same faults, and must give the same batches. */
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#include "base/text.h"
#include "epoch_world.h"

#define TEXT_BYTES_MAX ((size_t)1 << 24)

static const char script[] =
    "local function read(name) return job:file_stream('FOLDER/' .. name,"
    " { format = 'json', order = 'name' })"
    ":named(name):event_time('ts', { max_delay = '1s' }) end\n"
    "local a, b = read('a'), read('b')\n"
    "a:map(function(e) return { e.n, 10 / assert(e.v), ('x'):rep(e.pad or 0) } end):to_stdout()\n"
    "a:union(b):key_by('k'):tumbling('2s'):count():to_stdout()\n"
    "b:map_to_pair(function(e) return e.k, e.n end):map_with_state(function(k, n, s, emit)"
    " n = ((s:get() or 0) * 3 + n) % 1000 s:update(n) emit { k, n } end):to_stdout()\n";

enum fault {
    FAULT_DISK_FULL,  /* the epoch runs again */
    FAULT_DISK_FAILS, /* the job ends, and is started again */
    FAULT_STOP,       /* likewise */
    FAULT_HOLD,       /* the next epoch has to wait, as for a pause or a reload */
    FAULT_TOUCH,      /* the files look changed, so their blocks are not as guessed */
    FAULT_NONE
};

struct simulation {
    uint32_t record_count;
    uint32_t file_count; /* of each source */
    struct chance faults;
    struct chance workers;
    bool has_faults;
    enum fault fault;    /* of the running epoch */
    struct task *slow;   /* workers have begun these, and finish them after the commit */
    struct buffer story; /* the reports of the batches */
    uint64_t kept;       /* blocks */
    uint64_t late;       /* records */
    uint32_t discarded;  /* guesses */
    uint32_t blocked;    /* epochs that had to wait for discarded tasks */
};

static struct simulation sim;

/* --- the input --- */

/* Some records are late, some fail, and some make rows that are too large for a manifest. */
static void add_record(struct buffer *text, struct chance *c)
{
    uint32_t n = sim.record_count++;
    uint32_t behind_ms = chance_below(c, chance_below(c, 10) == 0 ? 9000 : 900);
    int rc = buffer_printf(text, "{\"n\":%u,\"k\":%u,\"ts\":%u%s%-120s}\n", n, chance_below(c, 5),
                           10000 + n * 100 - behind_ms, chance_below(c, 30) == 0 ? "" : ",\"v\":2",
                           chance_below(c, 300) == 0 ? ",\"pad\":1600000" : "");
    assert_int_equal(rc, 0);
}

static void write_input(struct run *run, struct chance *c)
{
    sim.file_count = 4 + chance_below(c, 12);
    for (uint32_t i = 0; i < 2 * sim.file_count; i++) {
        OWNED_BUFFER text = {.max = TEXT_BYTES_MAX};
        OWNED char *name = text_format("%c/%03u.json", 'a' + i % 2, i / 2);
        for (uint32_t left = 1 + chance_below(c, chance_below(c, 4) == 0 ? 60 : 6); left > 0;
             left--) {
            add_record(&text, c);
        }
        assert_int_equal(buffer_append_byte(&text, 0), 0);
        run_write(run, name, text.data);
    }
}

static void set_times(struct run *run, int64_t seconds)
{
    for (uint32_t i = 0; i < 2 * sim.file_count; i++) {
        OWNED char *name = text_format("%c/%03u.json", 'a' + i % 2, i / 2);
        struct timespec times[2] = {{seconds + i, 0}, {seconds + i, 0}};
        assert_int_equal(utimensat(AT_FDCWD, run_path(run, name), times, 0), 0);
    }
}

/* --- the workers --- */

/* Cut a list after so many tasks. @return the rest */
static struct task *cut_after(struct task **list, uint32_t count)
{
    for (; *list != NULL && count > 0; count--) {
        list = &(*list)->next;
    }
    struct task *rest = *list;
    *list = NULL;
    return rest;
}

static void work_ahead(struct pool *pool)
{
    uint32_t done = sim.has_faults ? chance_below(&sim.workers, 3) : UINT32_MAX;
    sim.slow = cut_after(&pool->head, done);
    pool_work(pool);
    pool->head = cut_after(&sim.slow, chance_below(&sim.workers, 4));
}

static void finish_slow(struct pool *pool)
{
    struct task *waiting = pool->head;
    pool->head = sim.slow;
    sim.slow = NULL;
    pool_work(pool);
    pool->head = waiting;
}

static void before_background(struct epochs *x)
{
    struct driver *d = &x->driver;
    if (d->background == DRIVER_BACKGROUND_PREPARING) {
        if (d->ahead.state == AHEAD_FILLING) {
            work_ahead(&d->pool);
        }
        driver_on(d);
        return;
    }
    if (sim.fault == FAULT_DISK_FULL || sim.fault == FAULT_DISK_FAILS) {
        store_memory_fail(x->data.store, 1, sim.fault == FAULT_DISK_FULL ? MILL_ENOSPC : MILL_EIO);
        sim.fault = FAULT_NONE;
    } else if (sim.fault == FAULT_STOP) {
        driver_stop(d);
    } else if (sim.fault == FAULT_TOUCH) {
        set_times(x->run, 100 + (int64_t)d->epoch.number);
    }
}

/* --- a job --- */

static enum epochs_state step(struct epochs *x)
{
    struct driver *d = &x->driver;
    x->state = EPOCHS_RUN;
    int rc = driver_begin(d, &x->error);
    assert_true(rc >= 0);
    if (rc == 0) {
        return EPOCHS_FINISHED;
    }
    sim.discarded += d->ahead.state == AHEAD_BLOCKING;
    sim.blocked += d->ahead.state == AHEAD_BLOCKING && sim.slow != NULL;
    for (driver_on(d); x->state == EPOCHS_RUN; driver_on(d)) {
        if (d->pool.out == 0) {
            x->elapsed_us = x->wake_us;
            driver_wake(d);
        } else {
            finish_slow(&d->pool);
            pool_work(&d->pool);
        }
    }
    return x->state;
}

static void close_job(struct epochs *x)
{
    finish_slow(&x->driver.pool);
    sim.kept += x->driver.ahead.blocks_kept;
    epochs_close(x);
}

static void tell(const struct epoch_report *r)
{
    int rc =
        buffer_printf(&sim.story,
                      "%" PRIu64 " at %" PRId64 ": %" PRIu64 " records, %" PRIu64
                      " failed, %" PRIu64 " late, %" PRIu64 " rows\n",
                      r->epoch, r->time_ms, r->records, r->sum.errors, r->sum.late, r->sum.rows);
    assert_int_equal(rc, 0);
}

static void run_epochs(struct epochs *x)
{
    uint64_t records = 0;
    epochs_open(x);
    while (records < sim.record_count) {
        uint32_t fault = sim.has_faults ? chance_below(&sim.faults, 3 * FAULT_NONE) : FAULT_NONE;
        sim.fault = fault < FAULT_NONE ? (enum fault)fault : FAULT_NONE;
        enum epochs_state state = step(x);
        assert_int_equal(state, fault == FAULT_DISK_FAILS ? EPOCHS_FAILED : EPOCHS_COMMITTED);
        if (state == EPOCHS_COMMITTED) {
            tell(&x->report);
            records += x->report.records;
            sim.late += x->report.sum.late;
        }
        if (fault == FAULT_HOLD) {
            driver_hold_sources(&x->driver);
        } else if (fault == FAULT_DISK_FAILS || fault == FAULT_STOP) {
            close_job(x);
            epochs_open(x);
        }
    }
    assert_int_equal(records, sim.record_count);
    close_job(x);
}

/* @return all that the job has reported and printed. @owns the caller */
static char *run_job(uint64_t seed, bool is_plain)
{
    void *state = NULL;
    epochs_begin_test(&state);
    struct epochs *x = state;
    struct chance chance = {seed};
    struct job_options *o = &x->run->options.job;
    sim.record_count = 0;
    sim.faults.state = chance_next(&chance);
    sim.workers.state = chance_next(&chance);
    buffer_init(&sim.story, TEXT_BYTES_MAX);
    x->is_plain = is_plain;
    x->before_background = before_background;
    o->mode = modes[seed % 2 == 0 ? MODE_ONCE : MODE_LIVE];
    o->mode.clock = seed % 2 == 0 ? MODE_CLOCK_VIRTUAL : MODE_CLOCK_MACHINE;
    assert_int_equal(mkdir(run_path(x->run, "a"), 0700), 0);
    assert_int_equal(mkdir(run_path(x->run, "b"), 0700), 0);
    write_input(x->run, &chance);
    set_times(x->run, 1);
    OWNED char *options =
        text_format("workers = %u, batch_bytes = '%uB', max_error_ratio = 1",
                    1 + chance_below(&chance, 2), 4096 + chance_below(&chance, 2000));
    epochs_plan(x, options, script);
    run_epochs(x);
    char *all = text_format("%.*s%s", (int)sim.story.size, sim.story.data, x->run->out);
    buffer_deinit(&sim.story);
    epochs_end_test(&state);
    return all;
}

static void compare(uint64_t seed)
{
    OWNED char *plain = run_job(seed, true);
    OWNED char *ahead = run_job(seed, false);
    size_t at = 0;
    while (plain[at] != '\0' && plain[at] == ahead[at]) {
        at++;
    }
    if (plain[at] != ahead[at]) {
        at -= at < 100 ? at : 100;
        fail_msg("seed %" PRIu64 ":\n%.300s\nwith filling ahead:\n%.300s", seed, plain + at,
                 ahead + at);
    }
}

static void no_fault_makes_a_difference(void **state)
{
    (void)state;
    sim = (struct simulation){.has_faults = true};
    for (uint64_t seed = 1; seed <= rounds(12); seed++) {
        compare(seed);
    }
    assert_in_range(sim.kept, 20, UINT32_MAX);
    assert_in_range(sim.blocked, 3, UINT32_MAX);
    assert_in_range(sim.late, 20, UINT32_MAX);
}

static void without_faults_every_guess_is_right(void **state)
{
    (void)state;
    sim = (struct simulation){.has_faults = false};
    for (uint64_t seed = 1; seed <= rounds(4); seed++) {
        compare(seed);
    }
    assert_true(sim.kept > 20);
    assert_int_equal(sim.discarded, 0);
}

/* --- single cases --- */

static void work_all(struct epochs *x)
{
    pool_work(&x->driver.pool);
}

/* Each file is a batch. */
static void open_files(struct epochs *x, const char *options, const char *rest, const char *second)
{
    OWNED char *all = text_format("workers = 1, batch_bytes = '4KiB', %s", options);
    OWNED char *text = text_format("local lines = job:text_file_stream('FOLDER/a')\n%s", rest);
    OWNED char *line = text_format("%-4095s\n", "first");
    run_publish(x->run);
    x->before_background = work_all;
    assert_int_equal(mkdir(run_path(x->run, "a"), 0700), 0);
    run_write(x->run, "a/1.txt", line);
    run_write(x->run, "a/2.txt", second);
    epochs_plan(x, all, text);
    epochs_open(x);
}

static const char hangs[] = "lines:map(function(l) while l == 'hang' do end return l:sub(1, 5) end)"
                            ":to_stdout()";

static void a_deadline_ahead_counts_for_the_next_batch(void **state)
{
    struct epochs *x = *state;
    open_files(x, "deadline = '100ms'", hangs, "hang\nlast\n");
    epochs_commit(x);
    assert_int_equal(x->report.sum.errors, 0);
    epochs_commit(x);
    assert_int_equal(x->driver.ahead.blocks_kept, 1);
    assert_int_equal(x->driver.rerun.strikes, 1);
    assert_string_equal(x->run->out, "\"first\"\n\"last\"\n");
}

static void a_worker_that_discarded_work_has_stopped_is_renewed(void **state)
{
    struct epochs *x = *state;
    open_files(x, "deadline = '100ms'", hangs, "hang\nlast\n");
    epochs_commit(x);
    assert_false(driver_discard_ahead(&x->driver));
    epochs_commit(x);
    assert_int_equal(x->driver.ahead.blocks_kept, 0);
    assert_int_equal(x->driver.rerun.strikes, 1);
    assert_string_equal(x->run->out, "\"first\"\n\"last\"\n");
}

/* Even if it keeps its size and its time. */
static void a_file_that_was_rewritten_is_read_again(void **state)
{
    struct epochs *x = *state;
    struct stat before;
    x->run->options.job.mode.is_bounded = false;
    x->run->options.job.mode.clock = MODE_CLOCK_MACHINE;
    open_files(x, "", hangs, "one\ntwo\n");
    epochs_commit(x);
    assert_int_equal(x->driver.ahead.state, AHEAD_FILLING);
    assert_int_equal(stat(run_path(x->run, "a/2.txt"), &before), 0);
    run_write(x->run, "a/2.txt", "six\nten\n");
    struct timespec times[2] = {before.st_atim, before.st_mtim};
    assert_int_equal(utimensat(AT_FDCWD, run_path(x->run, "a/2.txt"), times, 0), 0);
    epochs_commit(x);
    epochs_commit(x); /* after a listing */
    assert_string_equal(x->run->out, "\"first\"\n\"six\"\n\"ten\"\n");
}

/* The disk stalls for a minute, at whose end another source gets a record of that time. */
static void stall(struct epochs *x)
{
    work_all(x);
    if (x->driver.background == DRIVER_BACKGROUND_COMMITTING && x->driver.epoch.number == 1) {
        x->elapsed_us += 60000000;
        OWNED char *line = text_format("%" PRId64 "\n", x->now_ms + x->elapsed_us / 1000);
        run_write(x->run, "b/1.txt", line);
    }
}

static void what_arrives_during_a_long_commit_is_not_ahead_of_the_clock(void **state)
{
    struct epochs *x = *state;
    x->run->options.job.mode.is_bounded = false;
    x->run->options.job.mode.clock = MODE_CLOCK_MACHINE;
    assert_int_equal(mkdir(run_path(x->run, "b"), 0700), 0);
    open_files(x, "max_error_ratio = 1",
               "lines:union(job:text_file_stream('FOLDER/b'))"
               ":map(function(l) return { ts = tonumber(l) or os.time() * 1000 } end)"
               ":event_time('ts', { max_delay = '1s', max_ahead = '10s' })"
               ":key_by('ts'):tumbling('1h'):count():to_stdout()",
               "second\n");
    x->before_background = stall;
    epochs_commit(x);
    assert_int_equal(x->driver.ahead.state, AHEAD_FILLING);
    int64_t first_ms = x->report.time_ms;
    epochs_commit(x);
    assert_int_equal(x->report.records, 2);
    assert_int_equal(x->report.sum.errors, 0);
    assert_in_range(x->report.time_ms, first_ms + 60000, first_ms + 63000);
}

static void dead_letters_ahead_do_not_count_against_a_failed_commit(void **state)
{
    struct epochs *x = *state;
    OWNED char *line = text_format("%-900s\n%-900s\n", "bad", "bad");
    open_files(x, "",
               "lines:map(function(l) assert(l:sub(1, 3) ~= 'bad') return 1 end):to_stdout()",
               line);
    x->driver.commit.rejects.dead_letters.max = 1024;
    store_memory_fail(x->data.store, 1, MILL_ENOSPC);
    epochs_commit(x);
    assert_int_equal(x->elapsed_us, 1000000); /* it has waited for space */
    assert_string_equal(x->run->out, "1\n");
    assert_int_equal(epochs_step(x), EPOCHS_DROPPED);
    assert_non_null(strstr(x->driver.fault.message, "nothing of batch 2 was committed"));
}

static void nothing_is_read_before_a_script_hears_that_its_batch_starts(void **state)
{
    struct epochs *x = *state;
    open_files(x, "", "lines:count():to_stdout() job:on('batch_started', function() end)", "a\n");
    epochs_commit(x);
    assert_int_equal(x->driver.ahead.state, AHEAD_NONE);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, epochs_begin_test, epochs_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_fault_makes_a_difference),
        cmocka_unit_test(without_faults_every_guess_is_right),
        TEST(a_deadline_ahead_counts_for_the_next_batch),
        TEST(a_worker_that_discarded_work_has_stopped_is_renewed),
        TEST(a_file_that_was_rewritten_is_read_again),
        TEST(what_arrives_during_a_long_commit_is_not_ahead_of_the_clock),
        TEST(dead_letters_ahead_do_not_count_against_a_failed_commit),
        TEST(nothing_is_read_before_a_script_hears_that_its_batch_starts),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
