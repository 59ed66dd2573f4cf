#include "formats/parquet/parquet_file.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/memory.h"
#include "formats/parquet/parquet_pages.h"

#define MAGIC "PAR1"

struct parquet_file {
    struct parquet_footer footer;
    struct parquet_pages *pages;
    struct parquet_chunk *chunks;
    uint32_t columns_max;
    uint64_t offset; /* bytes of the file so far */
    uint32_t rows;   /* of the open row group */
    size_t bytes;    /* that its columns hold */
};

struct parquet_file *parquet_file_create(uint32_t columns_max)
{
    struct parquet_file *f = memory_zero(1, sizeof *f);
    f->footer.columns = memory_zero(columns_max, sizeof *f->footer.columns);
    buffer_init(&f->footer.groups, INT32_MAX / 2); /* the footer's size has 31 bits */
    f->pages = parquet_pages_create();
    f->chunks = memory_zero(columns_max, sizeof *f->chunks);
    f->columns_max = columns_max;
    return f;
}

void parquet_file_destroy(struct parquet_file *f)
{
    for (uint32_t i = 0; i < f->footer.column_count; i++) {
        buffer_deinit(&f->footer.columns[i].values);
        buffer_deinit(&f->footer.columns[i].nulls);
    }
    memory_free(f->footer.columns);
    buffer_deinit(&f->footer.groups);
    parquet_pages_destroy(f->pages);
    memory_free(f->chunks);
    memory_free(f);
}

struct parquet_column *parquet_file_add_column(struct parquet_file *f, struct slice name,
                                               enum parquet_type type)
{
    check(f->footer.column_count < f->columns_max && f->offset == 0);
    struct parquet_column *c = &f->footer.columns[f->footer.column_count++];
    *c = (struct parquet_column){
        .name = name, .type = type, .values.max = INT32_MAX, .nulls.max = INT32_MAX};
    return c;
}

/*
 * A column keeps the memory that it has just used, and no more. Otherwise each column could come to
 * hold the memory of a whole row group.
 */
static void clear_column(struct parquet_column *c)
{
    buffer_trim(&c->values, 2 * c->values.size + KIB);
    buffer_trim(&c->nulls, 2 * c->nulls.size + KIB);
    c->count = 0;
    c->rows = 0;
}

void parquet_file_begin(struct parquet_file *f, struct buffer *out)
{
    for (uint32_t i = 0; f->bytes > 0 && i < f->footer.column_count; i++) {
        clear_column(&f->footer.columns[i]);
    }
    f->rows = 0;
    f->bytes = 0;
    buffer_clear(&f->footer.groups);
    f->footer.group_count = 0;
    f->footer.rows = 0;
    f->offset = strlen(MAGIC);
    (void)!buffer_append_text(out, MAGIC);
}

/* Mark the rows since the column's last value as null. */
static void add_nulls(struct parquet_file *f, struct parquet_column *c)
{
    check(c->rows < f->rows);
    size_t more = (f->rows + 7) / 8 - c->nulls.size;
    check(buffer_reserve(&c->nulls, more) == 0);
    uint8_t *bits = (uint8_t *)c->nulls.data;
    memset(bits + c->nulls.size, 0, more);
    c->nulls.size += more;
    f->bytes += more;
    for (uint32_t row = c->rows; row < f->rows; row = (row | 7) + 1) {
        bits[row / 8] |= (uint8_t)(0xff << row % 8);
    }
    bits[c->nulls.size - 1] &= (uint8_t)(0xff >> (c->nulls.size * 8 - f->rows));
}

/* @return room for the value */
static inline char *add_value(struct parquet_file *f, struct parquet_column *c, size_t size)
{
    if (c->rows != f->rows) {
        add_nulls(f, c);
    }
    c->rows = f->rows + 1;
    c->count++;
    f->bytes += size;
    check(buffer_reserve(&c->values, size) == 0);
    c->values.size += size;
    return c->values.data + c->values.size - size;
}

void parquet_file_put_text(struct parquet_file *f, struct parquet_column *c, struct slice text)
{
    dcheck(parquet_is_text(c->type));
    uint32_t size = (uint32_t)text.size;
    char *at = add_value(f, c, sizeof size + text.size);
    memcpy(at, &size, sizeof size);
    memcpy(at + sizeof size, text.data, text.size);
}

void parquet_file_put_bits(struct parquet_file *f, struct parquet_column *c, uint64_t bits)
{
    dcheck(!parquet_is_text(c->type) && c->type != PARQUET_NULL);
    if (c->type == PARQUET_BOOLEAN) {
        *add_value(f, c, 1) = (char)bits;
    } else {
        memcpy(add_value(f, c, sizeof bits), &bits, sizeof bits);
    }
}

void parquet_file_put_decimal(struct parquet_file *f, struct parquet_column *c, uint64_t high,
                              uint64_t low)
{
    dcheck(c->type == PARQUET_DECIMAL);
    const uint64_t halves[] = {__builtin_bswap64(high), __builtin_bswap64(low)};
    memcpy(add_value(f, c, sizeof halves), halves, sizeof halves);
}

static void write_group(struct parquet_file *f, struct buffer *out)
{
    check(f->footer.column_count > 0);
    for (uint32_t i = 0; i < f->footer.column_count; i++) {
        f->chunks[i] = parquet_pages_write(f->pages, &f->footer.columns[i], f->rows, out);
        f->chunks[i].offset = f->offset;
        f->offset += f->chunks[i].packed_size;
        clear_column(&f->footer.columns[i]);
    }
    parquet_metadata_add_group(&f->footer, f->chunks, f->rows);
    out->failed |= f->footer.groups.failed;
    f->rows = 0;
    f->bytes = 0;
}

void parquet_file_end_row(struct parquet_file *f, struct buffer *out)
{
    if (++f->rows == LIMIT_ROW_GROUP_ROWS_MAX || f->bytes >= LIMIT_ROW_GROUP_BYTES) {
        write_group(f, out);
    }
}

void parquet_file_end(struct parquet_file *f, struct buffer *out)
{
    if (f->rows > 0) {
        write_group(f, out);
    }
    size_t start = out->size;
    parquet_metadata_write_footer(&f->footer, out);
    uint32_t size = (uint32_t)(out->size - start);
    (void)!buffer_append(out, &size, sizeof size);
    (void)!buffer_append_text(out, MAGIC);
}
