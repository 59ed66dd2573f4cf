#include "connectors/http/delivery.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/wait_clock.h"
#include "connectors/http/bulk_answer.h"
#include "connectors/http/request.h"
#include "pipeline/output/kept_rows.h"

#define PROBES_MAX 8
/* When all rows fail, later batches get this long to bring a row that the server takes. */
#define STUCK_US INT64_C(3000000)
/* A row that is proven to cause status 500 gets some more tries, in case the server fails at
 * random.
 */
#define LAST_TRIES    4
#define LAST_TRIES_US 200000

/* One call of delivery_send. */
struct attempt {
    struct delivery *d;
    struct poster *poster;
    struct remote *remote;
    const struct publication *publication;
    bool is_bulk;
    bool skips;
    struct request request;
    struct buffer answer;
    struct kept_rows kept;
};

/* --- rows that are done --- */

static void note_taken(struct attempt *a, uint64_t rows)
{
    a->d->has_worked = a->d->has_taken = true;
    a->d->has_guessed = false;
    a->d->stuck_since_us = 0;
    row_counts_add_sent(&a->remote->counts, a->remote->base.graph, rows);
}

static int keep(struct attempt *a, uint64_t row, const char *reason, struct error *e)
{
    struct body body;
    struct slice bytes = request_of_row(&a->request, row, &body);
    int rc = kept_rows_add(&a->kept, a->publication->manifest, row, bytes, reason, e);
    body_deinit(&body);
    if (rc == 0) {
        row_set_add(a->d->settled, row);
    }
    return rc;
}

/* --- the items of Elasticsearch --- */

struct document {
    uint64_t hash; /* of its _id */
    size_t index;
};

static int compare_documents(const void *left, const void *right)
{
    const struct document *a = left;
    const struct document *b = right;
    if (a->hash != b->hash) {
        return a->hash < b->hash ? -1 : 1;
    }
    return a->index < b->index ? -1 : a->index > b->index;
}

/* A failed row counts as stored if a later row with the same _id was stored. Sending the failed row
 * again would overwrite the later row. */
static void pass_over_replaced(struct attempt *a, struct bulk_item *items, size_t count)
{
    struct request *r = &a->request;
    OWNED struct document *sorted = memory_alloc(count * sizeof *sorted);
    size_t named = 0;
    for (size_t i = 0; i < count; i++) {
        struct slice id = request_id_of(r, r->numbers[i]);
        sorted[named] = (struct document){hash_bytes(id.data, id.size), i};
        named += id.size > 0;
    }
    qsort(sorted, named, sizeof *sorted, compare_documents);
    struct slice stored_id = {"", 0};
    for (size_t i = named; i-- > 0;) {
        struct bulk_item *item = &items[sorted[i].index];
        struct slice id = request_id_of(r, r->numbers[sorted[i].index]);
        if (item->outcome == BULK_STORED) {
            stored_id = id;
        } else if (slice_equal(id, stored_id) && !(item->outcome == BULK_WRONG && a->skips)) {
            item->outcome = BULK_STORED;
        }
    }
}

static int keep_item(struct attempt *a, uint64_t row, const struct bulk_item *item, struct error *e)
{
    OWNED char *reason = memory_copy(item->text.data, item->text.size);
    return keep(a, row, reason, e);
}

/* Settles the rows that the server stored, and the wrong rows if they are skipped.
 * @return as bulk_answer_judge, for the remaining rows */
static int settle_items(struct attempt *a, struct bulk_item *items, size_t count,
                        enum halving_outcome *outcome, struct error *e)
{
    size_t stored = 0;
    for (size_t i = 0; i < count; i++) {
        stored += items[i].outcome == BULK_STORED;
    }
    *outcome = stored > 0 ? HALVING_TAKEN : HALVING_IGNORED;
    for (size_t i = 0; i < count; i++) {
        if (items[i].outcome == BULK_FAILED && stored > 0) {
            items[i].outcome = BULK_WRONG;
        }
    }
    if (stored > 0 && stored < count) {
        pass_over_replaced(a, items, count);
    }
    int rc = 0;
    stored = 0;
    for (size_t i = 0; i < count && rc == 0; i++) {
        if (items[i].outcome == BULK_STORED) {
            row_set_add(a->d->settled, a->request.numbers[i]);
            stored++;
        } else if (items[i].outcome == BULK_WRONG && a->skips) {
            rc = keep_item(a, a->request.numbers[i], &items[i], e);
            items[i].outcome = BULK_STORED;
        }
    }
    if (stored > 0) {
        note_taken(a, stored);
    }
    return rc != 0 ? rc : bulk_answer_judge(items, count, e);
}

