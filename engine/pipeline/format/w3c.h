/*
 * W3C extended log files, as CloudFront and IIS write them: rows with blanks or tabs between their
 * fields, after lines that describe them.
 *
 *     #Version: 1.0
 *     #Fields: date time sc-bytes cs(User-Agent)
 *     2024-05-01 10:00:00 392 -
 *
 * Pure. @thread any
 */
#pragma once

#include "pipeline/format/csv_dialect.h"

/** The prefix of the line that names the fields of the following lines. */
#define W3C_FIELDS "#Fields:"
/** The same in the logs of Zeek, which begin with the line ZEEK_BEGINNING. */
#define ZEEK_FIELDS    "#fields\t"
#define ZEEK_BEGINNING "#separator \\x09"

/** Whether a line is a directive, such as "#Version:". No format's records begin like that. */
bool w3c_is_directive(struct slice line);

/** Whether a line names the fields. @param names  out: the text after "#Fields:", trimmed */
bool w3c_has_fields(struct slice line, struct slice *names);

/**
 * Returns the separator of a row's fields: a comma if the names have commas between them
 * (Exchange); else a tab (CloudFront), or a blank if the row has no tab (IIS). Also works for the
 * line of names itself.
 */
csv_separator w3c_separator(struct slice names, struct slice row);
