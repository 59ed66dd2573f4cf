#include "job/epoch/rejects.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "base/min_max.h"
#include "job/epoch/rejects_text.h"
#include "pipeline/output/files/target.h"
#include "pipeline/state/meta.h"

#define LAST_NOTICE 16 /* the last warning comes when one part in so many of the limit is left */

static bool has_limit(const struct rejects *r)
{
    return r->job->output_count > 0 && !r->job->graph->options.drops_dead_letters;
}

void rejects_close(struct rejects *r)
{
    reasons_deinit(&r->epoch);
    reasons_deinit(&r->fresh);
    reasons_deinit(&r->run);
}

/* --- the size of the dead letters --- */

static int add_sizes(const struct data_folder *d, const char *folder, uint64_t *bytes,
                     struct error *e)
{
    int rc = 0;
    FOR_EACH_FILE (file, &d->disk, folder, &rc, e) {
        struct disk_entry entry;
        if (disk_stat(file.disk, file.path, &entry, NULL) == 0 && !entry.is_folder) {
            *bytes += entry.size;
        }
    }
    return rc;
}

/* Somebody may have moved files away. The unpublished files come first: one that is published
 * meanwhile must not be missed. */
static void measure_again(struct rejects *r)
{
    const struct data_folder *d = r->job->data;
    OWNED_TARGET t = target_of(&d->disk, d->dead_letters, d->store_id);
    uint64_t bytes = 0;
    if (add_sizes(d, t.hidden, &bytes, NULL) == 0 && add_sizes(d, t.folder, &bytes, NULL) == 0) {
        r->dead_bytes = min_u64(r->dead_bytes, bytes);
    }
}

/* Warns at half of the limit, and again at 3/4, 7/8 and 15/16. */
static void warn_of_limit(struct rejects *r)
{
    uint64_t max = r->dead_letters.max;
    if (r->dead_bytes >= r->notice_bytes) {
        log_warn("the dead letters in %s have %" PRIu64 " %% of dead_letters_max = %" PRIu64
                 "; at that size the job stops. Run tidemill retry, move the files part-* away, "
                 "or set dead_letters_when_full = \"drop_oldest\"",
                 r->job->data->dead_letters, r->dead_bytes * 100 / max, max);
    }
    uint64_t rest = max / 2;
    while (rest >= max / LAST_NOTICE && rest > 0 && r->dead_bytes >= max - rest) {
        rest /= 2;
    }
    r->notice_bytes = rest >= max / LAST_NOTICE ? max - rest : UINT64_MAX;
}

/* --- counting --- */

void rejects_begin(struct rejects *r)
{
    atomic_store(&r->dead_letters.bytes, r->dead_bytes);
    atomic_store(&r->dead_letters.is_full, false);
}

/* The compiled loops count dropped late records, and report where the first in an epoch is. */
static void count_late(const struct host *h)
{
    for (uint32_t i = 0; i < h->counts.reasons.count; i++) {
        struct reason *reason = &h->counts.reasons.items[i];
        if (reason->kind == REASON_LATE) {
            reason->count = h->counts.operators[reason->operator_id].late;
        }
    }
}

void rejects_sum_up(struct rejects *r, const struct pool *pool)
{
    struct host *hosts[LIMIT_WORKERS_MAX];
    uint32_t count = pool_hosts(pool, hosts);
    reasons_clear(&r->epoch);
    for (uint32_t w = 0; w < count; w++) {
        count_late(hosts[w]);
        reasons_add(&r->epoch, &hosts[w]->counts.reasons);
    }
}

void rejects_take_unread(struct rejects *r)
{
    reasons_add(&r->run, &r->job->unread);
    reasons_add(&r->fresh, &r->job->unread);
    reasons_clear(&r->job->unread);
}

void rejects_committed(struct rejects *r, uint64_t dead_bytes)
{
    reasons_add(&r->run, &r->epoch);
    reasons_add(&r->fresh, &r->epoch);
    reasons_add(&r->epoch, &r->job->unread); /* for the report of the epoch */
    r->kept = r->kept_next;
    r->dead_bytes += dead_bytes;
    rejects_take_unread(r);
    if (r->dead_bytes >= r->notice_bytes) {
        measure_again(r);
        warn_of_limit(r);
    } else if (r->notice_bytes > r->dead_letters.max / 2 && has_limit(r) &&
               r->dead_bytes < r->dead_letters.max / 4) {
        r->notice_bytes = r->dead_letters.max / 2; /* a retry has made room */
    }
}

