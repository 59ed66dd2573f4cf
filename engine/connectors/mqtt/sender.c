#include "connectors/mqtt/sender.h"

#include <poll.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/text.h"
#include "connectors/mqtt/filters.h"
#include "connectors/mqtt/loaded_rows.h"
#include "connectors/mqtt/outlet.h"
#include "pipeline/output/kept_rows.h"

#define STUCK_US   5000000
#define SEARCH_US  1200000 /* more than the second by which limits count */
#define PROBES_MAX 8       /* of one search */
#define STEP_MS    50
#define ROUND_MS   500

enum warning {
    SAID_WAITING = 1,
    SAID_LOST = 2,
    SAID_OVERTAKEN = 4,
    SAID_READ_BACK = 8,
    SAID_FULL = 16
};

/* One call of mqtt_sender_send. */
struct attempt {
    struct mqtt_sender *s;
    struct remote *remote;
    const struct settings *settings;
    const struct publication *publication;
    struct kept_rows kept;
    struct mqtt_loaded_rows loaded;
    uint32_t first; /* the loaded rows before this one are settled or held */
    struct mqtt_flight flight;
    bool is_resumed; /* the last call has asked for later batches */
};

static bool is_first_time(struct mqtt_sender *s, enum warning warning)
{
    bool is_first = (s->said & warning) == 0;
    s->said |= warning;
    return is_first;
}

/* Waits for the next flight's turn, and connects if need be. */
static int get_ready(struct attempt *a, struct error *e)
{
    struct mqtt *c = &a->s->client;
    int64_t left_us = 0;
    while (!remote_is_stopped(a->remote) &&
           (left_us = a->s->pace.next_us - clock_elapsed_us()) > 0) {
        (void)poll(NULL, 0, left_us / 1000 < STEP_MS ? (int)(left_us + 999) / 1000 : STEP_MS);
    }
    if (remote_is_stopped(a->remote) || c->is_logged_in) {
        return remote_is_stopped(a->remote) ? MILL_ESTOPPED : 0;
    }
    int rc = mqtt_dial(c, e);
    return mqtt_blame(c, rc == 0 ? mqtt_outlet_log_in(c, e) : rc, e);
}

/* --- rows --- */

static void warn_if_read_back(struct attempt *a)
{
    const char *filters = settings_text(a->settings, "read_back");
    struct slice list = {filters, filters == NULL ? 0 : strlen(filters)};
    for (uint32_t i = 0; i < a->loaded.count && list.size > 0 && (a->s->said & SAID_READ_BACK) == 0;
         i++) {
        struct slice topic = a->loaded.items[i].topic;
        if (mqtt_filters_match(list, topic) && is_first_time(a->s, SAID_READ_BACK)) {
            log_warn("%s publishes to %.*s, and the job subscribes to that topic, so it may read "
                     "its own results again and again; publish outside the source's topics",
                     a->remote->base.graph->label, (int)topic.size, topic.data);
        }
    }
}

static bool is_held(const struct mqtt_sender *s, const struct mqtt_flight_item *item)
{
    return s->full.count > 0 && held_keys_has(&s->full, mqtt_item_traits(item).topic);
}

static bool was_held(const struct mqtt_sender *s, const struct mqtt_flight_item *item)
{
    return s->full.count_before > 0 && held_keys_had(&s->full, mqtt_item_traits(item).topic);
}

static bool can_go(const struct mqtt_sender *s, const struct mqtt_flight_item *item)
{
    return !row_set_has(s->settled, item->row) && !is_held(s, item);
}

/* Move `first` to the first row that can go, and settle the witnesses before it.
 * @return 1; 0: no row of the batch can go; or an error */
static int find_first(struct attempt *a, struct error *e)
{
    struct mqtt_sender *s = a->s;
    int rc = 0;
    do {
        for (; a->first < a->loaded.count; a->first++) {
            const struct mqtt_flight_item *item = &a->loaded.items[a->first];
            if (!can_go(s, item)) {
                continue;
            }
            if (!mqtt_witnesses_remove(&s->witnesses, s->epoch, item->row)) {
                return 1;
            }
            row_set_add(s->settled, item->row);
        }
        rc = mqtt_loaded_rows_next(&a->loaded, a->publication->manifest, s->settled, e);
        a->first = 0;
        warn_if_read_back(a);
    } while (rc == 0 && a->loaded.count > 0);
    return rc;
}

