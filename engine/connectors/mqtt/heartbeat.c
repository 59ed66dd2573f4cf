#include "connectors/mqtt/heartbeat.h"

#include <poll.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/min_max.h"

#define QUIET_MIN_MS 100
#define QUIET_MAX_MS 10000 /* also without event time, for alerts that go by the clock */
#define STEP_US      250000

void mqtt_heartbeat_switch(struct mqtt_heartbeat *h, bool is_on)
{
    h->is_on = is_on;
    h->is_expecting = h->is_expecting && is_on;
}

void mqtt_heartbeat_heard(struct mqtt_heartbeat *h)
{
    if (h->is_expecting) {
        outage_end(h->outage);
    }
    if (h->is_down) {
        log_info("%s: %s answers again", h->name, h->client->address.shown);
    }
    h->is_expecting = h->is_down = false;
}

static int64_t ping_time_us(const struct mqtt_heartbeat *h, int64_t idle_ms)
{
    int64_t ms = idle_ms == 0 ? QUIET_MAX_MS : min_i64(idle_ms / 2, QUIET_MAX_MS);
    int64_t quiet_us = h->client->wire.heard_us + (ms < QUIET_MIN_MS ? QUIET_MIN_MS : ms) * 1000;
    return min_i64(mqtt_ping_time_us(h->client), h->is_on ? quiet_us : INT64_MAX);
}

static void report_outage(struct mqtt_heartbeat *h)
{
    if (!h->is_down && outage_read(h->outage, &(struct outage){0})) {
        const char *why = "the broker does not answer a ping";
        outage_note(h->outage, "%s: %s", h->client->address.shown, why);
        log_warn("%s: %s: %s; the job waits for it", h->name, h->client->address.shown, why);
        h->is_down = true;
    }
}

/* The seconds after which an outage begins count from when the answer is due. So a link that is
 * always slow has no outage at each ping. */
static int await_answer(struct mqtt_heartbeat *h, struct error *e)
{
    struct mqtt *c = h->client;
    int64_t since_us = clock_elapsed_us();
    int64_t end_us = c->pinged_us + c->wire.timeout.timeout_ms * 1000;
    if (!h->is_expecting) {
        outage_end(h->outage); /* after outage_end_soon, outage_expect would do nothing */
    }
    h->is_expecting = true;
    int rc = 0;
    for (int64_t now_us = since_us; rc == 0 && now_us < end_us; now_us = clock_elapsed_us()) {
        if (now_us <= since_us + h->delay_us) {
            outage_expect(h->outage);
        }
        report_outage(h);
        rc = mqtt_wire_wait(&c->wire, POLLIN, min_i64(now_us + STEP_US, end_us), e);
    }
    rc = rc == 0 ? mqtt_wire_expect(&c->wire, POLLIN, c->pinged_us, e) : rc;
    h->delay_us = clock_elapsed_us() - since_us;
    return rc == 1 ? 0 : rc;
}

int mqtt_heartbeat_wait(struct mqtt_heartbeat *h, int64_t idle_ms, int64_t until_us,
                        struct error *e)
{
    struct mqtt *c = h->client;
    if (h->is_expecting) {
        outage_expect(h->outage); /* a part of a packet has come */
    }
    int rc = mqtt_keep_alive(c, e);
    int64_t ping_us = mqtt_is_pinged(c) ? 0 : ping_time_us(h, idle_ms);
    rc = rc == 0 ? mqtt_wire_wait(&c->wire, POLLIN, min_i64(ping_us, until_us), e) : rc;
    if (rc != 0 || clock_elapsed_us() < ping_us) {
        return rc == 1 ? 0 : rc;
    }
    rc = mqtt_is_pinged(c) ? 0 : mqtt_ping(c, e);
    if (rc != 0) {
        return rc;
    }
    return h->is_on ? await_answer(h, e) : mqtt_wire_expect(&c->wire, POLLIN, c->pinged_us, e);
}
