/*
 * Parses a line of InfluxDB's line protocol. Scripts see nested objects as JSON text, so one pass
 * checks the line and writes that text. Numbers keep their digits.
 *
 *     cpu,host=a\ b idle=97.5,cores=8i 1700000000000000000
 *     "cpu"{"host":"a b"}{"idle":97.5,"cores":8}
 *
 * Pure. @thread any
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

/** So many bytes after a text must be readable. The first of them must be a CR or an LF. */
#define INFLUX_PADDING 64

/** The room that the JSON of a text needs: a byte may become \u0000. */
#define INFLUX_ROOM(size) (6 * (size) + 128)

struct influx_point {
    struct slice measurement; /**< a JSON string. Empty: the line is blank, or a comment */
    struct slice tags;        /**< a JSON object, right after the measurement */
    struct slice fields;      /**< a JSON object, right after the tags */
    size_t plain_size;        /**< not 0: the measurement is simply the first bytes of the text */
    const char *fields_end;   /**< in the text */
    const char *stop;         /**< in the text: the end of the line, or the wrong byte */
    int64_t time_ns;
    bool has_time;
};

/** @param name  of a precision, as in InfluxDB 1 or 2; NULL is "ns". @return 0: it is unknown */
int64_t influx_unit_ns(const char *name);

/**
 * Parses the first line of a text. A line end within a field's string does not end the line.
 * @param room  of INFLUX_ROOM(text.size) bytes; the point borrows it
 * @return NULL, or what is wrong
 */
const char *influx_parse(struct slice text, int64_t unit_ns, char *room,
                         struct influx_point *point);
