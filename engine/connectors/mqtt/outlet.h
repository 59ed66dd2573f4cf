/*
 * The connection of to_mqtt: its login, and how many messages may be on their way.
 *
 * Owner: the publishing thread of an output.
 */
#pragma once

#include "connectors/mqtt/mqtt.h"

/** After mqtt_dial. Also checks that the broker has what the settings ask for. */
int mqtt_outlet_log_in(struct mqtt *c, struct error *e);
/** Closes a connection that the broker may have ended since the last batch. */
void mqtt_outlet_close_if_stale(struct mqtt *c);
/** Returns the most messages of a flight. */
uint32_t mqtt_outlet_window(const struct mqtt *c, uint8_t qos);
