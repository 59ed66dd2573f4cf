/*
 * Formats the reason why records or files were rejected: as a line for people, and as fields for
 * programs (--log-format json, job:on).
 *
 * @thread the coordinator
 */
#pragma once

#include <stdint.h>

#include "base/buffer.h"
#include "job/start/job.h"

/**
 * Return the line on which the first rejected record begins.
 * @param bytes_max the most bytes to read to find the line
 * @return 0: the record is not in a file, or its line is not known
 */
uint64_t rejects_line(const struct job *job, const struct reason *reason, uint64_t bytes_max);

/** Append "in/a.log:17: job.lua:3: no price": the first record's position, and the reason. */
void rejects_add_first(const struct job *job, const struct reason *reason, uint64_t line,
                       struct buffer *b);
/** Append the whole sentence. @param total  since the start of the run */
void rejects_add_text(const struct job *job, const struct reason *reason, uint64_t total,
                      uint64_t line, struct buffer *b);

struct rejects_field {
    const char *name;
    const char *text; /**< borrowed; NULL: the field is a number */
    double number;
};
#define REJECTS_FIELDS_MAX 9
/** List the fields. @return how many */
uint32_t rejects_fields(const struct job *job, const struct reason *reason, uint64_t line,
                        struct rejects_field fields[REJECTS_FIELDS_MAX]);

/** Append the fields as members of a JSON object: "kind":"late",... */
void rejects_add_json(const struct job *job, const struct reason *reason, uint64_t line,
                      struct buffer *b);

/**
 * Prefix a task's error with the position of the record that caused it.
 * @param at  its epoch is 0 if no record is known
 */
void rejects_say_place(const struct job *job, const struct reason_location *at, struct error *e);
