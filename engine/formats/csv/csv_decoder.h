/*
 * The decoder of CSV (formats/csv/csv.h): it finds the form of each file
 * (formats/csv/csv_format.h) and reads its columns by their names (formats/csv/csv_columns.h). All
 * records of a file have as many fields as it has columns; empty fields after them do not count.
 *
 * A file that begins as W3C logs do (pipeline/format/w3c.h) has its names in the line "#Fields:";
 * its rows have tabs or blanks between their fields when no separator was given, and "-" for no
 * value.
 */
#pragma once

#include "formats/csv/csv_columns.h"
#include "pipeline/format/decoder.h"

/** @param options  copied  @owns the caller, until ops->destroy */
struct decoder *csv_decoder_create(const struct csv_options *options);
/** Makes a new decoder warn of empty fields. @param tested  as for csv_empties_init */
void csv_decoder_watch(struct decoder *d, struct slice tested);
/** Makes a new decoder read an unquoted empty field as null. Unlike the option `null`, this leaves
 * words such as NA, and the "-" of a W3C log, their meaning. */
void csv_decoder_null_empties(struct decoder *d);
