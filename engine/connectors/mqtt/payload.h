/*
 * The records in the payload of a message:
 *
 *     payload ─► unpacked ─► UTF-8 ─► without NULs at the end ─► lines, or the records of JSON
 *                         └─► the records of msgpack
 *
 * Owner: one inbox. Pure.
 */
#pragma once

#include "pipeline/format/coding/recoder.h"

/** The steps that a script asks for. lua/tidemill/connectors/mqtt/payloads.lua has the numbers. */
enum mqtt_reading {
    MQTT_UNPACKS = 1,
    MQTT_TRIMS_NUL = 2,
    MQTT_CUTS_LINES = 4,
    MQTT_CUTS_JSON = 8,
    MQTT_CUTS_MSGPACK = 128,
    /* The script has not chosen, so the step is left out. Note the payloads that may need it. */
    MQTT_DOUBTS_PACKED = 16,
    MQTT_DOUBTS_NUL = 32,
    MQTT_DOUBTS_LINES = 64,
};

enum mqtt_cut { MQTT_CUT_WHOLE, MQTT_CUT_LINES, MQTT_CUT_JSON, MQTT_CUT_MSGPACK, MQTT_CUT_DONE };

struct mqtt_payload {
    unsigned reading;        /**< bits of enum mqtt_reading */
    struct recoder *recoder; /**< borrowed; may be NULL */
    unsigned doubt;          /**< the MQTT_DOUBTS_ bit that the current payload has met, or 0 */
    struct buffer unpacked;  /**< empty unless the current payload is packed */
    struct buffer text;
    struct slice rest;
    enum mqtt_cut cut;
};

void mqtt_payload_init(struct mqtt_payload *p, unsigned reading, struct recoder *recoder);
void mqtt_payload_deinit(struct mqtt_payload *p);

/** @param bytes  borrowed until the last record was taken
 *  @return NULL, or why the payload has no records */
const char *mqtt_payload_open(struct mqtt_payload *p, struct slice bytes);
/** @param record  out: borrowed until the next payload. @return false: no record is left */
bool mqtt_payload_next(struct mqtt_payload *p, struct slice *record);
/** What a payload with this doubt is like, and what the script can do. */
const char *mqtt_payload_advice(unsigned doubt);

#pragma GCC visibility push(default)
/** Append the records of a test's payload, as an array of msgpack. payloads.lua declares this too.
 *  @return as mqtt_payload_open */
const char *mill_mqtt_split(const char *bytes, size_t size, unsigned reading, struct buffer *into);
#pragma GCC visibility pop
