#include "connectors/mqtt/flight.h"

#include <poll.h>

#include "base/check.h"
#include "base/clock.h"

/* @return how many messages await an answer */
static uint32_t write_messages(struct mqtt_flight *f, struct mqtt *c)
{
    static const uint8_t answers[] = {MQTT_PINGRESP, MQTT_PUBACK, MQTT_PUBREC};
    uint32_t awaited = 0;
    for (uint32_t i = 0; i < f->count; i++) {
        struct mqtt_flight_item *item = &f->items[i];
        struct mqtt_packet p = {.id = (uint16_t)(i + 1),
                                .qos = f->qos,
                                .is_retained = f->is_retained,
                                .topic = item->topic,
                                .payload = item->payload};
        size_t before = c->out.size;
        mqtt_write_publish(&c->out, c->version, &p);
        bool fits = c->out.size - before <= c->terms.packet_max;
        c->out.size = fits ? c->out.size : before;
        item->expected = fits ? answers[f->qos] : 0;
        item->outcome = fits ? MQTT_UNANSWERED : MQTT_REFUSED;
        item->reason = fits ? 0 : MQTT_TOO_LARGE;
        awaited += fits;
    }
    return awaited;
}

/* With these reasons the message is valid: section 3.4.2.1 of MQTT 5. */
static enum mqtt_outcome outcome_of(uint8_t reason)
{
    bool may_pass =
        reason == MQTT_FAILED || reason == MQTT_NOT_ACCEPTED || reason == MQTT_OVER_QUOTA;
    return reason < MQTT_FAILED ? MQTT_TAKEN : may_pass ? MQTT_PUT_OFF : MQTT_REFUSED;
}

static int take_answer(struct mqtt_flight *f, struct mqtt *c, const struct mqtt_packet *p,
                       uint32_t *awaited, struct error *e)
{
    if (p->id == 0 || p->id > f->count || f->items[p->id - 1].expected != p->type) {
        return error_set(e, MILL_EDOWN, "the broker has answered a message that was not sent");
    }
    struct mqtt_flight_item *item = &f->items[p->id - 1];
    if (p->type == MQTT_PUBREC && p->reason < MQTT_FAILED) {
        item->expected = MQTT_PUBCOMP;
        mqtt_write_ack(&c->out, MQTT_PUBREL, p->id);
        return mqtt_flush(c, e);
    }
    item->expected = 0;
    item->reason = p->reason;
    item->outcome = outcome_of(p->reason);
    --*awaited;
    return 0;
}

/* With QoS 0, the answer to a ping shows that the broker has read the messages. */
static void take_pong(struct mqtt_flight *f, uint32_t *awaited)
{
    for (uint32_t i = 0; i < f->count; i++) {
        if (f->items[i].expected == MQTT_PINGRESP) {
            f->items[i].outcome = MQTT_TAKEN;
            --*awaited;
        }
    }
}

/* In 3.1.1 a broker has no way to put a message off, so RabbitMQ and AWS IoT give no answer. A ping
 * tells that from a broker or a network that stalls.
 * @param is_pinged  in and out. @return 0; 1: the timeout is over; or an error */
static int await_in_3_1_1(struct mqtt *c, struct mqtt_packet *p, int64_t drop_timeout_us,
                          bool *is_pinged, struct error *e)
{
    int64_t since_us = clock_elapsed_us();
    bool has_pong = false;
    for (int rc = 0; rc >= 0;) {
        rc = mqtt_next(c, p, e);
        if (rc == 1 && p->type != MQTT_PINGRESP) {
            return 0;
        }
        if (rc == 1) {
            has_pong = *is_pinged; /* else an earlier flight has asked for it */
            *is_pinged = false;
            since_us = clock_elapsed_us();
        } else if (rc == 0 && *is_pinged) {
            rc = mqtt_wire_expect(&c->wire, POLLIN, since_us, e);
        } else if (rc == 0 && (rc = mqtt_wire_wait(&c->wire, POLLIN, since_us + drop_timeout_us / 2,
                                                   e)) == 0) {
            if (has_pong) {
                return 1;
            }
            mqtt_write_empty(&c->out, MQTT_PINGREQ);
            *is_pinged = true;
            rc = mqtt_flush(c, e);
        }
    }
    return e->code;
}

