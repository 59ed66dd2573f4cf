/*
 * The packets of MQTT 3.1.1 and 5: writing those of a client, and reading those of a broker.
 *
 * Pure. Writers append to a buffer, which has `failed` if it is too small.
 */
#pragma once

#include "base/bytes.h"

enum mqtt_version { MQTT_3_1_1 = 4, MQTT_5 = 5 };

enum mqtt_type {
    MQTT_CONNECT = 1,
    MQTT_CONNACK,
    MQTT_PUBLISH,
    MQTT_PUBACK,
    MQTT_PUBREC,
    MQTT_PUBREL,
    MQTT_PUBCOMP,
    MQTT_SUBSCRIBE,
    MQTT_SUBACK,
    MQTT_UNSUBSCRIBE,
    MQTT_UNSUBACK,
    MQTT_PINGREQ,
    MQTT_PINGRESP,
    MQTT_DISCONNECT,
};

/** The reason codes that we act on. Those of a CONNACK of 3.1.1 are translated. */
enum mqtt_reason {
    MQTT_FAILED = 0x80, /**< this and all above are failures */
    MQTT_NOT_ACCEPTED = 0x83,
    MQTT_BAD_VERSION = 0x84,
    MQTT_BAD_CLIENT_ID = 0x85,
    MQTT_BAD_LOGIN = 0x86,
    MQTT_NOT_AUTHORIZED = 0x87,
    MQTT_UNAVAILABLE = 0x88,
    MQTT_BUSY = 0x89,
    MQTT_TAKEN_OVER = 0x8e,
    MQTT_BAD_FILTER = 0x8f,
    MQTT_BAD_TOPIC = 0x90,
    MQTT_TOO_MANY = 0x93,
    MQTT_TOO_LARGE = 0x95,
    MQTT_TOO_FAST = 0x96,
    MQTT_OVER_QUOTA = 0x97,
    MQTT_BAD_PAYLOAD = 0x99,
    MQTT_NO_SHARING = 0x9e,
    MQTT_NO_WILDCARDS = 0xa2,
};

enum mqtt_property_id {
    MQTT_CONTENT_TYPE = 0x03,
    MQTT_RESPONSE_TOPIC = 0x08,
    MQTT_CORRELATION_DATA = 0x09,
    MQTT_SESSION_EXPIRY = 0x11,
    MQTT_SERVER_KEEP_ALIVE = 0x13,
    MQTT_RECEIVE_MAXIMUM = 0x21,
    MQTT_MAXIMUM_QOS = 0x24,
    MQTT_RETAIN_AVAILABLE = 0x25,
    MQTT_USER_PROPERTY = 0x26,
    MQTT_MAXIMUM_PACKET_SIZE = 0x27,
};

/* Options of a subscription in MQTT 5, beside its QoS. */
#define MQTT_RETAINED_IF_NEW 0x10
#define MQTT_RETAINED_NEVER  0x20

/** Its slices are borrowed. */
struct mqtt_packet {
    enum mqtt_type type;
    uint16_t id;
    uint8_t reason;
    uint8_t qos;
    bool is_duplicate;
    bool is_retained;
    bool has_session; /**< of a CONNACK */
    bool is_cut;      /**< a PUBLISH of which only the beginning was kept */
    uint32_t size;    /**< on the wire, without the fixed header */
    struct slice topic;
    struct slice properties;
    struct slice payload; /**< of a SUBACK or UNSUBACK: a reason for each filter */
};

struct mqtt_property {
    uint8_t id;
    uint32_t number;
    struct slice name; /**< of a user property */
    struct slice text;
};

struct mqtt_login {
    const char *client_id;
    struct slice user; /**< data NULL: none */
    struct slice password;
    uint16_t keep_alive_s;
    uint32_t session_expiry_s; /**< 0: a new session, which ends with the connection */
    uint16_t receive_max;      /**< of a session that lasts */
};

/** Read a fixed header. @param size  out: of what follows it
 *  @return its bytes; 0: it is not whole yet; -1: it is malformed */
int mqtt_read_header(struct slice bytes, uint32_t *size);
/** @param bytes  one packet, or the beginning of a PUBLISH
 *  @return false: it is malformed, or only a client may send it */
bool mqtt_read_packet(struct slice bytes, enum mqtt_version version, struct mqtt_packet *p);
/** Take the first property. @return false: there is none, or it is malformed and stays */
bool mqtt_next_property(struct slice *properties, struct mqtt_property *p);
/** Take the first filter of a list in which each ends with "\n". @return false: there is none */
bool mqtt_next_filter(struct slice *filters, struct slice *filter);
const char *mqtt_reason_text(uint8_t reason);

void mqtt_write_connect(struct buffer *b, enum mqtt_version version, const struct mqtt_login *l);
void mqtt_write_publish(struct buffer *b, enum mqtt_version version, const struct mqtt_packet *p);
/** PUBACK, PUBREC, PUBREL or PUBCOMP. */
void mqtt_write_ack(struct buffer *b, enum mqtt_type type, uint16_t id);
/** PINGREQ or DISCONNECT. */
void mqtt_write_empty(struct buffer *b, enum mqtt_type type);
/** SUBSCRIBE or UNSUBSCRIBE. @param options  of a SUBSCRIBE. @return how many packets it took */
uint32_t mqtt_write_filters(struct buffer *b, enum mqtt_version version, enum mqtt_type type,
                            struct slice filters, uint8_t options);
/** Those of the filters that mqtt_write_filters has put into the packet with this id. */
struct slice mqtt_filters_of(struct slice filters, uint16_t id);
