/*
 * to_redis: an epoch is one pipelined transaction.
 *
 *     WATCH mark; GET mark; MULTI; SET mark; the rows (commands.h); EXEC
 *
 * If an EXEC is delayed and we try again, both attempts watch the mark, so only one of them runs.
 * Redis does not roll back, so all that could make a command fail is checked before.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/text.h"
#include "client/redis.h"
#include "output/database.h"
#include "output/outbox_rows.h"
#include "output/redis/commands.h"
#include "output/row_parts.h"

#define REFUSED    "tidemill_refused"
#define WORDS(...) ((const char *[]){__VA_ARGS__, NULL})

struct redis_output {
    struct database database;
    struct redis *client;
    char *mark_key; /* its value is the mark's text, a blank, and its epoch */
};

static int ask(struct redis_output *o, const char *const *words, const char **reply,
               struct error *e)
{
    return database_judge_error(&o->database, redis_ask(o->client, words, reply, e), e);
}

/* --- the connection, and the mark --- */

static int read_mark(struct redis_output *o, struct mark *found, struct error *e)
{
    const char *text = NULL;
    int rc = ask(o, WORDS("GET", o->mark_key), &text, e);
    if (rc == 0 && text != NULL) {
        size_t size = strcspn(text, " ");
        *found = mark_from_text((struct slice){text, size}, strtoull(text + size, NULL, 10));
    }
    return rc;
}

static int put_mark(struct remote *r, const struct mark *mark, struct error *e)
{
    struct redis_output *o = (struct redis_output *)r;
    OWNED char *head = mark_to_text(mark);
    OWNED char *text = text_format("%s %" PRIu64, head, mark->epoch);
    return ask(o, WORDS("SET", o->mark_key, text), NULL, e);
}

static int check_type(struct redis_output *o, const char *key, const char *needed, struct error *e)
{
    const char *type = NULL;
    int rc = needed == NULL ? 0 : ask(o, WORDS("TYPE", key), &type, e);
    if (rc == 0 && type != NULL && strcmp(type, "none") != 0 && strcmp(type, needed) != 0) {
        rc = error_set(e, MILL_EINVAL, "the key %s is a %s, but the output needs a %s there", key,
                       type, needed);
    }
    return database_judge_error(&o->database, rc, e);
}

static int check_types(struct redis_output *o, const struct commands *c, struct error *e)
{
    int rc = check_type(o, c->key.data, c->needed_type, e);
    return rc == 0 ? check_type(o, REFUSED, "list", e) : rc;
}

static int warn_if_volatile(struct redis_output *o, struct error *e)
{
    const char *info = NULL;
    int rc = redis_ask(o->client, WORDS("INFO", "persistence"), &info, e);
    if (rc == MILL_EIO) { /* our user may not ask */
        error_clear(e);
        return 0;
    }
    if (info != NULL && strstr(info, "aof_enabled:0") != NULL) {
        log_warn_once(o->mark_key,
                      "%s: Redis runs without appendonly, so it loses rows if it crashes",
                      o->database.remote.base.graph->label);
    }
    return rc;
}

static int connect_to(struct remote *r, struct mark *found, struct error *e)
{
    struct redis_output *o = (struct redis_output *)r;
    const struct graph_output *g = r->base.graph;
    struct commands c;
    commands_init(&c, &g->settings, g->is_keyed);
    o->mark_key = text_format("tidemill_marks:%s", r->name);
    int rc = redis_open(&o->client, &g->settings, r->is_stopped, e);
    rc = rc == 0 ? check_types(o, &c, e) : database_judge_error(&o->database, rc, e);
    rc = rc == 0 ? warn_if_volatile(o, e) : rc;
    commands_deinit(&c);
    return database_connected(&o->database, rc == 0 ? read_mark(o, found, e) : rc);
}

static void disconnect(struct remote *r)
{
    struct redis_output *o = (struct redis_output *)r;
    redis_close(o->client);
    memory_free(o->mark_key);
}

/* --- rows --- */

static int send_commands(struct redis_output *o, struct commands *c, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; rc == 0 && i < c->count; i++) {
        rc = redis_send(o->client, c->items[i].words, c->items[i].count, e);
    }
    commands_clear(c);
    return database_judge_error(&o->database, rc, e);
}