static int keep(struct attempt *a, const struct mqtt_flight_item *item, const char *why,
                struct error *e)
{
    OWNED char *reason =
        text_format("topic %.*s: %s", (int)item->topic.size, item->topic.data, why);
    int rc = kept_rows_add(&a->kept, a->publication->manifest, item->row, item->payload, reason, e);
    if (rc == 0) {
        row_set_add(a->s->settled, item->row);
        mqtt_culprits_forget(&a->s->culprits);
        mqtt_pace_settled(&a->s->pace, clock_elapsed_us());
    }
    return rc;
}

static int keep_culprit(struct attempt *a, uint8_t reason, struct error *e)
{
    mqtt_pace_resume(&a->s->pace);
    return keep(a, &a->loaded.items[a->first],
                reason != 0 ? mqtt_reason_text(reason)
                            : "the broker closes the connection for it; check its access rules, "
                              "and its limit on the size of messages",
                e);
}

/* --- flights --- */

static void fill_flight(struct attempt *a)
{
    struct mqtt_sender *s = a->s;
    struct mqtt_flight *f = &a->flight;
    uint32_t max = mqtt_pace_rows_max(&s->pace, mqtt_outlet_window(&s->client, f->qos));
    f->count = 0;
    for (uint32_t i = a->first; i < a->loaded.count && f->count < max; i++) {
        if (!can_go(s, &a->loaded.items[i])) {
            continue;
        }
        if (mqtt_witnesses_have(&s->witnesses, s->epoch, a->loaded.items[i].row)) {
            return; /* the rows before it decide whether it is sent again */
        }
        bool is_trusted = !was_held(s, &a->loaded.items[i]) &&
                          mqtt_culprits_trusts(&s->culprits, mqtt_item_traits(&a->loaded.items[i]));
        if (is_trusted || f->count == 0) {
            f->items[f->count++] = a->loaded.items[i];
        }
        max = is_trusted ? max : 0;
    }
}

static int send_flight(struct attempt *a, struct error *e)
{
    struct mqtt_pace *pace = &a->s->pace;
    int64_t since_us = clock_elapsed_us();
    mqtt_pace_sent(pace, a->flight.count, since_us);
    int rc = mqtt_flight_send(&a->flight, &a->s->client, mqtt_pace_timeout_us(pace), e);
    if (rc == 0 && a->flight.ending == MQTT_ANSWERED) {
        mqtt_pace_answered(pace, clock_elapsed_us() - since_us);
    }
    return rc;
}

/* Whether a row that was taken has passed one of its topic that must be sent again. */
static bool has_overtaken(const struct mqtt_flight *f, uint32_t index, uint32_t first_waiting)
{
    for (uint32_t i = first_waiting; i < index; i++) {
        bool waits = f->items[i].outcome == MQTT_PUT_OFF || f->items[i].outcome == MQTT_UNANSWERED;
        if (waits && slice_equal(f->items[i].topic, f->items[index].topic)) {
            return true;
        }
    }
    return false;
}

/* The last message of a topic is what the broker retains, so there a repeat is the smaller harm. */
static bool must_repeat(struct attempt *a, uint32_t index, uint32_t first_waiting)
{
    const struct mqtt_flight *f = &a->flight;
    if (!has_overtaken(f, index, first_waiting)) {
        return false;
    }
    if (!f->is_retained && is_first_time(a->s, SAID_OVERTAKEN)) {
        log_warn("%s: the broker has accepted a message of %.*s before an earlier one; "
                 "max_in_flight = 1 keeps the order",
                 a->remote->base.graph->label, (int)f->items[index].topic.size,
                 f->items[index].topic.data);
    }
    return f->is_retained;
}

