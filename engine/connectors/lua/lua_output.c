/*
 * stream:to: the rows of an epoch go to the connector's `send`, in calls of up to rows_max rows.
 * Where a call ends depends only on where it begins, so a repeated call has the same rows.
 * The Lua half answers which of them are left (lua/tidemill/connectors/lua/delivery.lua). This file
 * keeps that answer in the manifest, for the lane's next round.
 *
 * Every failure counts as an outage, and the rows wait: a connector never ends a running job.
 */
#include <inttypes.h>

#include "base/secret.h"
#include "base/text.h"
#include "base/unicode.h"
#include "base/wait_clock.h"
#include "connectors/lua/connector.h"
#include "connectors/lua/lua_row.h"
#include "connectors/lua/row_runs.h"
#include "pipeline/output/kept_rows.h"
#include "pipeline/output/outbox_rows.h"
#include "pipeline/output/round.h"

#define CALL_BYTES (4 * MIB) /* a call ends with the row that reaches this size */

struct lua_output {
    struct remote remote;
    struct connector connector;
    struct remote_rest rest;
    struct error failure;
    int64_t retry_us; /* by wait_clock_us; until then each attempt fails with `failure` */

    /* Of the running `send`. */
    const struct manifest *manifest;
    uint64_t count;
    struct buffer runs;   /* the numbers of its rows */
    struct buffer rows;   /* a tuple */
    struct buffer places; /* where each row begins in it, as u32 */
    struct kept_rows kept;
    bool has_answer;
    uint64_t sent;        /* by the answer */
    struct buffer unsent; /* by the answer; runs */
};

static int refuse_row(struct lua_output *o, struct slice given, struct error *e)
{
    size_t index = (size_t)tuple_take_number(&given) - 1;
    check(o->manifest != NULL && index < o->count);
    size_t at = bytes_get_u32(o->places.data + 4 * index);
    struct slice row = tuple_take(&(struct slice){o->rows.data + at, o->rows.size - at});
    OWNED char *why = secret_hide(tuple_take(&given).data);
    uint64_t number = (uint64_t)tuple_take_number(&given) - 1;
    return kept_rows_add(&o->kept, o->manifest, number, lua_row_bytes(row), why, e);
}

static void take_answer(struct lua_output *o, struct slice given)
{
    struct remote_rest *rest = &o->rest;
    o->has_answer = true;
    o->sent = (uint64_t)tuple_take_number(&given);
    rest->pause_ms = (int64_t)tuple_take_number(&given);
    rest->ends_round = tuple_take_flag(&given) && rest->is_retry;
    OWNED char *reason = secret_hide(tuple_take(&given).data);
    if (*reason != '\0') {
        int size = (int)utf8_cut(slice_of(reason), sizeof rest->reason - 1);
        snprintf(rest->reason, sizeof rest->reason, "%.*s", size, reason);
    }
    buffer_trim(&o->unsent, MIB);
    (void)!buffer_append(&o->unsent, given.data, given.size);
}

static int answer_output(void *context, const char *name, struct slice given, struct buffer *into,
                         struct error *e)
{
    struct lua_output *o = context;
    if (strcmp(name, "refuse") == 0) {
        return refuse_row(o, given, e);
    }
    if (strcmp(name, "answer") == 0) {
        take_answer(o, given);
        return 0;
    }
    /* Any call may store the mark, and refused rows must be on disk before that. */
    int rc = o->remote.has_marks ? kept_rows_finish(&o->kept, e) : 0;
    return rc == 0 ? net_call(&o->connector.net, name, given, into, e) : rc;
}

static struct buffer *begin_request(struct lua_output *o, const char *name)
{
    struct buffer *request = connector_begin(&o->connector, name, o->remote.base.env->is_once);
    tuple_add_text(request, o->remote.name);
    return request;
}

static int run_request(struct lua_output *o, const char **result, struct error *e)
{
    o->connector.net.is_stopped = o->remote.is_stopped;
    int rc = connector_run(&o->connector, result, e);
    if (rc != MILL_EDOWN) {
        return rc;
    }
    e->code = o->remote.base.env->is_once && o->connector.is_hopeless ? MILL_EREJECTED : rc;
    o->failure = *e;
    o->retry_us = wait_clock_us() + o->connector.pause_ms * 1000;
    return e->code;
}

/* --- marks --- */

static void add_mark(struct buffer *request, const struct mark *mark)
{
    OWNED char *line = mark_to_line(mark);
    tuple_add_text(request, line);
}

