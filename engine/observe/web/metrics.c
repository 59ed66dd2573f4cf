#include "observe/web/metrics.h"

#include <inttypes.h>

#include "base/text.h"
#include "observe/inspect/series_row.h"
#include "observe/inspect/troubles.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/msgpack.h"

static const struct metric of_job[] = {
    {"tidemill_ready", "job.ready", "1 while the job can do its work.", AS_IS},
    {"tidemill_paused", "job.paused", "1 while the job is paused.", AS_IS},
    {"tidemill_epoch", "job.epoch", "Number of the last committed batch.", AS_IS},
    {"tidemill_unpublished_epochs", "job.unpublished", "Batches that wait for an output.", AS_IS},
    {"tidemill_batch_interval_seconds", "job.interval", "The configured batch interval.", MS},
    {"tidemill_batches_total", "sums.batches", "Completed batches.", AS_IS},
    {"tidemill_records_total", "sums.records", "Records read.", AS_IS},
    {"tidemill_read_bytes_total", "sums.bytes", "Bytes read.", AS_IS},
    {"tidemill_rows_total", "sums.rows", "Rows committed for all outputs.", AS_IS},
    {"tidemill_failed_records_total", "sums.errors", "Dead letters and skipped records.", AS_IS},
    {"tidemill_late_records_total", "sums.late", "Records too late for a window.", AS_IS},
    {"tidemill_scheduling_delay_seconds", "stats.batch.scheduling_delay",
     "How late the last batch began.", MS},
    {"tidemill_last_batch_timestamp_seconds", "stats.batch.began", "When the last batch began.",
     TIME_MS},
    {"tidemill_clock_jumps_total", "stats.clock_jumps", "Jumps of the machine's clock.", AS_IS},
    {"tidemill_kept_dead_letters", "stats.dead_letters.records",
     "Dead letters stored on disk; estimated if many.", AS_IS},
    {"tidemill_kept_dead_letter_bytes", "stats.dead_letters.bytes",
     "Size of the dead letters on disk.", AS_IS},
    {"tidemill_kept_dead_letter_limit_bytes", "job.dead_letters_max",
     "The configured dead_letters_max.", AS_IS},
    {"tidemill_drops_dead_letters", "job.drops_dead_letters",
     "1 if the oldest dead letters give way at dead_letters_max.", AS_IS},
    {"tidemill_kept_refused_rows", "stats.refused_rows.records",
     "Refused rows stored on disk; estimated if many.", AS_IS},
    {"tidemill_past_seconds", "stats.past.span", "How far back batches can be replayed.", MS},
    {"tidemill_past_bytes", "stats.past.bytes", "Extra disk space used to keep the past.", AS_IS},
    {"tidemill_past_cuts_total", "stats.past.cuts",
     "Times the oldest part of the past was deleted for lack of space.", AS_IS},
    {"tidemill_past_drops_total", "stats.past.drops", "Times the job's whole past was lost.",
     AS_IS},
    {"tidemill_disk_free_bytes", "disk.free", "Free space for the data directory.", AS_IS},
    {"tidemill_disk_size_bytes", "disk.size", "Size of the data directory's file system.", AS_IS},
    {"tidemill_refused_reloads_total", "stats.refused_reloads", "Reloads that were refused.",
     AS_IS},
    {"tidemill_retried_dead_letters_total", "stats.retried_letters",
     "Dead letters that tidemill retry has fed in again.", AS_IS},
    {"tidemill_retried_failures_total", "stats.retried_failures",
     "New dead letters caused by retried records.", AS_IS},
    {"tidemill_withdrawn_reloads_total", "stats.withdrawn_reloads",
     "Reloads that were rolled back because the new script failed.", AS_IS},
    {"tidemill_repairs_total", "stats.repairs", "Repairs that were applied.", AS_IS},
    {"tidemill_cluster_rejoins_total", "stats.rejoins",
     "Times that the instance gave up waiting for its group, and rejoined.", AS_IS},
    {"tidemill_cluster_undrained_withdrawals_total", "stats.undrained_withdrawals",
     "Times a withdrawn script left records in transit for the restored script.", AS_IS},
    {"tidemill_lost_log_lines_total", "stats.lost_log_lines",
     "Log lines that could not be written to standard error.", AS_IS},
    {"tidemill_uptime_seconds", "process.uptime", "Time since the job started.", MS},
    {"process_cpu_seconds_total", "process.cpu_s", "User and system CPU time.", AS_IS},
    {"process_resident_memory_bytes", "process.resident", "Resident memory.", AS_IS},
    {0},
};