/* @param waiting  out: the index of the first row that must be sent again; else the count */
static int settle_flight(struct attempt *a, uint32_t *waiting, struct error *e)
{
    struct mqtt_sender *s = a->s;
    const struct mqtt_flight *f = &a->flight;
    uint32_t taken = 0;
    int rc = 0;
    *waiting = f->count;
    for (uint32_t i = 0; i < f->count && rc == 0; i++) {
        const struct mqtt_flight_item *item = &f->items[i];
        if (item->outcome == MQTT_REFUSED) {
            rc = keep(a, item, mqtt_reason_text(item->reason), e);
        } else if (item->outcome != MQTT_TAKEN) {
            *waiting = *waiting < i ? *waiting : i;
        } else if (!must_repeat(a, i, *waiting)) {
            row_set_add(s->settled, item->row);
            struct mqtt_row_traits traits = mqtt_item_traits(item);
            mqtt_culprits_taken(&s->culprits, traits, false);
            mqtt_witnesses_note_taken(&s->witnesses,
                                      (struct mqtt_witness){s->epoch, item->row, traits.topic});
            taken++;
        }
    }
    if (taken > 0) {
        row_counts_add_sent(&a->remote->counts, a->remote->base.graph, taken);
        mqtt_pace_settled(&s->pace, clock_elapsed_us());
    }
    return rc;
}

/* --- witnesses --- */

static bool is_settled(const struct mqtt_sender *s, const struct manifest *m, uint64_t row)
{
    return (m->epoch == s->epoch ? row_set_has(s->settled, row) : round_has_settled(m, row)) ||
           mqtt_witnesses_have(&s->witnesses, m->epoch, row);
}

/* Send a later row ahead of its turn. A retained row is sent in its turn too, since it may have
 * overtaken rows of its topic. */
static int probe(struct attempt *a, const struct mqtt_flight_item *item, uint64_t epoch,
                 struct error *e)
{
    struct mqtt_sender *s = a->s;
    a->flight.items[0] = *item;
    a->flight.count = 1;
    int rc = get_ready(a, e);
    rc = rc == 0 ? send_flight(a, e) : rc;
    if (rc != 0 || a->flight.items[0].outcome != MQTT_TAKEN) {
        return rc;
    }
    struct mqtt_row_traits traits = mqtt_item_traits(item);
    mqtt_culprits_taken(&s->culprits, traits, true);
    if (!a->flight.is_retained) {
        row_counts_add_sent(&a->remote->counts, a->remote->base.graph, 1);
        mqtt_witnesses_add(&s->witnesses, (struct mqtt_witness){epoch, item->row, traits.topic});
    }
    return 0;
}

/* Probe some of the candidates among the rows that wait. The next search takes the next ones.
 * @param is_complete  out: the rows have no other candidates */
static int search_witness(struct attempt *a, bool *is_complete, struct error *e)
{
    struct mqtt_sender *s = a->s;
    const struct mqtt_flight_item *suspect = &a->loaded.items[a->first];
    struct mqtt_candidates candidates = {.suspect_topic = mqtt_item_traits(suspect).topic};
    uint32_t found = 0;
    struct outbox_rows rows;
    struct slice row;
    int rc = outbox_rows_open(&rows, a->publication, e);
    while (rc == 0 && !s->culprits.has_witness && found < s->passed + PROBES_MAX &&
           (rc = outbox_rows_next(&rows, &row, e)) == 1) {
        struct mqtt_flight_item item = {.row = rows.count - 1};
        uint64_t epoch = rows.publication->manifest->epoch;
        rc = mqtt_item_read(row, &item, e);
        if (rc == 0 && !is_settled(s, rows.publication->manifest, item.row) && !is_held(s, &item) &&
            !(epoch == s->epoch && item.row == suspect->row) &&
            mqtt_candidates_add(&candidates, mqtt_item_traits(&item)) && found++ >= s->passed) {
            rc = probe(a, &item, epoch, e);
        }
    }
    outbox_rows_close(&rows);
    *is_complete = found < PROBES_MAX;
    s->passed = found == s->passed + PROBES_MAX && !s->culprits.has_witness ? found : 0;
    s->searched_us = clock_elapsed_us();
    return rc;
}

