/*
 * Logging. The engine never prints: it hands lines to a sink that main() gives it. One line an
 * event, fragments and key=value; control characters of what comes from outside are escaped.
 *
 *   error  data is at risk, or the job ends
 *   warn   not expected, handled; a person may want to act
 *   info   a change of state (start, reload, stop)
 *   debug  what a developer of the engine needs; off by default
 *
 * Never log in the data path: count there instead.  @thread any; the sink is called under a lock.
 */
#pragma once

#include <stdbool.h>

enum log_level { LOG_ERROR, LOG_WARN, LOG_INFO, LOG_DEBUG };

typedef void (*log_sink_fn)(void *context, enum log_level level, const char *line);

/** Set the sink for lines from now on, and the least important level that it gets. */
void log_to(log_sink_fn sink, void *context, enum log_level level_max);

/**
 * Also send what scripts print to the sink, as lines of LOG_INFO, whatever the level. For a sink
 * that needs standard error to itself.
 */
void log_take_prints(bool is_taken);
/** Log what a script prints. @return false: the log does not take it */
bool log_print(const char *text);

/**
 * Log a line that another program has written to its standard error. The sink gets it as LOG_INFO,
 * whatever the level.
 */
void log_relay(const char *format, ...) __attribute__((format(printf, 1, 2)));

/**
 * While this is on, each distinct line is printed only once. For work that is tried again and
 * again.
 */
void log_skip_repeats(bool is_on);

/** Log a message that keeps its line ends and tabs. */
void log_text(enum log_level level, const char *text);

/** A sink for lines that have fields. @param fields  members of a JSON object, in UTF-8 */
typedef void (*log_fields_fn)(void *context, enum log_level level, const char *line,
                              const char *fields);
/** Set the sink for lines that have fields. NULL: the usual sink gets them, without the fields. */
void log_take_fields(log_fields_fn sink);
/** Log a line, with fields for programs. @param fields may be NULL */
void log_with(enum log_level level, const char *fields, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/** Log a warning once in the life of the program. @param topic tells this warning from others */
void log_warn_once(const char *topic, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/** The same for a line that is no warning. */
void log_info_once(const char *topic, const char *line);
/** Let log_warn_once warn again about all topics. */
void log_forget_topics(void);

#define log_error(...) log_with(LOG_ERROR, NULL, __VA_ARGS__)
#define log_warn(...)  log_with(LOG_WARN, NULL, __VA_ARGS__)
#define log_info(...)  log_with(LOG_INFO, NULL, __VA_ARGS__)
#define log_debug(...) log_with(LOG_DEBUG, NULL, __VA_ARGS__)
