#include "job/epoch/retry/retry_run.h"

#include <inttypes.h>

#include "base/failpoint.h"
#include "base/log.h"
#include "job/epoch/rejects_pack.h"
#include "job/start/letter_files.h"
#include "pipeline/data/pack.h"
#include "pipeline/output/files/target.h"

#define PORTION_BYTES (8 * MIB)
#define PORTION_FILES 10000
/* A virtual clock begins in 1970. */
#define VIRTUAL_MS_MAX (INT64_C(10) * 365 * 24 * 3600 * 1000)

struct retry_run {
    struct retry_client client;
    bool has_list;
    bool is_over;       /* no further portion is taken */
    struct error error; /* why the retry was given up; code 0: it was not */

    struct letter_routes routes;
    struct arena arena;
    struct texts names;
    uint32_t other_files;
    uint64_t oldest_batch; /* of the files */
    uint64_t newest_batch;
    uint32_t next_file;
    uint64_t offset; /* in that file */
    uint64_t all_bytes;
    uint64_t done_bytes;
    uint64_t portion_bytes;

    uint64_t verdicts[LETTER_VERDICTS];
    uint64_t failed;
    uint64_t late;
    struct reasons reasons;
};

/* --- beginning --- */

int retry_run_check_alone(const struct graph *g, struct error *e)
{
    if (g->cluster.count == 0) {
        return 0;
    }
    return error_set(e, MILL_EREFUSED,
                     "dead letters cannot be retried in a cluster: each instance has its own, at "
                     "least once, and its transactions cannot take them out. Make it a single job "
                     "with `tidemill backup --end-cluster`, and retry them there "
                     "(docs/reference/cluster-moving.md). A record that is written to the topic "
                     "again counts twice wherever it did not fail");
}

bool retry_run_is_virtual(const struct data_folder *d)
{
    return d->last.number > 0 && d->last.time_ms < VIRTUAL_MS_MAX;
}

struct retry_run *retry_run_create(const struct retry_client *client)
{
    struct retry_run *x = memory_zero(1, sizeof *x);
    x->client = *client;
    return x;
}

static uint64_t size_of(const struct data_folder *d, const char *name)
{
    OWNED char *path = text_path(d->dead_letters, name);
    struct disk_entry entry = {0};
    (void)disk_stat(&d->disk, path, &entry, NULL);
    return entry.exists && !entry.is_folder ? entry.size : 0;
}

/* Return the batch of a file of letters; 0 for a file of another store, whose batches are not in
 * this job's past. */
static uint64_t batch_of(const struct data_folder *d, const char *name)
{
    char store8[STORE8_BYTES + 1];
    uint64_t batch = 0;
    OWNED_TARGET target = target_of(&d->disk, d->dead_letters, d->store_id);
    bool is_own = target_parse_part(name, store8, &batch) && strcmp(store8, target.store8) == 0;
    return is_own ? batch : 0;
}

/* A letter that fails again is in two files for a while, and must not push out the others. */
static void keep_all_letters(struct job *job, bool keeps_all)
{
    if (job->graph->dead_letters < job->output_count) {
        job->outputs[job->graph->dead_letters]->keeps_all = keeps_all;
    }
}

static int list_files(struct retry_run *x, struct driver *d, struct error *e)
{
    x->has_list = true;
    keep_all_letters(d->job, true);
    letter_routes_init(&x->routes, d->job->graph);
    int rc = letter_files_settle(d->job->data, e);
    rc = rc == 0 ? letter_files_list(d->job->data, &x->names, &x->other_files, e) : rc;
    for (uint32_t i = 0; i < x->names.count; i++) {
        uint64_t batch = batch_of(d->job->data, x->names.items[i]);
        x->oldest_batch = i == 0 || batch < x->oldest_batch ? batch : x->oldest_batch;
        x->newest_batch = batch > x->newest_batch ? batch : x->newest_batch;
        x->all_bytes += size_of(d->job->data, x->names.items[i]);
    }
    return rc;
}

/* --- a portion --- */

