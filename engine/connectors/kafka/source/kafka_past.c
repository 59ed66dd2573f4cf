#include "connectors/kafka/source/kafka_past.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/failpoint.h"
#include "base/min_max.h"
#include "connectors/kafka/source/fetcher.h"

#define WAIT_MS         20
#define ANSWER_MS       30000 /* how long the brokers may be silent */
#define TOPIC_BYTES_MAX 255

/* A partition that is read. */
struct kafka_lane {
    char name[TOPIC_BYTES_MAX + 1]; /* of its topic */
    int32_t number;
    rd_kafka_topic_t *topic;
    rd_kafka_queue_t *queue; /* NULL: it is not fetched */
    uint64_t next;           /* the queue has what follows this offset */
    int64_t first;           /* with `end`, as the brokers reported; 0 until then */
    int64_t end;
};

/* The details of a block. */
struct wanted {
    const struct source_block *block;
    uint32_t count;
    uint64_t mark_end;
    uint64_t mark_hash;
    struct kafka_lane *lane;
    bool is_span; /* any messages before mark_end will do, up to `count` */
};

static struct kafka_finder *of(struct source_finder *f)
{
    return (struct kafka_finder *)f;
}

static struct kafka_position mark_of(const struct messages *m)
{
    struct message last = messages_get(m, m->count - 1);
    return position_after(&last);
}

void kafka_past_describe(struct source *s, const struct source_block *block,
                         const struct source_done *done, struct buffer *details)
{
    (void)s;
    (void)done;
    const struct messages *m = &((const struct message_batch *)block->input)->messages;
    struct kafka_position mark = mark_of(m);
    (void)!bytes_add_string(details, m->topic.data, m->topic.size);
    (void)!bytes_add_u32(details, (uint32_t)m->partition);
    (void)!bytes_add_u32(details, m->count);
    (void)!bytes_add_u64(details, mark.mark_end);
    (void)!bytes_add_u64(details, mark.mark_hash);
}

/* --- the client --- */

static int64_t answer_ms(void)
{
    return (int64_t)failpoint_limit("TIDEMILL_TEST_KAFKA_ANSWER_MS", ANSWER_MS);
}

static int open_client(struct kafka_finder *f, struct error *e)
{
    static const struct kafka_option defaults[] = {
        {"check.crcs", "true"},
        {"fetch.error.backoff.ms", "200"},
        {"fetch.max.bytes", "4194304"},
        {"fetch.wait.max.ms", "10"},
        {"queued.max.messages.kbytes", "2048"}, /* of each partition */
        {"queued.min.messages", "10000"},
        {NULL, NULL},
    };
    const struct settings *settings = &f->base.graph->settings;
    struct kafka_client_spec spec = {
        RD_KAFKA_CONSUMER, f->label, settings, .defaults = defaults, .fixed = fetcher_fixed_options,
        .is_quiet = true};
    int rc = client_thread_open(&f->client, &spec, e);
    rc = rc == 0 ? converter_open(&f->converter, &f->client, settings, e) : rc;
    f->has_client = rc == 0;
    if (rc != 0) {
        converter_close(&f->converter);
        f->converter = (struct converter){0};
        client_thread_close(&f->client);
    }
    return rc;
}

static void stop_lane(struct kafka_lane *l)
{
    if (l->queue != NULL) {
        (void)kafka.consume_stop(l->topic, l->number);
        kafka.queue_destroy(l->queue);
        l->queue = NULL;
    }
}

static void close_lane(struct kafka_lane *l)
{
    if (l != NULL) {
        stop_lane(l);
        kafka.topic_destroy(l->topic);
        memory_free(l);
    }
}

static struct kafka_lane *lane_of(struct kafka_finder *f, uint32_t index, struct slice topic,
                                  int32_t number)
{
    if (index >= f->lane_count) {
        f->lanes = memory_grow(f->lanes, (index + 1) * sizeof(struct kafka_lane *));
        while (f->lane_count <= index) {
            f->lanes[f->lane_count++] = NULL;
        }
    }
    struct kafka_lane *l = f->lanes[index];
    if (l == NULL || l->number != number || !slice_is(topic, l->name)) {
        close_lane(l);
        l = f->lanes[index] = memory_zero(1, sizeof *l);
        memcpy(l->name, topic.data, topic.size);
        l->number = number;
        l->topic = kafka.topic_new(f->client.handle, l->name, NULL);
        check(l->topic != NULL);
    }
    return l;
}

