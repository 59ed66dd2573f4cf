/* Reading partitions. A consumer sends a fetch only when the answer will bring something. */
#include "client.h"

#define SHORT_FETCHES 0.1 /* the share of fetches that bring only a little of each partition */
#define SHORT_RECORDS 8

struct consumer {
    struct vector cursors;
    struct timer news; /* a log has changed */
    struct timer idle; /* a fetch that finds nothing would return now */
    int64_t wait_us;
    bool reports_ends;
    bool is_fetching;
};

/* What a fetch brings for one partition. */
struct fetched {
    struct cursor *cursor;
    code_t code;
    int64_t next;
    rd_kafka_event_t *events;
};

enum news { NO_NEWS, AT_END, HAS_NEWS };

static enum news find_news(const rd_kafka_t *k, const struct cursor *c)
{
    const struct partition *p = fake_partition(c->topic->topic, c->partition);
    if (p == NULL || c->is_out_of_range) {
        return c->is_missing || c->is_out_of_range ? NO_NEWS : HAS_NEWS;
    }
    int64_t end = fake_log_end(p, k->reads_committed);
    if (c->next < end || c->next > p->end) {
        return HAS_NEWS;
    }
    return k->consumer->reports_ends && c->next == end && c->reported_end != end ? AT_END : NO_NEWS;
}

static code_t read_log(const rd_kafka_t *k, struct fetched *f, int64_t most)
{
    struct cursor *c = f->cursor;
    const struct partition *p = fake_partition(c->topic->topic, c->partition);
    if (p == NULL) {
        return ERR(_UNKNOWN_PARTITION);
    }
    f->next = c->next < 0 ? fake_log_find(p, c->next, k->reads_committed) : c->next;
    if (f->next < p->start || f->next > p->end) {
        return ERR(_AUTO_OFFSET_RESET);
    }
    rd_kafka_event_t **end = &f->events;
    const struct record *r = NULL;
    while (most-- > 0 && (r = fake_log_next(p, &f->next, k->reads_committed)) != NULL) {
        *end = NEW(rd_kafka_event_t, fake_message_of(r, c->topic, c->partition), .record = r,
                   .cursor = c);
        end = &(*end)->next;
    }
    return 0;
}

static void serve_fetch(struct request *r)
{
    const struct vector *cursors = &r->client->consumer->cursors;
    struct vector *all = r->result = fake_zero(1, sizeof *all);
    bool is_short = fake_happens(SHORT_FETCHES);
    uint32_t first = (uint32_t)fake_random(cursors->count);
    for (uint32_t i = 0; i < cursors->count; i++) {
        struct cursor *c = cursors->items[(first + i) % cursors->count];
        enum news news = find_news(r->client, c);
        if (news != NO_NEWS) {
            struct fetched *f = NEW(struct fetched, c, .next = c->next);
            int64_t most = is_short ? fake_random(SHORT_RECORDS) : INT64_MAX;
            f->code = news == AT_END ? ERR(_PARTITION_EOF) : read_log(r->client, f, most);
            fake_push(all, f);
        }
    }
}

static void deliver(struct fetched *f)
{
    struct cursor *c = f->cursor;
    c->next = f->next;
    c->is_missing = f->code == ERR(_UNKNOWN_PARTITION);
    c->is_out_of_range = f->code == ERR(_AUTO_OFFSET_RESET);
    c->reported_end = f->code == ERR(_PARTITION_EOF) ? f->next : c->reported_end;
    while (f->events != NULL) {
        rd_kafka_event_t *event = f->events;
        f->events = event->next;
        fake_queue_add(c->queue, event);
    }
    if (f->code != 0) {
        rd_kafka_message_t m = {f->code, c->topic, c->partition, .offset = f->next};
        fake_queue_add(c->queue, NEW(rd_kafka_event_t, m, .cursor = c));
    }
}

