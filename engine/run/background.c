#include "run/background.h"

#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>

#include "base/check.h"
#include "base/memory.h"
#include "base/thread.h"

struct background {
    uv_work_t request;
    background_fn work;
    background_fn done;
    void *context;
};

static void on_work(uv_work_t *request)
{
    const struct background *b = request->data;
    b->work(b->context);
}

static void on_done(uv_work_t *request, int status)
{
    OWNED struct background *b = request->data;
    check(status == 0); /* nothing is cancelled */
    if (b->done != NULL) {
        b->done(b->context);
    }
}

static _Thread_local bool is_starting_pool;

/* The abort of another thread goes on when this returns. */
static void on_abort(int signal)
{
    (void)signal;
    if (is_starting_pool) {
        thread_end_process(EAGAIN);
    }
}

/* libuv starts its pool for the first work, and aborts without a word if it gets no thread. */
static int queue_first(uv_loop_t *loop, uv_work_t *request)
{
    struct sigaction before;
    sigaction(SIGABRT, &(struct sigaction){.sa_handler = on_abort}, &before);
    is_starting_pool = true;
    int rc = uv_queue_work(loop, request, on_work, on_done);
    is_starting_pool = false;
    sigaction(SIGABRT, &before, NULL);
    return rc;
}

void background_run(uv_loop_t *loop, background_fn work, background_fn done, void *context)
{
    struct background *b = memory_alloc(sizeof *b);
    *b = (struct background){.request.data = b, .work = work, .done = done, .context = context};
    static atomic_flag has_pool = ATOMIC_FLAG_INIT;
    int rc = atomic_flag_test_and_set(&has_pool)
                 ? uv_queue_work(loop, &b->request, on_work, on_done)
                 : queue_first(loop, &b->request);
    check(rc == 0);
}
