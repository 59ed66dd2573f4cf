#include "connectors/mqtt/mqtt.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/limits.h"

#define CUT_BYTES (128 * KIB) /* holds the longest topic, the id, and some of the payload */
#define READS_MAX 16          /* per mqtt_next: a large packet must not hold up pings */

void mqtt_init(struct mqtt *c, const struct settings *settings, const atomic_bool *is_stopped,
               int stop_fd)
{
    struct timeout timeout = {(int64_t)settings_count(settings, "timeout"), is_stopped};
    *c = (struct mqtt){
        .settings = settings,
        .wire = {.timeout = timeout, .stop_fd = stop_fd, .fd = -1},
        .in = {.bytes.max = LIMIT_RECORD_BYTES_MAX + MQTT_WIRE_READ_BYTES,
               .whole_max = LIMIT_RECORD_BYTES_MAX,
               .cut_size = CUT_BYTES},
        .out.max = 2 * LIMIT_RECORD_BYTES_MAX,
        .version = settings_count_or_zero(settings, "version") == MQTT_3_1_1 ? MQTT_3_1_1 : MQTT_5,
    };
}

int mqtt_check(const struct settings *settings, struct error *e)
{
    struct mqtt_address address;
    int rc = mqtt_address_read(&address, settings, e);
    if (rc == 0 && address.has_tls) {
        struct tls_files files = tls_files_of(settings);
        struct tls_context *tried = NULL;
        rc = tls_context_open(&tried, &files, TLS_CLIENT, clock_now_ms(&clock_machine), e);
        tls_context_close(tried);
    }
    mqtt_address_deinit(&address);
    return rc;
}

void mqtt_make_client_id(uint64_t hash, char id[MQTT_CLIENT_ID_BYTES])
{
    snprintf(id, MQTT_CLIENT_ID_BYTES, "tidemill%015" PRIx64, hash >> 4);
}

int mqtt_blame(const struct mqtt *c, int rc, struct error *e)
{
    return rc == 0 || rc == MILL_EINVAL || c->address.shown == NULL
               ? rc
               : error_prefix(e, "%s: ", c->address.shown);
}

/* --- packets --- */

int mqtt_flush(struct mqtt *c, struct error *e)
{
    check(!c->out.failed);
    int rc = mqtt_wire_write(&c->wire, buffer_slice(&c->out), e);
    buffer_trim(&c->out, MIB);
    return rc;
}

static int send_empty(struct mqtt *c, enum mqtt_type type, struct error *e)
{
    OWNED_BUFFER packet = {.max = 2};
    mqtt_write_empty(&packet, type);
    return mqtt_wire_write(&c->wire, buffer_slice(&packet), e);
}

static int refuse_answer(struct error *e)
{
    return error_set(e, MILL_EDOWN, "the answer is not valid MQTT");
}

int mqtt_next(struct mqtt *c, struct mqtt_packet *p, struct error *e)
{
    struct slice bytes;
    int rc = mqtt_framer_next(&c->in, &bytes);
    for (unsigned reads = 0; rc == 0; reads++) {
        rc = reads < READS_MAX ? mqtt_wire_read(&c->wire, &c->in.bytes, e) : 0;
        if (rc != 1) {
            return rc;
        }
        bool is_connack = c->in.bytes.size == 0 || *c->in.bytes.data == MQTT_CONNACK << 4;
        rc = c->is_logged_in || is_connack ? mqtt_framer_next(&c->in, &bytes) : -1;
    }
    if (rc < 0 || !mqtt_read_packet(bytes, c->version, p)) {
        return refuse_answer(e);
    }
    if (p->type == MQTT_DISCONNECT) {
        return error_set(e, MILL_EDOWN, "the broker has ended the connection: %s",
                         mqtt_reason_text(p->reason));
    }
    return 1;
}

int mqtt_await(struct mqtt *c, struct mqtt_packet *p, struct error *e)
{
    int64_t since_us = clock_elapsed_us();
    int rc = mqtt_next(c, p, e);
    while (rc == 0) {
        rc = mqtt_wire_expect(&c->wire, POLLIN, since_us, e);
        rc = rc == 0 ? mqtt_next(c, p, e) : rc;
    }
    return rc == 1 ? 0 : rc;
}

/* --- keep-alive --- */

int64_t mqtt_ping_time_us(const struct mqtt *c)
{
    return c->wire.sent_us + (int64_t)c->terms.keep_alive_s * 1000000 / 2;
}

bool mqtt_is_pinged(const struct mqtt *c)
{
    return c->pinged_us > c->wire.heard_us;
}

int mqtt_ping(struct mqtt *c, struct error *e)
{
    c->pinged_us = mqtt_is_pinged(c) ? c->pinged_us : clock_elapsed_us();
    return send_empty(c, MQTT_PINGREQ, e);
}

