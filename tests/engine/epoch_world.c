#include "epoch_world.h"

#include <string.h>
#include <unistd.h>

#include "job/start/start.h"

/* The clock of a driver is a copy, so it asks here. One test runs at a time. */
static struct epochs *world;

static int64_t now_ms(const struct clock *c)
{
    (void)c;
    return world->now_ms + world->elapsed_us / 1000;
}

static int64_t elapsed_us(const struct clock *c)
{
    (void)c;
    return world->elapsed_us;
}

int epochs_begin_test(void **state)
{
    struct epochs *x = memory_zero(1, sizeof *x);
    void *run = NULL;
    run_begin_test(&run);
    x->run = run;
    x->now_ms = 1000000;
    assert_int_equal(data_folder_open_memory(&x->data, NULL), 0);
    world = x;
    *state = x;
    return 0;
}

int epochs_end_test(void **state)
{
    struct epochs *x = *state;
    void *run = x->run;
    epochs_close(x);
    data_folder_close(&x->data);
    run_end_test(&run);
    memory_free(x);
    return 0;
}

void epochs_plan(struct epochs *x, const char *options, const char *script)
{
    epochs_close(x);
    run_plan(x->run, options, script);
}

/* --- the callbacks --- */

static void run_in_background(void *context)
{
    struct epochs *x = context;
    x->background_runs++;
    if (x->before_background != NULL) {
        x->before_background(x);
    }
    driver_work(&x->driver);
    driver_worked(&x->driver);
}

static void wake_at(void *context, int64_t at_us)
{
    ((struct epochs *)context)->wake_us = at_us;
}

static void save_input(void *context)
{
    (void)context;
}

static bool may_fill_ahead(void *context)
{
    return !((struct epochs *)context)->is_plain;
}

static void on_committed(void *context, const struct epoch_report *report)
{
    struct epochs *x = context;
    struct publisher *p = &x->job.publisher;
    x->state = EPOCHS_COMMITTED;
    x->report = *report;
    x->count++;
    while (x->job.publisher_open && publisher_waiting(p) > 0) {
        if (publisher_step(p, &x->error) != 1) {
            fail_msg("%s", x->error.message);
        }
    }
}

static void on_idle(void *context, enum driver_end why)
{
    ((struct epochs *)context)->state = why == DRIVER_FINISHED ? EPOCHS_FINISHED : EPOCHS_DROPPED;
}

static void on_failed(void *context, const struct error *e)
{
    struct epochs *x = context;
    x->state = EPOCHS_FAILED;
    x->error = *e;
}

/* --- driving --- */

void epochs_open(struct epochs *x)
{
    struct clock clock = {.now_ms = now_ms, .elapsed_us = elapsed_us};
    struct driver_callbacks callbacks = {
        .context = x,
        .run_in_background = run_in_background,
        .wake_at = wake_at,
        .save_input = save_input,
        .may_fill_ahead = may_fill_ahead,
        .committed = on_committed,
        .idle = on_idle,
        .failed = on_failed,
    };
    epochs_close(x);
    x->elapsed_us = 0;
    x->count = 0;
    x->is_open = true;
    struct job_options options = run_job_options(x->run);
    if (options.mode.clock == MODE_CLOCK_VIRTUAL) {
        clock.now_ms = clock_virtual(0).now_ms;
    }
    if (job_open(&x->job, &x->data, &options, &x->error) != 0 ||
        driver_prepare(&x->driver, &x->job, &clock, &callbacks, &x->error) != 0 ||
        driver_take_over(&x->driver, NULL, &x->error) != 0) {
        fail_msg("%s", x->error.message);
    }
}

void epochs_close(struct epochs *x)
{
    if (x->is_open) {
        driver_close(&x->driver);
        job_close(&x->job);
        x->is_open = false;
    }
}

void epochs_forget(struct epochs *x)
{
    epochs_close(x);
    data_folder_close(&x->data);
    assert_int_equal(data_folder_open_memory(&x->data, NULL), 0);
}

/* Nothing can be done now: let the workers work, or time pass. */
static void wait_for_more(struct epochs *x)
{
    if (x->driver.pool.out > 0) {
        pool_work(&x->driver.pool);
        driver_on(&x->driver);
        return;
    }
    if (x->wake_us <= x->elapsed_us) { /* only the answer of a broker can bring it on */
        assert_true(x->driver.epoch.stage == 0 && ++x->broker_waits < 100000);
        usleep(200);
        driver_on(&x->driver);
        return;
    }
    x->elapsed_us = x->wake_us;
    driver_wake(&x->driver);
}

enum epochs_state epochs_step(struct epochs *x)
{
    x->state = EPOCHS_RUN;
    int rc = driver_begin(&x->driver, &x->error);
    if (rc <= 0) {
        x->state = rc == 0 ? EPOCHS_FINISHED : EPOCHS_FAILED;
        return x->state;
    }
    driver_on(&x->driver);
    while (x->state == EPOCHS_RUN) {
        wait_for_more(x);
    }
    return x->state;
}

void epochs_commit(struct epochs *x)
{
    if (epochs_step(x) != EPOCHS_COMMITTED) {
        fail_msg("%d: %s", (int)x->state, x->error.message);
    }
}

const char *epochs_rows(struct epochs *x, uint32_t output)
{
    static char texts[4][1 << 20];
    static int turn;
    char *text = texts[turn++ % 4];
    size_t size = 0;
    struct rows_reader reader;
    struct slice bytes;
    commit_open_rows(&x->driver.commit, output, &reader);
    while (rows_reader_bytes(&reader, &bytes, NULL) == 1) {
        assert_true(size + bytes.size < sizeof texts[0]);
        memcpy(text + size, bytes.data, bytes.size);
        size += bytes.size;
    }
    rows_reader_close(&reader);
    text[size] = '\0';
    return text;
}