static const struct metric of_operator[] = {
    {"tidemill_operator_records_in_total", "in", "Records that the operator received.", AS_IS},
    {"tidemill_operator_records_out_total", "out", "Records that the operator emitted.", AS_IS},
    {"tidemill_operator_dead_letters_total", "dead", "Records that became dead letters.", AS_IS},
    {"tidemill_operator_skipped_records_total", "skipped",
     "Failed records that the operator skipped.", AS_IS},
    {"tidemill_operator_late_records_total", "late", "Records that reached the operator too late.",
     AS_IS},
    {"tidemill_operator_corrections_total", "corrections",
     "Results that late records replaced or withdrew.", AS_IS},
    {"tidemill_operator_lacking_records_total", "lacking",
     "Records without the field or the number that an aggregate needs.", AS_IS},
    {"tidemill_operator_filled_rows_total", "filled", "Rows for windows without records.", AS_IS},
    {"tidemill_operator_held_records", "held", "Records that wait for the watermark.", AS_IS},
    {"tidemill_operator_out_of_order_records_total", "out_of_order",
     "Records that arrived after a newer record with the same key.", AS_IS},
    {"tidemill_operator_dropped_matches_total", "dropped_matches",
     "Open matches that were dropped at a limit.", AS_IS},
    {"tidemill_operator_untimely_records_total", "untimely",
     "Records whose result depends on when they were read.", AS_IS},
    {0},
};

static const struct metric of_state[] = {
    {"tidemill_state_keys", "state.keys", "Keys with a state; estimated if many.", AS_IS},
    {"tidemill_state_bytes", "state.bytes", "Size of the state before compression.", AS_IS},
    {"tidemill_state_remembered_rows", "changes.ledger_rows",
     "Changing rows that are stored so that they can be retracted.", AS_IS},
    {"tidemill_state_remembered_bytes", "changes.ledger_bytes",
     "Size of the stored changing rows before compression.", AS_IS},
    {"tidemill_state_waiting_rows", "reruns.waiting",
     "Changing rows that will be computed again when a time has passed.", AS_IS},
    {"tidemill_operator_correcting", "reruns.correcting",
     "1 while changing rows are corrected for an edited side table.", AS_IS},
    {"tidemill_operator_largest_fan_out_rows", "changes.fan_out",
     "The most rows that one changed row has matched in a join.", AS_IS},
    {0},
};

static const struct metric of_source[] = {
    {"tidemill_source_up", "up", "1 while the source can reach its input.", AS_IS},
    {"tidemill_source_file_lag_bytes", "bytes", "Bytes of files that are left to read.", AS_IS},
    {"tidemill_source_unread_folders", "unread_folders", "Subfolders that are not read.", AS_IS},
    {"tidemill_source_received_lag_bytes", "received_bytes",
     "Received bytes that are left to read.", AS_IS},
    {"tidemill_source_lag_messages", "lag", "Messages of topics that are left to read.", AS_IS},
    {"tidemill_source_refused_total", "refused", "Times that a listener rejected input.", AS_IS},
    {"tidemill_source_misencoded_records_total", "misencoded",
     "Records that are not UTF-8, or do not fit the option encoding.", AS_IS},
    {"tidemill_source_non_finite_records_total", "non_finite",
     "Records in which NaN or an infinity was read as null.", AS_IS},
    {"tidemill_source_unknown_field_records_total", "unknown_fields",
     "Records with a field that their schema lacks.", AS_IS},
    {"tidemill_source_stray_records_total", "stray",
     "Records whose first line does not match record_begins.", AS_IS},
    {"tidemill_source_guessed_times_total", "guessed_times",
     "Ambiguous timestamps whose meaning was guessed.", AS_IS},
    {0},
};

