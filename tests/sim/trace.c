#include "trace.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/log.h"
#include "system/fibers.h"

#define COUNTER_NAME(name) #name

const char *const counter_names[COUNTER_COUNT + 1] = {COUNTERS(COUNTER_NAME), NULL};
struct outcome *outcome;

static bool is_shown;
static int64_t begun_us;

void trace(const char *format, ...)
{
    char line[8192];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    outcome->fingerprint =
        hash_bytes_seeded(line, strlen(line), outcome->fingerprint + (uint64_t)now_us());
    if (is_shown) {
        printf("%8.3f %-4s %s\n", (double)(now_us() - begun_us) / SECOND,
               fiber_self()->process->machine->name, line);
    }
}

void trace_fail(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(outcome->failure, sizeof outcome->failure, format, arguments);
    va_end(arguments);
    _Exit(1);
}

static void on_log(void *context, enum log_level level, const char *line)
{
    (void)context;
    trace("%s%s", level == LOG_ERROR ? "error: " : level == LOG_WARN ? "warning: " : "", line);
    if (strstr(line, "the script is withdrawn") != NULL && strstr(line, ": bad") == NULL) {
        trace_fail("wrong: %s", line); /* not for the error in job.lua */
    }
}

void trace_open(enum trace_level level)
{
    is_shown = level != TRACE_NONE;
    begun_us = now_us();
    log_to(on_log, NULL, LOG_INFO);
}
