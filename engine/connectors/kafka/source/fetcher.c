#include "connectors/kafka/source/fetcher.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/lock.h"
#include "base/log.h"
#include "connectors/kafka/source/client_thread.h"
#include "connectors/kafka/source/connections.h"
#include "connectors/kafka/source/converter.h"
#include "pipeline/data/doubts.h"

#define WAIT_MS    100
#define ASK_MS     2000
#define SPARES_MAX (4 * LIMIT_KAFKA_MESSAGE_BATCHES_READY)
/* After so long without a message, a topic may have been replaced unnoticed. */
#define SILENCE_US (10 * 1000000LL)

/* A cursor, and what librdkafka needs for it. */
struct lane {
    struct partition_cursor partition_cursor;
    rd_kafka_topic_t *topic;
    int32_t number;
    bool is_fetched;
    int64_t heard_us;
    uint64_t connection; /* of the lane's last message */
};

struct range_set {
    struct kafka_range *items;
    uint32_t count;
};

struct fetcher {
    struct client_thread thread;
    rd_kafka_queue_t *queue;
    uint64_t queue_records_max; /* librdkafka stops fetching at either of these */
    uint64_t queue_bytes_max;
    bool wants_headers;
    struct connections connections;

    /* Under the lock. */
    struct range_set assigned; /* items is NULL once the thread has taken the ranges */
    struct message_batch *ready;
    struct message_batch **ready_end;
    uint32_t ready_count;
    struct message_batch *spares;
    uint32_t spare_count;

    /* Used only by the thread. */
    struct range_set ranges;
    uint32_t ranges_begun;
    struct partition_cursor_message_batches message_batches;
    struct lane *lanes;
    uint32_t lane_count;
    uint32_t lane_capacity;
    struct lane *current; /* of the last message, or NULL */
    uint32_t found;       /* the index at which the search for a lane begins */
    uint64_t served_bytes;
    struct buffer headers;
    struct converter converter;
};

/* --- message batches --- */

struct message_batch *fetcher_lend(struct fetcher *f)
{
    LOCKED(&f->thread.lock);
    f->spare_count -= f->spare_count > 0;
    return message_batch_create(&f->spares);
}

void fetcher_give_back(struct fetcher *f, struct message_batch *p)
{
    LOCKED(&f->thread.lock);
    if (f->spare_count == SPARES_MAX) {
        p->next = NULL;
        message_batches_destroy(p);
        return;
    }
    p->next = f->spares;
    f->spares = p;
    f->spare_count++;
}

static struct message_batch *get_message_batch(void *context)
{
    return fetcher_lend(context);
}

static void put_message_batch(void *context, struct message_batch *p)
{
    struct fetcher *f = context;
    LOCKED(&f->thread.lock);
    if (f->assigned.items != NULL) {
        message_batches_destroy(p); /* the batch belongs to the previous ranges */
        return;
    }
    *f->ready_end = p;
    f->ready_end = &p->next;
    if (f->ready_count++ == 0) {
        client_thread_ring(&f->thread);
    }
}

struct message_batch *fetcher_take(struct fetcher *f)
{
    LOCKED(&f->thread.lock);
    struct message_batch *p = f->ready;
    if (p == NULL) {
        return NULL;
    }
    f->ready = p->next;
    f->ready_end = f->ready == NULL ? &f->ready : f->ready_end;
    p->next = NULL;
    if (f->ready_count-- == LIMIT_KAFKA_MESSAGE_BATCHES_READY) {
        pthread_cond_signal(&f->thread.changed);
    }
    return p;
}

/* --- messages and errors from librdkafka's queue --- */

static struct slice pack_headers(struct buffer *b, const rd_kafka_message_t *m)
{
    rd_kafka_headers_t *headers = NULL;
    if (kafka.message_headers(m, &headers) != 0) {
        return (struct slice){NULL, 0};
    }
    const char *name = NULL;
    const void *value = NULL;
    size_t size = 0;
    buffer_trim(b, LIMIT_CHUNK_BYTES);
    mill_pack_map(b, (uint32_t)kafka.header_cnt(headers));
    for (size_t i = 0; kafka.header_get_all(headers, i, &name, &value, &size) == 0; i++) {
        mill_pack_string(b, name, strlen(name));
        mill_pack_string(b, value == NULL ? "" : value, size);
    }
    return buffer_slice(b);
}

struct message fetcher_read_message(const rd_kafka_message_t *m, struct buffer *headers)
{
    return (struct message){
        .offset = (uint64_t)m->offset,
        .time_ms = kafka.message_timestamp(m, NULL),
        .value = {m->payload, m->len},
        .key = {m->key, m->key_len},
        .headers = headers != NULL ? pack_headers(headers, m) : (struct slice){NULL, 0},
    };
}