static const struct metric of_output[] = {
    {"tidemill_output_up", "up", "0 if the last attempt to publish failed.", AS_IS},
    {"tidemill_output_backlog_rows", "rows", "Rows that are committed, but not published.", AS_IS},
    {"tidemill_output_backlog_batches", "batches", "Batches in the output's backlog.", AS_IS},
    {"tidemill_output_backlog_bytes", "bytes", "Size of the output's backlog on disk.", AS_IS},
    {"tidemill_output_backlog_limit_bytes", "bytes_max",
     "The configured size limit of the output's backlog.", AS_IS},
    {"tidemill_output_backlog_age_seconds", "age", "Age of the oldest row in the output's backlog.",
     MS},
    {"tidemill_output_sent_rows_total", "sent", "Rows that the target has accepted.", AS_IS},
    {"tidemill_output_refused_rows_total", "refused", "Rows that the target has refused.", AS_IS},
    {"tidemill_output_dropped_rows_total", "dropped", "Rows dropped because the backlog was full.",
     AS_IS},
    {0},
};

static const struct metric of_series[] = {
    {"tidemill_output_series", "series", "Series that to_metrics currently exposes.", AS_IS},
    {"tidemill_output_wrong_values_total", "wrong",
     "Invalid values, such as strings, that to_metrics skipped.", AS_IS},
    {"tidemill_output_over_limit_rows_total", "over_limit",
     "Rows that to_metrics skipped because max_series was reached.", AS_IS},
    {0},
};

static const struct metric of_table[] = {
    {"tidemill_table_up", "up", "0 while a side table serves old rows because a refresh failed.",
     AS_IS},
    {"tidemill_table_misencoded_lines", "misencoded",
     "Lines of a side table that are not UTF-8, or do not fit the option encoding.", AS_IS},
    {"tidemill_table_left_out_rows", "left_out",
     "Rows of a side table that are left out, because a later row has their key.", AS_IS},
    {0},
};

static const struct metric of_lookup[] = {
    {"tidemill_lookup_up", "up", "0 while the server of a lookup is down.", AS_IS},
    {"tidemill_lookup_hits_total", "hits", "Keys whose answer was cached.", AS_IS},
    {"tidemill_lookup_asked_total", "asked", "Keys that the server was asked for.", AS_IS},
    {"tidemill_lookup_not_found_total", "not_found", "Keys that the lookup's server did not find.",
     AS_IS},
    {"tidemill_lookup_failed_total", "failed", "Keys whose lookup failed.", AS_IS},
    {0},
};

static const struct metric of_event_time[] = {
    {"tidemill_watermark_timestamp_seconds", "watermark",
     "The watermark: the progress of event time.", TIME_MS},
    {"tidemill_watermark_by_records_timestamp_seconds", "by_records",
     "The watermark according to the records alone.", TIME_MS},
    {"tidemill_watermark_by_clock_timestamp_seconds", "by_clock",
     "The event time reached by the clock while the input is idle.", TIME_MS},
    {"tidemill_ahead_records_total", "ahead_records",
     "Records that were too far ahead to move the watermark.", AS_IS},
    {"tidemill_feed_ahead", "feed_ahead", "1 while the whole feed is ahead of the clock.", AS_IS},
    {"tidemill_watermark_held_by_outage", "held_by_outage",
     "1 while event time waits for a source that is down.", AS_IS},
    {"tidemill_watermark_passed_outages_total", "passed_outages",
     "Outages that lasted longer than max_outage.", AS_IS},
    {0},
};

