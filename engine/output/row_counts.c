#include "output/row_counts.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/log.h"

#define WARNING_PAUSE_US (60 * INT64_C(1000000))

struct row_totals row_counts_read(struct row_counts *c)
{
    pthread_mutex_lock(&c->lock);
    struct row_totals totals = c->totals;
    pthread_mutex_unlock(&c->lock);
    return totals;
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
    c->totals.refused_at_us = clock_elapsed_us();
    snprintf(c->totals.reason, sizeof c->totals.reason, "%s", reason);
    snprintf(c->totals.place, sizeof c->totals.place, "%s", place);
    pthread_mutex_unlock(&c->lock);
    c->untold += rows;
    report_if_due(c, g);
}
