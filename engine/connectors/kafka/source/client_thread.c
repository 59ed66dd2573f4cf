#include "connectors/kafka/source/client_thread.h"

#include <time.h>

#include "base/lock.h"
#include "base/thread.h"

int client_thread_open(struct client_thread *t, const struct kafka_client_spec *spec,
                       struct error *e)
{
    *t = (struct client_thread){.label = spec->label};
    condition_init(&t->changed);
    pthread_mutex_init(&t->lock, NULL);
    int rc = kafka_client_open(&t->client, spec, e);
    t->handle = rc == 0 ? kafka_client_handle(t->client) : NULL;
    return rc;
}

void client_thread_start(struct client_thread *t, void *(*run)(void *context), void *context)
{
    t->is_started = true;
    thread_start(&t->thread, run, context);
}

void client_thread_stop(struct client_thread *t)
{
    pthread_mutex_lock(&t->lock);
    t->must_stop = true;
    pthread_cond_signal(&t->changed);
    pthread_mutex_unlock(&t->lock);
    if (t->is_started) {
        pthread_join(t->thread, NULL);
    }
}

void client_thread_close(struct client_thread *t)
{
    kafka_client_close(t->client);
    pthread_cond_destroy(&t->changed);
    pthread_mutex_destroy(&t->lock);
}

void client_thread_set_wakeup(struct client_thread *t, struct source_wakeup wakeup)
{
    LOCKED(&t->lock);
    t->wakeup = wakeup;
}

int client_thread_check(struct client_thread *t, struct error *e)
{
    LOCKED(&t->lock);
    return t->failure.code == 0 ? 0 : error_set(e, t->failure.code, "%s", t->failure.message);
}

bool client_thread_goes_on(struct client_thread *t)
{
    struct error e;
    (void)kafka.poll(t->handle, 0);
    if (kafka_client_check(t->client, &e) != 0) {
        client_thread_fail(t, &e);
    }
    LOCKED(&t->lock);
    return !t->must_stop && t->failure.code == 0;
}

void client_thread_fail(struct client_thread *t, const struct error *e)
{
    LOCKED(&t->lock);
    if (t->failure.code == 0) {
        t->failure = *e;
    }
    client_thread_ring(t);
}

void client_thread_ring(const struct client_thread *t)
{
    source_wakeup_ring(t->wakeup);
}

void client_thread_wait(struct client_thread *t, int64_t until_us)
{
    struct timespec until = {until_us / 1000000, until_us % 1000000 * 1000};
    if (!t->must_stop) {
        (void)pthread_cond_timedwait(&t->changed, &t->lock, &until);
    }
}
