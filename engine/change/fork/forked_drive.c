#include "change/fork/forked_drive.h"

static void notify(void *context)
{
    struct forked *f = context;
    sem_post(&f->wake);
}

/* forked_drive needs no callback: it reads the driver's state. */
static void do_nothing(void *context)
{
    (void)context;
}

static void on_failed(void *context, const struct error *e)
{
    struct forked *f = context;
    f->error = *e;
    f->is_over = true;
}

/* Fail the batch. No clock cuts a recorded epoch, so the driver can only be waiting for space. */
static void wake_at(void *context, int64_t at_us)
{
    struct error e;
    (void)at_us;
    error_set(
        &e, MILL_ENOSPC,
        "the disk has no room for the temporary files of a fork, which runs past batches again");
    on_failed(context, &e);
}

static void on_committed(void *context, const struct epoch_report *report)
{
    struct forked *f = context;
    (void)report;
    f->is_over = true;
}

static void on_idle(void *context, enum driver_end why)
{
    struct forked *f = context;
    struct error e = f->now->driver.fault;
    (void)why;
    if (e.code == 0) {
        error_set(&e, MILL_EDOWN, "a server that the script queries cannot be reached");
    }
    on_failed(f, &e);
}

struct driver_callbacks forked_callbacks(struct forked *f)
{
    return (struct driver_callbacks){
        .context = f,
        .run_in_background = do_nothing,
        .wake_at = wake_at,
        .notify = notify,
        .save_input = do_nothing,
        .committed = on_committed,
        .idle = on_idle,
        .failed = on_failed,
    };
}

int forked_drive(struct forked *f, struct error *e)
{
    struct driver *d = &f->now->driver;
    f->is_over = false;
    int rc = driver_begin(d, e);
    if (rc < 0) {
        return rc;
    }
    for (driver_on(d); !f->is_over; driver_on(d)) {
        if (driver_is_in_background(d)) {
            driver_work(d);
            driver_worked(d);
        } else {
            (void)sem_wait(&f->wake);
            while (sem_trywait(&f->wake) == 0) {
            }
        }
    }
    *e = f->error;
    return e->code;
}