/* --- what a run that is killed leaves to the next --- */

static uint64_t count_records(const struct reasons *reasons)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i < reasons->count; i++) {
        const struct reason *reason = &reasons->items[i];
        count += reason->kind <= REASON_LATE ? reason->count : 0;
    }
    return count;
}

static void keep(const struct rejects *r, struct store_batch *batch, uint64_t count)
{
    if (count == r->kept) {
        return;
    }
    char value[sizeof count];
    bytes_put_u64(value, count);
    if (count > 0) {
        meta_put(batch, meta_key(META_LEFT_OUT), (struct slice){value, sizeof value});
    } else {
        meta_remove(batch, meta_key(META_LEFT_OUT));
    }
}

void rejects_commit_into(struct rejects *r, struct store_batch *batch)
{
    r->kept_next = count_records(&r->fresh) + count_records(&r->epoch);
    keep(r, batch, r->kept_next);
}

/* If this write fails, the next run reports the rejects again. */
void rejects_forget(struct rejects *r)
{
    if (r->kept > 0) {
        OWNED_BATCH *batch = store_batch_create();
        keep(r, batch, 0);
        if (store_write(r->job->data->store, batch, false, NULL) == 0) {
            r->kept = 0;
            r->kept_next = 0;
        }
    }
}

static int load_kept(struct rejects *r, struct error *e)
{
    const struct data_folder *d = r->job->data;
    OWNED_BUFFER value = {.max = sizeof(uint64_t)};
    int rc = meta_find(d->store, meta_key(META_LEFT_OUT), &value, e);
    if (rc == 1 && value.size == sizeof(uint64_t)) {
        r->kept = bytes_get_u64(value.data);
        log_warn("%" PRIu64
                 " records of the previous run failed or were late, and it ended before it could "
                 "report them; those that were kept are in %s/dead_letters and %s/late",
                 r->kept, d->path, d->path);
    }
    return rc == 1 ? 0 : rc;
}

int rejects_open(struct rejects *r, struct job *job, struct error *e)
{
    const struct graph_options *o = &job->graph->options;
    *r = (struct rejects){
        .job = job,
        .dead_letters = {.max = o->drops_dead_letters ? UINT64_MAX : o->dead_letters_max},
        .notice_bytes = UINT64_MAX,
    };
    int rc = job_reads_given(job) ? 0 : load_kept(r, e); /* a trial has no stored rejects */
    if (rc != 0 || !has_limit(r)) {
        return rc;
    }
    rc = add_sizes(job->data, job->data->dead_letters, &r->dead_bytes, e);
    r->notice_bytes = o->dead_letters_max / 2;
    warn_of_limit(r);
    return rc;
}

/* --- why a job ends --- */

bool rejects_is_full(const struct rejects *r)
{
    return atomic_load(&r->dead_letters.is_full);
}

void rejects_add_main(const struct rejects *r, struct error *e)
{
    const struct reason *most = reasons_main(&r->epoch);
    if (most == NULL) {
        return;
    }
    OWNED_BUFFER first = {.max = ERROR_MESSAGE_BYTES_MAX};
    rejects_add_first(r->job, most, rejects_line(r->job, most, LIMIT_LINE_COUNT_BYTES), &first);
    size_t size = strlen(e->message);
    snprintf(e->message + size, sizeof e->message - size,
             ". Most often %s failed, %" PRIu64 " times; the first: %.*s",
             r->job->graph->operators[most->operator_id].label, most->count, (int)first.size,
             first.data);
}

void rejects_explain_full(struct rejects *r, const struct pool *pool, uint64_t epoch,
                          struct error *e)
{
    rejects_sum_up(r, pool);
    error_set(e, MILL_EFAILED,
              "the dead letters in %s would exceed dead_letters_max = %" PRIu64
              "; nothing of batch %" PRIu64 " was committed. Fix the script and start again, %sor "
              "raise the limit with --option dead_letters_max=SIZE. With "
              "dead_letters_when_full = \"drop_oldest\", the job goes on",
              r->job->data->dead_letters, r->dead_letters.max, epoch,
              r->dead_bytes > 0 ? "move the files part-* away, " : "");
    rejects_add_main(r, e);
}