/* If no letter can be fed, count the verdicts of all letters and return true. */
static bool are_all_left(struct retry_run *x, struct slice lines)
{
    uint64_t verdicts[LETTER_VERDICTS] = {0};
    struct slice line;
    while (verdicts[LETTER_FED] == 0 && letter_next_line(&lines, &line)) {
        struct letter l;
        struct letter_route route;
        arena_reset(&x->arena);
        bool is_letter = letter_read(line, &x->arena, &l);
        verdicts[is_letter ? letter_routes_find(&x->routes, &l, &route) : LETTER_FOREIGN] +=
            line.size > 0;
    }
    for (uint32_t i = 0; i < LETTER_VERDICTS && verdicts[LETTER_FED] == 0; i++) {
        x->verdicts[i] += verdicts[i];
    }
    return verdicts[LETTER_FED] == 0;
}

/* A file with nothing to feed stays as it is. */
static int take_from_file(struct retry_run *x, const struct data_folder *d, size_t bytes_max,
                          struct retry *into, struct error *e)
{
    const char *name = x->names.items[x->next_file];
    OWNED char *path = text_path(d->dead_letters, name);
    uint64_t size = size_of(d, name);
    uint64_t from = x->offset;
    size_t before = into->text.size;
    (void)!buffer_printf(&into->text, "%c%" PRIu64 "\n", FEED_MARK, batch_of(d, name));
    size_t first = into->text.size;
    int rc =
        from < size ? letter_files_read(&d->disk, path, &x->offset, bytes_max, &into->text, e) : 0;
    bool is_through = x->offset >= size || x->offset == from;
    struct slice lines = {into->text.data + first, into->text.size - first};
    if (rc != 0 || lines.size == 0 || (from == 0 && is_through && are_all_left(x, lines))) {
        into->text.size = before;
        x->done_bytes += x->offset - from;
    } else {
        letter_files_note(&into->note, name, size, x->offset);
        x->portion_bytes += x->offset - from;
    }
    x->next_file += is_through;
    x->offset = is_through ? 0 : x->offset;
    return rc == MILL_ENOENT ? 0 : rc; /* somebody has moved the file away */
}

static int take_portion(struct retry_run *x, struct driver *d, struct error *e)
{
    struct retry *into = &d->commit.retry;
    size_t bytes_max = failpoint_limit("TIDEMILL_TEST_RETRY_BYTES", PORTION_BYTES);
    uint32_t first = x->next_file;
    int rc = 0;
    buffer_clear(&into->text);
    buffer_clear(&into->note);
    x->portion_bytes = 0;
    while (rc == 0 && x->next_file < x->names.count && into->text.size < bytes_max &&
           (into->text.size == 0 || (x->offset == 0 && x->next_file - first < PORTION_FILES))) {
        rc = take_from_file(x, d->job->data, bytes_max - into->text.size, into, e);
    }
    return rc;
}

void retry_run_count(struct retry_run *x, struct driver *d, bool is_committed)
{
    struct retry *epoch = &d->commit.retry;
    struct commit *c = &d->commit;
    if (x == NULL || !epoch->is_on) {
        return;
    }
    bool has_run = epoch->is_posted && (is_committed || epoch->is_checked);
    x->is_over = !has_run;
    x->error = epoch->error;
    epoch->is_on = epoch->is_posted = epoch->is_checked = false;
    if (!has_run) {
        return;
    }
    uint64_t late = 0;
    for (uint32_t i = 0; i < c->job->graph->stage_count; i++) {
        late += c->results.counts.operators[c->job->graph->stages[i].operator_id].late;
    }
    for (uint32_t i = 0; i < LETTER_VERDICTS; i++) {
        x->verdicts[i] += epoch->feed.verdicts[i];
    }
    x->failed += c->results.counts.errors;
    x->late += late;
    x->done_bytes += x->portion_bytes;
    reasons_add(&x->reasons, &c->rejects.epoch);
    if (is_committed) {
        uint64_t *bytes = &c->rejects.dead_bytes;
        *bytes -= x->portion_bytes < *bytes ? x->portion_bytes : *bytes;
    }
    if (is_committed && x->client.fed != NULL) {
        *x->client.fed += epoch->feed.verdicts[LETTER_FED];
        *x->client.failed += c->results.counts.errors;
    }
    OWNED char *text = text_format("%" PRIu64 " %" PRIu64, x->done_bytes, x->all_bytes);
    x->client.progress(x->client.context, text);
}

/* --- the end --- */

