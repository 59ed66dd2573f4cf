#include "connectors/mqtt/subscriber.h"

#include "base/backoff.h"
#include "base/clock.h"
#include "base/hash.h"
#include "base/log.h"
#include "connectors/mqtt/filters.h"

#define RETRY_MIN_MS 10000
#define RETRY_MAX_MS 900000
#define HANG_UP_US   2000000 /* a connection that ends so soon after a refusal ends for it */

void mqtt_subscriber_init(struct mqtt_subscriber *s)
{
    buffer_init(&s->refused, MQTT_FILTERS_BYTES_MAX);
    buffer_init(&s->waiting, MQTT_FILTERS_BYTES_MAX);
    buffer_init(&s->added, MQTT_FILTERS_BYTES_MAX);
    buffer_init(&s->removed, MQTT_FILTERS_BYTES_MAX);
    buffer_init(&s->lowered, MQTT_FILTERS_BYTES_MAX);
    s->retry_us = INT64_MAX;
}

void mqtt_subscriber_deinit(struct mqtt_subscriber *s)
{
    buffer_deinit(&s->refused);
    buffer_deinit(&s->waiting);
    buffer_deinit(&s->added);
    buffer_deinit(&s->removed);
    buffer_deinit(&s->lowered);
}

bool mqtt_subscriber_is_all_refused(const struct mqtt_subscriber *s)
{
    return s->refused.size == s->topics.size;
}

static void remove_refused(const struct mqtt_subscriber *s, struct buffer *filters)
{
    struct slice rest = buffer_slice(&s->refused);
    for (struct slice filter; mqtt_next_filter(&rest, &filter);) {
        (void)mqtt_filters_remove(filters, filter);
    }
}

/* --- asking --- */

/* The session leaves out the refused filters, so that a restart asks for them. */
static void confirm(struct mqtt_subscriber *s)
{
    if (!s->keeps_old) {
        mqtt_session_confirm(s->session, s->topics, s->qos);
        remove_refused(s, &s->session->filters);
    }
    s->asks_singly = false;
    s->suspect = 0;
}

/* New filters come before the UNSUBSCRIBE, so that there is no gap. */
static void ask(struct mqtt_subscriber *s)
{
    struct mqtt *c = s->client;
    uint8_t options = s->qos < c->terms.qos_max ? s->qos : (uint8_t)c->terms.qos_max;
    if (c->version == MQTT_5) {
        options |= s->takes_retained ? MQTT_RETAINED_IF_NEW : MQTT_RETAINED_NEVER;
    }
    struct slice rest = buffer_slice(&s->waiting);
    buffer_clear(&s->added);
    for (struct slice filter;
         !(s->asks_singly && s->added.size > 0) && mqtt_next_filter(&rest, &filter);) {
        mqtt_filters_add(&s->added, filter);
    }
    s->unanswered =
        mqtt_write_filters(&c->out, c->version, MQTT_SUBSCRIBE, buffer_slice(&s->added), options);
    if (s->added.size > 0) {
        buffer_drop(&s->waiting, s->added.size);
    }
    if (s->waiting.size == 0 && !s->is_retrying) {
        s->unanswered +=
            mqtt_write_filters(&c->out, c->version, MQTT_UNSUBSCRIBE, buffer_slice(&s->removed), 0);
    }
    if (s->unanswered == 0) {
        confirm(s);
    }
}

/* Subscribing again does no harm, and mends a session that a crash has left half made. Only in
 * 3.1.1 does subscribing bring the retained messages again. */
void mqtt_subscriber_begin(struct mqtt_subscriber *s)
{
    bool skips_known = s->client->version == MQTT_3_1_1 && s->takes_retained &&
                       s->session->confirmed_qos == s->qos;
    mqtt_session_plan(s->session, s->topics, skips_known, &s->waiting, &s->removed);
    remove_refused(s, &s->waiting);
    s->refused_us = 0;
    s->is_retrying = s->keeps_old = false;
    ask(s);
}

/* While every filter is refused, a try disturbs nothing, so the pause does not grow. */
static void plan_retry(struct mqtt_subscriber *s)
{
    s->retries = mqtt_subscriber_is_all_refused(s) ? 0 : s->retries;
    int64_t ms = backoff_ms(RETRY_MIN_MS, RETRY_MAX_MS, s->retries, backoff_random());
    s->retry_us = s->refused.size > 0 ? clock_elapsed_us() + ms * 1000 : INT64_MAX;
}

/* A broker that hangs up gets one filter, and the next try has the next filter. */
void mqtt_subscriber_retry(struct mqtt_subscriber *s)
{
    s->retries++;
    plan_retry(s);
    if (s->unanswered > 0) {
        return;
    }
    mqtt_session_plan(s->session, s->topics, true, &s->waiting, &s->removed);
    buffer_clear(&s->waiting);
    struct slice rest = buffer_slice(&s->refused);
    for (struct slice filter;
         !(s->broker_hangs_up && s->waiting.size > 0) && mqtt_next_filter(&rest, &filter);) {
        mqtt_filters_add(&s->waiting, filter);
    }
    s->is_retrying = true;
    ask(s);
}

