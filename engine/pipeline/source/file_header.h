/* Gives a decoder the header of the file that a reader is in. */
#pragma once

#include "pipeline/format/decoder.h"
#include "pipeline/source/reader.h"

/**
 * Read as much of the file's beginning as the decoder needs. Both must have the operation `head`.
 * @param head  out: what was read; it borrows from the reader
 * @return 0, or the error of reading
 */
int file_header_give(struct source_reader *reader, struct decoder *d, struct slice *head,
                     struct error *e);
