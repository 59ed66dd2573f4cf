#include "connectors/postgres/follow/stream.h"

#include "base/clock.h"
#include "base/lock.h"
#include "connectors/postgres/follow/row_changes.h"
#include "pipeline/source/received/receiver_source.h"

#define TICK_MS       20   /* lines wait this long for others, so that they share a record */
#define STALL_MS      2000 /* without a tick, the server may have got far ahead */
#define IDLE_TICK_MS  100  /* a stop is heard this soon */
#define GATHER_MS     1    /* a pause after a read, so that the next one gets many messages */
#define STATUS_MS     1000 /* between two answers to the server */
#define CATALOG_MS    5000 /* between two readings of the catalog */
#define DESCRIBED_MS  200  /* the same, once a table was described again */
#define NEW_SLOT_MS   20   /* between two questions about a new slot */
#define STUCK_TRIES   2
#define GOODBYE_MS    1000
#define TICK_MESSAGES 64 /* the clock is read after so many */

struct streaming {
    struct pg_follower *follower;
    const struct pg_sender *sender;
    struct postgres *server; /* the sender's */
    struct timeout timeout;
    int64_t alive_us;             /* when the silent sender was last known to work */
    struct pg_new_slot *new_slot; /* its LSN will be end_lsn; NULL: that is known */
    enum pg_until until;
    uint64_t end_lsn;
    uint64_t present_lsn; /* the server's, when the connection was made or the thread went on */
    int64_t awake_us;     /* of the last tick */
    bool has_stalled;     /* it was frozen, or its log was full */
    bool is_at_end;
    bool is_in_transaction;
    bool awaits_last; /* the position's last transaction has not been sent again yet */
    bool is_repeated; /* it is being sent, and the log has all of it */
    uint64_t skipped; /* changes of it that are still to come, and are in the log */
    uint64_t received;
    uint64_t confirmed;
    struct pg_stored waiting; /* the next to be confirmed, if `stored` keeps moving */
    int64_t tick_us;          /* when each of these was last done */
    int64_t status_us;
    int64_t catalog_us;
    bool was_described; /* since then */
    struct pg_changes changes;
    struct pg_message message;
};

static bool has_passed(int64_t since_us, int64_t ms)
{
    return clock_elapsed_us() - since_us >= ms * 1000;
}

/* --- answering --- */

static int send_status(struct streaming *s, uint64_t confirmed, struct error *e)
{
    char status[PG_STATUS_BYTES];
    bool is_silent = has_passed(postgres_heard_us(s->server), STATUS_MS / 2);
    pg_write_status(status, s->received, confirmed, clock_now_ms(&clock_machine), is_silent);
    return postgres_copy(s->server, (struct slice){status, sizeof status}, e);
}

static uint64_t read_committed(struct pg_follower *f)
{
    LOCKED(&f->thread.lock);
    return f->news.committed;
}

/* A server must first show that it has the job's history: after a confirmation, it no longer could.
 * A position without lines may have had no batch to sync it. */
static int confirm(struct streaming *s, struct error *e)
{
    struct pg_follower *f = s->follower;
    uint64_t committed = read_committed(f);
    struct pg_stored next = f->stored.text <= committed ? f->stored : s->waiting;
    if (next.text > committed || s->awaits_last || s->received < next.lsn) {
        return 0;
    }
    s->waiting = f->stored;
    if (next.lsn <= s->confirmed) {
        return 0;
    }
    struct receiver_log *log = f->thread.base.log;
    int rc = receiver_log_synced(log) < next.end ? receiver_log_sync(log, e) : 0;
    s->confirmed = next.lsn;
    return rc == 0 ? send_status(s, next.lsn, e) : rc;
}

/* A server that shuts down waits until its clients have confirmed all, and a batch may be long. But
 * if the last answer confirms nothing, it is enough that they have received all. */
static int answer(struct streaming *s, struct error *e)
{
    s->status_us = clock_elapsed_us();
    int rc = confirm(s, e);
    return rc == 0 ? send_status(s, 0, e) : rc;
}

/* No commit makes room for a transaction that fills the log alone. */
static int store_lines(struct streaming *s, struct error *e)
{
    struct pg_follower *f = s->follower;
    struct receiver_log *log = f->thread.base.log;
    int tries = 0;
    int rc = 0;
    while (rc == 0 && (rc = pg_follower_offer(f)) == MILL_ELIMIT) {
        bool is_alone = receiver_log_end(log) != f->stored.end &&
                        read_committed(f) == receiver_log_text_end(log);
        tries = is_alone ? tries + 1 : 0;
        rc = tries < STUCK_TRIES
                 ? answer(s, e)
                 : error_set(e, MILL_EIO,
                             "a transaction does not fit into the data directory; raise the job's "
                             "option received_max, or free the disk");
    }
    return rc;
}