/* --- answers --- */

static void refuse(struct mqtt_subscriber *s, struct slice filter, const char *why)
{
    bool was_refused = mqtt_filters_remove(&s->refused, filter);
    mqtt_filters_add(&s->refused, filter);
    s->refused_us = clock_elapsed_us();
    error_set(&s->refusal, MILL_EIO, "the broker refuses to subscribe to %.*s: %s",
              (int)filter.size, filter.data, why);
    if (!was_refused) {
        log_warn("%s: %s; the job asks again now and then", s->name, s->refusal.message);
        plan_retry(s);
    }
}

static void grant(struct mqtt_subscriber *s, struct slice filter, uint8_t qos)
{
    if (mqtt_filters_remove(&s->refused, filter)) {
        log_warn("%s: the broker now allows %.*s; what was published there before is not read",
                 s->name, (int)filter.size, filter.data);
        s->retries = 0;
        s->retry_us = s->refused.size > 0 ? clock_elapsed_us() : INT64_MAX;
    }
    if (qos < s->qos && !mqtt_filters_have(buffer_slice(&s->lowered), filter)) {
        mqtt_filters_add(&s->lowered, filter);
        log_warn("%s: the broker grants only QoS %u for %.*s, so messages can %s; qos = %u "
                 "accepts that",
                 s->name, qos, (int)filter.size, filter.data, qos == 0 ? "be lost" : "count twice",
                 qos);
    }
}

static void take_suback(struct mqtt_subscriber *s, const struct mqtt_packet *p)
{
    struct slice rest = mqtt_filters_of(buffer_slice(&s->added), p->id);
    struct slice filter;
    bool has_failure = false;
    for (size_t i = 0; i < p->payload.size && mqtt_next_filter(&rest, &filter); i++) {
        uint8_t reason = (uint8_t)p->payload.data[i];
        if (reason < MQTT_FAILED) {
            grant(s, filter, reason);
        } else if (!has_failure) {
            refuse(s, filter, mqtt_reason_text(reason));
            has_failure = true;
        } else if (!s->is_retrying) {
            mqtt_filters_add(&s->waiting, filter);
        }
    }
}

static void take_unsuback(struct mqtt_subscriber *s, const struct mqtt_packet *p)
{
    struct slice rest = mqtt_filters_of(buffer_slice(&s->removed), p->id);
    struct slice filter;
    for (size_t i = 0; i < p->payload.size && mqtt_next_filter(&rest, &filter); i++) {
        uint8_t reason = (uint8_t)p->payload.data[i];
        if (reason >= MQTT_FAILED) {
            s->keeps_old = true;
            log_warn("%s: the broker refuses to unsubscribe from %.*s: %s; the next login asks "
                     "again",
                     s->name, (int)filter.size, filter.data, mqtt_reason_text(reason));
        }
    }
}

void mqtt_subscriber_take(struct mqtt_subscriber *s, const struct mqtt_packet *p)
{
    if (s->unanswered == 0) {
        return;
    }
    if (p->type == MQTT_SUBACK) {
        take_suback(s, p);
    } else {
        take_unsuback(s, p);
    }
    if (--s->unanswered == 0 && s->waiting.size > 0) {
        ask(s);
    } else if (s->unanswered == 0) {
        confirm(s);
    }
}

/* --- lost connections --- */

static bool may_mean_refusal(uint8_t reason)
{
    return reason <= MQTT_NOT_ACCEPTED || reason == MQTT_NOT_AUTHORIZED ||
           reason == MQTT_BAD_FILTER || reason == MQTT_OVER_QUOTA || reason == MQTT_NO_SHARING ||
           reason == MQTT_NO_WILDCARDS;
}

/* A filter is at fault if two connections in a row end while it alone is asked for. */
static bool blame_filter(struct mqtt_subscriber *s, uint8_t reason)
{
    struct slice rest = buffer_slice(&s->added);
    struct slice filter;
    if (s->unanswered == 0 || !mqtt_next_filter(&rest, &filter)) {
        return false;
    }
    uint64_t hash = rest.size == 0 ? hash_bytes(filter.data, filter.size) : 0;
    bool is_at_fault = s->is_retrying || (hash != 0 && hash == s->suspect);
    s->suspect = hash;
    s->asks_singly = !s->is_retrying;
    if (is_at_fault) {
        refuse(s, filter,
               reason != 0 ? mqtt_reason_text(reason)
                           : "it closes the connection; check its access rules");
    }
    return is_at_fault;
}

bool mqtt_subscriber_lose(struct mqtt_subscriber *s, uint8_t reason)
{
    bool follows_refusal = s->refused_us != 0 && clock_elapsed_us() - s->refused_us < HANG_UP_US;
    bool is_explained = may_mean_refusal(reason) && (follows_refusal || blame_filter(s, reason));
    s->broker_hangs_up = s->broker_hangs_up || is_explained;
    return is_explained;
}
