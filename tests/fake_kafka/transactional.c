/* A producer's calls for transactions. One that times out goes on, and the next call resumes it. */
#include "producer.h"

static struct producer *producer_of(const rd_kafka_t *k)
{
    REQUIRE(!k->is_destroyed, "a destroyed client is not used");
    REQUIRE(k->producer != NULL && k->producer->transaction != NULL,
            "the call needs a transactional.id");
    return k->producer;
}

static rd_kafka_error_t *refuse(const struct producer *p)
{
    return fake_error(p->fatal != 0 ? p->fatal : p->failure != 0 ? p->failure : ERR(_STATE), false);
}

static rd_kafka_error_t *resume(rd_kafka_t *k, const struct request *request, int64_t until_us)
{
    struct producer *p = k->producer;
    p->call = p->call != NULL ? p->call : fake_send(k, request);
    while (!p->call->is_over) {
        if (!fake_wait(k, until_us)) {
            return fake_error(ERR(_TIMED_OUT), true);
        }
    }
    code_t code = fake_producer_fail(p, p->call->code);
    p->call = NULL;
    p->state = code == 0 ? PRODUCER_READY : p->state;
    return fake_error(code, false);
}

/* --- beginning --- */

static void serve_init(struct request *r)
{
    struct transaction *t = r->client->producer->transaction;
    r->code = fake_transaction_init(t, fake_client_us(r->client, "transaction.timeout.ms", 60000));
    r->result = NEW(int32_t, t->epoch);
}

static void finish_init(struct request *r)
{
    r->client->producer->epoch = *(int32_t *)r->result;
}

static rd_kafka_error_t *api_init_transactions(rd_kafka_t *k, int timeout_ms)
{
    struct producer *p = producer_of(k);
    if (p->fatal != 0 || p->state > PRODUCER_STARTING) {
        return refuse(p);
    }
    p->state = PRODUCER_STARTING;
    struct request r = {FAKE_INIT_PRODUCER, serve_init, finish_init, .retries = FOREVER};
    return resume(k, &r, fake_deadline(timeout_ms));
}

static rd_kafka_error_t *api_begin_transaction(rd_kafka_t *k)
{
    struct producer *p = producer_of(k);
    if (p->fatal != 0 || p->state != PRODUCER_READY) {
        return refuse(p);
    }
    p->state = PRODUCER_OPEN;
    p->added.count = 0;
    p->is_known = false;
    p->failure = 0;
    return NULL;
}

/* --- offsets --- */

static void serve_group(struct request *r)
{
    const struct producer *p = r->client->producer;
    const struct offset_commit *c = r->question;
    r->code = fake_transaction_add_group(p->transaction, p->epoch, c->identity.group);
}

static void serve_offsets(struct request *r)
{
    const struct producer *p = r->client->producer;
    r->code = fake_transaction_add_offsets(p->transaction, p->epoch, r->question);
}

/* The time-out ends the repetitions, but not the wait for an answer. */
static code_t insist(rd_kafka_t *k, struct request *r, int64_t until_us)
{
    r->retries = FOREVER;
    r->retry_us = until_us == FAKE_NEVER ? 0 : until_us - fake.host.now_us();
    return until_us <= fake.host.now_us() ? ERR(_TIMED_OUT) : fake_call(k, r, -1);
}

static rd_kafka_error_t *api_send_offsets_to_transaction(rd_kafka_t *k, const list_t *list,
                                                         const identity_t *who, int timeout_ms)
{
    struct producer *p = producer_of(k);
    if (who == NULL || list == NULL) {
        return fake_error(ERR(_INVALID_ARG), false);
    }
    REQUIRE(!who->is_destroyed, "destroyed metadata of a group is not used");
    if (!fake_has_offset(list)) {
        return NULL; /* and nobody checks the generation */
    }
    if (p->failure != 0 || p->state != PRODUCER_OPEN) {
        return refuse(p);
    }
    int64_t until_us = fake_deadline(timeout_ms);
    struct offset_commit *c = NEW(struct offset_commit, *who, fake_list_copy(list));
    struct request group = {FAKE_ADD_OFFSETS, serve_group, .question = c};
    struct request offsets = {FAKE_TRANSACTION_OFFSETS, serve_offsets, .question = c};
    p->is_known = true;
    code_t code = insist(k, &group, until_us);
    code = code != 0 ? code : insist(k, &offsets, until_us);
    return kafka_error_is_temporary(code) ? fake_error(code, true)
                                          : fake_error(fake_producer_fail(p, code), false);
}

/* --- ending --- */

static void serve_end(struct request *r)
{
    const struct producer *p = r->client->producer;
    r->code = fake_transaction_end(p->transaction, p->epoch, r->kind == FAKE_ABORT_TRANSACTION);
}

static rd_kafka_error_t *end(rd_kafka_t *k, enum fake_request_kind kind, int timeout_ms)
{
    struct producer *p = k->producer;
    int64_t until_us = fake_deadline(timeout_ms);
    code_t code = kafka.flush(k, timeout_ms);
    while (p->request != NULL && fake_wait(k, until_us)) {
    }
    if (code != 0 || p->request != NULL) {
        return fake_error(ERR(_TIMED_OUT), true);
    }
    if (p->fatal != 0 || (p->failure != 0 && kind == FAKE_COMMIT_TRANSACTION)) {
        return refuse(p);
    }
    if (!p->is_known) {
        p->state = PRODUCER_READY;
        return NULL;
    }
    return resume(k, &(struct request){kind, serve_end, .retries = FOREVER}, until_us);
}

static rd_kafka_error_t *api_commit_transaction(rd_kafka_t *k, int timeout_ms)
{
    struct producer *p = producer_of(k);
    if (p->failure != 0 || (p->state != PRODUCER_OPEN && p->state != PRODUCER_COMMITTING)) {
        return refuse(p);
    }
    p->state = PRODUCER_COMMITTING;
    return end(k, FAKE_COMMIT_TRANSACTION, timeout_ms);
}

static rd_kafka_error_t *api_abort_transaction(rd_kafka_t *k, int timeout_ms)
{
    struct producer *p = producer_of(k);
    if (p->fatal != 0 || p->state < PRODUCER_OPEN) {
        return refuse(p);
    }
    REQUIRE(p->state != PRODUCER_COMMITTING || p->failure != 0,
            "a commit that has timed out is resumed, not aborted");
    p->state = PRODUCER_ABORTING;
    kafka.purge(k, RD_KAFKA_PURGE_F_QUEUE);
    return end(k, FAKE_ABORT_TRANSACTION, timeout_ms);
}

void fake_install_transactional(void)
{
    kafka.init_transactions = api_init_transactions;
    kafka.begin_transaction = api_begin_transaction;
    kafka.send_offsets_to_transaction = api_send_offsets_to_transaction;
    kafka.commit_transaction = api_commit_transaction;
    kafka.abort_transaction = api_abort_transaction;
}