/* --- the end of catching up --- */

static int poll_new_slot(struct streaming *s, struct error *e)
{
    int rc = pg_slot_poll(&s->follower->catalog, s->new_slot, e);
    if (rc == 0 && s->new_slot->lsn != 0) {
        s->end_lsn = s->new_slot->lsn;
        s->new_slot = NULL;
    }
    return rc;
}

/* Wait until it is known whether an LSN is before the end. */
static int settle_end(struct streaming *s, uint64_t lsn, struct error *e)
{
    int rc = 0;
    for (int i = 0; rc == 0 && s->new_slot != NULL && lsn > s->new_slot->least_lsn; i++) {
        if (i > 0 && !receive_thread_sleep(&s->follower->thread, NEW_SLOT_MS)) {
            return MILL_ESTOPPED;
        }
        rc = has_passed(s->status_us, STATUS_MS) ? answer(s, e) : 0;
        rc = rc == 0 ? poll_new_slot(s, e) : rc;
    }
    return rc;
}

/* --- messages --- */

static int refuse_history(const struct streaming *s, struct error *e)
{
    return pg_slot_refuse(
        &s->follower->catalog,
        "the server has other transactions than the job has read, as after a restore", e);
}

/* All commits before an LSN were sent. */
static int reach(struct streaming *s, uint64_t lsn, struct error *e)
{
    struct pg_position *p = &s->follower->position;
    if (s->awaits_last) {
        return lsn > p->last.lsn ? refuse_history(s, e) : 0;
    }
    s->is_at_end = lsn >= s->end_lsn;
    lsn = s->is_at_end ? s->end_lsn : lsn;
    p->lsn = lsn > p->lsn ? lsn : p->lsn;
    return 0;
}

static int begin_transaction(struct streaming *s, const struct pg_message *m, struct error *e)
{
    struct pg_position *p = &s->follower->position;
    bool is_last = m->lsn == p->last.lsn && m->time == p->last.time;
    if (!is_last && (s->awaits_last || m->lsn < p->lsn)) {
        return refuse_history(s, e);
    }
    if (m->lsn >= s->end_lsn) {
        return reach(s, m->lsn, e);
    }
    if (!is_last) {
        p->last = (struct pg_transaction){.lsn = m->lsn, .time = m->time, .is_open = true};
    }
    s->awaits_last = false;
    s->is_in_transaction = true;
    s->is_repeated = !p->last.is_open;
    s->skipped = p->last.changes;
    s->changes.xid = m->xid;
    return 0;
}

static int take_change(struct streaming *s, struct error *e)
{
    struct pg_follower *f = s->follower;
    if (s->skipped > 0) {
        s->skipped--;
        return 0;
    }
    f->position.last.changes++;
    int rc = pg_changes_take(&s->changes, &s->message, e);
    return rc == 0 && f->writer.lines.size >= 2 * PG_STORE_BYTES ? store_lines(s, e) : rc;
}

static int end_transaction(struct streaming *s, uint64_t lsn, struct error *e)
{
    struct pg_follower *f = s->follower;
    s->is_in_transaction = false;
    s->is_at_end = lsn >= s->end_lsn;
    f->position.last.is_open = false;
    f->position.lsn = lsn > f->position.lsn ? lsn : f->position.lsn;
    bool has_open_records = receiver_log_end(f->thread.base.log) != f->stored.end;
    return has_open_records || f->writer.lines.size >= PG_STORE_BYTES ? store_lines(s, e) : 0;
}

static int take_message(struct streaming *s, struct slice bytes, struct error *e)
{
    struct pg_message *m = &s->message;
    if (!pg_read_message(bytes, m)) {
        return error_set(e, MILL_EDOWN, "the server has sent a message that is not valid pgoutput");
    }
    if ((m->kind == PG_KEEPALIVE || m->kind == PG_BEGIN || m->kind == PG_COMMIT) &&
        m->lsn > s->received) {
        s->received = m->lsn;
    }
    int rc = m->kind == PG_KEEPALIVE && m->wants_answer ? answer(s, e) : 0;
    if (rc == 0 && (m->kind == PG_KEEPALIVE || m->kind == PG_BEGIN)) {
        rc = settle_end(s, m->lsn + (m->kind == PG_BEGIN), e);
    }
    if (rc != 0 || s->is_at_end) {
        return rc;
    }
    switch (m->kind) {
    case PG_KEEPALIVE:
        return s->is_in_transaction ? 0 : reach(s, m->lsn, e);
    case PG_BEGIN:
        return begin_transaction(s, m, e);
    case PG_COMMIT:
        return end_transaction(s, m->lsn, e);
    case PG_RELATION:
        s->was_described = true;
        return pg_changes_describe(&s->changes, m, s->is_repeated, e);
    case PG_INSERT:
    case PG_UPDATE:
    case PG_DELETE:
    case PG_TRUNCATE:
        return take_change(s, e);
    case PG_TYPE:
    case PG_ORIGIN:
        break;
    }
    return 0;
}

