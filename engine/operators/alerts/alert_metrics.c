/* The series of alerts in /metrics. alert_pack_figures gives their values. */
#include "observe/web/metrics.h"

static const struct metric of_alert[] = {
    {"tidemill_alert_pending_keys", "alerts.pending",
     "Keys whose condition has not yet lasted for the hold time.", AS_IS},
    {"tidemill_alert_firing_keys", "alerts.firing", "Keys that are firing.", AS_IS},
    {"tidemill_alert_silent_keys", "alerts.silent", "Keys that are silent.", AS_IS},
    {"tidemill_alert_firing_rows_total", "alerts.firing_rows", "Rows emitted for firing keys.",
     AS_IS},
    {"tidemill_alert_silent_rows_total", "alerts.silent_rows", "Rows emitted for silent keys.",
     AS_IS},
    {"tidemill_alert_resolved_rows_total", "alerts.resolved_rows",
     "Rows emitted for resolved keys.", AS_IS},
    {0},
};

const struct metrics_ops metrics_alerts = {.list = "stats.operators", .metrics = of_alert};
