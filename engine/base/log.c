#include "base/log.h"

#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/controls.h"
#include "base/hash.h"
#include "base/lock.h"
#include "base/memory.h"

#define LOG_LINE_BYTES_MAX 4096
#define LOG_TOPICS_MAX     256

/* When it is full, lines may be repeated, and warnings of new topics are dropped. */
struct memory_of_lines {
    uint32_t count;
    uint64_t hashes[LOG_TOPICS_MAX];
};

/* The process has one log, as it has one standard error. */
static struct {
    pthread_mutex_t lock;
    log_sink_fn sink;
    log_fields_fn fields_sink;
    void *context;
    enum log_level level_max;
    bool takes_prints;
    bool skips_repeats;
    struct memory_of_lines printed; /* while repeats are skipped */
    struct memory_of_lines topics;  /* of log_warn_once */
} log_state = {.lock = PTHREAD_MUTEX_INITIALIZER, .level_max = LOG_INFO};

void log_to(log_sink_fn sink, void *context, enum log_level level_max)
{
    LOCKED(&log_state.lock);
    log_state.sink = sink;
    log_state.context = context;
    log_state.level_max = level_max;
}

/* A name from outside must not control the terminal, nor begin a new line. */
static void escape_controls(char *line)
{
    for (char *p = strpbrk(line, "\n\t"); p != NULL; p = strpbrk(p, "\n\t")) {
        *p = ' ';
    }
    controls_replace(line);
}

void log_take_prints(bool is_taken)
{
    LOCKED(&log_state.lock);
    log_state.takes_prints = is_taken;
}

bool log_print(const char *text)
{
    LOCKED(&log_state.lock);
    bool is_taken = log_state.takes_prints && log_state.sink != NULL;
    if (is_taken) {
        log_state.sink(log_state.context, LOG_INFO, text);
    }
    return is_taken;
}

void log_relay(const char *format, ...)
{
    char line[LOG_LINE_BYTES_MAX];
    va_list args;
    va_start(args, format);
    vsnprintf(line, sizeof line, format, args);
    va_end(args);
    escape_controls(line);
    LOCKED(&log_state.lock);
    if (log_state.sink != NULL) {
        log_state.sink(log_state.context, LOG_INFO, line);
    }
}

void log_skip_repeats(bool is_on)
{
    LOCKED(&log_state.lock);
    log_state.skips_repeats = is_on;
    log_state.printed.count = 0;
}

/* Call it with the lock held. @return whether the text was known already */
static bool remember(struct memory_of_lines *known, const char *text)
{
    uint64_t hash = hash_bytes(text, strlen(text));
    for (uint32_t i = 0; i < known->count; i++) {
        if (known->hashes[i] == hash) {
            return true;
        }
    }
    if (known->count < LOG_TOPICS_MAX) {
        known->hashes[known->count++] = hash;
    }
    return false;
}

/* @param fields  may be NULL */
static void give(enum log_level level, const char *text, const char *fields)
{
    LOCKED(&log_state.lock);
    if (log_state.sink == NULL || level > log_state.level_max) {
        return;
    }
    if (fields != NULL && log_state.fields_sink != NULL) {
        log_state.fields_sink(log_state.context, level, text, fields);
    } else if (!(log_state.skips_repeats && remember(&log_state.printed, text))) {
        log_state.sink(log_state.context, level, text);
    }
}

void log_text(enum log_level level, const char *text)
{
    OWNED char *clean = memory_text(text);
    controls_replace(clean);
    give(level, clean, NULL);
}

void log_take_fields(log_fields_fn sink)
{
    LOCKED(&log_state.lock);
    log_state.fields_sink = sink;
}

void log_with(enum log_level level, const char *fields, const char *format, ...)
{
    char line[LOG_LINE_BYTES_MAX];
    va_list args;
    va_start(args, format);
    vsnprintf(line, sizeof line, format, args);
    va_end(args);
    escape_controls(line);
    give(level, line, fields);
}

/* @return how many topics there are with this one; 0: it is not new, or has no room */
static uint32_t take_topic(const char *topic)
{
    LOCKED(&log_state.lock);
    bool is_full = log_state.topics.count == LOG_TOPICS_MAX;
    return remember(&log_state.topics, topic) || is_full ? 0 : log_state.topics.count;
}

static void log_once(enum log_level level, const char *topic, const char *line)
{
    uint32_t count = take_topic(topic);
    if (count > 0) {
        log_with(level, NULL, "%s", line);
    }
    if (count == LOG_TOPICS_MAX) {
        log_warn("the job has given %d different warnings, and leaves out further ones until it is "
                 "restarted",
                 LOG_TOPICS_MAX);
    }
}

void log_warn_once(const char *topic, const char *format, ...)
{
    char line[LOG_LINE_BYTES_MAX];
    va_list args;
    va_start(args, format);
    vsnprintf(line, sizeof line, format, args);
    va_end(args);
    log_once(LOG_WARN, topic, line);
}

void log_info_once(const char *topic, const char *line)
{
    log_once(LOG_INFO, topic, line);
}

void log_forget_topics(void)
{
    LOCKED(&log_state.lock);
    log_state.topics.count = 0;
}
