#include "pipeline/output/forms/row_form.h"

#include "base/check.h"
#include "pipeline/data/doubts.h"
#include "pipeline/data/lines.h"
#include "pipeline/format/table/table_schema.h"
#include "pipeline/output/forms/spool.h"
#include "pipeline/output/unfilled_columns.h"
#include "pipeline/state/meta.h"

struct row_form {
    const struct graph_output *output;
    struct store_key key;
    bool is_partitioned;
    struct buffer schema; /* the committed schema, as text; empty: the rows are not a table */

    /* Of the epoch that is being prepared. */
    struct buffer next_schema; /* empty: no change */
    struct buffer warnings;
    struct buffer head;
    struct rows_gap *gaps;
    uint32_t gap_count;
    uint32_t gap_capacity;
    struct unfilled_columns unfilled;
};

static bool keeps_columns(const struct row_form *f)
{
    return settings_flag(&f->output->settings, "keeps_columns");
}

static int too_large(struct error *e)
{
    return error_set(e, MILL_ELIMIT, "the names of the columns are too long");
}

static int load_schema(struct row_form *f, struct table_schema *schema, struct store *store,
                       struct error *e)
{
    OWNED_BUFFER text = {.max = LIMIT_RECORD_BYTES_MAX};
    int rc = keeps_columns(f) ? meta_find(store, f->key, &text, e) : 0;
    if (rc == 1) {
        struct table_schema *stored = NULL;
        rc = table_schema_read(buffer_slice(&text), &stored, e);
        if (rc == 0) {
            table_schema_continue(schema, stored);
            table_schema_destroy(stored);
        }
    }
    if (rc == 0 && table_schema_write(schema, &f->schema) != 0) {
        rc = too_large(e);
    }
    return rc;
}

int row_form_open(const struct graph_output *output, uint16_t number, struct store *store,
                  struct row_form **form, struct error *e)
{
    *form = NULL;
    if (settings_text(&output->settings, "extension") == NULL) {
        return 0;
    }
    *form = memory_alloc(sizeof **form);
    **form = (struct row_form){
        .output = output,
        .key = meta_key_numbered(META_COLUMNS, number),
        .is_partitioned = settings_text(&output->settings, "partitions") != NULL,
        .schema = {.max = LIMIT_RECORD_BYTES_MAX},
        .next_schema = {.max = LIMIT_RECORD_BYTES_MAX},
        .warnings = {.max = LIMIT_RECORD_BYTES_MAX},
        .head = {.max = SPOOL_LINE_BYTES_MAX},
    };
    const char *text = settings_text(&output->settings, "schema");
    if (text == NULL) {
        return 0;
    }
    struct table_schema *schema = NULL;
    int rc = table_schema_read(slice_of(text), &schema, e);
    if (rc == 0) {
        rc = load_schema(*form, schema, store, e);
        table_schema_destroy(schema);
    }
    return rc == 0 ? 0 : error_prefix(e, "%s: ", output->label);
}

void row_form_close(struct row_form *f)
{
    if (f != NULL) {
        buffer_deinit(&f->schema);
        buffer_deinit(&f->next_schema);
        buffer_deinit(&f->warnings);
        buffer_deinit(&f->head);
        memory_free(f->gaps);
        memory_free(f);
    }
}

/* --- an epoch's rows --- */

static void add_gap(struct row_form *f, uint64_t offset, uint64_t size)
{
    uint32_t count = f->gap_count;
    if (count == 0 || f->gaps[count - 1].offset + f->gaps[count - 1].size < offset) {
        f->gaps = memory_room(f->gaps, count, &f->gap_capacity, sizeof *f->gaps);
        f->gaps[f->gap_count++] = (struct rows_gap){.offset = offset};
    }
    f->gaps[f->gap_count - 1].size += size;
    f->gaps[f->gap_count - 1].row_count++;
}

