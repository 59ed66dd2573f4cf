/*
 * to_kafka: each row becomes a message. The epochs that wait go out in one transaction, which also
 * commits the mark (marker.h); in several if they are large. The settings, besides those of
 * client/kafka.h:
 *
 *     topic            missing if each row names its own
 *     mark_topic       see struct marker
 *     exactly_once     false: no transactions and no mark
 *     transaction_max  bytes of rows
 */
#include <inttypes.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/text.h"
#include "connectors/kafka/output/cluster_output.h"
#include "connectors/kafka/output/message_row.h"
#include "connectors/kafka/output/refusal_search.h"
#include "connectors/kafka/output/row_sender.h"
#include "connectors/kafka/output/transaction_size.h"
#include "pipeline/output/kafka/marker.h"
#include "pipeline/output/kept_rows.h"
#include "pipeline/output/outbox_rows.h"
#include "pipeline/output/remote.h"

/* Brokers forget offsets and transactional ids that are not used, by default after a week. Renewing
 * is also how a job without rows learns that another job has taken over. */
#define RENEW_MS               10000
#define TRANSACTION_TIMEOUT_MS 60000 /* librdkafka's default */

struct kafka_output {
    struct remote remote;
    char *id; /* of its transactions, and of the mark's group */
    struct marker marker;
    struct kafka_producer *producer;
    struct row_sender sender;
    struct mark confirmed; /* the last mark that we read after a fence, or committed */
    struct mark in_doubt;  /* of the last commit whose outcome was unknown */
    struct mark flushed;   /* without marks: how far the brokers are known to have the rows */
    struct transaction_size size;
    bool was_throttled;
};

/* --- the connection, and the mark --- */

static int connect_to(struct remote *r, struct mark *found, struct error *e)
{
    struct kafka_output *k = (struct kafka_output *)r;
    const struct graph_output *g = r->base.graph;
    struct row_sender *s = &k->sender;
    s->set_bytes = s->wanted_set_bytes > 0 ? s->wanted_set_bytes : s->set_bytes;
    s->wanted_set_bytes = 0;
    k->marker = (struct marker){
        .client = {g->label, &g->settings, r->has_marks ? k->id : NULL, .is_stopped = r->is_stopped,
                   .set_bytes = s->set_bytes, .fails_at_quota = r->has_marks && !k->was_throttled,
                   .is_patient = !r->has_marks || k->was_throttled},
        .topic = settings_text(&g->settings, "mark_topic"),
    };
    int rc = kafka_producer_open(&k->producer, &k->marker.client, e);
    rc = rc == 0 ? row_sender_use(&k->sender, &g->settings, k->producer, e) : rc;
    rc = rc == 0 ? row_sender_open(&k->sender, &g->settings, r->is_stopped, e) : rc;
    return rc == 0 && r->has_marks ? marker_read(&k->marker, false, found, e) : rc;
}

static void disconnect(struct remote *r)
{
    struct kafka_output *k = (struct kafka_output *)r;
    kafka_producer_close(k->producer);
    k->producer = NULL;
    row_sender_leave(&k->sender);
}

/* Whether the mark has our store's id and has advanced, although we did not advance it. */
static bool is_from_twin(const struct kafka_output *k, const struct mark *found)
{
    return found->store_id == k->remote.base.env->store_id &&
           found->store_id == k->confirmed.store_id && found->epoch > k->confirmed.epoch &&
           !mark_equals(found, &k->in_doubt);
}

static int fence(struct remote *r, struct mark *found, struct error *e)
{
    struct kafka_output *k = (struct kafka_output *)r;
    struct slice name = slice_of(k->marker.topic);
    rd_kafka_topic_t *unused = NULL;
    int rc = kafka_producer_topic(k->producer, name, &unused, e);
    rc = rc == 0 ? kafka_producer_fence(k->producer, e) : rc;
    rc = rc == 0 ? marker_read(&k->marker, true, found, e) : rc;
    if (rc == 0 && is_from_twin(k, found)) {
        return error_set(e, MILL_EREFUSED,
                         "a job on a copy of this data directory has written to %s too, is ahead, "
                         "and may still run. "
                         "Decide which of the two to keep, and stop the other. The next start of "
                         "this one says how to go on with it",
                         r->base.graph->target);
    }
    k->confirmed = rc == 0 ? *found : k->confirmed;
    return rc;
}

