/*
 * One walk over a line of JSON, from its opening brace to its closing brace: finds the values of
 * the wanted members as they are spelled, and checks the structure of the rest. It uses simdjson
 * On-Demand, which is why json_walk.cc is C++.
 *
 * Every key is compared first with the key that stood at its place in the line before, since
 * records of one source mostly look alike (docs/internals/records.md). Of several members with one
 * name, the first counts.
 *
 * What is checked: UTF-8, strings that end and have no control characters, braces, brackets, commas
 * and colons at any depth up to LIMIT_JSON_DEPTH_MAX, and that nothing but blanks follows. The
 * spelling of values is checked when they are read (json_read.h), or for a whole text by
 * json_check.h. Only NaN and infinities are refused here (json_finite.h).
 *
 * The walk does not stop after the last wanted member, because simdjson's stream must find the end
 * of the record anyway. Its rare cases are separate functions, so that its state stays in
 * registers.
 *
 * Owner: one worker. @thread owner only
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/limits.h"

#ifdef __cplusplus
extern "C" {
#endif

struct json_walk; /* opaque */

struct json_walk *json_walk_create(void);
void json_walk_destroy(struct json_walk *w);

/**
 * Set the wanted members: up to LIMIT_FIELDS_MAX names, without escapes.
 * @param names  borrowed until the next call
 */
void json_walk_want(struct json_walk *w, const struct slice *names, uint32_t count);

/**
 * Lines of this text come next, mostly one after another; they are walked several at a time, which
 * changes only the speed. Lines may also come from other memory, and the text may be empty.
 * @param text  LIMIT_TEXT_PADDING bytes after it must be readable; borrowed until the next begin
 */
void json_walk_begin(struct json_walk *w, struct slice text);

/**
 * Walk one line.
 * @param line  a whole line; the lines that are walked in a text must not overlap.
 *        LIMIT_TEXT_PADDING bytes after the line must be readable
 * @param tokens  out, if the line is good: the value of each wanted name as spelled in the line,
 *        without blanks around it; data is NULL for a missing member
 * @return NULL, or what is wrong with the line: borrowed until the next call
 */
const char *json_walk_line(struct json_walk *w, struct slice line, struct slice *tokens);

/** The layouts of the lines that were walked: json_layout.h. */
struct json_layouts *json_walk_layouts(struct json_walk *w);

#ifdef __cplusplus
}
#endif
