/*
 * Tells the reader of an output how far event time has come, and whether the first rows of a table
 * are still coming. A *note* is one more row, after the epoch's other rows. It is JSON: the
 * output's setting `note_begins`, and then some of
 *
 *     ,"watermark":EARNED,"clock":REACH,"quiet_at":MS,"largest":MS,"loading":BOOLEAN}
 *
 * The reader has a told watermark (flow/watermark.h), and marks its table (table_marks.h). A note
 * is no row of the script, so tests, forks and syncs do not see it.
 *
 * Owner: struct commit.
 */
#pragma once

#include "job/epoch/times.h"

struct time_note {
    bool is_known;
    struct watermark_note times;
    int64_t written_ms; /**< by epoch.clock_ms, like the next */
    int64_t moved_ms;   /**< when times.earned_ms last changed */
    int64_t largest_ms; /**< of the job's input */
};

struct time_notes {
    struct time_note last[GRAPH_OUTPUTS_MAX]; /**< by output */
    struct time_note next[GRAPH_OUTPUTS_MAX];
};

struct noted_rows {
    struct rows_reader *reader;
    struct mill_rows before;
    struct mill_rows after;
};

/** @param reader  has the output's rows; it may be read until noted_rows_deinit */
void noted_rows_init(struct noted_rows *rows, const struct output *o, struct rows_reader *reader);
void noted_rows_deinit(struct noted_rows *rows);

/** A run of an epoch begins. */
void time_notes_begin(struct time_notes *n, const struct times *t, const struct epoch *epoch);
/** Whether an output needs a note although it has no rows. Watermarks and lags have advanced. */
bool time_notes_is_due(const struct time_notes *n, const struct times *t, const struct epoch *epoch,
                       uint32_t output);
/** Put an output's notes around its rows, after the stages. */
void time_notes_add(struct time_notes *n, const struct times *t, const struct epoch *epoch,
                    uint32_t output, struct noted_rows *rows);
void time_notes_committed(struct time_notes *n);
