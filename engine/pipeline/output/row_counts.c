#include "pipeline/output/row_counts.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/lock.h"
#include "base/log.h"
#include "pipeline/state/meta.h"

#define WARNING_PAUSE_US (60 * INT64_C(1000000))
#define HEAD_BYTES       16
#define STORED_BYTES_MAX (HEAD_BYTES + 2 * ROW_REASON_BYTES)

struct row_totals row_counts_read(struct row_counts *c)
{
    LOCKED(&c->lock);
    return c->totals;
}

void row_counts_report(struct row_counts *c, const struct graph_output *g)
{
    if (c->untold > 0) {
        struct row_totals totals = row_counts_read(c);
        log_warn("%s: %s has refused %" PRIu64 " %s in %s: %s", g->label, g->target, c->untold,
                 c->untold == 1 ? "row, which is" : "rows, which are", totals.place, totals.reason);
        c->untold = 0;
        c->quiet_until_us = clock_elapsed_us() + WARNING_PAUSE_US;
    }
}

static void report_if_due(struct row_counts *c, const struct graph_output *g)
{
    if (c->untold > 0 && clock_elapsed_us() >= c->quiet_until_us) {
        row_counts_report(c, g);
    }
}

void row_counts_add_sent(struct row_counts *c, const struct graph_output *g, uint64_t rows)
{
    pthread_mutex_lock(&c->lock);
    c->totals.sent += rows;
    pthread_mutex_unlock(&c->lock);
    report_if_due(c, g);
}

void row_counts_add_refused(struct row_counts *c, const struct graph_output *g, uint64_t rows,
                            const char *reason, const char *place)
{
    if (rows == 0) {
        return;
    }
    pthread_mutex_lock(&c->lock);
    c->totals.refused += rows;
    c->totals.refused_at_ms = clock_now_ms(&clock_machine);
    snprintf(c->totals.reason, sizeof c->totals.reason, "%s", reason);
    snprintf(c->totals.place, sizeof c->totals.place, "%s", place);
    pthread_mutex_unlock(&c->lock);
    c->untold += rows;
    report_if_due(c, g);
}

/* --- in the store --- */

int row_counts_load(struct row_counts *c, const struct graph_output *g, struct store *store,
                    struct error *e)
{
    OWNED_BUFFER value = {.max = STORED_BYTES_MAX};
    int rc = meta_find_named(store, META_REFUSED_ROWS, g->target, &value, e);
    if (rc != 1 && rc != MILL_ELIMIT) {
        return rc;
    }
    const char *end = rc == 1 && value.size > HEAD_BYTES
                          ? memchr(value.data + HEAD_BYTES, 0, value.size - HEAD_BYTES)
                          : NULL;
    if (end == NULL) {
        return error_set(e, MILL_ECORRUPT, "the stored details of %s are damaged", g->target);
    }
    struct row_totals *t = &c->totals;
    c->in_batch = c->stored = t->refused_before = bytes_get_u64(value.data);
    t->refused_at_ms = (int64_t)bytes_get_u64(value.data + 8);
    snprintf(t->place, sizeof t->place, "%s", value.data + HEAD_BYTES);
    snprintf(t->reason, sizeof t->reason, "%.*s", (int)(value.data + value.size - (end + 1)),
             end + 1);
    return 0;
}

void row_counts_commit_into(struct row_counts *c, const struct graph_output *g,
                            struct store_batch *batch)
{
    struct row_totals t = row_counts_read(c);
    c->in_batch = t.refused_before + t.refused;
    if (c->in_batch == c->stored) {
        return;
    }
    char value[STORED_BYTES_MAX];
    bytes_put_u64(value, c->in_batch);
    bytes_put_u64(value + 8, (uint64_t)t.refused_at_ms);
    size_t place_size = strlen(t.place) + 1;
    size_t reason_size = strlen(t.reason);
    memcpy(value + HEAD_BYTES, t.place, place_size);
    memcpy(value + HEAD_BYTES + place_size, t.reason, reason_size + 1);
    meta_put_named(batch, META_REFUSED_ROWS, g->target,
                   (struct slice){value, HEAD_BYTES + place_size + reason_size});
}
