/*
 * What clients ask InfluxDB before they write: whether their database or bucket exists. The job
 * takes the points of all databases, so this only keeps the names that clients expect to see.
 *
 *     /query           SHOW DATABASES, SHOW RETENTION POLICIES (only autogen), SHOW MEASUREMENTS
 *                      and SHOW SERIES (none), CREATE DATABASE, CREATE or ALTER RETENTION POLICY
 *     /api/v2/buckets  200, or 201 for a new bucket. One that is asked for by name exists
 *     /api/v2/orgs     200; likewise
 *
 * The names are in memory, and their list has a maximum. Pure. @thread any
 */
#pragma once

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/text.h"

#define INFLUX_NAMES_MAX      1000 /* further names are not listed; their points are taken */
#define INFLUX_NAME_BYTES_MAX 255

/** Add a name to the list, unless it is there, or is not a short text. */
void influx_note_name(struct texts *names, struct slice name);

/** Answer statements of InfluxQL, and note the databases that they create.
 *  @return false: one of them needs a real database */
bool influx_answer_query(struct texts *names, struct slice query, struct buffer *json);

/** Append a bucket or an organization of InfluxDB 2. Its id is a hash of its name. */
void influx_add_bucket(struct slice name, struct buffer *json);
void influx_add_organization(struct slice name, struct buffer *json);