static const struct metric of_tls[] = {
    {"tidemill_tls_certificate_expiry_timestamp_seconds", "expires",
     "When the listener's certificate, or one of its chain, expires.", TIME_MS},
    {"tidemill_tls_renewal_failed", "renewal_failed",
     "1 while the new TLS files are unusable, and the previous ones stay in use.", AS_IS},
    {"tidemill_tls_handshakes_total", "handshakes", "Handshakes that have succeeded.", AS_IS},
    {"tidemill_tls_failed_handshakes_total", "failed",
     "Connections whose TLS has failed, in the handshake or later.", AS_IS},
    {0},
};

static const struct metric of_figure[] = {
    {"tidemill_connector_events_total", "count", "A count that a connector keeps.", AS_IS},
    {"tidemill_connector_value", "value", "A gauge that a connector keeps.", AS_IS},
    {0},
};

static const struct metric of_growth[] = {
    {"tidemill_state_only_grows", "only_grows",
     "1 while the state only grows. The label option names what bounds it.", AS_IS},
    {"tidemill_state_daily_growth_bytes", "bytes_per_day",
     "What the state has gained in a day, on average over six days.", AS_IS},
    {0},
};

static const struct metric of_disk[] = {
    {"tidemill_disk_free_inodes", "free_inodes", "Free inodes of a disk that the job writes to.",
     AS_IS},
    {"tidemill_disk_full_in_seconds", "full_in",
     "Time until the disk is full at the present pace; absent unless it fills.", MS},
    {"tidemill_disk_inodes_full_in_seconds", "inodes_full_in",
     "Time until the disk has no free inodes; absent unless they run out.", MS},
    {0},
};

static const struct list {
    const char *path;
    const char *label; /* the field that names an item, and the label's name */
    const struct metric *metrics;
} lists[] = {
    {"stats.operators", "operator", of_operator},
    {"stats.operators", "operator", of_state},
    {"stats.sources", "source", of_source},
    {"stats.outputs", "output", of_output},
    {"stats.metrics", "output", of_series},
    {"stats.tables", "table", of_table},
    {"stats.lookups", "lookup", of_lookup},
    {"stats.event_times", "event_time", of_event_time},
    {"stats.tls", "listener", of_tls},
    {"stats.figures", "connector", of_figure},
    {"stats.growth", "operator", of_growth},
    {"stats.disks", "path", of_disk},
};

static struct slice follow(struct slice map, const char *path)
{
    OWNED char *names = memory_text(path);
    for (char *rest = names; rest != NULL && map.size > 0;) {
        map = cell_find(map, strsep(&rest, "."));
    }
    return map;
}

