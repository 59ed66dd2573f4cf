/*
 * Lines that begin with # at the top of a table. They may be comments, but a header may begin with
 * # too, and so may rows.
 *
 *     #exported,2024-05-13        #id,name        #colour,name
 *     id,name      <- header      1,Tea           #fff,white
 *     1,Tea
 *
 * Pure. @thread any
 */
#pragma once

#include "formats/csv/csv_lines.h"

/** The header of each table that InfluxDB writes begins with this. */
#define CSV_INFLUX_HEAD ",result,table,"

struct csv_comments {
    size_t end;         /**< where the first line begins that is not surely a comment */
    bool is_certain;    /**< more text could not change `end` */
    struct slice next;  /**< the line below the one at `end`, if it may be the header; else empty */
    struct slice first; /**< the first comment, if it may be the header; else empty */
};

/** @param from  where the table begins  @param names  that the script reads */
struct csv_comments csv_comments_find(const struct csv_lines *l, size_t from,
                                      const struct column_names *names);

/** Whether a line is an annotation of InfluxDB: "#datatype,string,long". */
bool csv_comments_is_annotation(struct slice line);