static int connect_output(struct remote *r, struct mark *found, struct error *e)
{
    struct lua_output *o = (struct lua_output *)r;
    if (wait_clock_us() < o->retry_us) {
        *e = o->failure;
        return e->code;
    }
    int rc = r->was_reached ? 0 : connector_check_secrets(&o->connector, e);
    if (rc != 0 || !(r->has_marks || settings_flag(o->connector.settings, "has_open"))) {
        return rc;
    }
    const char *line = "";
    begin_request(o, "read_mark");
    rc = run_request(o, &line, e);
    if (rc == 0 && *line != '\0') {
        mark_from_line(line, found);
    }
    return rc;
}

static int put_mark(struct remote *r, const struct mark *mark, struct error *e)
{
    struct lua_output *o = (struct lua_output *)r;
    const char *unused = NULL;
    add_mark(begin_request(o, "put_mark"), mark);
    return run_request(o, &unused, e);
}

/* The connector compares marks only in `send`. So this is not atomic, and only one instance calls
 * it: for the first mark, or for an override. */
static int swap_mark(struct remote *r, const struct mark *mark, struct error *e)
{
    struct mark found = {0};
    int rc = connect_output(r, &found, e);
    if (rc == 0 && !mark_equals(&found, &r->mark)) {
        return remote_mark_changed(r, e);
    }
    return rc == 0 ? put_mark(r, mark, e) : rc;
}

/* --- rows --- */

/* Reads the rows of the next call, and takes them off `todo`. */
static int collect_rows(struct lua_output *o, struct outbox_rows *all, struct row_runs *todo,
                        struct error *e)
{
    uint64_t rows_max = settings_count(o->connector.settings, "rows_max");
    buffer_trim(&o->rows, MIB);
    buffer_clear(&o->places);
    buffer_clear(&o->runs);
    o->count = 0;
    while (o->count < rows_max && o->rows.size < CALL_BYTES && row_runs_has_more(todo)) {
        struct row_run run = {todo->run.first, 0, todo->run.recipients};
        while (run.count < todo->run.count && o->count < rows_max && o->rows.size < CALL_BYTES) {
            struct slice row;
            int rc = outbox_rows_next(all, &row, e);
            if (rc != 1) {
                return rc < 0 ? rc : error_set(e, MILL_ECORRUPT, "some waiting rows are missing");
            }
            if (all->count > run.first) {
                (void)!bytes_add_u32(&o->places, (uint32_t)o->rows.size);
                tuple_add(&o->rows, row);
                run.count++;
                o->count++;
            }
        }
        row_runs_add(&o->runs, run);
        row_runs_skip(todo, run.count);
    }
    return 0;
}

static void write_request(struct lua_output *o, const struct mark *after)
{
    struct remote *r = &o->remote;
    const struct manifest *m = o->manifest;
    uint64_t unique = hash_bytes_seeded(r->name, strlen(r->name), after->store_id ^ m->id);
    OWNED char *prefix = text_format("%016" PRIx64 "-%" PRIu64, unique, m->epoch);
    struct buffer *request = begin_request(o, "send");
    tuple_add_text(request, prefix);
    tuple_add(request, buffer_slice(&o->runs));
    tuple_add_number(request, (double)m->time_ms);
    add_mark(request, after);
    add_mark(request, &r->mark);
    tuple_add_number(request, (double)m->row_count);
    tuple_add_number(request, (double)m->epoch);
    tuple_add_text(request, o->rest.is_last ? "last" : "");
    (void)!buffer_append(request, o->rows.data, o->rows.size);
}

/* Without an answer, or if refused rows could not be kept, all rows of the call are left.
 * @param end  the number of the row after them */
static int send_collected(struct lua_output *o, uint64_t end, struct error *e)
{
    struct remote *r = &o->remote;
    struct mark after = remote_mark_after(r, o->manifest, end);
    const char *unused = NULL;
    write_request(o, &after);
    o->has_answer = false;
    int rc = run_request(o, &unused, e);
    int kept = kept_rows_finish(&o->kept, e);
    bool counts = o->has_answer && kept == 0;
    row_runs_append(&o->rest.left, buffer_slice(counts ? &o->unsent : &o->runs));
    row_counts_add_sent(&r->counts, r->base.graph, counts ? o->sent : 0);
    if (rc != 0 || kept != 0) {
        return e->code;
    }
    r->mark = after;
    o->connector.failures = 0;
    return 0;
}

