/*
 * The common part of decoders that know the names of their fields in advance (CSV, patterns, access
 * logs). A record is split into one text for each name, and each text is read as its field's type.
 *
 * A value that does not have its type (price: "abc") makes the record bad, even if no script reads
 * it. So a good record stays good, and can be written as JSON. Empty lines are not records, nor are
 * the directives of W3C logs (w3c.h).
 *
 * A decoder embeds this as its first member and gives `split`. @thread as format/decoder.h
 */
#pragma once

#include "base/limits.h"
#include "pipeline/format/csv_dialect.h"
#include "pipeline/format/decoder.h"
#include "pipeline/format/field.h"

#define NAMED_REASON_BYTES 256

struct named_decoder {
    struct decoder base;
    /**
     * Split a row: set values[0 .. field_count). data NULL is no value.
     * @return NULL, or why the row is not a record
     */
    const char *(*split)(struct named_decoder *d, struct slice row, struct csv_field *values);
    /** Write the bytes of a value that has_marks, into room for its text. NULL if none has them.
     *  @return bytes written */
    size_t (*unquote)(const struct csv_field *value, char *into);
    const struct field *fields; /**< owned by the embedding decoder */
    uint32_t field_count;
    uint16_t typed[LIMIT_COLUMNS_MAX]; /**< places of the fields that are not strings */
    uint32_t typed_count;
    struct csv_field *values;         /**< owned, LIMIT_COLUMNS_MAX: of the row that is read */
    struct mill_cell *cells;          /**< owned, LIMIT_COLUMNS_MAX: values of the typed fields */
    int32_t places[LIMIT_FIELDS_MAX]; /**< of base.names among the fields; -1: nowhere */
    bool has_comments; /**< lines like "#Fields:" go to split(); else they are skipped */
    bool shows_nulls;  /**< a whole record has a null for a field without a value */
    char reason[NAMED_REASON_BYTES];
};

void named_decoder_init(struct named_decoder *d);
void named_decoder_deinit(struct named_decoder *d);

/** Replaces the decoder's fields. */
void named_decoder_set_fields(struct named_decoder *d, const struct field *fields, uint32_t count);

/** Make a reason. @return the reason, so that `return named_decoder_refuse(...)` reads well */
const char *named_decoder_refuse(struct named_decoder *d, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Implementations of struct decoder_ops. */
void named_decoder_want(struct decoder *decoder);
enum decoder_result named_decoder_read(struct decoder *decoder, struct slice row,
                                       struct mill_cell *const *columns, uint32_t at,
                                       struct arena *arena);
void named_decoder_to_json(struct decoder *decoder, struct slice row, struct buffer *into);