/* --- the loop --- */

static int watch_catalog(struct streaming *s, struct error *e)
{
    struct pg_slot slot;
    int rc = pg_follower_read_catalog(s->follower, e);
    s->catalog_us = clock_elapsed_us();
    s->was_described = false;
    rc = rc == 0 ? pg_follower_read_slot(s->follower, &slot, e) : rc;
    if (rc == 0 && s->has_stalled) {
        s->present_lsn = slot.server_lsn;
        s->has_stalled = false;
    }
    return rc;
}

/* The wait for a new slot may be as long as any transaction, so the job lives as usual meanwhile.
 */
static bool is_watching(const struct streaming *s)
{
    return s->until != PG_UNTIL_SNAPSHOT || s->new_slot != NULL;
}

static void notice_stall(struct streaming *s)
{
    if (s->awake_us != 0 && has_passed(s->awake_us, STALL_MS) && is_watching(s)) {
        s->has_stalled = true;
        pg_follower_fall_behind(s->follower);
    }
}

/* What is done between two transactions. A position without lines is stored each CATALOG_MS, so
 * that idle tables let the server drop its WAL. @return 1: the stream has done its work */
static int tick(struct streaming *s, struct error *e)
{
    struct pg_follower *f = s->follower;
    bool watches = is_watching(s);
    notice_stall(s);
    bool is_due = s->has_stalled || pg_follower_is_asked(f) ||
                  has_passed(s->catalog_us, s->was_described ? DESCRIBED_MS : CATALOG_MS);
    int rc = watches && is_due ? watch_catalog(s, e) : 0;
    s->tick_us = s->awake_us = clock_elapsed_us();
    if (rc == 0 && watches) {
        pg_follower_take_news(f);
    }
    bool is_done = s->until != PG_UNTIL_SNAPSHOT ? pg_follower_needs_snapshot(f) : s->is_at_end;
    bool is_live = s->until != PG_UNTIL_SNAPSHOT || (watches && pg_follower_follows_all(f));
    if (watches && !is_live) {
        pg_follower_fall_behind(f);
    }
    if (rc == 0 && (f->writer.lines.size > 0 || is_due || is_done || s->is_at_end)) {
        rc = store_lines(s, e);
    }
    if (rc == 0) {
        pg_follower_answer(f);
    }
    if (rc == 0 && is_live && s->received >= f->position.lsn) {
        pg_follower_recover(f);
    }
    if (rc == 0 && is_live && !is_done && f->position.lsn >= s->present_lsn) {
        receiver_source_set_peer(pg_source(f), PEER_IS_CURRENT);
    }
    if (rc == 0 && s->is_at_end && !is_done) {
        f->has_ended = true;
        receive_thread_end_input(&f->thread, &(struct error){0});
    }
    return rc == 0 ? is_done : rc;
}

/* A server that decodes a large transaction of other tables may not answer for minutes. A new
 * connection would only make it begin that transaction again. */
static int check_silence(struct streaming *s, struct error *e)
{
    int64_t heard_us = postgres_heard_us(s->server);
    s->alive_us = heard_us > s->alive_us ? heard_us : s->alive_us;
    if (timeout_check(&s->timeout, s->alive_us, NULL) == 0) {
        return 0;
    }
    int rc = pg_sender_is_busy(&s->follower->catalog, s->sender, e);
    if (rc > 0 || (rc == 0 && postgres_answers_within(s->server, TICK_MS))) {
        s->alive_us = clock_elapsed_us();
        pg_follower_fall_behind(s->follower);
        s->has_stalled = true;
        return 0;
    }
    return rc < 0 ? rc : timeout_check(&s->timeout, s->alive_us, e);
}

