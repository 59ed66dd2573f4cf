/*
 * to_dashboard: committed rows go to a chart in memory, which has the settings (web/chart.h).
 * to_metrics sends its rows in the same way to series of /metrics (inspect/series.h).
 */
#include "base/log.h"
#include "pipeline/output/output.h"
#include "pipeline/output/row_view.h"

static int publish(const struct publication *p, struct error *e)
{
    const struct output_sinks *sinks = &p->env->sinks;
    bool has_chart = p->output != NULL && sinks->show_rows != NULL;
    return has_chart ? sinks->show_rows(sinks->context, p, e) : 0;
}

static const struct manifest_ops chart_ops = {
    .number = 15,
    .framing = ROWS_FRAMED,
    .is_shown_only = true,
    .needs_web = true,
    .publish = publish,
};

static int open_chart(struct output *o, struct error *e)
{
    (void)e;
    static const char text[] =
        "the dashboard is off; to see these rows, run the job with --http 127.0.0.1:8080";
    const char *if_off = settings_text(&o->graph->settings, "if_off");
    if (o->env->sinks.show_rows != NULL) {
        return 0;
    }
    if (if_off == NULL) {
        log_warn_once(o->ops->name, "%s: %s", o->graph->label, text);
    } else if (strcmp(if_off, "say") == 0) {
        log_info("%s: %s", o->graph->label, text);
    }
    return 0;
}

static int prepare(struct output *o, const struct output_epoch *epoch, struct rows_reader *rows,
                   struct buffer *manifest, struct error *e)
{
    if (rows->row_count == 0 || o->env->sinks.show_rows == NULL) {
        return 0;
    }
    struct manifest m = output_manifest(o, epoch, &chart_ops);
    return outbox_prepare(o, &m, rows, manifest, e);
}

const struct output_ops output_to_dashboard = {
    .name = "to_dashboard",
    .view = &row_view_of_chart,
    .size = sizeof(struct output),
    .framing = ROWS_FRAMED,
    .manifests = {&chart_ops},
    .open = open_chart,
    .prepare = prepare,
    .needs_rows = true,
};

const struct output_ops output_to_metrics = {
    .name = "to_metrics",
    .view = &row_view_of_chart,
    .size = sizeof(struct output),
    .framing = ROWS_FRAMED,
    .manifests = {&chart_ops},
    .open = open_chart,
    .prepare = prepare,
    .needs_rows = true,
};
