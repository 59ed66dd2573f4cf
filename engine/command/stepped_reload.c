#include "command/stepped_reload.h"

#include "base/log.h"
#include "change/reload/reload.h"

static void log_change(void *context, const char *text)
{
    (void)context;
    log_text(text[0] == '!' ? LOG_WARN : LOG_INFO, text);
}

static void keep_refusal(void *context, uint64_t epoch, const struct error *e)
{
    (void)epoch;
    if (e != NULL) {
        ((struct stepped_reload *)context)->refusal = *e;
    }
}

/* The job keeps no past, so no reload plans a rebuild. */
int stepped_reload_begin(struct stepped_reload *x, struct runner *r, struct slice request)
{
    if (r->now->job.changes.has_graph || r->reloads != NULL || runner_is_ending(r)) {
        return error_set(&x->refusal, MILL_EINVAL, "a reload must follow a batch");
    }
    error_clear(&x->refusal);
    struct reload_watcher watcher = {.context = x, .says = log_change, .ended = keep_refusal};
    reload_begin(r, request, &watcher);
    while (r->reloads != NULL && r->handover.next == NULL) {
        uv_run(&r->loop.uv, UV_RUN_ONCE);
    }
    return x->refusal.code;
}

int stepped_reload_step(struct stepped_reload *x, struct runner *r, struct error *e)
{
    uint64_t before = r->now->driver.last.number;
    error_clear(&x->refusal);
    int rc = runner_step(r, e);
    bool went_back = rc == 0 && x->refusal.code != 0 && r->now->driver.last.number == before;
    return went_back ? runner_step(r, e) : rc;
}
