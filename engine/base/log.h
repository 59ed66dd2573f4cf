/*
 * Logging. The engine never prints: it hands lines to a sink that main() gives it. One line an
 * event, fragments and key=value; control characters of what comes from outside are escaped.
 *
 *   error  data is at risk, or the job ends
 *   warn   not expected, handled; a person may want to act
 *   info   a change of state (start, reload, stop)
 *   debug  what a developer of the engine needs; off by default
 *
 * Never in the data path: that counts.  @thread any; the sink is called under a lock.
 */
#pragma once

#include <stdbool.h>

enum log_level { LOG_ERROR, LOG_WARN, LOG_INFO, LOG_DEBUG };

typedef void (*log_sink_fn)(void *context, enum log_level level, const char *line);

/** Where lines go from now on, and the least important level that still goes there. */
void log_to(log_sink_fn sink, void *context, enum log_level level_max);

/** Let the sink have what scripts print, too, as lines of LOG_INFO, whatever the level: standard
 * error is its own. */
void log_take_prints(bool is_taken);
/** A script prints. @return false: the log does not take it */
bool log_print(const char *text);

/** A line that another program has written to its standard error: the sink has it as one of
 * LOG_INFO, whatever the level. */
void log_relay(const char *format, ...) __attribute__((format(printf, 1, 2)));

/** While it is on, a line that was printed since it was turned on is not printed again: for work
 * that is tried again and again. */
void log_skip_repeats(bool is_on);

/** A message that keeps its line ends and tabs. */
void log_text(enum log_level level, const char *text);

/** A sink for lines that have fields. @param fields  members of a JSON object, in UTF-8 */
typedef void (*log_fields_fn)(void *context, enum log_level level, const char *line,
                              const char *fields);
/** Who takes lines that have fields; NULL: the sink takes them, without. */
void log_take_fields(log_fields_fn sink);
/** A line, with fields for programs. @param fields  NULL: none */
void log_with(enum log_level level, const char *fields, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/** A warning that is printed once in the life of the program. @param topic  tells it from others */
void log_warn_once(const char *topic, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#define log_error(...) log_with(LOG_ERROR, NULL, __VA_ARGS__)
#define log_warn(...)  log_with(LOG_WARN, NULL, __VA_ARGS__)
#define log_info(...)  log_with(LOG_INFO, NULL, __VA_ARGS__)
#define log_debug(...) log_with(LOG_DEBUG, NULL, __VA_ARGS__)
