/*
 * Files that were joined with cat have their first lines again between the rows: the header, and
 * the titles above it. This finds such lines, at the cost of one or two table look-ups for most
 * rows.
 *
 * Owner: one decoder. @thread owner only
 */
#pragma once

#include "base/limits.h"
#include "base/memory.h"
#include "formats/csv/csv_lines.h"

enum csv_repeat {
    CSV_NO_REPEAT,
    CSV_REPEAT,      /**< a line above the header, or the header in any letter case and quoting */
    CSV_REPEAT_MOVED /**< the names of the header in another order */
};

struct csv_repeats {
    /** By the first byte of a row after a quote: bits for the second byte, in any letter case. */
    uint32_t may_begin[UINT8_MAX + 1];
    bool may_end[UINT8_MAX + 1]; /**< by the last byte of a row */
    bool has_annotations;        /**< of InfluxDB, above the header */
    struct slice titles[CSV_LINES_MAX];
    uint32_t title_count;
    struct slice *names;
    uint32_t name_count;
    size_t size_min; /**< of all these lines */
    struct csv_dialect dialect;
    struct arena arena;
};

void csv_repeats_deinit(struct csv_repeats *r);

/**
 * Remember the first lines of a file, in place of those of the last one.
 * @param above   the text before the header
 * @param head    data NULL: there is none, and nothing repeats
 * @param values  scratch: LIMIT_COLUMNS_MAX fields
 */
void csv_repeats_set(struct csv_repeats *r, struct slice above, struct slice head,
                     const struct csv_dialect *dialect, struct csv_field *values);

/** @param row  not empty */
static inline bool csv_repeats_may_have(const struct csv_repeats *r, struct slice row)
{
    if (!r->may_end[(uint8_t)row.data[row.size - 1]] || row.size < r->size_min) {
        return false;
    }
    const uint8_t *at = (const uint8_t *)row.data + (row.data[0] == '"');
    return row.size < 3 || (r->may_begin[at[0]] >> (at[1] % 32) & 1) != 0;
}

/** @param values  scratch, as above */
enum csv_repeat csv_repeats_find(const struct csv_repeats *r, struct slice row,
                                 struct csv_field *values);

/** Whether a row that begins with # has the first field of a comment with several fields above the
 * header. Its other fields may differ, as in "#exported,2024-05-14". */
bool csv_repeats_has_comment(const struct csv_repeats *r, struct slice row);
