#include "connectors/mqtt/outlet.h"

#include "base/backoff.h"
#include "base/clock.h"
#include "connectors/mqtt/pace.h"

#define KEEP_ALIVE_S    60
#define IN_FLIGHT_3_1_1 20

int mqtt_outlet_log_in(struct mqtt *c, struct error *e)
{
    char own_id[MQTT_CLIENT_ID_BYTES];
    uint64_t random = (uint64_t)backoff_random() << 32;
    mqtt_make_client_id(random ^ (uint64_t)clock_elapsed_us(), own_id);
    const char *id = settings_text(c->settings, "client_id");
    struct mqtt_login login = {.client_id = id != NULL ? id : own_id, .keep_alive_s = KEEP_ALIVE_S};
    int rc = mqtt_log_in(c, login, e);
    if (rc == 0 && settings_count(c->settings, "qos") > c->terms.qos_max) {
        return error_set(e, MILL_EIO, "the broker takes at most qos = %u", c->terms.qos_max);
    }
    if (rc == 0 && settings_flag(c->settings, "retain") && !c->terms.has_retain) {
        return error_set(e, MILL_EIO,
                         "the broker does not support retained messages; remove retain = true");
    }
    return rc;
}

/* We send no pings between batches, so a broker that has hung up meanwhile is not a failure. */
void mqtt_outlet_close_if_stale(struct mqtt *c)
{
    struct mqtt_packet unasked;
    if (!c->is_logged_in || clock_elapsed_us() >= mqtt_ping_time_us(c) ||
        mqtt_next(c, &unasked, &(struct error){0}) != 0) {
        mqtt_close(c);
    }
}

/* A broker of 3.1.1 cannot name its window. Beyond it, mosquitto confirms messages of QoS 2 and
 * drops them. A message of QoS 1 leaves the window with its one answer. */
uint32_t mqtt_outlet_window(const struct mqtt *c, uint8_t qos)
{
    uint32_t given = (uint32_t)settings_count_or_zero(c->settings, "in_flight_max");
    uint32_t named = qos == 0 ? MQTT_FLIGHT_ROWS_MAX : c->terms.receive_max;
    if (named == 0 && given == 0) {
        return qos == 2 ? 1 : IN_FLIGHT_3_1_1;
    }
    return named == 0 || (given > 0 && given < named) ? given : named;
}