static int commit(struct kafka_output *k, const struct mark *mark, struct error *e)
{
    enum kafka_outcome outcome = marker_commit(&k->marker, k->producer, mark, e);
    k->confirmed = outcome == KAFKA_DONE ? *mark : k->confirmed;
    k->in_doubt = outcome == KAFKA_UNKNOWN ? *mark : k->in_doubt;
    return outcome == KAFKA_DONE ? 0 : e->code;
}

static int put_mark(struct remote *r, const struct mark *mark, struct error *e)
{
    struct kafka_output *k = (struct kafka_output *)r;
    int rc = kafka_producer_begin(k->producer, e);
    return rc == 0 ? commit(k, mark, e) : rc;
}

/* --- rows --- */

/* The state of sending a list of manifests. Their rows are numbered consecutively, from 0. */
struct sending {
    struct kafka_output *output;
    const struct publication *list;
    uint64_t count;
    uint64_t done; /* rows that are committed */
    /* A refused row is at fault only if another row succeeds. Until then no row is kept. */
    bool has_success;
    struct kept_rows kept;
    struct refusal_search search;
    struct error reasons[REFUSAL_SEARCH_FAULTS]; /* of search.faults */
    struct error first_reason;                   /* why row `done` was refused */

    /* The state of the current transaction. */
    struct outbox_rows rows;
    uint64_t read;
    uint64_t sent;
    uint64_t bytes;
};

static int read_row(struct outbox_rows *rows, struct slice *row, struct error *e)
{
    int rc = outbox_rows_next(rows, row, e);
    if (rc == 0 || (rc == 1 && rows->count > rows->publication->manifest->row_count)) {
        return error_set(e, MILL_ECORRUPT, "some rows are missing");
    }
    return rc == 1 ? 0 : rc;
}

/* Opens the rows at number `first`. The caller must call outbox_rows_close, even after a
 * failure. */
static int open_at(const struct sending *s, uint64_t first, struct outbox_rows *rows,
                   struct error *e)
{
    const struct publication *p = s->list;
    for (; p->next != NULL && first >= p->manifest->row_count; p = p->next) {
        first -= p->manifest->row_count;
    }
    int rc = outbox_rows_open(rows, p, e);
    for (struct slice row; rc == 0 && first > 0; first--) {
        rc = read_row(rows, &row, e);
    }
    return rc;
}

static int keep(struct sending *s, const struct outbox_rows *rows, struct slice row,
                const char *reason, struct error *e)
{
    OWNED_BUFFER json = {.max = SIZE_MAX / 2};
    row_sender_show(row, &json);
    return kept_rows_add(&s->kept, rows->publication->manifest, rows->count - 1,
                         buffer_slice(&json), reason, e);
}

/* Row `end` has succeeded: keeps the rows before it, if they are still refused. */
static int keep_earlier_rows(struct sending *s, uint64_t end, struct error *e)
{
    struct outbox_rows rows;
    int rc = open_at(s, s->done, &rows, e);
    for (uint64_t number = s->done; rc == 0 && number < end; number++) {
        struct slice row;
        struct error why;
        int fault = refusal_search_find(&s->search, number);
        rc = read_row(&rows, &row, e);
        if (rc == 0 && fault < 0 &&
            row_sender_check(&s->output->sender, row, &why) != ROW_REFUSED) {
            rc = error_set(e, MILL_EDOWN, "a topic has changed while rows were sent to it");
        }
        rc = rc == 0 ? keep(s, &rows, row, (fault >= 0 ? &s->reasons[fault] : &why)->message, e)
                     : rc;
    }
    outbox_rows_close(&rows);
    return rc;
}