static int read_details(struct kafka_finder *f, const struct recorded_block *b, struct wanted *w,
                        struct error *e)
{
    struct reader in = reader_of(b->details);
    struct slice topic = reader_string(&in);
    int32_t number = (int32_t)reader_u32(&in);
    *w = (struct wanted){.block = &b->block, .count = reader_u32(&in)};
    w->mark_end = reader_u64(&in);
    w->mark_hash = reader_u64(&in);
    if (in.failed || w->count == 0 || topic.size == 0 || topic.size > TOPIC_BYTES_MAX ||
        b->block.partition >= LIMIT_KAFKA_PARTITIONS_MAX) {
        return section_fail(e);
    }
    int rc = f->has_client ? 0 : open_client(f, e);
    w->lane = rc == 0 ? lane_of(f, (uint32_t)b->block.partition, topic, number) : NULL;
    return rc;
}

/* --- checking that the messages still exist --- */

static int say_silent(const struct kafka_finder *f, const struct wanted *w, struct error *e)
{
    return error_set(e, MILL_EFAILED, "%s: %s cannot be read again: the brokers do not answer",
                     f->label, w->block->partition_name);
}

static int say_other(const struct wanted *w, struct error *e)
{
    return error_set(e, MILL_ENOENT,
                     "%s does not have the messages that the job read at the offsets %" PRIu64
                     " to %" PRIu64 ": the topic was compacted, deleted or created again",
                     w->block->partition_name, w->block->start, w->mark_end - 1);
}

static int ask_range(struct kafka_finder *f, const struct wanted *w, struct error *e)
{
    struct kafka_lane *l = w->lane;
    int64_t first = 0;
    int64_t end = 0;
    rd_kafka_resp_err_t code = kafka.query_watermark_offsets(f->client.handle, l->name, l->number,
                                                             &first, &end, (int)answer_ms());
    if (code == RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION ||
        code == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART) {
        return say_other(w, e);
    }
    if (code != 0) {
        return error_set(e, MILL_EFAILED, "%s: %s cannot be read again: %s", f->label,
                         w->block->partition_name, kafka.err2str(code));
    }
    l->first = first;
    l->end = end;
    return 0;
}

static int find_range(struct kafka_finder *f, const struct wanted *w, bool asks, struct error *e)
{
    const struct kafka_lane *l = w->lane;
    int rc = asks || (uint64_t)l->end < w->mark_end ? ask_range(f, w, e) : 0;
    if (rc != 0) {
        return rc;
    }
    if ((uint64_t)l->first > w->block->start) {
        return error_set(e, MILL_ENOENT,
                         "the offsets of %s before %" PRId64
                         " were deleted, usually by the topic's retention",
                         w->block->partition_name, l->first);
    }
    return (uint64_t)l->end < w->mark_end ? say_other(w, e) : 0;
}

int kafka_past_find(struct source_finder *f, const struct recorded_block *b, struct error *e)
{
    struct wanted w;
    if (f->graph == NULL) {
        return 0;
    }
    int rc = read_details(of(f), b, &w, e);
    return rc == 0 ? find_range(of(f), &w, false, e) : rc;
}

/* --- reading --- */

/* After its queue was full, the library sleeps for up to a second. Any request wakes it. */
static void wake(const struct kafka_finder *f, const struct kafka_lane *l)
{
    rd_kafka_topic_partition_list_t *list = kafka.topic_partition_list_new(1);
    kafka.topic_partition_list_add(list, l->name, l->number)->offset = RD_KAFKA_OFFSET_BEGINNING;
    (void)kafka.offsets_for_times(f->client.handle, list, 0);
    kafka.topic_partition_list_destroy(list);
}

static int add_message(struct kafka_finder *f, const struct wanted *w, const rd_kafka_message_t *m,
                       struct messages *into, struct error *e)
{
    struct message message = fetcher_read_message(m, f->wants_headers ? &f->headers : NULL);
    w->lane->next = message.offset + 1;
    if (message.offset < w->block->start || (w->is_span && message.offset >= w->mark_end)) {
        return 0;
    }
    if (converter_is_needed(&f->converter) &&
        !converter_run(&f->converter, w->lane->name, &message)) {
        return client_thread_check(&f->client, e);
    }
    messages_add(into, &message);
    return 0;
}