static int take_rows(struct row_form *f, struct table_schema *schema, struct rows_reader *rows,
                     struct misfit_sink *sink, struct error *e)
{
    struct lines lines = {.held = {.max = SPOOL_LINE_BYTES_MAX}};
    struct slice line;
    struct error why;
    uint64_t offset = 0;
    int rc = 0;
    while (rc == 0 && (rc = rows_reader_bytes(rows, &lines.piece, e)) == 1) {
        for (rc = 0; rc == 0 && lines_next(&lines, &line) == 1; offset += line.size + 1) {
            struct slice row = line;
            if (f->is_partitioned) {
                (void)spool_take_folder(&row);
            }
            if (table_schema_take(schema, row, &why) != 0) {
                add_gap(f, offset, line.size + 1);
                rc = sink->take(sink, f->output, line, why.message, e);
            }
        }
    }
    check(rc != 0 || offset == rows->byte_count);
    buffer_deinit(&lines.held);
    return rc;
}

/* The workers have checked the rows of a declared schema. Reads them until all columns are seen. */
static int look_for_columns(struct row_form *f, struct table_schema *schema,
                            struct rows_reader *rows, struct error *e)
{
    struct lines lines = {.held = {.max = SPOOL_LINE_BYTES_MAX}};
    struct slice row;
    struct error why;
    int rc = 0;
    while (!unfilled_columns_are_none(&f->unfilled, schema) &&
           (rc = rows_reader_bytes(rows, &lines.piece, e)) == 1) {
        while (lines_next(&lines, &row) == 1) {
            if (f->is_partitioned) {
                (void)spool_take_folder(&row);
            }
            (void)table_schema_take(schema, row, &why);
        }
    }
    buffer_deinit(&lines.held);
    return rc == 1 ? 0 : rc;
}

static int learn(struct row_form *f, struct rows_reader *rows, struct misfit_sink *sink,
                 struct error *e)
{
    struct table_schema *schema = NULL;
    int rc = table_schema_read(buffer_slice(&f->schema), &schema, e);
    if (rc != 0) {
        return rc;
    }
    if (!table_schema_is_declared(schema) || sink->is_retry) {
        rc = take_rows(f, schema, rows, sink, e);
    } else if (!f->unfilled.is_over) {
        rc = look_for_columns(f, schema, rows, e);
    }
    if (rc == 0) {
        unfilled_columns_of_schema(&f->unfilled, f->output->label, schema);
    }
    table_schema_settle(schema, &f->warnings);
    if (rc == 0 && table_schema_write(schema, &f->next_schema) != 0) {
        rc = too_large(e);
    }
    if (rc != 0 || slice_equal(buffer_slice(&f->schema), buffer_slice(&f->next_schema))) {
        buffer_clear(&f->next_schema);
    }
    table_schema_destroy(schema);
    return rc;
}

int row_form_apply(struct row_form *f, struct rows_reader *rows, struct misfit_sink *sink,
                   struct error *e)
{
    f->gap_count = 0;
    buffer_clear(&f->next_schema);
    buffer_clear(&f->warnings);
    buffer_clear(&f->head);
    int rc = f->schema.size > 0 && rows->row_count > 0 ? learn(f, rows, sink, e) : 0;
    if (rc != 0) {
        return rc;
    }
    rows_reader_restart(rows, f->gaps, f->gap_count);
    const char *extension = settings_text(&f->output->settings, "extension");
    struct spool_form form = {
        .is_partitioned = f->is_partitioned,
        .is_base64 = settings_flag(&f->output->settings, "is_base64"),
        .extension = {extension, strlen(extension)},
        .schema = buffer_slice(f->next_schema.size > 0 ? &f->next_schema : &f->schema),
    };
    if (rows->row_count > 0 && spool_add_head(&form, rows->byte_count, &f->head) != 0) {
        return too_large(e);
    }
    rows_reader_prepend(rows, buffer_slice(&f->head));
    return 0;
}

void row_form_commit_into(const struct row_form *f, struct store_batch *batch)
{
    if (f != NULL && f->next_schema.size > 0 && keeps_columns(f)) {
        meta_put(batch, f->key, buffer_slice(&f->next_schema));
    }
}

void row_form_committed(struct row_form *f)
{
    if (f == NULL) {
        return;
    }
    if (f->next_schema.size > 0) {
        struct buffer old = f->schema;
        f->schema = f->next_schema;
        f->next_schema = old;
        buffer_clear(&f->next_schema);
    }
    struct lines lines = {.piece = buffer_slice(&f->warnings)};
    for (struct slice line; lines_next(&lines, &line) == 1;) {
        OWNED char *text = text_format("%s: %.*s", f->output->label, (int)line.size, line.data);
        doubts_note(text, "%s", text);
    }
    buffer_clear(&f->warnings);
}