static int send_runs(struct lua_output *o, const struct publication *p, struct row_runs *todo,
                     struct error *e)
{
    struct outbox_rows all;
    int rc = outbox_rows_open(&all, p, e);
    while (rc == 0 && !o->rest.ends_round && row_runs_has_more(todo)) {
        rc = collect_rows(o, &all, todo, e);
        if (rc != 0) { /* `todo` has lost rows that were not sent */
            row_runs_append(&o->rest.left, buffer_slice(&o->runs));
        } else {
            rc = send_collected(o, all.count, e);
        }
    }
    outbox_rows_close(&all);
    return rc;
}

static int send_rows(struct remote *r, const struct publication *p, uint64_t skipped,
                     struct error *e)
{
    struct lua_output *o = (struct lua_output *)r;
    const struct manifest *m = o->manifest = p->manifest;
    OWNED_BUFFER whole = {.max = INT32_MAX};
    row_runs_add(&whole, (struct row_run){skipped, m->row_count - skipped, slice_of("")});
    struct slice before = m->left.size > 0 && !r->has_marks ? m->left : buffer_slice(&whole);
    struct row_runs todo = {.rest = before};
    buffer_trim(&o->rest.left, MIB);
    int rc = send_runs(o, p, &todo, e);
    o->manifest = NULL;
    row_runs_finish(&o->rest.left, &todo);
    o->rest.left_count = row_runs_count(buffer_slice(&o->rest.left));
    o->rest.has_changed = !slice_equal(before, buffer_slice(&o->rest.left));
    check(rc != 0 || o->rest.left_count == 0 || !r->has_marks);
    return rc;
}

/* --- the kind --- */

static int open_output(struct output *base, struct error *e)
{
    struct lua_output *o = (struct lua_output *)base;
    const struct remote_shared *shared = o->remote.shared;
    o->connector = (struct connector){
        .label = base->graph->label,
        .settings = &base->graph->settings,
        .figures = shared != NULL && shared->figures != NULL ? shared->figures : &base->figures,
        .answer = answer_output,
        .context = o,
    };
    if (base->env->script.source != NULL) { /* a forwarder that only watches has none */
        connector_init(&o->connector, &base->env->script);
    }
    buffer_init(&o->rows, INT32_MAX);
    buffer_init(&o->places, INT32_MAX);
    buffer_init(&o->runs, INT32_MAX);
    buffer_init(&o->unsent, INT32_MAX);
    buffer_init(&o->rest.left, SIZE_MAX / 2);
    o->kept.remote = &o->remote;
    int rc = remote_open(base, e);
    o->remote.has_marks = settings_flag(&base->graph->settings, "has_marks");
    o->remote.rest = o->remote.has_marks ? NULL : &o->rest;
    if (!settings_flag(&base->graph->settings, "is_shipped")) { /* its own code may be at fault */
        remote_excuse(&o->remote);
    }
    return rc;
}

static void close_output(struct output *base)
{
    struct lua_output *o = (struct lua_output *)base;
    remote_close(base);
    connector_deinit(&o->connector);
    buffer_deinit(&o->rows);
    buffer_deinit(&o->places);
    buffer_deinit(&o->runs);
    buffer_deinit(&o->unsent);
    buffer_deinit(&o->rest.left);
}

/* A connector that fails has closed its connections already, so there is no `disconnect`. */
static const struct remote_ops connector_target = {
    .connect = connect_output,
    .put_mark = put_mark,
    .send = send_rows,
};

static const struct manifest_ops connector_rows = {
    .number = 19,
    .framing = ROWS_FRAMED,
    .needs_output = true,
    .publish = remote_publish,
};

static const struct remote_ops connector_shared_target = {
    .connect = connect_output,
    .put_mark = put_mark,
    .send = send_rows,
    .read_mark = connect_output,
    .swap_mark = swap_mark,
};

static const struct output_ops forwarded_connector = {
    .name = "to",
    .size = sizeof(struct lua_output),
    .framing = ROWS_FRAMED,
    .manifests = {&connector_rows},
    .remote = &connector_shared_target,
    .open = open_output,
    .close = close_output,
};

const struct output_ops output_to = {
    .name = "to",
    .size = sizeof(struct lua_output),
    .framing = ROWS_FRAMED,
    .manifests = {&connector_rows},
    .remote = &connector_target,
    .forwarded = &forwarded_connector,
    .view = &row_view_of_connector,
    .open = open_output,
    .close = close_output,
    .prepare = remote_prepare,
    .needs_rows = true,
};
