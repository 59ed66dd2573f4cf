#include "source/kafka/converter.h"

#include "base/clock.h"
#include "base/lock.h"
#include "base/log.h"
#include "source/kafka/positions.h"

#define PAUSE_US_MIN 100000
#define PAUSE_US_MAX 5000000

int converter_open(struct converter *c, struct client_thread *thread, const struct settings *s,
                   struct error *e)
{
    *c = (struct converter){.thread = thread};
    return confluent_reader_open(&c->reader, s, &thread->must_stop, e);
}

void converter_close(struct converter *c)
{
    confluent_reader_close(c->reader);
}

/* @return false: the thread is to end */
static bool rest(struct client_thread *t, int64_t pause_us)
{
    LOCKED(&t->lock);
    client_thread_wait(t, clock_elapsed_us() + pause_us);
    return !t->must_stop;
}

static int wait_for_registry(struct converter *c, struct message *message, struct error *e)
{
    log_warn("%s: %s; waiting for the registry", c->thread->label, e->message);
    int rc = MILL_EDOWN;
    for (int64_t pause_us = PAUSE_US_MIN; rc == MILL_EDOWN;) {
        rc = rest(c->thread, pause_us) ? confluent_read(c->reader, message, e) : MILL_ESTOPPED;
        pause_us = 2 * pause_us < PAUSE_US_MAX ? 2 * pause_us : PAUSE_US_MAX;
    }
    if (rc == 0) {
        log_info("%s: the registry answers again", c->thread->label);
    }
    return rc;
}

bool converter_run(struct converter *c, struct message *message)
{
    const struct message raw = *message;
    struct error e;
    int rc = c->has_ended ? MILL_ESTOPPED : confluent_read(c->reader, message, &e);
    rc = rc == MILL_EDOWN ? wait_for_registry(c, message, &e) : rc;
    if (rc != 0 && rc != MILL_ESTOPPED) {
        error_prefix(&e, "%s: ", c->thread->label);
        client_thread_fail(c->thread, &e);
    }
    if (message->value.data != raw.value.data) {
        message->raw_hash = position_after(&raw).mark_hash; /* a script may change its format */
    }
    c->has_ended = rc != 0;
    return rc == 0;
}
