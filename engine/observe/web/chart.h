/*
 * The rows that one chart shows, within LIMIT_CHART_BYTES however many rows come.
 *
 * A row has a time, a value, and perhaps a key. It replaces the previous row with the same key; in
 * a line chart, only if the time is the same too. docs/reference/dashboard.md says which rows each
 * kind keeps.
 *
 * Pure. Owner: one thread at a time.
 */
#pragma once

#include "base/buffer.h"
#include "pipeline/flow/settings.h"

struct chart;

/** @param s  of to_dashboard; borrowed while the chart lives. @owns the caller */
struct chart *chart_create(const struct settings *s);
void chart_destroy(struct chart *c);

/** @param bytes  msgpack: a value, or if it is keyed, [key, value] or [key, value, window]. A null
 *                value removes its key, and so does ROW_DELETION before a row */
void chart_add(struct chart *c, struct slice bytes, bool is_keyed, int64_t batch_ms);

/** Append {"title":, "rows": [[time, key, value], ...], "is_cut":, "fault":} as JSON.
 *  @return the fault: why a row since the last call cannot be drawn; or NULL */
const char *chart_write(struct chart *c, struct buffer *into);

/** chart_save appends the rows in their stored form; chart_restore adds them to a new chart. */
void chart_save(const struct chart *c, struct buffer *into);
void chart_restore(struct chart *c, struct reader *from);