static void take_error(struct fetcher *f, struct partition_cursor *t, const rd_kafka_message_t *m)
{
    if (m->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
        partition_cursor_end(t, (uint64_t)m->offset);
    } else if (m->err == RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET) {
        partition_cursor_out_of_range(t);
    } else if (!kafka_error_ends_reading(m->err)) {
        log_warn_once(kafka.err2name(m->err), "%s: %s-%d: %s; trying again", f->thread.label,
                      t->range->topic, m->partition, kafka.err2str(m->err));
        partition_cursor_suspect(t);
    } else if (t->state == PARTITION_CURSOR_READING) {
        struct error e;
        error_set(&e, MILL_EFAILED, "%s: %s-%d cannot be read from offset %" PRIu64 ": %s",
                  f->thread.label, t->range->topic, m->partition, t->at.next,
                  kafka.message_errstr(m));
        client_thread_fail(&f->thread, &e);
        t->state = PARTITION_CURSOR_STOPPED;
    }
}

static bool is_of_lane(const rd_kafka_message_t *m, const struct lane *l)
{
    return l->number == m->partition && l->topic == m->rkt;
}

static void leave_lane(struct fetcher *f)
{
    if (f->current != NULL) {
        partition_cursor_flush(&f->current->partition_cursor);
        f->current = NULL;
    }
}

/* Messages come in runs of one partition, and partitions mostly in turn. */
static void enter_lane(struct fetcher *f, const rd_kafka_message_t *m)
{
    for (uint32_t tried = 0; tried < f->lane_count && f->current == NULL; tried++) {
        f->found = (f->found + 1) % f->lane_count;
        f->current = is_of_lane(m, &f->lanes[f->found]) ? &f->lanes[f->found] : NULL;
    }
    if (f->current != NULL) {
        int64_t now_us = clock_elapsed_us();
        if (now_us - f->current->heard_us > SILENCE_US) {
            partition_cursor_suspect(&f->current->partition_cursor);
        }
        f->current->heard_us = now_us;
    }
}

static void report_adoption(const struct fetcher *f, struct partition_cursor *t)
{
    OWNED char *topic = text_format("%s adopts %s", f->thread.label, t->range->topic);
    doubts_note(topic,
                "%s: the topic %s has other messages than the job has read. With --adopt, it goes "
                "on from the position, and skips the messages before it. Leave the option out from "
                "now on",
                f->thread.label, t->range->topic);
    t->has_adopted = false;
}

static void on_message(rd_kafka_message_t *m, void *context)
{
    struct fetcher *f = context;
    f->served_bytes += m->len;
    if (f->current == NULL || !is_of_lane(m, f->current)) {
        leave_lane(f);
        enter_lane(f, m);
    }
    if (f->current != NULL && m->err != 0) {
        take_error(f, &f->current->partition_cursor, m);
    } else if (f->current != NULL) {
        struct lane *l = f->current;
        uint64_t connection = connections_find(&f->connections, m);
        if (connection != l->connection) {
            partition_cursor_suspect(&l->partition_cursor);
            l->connection = connection;
        }
        struct message message = fetcher_read_message(m, f->wants_headers ? &f->headers : NULL);
        if (converter_is_needed(&f->converter) &&
            !converter_run(&f->converter, l->partition_cursor.range->topic, &message)) {
            l->partition_cursor.state = PARTITION_CURSOR_STOPPED;
        }
        partition_cursor_message(&l->partition_cursor, &message);
        if (l->partition_cursor.has_adopted) {
            report_adoption(f, &l->partition_cursor);
        }
    }
}

/* --- lanes --- */

static bool is_lost(const struct lane *l)
{
    return l->partition_cursor.state == PARTITION_CURSOR_LOST ||
           l->partition_cursor.state == PARTITION_CURSOR_REPLACED;
}

/* Builds a request for the first offsets of all lanes, or only of the lost lanes. @owns the
 * caller */
static rd_kafka_topic_partition_list_t *list_beginnings(const struct fetcher *f, bool only_lost)
{
    rd_kafka_topic_partition_list_t *list = kafka.topic_partition_list_new(1);
    for (const struct lane *l = f->lanes; l < f->lanes + f->lane_count; l++) {
        if (!only_lost || is_lost(l)) {
            kafka.topic_partition_list_add(list, l->partition_cursor.range->topic, l->number)
                ->offset = RD_KAFKA_OFFSET_BEGINNING;
        }
    }
    return list;
}

static void stop_lane(struct lane *l)
{
    if (l->is_fetched) {
        (void)kafka.consume_stop(l->topic, l->number);
        l->is_fetched = false;
    }
}