static int read_items(struct attempt *a, struct bulk_item *items, size_t count, struct error *e)
{
    return a->answer.failed
               ? error_set(e, MILL_ELIMIT, "the answer has more than %zu bytes; lower max_rows",
                           a->answer.max)
               : bulk_answer_read(buffer_slice(&a->answer), items, count, e);
}

/* --- requests --- */

/* Post as many of the rows as the server's limit allows. */
static int post_rows(struct attempt *a, uint64_t first, uint64_t count, struct error *e)
{
    struct body *body = &a->request.body;
    int rc = 0;
    do {
        struct request_range range = {first, count, a->d->settled, a->poster->too_large};
        do {
            rc = request_fill(&a->request, &range, e);
        } while (rc == 0 && busy_documents_hold_back(&a->d->busy, &a->request, a->d->settled));
        if (rc != 0 || body->row_count == 0) {
            return rc;
        }
        rc = poster_send(a->poster, body, a->publication->is_old, &a->answer, e);
    } while (a->poster->was_too_large && body->row_count > 1);
    return rc;
}

static bool is_refusal(const struct attempt *a, int rc)
{
    return rc == MILL_EREJECTED || (rc == MILL_EFAILED && a->poster->was_denied);
}

/* Access can be revoked at any moment, so only a row accepted after a denial proves that the server
 * works. */
static enum halving_outcome note_refusal(struct delivery *d, const struct error *e)
{
    bool is_denial = e->code != MILL_EREJECTED;
    d->refusal = *e;
    d->halving.has_success = d->halving.has_success && !is_denial;
    bool server_works = d->witness_epoch > d->epoch || (d->is_guessing && !is_denial);
    return server_works ? HALVING_REFUSED : HALVING_FAILED;
}

/* --- status 500 --- */

static struct row_span span_of(const struct attempt *a, uint64_t first)
{
    return (struct row_span){a->d->epoch, first, a->request.end};
}

/* Call this after status 500. Manifests of releases without skip_after wait for ever. */
static bool is_overdue(struct attempt *a, uint64_t first, struct error *e)
{
    const struct graph_output *g = a->remote->base.graph;
    int64_t wait_ms = (int64_t)settings_count_or_zero(&g->settings, "skip_after_ms");
    int64_t failing_us = crashes_note_request(&a->d->crashes, span_of(a, first), wait_clock_us());
    bool is_over = wait_ms > 0 && failing_us / 1000 >= wait_ms;
    if (is_over && !a->skips) {
        OWNED char *topic = text_format("%s: status 500", g->label);
        log_warn_once(topic,
                      "%s: the server keeps answering a request with status 500; if a row is at "
                      "fault, skip_refused = true sets it aside",
                      g->label);
    } else if (!is_over && a->skips && wait_ms > 0) {
        error_prefix(e, "a row that causes this status is set aside after %g s (skip_after): ",
                     (double)wait_ms / 1000);
    }
    return is_over && a->skips;
}

static bool is_proven_to_crash(const struct attempt *a, uint64_t first)
{
    bool is_last = first + 1 == a->publication->manifest->row_count;
    return a->request.end == first + 1 &&
           (crashes_is_proven(&a->d->crashes, span_of(a, first), is_last) ||
            (is_last && a->d->is_guessing));
}

/* What the halving knows of the server is too old to blame a row, so it must probe again. */
static enum halving_outcome note_crash(struct attempt *a, uint64_t first, const struct error *e)
{
    struct delivery *d = a->d;
    d->refusal = *e;
    if (is_proven_to_crash(a, first)) {
        return HALVING_REFUSED;
    }
    if (a->request.end == first + 1) {
        crashes_note_row(&d->crashes, span_of(a, first));
        d->halving.has_success = false;
        d->halving.proven_end = 0;
    }
    return HALVING_FAILED;
}

