/*
 * Asks a broker for a source's filters, so that a refused filter stops no other. Brokers refuse in
 * three ways:
 *
 *     with a reason in the SUBACK          the filter is set aside
 *     the same, and then they hang up      RabbitMQ. It also fails the later filters of the packet,
 *                                          so only the first failure of a packet counts
 *     they only hang up                    filters are then asked for one at a time
 *
 * Logins leave out the refused filters. Those are asked for again after growing pauses.
 *
 * Owner: the thread of a source.
 */
#pragma once

#include "connectors/mqtt/mqtt.h"
#include "connectors/mqtt/session.h"

/** Zero it, set the first six fields, and call mqtt_subscriber_init. */
struct mqtt_subscriber {
    const char *name; /**< of the source, for messages */
    struct mqtt *client;
    struct mqtt_session *session;
    struct slice topics;
    uint8_t qos;
    bool takes_retained;

    struct buffer refused; /**< filters, the one that was asked for last at the end */
    struct error refusal;  /**< the last one */
    int64_t retry_us;      /**< when mqtt_subscriber_retry is due; INT64_MAX: never */
    uint32_t unanswered;   /**< packets with filters that await an answer */
    bool is_retrying;      /**< these packets have only refused filters */
    bool broker_hangs_up;  /**< after each refusal */
    bool asks_singly;      /**< to find a filter for which the broker hangs up */

    struct buffer waiting; /* filters that this connection must still ask for */
    struct buffer added;   /* filters in the unanswered SUBSCRIBE packets */
    struct buffer removed; /* filters to unsubscribe from */
    struct buffer lowered; /* filters whose lower QoS was logged */
    uint32_t retries;      /* since a refused filter was last granted */
    int64_t refused_us;    /* when this connection last brought a refusal; 0: it brought none */
    uint64_t suspect;      /* hash of the filter at which the last connection has ended */
    bool keeps_old;        /* the broker refuses to unsubscribe */
};

void mqtt_subscriber_init(struct mqtt_subscriber *s);
void mqtt_subscriber_deinit(struct mqtt_subscriber *s);

/* These write packets to the client's `out`. The session must be stored before they are sent. */

/** After a login. */
void mqtt_subscriber_begin(struct mqtt_subscriber *s);
/** Take a SUBACK or UNSUBACK. */
void mqtt_subscriber_take(struct mqtt_subscriber *s, const struct mqtt_packet *p);
/** Ask for refused filters again. */
void mqtt_subscriber_retry(struct mqtt_subscriber *s);

/** The broker has ended the connection. @param reason  of its DISCONNECT, or 0
 *  @return whether a refused filter explains that */
bool mqtt_subscriber_lose(struct mqtt_subscriber *s, uint8_t reason);
bool mqtt_subscriber_is_all_refused(const struct mqtt_subscriber *s);
