/*
 * A connection to an MQTT broker. It acknowledges nothing by itself: the owner reads packets, and
 * writes its own to `out` (packet.h).
 *
 *     mqtt_dial ─► mqtt_log_in ─► mqtt_next, mqtt_flush, ... ─► mqtt_close ─► mqtt_dial ...
 *
 * The settings are those of address.h and of TLS, `timeout`, and `version` (missing: 5 if the
 * broker has it). Functions return 0, MILL_ESTOPPED, or:
 *
 *     MILL_EDOWN   waiting may help
 *     MILL_EIO     the login or a certificate was refused
 *     MILL_EINVAL  a setting or a secret is wrong
 *
 * @thread one at a time
 */
#pragma once

#include "connectors/mqtt/framer.h"
#include "connectors/mqtt/packet.h"
#include "connectors/mqtt/wire.h"

#define MQTT_CLIENT_ID_BYTES 24 /**< every broker takes 23 letters and digits */

/** What the broker has answered to the login. */
struct mqtt_terms {
    bool has_session;
    bool has_retain;
    uint32_t qos_max;
    uint32_t receive_max; /**< messages that we may have in flight; 0: 3.1.1 does not say */
    uint32_t packet_max;
    uint32_t keep_alive_s;
    uint32_t session_expiry_s;
};

struct mqtt {
    const struct settings *settings; /**< borrowed */
    struct mqtt_address address;
    struct mqtt_wire wire;
    struct mqtt_framer in;
    struct buffer out;
    enum mqtt_version version;
    struct mqtt_terms terms;
    bool is_logged_in;
    bool has_worked;   /**< a login with these settings has succeeded; outlasts mqtt_close */
    int64_t pinged_us; /**< the first ping since the broker was last heard */
};

/** @param stop_fd  see struct mqtt_wire */
void mqtt_init(struct mqtt *c, const struct settings *settings, const atomic_bool *is_stopped,
               int stop_fd);
/** Find wrong settings, secrets and files of TLS without the network. */
int mqtt_check(const struct settings *settings, struct error *e);
void mqtt_make_client_id(uint64_t hash, char id[MQTT_CLIENT_ID_BYTES]);

/** Connect, but touch no session yet. Call mqtt_close in any case. */
int mqtt_dial(struct mqtt *c, struct error *e);
/** @param login  its user and password are taken from the settings */
int mqtt_log_in(struct mqtt *c, struct mqtt_login login, struct error *e);
/** Frees everything; what is in `out` is not sent. */
void mqtt_close(struct mqtt *c);
/** Put the broker's address before the message of a failure. @return rc */
int mqtt_blame(const struct mqtt *c, int rc, struct error *e);

/** Send `out`. */
int mqtt_flush(struct mqtt *c, struct error *e);
/** Take a packet if one has arrived. A DISCONNECT is an error, and is in `p` too.
 *  @param p  out: borrowed until the next call. @return also 1: there is one */
int mqtt_next(struct mqtt *c, struct mqtt_packet *p, struct error *e);
/** Wait for a packet that the broker owes. */
int mqtt_await(struct mqtt *c, struct mqtt_packet *p, struct error *e);
/** Send a ping, past `out`. */
int mqtt_ping(struct mqtt *c, struct error *e);
/** Whether nothing was read since a ping. */
bool mqtt_is_pinged(const struct mqtt *c);
/** Send a ping if one is due. */
int mqtt_keep_alive(struct mqtt *c, struct error *e);
/** When the next ping is due. */
int64_t mqtt_ping_time_us(const struct mqtt *c);
