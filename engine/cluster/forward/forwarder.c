#include "cluster/forward/forwarder.h"

#include "base/clock.h"
#include "base/failpoint.h"
#include "base/lock.h"
#include "base/thread.h"

#define HANG_MS 30000

/* A spec that owns its route and its predecessor. */
struct order {
    struct delivery_spec spec;
    char *predecessor;
};

struct forwarder {
    pthread_t thread;
    atomic_bool is_interrupted;
    struct figures figures;

    pthread_mutex_t lock; /* protects the rest */
    pthread_cond_t changed;
    struct order *next; /* NULL: the thread has taken the order */
    bool overrides[OVERRIDE_COUNT];
    struct delivery_status status;
    int64_t busy_since_us; /* 0: the thread waits for work */
    bool has_news;
    bool must_finish;
    bool must_end;
};

/* Used only by the thread. */
struct work {
    struct order *order;
    struct delivery *delivery;
    struct delivery_status status;
    bool must_finish;
};

static void destroy_order(struct order *o)
{
    if (o != NULL) {
        route_destroy(o->spec.destination.route);
        memory_free(o->predecessor);
        memory_free(o);
    }
}

static void announce(struct forwarder *c)
{
    c->has_news = true;
    pthread_cond_broadcast(&c->changed);
}

static void ring(void *context)
{
    struct forwarder *c = context;
    LOCKED(&c->lock);
    announce(c);
}

/* @return false: until_us has passed */
static bool wait_until(struct forwarder *c, int64_t until_us)
{
    if (until_us == INT64_MAX) {
        return pthread_cond_wait(&c->changed, &c->lock) == 0;
    }
    struct timespec until = {until_us / 1000000, until_us % 1000000 * 1000};
    return clock_elapsed_us() < until_us &&
           pthread_cond_timedwait(&c->changed, &c->lock, &until) == 0;
}

/* --- the thread --- */

/* Publish the status, and wait for work. @param next  out: a new order, or NULL
 * @return false: the thread must end */
static bool await_work(struct forwarder *c, struct work *w, int64_t due_us, struct order **next)
{
    LOCKED(&c->lock);
    c->busy_since_us = 0;
    c->status = w->status;
    c->status.is_done = w->status.is_done && c->next == NULL;
    pthread_cond_broadcast(&c->changed);
    while (!c->has_news && wait_until(c, due_us)) {
    }
    if (c->must_end) {
        return false;
    }
    for (enum override_kind kind = 0; kind < OVERRIDE_COUNT; kind++) {
        w->status.overrides[kind] = w->status.overrides[kind] || c->overrides[kind];
        c->overrides[kind] = false;
    }
    w->must_finish = c->must_finish;
    *next = c->next;
    c->next = NULL;
    c->busy_since_us = clock_elapsed_us();
    c->has_news = false;
    c->is_interrupted = false;
    return true;
}

static void end_delivery(struct work *w)
{
    delivery_destroy(w->delivery);
    destroy_order(w->order);
    w->delivery = NULL;
    w->order = NULL;
}

static int64_t step(struct work *w)
{
    if (w->must_finish || w->order->spec.is_removed) {
        delivery_finish(w->delivery);
    }
    int64_t due_us = delivery_step(w->delivery);
    if (w->status.is_done) {
        end_delivery(w);
    }
    return due_us;
}

static void *run(void *context)
{
    struct forwarder *c = context;
    struct work w = {0};
    struct order *next = NULL;
    int64_t due_us = INT64_MAX;
    while (await_work(c, &w, due_us, &next)) {
        if (next != NULL) {
            end_delivery(&w);
            next->spec.status = &w.status;
            w.order = next;
            w.delivery = delivery_create(&next->spec);
        }
        due_us = w.order != NULL ? step(&w) : INT64_MAX;
    }
    end_delivery(&w);
    return NULL;
}

/* --- the caller's side --- */

struct forwarder *forwarder_create(void)
{
    struct forwarder *c = memory_zero(1, sizeof *c);
    pthread_mutex_init(&c->lock, NULL);
    condition_init(&c->changed);
    thread_start(&c->thread, run, c);
    return c;
}

void forwarder_destroy(struct forwarder *c)
{
    pthread_mutex_lock(&c->lock);
    c->must_end = true;
    c->is_interrupted = true;
    announce(c);
    pthread_mutex_unlock(&c->lock);
    pthread_join(c->thread, NULL);
    destroy_order(c->next);
    pthread_cond_destroy(&c->changed);
    pthread_mutex_destroy(&c->lock);
    memory_free(c);
}

void forwarder_assign(struct forwarder *c, const struct delivery_spec *spec, const bool *overrides)
{
    struct order *o = memory_alloc(sizeof *o);
    struct destination_spec *to = &o->spec.destination;
    o->spec = *spec;
    o->spec.ring = ring;
    o->spec.context = c;
    o->predecessor = memory_copy(to->predecessor.data, to->predecessor.size);
    to->predecessor.data = o->predecessor;
    to->route = route_copy(to->share, to->route);
    to->is_stopped = &c->is_interrupted;
    to->figures = &c->figures;

    LOCKED(&c->lock);
    for (enum override_kind kind = 0; overrides != NULL && kind < OVERRIDE_COUNT; kind++) {
        c->overrides[kind] = c->overrides[kind] || overrides[kind];
    }
    destroy_order(c->next);
    c->next = o;
    c->status.is_done = false;
    c->is_interrupted = true;
    announce(c);
}

void forwarder_finish(struct forwarder *c)
{
    LOCKED(&c->lock);
    c->must_finish = true;
    announce(c);
}

bool forwarder_wait(struct forwarder *c, int64_t until_us)
{
    LOCKED(&c->lock);
    while (!c->status.is_done && c->status.down_since_us == 0) {
        if (!wait_until(c, until_us)) {
            return false;
        }
    }
    return true;
}

const struct figures *forwarder_figures(const struct forwarder *c)
{
    return &c->figures;
}

/* A step that sends may rightly take long, so it does not count as hanging; the age of its rows
 * shows the delay. */
void forwarder_status(struct forwarder *c, struct delivery_status *status)
{
    LOCKED(&c->lock);
    *status = c->status;
    int64_t busy_ms = c->busy_since_us != 0 ? (clock_elapsed_us() - c->busy_since_us) / 1000 : 0;
    if (status->down_since_us == 0 && status->waiting.messages == 0 &&
        busy_ms > (int64_t)failpoint_limit("TIDEMILL_TEST_FORWARDER_HANG_MS", HANG_MS)) {
        status->hangs = true;
        status->down_since_us = c->busy_since_us;
        error_set(&status->failure, MILL_EDOWN,
                  "the target or the brokers have not answered for %d s", (int)(busy_ms / 1000));
    }
}
