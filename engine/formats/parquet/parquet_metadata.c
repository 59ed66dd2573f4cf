/* The numbers of fields are those of parquet.thrift, and the comments have their names there. */
#include "formats/parquet/parquet_metadata.h"

#include "formats/parquet/thrift.h"

/* Readers distrust the statistics of a writer whose name does not have this form. The version is
 * that of this code: raise it with a fix that readers may want to know of. */
#define CREATED_BY "tidemill version 1.0.0 (build 1)"

enum {
    TYPE_BOOLEAN = 0,
    TYPE_INT32 = 1,
    TYPE_INT64 = 2,
    TYPE_DOUBLE = 5,
    TYPE_BYTE_ARRAY = 6,
    TYPE_FIXED_LEN_BYTE_ARRAY = 7
};
enum {
    CONVERTED_UTF8 = 0,
    CONVERTED_DECIMAL = 5,
    CONVERTED_MICROS = 10,
    CONVERTED_UINT_64 = 14,
    CONVERTED_JSON = 19
};
enum {
    LOGICAL_STRING = 1,
    LOGICAL_DECIMAL = 5,
    LOGICAL_TIMESTAMP = 8,
    LOGICAL_INTEGER = 10,
    LOGICAL_UNKNOWN = 11,
    LOGICAL_JSON = 12
};
enum { ENCODING_PLAIN = 0, ENCODING_RLE = 3, ENCODING_RLE_DICTIONARY = 8 };
enum { DATA_PAGE = 0, DICTIONARY_PAGE = 2 };
enum { REPETITION_OPTIONAL = 1, CODEC_ZSTD = 6, NONE = UINT8_MAX };

static const struct {
    uint8_t physical;
    uint8_t converted; /* what old readers know in place of the logical type */
    uint8_t logical;
} types[] = {
    [PARQUET_NULL] = {TYPE_INT32, NONE, LOGICAL_UNKNOWN},
    [PARQUET_BOOLEAN] = {TYPE_BOOLEAN, NONE, NONE},
    [PARQUET_INT64] = {TYPE_INT64, NONE, NONE},
    [PARQUET_UINT64] = {TYPE_INT64, CONVERTED_UINT_64, LOGICAL_INTEGER},
    [PARQUET_DOUBLE] = {TYPE_DOUBLE, NONE, NONE},
    [PARQUET_TIME] = {TYPE_INT64, CONVERTED_MICROS, LOGICAL_TIMESTAMP},
    [PARQUET_LOCAL] = {TYPE_INT64, NONE, LOGICAL_TIMESTAMP},
    [PARQUET_STRING] = {TYPE_BYTE_ARRAY, CONVERTED_UTF8, LOGICAL_STRING},
    [PARQUET_JSON] = {TYPE_BYTE_ARRAY, CONVERTED_JSON, LOGICAL_JSON},
    [PARQUET_DECIMAL] = {TYPE_FIXED_LEN_BYTE_ARRAY, CONVERTED_DECIMAL, LOGICAL_DECIMAL},
};

void parquet_metadata_write_page(const struct parquet_page *page, struct buffer *out)
{
    struct thrift t = {.out = out};
    bool is_data = page->kind != PARQUET_PAGE_DICTIONARY;
    thrift_begin(&t, THRIFT_ELEMENT); /* PageHeader */
    thrift_i32(&t, 1, is_data ? DATA_PAGE : DICTIONARY_PAGE);
    thrift_i32(&t, 2, page->size);
    thrift_i32(&t, 3, page->packed_size);
    thrift_begin(&t, is_data ? 5 : 7); /* DataPageHeader, DictionaryPageHeader */
    thrift_i32(&t, 1, page->count);
    thrift_i32(&t, 2,
               page->kind == PARQUET_PAGE_NUMBERS ? ENCODING_RLE_DICTIONARY : ENCODING_PLAIN);
    if (is_data) {
        thrift_i32(&t, 3, ENCODING_RLE); /* definition_level_encoding */
        thrift_i32(&t, 4, ENCODING_RLE); /* repetition_level_encoding */
    }
    thrift_end(&t);
    thrift_end(&t);
}

static void write_statistics(struct thrift *t, const struct parquet_chunk *chunk)
{
    const struct parquet_bounds *b = &chunk->bounds;
    thrift_begin(t, 12); /* Statistics */
    thrift_i64(t, 3, chunk->null_count);
    if (b->are_known) {
        thrift_binary(t, 5, (struct slice){b->max.bytes, b->max.size});
        thrift_binary(t, 6, (struct slice){b->min.bytes, b->min.size});
        thrift_bool(t, 7, b->max.is_exact);
        thrift_bool(t, 8, b->min.is_exact);
    }
    thrift_end(t);
}

