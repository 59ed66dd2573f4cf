/*
 * Finds the rows for which a broker ends the connection. RabbitMQ refuses a topic in this way, and
 * so does many a broker of 3.1.1. But a broker also hangs up when it stops or is in trouble, and
 * then the rows must wait. A row that ends the connection while it is sent alone is at fault if:
 *
 *   - it has done so before, and the broker has taken another row in between (a witness);
 *   - it has done so before, is unlike the rows that were taken, and the broker is known to refuse
 *     by hanging up; or
 *   - the last row of its topic was at fault.
 *
 * After 8 faults in a row for a topic, only one of its rows is tried each second. The others are
 * set aside unsent, until the broker allows the topic again.
 *
 * Pure: times are given, in microseconds. All zero is a valid start.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define MQTT_KNOWN_TOPICS 4096 /**< a topic may take the place of another, which is then new */

struct mqtt_row_traits {
    uint64_t topic; /**< a hash */
    size_t size;    /**< of the payload */
};

struct mqtt_culprits {
    bool is_strict;    /**< the broker is known to refuse by hanging up */
    uint32_t hang_ups; /**< of the suspect: the first row that waits */
    int64_t since_us;  /**< the first of these */
    bool has_witness;
    size_t size_max;  /* of the rows that were taken, plus one; 0: none was taken */
    uint32_t guesses; /* since a row was last taken */
    struct mqtt_topic {
        uint64_t hash;
        uint32_t faults;  /* rows in a row that were at fault; 0: the last row was taken */
        size_t size_min;  /* of these rows */
        int64_t tried_us; /* when the last of them was sent */
    } topics[MQTT_KNOWN_TOPICS];
};

/** Whether the row may share a flight. Else a hang-up could leave the others without an answer. */
bool mqtt_culprits_trusts(const struct mqtt_culprits *c, struct mqtt_row_traits row);
/** Whether to refuse the row unsent, since a topic with many rows must not cost a connection each.
 */
bool mqtt_culprits_is_barred(const struct mqtt_culprits *c, struct mqtt_row_traits row,
                             int64_t now_us);

/** @param is_witness  the row was sent ahead of the suspect */
void mqtt_culprits_taken(struct mqtt_culprits *c, struct mqtt_row_traits row, bool is_witness);
/** The first row that waits has ended the connection, alone.
 *  @param is_denied  the broker has said "not authorized". @return whether the row is at fault */
bool mqtt_culprits_hung_up(struct mqtt_culprits *c, struct mqtt_row_traits row, bool is_denied,
                           int64_t now_us);
/** No witness has come in a while. @return whether the suspect is probably at fault all the same */
bool mqtt_culprits_guess(struct mqtt_culprits *c, struct mqtt_row_traits row);
/** There is no suspect any more: it is settled, or the broker has another trouble. */
void mqtt_culprits_forget(struct mqtt_culprits *c);
