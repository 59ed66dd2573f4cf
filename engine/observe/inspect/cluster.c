#include "observe/inspect/cluster.h"

#include "cluster/cluster_status.h"
#include "pipeline/data/pack.h"
#include "runtime/run/background.h"

#define INSPECTIONS_MAX 2 /* at a time; commits need threads of the pool, too */

struct inspection {
    struct runner *runner;
    void (*done)(void *context, const struct buffer *answer, const struct error *e);
    void *context;
    struct cluster_status cluster_status;
    int rc;
    struct error error;
};

static void on_work(void *context)
{
    struct inspection *x = context;
    x->rc = cluster_status_take(&x->cluster_status, &x->error);
}

static void on_taken(void *context)
{
    struct inspection *x = context;
    OWNED_BUFFER answer = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    x->runner->cluster_status_count--;
    if (x->rc == 0) {
        cluster_status_pack(&x->cluster_status, &answer);
    }
    if (x->runner->ending.end == RUNNER_RUNS) {
        x->done(x->context, &answer, x->rc == 0 ? NULL : &x->error);
    }
    cluster_status_deinit(&x->cluster_status);
    memory_free(x);
}

void inspect_cluster_begin(struct runner *r,
                           void (*done)(void *context, const struct buffer *answer,
                                        const struct error *e),
                           void *context)
{
    OWNED_BUFFER alone = {.max = KIB};
    struct error e;
    if (r->cluster == NULL) {
        pack_boolean(&alone, false);
        done(context, &alone, NULL);
    } else if (r->cluster_status_count >= INSPECTIONS_MAX || r->data.store == NULL) {
        error_set(&e, MILL_EREFUSED, "the instance is busy; try again");
        done(context, NULL, &e);
    } else {
        struct inspection *x = memory_alloc(sizeof *x);
        *x = (struct inspection){.runner = r, .done = done, .context = context};
        cluster_status_init(&x->cluster_status, &r->now->job);
        r->cluster_status_count++;
        background_run(&r->loop.uv, on_work, on_taken, x);
    }
}
