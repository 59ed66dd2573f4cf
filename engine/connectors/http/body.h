/*
 * The body of a request of to_http, in each format. The same rows always give the same bytes.
 *
 * Workers write a row as four lines (lua/tidemill/connectors/http/rows.lua):
 *
 *     id       a JSON string, for Elasticsearch; an object of annotations, for Alertmanager;
 *              or empty
 *     labels   a JSON object, for Loki or Alertmanager; or empty
 *     time     in ms, for Loki; or empty
 *     value    JSON, up to the end of the row
 *
 * Every format can send every row. So if a server refuses a format, the script can change it, and
 * the rows that wait go out in the new one.
 *
 * Pure. Owner: the function that publishes a manifest.
 */
#pragma once

#include "base/bytes.h"

/** The value of a row that deletes the document with its id. Repairs and withdrawals make one.
 *  No value of a script begins with a blank. */
#define BODY_DELETION " {\"deleted\":true}"

struct body_format;

/** The caller sets the first six fields, and calls body_begin. */
struct body {
    const struct body_format *format;
    const char *epoch_id; /**< unique among the epochs of all outputs */
    const char *labels;   /**< for rows without labels */
    int64_t time_ms;      /**< for rows without a time */
    uint64_t rows_before; /**< the output's rows in earlier epochs */
    int64_t resolve_ms;   /**< how long an alert fires unless it comes again; 0: for ever */

    struct buffer bytes;
    uint64_t first_row; /**< its number in the epoch */
    uint64_t row_count;
    size_t last_start; /**< of the last row in `bytes` */
    struct buffer last_labels;
    struct buffer scratch;
};

/** @param name  a format that lua/tidemill/connectors/http/init.lua declares */
const struct body_format *body_format_of(const char *name);

/** Begin another body in the same memory. */
void body_begin(struct body *b);
/** @param number  of the row in its epoch. @return false: the row is damaged */
bool body_add(struct body *b, struct slice row, uint64_t number);
/** Remove the last row, which must not be the only one. No row can be added afterwards. */
void body_remove_last(struct body *b);
/** The size that body_end would return. */
size_t body_size(const struct body *b);
/** Call it after at least one row. @return borrowed until body_begin */
struct slice body_end(struct body *b);
void body_deinit(struct body *b);

/** The first line of a row. */
struct slice body_id_of(struct slice row);
/** The last line of a row. */
struct slice body_value_of(struct slice row);