static void start_lane(struct fetcher *f, struct lane *l)
{
    stop_lane(l);
    int64_t offset = (int64_t)partition_cursor_start(&l->partition_cursor);
    l->is_fetched = kafka.consume_start_queue(l->topic, l->number, offset, f->queue) == 0;
    check(l->is_fetched);
}

static void judge_loss(struct fetcher *f, struct partition_cursor *t, uint64_t first)
{
    struct error e;
    if (partition_cursor_drop_mark(t, first)) {
        return;
    }
    if (partition_cursor_skip(t, first, &e) == 0) {
        log_warn("%s: %s", f->thread.label, e.message);
    } else {
        error_prefix(&e, "%s: ", f->thread.label);
        client_thread_fail(&f->thread, &e);
    }
}

/* Asks about all lost lanes in one request, since a request may wait behind a fetch. Without an
 * answer a lane stays lost, and the next round asks again. */
static void judge_losses(struct fetcher *f)
{
    rd_kafka_topic_partition_list_t *list = list_beginnings(f, true);
    bool is_known = kafka.offsets_for_times(f->thread.handle, list, ASK_MS) == 0;
    const rd_kafka_topic_partition_t *answer = list->elems;
    for (struct lane *l = f->lanes; l < f->lanes + f->lane_count && is_known; l++) {
        if (is_lost(l)) {
            if (answer->err == 0 && answer->offset >= 0) {
                judge_loss(f, &l->partition_cursor, (uint64_t)answer->offset);
            }
            answer++;
        }
    }
    kafka.topic_partition_list_destroy(list);
}

static void close_lanes(struct fetcher *f)
{
    for (uint32_t i = 0; i < f->lane_count; i++) {
        stop_lane(&f->lanes[i]);
        kafka.topic_destroy(f->lanes[i].topic);
        partition_cursor_deinit(&f->lanes[i].partition_cursor);
    }
    f->lane_count = 0;
}

static void open_lanes(struct fetcher *f)
{
    while (f->ranges_begun < f->ranges.count) {
        const struct kafka_range *r = &f->ranges.items[f->ranges_begun];
        if (r->to != OFFSET_UNKNOWN && f->lane_count > 0) {
            return;
        }
        f->lanes = memory_room(f->lanes, f->lane_count, &f->lane_capacity, sizeof *f->lanes);
        struct lane *l = &f->lanes[f->lane_count++];
        *l = (struct lane){.topic = kafka.topic_new(f->thread.handle, r->topic, NULL),
                           .number = r->number};
        check(l->topic != NULL);
        f->ranges_begun += partition_cursor_init(
            &l->partition_cursor, r, f->ranges.count - f->ranges_begun, &f->message_batches);
    }
}

/* Opens, closes, stops and restarts lanes according to the states of their cursors. */
static void tend_lanes(struct fetcher *f)
{
    if (f->lane_count == 1 && f->lanes[0].partition_cursor.state == PARTITION_CURSOR_DONE) {
        close_lanes(f);
    }
    open_lanes(f);
    bool has_lost = false;
    for (uint32_t i = 0; i < f->lane_count; i++) {
        if (is_lost(&f->lanes[i])) {
            stop_lane(&f->lanes[i]);
            has_lost = true;
        }
    }
    if (has_lost) {
        judge_losses(f);
    }
    for (uint32_t i = 0; i < f->lane_count; i++) {
        if (f->lanes[i].partition_cursor.state == PARTITION_CURSOR_STOPPED) {
            start_lane(f, &f->lanes[i]);
        }
    }
}

/* --- the thread --- */

static void take_assignment(struct fetcher *f)
{
    pthread_mutex_lock(&f->thread.lock);
    struct range_set assigned = f->assigned;
    f->assigned.items = NULL;
    pthread_mutex_unlock(&f->thread.lock);
    if (assigned.items != NULL) {
        close_lanes(f);
        memory_free(f->ranges.items);
        f->ranges = assigned;
        f->ranges_begun = 0;
    }
}

/* Waits a while if there is nothing to read, or no room. @return whether either is the case */
static bool wait_for_room(struct fetcher *f)
{
    LOCKED(&f->thread.lock);
    bool must_wait = f->lane_count == 0 || f->ready_count >= LIMIT_KAFKA_MESSAGE_BATCHES_READY;
    if (must_wait && f->assigned.items == NULL) {
        client_thread_wait(&f->thread, clock_elapsed_us() + 1000000);
    }
    return must_wait;
}

/* Empties librdkafka's queue. If the queue was full, librdkafka's threads sleep for up to a second
 * before they fetch again. Any request wakes them, so we send a request and ignore its answer. */
