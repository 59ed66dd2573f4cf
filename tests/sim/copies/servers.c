/* Servers for copies.c. Each checks and writes marks in the manner of a real kind, and leaves the
 * judging to output/remote.h and output/database.h, as that kind does. */
#include "servers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "pipeline/output/outbox_rows.h"

struct server_output {
    struct database database;
    struct server *server;
    uint64_t generation;
};

static struct server *server_of(const struct remote *r)
{
    return ((const struct server_output *)r)->server;
}

/* --- the server --- */

static void apply(struct server *server, const struct server_transaction *t)
{
    memcpy(server->text, t->text, sizeof server->text);
    server->epoch = t->epoch;
    server->version++;
    for (uint32_t row = 0; row < COPIES_ROWS_MAX; row++) {
        server->arrivals[row] += t->has_row[row];
    }
}

void server_settle(struct server *server)
{
    if (server->has_late && server->late.version == server->version && maybe(70)) {
        trace("a late commit arrives");
        apply(server, &server->late);
    }
    server->has_late = false;
}

static int exchange(struct server *server, struct error *e)
{
    bool is_lost = server->is_down || maybe(server->losses);
    return is_lost ? error_set(e, MILL_EDOWN, "no answer") : 0;
}

static int commit(struct server *server, struct server_transaction *t, const struct mark *mark,
                  struct error *e)
{
    OWNED char *text = mark_to_text(mark);
    snprintf(t->text, sizeof t->text, "%s", text);
    t->epoch = mark->epoch;
    t->version = server->version;
    int rc = exchange(server, e);
    if (rc != 0) {
        server->late = *t;
        server->has_late = !server->is_down;
        return rc;
    }
    apply(server, t);
    return exchange(server, e);
}

static int read_mark(struct server *server, struct mark *found, struct error *e)
{
    *found = mark_from_text((struct slice){server->text, strlen(server->text)}, server->epoch);
    return exchange(server, e);
}

/* --- the outputs --- */

static int connect_to(struct remote *r, struct mark *found, struct error *e)
{
    return database_connected((struct database *)r, found, read_mark(server_of(r), found, e));
}

static int fence(struct remote *r, struct mark *found, struct error *e)
{
    struct server *server = server_of(r);
    server_settle(server);
    ((struct server_output *)r)->generation = ++server->generation;
    return read_mark(server, found, e);
}

static int begin(struct remote *r, struct error *e)
{
    struct server *server = server_of(r);
    if (server->manner == SERVER_SQL) { /* it waits for the lock */
        server_settle(server);
    }
    bool is_fenced = ((struct server_output *)r)->generation != server->generation;
    return is_fenced ? error_set(e, MILL_EDOWN, "fenced") : 0;
}

static int put_mark(struct remote *r, const struct mark *mark, struct error *e)
{
    struct server_transaction t = {0};
    int rc = begin(r, e);
    return rc == 0 ? commit(server_of(r), &t, mark, e) : rc;
}

/* Add the rows [from, to) of one manifest. */
static void add_rows(const struct publication *p, uint64_t from, uint64_t to,
                     struct server_transaction *t)
{
    struct publication only = *p;
    struct outbox_rows rows;
    struct slice row;
    struct error e = {0};
    only.next = NULL;
    int rc = outbox_rows_open(&rows, &only, &e);
    for (uint64_t i = 0; rc == 0 && i < to && (rc = outbox_rows_next(&rows, &row, &e)) == 1; i++) {
        OWNED char *text = memory_copy(row.data, row.size);
        t->has_row[strtoul(text, NULL, 10)] |= i >= from;
        rc = 0;
    }
    outbox_rows_close(&rows);
    if (rc != 0) {
        trace_fail("rows cannot be read: %s", e.message);
    }
}

/* Redis ends a transaction early when its memory is short. */
static int send_compared(struct remote *r, const struct publication *p, uint64_t skipped,
                         struct error *e)
{
    struct server *server = server_of(r);
    struct mark wanted = remote_mark_after(r, remote_last_manifest(r, p), MARK_ALL_ROWS);
    int rc = 0;
    while (rc == 0 && p != NULL) {
        struct server_transaction t = {0};
        struct mark mark;
        rc = begin(r, e);
        rc = rc == 0 ? read_mark(server, &mark, e) : rc;
        if (rc != 0 || !mark_equals(&mark, &r->mark)) {
            return rc == 0 ? database_judge_mark((struct database *)r, &mark, &wanted, e) : rc;
        }
        do {
            add_rows(p, skipped, skipped + 1, &t);
            mark = remote_mark_after(r, p->manifest, ++skipped);
            if (skipped == p->manifest->row_count) {
                p = p->next;
                skipped = 0;
            }
        } while (p != NULL && (server->manner == SERVER_SQL || maybe(70)));
        rc = commit(server, &t, &mark, e);
        if (rc == 0) {
            r->mark = mark;
            database_committed((struct database *)r);
        }
    }
    return rc;
}

static int send_in_parts(struct remote *r, const struct publication *p, uint64_t skipped,
                         struct error *e)
{
    struct server *server = server_of(r);
    int rc = 0;
    while (rc == 0 && skipped < p->manifest->row_count) {
        struct server_transaction t = {0};
        uint64_t to = skipped + 1 + random_below(2);
        struct mark mark = remote_mark_after(r, p->manifest, to);
        add_rows(p, skipped, to, &t);
        rc = begin(r, e);
        rc = rc == 0 ? commit(server, &t, &mark, e) : rc;
        skipped = to;
    }
    return rc;
}

static void disconnect(struct remote *r)
{
    (void)r;
}

int server_open_output(struct server *server, const struct output_env *env,
                       const struct graph_output *graph, struct output **result, struct error *e)
{
    static const struct remote_ops database = {.connect = connect_to,
                                               .put_mark = put_mark,
                                               .send = send_compared,
                                               .disconnect = disconnect,
                                               .takes_many = true};
    static const struct remote_ops brokers = {.connect = connect_to,
                                              .fence = fence,
                                              .put_mark = put_mark,
                                              .send = send_in_parts,
                                              .disconnect = disconnect};
    static struct output_ops kinds[SERVER_KAFKA + 1];
    kinds[server->manner] = (struct output_ops){
        .name = graph->kind,
        .framing = ROWS_FRAMED,
        .manifests = {output_ops_of(graph)->manifests[0]},
        .remote = server->manner == SERVER_KAFKA ? &brokers : &database,
        .close = remote_close,
        .prepare = remote_prepare,
    };
    struct server_output *o = memory_zero(1, sizeof *o);
    o->server = server;
    *result = &o->database.remote.base;
    **result = (struct output){&kinds[server->manner], env, graph, .number = 1};
    return remote_open(*result, e);
}
