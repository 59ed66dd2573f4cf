/*
 * A spool: rows that wait to become files of another form, such as CSV, Parquet, compressed files,
 * or one file for each partition. Unlike such files, a spool can be appended to and cut, so it
 * waits and rolls like plain rows. It has a section for each epoch:
 *
 *     #rows 61 p csv.gz SCHEMA              the bytes of its rows, and their form
 *     day=2024-05-13/<tab>{"page":"/"}      a row; with "p" in place of "-", after its folder
 *
 * With "-b" or "pb", a row is the base64 of its bytes in the file, where no line end follows it.
 * A spool says all that is needed to make its files, whatever has become of the script.
 *
 * Pure.
 */
#pragma once

#include "base/bytes.h"
#include "base/limits.h"

/** In manifests, it stands for the format or the extension of a spool. */
#define SPOOL                "spool"
#define SPOOL_LINE_BYTES_MAX (2 * LIMIT_RECORD_BYTES_MAX)
/** From this size on, a spool bypasses the page cache: output/direct_io.h. */
#define DIRECT_SPOOL_BYTES (16 * MIB)

struct spool_form {
    bool is_partitioned;
    bool is_base64;
    struct slice extension; /**< of the files; it tells how they are compressed */
    struct slice schema;    /**< format/table/table_schema.h; empty: the rows stay as they are */
};

/** Append the first line of a section. @return 0, MILL_ELIMIT */
int spool_add_head(const struct spool_form *form, uint64_t byte_count, struct buffer *into);
/**
 * @param form out: as text, borrowed from the line.
 * @return false: the line does not begin a section
 */
bool spool_read_head(struct slice line, uint64_t *byte_count, struct slice *form);
/** @param form  out: borrowed from the text. @return false: it is damaged */
bool spool_read_form(struct slice text, struct spool_form *form);

/** Append the bytes of a row in base64. @return false: it is damaged, or the buffer is full */
bool spool_decode_row(struct slice row, struct buffer *into);

/** Take the folder off a partitioned row. @return the folder; empty if the row has no folder */
struct slice spool_take_folder(struct slice *row);
/** Whether a text is one or more "NAME=VALUE/". No such path leads upward. */
bool spool_is_folder(struct slice folder);