/* @param is_crash  out: the request has got status 500 for too long */
static int post_patiently(struct attempt *a, uint64_t first, uint64_t count, bool *is_crash,
                          struct error *e)
{
    for (uint32_t tries = 1;; tries++) {
        int rc = post_rows(a, first, count, e);
        *is_crash = rc == MILL_EDOWN && a->poster->has_crashed && is_overdue(a, first, e);
        if (!*is_crash || tries == LAST_TRIES || !is_proven_to_crash(a, first)) {
            return rc;
        }
        usleep(LAST_TRIES_US);
    }
}

/* --- the steps of the halving --- */

static int send_range(struct attempt *a, struct halving_step step, struct error *e)
{
    struct delivery *d = a->d;
    uint64_t first = d->base + step.first;
    bool is_crash = false;
    int rc = post_patiently(a, first, step.count, &is_crash, e);
    size_t count = a->request.body.row_count;
    enum halving_outcome outcome = count > 0 ? HALVING_TAKEN : HALVING_IGNORED;
    if (rc == 0 && count > 0 && a->is_bulk) {
        OWNED struct bulk_item *items = memory_alloc(count * sizeof *items);
        rc = read_items(a, items, count, e);
        rc = rc == 0 ? settle_items(a, items, count, &outcome, e) : rc;
        if (rc == MILL_EDOWN && a->remote->rest != NULL &&
            busy_documents_put_off(&d->busy, &a->request, items, d->settled, e)) {
            return 0; /* the next step has the range's other rows */
        }
    } else if (rc == 0 && count > 0) {
        note_taken(a, count);
    }
    if (rc == 0 && outcome == HALVING_TAKEN) {
        crashes_note_taken(&d->crashes, span_of(a, first));
    }
    if (is_crash) {
        outcome = note_crash(a, first, e);
        rc = 0;
    } else if (is_refusal(a, rc) && a->skips) {
        outcome = note_refusal(d, e);
        rc = 0;
    }
    if (rc == 0) {
        step.count = a->request.end - first;
        halving_note(&d->halving, step, outcome);
    }
    return rc;
}

/* Post one later row, to see whether the server takes any row. Elasticsearch gets the row again in
 * its turn: that does no harm, and keeps the order of rows with one _id.
 * @return 1: the row was taken; 0: it was refused; or an error */
static int probe(struct attempt *a, const struct publication *p, uint64_t row, struct error *e)
{
    struct request request;
    int rc = request_open(&request, p, e);
    rc =
        rc == 0 ? request_fill(&request, &(struct request_range){.first = row, .count = 1}, e) : rc;
    rc = rc == 0 ? poster_send(a->poster, &request.body, p->is_old, &a->answer, e) : rc;
    request_close(&request);
    if (rc == 0 && a->is_bulk) {
        struct bulk_item item;
        rc = read_items(a, &item, 1, e);
        rc = rc == 0 ? bulk_answer_judge(&item, 1, e) : rc;
    }
    struct row_span span = {p->manifest->epoch, row, row + 1};
    if (rc == MILL_EDOWN && a->poster->has_crashed) {
        crashes_note_row(&a->d->crashes, span);
        return 0;
    }
    if (rc != 0) {
        return is_refusal(a, rc) ? 0 : rc;
    }
    crashes_note_taken(&a->d->crashes, span);
    note_taken(a, a->is_bulk ? 0 : 1);
    return 1;
}

static int probe_row(struct attempt *a, struct halving_step step, struct error *e)
{
    struct delivery *d = a->d;
    uint64_t row = d->base + step.first;
    int rc = row_set_has(d->settled, row) ? 0 : probe(a, a->publication, row, e);
    if (rc >= 0) {
        halving_note(&d->halving, step, rc == 1 ? HALVING_TAKEN : HALVING_FAILED);
        d->halving.witness = a->is_bulk ? 0 : d->halving.witness;
    }
    if (rc == 1 && !a->is_bulk) { /* the halving remembers only its latest witness */
        row_set_add(d->settled, row);
    }
    return rc < 0 ? rc : 0;
}

/* --- when all rows fail --- */

