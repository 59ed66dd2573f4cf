/*
 * Patterns split lines of a fixed form, e.g. of a log, into named fields.
 *
 *     <ip> - - [<time>] "<method> <path> <_>" <status:number> <bytes:number>
 *
 * <name> takes the bytes up to the next text of the pattern, and may be empty; the last field takes
 * the rest. <_> skips bytes. <name:type> gives the field a type: string, number, boolean, or time
 * (data/time/timestamp.h). All other text must be in the line as it is in the pattern; << is a <.
 *
 * A time field takes the whole time, even if that contains the next text of the pattern. In lines
 * that are padded (field_format.is_padded), a blank of the pattern stands for one or more.
 *
 * Compiled once; matching allocates nothing and looks at each byte about once: a field ends at the
 * first place where the pattern's next text occurs (a time field within 128 bytes), and there is no
 * backtracking. Pure. @thread any
 *
 * A time field takes only the date in <date:time> <time> and <day:time> <time>, and before a string
 * field named clock, hour, hms, tod or time_of_day. It takes the zone name of a Go time (+0200
 * CEST), unless the next field is <_> or <z>, or has zone, tz, abbr, skip, ignore or unused in its
 * name.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/error.h"
#include "pipeline/format/field.h"

struct pattern; /* opaque */

/**
 * @param result  out. @owns the caller, until pattern_destroy
 * @return 0; MILL_EINVAL with what is wrong at which byte of the text
 */
int pattern_compile(const char *text, size_t size, struct pattern **result, struct error *e);
/** Does nothing for NULL. */
void pattern_destroy(struct pattern *p);

/** The fields that have names, in order. Borrowed from the pattern. */
const struct field *pattern_fields(const struct pattern *p, uint32_t *count);

/** Sets how the values of all fields are written. */
void pattern_set_format(struct pattern *p, const struct field_format *form);

/** For records of several lines: only the last field with a name may go over a line end. */
void pattern_keep_to_lines(struct pattern *p);
/**
 * @param values of a match.
 * @return the name of a field that breaks the rule of pattern_keep_to_lines; or empty
 */
struct slice pattern_find_line_end(const struct pattern *p, const struct slice *values);

/**
 * Match a whole line.
 * @param values   out: one for each field of pattern_fields, in the line
 * @param stopped  out, when it does not match: the byte of the line up to which it matched
 * @param wanted   out: the text of the pattern that is missing there; empty: the line's end
 */
bool pattern_match(const struct pattern *p, struct slice line, struct slice *values,
                   size_t *stopped, struct slice *wanted);

/**
 * Whether the values of a line that matched have blanks that look like padding, in a pattern that
 * takes them as they are.
 * @return such a field's name; or empty
 */
struct slice pattern_find_padding(const struct pattern *p, struct slice line,
                                  const struct slice *values);
