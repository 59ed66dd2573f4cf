/*
 * Converts numbers, as people, banks and spreadsheets write them, to JSON's notation.
 *
 *     1,250.75   1.250,75   1 250,75   1'250.75   12,34,567.89   (12.50)   1.250,00-   € 12,50
 *     ￥12.50   12.50元   １，２５０．７５
 *
 * Groups of digits may be separated by points, commas, apostrophes or blanks, including narrow and
 * non-breaking blanks. Most texts show which mark stands before the fraction. "1,250" and "1.250"
 * do not: other numbers of the same file decide (formats/csv/csv_values.h), or an option. Nothing
 * is guessed.
 *
 * Pure. @thread any
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

/** What is known of the mark before the fraction. */
enum number_mark {
    NUMBER_MARK_USUAL, /**< "1.250" is 1.25, as programs write it; "1,250" is not decided */
    NUMBER_MARK_POINT, /**< "1.250" is 1.25, "1,250" is 1250 */
    NUMBER_MARK_COMMA, /**< "1,250" is 1.25, "1.250" is 1250 */
    NUMBER_MARK_OPEN   /**< neither is decided */
};

/** What a text is, as far as it shows by itself. */
enum number_shape {
    NUMBER_NONE,   /**< no number */
    NUMBER_PLAIN,  /**< it has no ambiguous mark: "12", "1 250" */
    NUMBER_POINTS, /**< a point stands before fractions: "12.5", "1,250,000" */
    NUMBER_COMMAS, /**< a comma stands before fractions: "12,5", "1.250.000" */
    NUMBER_EITHER  /**< "1,250", "1.250" */
};

#define NUMBER_TEXT_MAX 100

struct number_format {
    enum number_shape shape;
    uint32_t size; /**< of the text */
    char text[NUMBER_TEXT_MAX + 4];
    struct slice currency; /**< a constant, the same for all spellings; or empty */
};

/**
 * Reads a whole text as a number; blanks around the text do not count.
 * @param mark  decides for an ambiguous text
 * @param form  out: `text` is the number in JSON's notation. `size` is 0 for NUMBER_NONE, and for
 *         an ambiguous text that `mark` does not decide
 */
void number_format_read(struct slice text, enum number_mark mark, struct number_format *form);