/* The first row that waits has ended the connection, alone, and is not known to be at fault. */
static int examine_suspect(struct attempt *a, struct error *e)
{
    struct mqtt_sender *s = a->s;
    int64_t now_us = clock_elapsed_us();
    bool is_first_look = s->searched_us < s->culprits.since_us;
    int64_t since_us = is_first_look ? s->culprits.since_us : s->searched_us;
    bool is_last_look = a->is_resumed && now_us - s->culprits.since_us >= STUCK_US;
    if (!is_last_look && now_us - since_us < SEARCH_US &&
        !(is_first_look && s->culprits.is_strict)) {
        return 0;
    }
    bool is_complete = false;
    int64_t next_us = s->pace.next_us;
    s->pace.next_us = 0; /* a trouble that ends during a pause must not pass for a witness */
    int rc = search_witness(a, &is_complete, e);
    s->pace.next_us = next_us;
    if (rc == 0 && is_last_look && is_complete && !s->culprits.has_witness &&
        mqtt_culprits_guess(&s->culprits, mqtt_item_traits(&a->loaded.items[a->first]))) {
        return keep_culprit(a, 0, e);
    }
    return rc;
}

/* --- setbacks --- */

/* Nothing has moved for a while, and `why` is the latest cause. */
static int check_stuck(struct attempt *a, const struct error *why, struct error *e)
{
    struct mqtt_sender *s = a->s;
    int64_t wait_max_us = (int64_t)settings_count_or_zero(a->settings, "wait_max_ms") * 1000;
    int64_t stuck_us =
        s->pace.stuck_since_us == 0 ? 0 : clock_elapsed_us() - s->pace.stuck_since_us;
    if (wait_max_us > 0 && stuck_us >= wait_max_us) {
        OWNED char *reason = text_format("not taken within max_wait: %s", why->message);
        int rc = find_first(a, e);
        return rc == 1 ? keep(a, &a->loaded.items[a->first], reason, e) : rc;
    }
    if (stuck_us < STUCK_US || s->culprits.has_witness) {
        return 0;
    }
    a->remote->wants_later_rows = s->culprits.hang_ups > 0;
    return error_set(e, MILL_EDOWN, "%s%s", why->message,
                     wait_max_us > 0 ? "" : " (with max_wait, rows that wait are set aside)");
}

/* With max_wait, such a row is set aside instead. @return whether the row's topic now waits */
static bool hold_topic(struct attempt *a, const struct mqtt_flight_item *item,
                       const struct error *why)
{
    struct mqtt_sender *s = a->s;
    bool is_stuck =
        s->pace.stuck_since_us != 0 && clock_elapsed_us() - s->pace.stuck_since_us >= STUCK_US;
    if (a->remote->rest == NULL || settings_count_or_zero(a->settings, "wait_max_ms") > 0 ||
        !(is_stuck || was_held(s, item))) {
        return false;
    }
    held_keys_add(&s->full, mqtt_item_traits(item).topic);
    snprintf(s->rest.reason, sizeof s->rest.reason,
             "%.400s (with max_wait, rows that wait are set aside)", why->message);
    if (is_first_time(s, SAID_FULL)) {
        log_warn("%s: %s; the rows of %.*s wait in the data directory, and other topics go on",
                 a->remote->base.graph->label, s->rest.reason, (int)item->topic.size,
                 item->topic.data);
    }
    return true;
}

/* A row of the flight must be sent again. @param why  from mqtt_flight_send */
static int take_setback(struct attempt *a, uint32_t waiting, struct error *why, struct error *e)
{
    struct mqtt_sender *s = a->s;
    const struct mqtt_flight *f = &a->flight;
    const char *label = a->remote->base.graph->label;
    bool is_suspect = f->ending == MQTT_HUNG_UP && f->count == 1;
    if (is_suspect && mqtt_culprits_hung_up(&s->culprits, mqtt_item_traits(&f->items[0]),
                                            f->reason == MQTT_NOT_AUTHORIZED, clock_elapsed_us())) {
        return keep_culprit(a, f->reason, e);
    }
    if (f->ending == MQTT_ANSWERED) {
        error_set(why, MILL_EDOWN, "%s: the broker takes no messages now: %s",
                  s->client.address.shown, mqtt_reason_text(f->items[waiting].reason));
    }
    bool is_about_row = f->ending == MQTT_ANSWERED || (f->ending == MQTT_DROPPED && f->count == 1);
    if (is_about_row && hold_topic(a, &f->items[waiting], why)) {
        if (f->ending == MQTT_DROPPED) { /* the answer may only be late, so the timeout grows */
            mqtt_pace_set_back(&s->pace, true, clock_elapsed_us());
        }
        return 0;
    }
    if (f->ending == MQTT_HUNG_UP && is_first_time(s, SAID_LOST)) {
        log_warn("%s: %s; unacknowledged messages are sent again", label, why->message);
    } else if (f->ending != MQTT_HUNG_UP && is_first_time(s, SAID_WAITING)) {
        log_warn("%s: %s; the job sends more slowly (option max_messages_per_second)", label,
                 why->message);
    }
    if (!is_suspect) {
        mqtt_culprits_forget(&s->culprits);
    }
    mqtt_pace_set_back(&s->pace, f->ending == MQTT_DROPPED, clock_elapsed_us());
    int rc = is_suspect ? examine_suspect(a, e) : 0;
    return rc == 0 ? check_stuck(a, why, e) : rc;
}

