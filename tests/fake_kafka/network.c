#include "network.h"

#include "client.h"

#define API_VERSIONS 18
#define RECONNECT_US (500 * MS)
#define LOG_ERROR    3

static const struct {
    const char *name;
    int16_t api;
    enum route route;
} kinds[FAKE_REQUEST_KINDS] = {
    [FAKE_METADATA] = {"Metadata", 3, TO_LEADER},
    [FAKE_LIST_OFFSETS] = {"ListOffsets", 2, TO_LEADER},
    [FAKE_CREATE_TOPICS] = {"CreateTopics", 19, TO_LEADER},
    [FAKE_DESCRIBE_CONFIGS] = {"DescribeConfigs", 32, TO_LEADER},
    [FAKE_DELETE_RECORDS] = {"DeleteRecords", 21, TO_LEADER},
    [FAKE_FETCH] = {"Fetch", 1, TO_LEADER},
    [FAKE_PRODUCE] = {"Produce", 0, TO_LEADER},
    [FAKE_INIT_PRODUCER] = {"InitProducerId", 22, TO_COORDINATOR},
    [FAKE_ADD_PARTITIONS] = {"AddPartitionsToTxn", 24, TO_COORDINATOR},
    [FAKE_ADD_OFFSETS] = {"AddOffsetsToTxn", 25, TO_COORDINATOR},
    [FAKE_TRANSACTION_OFFSETS] = {"TxnOffsetCommit", 28, TO_LEADER},
    [FAKE_COMMIT_TRANSACTION] = {"EndTxn(commit)", 26, TO_COORDINATOR},
    [FAKE_ABORT_TRANSACTION] = {"EndTxn(abort)", 26, TO_COORDINATOR},
    [FAKE_JOIN_GROUP] = {"JoinGroup", 11, TO_COORDINATOR},
    [FAKE_SYNC_GROUP] = {"SyncGroup", 14, TO_COORDINATOR},
    [FAKE_HEARTBEAT] = {"Heartbeat", 12, TO_COORDINATOR},
    [FAKE_LEAVE_GROUP] = {"LeaveGroup", 13, TO_COORDINATOR},
    [FAKE_DESCRIBE_GROUP] = {"DescribeGroups", 15, TO_LEADER},
    [FAKE_COMMIT_OFFSETS] = {"OffsetCommit", 8, TO_COORDINATOR},
    [FAKE_FETCH_OFFSETS] = {"OffsetFetch", 9, TO_COORDINATOR},
};

const char *fake_request_name(enum fake_request_kind kind)
{
    return kinds[kind].name;
}

bool fake_is_reachable(const rd_kafka_t *client)
{
    return !fake.is_down && !fake.is_cut_off[client->life.process];
}

/* --- who hears of a request --- */

static void trace(const struct request *r, const char *what)
{
    TRACE("process %u client %u: %s %s%s", r->client->life.process, r->client->number,
          kinds[r->kind].name, what, r->code == 0 ? "" : kafka.err2name(r->code));
}

/* @return whether the process still runs */
static bool step(const struct request *r, enum fake_step which)
{
    const struct life *life = &r->client->life;
    if (fake.host.on_step != NULL) {
        fake.host.on_step(life->process, r->kind, which);
    }
    return !life->is_over && !fake.is_frozen[life->process];
}

static void intercept_request(rd_kafka_t *k, int16_t api)
{
    if (k->on_request != NULL) {
        k->on_request(k, -1, BROKER_NAME, BROKER_ID, api, 0, 0, 0, k->request_context);
    }
}

static void intercept_reply(rd_kafka_t *k, int16_t api, code_t code)
{
    if (k->on_reply != NULL) {
        k->on_reply(k, -1, BROKER_NAME, BROKER_ID, api, 0, 0, 0, 0, code, k->reply_context);
    }
}

/* --- the end of a request --- */

static void send_next_after(struct connection *c, int64_t us)
{
    if (c->current == NULL && c->waiting.count > 0 && c->timer.place == 0) {
        fake_timer_set(&c->timer, us);
    }
}

void fake_cancel(struct request *r)
{
    if (r != NULL) {
        r->is_over = true;
        fake_timer_stop(&r->timer);
        fake_remove(&r->connection->waiting, r);
    }
}

static void finish(struct request *r)
{
    fake_cancel(r);
    if (r->finish != NULL) {
        r->finish(r);
    }
    fake.host.wake(r->client);
}

static void end_retries(void *request)
{
    struct request *r = request;
    r->retries = 0;
    if (r->connection->current != r) {
        r->code = ERR(_TIMED_OUT);
        finish(r);
    }
}

static void end_try(struct connection *c, code_t code, void *result)
{
    struct request *r = c->current;
    c->current = c->awaited = NULL;
    fake_timer_stop(&c->timer);
    intercept_reply(c->client, kinds[r->kind].api, c->is_open ? 0 : code);
    bool may_pass =
        !c->is_open || code == ERR(CONCURRENT_TRANSACTIONS) || code == ERR(UNSTABLE_OFFSET_COMMIT);
    if (!r->is_over && may_pass && r->retries > 0) {
        r->retries--;
        fake_push(&c->waiting, r);
    } else if (!r->is_over) {
        r->code = code;
        r->result = result;
        finish(r);
    }
    send_next_after(c, may_pass ? c->client->backoff_us : 0);
}

/* --- the wire --- */

static bool strikes(const struct request *r, double share)
{
    return r->client->life.process != 0 && fake_happens(share);
}

static void break_connection(struct connection *c)
{
    c->awaited = NULL;
    c->is_open = false;
    fake_timer_hasten(&c->timer,
                      fake_happens(0.5) ? fake_latency_us() : fake_random(fake.network.late_us));
}