static void serve(struct fetcher *f)
{
    f->served_bytes = 0;
    int count = kafka.consume_callback_queue(f->queue, WAIT_MS, on_message, f);
    leave_lane(f);
    if ((uint64_t)count >= f->queue_records_max || f->served_bytes >= f->queue_bytes_max) {
        rd_kafka_topic_partition_list_t *list = list_beginnings(f, false);
        (void)kafka.offsets_for_times(f->thread.handle, list, 0);
        kafka.topic_partition_list_destroy(list);
    }
}

static void *run(void *context)
{
    struct fetcher *f = context;
    while (client_thread_goes_on(&f->thread)) {
        take_assignment(f);
        tend_lanes(f);
        if (!wait_for_room(f)) {
            serve(f);
        }
    }
    close_lanes(f);
    return NULL;
}

/* --- the coordinator's side --- */

void fetcher_assign(struct fetcher *f, const struct kafka_range *ranges, uint32_t count)
{
    struct range_set copy = {memory_zero(count + 1, sizeof *ranges), count};
    for (uint32_t i = 0; i < count; i++) {
        copy.items[i] = ranges[i];
    }
    LOCKED(&f->thread.lock);
    memory_free(f->assigned.items);
    f->assigned = copy;
    message_batches_destroy(f->ready);
    f->ready = NULL;
    f->ready_end = &f->ready;
    f->ready_count = 0;
    pthread_cond_signal(&f->thread.changed);
}

int fetcher_check(struct fetcher *f, struct error *e)
{
    return client_thread_check(&f->thread, e);
}

bool fetcher_find_outage(const struct fetcher *f, struct outage *found)
{
    return outage_read(&f->thread.outage, found);
}

void fetcher_set_wakeup(struct fetcher *f, struct source_wakeup wakeup)
{
    client_thread_set_wakeup(&f->thread, wakeup);
}

static uint64_t read_option(const struct fetcher *f, const char *name)
{
    char text[32] = "";
    size_t size = sizeof text;
    (void)kafka.conf_get(kafka.conf(f->thread.handle), name, text, &size);
    return strtoull(text, NULL, 10);
}

const struct kafka_option fetcher_fixed_options[] = {
    {"auto.offset.reset", "error"},
    {"enable.auto.commit", "false"},
    {"enable.auto.offset.store", "false"},
    {"enable.partition.eof", "true"},
    {"group.id", ""},
    {"isolation.level", "read_committed"},
    {NULL, NULL},
};

/* This client is quiet, since the discovery thread's client warns of brokers that are down. */
static int open_client(struct fetcher *f, const struct source_options *o, struct error *e)
{
    const struct kafka_option defaults[] = {
        {"check.crcs", "true"},
        {"fetch.error.backoff.ms", "200"},
        {"fetch.max.bytes", "4194304"},
        {"fetch.wait.max.ms",
         o->mode.is_bounded ? "10" : "100"}, /* a lane that starts waits this long */
        {"queued.max.messages.kbytes", "8192"},
        {"queued.min.messages", "20000"},
        {NULL, NULL},
    };
    struct kafka_client_spec spec = {RD_KAFKA_CONSUMER,
                                     o->label,
                                     &o->graph->settings,
                                     .defaults = defaults,
                                     .fixed = fetcher_fixed_options,
                                     .configure = connections_watch,
                                     .context = &f->connections,
                                     .is_quiet = true};
    return client_thread_open(&f->thread, &spec, e);
}

int fetcher_open(const struct source_options *o, struct fetcher **result, struct error *e)
{
    struct fetcher *f = memory_zero(1, sizeof *f);
    int rc = open_client(f, o, e);
    rc = rc != 0 ? rc : converter_open(&f->converter, &f->thread, &o->graph->settings, e);
    if (rc != 0) {
        fetcher_close(f);
        return rc;
    }
    f->queue = kafka.queue_new(f->thread.handle);
    f->queue_records_max = read_option(f, "queued.min.messages");
    f->queue_bytes_max = read_option(f, "queued.max.messages.kbytes") * 1000;
    f->wants_headers = settings_flag(&o->graph->settings, "wants_headers");
    f->ready_end = &f->ready;
    f->message_batches =
        (struct partition_cursor_message_batches){get_message_batch, put_message_batch, f};
    buffer_init(&f->headers, UINT32_MAX);
    client_thread_start(&f->thread, run, f);
    *result = f;
    return 0;
}

void fetcher_close(struct fetcher *f)
{
    if (f == NULL) {
        return;
    }
    client_thread_stop(&f->thread);
    if (f->queue != NULL) {
        kafka.queue_destroy(f->queue);
    }
    converter_close(&f->converter);
    client_thread_close(&f->thread);
    message_batches_destroy(f->ready);
    message_batches_destroy(f->spares);
    buffer_deinit(&f->headers);
    memory_free(f->assigned.items);
    memory_free(f->ranges.items);
    memory_free(f->lanes);
    memory_free(f);
}