int mqtt_keep_alive(struct mqtt *c, struct error *e)
{
    return c->is_logged_in && clock_elapsed_us() >= mqtt_ping_time_us(c) ? mqtt_ping(c, e) : 0;
}

/* --- connecting --- */

int mqtt_dial(struct mqtt *c, struct error *e)
{
    check(c->wire.fd < 0);
    struct tls_files files = tls_files_of(c->settings);
    int rc = mqtt_address_read(&c->address, c->settings, e);
    return rc == 0 ? mqtt_wire_open(&c->wire, &c->address, &files, e) : rc;
}

void mqtt_close(struct mqtt *c)
{
    struct error ignored = {0};
    mqtt_wire_close(&c->wire, c->is_logged_in && send_empty(c, MQTT_DISCONNECT, &ignored) == 0);
    mqtt_address_deinit(&c->address);
    buffer_deinit(&c->in.bytes);
    buffer_deinit(&c->out);
    bool has_worked = c->has_worked || c->is_logged_in;
    mqtt_init(c, c->settings, c->wire.timeout.is_stopped, c->wire.stop_fd);
    c->has_worked = has_worked;
}

static void take_terms(struct mqtt *c, const struct mqtt_login *login, struct mqtt_packet *connack)
{
    struct mqtt_terms *t = &c->terms;
    *t = (struct mqtt_terms){
        .has_session = connack->has_session,
        .has_retain = true,
        .qos_max = 2,
        .receive_max = c->version == MQTT_5 ? UINT16_MAX : 0,
        .packet_max = UINT32_MAX,
        .keep_alive_s = login->keep_alive_s,
        .session_expiry_s = login->session_expiry_s,
    };
    for (struct mqtt_property p; mqtt_next_property(&connack->properties, &p);) {
        if (p.id == MQTT_RETAIN_AVAILABLE) {
            t->has_retain = p.number != 0;
        } else if (p.id == MQTT_MAXIMUM_QOS) {
            t->qos_max = p.number;
        } else if (p.id == MQTT_RECEIVE_MAXIMUM && p.number > 0) {
            t->receive_max = p.number;
        } else if (p.id == MQTT_MAXIMUM_PACKET_SIZE) {
            t->packet_max = p.number;
        } else if (p.id == MQTT_SERVER_KEEP_ALIVE && p.number > 0) {
            t->keep_alive_s = p.number;
        } else if (p.id == MQTT_SESSION_EXPIRY) {
            t->session_expiry_s = p.number;
        }
    }
}

static struct slice optional_slice(const char *text)
{
    return (struct slice){text, text == NULL ? 0 : strlen(text)};
}

static int ask(struct mqtt *c, struct mqtt_login login, struct mqtt_packet *connack,
               struct error *e)
{
    login.user = optional_slice(c->address.user);
    login.password = optional_slice(c->address.password);
    mqtt_write_connect(&c->out, c->version, &login);
    if (c->out.failed) {
        return error_set(e, MILL_EINVAL,
                         "user, password and client_id must have at most 65535 bytes");
    }
    int rc = mqtt_flush(c, e);
    if (rc == 0 || c->wire.is_hung_up) { /* the broker may have refused our certificate */
        rc = mqtt_await(c, connack, e);
    }
    if (rc == MILL_EDOWN && c->has_worked) {
        error_prefix(e, "cannot log in: ");
    } else if (rc == MILL_EDOWN) {
        error_prefix(e, "cannot log in (does the port need %s%s?): ",
                     c->address.has_tls ? "a certificate_file" : "mqtts://",
                     c->version == MQTT_5 ? ", or version = \"3.1.1\"" : "");
    }
    return rc;
}

int mqtt_log_in(struct mqtt *c, struct mqtt_login login, struct error *e)
{
    struct mqtt_packet connack = {0};
    int rc = ask(c, login, &connack, e);
    if (rc == 0 && connack.reason == MQTT_BAD_VERSION &&
        settings_count_or_zero(c->settings, "version") == 0) {
        mqtt_close(c);
        c->version = MQTT_3_1_1;
        rc = mqtt_dial(c, e);
        rc = rc == 0 ? ask(c, login, &connack, e) : rc;
    }
    if (rc != 0) {
        return rc;
    }
    if (connack.reason != 0) {
        bool is_ours = connack.reason >= MQTT_BAD_VERSION && connack.reason <= MQTT_NOT_AUTHORIZED;
        return error_set(e, is_ours ? MILL_EIO : MILL_EDOWN, "the broker refuses the login: %s",
                         mqtt_reason_text(connack.reason));
    }
    take_terms(c, &login, &connack);
    c->is_logged_in = true;
    return 0;
}