/* A row that was delivered ahead is not sent again. @return as probe */
static int probe_later_row(struct attempt *a, const struct publication *p, uint64_t row,
                           struct error *e)
{
    struct delivery *d = a->d;
    uint64_t epoch = p->manifest->epoch;
    if (round_has_settled(p->manifest, row)) {
        return 0;
    }
    for (uint32_t i = 0; i < d->ahead_count; i++) {
        if (d->ahead[i].epoch == epoch && d->ahead[i].first == row) {
            return 0;
        }
    }
    int rc = probe(a, p, row, e);
    d->witness_epoch = rc == 1 ? epoch : 0;
    if (rc == 1 && !a->is_bulk) {
        d->ahead = memory_room(d->ahead, d->ahead_count, &d->ahead_capacity, sizeof *d->ahead);
        d->ahead[d->ahead_count++] = (struct row_span){epoch, row, row + 1};
    }
    return rc;
}

/* The next batch may begin with rows that cause status 500 too, and no other batch may follow it.
 * @return as probe */
static int probe_later_batch(struct attempt *a, const struct publication *p, struct error *e)
{
    bool is_next = p == a->publication->next;
    uint64_t count = is_next && a->d->refusal.code == MILL_EDOWN ? PROBES_MAX : 1;
    int rc = 0;
    for (uint64_t row = 0; row < count && row < p->manifest->row_count && rc == 0; row++) {
        rc = probe_later_row(a, p, row, e);
    }
    return rc;
}

/* Probes the first row of several later batches: the next batch, batches at doubling distances, the
 * last batch, and one more in rotation. @return as probe */
static int probe_later_batches(struct attempt *a, struct error *e)
{
    uint64_t count = 0;
    for (const struct publication *p = a->publication->next; p != NULL; p = p->next) {
        count++;
    }
    uint64_t in_turn = count > 0 ? a->d->rounds++ % count + 1 : 0;
    uint64_t distance = 1;
    int rc = 0;
    for (const struct publication *p = a->publication->next; p != NULL && rc == 0; p = p->next) {
        if ((distance & (distance - 1)) == 0 || distance == count || distance == in_turn) {
            rc = probe_later_batch(a, p, e);
        }
        distance++;
    }
    return rc;
}

/* The requests begin as if nothing had failed, so that they have their usual keys if the server
 * has recovered. */
static void restart_halving(struct delivery *d, uint64_t base, uint64_t row_count)
{
    d->base = base;
    d->halving.gap = d->halving.run = 0;
    halving_begin(&d->halving, row_count - base);
}

/* Whether to blame the remaining rows without proof. No other row can show whether the server
 * works, and such a row may never come. The rows are probably at fault, and a copy is kept. But the
 * next rows that all fail must wait. Status 500 says less: only a last row is blamed, after one
 * that was taken. That may be of an earlier epoch only if the job ends, so that no later row can
 * come. */
static bool may_guess(const struct attempt *a, uint64_t left)
{
    const struct delivery *d = a->d;
    if (a->publication->next != NULL || d->has_guessed) {
        return false;
    }
    if (d->refusal.code == MILL_EDOWN) {
        return left == 1 && (d->has_taken || (d->has_worked && a->publication->env->is_once));
    }
    return d->refusal.code == MILL_EREJECTED && (left == 1 || (d->has_taken && left <= PROBES_MAX));
}

static int get_unstuck(struct attempt *a, struct error *e)
{
    struct delivery *d = a->d;
    uint64_t row_count = a->publication->manifest->row_count;
    int rc = probe_later_batches(a, e);
    restart_halving(d, d->base + d->halving.done, row_count);
    if (rc != 0) {
        return rc < 0 ? rc : 0;
    }
    a->remote->wants_later_rows = true;
    crashes_note_stuck(&d->crashes);
    d->stuck_since_us = d->stuck_since_us == 0 ? clock_elapsed_us() : d->stuck_since_us;
    bool is_early = clock_elapsed_us() - d->stuck_since_us < STUCK_US;
    if (!is_early && may_guess(a, row_count - d->base)) {
        d->has_guessed = true;
        d->is_guessing = true;
        return 0;
    }
    if (d->refusal.code == MILL_EDOWN) {
        return error_set(
            e, MILL_EDOWN,
            "the server accepts no other row and may be down, so no row is set aside yet: %s",
            d->refusal.message);
    }
    if (is_early) {
        return error_set(e, MILL_EDOWN, "the server refuses each row that was tried: %s",
                         a->d->refusal.message);
    }
    return error_set(e, MILL_EREJECTED,
                     "the server refuses each row that was tried, so none is skipped; correct the "
                     "server, or the url or the format in the script: %s",
                     a->d->refusal.message);
}