static int send_row(struct sending *s, struct slice row, struct error *e)
{
    struct kafka_output *k = s->output;
    uint64_t number = k->sender.number = s->read++;
    int fault = s->search.to == 0 ? -1 : refusal_search_find(&s->search, number);
    int rc = fault >= 0 ? ROW_REFUSED : row_sender_send(&k->sender, row, e);
    if (rc == ROW_REFUSED) {
        struct error why = fault >= 0 ? s->reasons[fault] : *e;
        error_clear(e);
        s->first_reason = number == s->done ? why : s->first_reason;
        /* Earlier batches count too: a row that is alone in its batch need not wait. */
        s->has_success |= number == s->done && k->sender.has_success;
        rc = s->has_success || s->sent == 0 ? 0 : kafka_producer_flush(k->producer, e);
        s->has_success |= rc == 0 && s->sent > 0;
        return rc == 0 && s->has_success ? keep(s, &s->rows, row, why.message, e) : rc;
    }
    s->bytes += row.size;
    if (rc == 0 && s->sent++ == 0 && !s->has_success && number > s->done) {
        rc = kafka_producer_flush(k->producer, e);
        s->has_success = rc == 0;
        rc = rc == 0 ? keep_earlier_rows(s, number, e) : rc;
    }
    return rc;
}

static bool is_full(const struct sending *s)
{
    const struct kafka_output *k = s->output;
    bool may_end = s->sent > 0 || (s->has_success && s->read > s->done);
    return may_end && (s->bytes >= k->size.bytes || k->sender.wanted_set_bytes > 0 ||
                       (s->search.to > 0 && refusal_search_ends_before(&s->search, s->read)));
}

static int fill(struct sending *s, struct error *e)
{
    struct kafka_output *k = s->output;
    int rc = 0;
    while (rc == 0 && s->read < s->count && !is_full(s)) {
        struct slice row = {0};
        rc = remote_is_stopped(&k->remote) ? MILL_ESTOPPED : read_row(&s->rows, &row, e);
        rc = rc == 0 ? send_row(s, row, e) : rc;
        if (rc == 0 && s->search.to > 0 && refusal_search_flushes_before(&s->search, s->read)) {
            rc = kafka_producer_flush(k->producer, e);
        }
    }
    return rc;
}

static int blame_topic(const struct sending *s, const struct error *reason, struct error *e)
{
    struct remote *r = &s->output->remote;
    r->wants_later_rows = true;
    if (r->base.env->is_once) {
        return error_set(e, MILL_EREJECTED, "all rows are refused: %s", reason->message);
    }
    return error_set(e, MILL_EDOWN,
                     "all rows are refused: %s (or give batch %" PRIu64
                     " of this output up with --skip-epoch)",
                     reason->message, s->list->manifest->epoch);
}

/* Send as many rows as one transaction takes. */
static int send_some(struct sending *s, struct error *e)
{
    struct kafka_output *k = s->output;
    struct remote *r = &k->remote;
    int64_t began_us = clock_elapsed_us();
    s->sent = s->bytes = 0;
    int rc = r->has_marks ? kafka_producer_begin(k->producer, e) : 0;
    rc = rc == 0 ? fill(s, e) : rc;
    if (rc == 0 && s->sent == 0 && !s->has_success) {
        return blame_topic(s, &s->first_reason, e);
    }
    rc = rc == 0 ? kept_rows_finish(&s->kept, e) : rc;
    if (rc != 0) {
        return rc;
    }
    struct mark mark = remote_mark_after(r, s->rows.publication->manifest, s->rows.count);
    rc = r->has_marks ? commit(k, &mark, e) : kafka_producer_flush(k->producer, e);
    if (rc != 0) {
        return rc;
    }
    *(r->has_marks ? &r->mark : &k->flushed) = mark;
    s->done = s->read;
    s->has_success = true;
    if (s->sent > 0) {
        row_sender_note_success(&k->sender);
    }
    row_counts_add_sent(&r->counts, r->base.graph, s->sent);
    transaction_size_note_commit(&k->size, s->bytes, (clock_elapsed_us() - began_us) / 1000);
    return 0;
}

/* Sends the remaining rows with one producer. Stops early if a topic needs a producer with smaller
 * message sets. */
static int send_rest(struct sending *s, struct error *e)
{
    struct kafka_output *k = s->output;
    s->read = s->done;
    int rc = open_at(s, s->done, &s->rows, e);
    do {
        rc = rc == 0 ? send_some(s, e) : rc;
    } while (rc == 0 && s->done < s->count && k->sender.wanted_set_bytes == 0);
    outbox_rows_close(&s->rows);
    if (rc == MILL_EDOWN) {
        bool was_throttled = kafka_producer_was_throttled(k->producer);
        k->was_throttled |= was_throttled;
        transaction_size_note_failure(&k->size, s->bytes, was_throttled);
    }
    return rc;
}

