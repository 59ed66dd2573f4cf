/*
 * Reads the rows of a batch of to_mqtt from the data directory, some at a time. A row is
 * [topic, payload] in msgpack.
 *
 * Owner: one call of mqtt_sender_send.
 */
#pragma once

#include "connectors/mqtt/culprits.h"
#include "connectors/mqtt/flight.h"
#include "pipeline/output/outbox_rows.h"

/** Set bytes.max, and open `reader`. */
struct mqtt_loaded_rows {
    struct outbox_rows reader;
    struct buffer bytes; /* the items borrow from it */
    uint32_t count;
    struct mqtt_flight_item items[MQTT_FLIGHT_ROWS_MAX];
};

/** Take a row apart. @return false: it is damaged */
bool mqtt_row_read(struct slice row, struct slice *topic, struct slice *payload);
/** As mqtt_row_read. @return 0, MILL_ECORRUPT */
int mqtt_item_read(struct slice row, struct mqtt_flight_item *item, struct error *e);
struct mqtt_row_traits mqtt_item_traits(const struct mqtt_flight_item *item);

/** Replaces the items by the next rows of `m` that are not in the set `settled`. After the last
 *  row, `count` is 0. */
int mqtt_loaded_rows_next(struct mqtt_loaded_rows *l, const struct manifest *m,
                          const uint8_t *settled, struct error *e);
void mqtt_loaded_rows_close(struct mqtt_loaded_rows *l);