/* --- a manifest --- */

static void settle_rows_ahead(struct delivery *d)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < d->ahead_count; i++) {
        if (d->ahead[i].epoch == d->epoch) {
            row_set_add(d->settled, d->ahead[i].first);
        } else if (d->ahead[i].epoch > d->epoch) {
            d->ahead[kept++] = d->ahead[i];
        }
    }
    d->ahead_count = kept;
}

static void begin(struct attempt *a)
{
    struct delivery *d = a->d;
    const struct manifest *m = a->publication->manifest;
    memory_free(d->settled);
    d->settled = round_read_settled(m);
    busy_documents_begin(&d->busy);
    d->epoch = m->epoch;
    d->has_taken = d->is_guessing = false;
    d->stuck_since_us = 0;
    settle_rows_ahead(d);
    d->halving = (struct halving){
        .rows_max = settings_count(&a->remote->base.graph->settings, "rows_max"),
        .probes_max = PROBES_MAX,
    };
    restart_halving(d, 0, m->row_count);
}

static int keep_row(struct attempt *a, struct halving_step step, struct error *e)
{
    int rc = keep(a, a->d->base + step.first, a->d->refusal.message, e);
    if (rc == 0) {
        halving_kept(&a->d->halving);
    } else { /* the next attempt must read the row again */
        restart_halving(a->d, a->d->base + step.first, a->publication->manifest->row_count);
    }
    return rc;
}

static int send_all(struct attempt *a, struct error *e)
{
    int rc = 0;
    while (rc == 0) {
        struct halving_step step = halving_next(&a->d->halving);
        switch (step.action) {
        case HALVING_SEND:
            rc = send_range(a, step, e);
            break;
        case HALVING_PROBE:
            rc = probe_row(a, step, e);
            break;
        case HALVING_KEEP:
            rc = keep_row(a, step, e);
            break;
        case HALVING_STUCK:
            rc = get_unstuck(a, e);
            break;
        case HALVING_DONE:
            error_clear(e);
            a->remote->wants_later_rows = false;
            return 0;
        }
    }
    if (rc == MILL_EREJECTED && !a->skips) {
        error_prefix(e, "the server refuses rows (with skip_refused = true, those at fault are set "
                        "aside, and the others go on): ");
    }
    return rc;
}

int delivery_send(struct delivery *d, struct poster *poster, const struct publication *p,
                  struct error *e)
{
    int rc = poster_check_pause(poster, e);
    if (rc != 0) {
        return rc;
    }
    struct remote *remote = (struct remote *)p->output;
    struct attempt a = {
        .d = d,
        .poster = poster,
        .remote = remote,
        .publication = p,
        .is_bulk = settings_flag(&remote->base.graph->settings, "is_bulk"),
        .skips = settings_flag(&remote->base.graph->settings, "skip_refused"),
        .answer.max = LIMIT_POST_BYTES_MAX,
        .kept.remote = remote,
    };
    if (d->epoch != p->manifest->epoch) {
        begin(&a);
    }
    held_keys_visit(&d->busy.held, d->epoch);
    rc = request_open(&a.request, p, e);
    rc = rc == 0 ? send_all(&a, e) : rc;
    request_close(&a.request);
    buffer_deinit(&a.answer);
    int kept_rc = kept_rows_finish(&a.kept, e);
    if (kept_rc == 0 && remote->rest != NULL) {
        busy_documents_end(&d->busy, p->manifest, d->settled);
    }
    if (kept_rc != 0 || d->busy.waiting != NULL) {
        d->epoch = 0; /* start over: the copy of skipped rows may be lost, or a round begins */
    }
    return kept_rc != 0 ? kept_rc : rc;
}

void delivery_deinit(struct delivery *d)
{
    memory_free(d->settled);
    memory_free(d->ahead);
    busy_documents_deinit(&d->busy);
}