static void pack_answer(const struct retry_run *x, const struct job *job, struct buffer *into)
{
    static const char *const names[LETTER_VERDICTS] = {
        [LETTER_FED] = "fed",         [LETTER_GONE] = "gone",      [LETTER_AMBIGUOUS] = "ambiguous",
        [LETTER_CHANGED] = "changed", [LETTER_CUT] = "cut",        [LETTER_LACKS] = "incomplete",
        [LETTER_PASSED] = "passed",   [LETTER_FOREIGN] = "foreign"};
    pack_map(into, 8 + LETTER_VERDICTS);
    for (uint32_t i = 0; i < LETTER_VERDICTS; i++) {
        pack_number(into, names[i], (double)x->verdicts[i]);
    }
    pack_number(into, "failed", (double)x->failed);
    pack_number(into, "late", (double)x->late);
    pack_number(into, "other_files", x->other_files);
    pack_number(into, "oldest_batch", (double)x->oldest_batch);
    pack_number(into, "newest_batch", (double)x->newest_batch);
    pack_flag(into, "is_whole", x->has_list && !x->is_over && x->next_file == x->names.count);
    pack_flag(into, "keeps_late", job->graph->options.late == LATE_DEAD_LETTER);
    pack_name(into, "reasons");
    rejects_pack(job, &x->reasons, into);
}

static void finish(struct retry_run **run, struct driver *d)
{
    struct retry_run *x = *run;
    OWNED_BUFFER answer = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    if (x->client.kept != NULL) {
        x->client.kept->fresh_until_us = 0;
    }
    keep_all_letters(d->job, false);
    pack_answer(x, d->job, &answer);
    x->client.ended(x->client.context, &answer, x->error.code == 0 ? NULL : &x->error);
    buffer_clear(&d->commit.retry.text);
    buffer_trim(&d->commit.retry.text, 0);
    letter_routes_deinit(&x->routes);
    arena_deinit(&x->arena);
    texts_clear(&x->names);
    reasons_deinit(&x->reasons);
    memory_free(x);
    *run = NULL;
}

/* A retry waits for publishing: it must not remove a file that a manifest still names, and it must
 * see the files of committed batches. */
static bool is_publishing(struct job *job)
{
    return job->publisher_open && publisher_has_local_rows(&job->publisher);
}

/* @return 1: there is a portion; 0: no portion is left; or an error of the folder */
static int next_portion(struct retry_run *x, struct driver *d, struct error *e)
{
    int rc = x->has_list ? letter_files_remove(d->job->data, e) : list_files(x, d, e);
    if (rc != 0) {
        return rc;
    }
    const struct retry_client *client = &x->client;
    x->is_over = x->is_over || (client->has_left != NULL && client->has_left(client->context));
    if (!x->is_over && take_portion(x, d, &x->error) != 0) {
        x->is_over = true;
    }
    return !x->is_over && d->commit.retry.text.size > 0;
}

int retry_run_step(struct retry_run **run, struct driver *d, enum retry_turn turn, struct error *e)
{
    struct retry_run *x = *run;
    bool goes = turn == TURN_GO;
    if (x == NULL || turn == TURN_LATER || (turn == TURN_YIELD && !x->has_list) ||
        (goes && d->ahead.state != AHEAD_NONE)) {
        return RETRY_NONE;
    }
    retry_run_count(x, d, false); /* an epoch that has failed */
    if (goes && !x->has_list && is_publishing(d->job)) {
        return RETRY_WAIT;
    }
    int rc = goes ? next_portion(x, d, e) : 0;
    if (rc == 1) {
        d->commit.retry.is_on = true;
        d->commit.retry.is_check = x->client.is_check;
        error_clear(&d->commit.retry.error);
        driver_hold_sources(d);
        return RETRY_EPOCH;
    }
    if (rc == 0 && goes && is_publishing(d->job)) {
        return RETRY_WAIT;
    }
    rc = rc == 0 ? letter_files_settle(d->job->data, e) : rc;
    if (rc != 0) {
        x->error = *e;
    }
    finish(run, d);
    return rc == MILL_ENOSPC ? RETRY_NONE : rc; /* the note stays, for a later try */
}

void retry_run_close(struct retry_run **run, struct driver *d)
{
    if (*run == NULL) {
        return;
    }
    const struct data_folder *data = d->job->data;
    struct error e;
    retry_run_count(*run, d, false);
    if (data->store != NULL && d->commit.result != COMMIT_UNKNOWN && !d->commit.delta.has_failed &&
        letter_files_settle(data, &e) != 0) {
        log_warn("the next start removes the dead letters that were retried: %s", e.message);
    }
    finish(run, d);
}