/* The broker is away, which says nothing about the rows. @return rc */
static int note_outage(struct mqtt_sender *s, int rc)
{
    mqtt_culprits_forget(&s->culprits);
    mqtt_pace_set_back(&s->pace, false, clock_elapsed_us());
    s->pace.stuck_since_us = 0;
    return rc;
}

static int send_next(struct attempt *a, struct error *e)
{
    struct mqtt_sender *s = a->s;
    if (mqtt_culprits_is_barred(&s->culprits, mqtt_item_traits(&a->loaded.items[a->first]),
                                clock_elapsed_us())) {
        return keep_culprit(a, 0, e);
    }
    int rc = get_ready(a, e);
    if (rc != 0) {
        return note_outage(s, rc);
    }
    struct error why = {0};
    uint32_t waiting = 0;
    fill_flight(a);
    int send_rc = send_flight(a, &why);
    rc = settle_flight(a, &waiting, e);
    if (rc == 0 && send_rc != 0) {
        *e = why;
        return note_outage(s, send_rc);
    }
    return rc == 0 && waiting < a->flight.count ? take_setback(a, waiting, &why, e) : rc;
}

/* --- a batch --- */

void mqtt_sender_deinit(struct mqtt_sender *s)
{
    memory_free(s->settled);
    s->settled = NULL;
}

static void begin_batch(struct mqtt_sender *s, const struct manifest *m)
{
    mqtt_sender_deinit(s);
    mqtt_culprits_forget(&s->culprits);
    s->epoch = m->epoch;
    s->settled = round_read_settled(m);
}

static void note_rest(struct mqtt_sender *s, const struct manifest *m)
{
    round_note_settled(&s->rest, m, s->settled);
    s->rest.ends_round = s->rest.is_retry && held_keys_are_as_before(&s->full);
    s->rest.pause_ms = ROUND_MS;
}

int mqtt_sender_send(struct mqtt_sender *s, struct remote *r, const struct publication *p,
                     struct error *e)
{
    const struct settings *settings = s->client.settings;
    struct attempt a = {
        .s = s,
        .remote = r,
        .settings = settings,
        .publication = p,
        .kept.remote = r,
        .loaded.bytes.max = s->client.out.max,
        .flight = {.qos = (uint8_t)settings_count(settings, "qos"),
                   .is_retained = settings_flag(settings, "retain")},
        .is_resumed = r->wants_later_rows,
    };
    if (s->settled == NULL || s->epoch != p->manifest->epoch) {
        begin_batch(s, p->manifest);
    }
    held_keys_visit(&s->full, p->manifest->epoch);
    s->pace.rate = (uint32_t)settings_count_or_zero(settings, "rate");
    r->wants_later_rows = false;
    mqtt_outlet_close_if_stale(&s->client);
    int rc = outbox_rows_open(&a.loaded.reader, p, e);
    while (rc == 0 && (rc = find_first(&a, e)) == 1) {
        rc = send_next(&a, e);
    }
    if (rc == 0) {
        error_clear(e);
    }
    mqtt_loaded_rows_close(&a.loaded);
    int kept_rc = kept_rows_finish(&a.kept, e);
    if (kept_rc == 0) {
        note_rest(s, p->manifest);
    }
    if (kept_rc != 0 || rc == 0) { /* copies of refused rows may be lost, or the lane goes on */
        mqtt_sender_deinit(s);
    }
    return kept_rc != 0 ? kept_rc : rc;
}
