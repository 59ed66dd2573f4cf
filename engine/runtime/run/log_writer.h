/*
 * How the log looks on standard error: for people, or one JSON object a line for programs.
 *
 *     tidemill: warning: in/a.txt cannot be opened
 *     {"time":"2024-05-01T12:00:00.123Z","level":"warn","message":"in/a.txt cannot be opened"}
 *
 * There is no colour in either. Each line is one write, so that the lines of several processes do
 * not mix.
 *
 * @thread any; called under the log's lock
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/log.h"

/**
 * Set the format and level of the log, and of what scripts print.
 * @param script see log_write_text; the pointer is kept
 */
void log_write_as(enum log_level level_max, bool is_json, char *script);
/**
 * Set whether standard error is the journal: each line then begins with its priority, "<4>", which
 * the journal takes off. Call it before there are threads.
 */
void log_write_priorities(bool is_on);
/** Keep a reader of the log that hangs from blocking a running job (runtime/run/log_queue.h). */
void log_write_without_waiting(void);

/*
 * Sinks for log_to, also for tests. Their context is NULL, or the name of a script that runs beside
 * others: the name is written before each line instead of "tidemill", or in the field "script".
 */
void log_write_text(void *context, enum log_level level, const char *line);
/** Outside this file, only tests call it. */
void log_write_json(void *context, enum log_level level, const char *line);

/** Replace the status line of the terminal. Log lines are written over it. @param text  ASCII */
void log_show_status(struct slice text);
/** Erase the status line, if there is one. */
void log_clear_status(void);
/** Rows are about to go to standard output: if that is the terminal, take the status line away. */
void log_make_way(void);

/** A sink for log_take_fields, also for tests. The fields follow the message. */
void log_write_json_fields(void *context, enum log_level level, const char *line,
                           const char *fields);

/**
 * Format one line of the JSON form, for tests that know the time.
 * @param now_ms  since 1970. @param script  or NULL
 */
void log_format_json(struct buffer *b, int64_t now_ms, enum log_level level, const char *script,
                     const char *line);

/** Return the level with this name, such as "error"; -1 if there is no such level. */
int log_level_of(const char *name);