static void finish_fetch(struct request *r)
{
    const struct vector *all = r->result;
    EACH (struct fetched, f, *all) {
        if (!f->cursor->is_stopped) {
            deliver(f);
        }
    }
    r->client->consumer->is_fetching = false;
    fake_timer_hasten(&r->client->consumer->news, 0);
}

static void fetch(void *client)
{
    rd_kafka_t *k = client;
    k->consumer->is_fetching = true;
    fake_timer_stop(&k->consumer->idle);
    fake_send(k, &(struct request){FAKE_FETCH, serve_fetch, finish_fetch, .retries = FOREVER});
}

static void look_for_news(void *client)
{
    rd_kafka_t *k = client;
    struct consumer *c = k->consumer;
    for (uint32_t i = 0; i < c->cursors.count && !c->is_fetching; i++) {
        enum news news = find_news(k, c->cursors.items[i]);
        if (news == HAS_NEWS) {
            fetch(k);
        } else if (news == AT_END) {
            fake_timer_hasten(&c->idle, c->wait_us);
        }
    }
}

/* --- the caller's side --- */

void fake_consumer_open(rd_kafka_t *k)
{
    k->consumer = NEW(struct consumer, .news = {look_for_news, k, .life = &k->life},
                      .idle = {fetch, k, .life = &k->life},
                      .wait_us = fake_client_us(k, "fetch.wait.max.ms", 500),
                      .reports_ends = fake_client_has(k, "enable.partition.eof", "true"));
}

void fake_consumer_close(const rd_kafka_t *k)
{
    REQUIRE(k->consumer->cursors.count == 0, "partitions are stopped before their client ends");
}

static struct cursor *find_cursor(const rd_kafka_t *k, const char *topic, int32_t partition)
{
    REQUIRE(k->consumer != NULL && !k->is_destroyed, "only a consumer reads");
    EACH (struct cursor, c, k->consumer->cursors) {
        if (c->partition == partition && strcmp(c->topic->topic->name, topic) == 0) {
            return c;
        }
    }
    return NULL;
}

static int api_consume_start_queue(rd_kafka_topic_t *t, int32_t partition, int64_t offset,
                                   rd_kafka_queue_t *q)
{
    rd_kafka_t *k = t->client;
    REQUIRE(t->references > 0 && q->references > 0, "what is destroyed is not used");
    REQUIRE(find_cursor(k, t->topic->name, partition) == NULL, "a partition is started once");
    check(fake_client_has(k, "auto.offset.reset", "error"));
    if (partition < 0 || offset < RD_KAFKA_OFFSET_BEGINNING) {
        fake.last_error = partition < 0 ? ERR(_UNKNOWN_PARTITION) : ERR(_INVALID_ARG);
        return -1;
    }
    fake_push(&k->consumer->cursors, NEW(struct cursor, t, partition, q, offset,
                                         RD_KAFKA_OFFSET_INVALID, .reported_end = -1));
    fake_push(fake_log_readers(t->topic, partition), &k->consumer->news);
    fake_timer_hasten(&k->consumer->news, 0);
    return 0;
}

static int api_consume_stop(rd_kafka_topic_t *t, int32_t partition)
{
    struct cursor *c = find_cursor(t->client, t->topic->name, partition);
    REQUIRE(c != NULL && t->references > 0, "only a started partition is stopped");
    c->is_stopped = true;
    fake_remove(&t->client->consumer->cursors, c);
    fake_remove(fake_log_readers(t->topic, partition), &t->client->consumer->news);
    return 0;
}

static code_t api_position(rd_kafka_t *k, list_t *list)
{
    EACH_PARTITION (p, list) {
        const struct cursor *c = find_cursor(k, p->topic, p->partition);
        p->offset = c == NULL ? RD_KAFKA_OFFSET_INVALID : c->position;
    }
    return 0;
}

void fake_install_consumer(void)
{
    kafka.consume_start_queue = api_consume_start_queue;
    kafka.consume_stop = api_consume_stop;
    kafka.position = api_position;
}