static int take_answers(struct mqtt_flight *f, struct mqtt *c, uint32_t awaited,
                        int64_t drop_timeout_us, struct error *e)
{
    int64_t timeout_us = c->wire.timeout.timeout_ms * 1000;
    bool may_drop = c->version == MQTT_3_1_1 && f->qos > 0;
    bool is_pinged = false;
    int rc = 0;
    while (rc == 0 && awaited > 0) {
        struct mqtt_packet p = {0};
        rc = may_drop ? await_in_3_1_1(c, &p,
                                       drop_timeout_us < timeout_us ? drop_timeout_us : timeout_us,
                                       &is_pinged, e)
                      : mqtt_await(c, &p, e);
        f->reason = p.type == MQTT_DISCONNECT ? p.reason : 0;
        f->ending = rc == 1 ? MQTT_DROPPED : p.type == MQTT_DISCONNECT ? MQTT_HUNG_UP : f->ending;
        if (rc == 0 && p.type == MQTT_PINGRESP) {
            take_pong(f, &awaited);
        } else if (rc == 0) {
            rc = take_answer(f, c, &p, &awaited, e);
        }
    }
    return rc;
}

/* A DISCONNECT names no message, so it blames one only if that was alone in its flight. */
static int judge_disconnect(struct mqtt_flight *f)
{
    uint8_t r = f->reason;
    if (r == MQTT_BAD_TOPIC || r == MQTT_TOO_LARGE || r == MQTT_BAD_PAYLOAD) {
        f->items[0].outcome = f->count == 1 ? MQTT_REFUSED : f->items[0].outcome;
        f->items[0].reason = f->count == 1 ? r : f->items[0].reason;
    } else if (r == MQTT_BUSY || r == MQTT_TOO_MANY || r == MQTT_TOO_FAST || r == MQTT_OVER_QUOTA) {
        f->ending = MQTT_THROTTLED;
    } else if (r > MQTT_NOT_ACCEPTED && r != MQTT_NOT_AUTHORIZED) {
        return MILL_EDOWN;
    }
    return 0;
}

int mqtt_flight_send(struct mqtt_flight *f, struct mqtt *c, int64_t drop_timeout_us,
                     struct error *e)
{
    check(f->count > 0 && f->count <= MQTT_FLIGHT_ROWS_MAX);
    f->ending = MQTT_ANSWERED;
    f->reason = 0;
    uint32_t awaited = write_messages(f, c);
    if (f->qos == 0 && awaited > 0) {
        mqtt_write_empty(&c->out, MQTT_PINGREQ);
    }
    int rc = mqtt_flush(c, e);
    if (rc == 0 || c->wire.is_hung_up) { /* answers may have come before the end */
        rc = take_answers(f, c, awaited, drop_timeout_us, e);
    }
    if (f->ending == MQTT_DROPPED) {
        error_set(e, MILL_EDOWN,
                  "the broker does not acknowledge messages, perhaps because of a full queue or a "
                  "rate limit");
        rc = 0;
    } else if (f->ending == MQTT_HUNG_UP) {
        rc = judge_disconnect(f);
    } else if (rc == MILL_EDOWN && c->wire.is_hung_up) {
        error_set(e, rc,
                  "the broker has closed the connection: it has stopped, does not allow "
                  "the size or topic of a message, or another client has the same id");
        f->ending = MQTT_HUNG_UP;
        rc = 0;
    }
    if (rc != 0 || f->ending != MQTT_ANSWERED) {
        (void)mqtt_blame(c, e->code, e);
        mqtt_close(c);
    }
    return rc;
}