static void write_head(struct buffer *b, const char *name, const char *type, const char *help)
{
    (void)!buffer_printf(b, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

static void begin_metric(struct buffer *b, const struct metric *m)
{
    write_head(b, m->name, text_ends_with(m->name, "_total") ? "counter" : "gauge", m->help);
}

static void write_label(struct buffer *b, const char *name, struct slice packed)
{
    struct mill_cell text = cell_of_msgpack(packed);
    (void)!buffer_printf(b, "%s=\"", name);
    if (text.kind == MILL_STRING) {
        series_escape(b, (struct slice){text.ptr, text.len});
    }
    (void)!buffer_append_text(b, "\"");
}

static bool find_value(const struct metric *m, struct slice map, double *value)
{
    struct mill_cell cell = cell_of_msgpack(follow(map, m->path));
    if (cell.kind != MILL_NUMBER || (m->unit == TIME_MS && cell.num == 0)) {
        return false;
    }
    *value = m->unit == AS_IS ? cell.num : cell.num / 1e3;
    return true;
}

/* Two operators in one line of a script may have the same label, so each also has its number. */
static void write_items(struct buffer *b, const struct metric *m, const char *label,
                        struct slice items)
{
    uint32_t count = 0;
    size_t at = msgpack_array_header(items.data, items.size, &count);
    begin_metric(b, m);
    for (uint32_t number = 1; number <= count; number++) {
        struct slice item = msgpack_next(items, &at);
        double value = 0;
        if (find_value(m, item, &value)) {
            (void)!buffer_printf(b, "%s{", m->name);
            write_label(b, label, cell_find(item, label));
            if (cell_find(item, "id").size > 0) {
                (void)!buffer_append_byte(b, ',');
                write_label(b, "id", cell_find(item, "id"));
            }
            if (cell_find(item, "option").size > 0) {
                (void)!buffer_append_byte(b, ',');
                write_label(b, "option", cell_find(item, "option"));
            }
            if (cell_find(item, "figure").size > 0) { /* its number changes with new figures */
                (void)!buffer_append_byte(b, ',');
                write_label(b, "figure", cell_find(item, "figure"));
            } else {
                (void)!buffer_printf(b, ",number=\"%u\"", number);
            }
            (void)!buffer_printf(b, "} %.15g\n", value);
        }
    }
}

/* Write every kind, even with a count of 0, so that a Prometheus rule needs no `absent`. */
static void write_troubles(struct buffer *b, struct slice items)
{
    write_head(b, "tidemill_troubles", "gauge", "The job's current problems, by kind.");
    for (enum trouble_kind kind = 0; kind < TROUBLE_KINDS; kind++) {
        uint32_t count = 0;
        uint32_t found = 0;
        size_t at = msgpack_array_header(items.data, items.size, &count);
        for (uint32_t i = 0; i < count; i++) {
            struct mill_cell name = cell_of_msgpack(cell_find(msgpack_next(items, &at), "kind"));
            found += slice_is((struct slice){name.ptr, name.len}, trouble_kind_name(kind));
        }
        (void)!buffer_printf(b, "tidemill_troubles{kind=\"%s\"} %u\n", trouble_kind_name(kind),
                             found);
    }
}

static void write_histogram(struct buffer *b, const struct time_series *p)
{
    const char *name = "tidemill_processing_delay_seconds";
    write_head(b, name, "histogram", "Time from the end of a batch's input to its commit.");
    for (size_t i = 0; i < TIME_SERIES_BUCKETS; i++) {
        (void)!buffer_printf(b, "%s_bucket{le=\"%g\"} %" PRIu64 "\n", name, time_series_bounds[i],
                             p->buckets[i]);
    }
    (void)!buffer_printf(b, "%s_bucket{le=\"+Inf\"} %" PRIu64 "\n", name, p->sums.batches);
    (void)!buffer_printf(b, "%s_sum %.15g\n", name, (double)p->processing_us / 1e6);
    (void)!buffer_printf(b, "%s_count %" PRIu64 "\n", name, p->sums.batches);
}

static void write_job(struct buffer *b, struct slice report)
{
    write_head(b, "tidemill_info", "gauge", "The job's name and the program's version.");
    (void)!buffer_append_text(b, "tidemill_info{");
    write_label(b, "name", follow(report, "job.name"));
    (void)!buffer_append_text(b, ",version=\"" TIDEMILL_VERSION "\"} 1\n");
    for (const struct metric *m = of_job; m->name != NULL; m++) {
        double value = 0;
        begin_metric(b, m);
        if (find_value(m, report, &value)) {
            (void)!buffer_printf(b, "%s %.15g\n", m->name, value);
        }
    }
}

static void write_list(struct buffer *b, const struct list *list, struct slice items)
{
    for (const struct metric *m = list->metrics; m->name != NULL; m++) {
        write_items(b, m, list->label, items);
    }
    if (list > lists && strcmp(list[-1].path, list->path) == 0) {
        return; /* the rooms' metrics follow the first table of a list */
    }
    for (const struct metrics_ops *const *room = metrics_kinds; *room != NULL; room++) {
        if (strcmp((*room)->list, list->path) != 0) {
            continue;
        }
        for (const struct metric *m = (*room)->metrics; m->name != NULL; m++) {
            write_items(b, m, list->label, items);
        }
    }
}

void metrics_write(struct slice report, const struct time_series *time_series, struct buffer *into)
{
    size_t begin = into->size;
    write_job(into, report);
    write_troubles(into, follow(report, "stats.troubles"));
    write_histogram(into, time_series);
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        write_list(into, &lists[i], follow(report, lists[i].path));
    }
    json_make_utf8(into, begin); /* JSON's escapes are valid in labels too */
}
