/*
 * print and to_stdout: rows on standard output, at least once. print has the setting `rows`: how
 * many rows of each batch are shown.
 */
#include "base/limits.h"
#include "base/log.h"
#include "pipeline/output/forms/convert.h"
#include "pipeline/output/forms/spool.h"
#include "pipeline/output/manifest.h"
#include "pipeline/output/output.h"
#include "pipeline/output/print.h"
#include "pipeline/output/row_view.h"

static int write_chunk(void *context, struct slice bytes, struct error *e)
{
    const struct output_sinks *sinks = context;
    return sinks->write_stdout(sinks->context, bytes.data, bytes.size, e);
}

struct table_sink {
    struct file_sink sink;
    struct output_sinks to;
    struct slice label;
    size_t skipped; /* bytes that are still to be left out */
};

/* Each batch of CSV begins with the head, which is written only if it is new to the reader. */
static int begin_table(struct file_sink *sink, const struct converted_file *file, struct error *e)
{
    (void)e;
    static uint64_t last_head; /* a process has one standard output, through all reloads */
    struct table_sink *t = (struct table_sink *)sink;
    uint64_t head = file->head.size == 0 ? last_head : hash_bytes(file->head.data, file->head.size);
    if (last_head != 0 && head != last_head) {
        log_warn_once("another head",
                      "%.*s: the columns have changed, so another header follows. For a single "
                      "one, set the option columns",
                      (int)t->label.size, t->label.data);
    }
    t->skipped = head == last_head ? file->head.size : 0;
    last_head = head;
    return 0;
}

static int write_table(struct file_sink *sink, struct slice bytes, struct error *e)
{
    struct table_sink *t = (struct table_sink *)sink;
    size_t skipped = t->skipped < bytes.size ? t->skipped : bytes.size;
    t->skipped -= skipped;
    return write_chunk(&t->to, slice_after(bytes, skipped), e);
}

static int publish(const struct publication *p, struct error *e)
{
    if (slice_is(p->manifest->part, SPOOL)) {
        struct table_sink t = {
            {.begin = begin_table, .write = write_table}, p->env->sinks, p->manifest->label, 0};
        return spool_convert(p, &t.sink, e);
    }
    struct output_sinks sinks = p->env->sinks;
    return manifest_rows_each(p->env->disk, p->manifest, p->path, write_chunk, &sinks, e);
}

static const struct manifest_ops stream_ops = {
    .number = 1,
    .framing = ROWS_LINES,
    .is_shown_only = true,
    .publish = publish,
};

/* --- print --- */

static int prepare_print(struct output *o, const struct output_epoch *epoch,
                         struct rows_reader *rows, struct buffer *manifest, struct error *e)
{
    struct manifest m = output_manifest(o, epoch, &stream_ops);
    uint32_t count = (uint32_t)settings_count(&o->graph->settings, "rows");
    struct mill_rows text;
    rows_init(&text, ROWS_LINES, o->env->outbox, LIMIT_COLLECT_BYTES);
    int rc = print_render(rows, count, epoch->time_ms, &text, e);
    if (rc == 0) {
        struct mill_rows *only = &text;
        OWNED_ROWS_READER printed = {0};
        rows_reader_open(&printed, &only, 1);
        rc = outbox_prepare(o, &m, &printed, manifest, e);
    }
    rows_deinit(&text);
    return rc;
}

/* This output is never idle: a batch without rows is shown too. */
const struct output_ops output_print = {
    .name = "print",
    .view = &row_view_of_print,
    .size = sizeof(struct output),
    .framing = ROWS_KEYED,
    .manifests = {&stream_ops},
    .prepare = prepare_print,
};

/* --- to_stdout --- */

static int prepare_all(struct output *o, const struct output_epoch *epoch, struct rows_reader *rows,
                       struct buffer *manifest, struct error *e)
{
    struct manifest m = output_manifest(o, epoch, &stream_ops);
    m.part = o->form != NULL ? slice_of(SPOOL) : m.part;
    return rows->row_count == 0 ? 0 : outbox_prepare(o, &m, rows, manifest, e);
}

const struct output_ops output_to_stdout = {
    .name = "to_stdout",
    .view = &row_view_of_lines,
    .size = sizeof(struct output),
    .framing = ROWS_LINES,
    .manifests = {&stream_ops},
    .writes_extents = true,
    .prepare = prepare_all,
    .needs_rows = true,
};
