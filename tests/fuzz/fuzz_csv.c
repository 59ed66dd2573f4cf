/* Goal: CSV of any bytes is read to its end, in every form that options give it; the form of a file
 * that was found stays the same when the file grows.
 * Input: a byte of options, then the text. */
#include "engine/decoders.h"
#include "formats/csv/csv_format.h"
#include "fuzz/fuzz.h"
#include "fuzz/reading.h"

static void check_form(const struct csv_options *o, struct slice text)
{
    struct csv_hints hints = {.separator = o->dialect.separator,
                              .escape = o->dialect.escape,
                              .comment = o->comment,
                              .is_multiline = o->is_multiline,
                              .has_header = o->has_header,
                              .column_count = o->columns.count,
                              .names = o->reads};
    struct csv_format half;
    struct csv_format whole;
    bool is_certain = csv_format_find((struct slice){text.data, text.size / 2}, &hints, &half);
    (void)csv_format_find(text, &hints, &whole);
    check(whole.rows_at <= text.size);
    check(!is_certain || (half.rows_at == whole.rows_at && half.separator == whole.separator));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct slice columns[] = {{"a", 1}, {"id", 2}};
    static const struct field types[] = {{.name = {"a", 1}, .type = FIELD_NUMBER},
                                         {.name = {"id", 2}, .type = FIELD_TIME}};
    if (size == 0) {
        return 0;
    }
    unsigned flags = data[0];
    struct csv_options options = {
        .columns = {columns, flags & 1 ? 2 : 0},
        .reads = {columns, flags & 8 ? 2 : 0},
        .spellings = {columns, flags & 8 ? 2 : 0},
        .types = types,
        .type_count = flags & 1 && flags & 2 ? 2 : 0,
        .dialect.separator =
            flags & 4 ? (flags & 128 ? CSV_WIDE_COMMA : ';') : (flags & 128 ? ' ' : 0),
        .comment = (flags & 96) == 96 ? "//" : NULL,
        .is_excel = (flags & 2) != 0,
        .has_header = (flags & 9) != 1,
        .is_multiline = (flags & 16) != 0,
        .dialect.escape = flags & 32 ? '\\' : '\0',
        .dialect.null = flags & 64 ? (struct slice){"\\N", 2} : (struct slice){NULL, 0},
    };
    check_form(&options, (struct slice){(const char *)data + 1, size - 1});
    struct record_scan scan = {.dialect = &options.dialect};
    struct slice text = {(const char *)data + 1, size - 1};
    check(csv_scan_record(&scan, text, flags & 1) <= text.size);
    check_decoder(csv_decoder_create(&options), data + 1, size - 1);
    return 0;
}
