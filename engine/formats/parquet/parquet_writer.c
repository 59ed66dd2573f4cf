/*
 * format = "parquet" of outputs: gives the values of each row to parquet_file.h.
 */
#include "base/memory.h"
#include "formats/parquet/parquet_file.h"
#include "pipeline/format/table/table_row.h"

struct parquet_writer {
    struct parquet_file *file;
    struct parquet_column *columns[LIMIT_COLUMNS_MAX]; /* by the layout's columns */
};

static void *create(const struct table_layout *layout)
{
    static const enum parquet_type types[TABLE_TYPE_COUNT] = {
        [TABLE_OPEN] = PARQUET_NULL,       [TABLE_STRING] = PARQUET_STRING,
        [TABLE_INTEGER] = PARQUET_INT64,   [TABLE_UNSIGNED] = PARQUET_UINT64,
        [TABLE_NUMBER] = PARQUET_DOUBLE,   [TABLE_BOOLEAN] = PARQUET_BOOLEAN,
        [TABLE_TIME] = PARQUET_TIME,       [TABLE_JSON] = PARQUET_JSON,
        [TABLE_DECIMAL] = PARQUET_DECIMAL,
    };
    struct parquet_writer *w = memory_zero(1, sizeof *w);
    w->file = parquet_file_create(layout->count);
    for (uint32_t i = 0; i < layout->count; i++) {
        const struct table_column *c = &layout->columns[i];
        if (!c->is_left_out) {
            bool is_local = c->is_local && c->type == TABLE_TIME;
            w->columns[i] = parquet_file_add_column(w->file, table_column_name(c),
                                                    is_local ? PARQUET_LOCAL : types[c->type]);
            w->columns[i]->precision = c->digits;
            w->columns[i]->scale = c->places;
        }
    }
    return w;
}

static void destroy(void *writer)
{
    struct parquet_writer *w = writer;
    parquet_file_destroy(w->file);
    memory_free(w);
}

static void begin_file(void *writer, struct buffer *out)
{
    struct parquet_writer *w = writer;
    parquet_file_begin(w->file, out);
}

static void add_row(void *writer, struct table_row *r, struct buffer *out)
{
    struct parquet_writer *w = writer;
    for (uint32_t i = 0; i < r->count; i++) {
        const struct table_value *v = table_row_value(r, r->filled[i]);
        struct parquet_column *c = w->columns[r->filled[i]];
        if (v != NULL && parquet_is_text(c->type)) {
            parquet_file_put_text(w->file, c, v->text);
        } else if (v != NULL && c->type == PARQUET_DECIMAL) {
            parquet_file_put_decimal(w->file, c, v->units.high, v->units.low);
        } else if (v != NULL) {
            parquet_file_put_bits(w->file, c, v->bits);
        }
    }
    parquet_file_end_row(w->file, out);
}

static void end_file(void *writer, struct buffer *out)
{
    struct parquet_writer *w = writer;
    parquet_file_end(w->file, out);
}

const struct table_format_ops table_format_parquet = {
    .name = "parquet",
    .has_types = true,
    .create = create,
    .destroy = destroy,
    .begin = begin_file,
    .add = add_row,
    .end = end_file,
};
