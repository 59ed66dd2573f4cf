/*
 * Sends the rows of a batch to a broker, and decides what becomes of a row that is not taken:
 *
 *     refused                   it is kept in refused/, and the others go on
 *     put off, or no answer     it is sent again after a pause (pace.h)
 *     the connection ends       the same, unless the row is at fault (culprits.h)
 *
 * A row that the broker has confirmed is not sent again: manifest.left has a bit for each such row.
 * A topic whose rows are put off or dropped for some seconds waits for the lane's next round, and
 * the others go on (output/held_keys.h). If nothing moves for another reason, the broker counts as
 * down.
 *
 * The settings, besides those of mqtt.h: qos, retain, client_id, in_flight_max, rate, wait_max_ms,
 * and read_back, the filters of the job's sources at this broker.
 *
 * RabbitMQ and AWS IoT with 3.1.1 put a message off by not acknowledging it. It is sent again after
 * 5 s, and then about each second, so a late acknowledgment makes a duplicate. RabbitMQ rejects a
 * message if any one of its queues is full, and its other queues get a duplicate at each retry.
 * With `retain`, a later message that has overtaken is sent again, so that the newest value stays.
 * In a cluster, all later rows wait, whatever their topic.
 *
 * Owner: one output. @thread its publishing thread
 */
#pragma once

#include "connectors/mqtt/culprits.h"
#include "connectors/mqtt/flight.h"
#include "connectors/mqtt/witnesses.h"
#include "pipeline/output/held_keys.h"
#include "pipeline/output/round.h"

/** All zero at first, but for mqtt_init of the client. */
struct mqtt_sender {
    struct mqtt client;
    struct mqtt_pace pace;
    struct mqtt_culprits culprits;
    struct held_keys full;
    struct remote_rest rest; /* the remote's, unless the job runs in a cluster */
    uint64_t epoch;          /* of the batch that is being sent */
    uint8_t *settled;        /* a bit for each of its rows that is taken or kept; NULL: no batch */
    struct mqtt_witnesses witnesses;
    uint32_t passed;     /* candidates that the next search for a witness passes over */
    int64_t searched_us; /* when the last search has ended */
    unsigned said;       /* a bit for each warning that was given */
};

/** As remote_ops.send. */
int mqtt_sender_send(struct mqtt_sender *s, struct remote *r, const struct publication *p,
                     struct error *e);
void mqtt_sender_deinit(struct mqtt_sender *s);
