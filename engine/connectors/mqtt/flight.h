/*
 * A flight: messages that go to a broker together, and the broker's answer to each.
 *
 * Owner: the publishing thread of an output.
 */
#pragma once

#include "connectors/mqtt/mqtt.h"
#include "connectors/mqtt/pace.h"

enum mqtt_outcome {
    MQTT_UNANSWERED,
    MQTT_TAKEN,
    MQTT_PUT_OFF, /**< a queue is full, or a quota is used up */
    MQTT_REFUSED,
};

/** How a flight has ended. After all but the first, the connection is closed. */
enum mqtt_ending {
    MQTT_ANSWERED,
    MQTT_DROPPED,   /**< the broker answers a ping, but not all messages */
    MQTT_THROTTLED, /**< it has ended the connection for a limit */
    MQTT_HUNG_UP,   /**< it has ended the connection, perhaps for a message */
};

/** The packet id of a message is its index plus one. */
struct mqtt_flight {
    uint8_t qos;
    bool is_retained;
    uint32_t count;
    enum mqtt_ending ending;
    uint8_t reason; /**< of the broker's DISCONNECT; 0: there was none */
    struct mqtt_flight_item {
        struct slice topic; /**< borrowed, as is the payload */
        struct slice payload;
        uint64_t row; /**< the owner's */
        enum mqtt_outcome outcome;
        uint8_t reason;
        uint8_t expected; /* the type of the next answer; 0: no answer is due */
    } items[MQTT_FLIGHT_ROWS_MAX];
};

/** Send the messages, and wait for the answers. Outcomes hold after an error too.
 *  @param drop_timeout_us  see mqtt_pace_timeout_us
 *  @return 0, and `e` describes an ending that has closed the connection; or as in mqtt.h */
int mqtt_flight_send(struct mqtt_flight *f, struct mqtt *c, int64_t drop_timeout_us,
                     struct error *e);
