#include "job/epoch/rejects.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "job/epoch/rejects_text.h"
#include "pipeline/state/meta.h"

void rejects_close(struct rejects *r)
{
    reasons_deinit(&r->epoch);
    reasons_deinit(&r->fresh);
    reasons_deinit(&r->run);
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
    *r =
        (struct rejects){.job = job, .dead_letters = {.max = job->graph->options.dead_letters_max}};
    int rc = job_reads_given(job) ? 0 : load_kept(r, e); /* a trial has no stored rejects */
    if (job->output_count == 0) {
        return rc;
    }
    FOR_EACH_FILE (file, &job->data->disk, job->data->dead_letters, &rc, e) {
        struct disk_entry entry;
        if (disk_stat(file.disk, file.path, &entry, NULL) == 0 && !entry.is_folder) {
            r->dead_bytes += entry.size;
        }
    }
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
              "raise the limit with --option dead_letters_max=SIZE",
              r->job->data->dead_letters, r->dead_letters.max, epoch,
              r->dead_bytes > 0 ? "move the files part-* away, " : "");
    rejects_add_main(r, e);
}
