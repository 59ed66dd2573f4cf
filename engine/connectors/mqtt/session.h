/*
 * Our half of a session with a broker: its subscriptions, and the packet ids of the messages of
 * QoS 2 that we have taken and the broker has not released. It is the bookmark of each record of
 * the receiver log, so a crash keeps a message if and only if it keeps its id:
 *
 *     "Q"  u64 client  u8 confirmed_qos  u32 size, filters  then (u16 index, u64 word) of `held`
 *
 * At a restart, mosquitto 2.0.11 restores only max_inflight_messages handshakes of a session, and
 * none if that setting is 0 or 65535. It publishes the other messages in flight again, even with
 * QoS 2. It also drops a shared subscription at each connection, so a group of one member misses
 * messages until the job has subscribed again. Its acl_file accepts a forbidden filter, but
 * delivers nothing.
 *
 * RabbitMQ closes the connection for each filter that it refuses. That loses messages of QoS 0, and
 * at a start may repeat those of QoS 1.
 *
 * When `topics` changes, the job subscribes to the new filters before it leaves the old ones. A
 * message that matches both in between may come twice. With 3.1.1 and `retained`, retained messages
 * come again after a change of `qos`, and after a failed or interrupted login.
 *
 * Pure.
 */
#pragma once

#include "connectors/mqtt/packet.h"

#define MQTT_IDS               (UINT16_MAX + 1)
#define MQTT_FILTERS_BYTES_MAX ((size_t)48 * 1024) /**< with all ids, this fits into a bookmark */
#define MQTT_UNCONFIRMED       UINT8_MAX

struct mqtt_session {
    uint64_t client;       /**< a hash of the client id; 0: there was no session yet */
    struct buffer filters; /**< that the broker may have, as mqtt_next_filter reads them */
    uint8_t confirmed_qos; /**< it surely has them all, with this QoS; or MQTT_UNCONFIRMED */
    bool is_past_repeats;  /**< this connection has brought a new message of QoS 2 */
    uint64_t held[MQTT_IDS / 64];
    uint32_t hashes[MQTT_IDS]; /**< of held messages; 0: it came before this start */
};

/** @param bookmark  anything else than one of ours gives a new session. @owns the caller */
struct mqtt_session *mqtt_session_create(struct slice bookmark);
/** Does nothing for NULL. */
void mqtt_session_destroy(struct mqtt_session *s);
void mqtt_session_encode(const struct mqtt_session *s, struct buffer *bookmark);
/** The broker's half is not the one that belongs to ours. */
void mqtt_session_reset(struct mqtt_session *s, uint64_t client);

/** A PUBLISH of QoS 2 has come. @return false: we have that message already */
bool mqtt_session_take(struct mqtt_session *s, const struct mqtt_packet *p);
/** A PUBREL has come. */
void mqtt_session_release(struct mqtt_session *s, uint16_t id);

/** Find what to ask of the broker, and note that it may have the wanted filters from now on.
 *  @param skips_known  do not subscribe again to what the broker surely has
 *  @param added, removed  out: filters to subscribe to, and to unsubscribe from */
void mqtt_session_plan(struct mqtt_session *s, struct slice wanted, bool skips_known,
                       struct buffer *added, struct buffer *removed);
/** The broker has done all that. */
void mqtt_session_confirm(struct mqtt_session *s, struct slice wanted, uint8_t qos);
