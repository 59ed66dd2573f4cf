/*
 * The body of a request of to_http, in each format. The same rows always give the same bytes.
 *
 * Workers write a row as four lines (lua/tidemill/api/outputs/http/rows.lua):
 *
 *     id       a JSON string, for Elasticsearch; or empty
 *     labels   a JSON object, for Loki; or empty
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

struct body_format;

/** The caller sets the first four fields, and calls body_begin. */
struct body {
    const struct body_format *format;
    const char *epoch_id; /**< no other epoch of any output has it */
    const char *labels;   /**< of rows that have none */
    int64_t time_ms;      /**< likewise */

    struct buffer bytes;
    uint64_t first_row; /**< its number in the epoch */
    uint64_t row_count;
    struct buffer last_labels;
    struct buffer scratch;
};

/** @param name  one that lua/tidemill/api/outputs/http.lua allows */
const struct body_format *body_format_of(const char *name);

/** Begin another body in the same memory. */
void body_begin(struct body *b, uint64_t first_row);
/** @return false: the row is damaged */
bool body_add(struct body *b, struct slice row);
/** Call it after at least one row. @return borrowed until body_begin */
struct slice body_end(struct body *b);
void body_deinit(struct body *b);
