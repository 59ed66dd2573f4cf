#include "runtime/run/handover.h"

#include "base/failpoint.h"
#include "runtime/run/background.h"
#include "runtime/run/rejects_print.h"

/* A script's Lua states may be large, and epochs should not wait while they are freed. */
static void destroy_in_background(struct handover *h, struct script_run *s)
{
    background_run(h->publishing->loop, script_run_destroy, NULL, s);
}

static void tell(struct handover *h, const struct error *e)
{
    handover_fn ended = h->ended;
    h->ended = NULL;
    if (ended != NULL) {
        ended(h->context, e);
    }
}

int handover_offer(struct handover *h, struct script_run *next, handover_fn ended, void *context,
                   struct error *e)
{
    if (h->next != NULL || h->before != NULL) {
        return error_set(e, MILL_EREFUSED, "another script is about to take over; try again");
    }
    h->next = next;
    h->ended = ended;
    h->context = context;
    error_clear(&h->error);
    return 0;
}

/* --- taking over --- */

/* Also prints the script's warnings, while it still has the sources whose places they name. */
int handover_write_marks(struct handover *h, struct error *e)
{
    rejects_print_rest(&(*h->now)->driver.commit.rejects);
    rejects_forget(&(*h->now)->driver.commit.rejects);
    return job_captures(&(*h->now)->job) ? 0 : publishing_sync(h->publishing, e);
}

static int follow(struct handover *h, struct error *e)
{
    const struct job *job = &(*h->now)->job;
    publishing_follow(h->publishing, &(*h->now)->job, h->before != NULL);
    if (job_captures(job)) { /* it has no receivers */
        return 0;
    }
    return receivers_follow(h->receivers, job->graph, job->sources, h->before != NULL, e);
}

/* The previous script goes on, and the new one is closed. */
static int go_back(struct handover *h, struct error *e)
{
    struct script_run *failed = *h->now;
    int rc = script_run_resume(h->before, failed, e);
    *h->now = h->before;
    h->before = NULL;
    struct error other; /* receivers must leave the new script's sources in any case */
    int followed = follow(h, rc == 0 ? e : &other);
    rc = rc == 0 ? followed : rc;
    tell(h, &h->error);
    destroy_in_background(h, failed);
    return rc;
}

static void refuse(struct handover *h)
{
    struct script_run *next = h->next;
    h->next = NULL;
    tell(h, &h->error);
    destroy_in_background(h, next);
}

int handover_begin(struct handover *h, struct error *e)
{
    int rc = handover_write_marks(h, &h->error);
    if (rc != 0) {
        refuse(h);
        return 0;
    }
    (void)FAILPOINT(handover_after_marks);
    h->before = *h->now;
    *h->now = h->next;
    h->next = NULL;
    rc = script_run_take_over(*h->now, h->before, &h->error);
    rc = rc == 0 ? follow(h, &h->error) : rc;
    if (rc != 0) {
        return go_back(h, e);
    }
    (void)FAILPOINT(handover_after_open);
    error_clear(&h->error); /* a lookup that found nothing may have set it */
    return 0;
}

void handover_end(struct handover *h)
{
    struct script_run *before = h->before;
    (void)FAILPOINT(handover_before_close);
    struct error e;
    h->before = NULL;
    (void)follow(h, &e); /* no receiver begins any more */
    script_run_note(*h->now, false);
    destroy_in_background(h, before);
    tell(h, NULL);
}

/* --- going back --- */

void handover_fail(struct handover *h, const struct error *e)
{
    if (h->error.code == 0) {
        h->error = *e;
    }
}

int handover_go_back(struct handover *h, struct error *e)
{
    struct driver *failed = &(*h->now)->driver;
    if (driver_is_in_background(failed) || pool_stop(&failed->pool)) {
        return 0;
    }
    int rc = go_back(h, e);
    return rc == 0 ? 1 : rc;
}

void handover_close(struct handover *h, const struct error *e)
{
    tell(h, e); /* first: closing the script also frees the callback's context */
    script_run_destroy(h->next);
    script_run_destroy(h->before);
    h->next = NULL;
    h->before = NULL;
}
