#include "pipeline/script/side_query.h"

#include <pthread.h>

#include "base/clock.h"
#include "base/hash.h"
#include "base/log.h"
#include "base/thread.h"
#include "base/wait_clock.h"
#include "pipeline/client/lookup/query_ops.h"

struct side_query {
    const struct graph_side *graph;
    const struct query_ops *ops;
    pthread_t thread;
    bool is_running;
    int64_t begun_us;         /* by clock_elapsed_us */
    struct side_result ready; /* for the next poll */
    struct outage outage;
    bool has_failed; /* the last refresh */
    atomic_bool is_stopped;
    atomic_bool is_done; /* until then, the thread owns the fields below */
    int64_t ended_us;    /* by wait_clock_us */
    uint64_t checksum;   /* of the last good result */
    struct side_result result;
    struct error error;
};

static int read_lines(const struct side_query *q, struct buffer *lines, struct error *e)
{
    int rc = q->ops->read(&q->graph->settings, &q->is_stopped, lines, e);
    rc = rc == 0 ? buffer_reserve(lines, LIMIT_TEXT_PADDING) : rc;
    if (rc == MILL_ELIMIT) {
        return error_set(e, rc, "the rows of the query take more than %d MiB",
                         (int)(LIMIT_SIDE_BYTES / MIB));
    }
    if (rc == 0) {
        memset(lines->data + lines->size, 0, LIMIT_TEXT_PADDING);
    }
    return rc;
}

int side_query_build(const struct graph_side *graph, struct slice lines, struct mill_side **rows,
                     struct error *e)
{
    OWNED_BUFFER scratch = {.max = LIMIT_SIDE_BYTES};
    struct side_shape shape = *graph->shape;
    struct side_options options = {
        .shape = &shape, .form = graph->format.decoding.form, .bytes_max = LIMIT_SIDE_BYTES};
    struct mill_cursor first;
    struct slice first_column;
    if (shape.key.count == 1 && shape.key.items[0].size == 0 &&
        mill_json_begin(&first, lines.data, lines.size) && mill_json_next(&first, &scratch)) {
        first_column = (struct slice){first.key.ptr, first.key.len};
        shape.key.items = &first_column;
    }
    struct decoder *decoder = graph_decoder_create(&graph->format);
    int rc = side_build(lines, LIMIT_TEXT_PADDING, decoder, &options, rows, e);
    return rc == 0 ? 0 : error_prefix(e, "the result of the query: ");
}

static int run(struct side_query *q, struct error *e)
{
    OWNED_BUFFER lines = {.max = LIMIT_SIDE_BYTES + LIMIT_TEXT_PADDING};
    q->result = (struct side_result){.rows = NULL};
    int rc = read_lines(q, &lines, e);
    uint64_t checksum = rc == 0 ? hash_bytes(lines.data, lines.size) : 0;
    if (rc == 0 && (checksum != q->checksum || q->ended_us == 0)) {
        rc = side_query_build(q->graph, buffer_slice(&lines), &q->result.rows, e);
        q->checksum = rc == 0 ? checksum : q->checksum;
    }
    if (q->result.rows != NULL) {
        q->result.text = lines;
        lines = (struct buffer){.data = NULL};
    }
    q->ended_us = wait_clock_us();
    return rc;
}

int side_query_open(struct side_query **result, const struct graph_side *graph,
                    struct side_result *first, struct error *e)
{
    struct side_query *q = *result = memory_zero(1, sizeof *q);
    q->graph = graph;
    q->ops = query_ops_of(&graph->settings);
    int rc = run(q, e);
    *first = q->result;
    return rc;
}

static void discard_result(struct side_result *result)
{
    side_destroy(result->rows);
    buffer_deinit(&result->text);
}

void side_query_close(struct side_query *q)
{
    if (q == NULL) {
        return;
    }
    if (q->is_running) {
        q->is_stopped = true;
        pthread_join(q->thread, NULL);
        discard_result(&q->result);
    }
    discard_result(&q->ready);
    memory_free(q);
}

/* --- refreshing --- */

static void *refresh(void *context)
{
    struct side_query *q = context;
    q->error.code = run(q, &q->error);
    q->is_done = true;
    return NULL;
}

static void report(struct side_query *q)
{
    if (q->error.code != 0 && !q->has_failed) {
        log_warn("%s: %s; the rows stay as they were", q->graph->label, q->error.message);
    } else if (q->error.code == 0 && q->has_failed) {
        log_warn("%s: the query works again", q->graph->label);
    }
    q->has_failed = q->error.code != 0;
    if (q->has_failed) {
        outage_note(&q->outage, "%s", q->error.message);
    } else {
        outage_end(&q->outage);
    }
}

bool side_query_find_outage(const struct side_query *q, struct outage *found)
{
    return outage_read(&q->outage, found);
}

static void begin_if_due(struct side_query *q)
{
    int64_t refresh_ms = (int64_t)settings_count(&q->graph->settings, "refresh");
    if (refresh_ms == 0 || (wait_clock_us() - q->ended_us) / 1000 < refresh_ms) {
        return;
    }
    q->is_done = false;
    q->begun_us = clock_elapsed_us();
    int failure = thread_try_start(&q->thread, refresh, q);
    q->is_running = failure == 0;
    if (failure != 0) {
        error_set_system(&q->error, failure, "cannot start a thread");
        report(q);
    }
}

void side_query_refresh(struct side_query *q)
{
    if (q->is_running && q->is_done) {
        pthread_join(q->thread, NULL);
        q->is_running = false;
        if (q->result.rows != NULL) {
            discard_result(&q->ready);
            q->ready = q->result;
        }
        report(q);
    }
    if (!q->is_running) {
        begin_if_due(q);
    }
}

bool side_query_is_refreshing(const struct side_query *q, int64_t since_us)
{
    return q->is_running && !q->is_done && q->begun_us > since_us;
}

struct side_result side_query_poll(struct side_query *q)
{
    side_query_refresh(q);
    struct side_result result = q->ready;
    q->ready = (struct side_result){.rows = NULL};
    return result;
}
