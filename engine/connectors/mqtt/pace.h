/*
 * How fast to_mqtt sends: how many rows at a time, and how long it pauses and waits.
 *
 * After a setback, rows go one at a time, so that none overtakes a row that is put off. When the
 * broker has been calm for a while, their number doubles with each flight.
 *
 * Pure: times are given, in microseconds. All zero is a valid start.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define MQTT_FLIGHT_ROWS_MAX 256

struct mqtt_pace {
    uint32_t rate;          /**< the most rows a second; 0: any number */
    int64_t next_us;        /**< the next flight may not begin earlier */
    int64_t stuck_since_us; /**< the first setback since a row was last settled; 0: none */
    uint32_t rows_max;      /* of a flight; 0: no setback limits it */
    uint32_t setbacks;      /* since a row was last settled */
    int64_t calm_us;        /* from then on, rows_max grows */
    int64_t slowest_us;     /* of the answers so far */
    bool has_lost_rows;     /* the broker has left rows without an answer */
};

/** The most rows of the next flight. @param window  what the broker or the script allows */
uint32_t mqtt_pace_rows_max(const struct mqtt_pace *p, uint32_t window);
/** How long a broker that cannot refuse rows may be silent, before they count as dropped. */
int64_t mqtt_pace_timeout_us(const struct mqtt_pace *p);

void mqtt_pace_sent(struct mqtt_pace *p, uint32_t rows, int64_t now_us);
/** The broker has answered all rows of a flight after this time. */
void mqtt_pace_answered(struct mqtt_pace *p, int64_t took_us);
/** Rows were taken or set aside. */
void mqtt_pace_settled(struct mqtt_pace *p, int64_t now_us);
/** Rows must be sent again. @param is_silent  the broker has dropped them without a word */
void mqtt_pace_set_back(struct mqtt_pace *p, bool is_silent, int64_t now_us);
/** The setbacks were the fault of a row that is now set aside. */
void mqtt_pace_resume(struct mqtt_pace *p);