static void write_chunk(struct thrift *t, const struct parquet_column *column,
                        const struct parquet_chunk *chunk, uint32_t rows)
{
    bool has_dictionary = chunk->dictionary_size > 0;
    thrift_begin(t, THRIFT_ELEMENT); /* ColumnChunk */
    thrift_i64(t, 2, 0);             /* file_offset: required, and no longer used */
    thrift_begin(t, 3);              /* ColumnMetaData */
    thrift_i32(t, 1, types[column->type].physical);
    thrift_list(t, 2, THRIFT_I32, has_dictionary ? 3 : 2);
    thrift_i32(t, THRIFT_ELEMENT, ENCODING_PLAIN);
    thrift_i32(t, THRIFT_ELEMENT, ENCODING_RLE);
    if (has_dictionary) {
        thrift_i32(t, THRIFT_ELEMENT, ENCODING_RLE_DICTIONARY);
    }
    thrift_list(t, 3, THRIFT_BINARY, 1); /* path_in_schema */
    thrift_binary(t, THRIFT_ELEMENT, column->name);
    thrift_i32(t, 4, CODEC_ZSTD);
    thrift_i64(t, 5, rows);
    thrift_i64(t, 6, chunk->size);
    thrift_i64(t, 7, chunk->packed_size);
    thrift_i64(t, 9, chunk->offset + chunk->dictionary_size); /* data_page_offset */
    if (has_dictionary) {
        thrift_i64(t, 11, chunk->offset); /* dictionary_page_offset */
    }
    write_statistics(t, chunk);
    thrift_end(t);
    thrift_end(t);
}

void parquet_metadata_add_group(struct parquet_footer *f, const struct parquet_chunk *chunks,
                                uint32_t rows)
{
    struct thrift t = {.out = &f->groups};
    uint64_t size = 0;
    uint64_t packed_size = 0;
    thrift_begin(&t, THRIFT_ELEMENT); /* RowGroup */
    thrift_list(&t, 1, THRIFT_STRUCT, f->column_count);
    for (uint32_t i = 0; i < f->column_count; i++) {
        write_chunk(&t, &f->columns[i], &chunks[i], rows);
        size += chunks[i].size;
        packed_size += chunks[i].packed_size;
    }
    thrift_i64(&t, 2, size);
    thrift_i64(&t, 3, rows);
    thrift_i64(&t, 5, chunks[0].offset);
    thrift_i64(&t, 6, packed_size);
    thrift_end(&t);
    f->group_count++;
    f->rows += rows;
}

static void write_logical_type(struct thrift *t, const struct parquet_column *c)
{
    uint8_t logical = types[c->type].logical;
    thrift_begin(t, 10); /* LogicalType */
    thrift_begin(t, logical);
    if (logical == LOGICAL_TIMESTAMP) {
        thrift_bool(t, 1, c->type == PARQUET_TIME); /* isAdjustedToUTC */
        thrift_begin(t, 2);                         /* TimeUnit */
        thrift_empty(t, 2);                         /* MICROS */
        thrift_end(t);
    } else if (logical == LOGICAL_INTEGER) {
        thrift_i8(t, 1, 64);      /* bitWidth */
        thrift_bool(t, 2, false); /* isSigned */
    } else if (logical == LOGICAL_DECIMAL) {
        thrift_i32(t, 1, c->scale);
        thrift_i32(t, 2, c->precision);
    }
    thrift_end(t);
    thrift_end(t);
}

static void write_schema(struct thrift *t, const struct parquet_footer *f)
{
    thrift_list(t, 2, THRIFT_STRUCT, 1 + f->column_count);
    thrift_begin(t, THRIFT_ELEMENT); /* SchemaElement: the root */
    thrift_binary(t, 4, (struct slice){"schema", strlen("schema")});
    thrift_i32(t, 5, f->column_count);
    thrift_end(t);
    for (uint32_t i = 0; i < f->column_count; i++) {
        enum parquet_type type = f->columns[i].type;
        thrift_begin(t, THRIFT_ELEMENT);
        thrift_i32(t, 1, types[type].physical);
        if (type == PARQUET_DECIMAL) {
            thrift_i32(t, 2, PARQUET_DECIMAL_BYTES); /* type_length */
        }
        thrift_i32(t, 3, REPETITION_OPTIONAL);
        thrift_binary(t, 4, f->columns[i].name);
        if (types[type].converted != NONE) {
            thrift_i32(t, 6, types[type].converted);
        }
        if (type == PARQUET_DECIMAL) {
            thrift_i32(t, 7, f->columns[i].scale);
            thrift_i32(t, 8, f->columns[i].precision);
        }
        if (types[type].logical != NONE) {
            write_logical_type(t, &f->columns[i]);
        }
        thrift_end(t);
    }
}

void parquet_metadata_write_footer(const struct parquet_footer *f, struct buffer *out)
{
    struct thrift t = {.out = out};
    thrift_begin(&t, THRIFT_ELEMENT); /* FileMetaData */
    thrift_i32(&t, 1, 1);             /* version */
    write_schema(&t, f);
    thrift_i64(&t, 3, f->rows);
    thrift_list(&t, 4, THRIFT_STRUCT, f->group_count);
    (void)!buffer_append(out, f->groups.data, f->groups.size);
    thrift_binary(&t, 6, slice_of(CREATED_BY));
    thrift_list(&t, 7, THRIFT_STRUCT, f->column_count); /* without this list, bounds mean nothing */
    for (uint32_t i = 0; i < f->column_count; i++) {
        thrift_begin(&t, THRIFT_ELEMENT); /* ColumnOrder */
        thrift_empty(&t, 1);              /* TYPE_ORDER */
        thrift_end(&t);
    }
    thrift_end(&t);
}
