/*
 * Values that Excel reads alike in every locale. It reads 12.50 by the locale, as a number, a text
 * or a day in December, and takes the zeros off 007. So these are written as formulas of constants:
 *
 *     12.50   =1250/100        1.5e-7   15E-8        007   ="007"
 *
 * A text is written so if it is short and has a digit ("1-2", "MAR1"), is "true", or has 12 or more
 * digits, of which Excel keeps only 15. "42" and "2024-05-13" stay as they are.
 *
 * Pure. A buffer that reaches its maximum sets its failed flag. @thread any
 */
#pragma once

#include "base/buffer.h"
#include "base/memory.h"
#include "formats/csv/csv.h"

/** Whether Excel might take a text for a number, a date or a boolean that it does not spell. Such a
 * text has no quote and no control character. */
bool csv_excel_changes_text(struct slice text);

/** Whether a number of JSON has more digits before its point than Excel keeps. */
bool csv_excel_rounds(struct slice number);

/** Append a number of JSON without a decimal mark. */
void csv_excel_add_number(struct slice number, struct buffer *out);

/** Append a text, for which csv_excel_changes_text or csv_excel_rounds holds, as a quoted field. */
void csv_excel_add_text(struct slice text, struct buffer *out);

/** Reads the first character of a text that is not empty. @param code  out: U+FFFD for an invalid
 * byte  @return its size */
size_t csv_excel_character(struct slice text, uint32_t *code);

/** Append UTF-8 as UTF-16LE. An invalid byte becomes U+FFFD. */
void csv_excel_add_utf16(struct slice text, struct buffer *out);

/**
 * Replace a formula of a constant by its value.
 * @param arena  for the text of a number; NULL: only test
 * @return whether the field is such a formula
 */
bool csv_excel_read(struct csv_field *field, struct arena *arena);