/* @return 0: the next try will get further */
static int study_refusal(struct sending *s, struct error *e)
{
    struct kafka_output *k = s->output;
    struct kafka_refusal refusal = kafka_producer_refusal(k->producer);
    if (refusal.code == 0) {
        return MILL_EREJECTED;
    }
    int fault = row_sender_adapt(&k->sender, &refusal)
                    ? -1
                    : refusal_search_note(&s->search, refusal.first, refusal.last, s->done);
    if (fault >= 0) {
        s->reasons[fault] = *e;
        row_sender_learn(&k->sender, refusal.code);
    }
    error_clear(e);
    return fault >= 0 && refusal_search_is_stuck(&s->search) ? blame_topic(s, &s->reasons[0], e)
                                                             : 0;
}

static void find_start(struct sending *s)
{
    const struct kafka_output *k = s->output;
    const struct mark *mark = k->remote.has_marks ? &k->remote.mark : &k->flushed;
    s->done = s->count = 0;
    for (const struct publication *p = s->list; p != NULL; p = p->next) {
        s->done += mark_rows_of(mark, p->manifest->epoch, p->manifest->row_count);
        s->count += p->manifest->row_count;
    }
}

static int send_rows(struct remote *r, const struct publication *p, uint64_t skipped,
                     struct error *e)
{
    struct sending s = {(struct kafka_output *)r, p, .has_success = skipped > 0, .kept.remote = r};
    int rc = 0;
    r->wants_later_rows = false;
    for (find_start(&s); rc == 0 && s.done < s.count; find_start(&s)) {
        if (s.output->sender.wanted_set_bytes == 0) {
            rc = send_rest(&s, e);
            rc = rc == MILL_EREJECTED ? study_refusal(&s, e) : rc;
        }
        if (rc == 0 && s.done < s.count) {
            remote_leave(r);
            rc = remote_connect(r, true, e);
        }
    }
    int kept_rc = kept_rows_finish(&s.kept, e);
    return kept_rc != 0 ? kept_rc : rc;
}

/* --- the kind --- */

static int open_output(struct output *o, struct error *e)
{
    struct kafka_output *k = (struct kafka_output *)o;
    int rc = remote_open(o, e);
    k->id = marker_name(o->env->job_name, o->graph);
    k->remote.has_marks = settings_flag(&o->graph->settings, "exactly_once");
    const struct settings *s = &o->graph->settings;
    k->size = transaction_size_begin(
        settings_count(s, "transaction_max"),
        (int64_t)kafka_option_number(s, "kafka.transaction.timeout.ms", TRANSACTION_TIMEOUT_MS));
    if (!k->remote.has_marks && !settings_flag(s, "is_quiet")) {
        log_warn_once(k->id,
                      "%s: exactly_once = false: the producer is idempotent, but after a crash or "
                      "an outage some messages may be sent twice",
                      o->graph->label);
    }
    return rc;
}

static void close_output(struct output *o)
{
    remote_close(o);
    row_sender_close(&((struct kafka_output *)o)->sender);
    memory_free(((struct kafka_output *)o)->id);
}

static const struct remote_ops brokers = {
    .connect = connect_to,
    .fence = fence,
    .put_mark = put_mark,
    .send = send_rows,
    .disconnect = disconnect,
    .renew_ms = RENEW_MS,
    .takes_many = true,
};

static const struct manifest_ops messages = {
    .number = 10,
    .framing = ROWS_FRAMED,
    .publish = remote_publish,
};

extern const struct row_view_ops row_view_of_kafka;

const struct output_ops output_to_kafka = {
    .name = "to_kafka",
    .view = &row_view_of_kafka,
    .size = sizeof(struct kafka_output),
    .framing = ROWS_FRAMED,
    .writes_extents = true,
    .manifests = {&messages},
    .remote = &brokers,
    .in_cluster = &output_to_kafka_in_cluster,
    .open = open_output,
    .close = close_output,
    .prepare = remote_prepare,
    .wrap_note = message_row_wrap_note,
    .needs_rows = true,
};
