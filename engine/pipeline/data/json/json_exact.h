/*
 * Values as JSON and back, for people who look at a state or write a state. A value that JSON lacks
 * is an object with one member:
 *
 *     {"$bytes": "base64"}            a string that is not UTF-8
 *     {"$number": "nan"}              also "inf" and "-inf"
 *     {"$decimal": "19.90"}           a decimal
 *     {"$map": [[name, value], ...]}  a table with names that are not strings, or that would be
 *                                     taken for such an object
 *
 * Integers keep all of their digits. A record becomes the table that a script makes of it. The
 * *whole* form, which another job reads, has two more such objects:
 *
 *     {"$record": [{...}, 2, 5]}      a record, and the places of its decimals (json_decimals.h)
 *     {"$null": true}                 a member that is mill.null; a plain null there reads as nil
 *
 * Pure. A full buffer gets `failed` set. @thread any
 */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"

/** @param value  whole msgpack */
void json_exact_write(struct slice value, struct buffer *into);

/**
 * Append the msgpack of a value. The members of an object are sorted by their names.
 * @param text         must pass json_check
 * @param keeps_texts  numbers in a table keep their spelling, such as 1.50
 * @return NULL, or what is wrong
 */
const char *json_exact_read(struct slice text, bool keeps_texts, struct buffer *into);

void json_exact_write_whole(struct slice value, struct buffer *into);
/** @param scratch  is reset, so the next call allocates nothing */
const char *json_exact_read_whole(struct slice text, struct arena *scratch, struct buffer *into);
