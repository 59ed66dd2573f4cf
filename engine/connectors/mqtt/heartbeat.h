/*
 * Tells a quiet broker from a network that has gone silent, before the clock closes windows. A
 * source pings when it has heard nothing for a while, and event time waits until a packet comes:
 *
 *     quiet ─► ping, outage_expect ─► a packet is stored ─► outage_end
 *
 * The ping goes out after 10 s of silence, or half of `idle` if that is shorter. The source counts
 * as down if the answer takes 5 s longer than the previous one, and reconnects after `timeout`.
 *
 * Owner: the thread of a source.
 */
#pragma once

#include "connectors/mqtt/mqtt.h"
#include "pipeline/source/outage.h"

/** For each connection, zero it and set the first three fields. */
struct mqtt_heartbeat {
    const char *name; /**< of the source, for messages */
    struct mqtt *client;
    struct outage *outage;
    bool is_on;        /* the source is subscribed. Else the outage has another cause */
    bool is_expecting; /* outage_expect was called for a ping */
    bool is_down;      /* the log says that the answer is overdue */
    int64_t delay_us;  /* how long the last ping has waited for an answer */
};

/** Begin or cease to use the outage. While it is off, pings only keep the connection alive. */
void mqtt_heartbeat_switch(struct mqtt_heartbeat *h, bool is_on);
/** After mqtt_next gave 0: wait for bytes or for a time, while the broker answers pings.
 *  @param idle_ms  see source_options. @return as in mqtt.h */
int mqtt_heartbeat_wait(struct mqtt_heartbeat *h, int64_t idle_ms, int64_t until_us,
                        struct error *e);
/** A whole packet has come. */
void mqtt_heartbeat_heard(struct mqtt_heartbeat *h);