static int send_refusal(struct redis_output *o, uint64_t epoch, struct slice row,
                        const char *reason, struct error *e)
{
    OWNED_BUFFER entry = {.max = ROW_TEXT_BYTES_MAX};
    database_refuse(&o->database, epoch, row, reason, &entry);
    struct slice words[] = {{"RPUSH", 5}, {REFUSED, strlen(REFUSED)}, buffer_slice(&entry)};
    return database_judge_error(&o->database, redis_send(o->client, words, 3, e), e);
}

static int send_rows(struct redis_output *o, const struct publication *p, struct commands *c,
                     struct error *e)
{
    struct outbox_rows rows;
    struct slice row;
    int rc = outbox_rows_open(&rows, p, e);
    while (rc == 0 && (rc = outbox_rows_next(&rows, &row, e)) == 1) {
        const char *refusal = commands_add(c, row);
        rc = refusal == NULL ? 0 : send_refusal(o, p->manifest->epoch, row, refusal, e);
        rc = rc == 0 && commands_are_full(c) ? send_commands(o, c, e) : rc;
    }
    outbox_rows_close(&rows);
    return rc == 0 ? send_commands(o, c, e) : rc;
}

/* Somebody has changed the key's type since we checked it. So all rows have failed, but the mark
 * has moved. We cannot WATCH that key: a reader that pops from a list would starve us. */
static int take_mark_back(struct remote *r, struct error *e)
{
    struct error unused;
    if (put_mark(r, &r->mark, &unused) != 0) {
        e->code = MILL_EIO;
        return error_prefix(e, "the rows of a batch are lost: ");
    }
    return e->code = MILL_EDOWN;
}

static int commit(struct redis_output *o, struct error *e)
{
    const char *reply = NULL;
    int rc = redis_ask(o->client, WORDS("EXEC"), &reply, e);
    if (rc == MILL_EREJECTED) {
        return take_mark_back(&o->database.remote, e);
    }
    if (rc == 0 && reply == NULL) {
        return error_set(e, MILL_EDOWN, "the mark has changed during a transaction");
    }
    if (rc == 0) {
        database_committed(&o->database);
    }
    return database_judge_error(&o->database, rc, e);
}

static int transact(struct redis_output *o, const struct publication *p, struct error *e)
{
    struct remote *r = &o->database.remote;
    struct mark next = remote_mark_after(r, remote_last_manifest(r, p), MARK_ALL_ROWS);
    struct commands c;
    commands_init(&c, &r->base.graph->settings, p->manifest->is_keyed);
    int rc = check_types(o, &c, e);
    rc = rc == 0 ? ask(o, WORDS("MULTI"), NULL, e) : rc;
    rc = rc == 0 ? put_mark(r, &next, e) : rc;
    rc = rc == 0 ? send_rows(o, p, &c, e) : rc;
    commands_deinit(&c);
    return rc == 0 ? commit(o, e) : rc;
}

static int send_epoch(struct remote *r, const struct publication *p, uint64_t skipped,
                      struct error *e)
{
    (void)skipped;
    struct redis_output *o = (struct redis_output *)r;
    struct mark found = {0};
    int rc = ask(o, WORDS("WATCH", o->mark_key), NULL, e);
    rc = rc == 0 ? read_mark(o, &found, e) : rc;
    if (rc == 0 && !mark_equals(&found, &r->mark)) {
        struct mark wanted = remote_mark_after(r, remote_last_manifest(r, p), MARK_ALL_ROWS);
        rc = ask(o, WORDS("UNWATCH"), NULL, e);
        return rc == 0 ? database_judge_mark(&o->database, &found, &wanted, e) : rc;
    }
    return rc == 0 ? transact(o, p, e) : rc;
}

/* --- the kind --- */

static const struct remote_ops server = {
    .connect = connect_to,
    .put_mark = put_mark,
    .send = send_epoch,
    .disconnect = disconnect,
};

static const struct manifest_ops manifests = {
    .number = 13,
    .framing = ROWS_FRAMED,
    .publish = remote_publish,
};

const struct output_ops output_to_redis = {
    .name = "to_redis",
    .size = sizeof(struct redis_output),
    .framing = ROWS_FRAMED,
    .manifests = {&manifests},
    .remote = &server,
    .open = remote_open,
    .close = database_close,
    .prepare = remote_prepare,
    .is_idle = remote_is_idle,
};
