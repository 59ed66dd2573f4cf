#include "job/epoch/retry/misfits.h"

#include <inttypes.h>

#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_check.h"
#include "pipeline/output/forms/spool.h"

static void add_text(struct buffer *b, const char *name, const char *text)
{
    (void)!buffer_printf(b, ",\"%s\":", name);
    mill_json_string(b, text, strlen(text));
}

/* A field that nobody has read may be invalid, as `tru` is. The letter must be JSON even so. */
static void add_row(struct buffer *b, const char *name, struct slice row)
{
    if (!json_is_valid_within(row, 1)) {
        (void)!buffer_printf(b, ",\"%s_text\":", name);
        mill_json_string(b, row.data, row.size);
        return;
    }
    json_add_name(b, name);
    mill_json_raw(b, row.data, row.size);
}

static int write_letter(struct misfits *m, const struct graph_output *output, struct slice row,
                        const char *reason, struct error *e)
{
    static const struct buffer no_key = {0};
    const char *partitions = settings_text(&output->settings, "partitions");
    struct buffer *b = mill_row_begin(&m->letters);
    (void)!buffer_printf(b, "{\"epoch\":%" PRIu64, m->epoch);
    add_text(b, "operator", output->label);
    add_text(b, "reason", reason);
    add_text(b, "output", output->target);
    if (partitions != NULL) {
        struct slice folder = spool_take_folder(&row);
        add_text(b, "partition_by", partitions);
        json_add_text(b, ",\"folder\":");
        mill_json_string(b, folder.data, folder.size);
    }
    add_row(b, output->is_keyed ? "pair" : "row", row);
    json_add_text(b, "}");
    if (m->letters.written + b->size > m->room) {
        return error_set(e, MILL_EFAILED,
                         "%s: the dead letters would exceed dead_letters_max, so nothing of batch "
                         "%" PRIu64 " was committed: %s. With dead_letters_when_full = "
                         "\"drop_oldest\", the job goes on",
                         output->label, m->epoch, reason);
    }
    int rc = mill_row_end(&m->letters, &no_key);
    return rc == 0 ? 0 : error_set(e, rc, "%s", m->letters.error.message);
}

static int take(struct misfit_sink *sink, const struct graph_output *output, struct slice row,
                const char *reason, struct error *e)
{
    struct misfits *m = (struct misfits *)sink;
    enum on_error on_error = sink->is_retry ? ON_ERROR_DEAD_LETTER : m->graph->options.on_error;
    if (on_error == ON_ERROR_FAIL) {
        return error_set(e, MILL_EFAILED, "%s: %s", output->label, reason);
    }
    enum reason_kind kind = on_error == ON_ERROR_SKIP ? REASON_SKIPPED : REASON_DEAD_LETTER;
    struct reason *added = reasons_count(&m->reasons, kind, output->operator_id, reason, NULL);
    if (added != NULL) {
        added->first = (struct reason_location){.epoch = m->epoch, .source = REASON_NO_SOURCE};
    }
    return kind == REASON_SKIPPED ? 0 : write_letter(m, output, row, reason, e);
}

void misfits_open(struct misfits *m, const struct graph *graph, const char *spill_folder)
{
    *m = (struct misfits){.sink = {.take = take}, .graph = graph};
    rows_init(&m->letters, ROWS_LINES, spill_folder, MIB);
    rows_allow(&m->letters, SPOOL_LINE_BYTES_MAX);
    m->letters.is_json = true;
}

void misfits_close(struct misfits *m)
{
    if (m->graph != NULL) {
        rows_deinit(&m->letters);
        reasons_deinit(&m->reasons);
        m->graph = NULL;
    }
}

void misfits_begin(struct misfits *m, const struct host_epoch *epoch, uint64_t dead_bytes)
{
    uint64_t max = m->graph->options.dead_letters_max;
    m->epoch = epoch->number;
    m->sink.is_retry = epoch->is_retry;
    bool has_limit = !epoch->is_retry && !m->graph->options.drops_dead_letters;
    m->room = !has_limit ? UINT64_MAX : dead_bytes < max ? max - dead_bytes : 0;
    rows_clear(&m->letters);
    reasons_clear(&m->reasons);
}

void misfits_count(struct misfits *m, struct host_counts *counts, struct reasons *reasons)
{
    for (uint32_t i = 0; i < m->reasons.count; i++) {
        const struct reason *r = &m->reasons.items[i];
        struct mill_counter *counter = &counts->operators[r->operator_id];
        *(r->kind == REASON_SKIPPED ? &counter->skipped : &counter->dead) += r->count;
        counts->errors += r->count;
    }
    reasons_add(reasons, &m->reasons);
    reasons_clear(&m->reasons);
}
