#include "runtime/run/output_figures.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "cluster/kafka_committer.h"
#include "pipeline/data/pack.h"
#include "pipeline/output/remote.h"

/* In a cluster, an output that sends its rows with the epoch has no lane to a server.
 * @return NULL: the output has no counts */
static struct remote *find_remote(struct job *job, uint32_t index)
{
    if (index >= job->output_count) {
        return job->publisher.lanes[index]->remote;
    }
    const struct output_ops *ops = job->outputs[index]->ops;
    return ops->remote != NULL || ops->send != NULL ? (struct remote *)job->outputs[index] : NULL;
}

static int64_t age_ms(const struct script_run *s, const struct output_backlog *b)
{
    int64_t now_ms =
        job_has_own_time(&s->job) ? s->driver.last.time_ms : clock_now_ms(&clock_machine);
    return b->batches == 0 || now_ms < b->oldest_time_ms ? 0 : now_ms - b->oldest_time_ms;
}

static bool is_forwarded(const struct job *job, uint32_t index)
{
    return index < job->output_count && job->outputs[index]->ops == &output_forwarded;
}

uint32_t output_figures_count(const struct script_run *s)
{
    const struct forwarders *forwarders = kafka_committer_forwarders(&s->job);
    uint32_t removed = forwarders != NULL ? forwarders_removed_count(forwarders) : 0;
    return s->job.publisher_open ? s->job.publisher.lane_count + removed : 0;
}

static void read_figures(struct job *job, uint32_t index, struct output_figures *f)
{
    uint32_t lane_count = job->publisher.lane_count;
    *f = (struct output_figures){.has_totals = true};
    if (index >= lane_count) {
        forwarders_figures(kafka_committer_forwarders(job), NULL, index - lane_count, &f->backlog,
                           &f->totals);
        return;
    }
    struct remote *remote = find_remote(job, index);
    publisher_backlog(&job->publisher, index, &f->backlog);
    if (is_forwarded(job, index)) {
        forwarders_figures(kafka_committer_forwarders(job), job->graph->outputs[index].target, 0,
                           &f->backlog, &f->totals);
    } else if (remote != NULL) {
        f->totals = row_counts_read(&remote->counts);
    } else {
        f->has_totals = false;
    }
}

void output_figures_get(struct script_run *s, uint32_t index, struct output_figures *f)
{
    struct job *job = &s->job;
    read_figures(job, index, f);
    f->age_ms = age_ms(s, &f->backlog);
    f->operator_id = index < job->output_count ? job->graph->outputs[index].operator_id : 0;
    if (f->has_totals && f->operator_id != 0) {
        struct refusal_count totals = {f->totals.sent, f->totals.refused};
        f->recent = refusal_ratio_update(&s->stats.refusals[index], totals, clock_elapsed_us());
        f->is_refusing = refusal_ratio_is_above(f->recent, job->graph->options.max_error_ratio);
    }
}

char *output_figures_describe_ratio(const struct script_run *s, const struct output_figures *f)
{
    return text_format("%" PRIu64 " of the %" PRIu64
                       " rows of the last minute were refused, more than max_error_ratio = %g",
                       f->recent.refused, f->recent.refused + f->recent.sent,
                       s->job.graph->options.max_error_ratio);
}

void output_figures_warn(struct script_run *s)
{
    for (uint32_t i = 0; i < s->job.output_count && s->job.publisher_open; i++) {
        struct output_figures f;
        if (find_remote(&s->job, i) == NULL && !is_forwarded(&s->job, i)) {
            continue;
        }
        output_figures_get(s, i, &f);
        if (f.is_refusing && refusal_ratio_may_warn(&s->stats.refusals[i], clock_elapsed_us())) {
            OWNED char *ratio = output_figures_describe_ratio(s, &f);
            log_warn("%s: %s. The job goes on, and keeps them in %s; fix the script or the target. "
                     "The last: %s",
                     f.backlog.label, ratio, f.totals.place, f.totals.reason);
        }
    }
}

static void pack_output(struct script_run *s, const struct output_figures *f, struct buffer *into)
{
    const struct output_backlog *b = &f->backlog;
    OWNED char *removed = text_format("removed:%s", b->target != NULL ? b->target : b->label);
    pack_map(into, 8u + (b->bytes_max > 0) + 2u * f->has_totals);
    pack_text(into, "output", b->label);
    pack_text(into, "id",
              f->operator_id == 0 ? removed : stats_id(&s->stats, &s->job, f->operator_id));
    pack_number(into, "up", !b->is_down);
    pack_number(into, "batches", (double)b->batches);
    pack_number(into, "rows", (double)b->rows);
    pack_number(into, "bytes", (double)b->bytes);
    pack_number(into, "age", (double)f->age_ms);
    pack_number(into, "dropped", (double)b->dropped_rows);
    if (b->bytes_max > 0) {
        pack_number(into, "bytes_max", (double)b->bytes_max);
    }
    if (f->has_totals) {
        pack_number(into, "sent", (double)f->totals.sent);
        pack_number(into, "refused", (double)(f->totals.refused_before + f->totals.refused));
    }
}

static bool is_own(const struct job *job, uint32_t index)
{
    return index < job->output_count && job->graph->outputs[index].operator_id == 0;
}

void output_figures_pack(struct script_run *s, struct buffer *into)
{
    size_t begin = into->size;
    for (uint32_t i = 0; i < output_figures_count(s); i++) {
        if (!is_own(&s->job, i)) {
            struct output_figures f;
            output_figures_get(s, i, &f);
            pack_output(s, &f, into);
        }
    }
    pack_array_from(into, begin);
}