/* An end-of-partition event may be stale: the job may have read further since. */
static int take_error(struct kafka_finder *f, const struct wanted *w, const rd_kafka_message_t *m,
                      struct error *e)
{
    if (m->err == RD_KAFKA_RESP_ERR__PARTITION_EOF && (uint64_t)m->offset < w->mark_end) {
        return find_range(f, w, true, e);
    }
    if (m->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
        w->lane->next = w->mark_end;
        return w->is_span ? 0 : say_other(w, e);
    }
    if (m->err == RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET) {
        int rc = find_range(f, w, true, e);
        return rc != 0 ? rc : say_other(w, e);
    }
    if (kafka_error_ends_reading(m->err)) {
        return error_set(e, MILL_EFAILED, "%s: %s cannot be read again: %s", f->label,
                         w->block->partition_name, kafka.message_errstr(m));
    }
    return 0;
}

static bool lacks_messages(const struct wanted *w, const struct messages *m)
{
    return w->lane->next < w->mark_end && m->count < w->count &&
           !(w->is_span && messages_are_full(m));
}

static int read_messages(struct kafka_finder *f, const struct wanted *w, struct messages *into,
                         struct error *e)
{
    struct kafka_lane *l = w->lane;
    int64_t silent_us = 0; /* when the silence began */
    int rc = 0;
    while (rc == 0 && lacks_messages(w, into)) {
        rd_kafka_message_t *m = kafka.consume_queue(l->queue, silent_us == 0 ? 0 : WAIT_MS);
        if (m != NULL && m->err == 0) {
            silent_us = 0;
            rc = add_message(f, w, m, into, e);
        } else if (m != NULL) {
            rc = take_error(f, w, m, e);
        } else if (silent_us == 0) {
            silent_us = clock_elapsed_us();
            wake(f, l);
        } else if (!client_thread_goes_on(&f->client)) {
            rc = client_thread_check(&f->client, e);
        } else if ((clock_elapsed_us() - silent_us) / 1000 > answer_ms()) {
            rc = find_range(f, w, true, e);
            rc = rc == 0 ? say_silent(f, w, e) : rc;
        }
        if (m != NULL) {
            kafka.message_destroy(m);
        }
    }
    return rc;
}

static void start_lane(struct kafka_finder *f, struct kafka_lane *l, uint64_t offset)
{
    stop_lane(l);
    l->queue = kafka.queue_new(f->client.handle);
    l->next = offset;
    int rc = kafka.consume_start_queue(l->topic, l->number, (int64_t)offset, l->queue);
    check(rc == 0);
}

static bool are_wanted(const struct messages *m, const struct wanted *w)
{
    if (m->count != w->count) {
        return false;
    }
    struct kafka_position mark = mark_of(m);
    return mark.mark_end == w->mark_end && mark.mark_hash == w->mark_hash;
}

/* @param result  is set unless this fails */
static int fetch(struct kafka_finder *f, const struct wanted *w, struct message_batch **result,
                 struct error *e)
{
    int rc = w->lane->queue == NULL ? find_range(f, w, false, e) : 0;
    if (rc != 0) {
        return rc;
    }
    if (w->lane->queue == NULL || w->lane->next > w->block->start) {
        start_lane(f, w->lane, w->block->start);
    }
    struct message_batch *p = message_batch_create(&f->spares);
    rc = read_messages(f, w, &p->messages, e);
    rc = rc == 0 && !w->is_span && !are_wanted(&p->messages, w) ? say_other(w, e) : rc;
    if (rc != 0) {
        stop_lane(w->lane);
        kafka_past_give_back(&f->base, p);
        return rc;
    }
    *result = p;
    return 0;
}

/* --- spans --- */

