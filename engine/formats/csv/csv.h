/*
 * Splits CSV by RFC 4180: a text into records, and a record into its fields.
 *
 *     a,"b, with ""quotes""",,d        fields: a | b, with "quotes" | (empty) | d
 *
 * A field that begins with a quote ends with a quote; inside it, two quotes stand for one. Blanks,
 * and quotes elsewhere, are ordinary bytes. An open quote, or text after a closing quote, is an
 * error.
 *
 * Databases add two things (struct csv_dialect): a backslash before special bytes, and a text that
 * stands for null.
 *
 *     "12\" pipe",\N                  fields: 12" pipe | (no value)
 *
 * By default a record is a line, so that a file can be read at several places at once: a quoted
 * field does not hold a line end. csv_record_size() is for texts where it does.
 *
 * Pure. @thread any
 */
#pragma once

#include "pipeline/format/csv_dialect.h"
#include "pipeline/format/record_scan.h"

#define CSV_WIDE_COMMA     UINT32_C(0x8cbcef) /* U+FF0C */
#define CSV_WIDE_SEMICOLON UINT32_C(0x9bbcef) /* U+FF1B */
#define CSV_WIDE_BAR       UINT32_C(0x9cbdef) /* U+FF5C */

/** @return the bytes of the separator if it stands at a place, else 0 */
static inline size_t csv_separator_at(const char *at, const char *end, csv_separator separator)
{
    size_t size = 0;
    for (; separator != 0; separator >>= 8, size++) {
        if (at + size == end || (uint8_t)at[size] != (uint8_t)separator) {
            return 0;
        }
    }
    return size;
}

static inline size_t csv_separator_size(csv_separator separator)
{
    return separator <= 0xff ? 1 : separator <= 0xffff ? 2 : separator <= 0xffffff ? 3 : 4;
}

/** A separator as a script writes it between quotes. */
struct csv_separator_name {
    char text[sizeof(csv_separator) + 1];
};
struct csv_separator_name csv_separator_name(csv_separator separator);

#define CSV_OPEN_QUOTE       RECORD_OPEN_QUOTE
#define CSV_BEHIND_THE_QUOTE "text after the closing quote of a field"

/**
 * Split a record.
 * @param row         without its line end
 * @param fields      out: up to fields_max of them
 * @param reason      out, for an invalid record: one of the texts above
 * @return how many fields the record has, even if more than fields_max; 0 if it is invalid
 */
uint32_t csv_split(struct slice row, const struct csv_dialect *dialect, struct csv_field *fields,
                   uint32_t fields_max, const char **reason);

/** Take the first field off a row.
 *  @param row  in, out: the rest; data is NULL after the last field
 *  @return false: the record is invalid, as for csv_split() */
bool csv_next(struct slice *row, const struct csv_dialect *dialect, struct csv_field *field);

/**
 * Writes a field's bytes, with double quotes and escapes resolved.
 * @param into  room for text.size bytes
 * @return bytes written
 */
size_t csv_unquote(const struct csv_field *field, char *into);

/**
 * Measures the record at the start of a text, line ends within quotes included. A record with text
 * after a closing quote ends with its line.
 * @param ends  out: false when the text ends within the record, so the record may continue
 * @return the record's size with its line end
 */
size_t csv_record_size(struct slice text, const struct csv_dialect *dialect, bool *ends);

/** So many bytes at the end of a piece cannot be judged without the following bytes. */
#define CSV_SCAN_AHEAD (1 + sizeof(csv_separator))

/** The `pass` of a struct record_scan whose `dialect` is a struct csv_dialect. */
size_t csv_scan_record(struct record_scan *s, struct slice piece, bool is_last);
