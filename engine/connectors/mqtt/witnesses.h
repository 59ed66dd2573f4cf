/*
 * Witnesses: rows that the broker has taken ahead of their turn, which shows that it works
 * (culprits.h). In its turn a witness is skipped, unless the broker has since taken an earlier row
 * of its topic. Then it is sent again, so that the newest message comes last. The same happens if
 * the witness is forgotten, by a restart or for a newer one.
 *
 * Pure. All zero is a valid start.
 */
#pragma once

#include "connectors/mqtt/culprits.h"

#define MQTT_WITNESSES_MAX 32
#define MQTT_SEARCH_BITS   32768

struct mqtt_witness {
    uint64_t epoch;
    uint64_t row;
    uint64_t topic; /**< a hash */
};

struct mqtt_witnesses {
    struct mqtt_witness items[MQTT_WITNESSES_MAX]; /* in the order in which they were taken */
    uint32_t count;
};

/** The rows that one search for a witness has met. */
struct mqtt_candidates {
    uint64_t suspect_topic;
    uint8_t seen[MQTT_SEARCH_BITS / 8];
};

/** Whether a row is worth a probe: the first row of each other topic, and in the suspect's topic
 *  the first row of each order of size. */
bool mqtt_candidates_add(struct mqtt_candidates *c, struct mqtt_row_traits row);

void mqtt_witnesses_add(struct mqtt_witnesses *w, struct mqtt_witness row);
bool mqtt_witnesses_have(const struct mqtt_witnesses *w, uint64_t epoch, uint64_t row);
/** The row's turn has come. @return whether it was a witness */
bool mqtt_witnesses_remove(struct mqtt_witnesses *w, uint64_t epoch, uint64_t row);
/** The broker has taken a row. Forgets the later witnesses of its topic. */
void mqtt_witnesses_note_taken(struct mqtt_witnesses *w, struct mqtt_witness row);