/* @return as postgres_receive */
static int wait_for_message(struct streaming *s, char **bytes, struct error *e)
{
    struct pg_follower *f = s->follower;
    int wait_ms = f->writer.lines.size > 0 || s->is_at_end ? TICK_MS : IDLE_TICK_MS;
    if (!has_passed(postgres_heard_us(s->server), GATHER_MS)) {
        (void)receive_thread_sleep(&f->thread, GATHER_MS);
    }
    int size = postgres_receive(s->server, wait_ms, bytes, e);
    return size != 0 ? size : check_silence(s, e);
}

static int read_messages(struct streaming *s, struct error *e)
{
    struct pg_follower *f = s->follower;
    s->alive_us = clock_elapsed_us();
    int rc = 0;
    for (uint64_t count = 0; rc == 0; count++) {
        char *bytes = NULL;
        int size =
            f->thread.stop_wanted ? MILL_ESTOPPED : postgres_receive(s->server, 0, &bytes, e);
        bool waits = size == 0;
        size = waits ? wait_for_message(s, &bytes, e) : size;
        rc = size > 0 ? take_message(s, (struct slice){bytes, (size_t)size}, e) : size;
        if (rc == 0 && (waits || count % TICK_MESSAGES == 0) &&
            has_passed(s->status_us, STATUS_MS)) {
            rc = answer(s, e);
            rc = rc == 0 && s->new_slot != NULL ? poll_new_slot(s, e) : rc;
        }
        bool is_between = !s->is_in_transaction && !s->awaits_last && !f->has_ended;
        if (rc == 0 && is_between && (s->is_at_end || has_passed(s->tick_us, TICK_MS))) {
            rc = tick(s, e);
        }
    }
    return rc > 0 ? 0 : rc;
}

static int start_replication(const struct streaming *s, uint64_t lsn, struct error *e)
{
    const struct pg_catalog *c = &s->follower->catalog;
    OWNED char *encoding = text_format("SET client_encoding = '%s'", c->charset.name);
    OWNED char *command = text_format("START_REPLICATION SLOT \"%s\" LOGICAL " LSN_FORMAT
                                      " (proto_version '1', publication_names '%s')",
                                      c->slot, LSN_PARTS(lsn), c->slot);
    int rc = *c->charset.name != '\0' ? postgres_run(s->server, encoding, NULL, 0, NULL, e) : 0;
    return rc == 0 ? postgres_run(s->server, command, NULL, 0, NULL, e) : rc;
}

/* @param s  has its sender and its end */
static int follow(struct pg_follower *f, struct streaming *s, struct error *e)
{
    struct pg_slot slot;
    int rc = pg_follower_read_slot(f, &slot, e);
    if (rc != 0) {
        return rc;
    }
    s->follower = s->changes.follower = f;
    s->server = s->sender->server;
    s->timeout.timeout_ms = (int64_t)settings_count(&f->thread.base.settings, "timeout");
    s->present_lsn = s->sender->lsn;
    s->confirmed = slot.confirmed;
    s->awaits_last = f->position.last.lsn >= slot.confirmed;
    s->catalog_us = clock_elapsed_us();
    rc = start_replication(s, s->awaits_last ? f->position.last.lsn : slot.confirmed, e);
    if (rc != 0) {
        return rc;
    }
    rc = read_messages(s, e);
    if ((rc == 0 || rc == MILL_ESTOPPED) && confirm(s, NULL) == 0) {
        postgres_end_replication(s->server, GOODBYE_MS);
    }
    pg_changes_deinit(&s->changes);
    if (rc == MILL_EREJECTED) { /* a row for which the row filter fails comes again each time */
        OWNED char *why = text_format("%.200s. Correct that row first. The server cannot send its "
                                      "change",
                                      e->message);
        return pg_slot_refuse(&f->catalog, why, e);
    }
    return rc;
}

int pg_stream(struct pg_follower *f, const struct pg_sender *sender, enum pg_until until,
              uint64_t lsn, struct error *e)
{
    OWNED struct streaming *s = memory_zero(1, sizeof *s);
    s->sender = sender;
    s->until = until;
    s->end_lsn = lsn;
    return follow(f, s, e);
}

int pg_catch_up(struct pg_follower *f, const struct pg_sender *sender, struct pg_new_slot *slot,
                struct error *e)
{
    OWNED struct streaming *s = memory_zero(1, sizeof *s);
    s->sender = sender;
    s->until = PG_UNTIL_SNAPSHOT;
    s->end_lsn = slot->lsn != 0 ? slot->lsn : UINT64_MAX;
    s->new_slot = slot->lsn != 0 ? NULL : slot;
    return follow(f, s, e);
}