static void take_answer(void *request)
{
    struct request *copy = request;
    if (copy->connection->awaited == copy) {
        end_try(copy->connection, copy->code, copy->result);
    }
}

static void reach_client(void *request)
{
    struct request *copy = request;
    if (copy->connection->awaited != copy) {
        return;
    }
    if (step(copy, FAKE_ANSWERED)) {
        take_answer(copy);
    } else {
        copy->timer.fire = take_answer;
        fake_timer_set(&copy->timer, 0);
    }
}

void fake_answer(struct request *copy)
{
    bool is_awaited = copy->connection->awaited == copy;
    trace(copy, is_awaited ? "is served " : "is served, though given up ");
    if (!is_awaited) {
        return;
    }
    if (strikes(copy, fake.network.lost_answers)) {
        trace(copy, "loses its answer ");
        break_connection(copy->connection);
        return;
    }
    int64_t us = fake_latency_us();
    if (strikes(copy, fake.network.late_answers)) {
        trace(copy, "has a late answer ");
        us += fake_random(fake.network.late_us);
    }
    copy->timer = (struct timer){reach_client, copy, .life = &copy->client->life};
    fake_timer_set(&copy->timer, us);
}

static void reach_broker(void *request)
{
    struct request *copy = request;
    if (!fake.is_down) {
        copy->serve(copy);
        if (!copy->is_held) {
            fake_answer(copy);
        }
    }
}

void fake_kafka_trap(uint32_t process, enum fake_request_kind kind, bool is_served)
{
    fake.trap = (struct trap){process, kind, is_served, .is_set = true};
}

bool fake_kafka_release(void)
{
    struct request *caught = fake.trap.caught;
    fake.trap = (struct trap){0};
    if (caught != NULL) {
        reach_broker(caught);
    }
    return caught != NULL;
}

static bool springs_trap(const struct request *r)
{
    struct trap *t = &fake.trap;
    if (!t->is_set || t->kind != r->kind || t->process != r->client->life.process) {
        return false;
    }
    t->is_set = false;
    t->caught = fake_copy(r, sizeof *r);
    if (t->is_served) {
        fake_kafka_release();
    }
    return true;
}

static void transmit(struct connection *c, const struct request *r)
{
    if (springs_trap(r) || strikes(r, fake.network.lost_requests)) {
        trace(r, "is lost");
        break_connection(c);
        return;
    }
    struct request *copy = c->awaited = fake_copy(r, sizeof *r);
    int64_t us = fake_latency_us();
    if (strikes(r, fake.network.late_requests)) {
        trace(r, "is late");
        us += fake_random(fake.network.late_us);
        if (fake_happens(0.5)) {
            break_connection(c);
        }
    }
    copy->timer = (struct timer){reach_broker, .context = copy};
    fake_timer_set(&copy->timer, us);
}

static void begin_try(struct connection *c, struct request *r)
{
    if (!step(r, FAKE_SENDING) || r->is_over || !fake_is_reachable(c->client)) {
        send_next_after(c, 0);
        return;
    }
    if (!c->is_open) {
        c->is_open = true;
        intercept_request(c->client, API_VERSIONS);
    }
    intercept_request(c->client, kinds[r->kind].api);
    fake_remove(&c->waiting, r);
    c->current = r;
    fake_timer_set(&c->timer, r->timeout_us != 0 ? r->timeout_us : c->client->socket_timeout_us);
    transmit(c, r);
    (void)step(r, FAKE_SENT);
}

/* --- connections --- */

static void tend(void *connection)
{
    struct connection *c = connection;
    if (c->current != NULL) {
        code_t code = c->is_open ? ERR(_TIMED_OUT) : ERR(_TRANSPORT);
        trace(c->current, c->is_open ? "times out" : "has a broken connection");
        c->is_open = false;
        end_try(c, code, NULL);
    } else if (c->waiting.count > 0 && fake_is_reachable(c->client)) {
        begin_try(c, c->waiting.items[0]);
    }
}

void fake_connection_init(struct connection *c, rd_kafka_t *client)
{
    *c = (struct connection){client, .timer = {tend, c, .life = &client->life}};
}

void fake_connection_review(struct connection *c)
{
    if (fake_is_reachable(c->client)) {
        send_next_after(c, fake_random(RECONNECT_US));
    } else if (c->is_open) {
        break_connection(c);
    }
}

struct request *fake_send(rd_kafka_t *client, const struct request *request)
{
    REQUIRE(!client->is_destroyed, "a destroyed client is not used");
    struct request *r = fake_copy(request, sizeof *r);
    r->client = client;
    r->connection = &client->connections[kinds[r->kind].route];
    r->timer = (struct timer){end_retries, r, .life = &client->life};
    if (r->retry_us != 0) {
        fake_timer_set(&r->timer, r->retry_us);
    }
    fake_push(&r->connection->waiting, r);
    send_next_after(r->connection, 0);
    return r;
}

code_t fake_call(rd_kafka_t *client, struct request *request, int timeout_ms)
{
    int64_t until_us = fake_deadline(timeout_ms);
    struct request *r = fake_send(client, request);
    while (!r->is_over && fake_wait(client, until_us)) {
    }
    if (r->is_over) {
        request->result = r->result;
        return r->code;
    }
    fake_cancel(r);
    if (fake_is_reachable(client)) {
        return ERR(_TIMED_OUT);
    }
    if (client->conf->log != NULL) { /* here, since the callback may need a fiber */
        client->conf->log(client, LOG_ERROR, "FAIL", BROKER_NAME ": Connection refused");
    }
    return r->kind == FAKE_METADATA ? ERR(_TRANSPORT) : ERR(_TIMED_OUT);
}