/* @param block  out: `w` points to it */
static int want_span(struct kafka_finder *f, const struct kafka_span *span,
                     struct source_block *block, struct wanted *w, struct error *e)
{
    const struct kafka_partition *p = span->partition;
    struct slice topic = {p->topic, min_u64(strlen(p->topic), TOPIC_BYTES_MAX)};
    *block = (struct source_block){.partition_name = p->name, .start = span->from};
    *w = (struct wanted){block, UINT32_MAX, .mark_end = span->end, .is_span = true};
    int rc = f->has_client ? 0 : open_client(f, e);
    w->lane = rc == 0 ? lane_of(f, span->index, topic, p->number) : NULL;
    return rc;
}

int kafka_past_find_oldest(struct kafka_finder *f, const struct kafka_span *span, uint64_t *oldest,
                           struct error *e)
{
    struct source_block block;
    struct wanted w;
    int rc = want_span(f, span, &block, &w, e);
    rc = rc == 0 ? ask_range(f, &w, e) : rc;
    if (rc != 0) {
        return rc;
    }
    *oldest = (uint64_t)w.lane->first;
    return (uint64_t)w.lane->end < span->end ? say_other(&w, e) : 0;
}

int kafka_past_read(struct kafka_finder *f, struct kafka_span *span, bool only_one,
                    struct message_batch **result, struct error *e)
{
    struct source_block block;
    struct wanted w;
    int rc = want_span(f, span, &block, &w, e);
    w.count = only_one ? 1 : w.count;
    rc = rc == 0 ? fetch(f, &w, result, e) : rc;
    if (rc != 0) {
        return rc;
    }
    struct message_batch *p = *result;
    span->from = min_u64(w.lane->next, span->end);
    if (only_one || span->from == span->end) {
        stop_lane(w.lane);
    }
    if (p->messages.count == 0) {
        kafka_past_give_back(&f->base, p);
        return 0;
    }
    p->partition = span->index;
    p->after = mark_of(&p->messages);
    p->messages.topic = slice_of(w.lane->name);
    p->messages.partition = w.lane->number;
    *(f->ahead == NULL ? &f->ahead : &f->last_ahead->next) = p;
    f->last_ahead = p;
    return 0;
}

static struct message_batch *take_ahead(struct kafka_finder *f)
{
    struct message_batch *p = f->ahead;
    f->ahead = p->next;
    p->next = NULL;
    return p;
}

void kafka_past_drop_ahead(struct kafka_finder *f)
{
    while (f->ahead != NULL) {
        kafka_past_give_back(&f->base, take_ahead(f));
    }
}

/* --- the finder --- */

static bool is_ahead(const struct kafka_finder *f, const struct wanted *w)
{
    return f->ahead != NULL && f->ahead->partition == w->block->partition &&
           are_wanted(&f->ahead->messages, w);
}

int kafka_past_take(struct source_finder *base, const struct recorded_block *b,
                    struct source_block *block, struct error *e)
{
    struct kafka_finder *f = of(base);
    struct wanted w;
    int rc = read_details(f, b, &w, e);
    struct message_batch *p = rc == 0 && is_ahead(f, &w) ? take_ahead(f) : NULL;
    rc = rc == 0 && p == NULL ? fetch(f, &w, &p, e) : rc;
    if (rc != 0) {
        return rc;
    }
    p->messages.topic.size = strlen(w.lane->name);
    p->messages.topic.data = arena_copy(base->arena, w.lane->name, p->messages.topic.size + 1);
    p->messages.partition = w.lane->number;
    p->after.next = b->next;
    block->reader = &message_batch_reader;
    block->input = p;
    return 0;
}

void kafka_past_give_back(struct source_finder *f, void *input)
{
    struct message_batch *p = input;
    p->next = of(f)->spares;
    of(f)->spares = p;
}

int kafka_past_open(struct source_finder *f, const struct source_options *o, struct error *e)
{
    (void)e;
    of(f)->label = o->label;
    of(f)->wants_headers = settings_flag(&o->graph->settings, "wants_headers");
    buffer_init(&of(f)->headers, UINT32_MAX);
    return 0;
}

void kafka_past_close(struct source_finder *base)
{
    struct kafka_finder *f = of(base);
    for (uint32_t i = 0; i < f->lane_count; i++) {
        close_lane(f->lanes[i]);
    }
    if (f->has_client) {
        converter_close(&f->converter);
        client_thread_close(&f->client);
    }
    memory_free(f->lanes);
    message_batches_destroy(f->spares);
    message_batches_destroy(f->ahead);
    buffer_deinit(&f->headers);
}
