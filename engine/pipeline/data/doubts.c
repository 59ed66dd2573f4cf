#include "pipeline/data/doubts.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/ffi.h"
#include "base/hash.h"
#include "base/lock.h"
#include "base/log.h"
#include "base/memory.h"

#define DOUBTS_MAX     256                  /* as many as the log has topics */
#define SUSPICIONS_MAX 256                  /* then the oldest is forgotten */
#define SLOW_MISSES    8                    /* a slow input is doubted after so many records... */
#define SLOW_WAIT_US   (60LL * 1000 * 1000) /* ...and this time since the first */

static struct {
    pthread_mutex_t lock;
    uint32_t count;
    uint64_t topics[DOUBTS_MAX];
    char *texts[DOUBTS_MAX];
} doubts = {.lock = PTHREAD_MUTEX_INITIALIZER};

static void keep(uint64_t topic, const char *text)
{
    LOCKED(&doubts.lock);
    uint32_t at = 0;
    while (at < doubts.count && doubts.topics[at] != topic) {
        at++;
    }
    if (at == doubts.count && at < DOUBTS_MAX) {
        doubts.topics[at] = topic;
        doubts.texts[at] = memory_text(text);
        doubts.count++;
    }
}

void doubts_note(const char *topic, const char *format, ...)
{
    char text[ERROR_MESSAGE_BYTES_MAX];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    keep(hash_bytes(topic, strlen(topic)), text);
    log_warn_once(topic, "%s", text);
}

/* @return false: no warning has this topic */
static bool withdraw(uint64_t topic)
{
    LOCKED(&doubts.lock);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < doubts.count; i++) {
        if (doubts.topics[i] == topic) {
            memory_free(doubts.texts[i]);
            continue;
        }
        doubts.topics[kept] = doubts.topics[i];
        doubts.texts[kept++] = doubts.texts[i];
    }
    bool was_there = kept < doubts.count;
    doubts.count = kept;
    return was_there;
}

/* --- doubts that wait --- */

struct suspicion {
    char *topic;
    char *text;
    bool is_over; /* it was noted, or its name has occurred */
    uint32_t misses;
    int64_t first_miss_us;
    double round, first; /* of mill_doubt_first */
};

static struct {
    pthread_mutex_t lock;
    bool are_dismissed;
    uint32_t next;
    struct suspicion items[SUSPICIONS_MAX];
} suspicions = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* The lock is held. */
static struct suspicion *suspicion_of(const char *topic)
{
    for (uint32_t i = 0; i < SUSPICIONS_MAX && suspicions.items[i].topic != NULL; i++) {
        if (strcmp(suspicions.items[i].topic, topic) == 0) {
            return &suspicions.items[i];
        }
    }
    struct suspicion *s = &suspicions.items[suspicions.next++ % SUSPICIONS_MAX];
    memory_free(s->topic);
    memory_free(s->text);
    *s = (struct suspicion){.topic = memory_text(topic), .first = -1};
    return s;
}

static void note_suspicion(struct suspicion *s)
{
    if (s->text != NULL && !s->is_over && !suspicions.are_dismissed) {
        s->is_over = true;
        doubts_note(s->topic, "%s", s->text);
    }
}

static void note_if_due(struct suspicion *s)
{
    if (s->misses >= DOUBTS_MISSES_MAX ||
        (s->misses >= SLOW_MISSES && clock_elapsed_us() - s->first_miss_us >= SLOW_WAIT_US)) {
        note_suspicion(s);
    }
}

void mill_doubt_missed(const char *topic, const char *text, uint32_t misses)
{
    LOCKED(&suspicions.lock);
    struct suspicion *s = suspicion_of(topic);
    if (s->is_over) {
        return;
    }
    s->first_miss_us = s->text == NULL ? clock_elapsed_us() : s->first_miss_us;
    s->misses = misses > s->misses ? misses : s->misses;
    memory_free(s->text);
    s->text = memory_text(text);
    note_if_due(s);
}

void mill_doubt(const char *topic, const char *text)
{
    mill_doubt_missed(topic, text, DOUBTS_MISSES_MAX);
}

double mill_doubt_first(const char *topic, double round, double value)
{
    LOCKED(&suspicions.lock);
    struct suspicion *s = suspicion_of(topic);
    if (s->first < 0 || s->round != round) {
        s->round = round;
        s->first = value;
    }
    return s->first;
}

void mill_doubt_found(const char *topic)
{
    LOCKED(&suspicions.lock);
    struct suspicion *s = suspicion_of(topic);
    s->is_over = true;
    if (s->text != NULL && withdraw(hash_bytes(topic, strlen(topic)))) {
        log_info("this warning no longer holds: %s", s->text);
    }
}

void doubts_dismiss_all(void)
{
    LOCKED(&suspicions.lock);
    suspicions.are_dismissed = true;
}

void doubts_forget_suspected(void)
{
    LOCKED(&suspicions.lock);
    for (uint32_t i = 0; i < SUSPICIONS_MAX; i++) {
        memory_free(suspicions.items[i].topic);
        memory_free(suspicions.items[i].text);
        suspicions.items[i] = (struct suspicion){.topic = NULL};
    }
    suspicions.next = 0;
    suspicions.are_dismissed = false;
}

void doubts_note_suspected(void)
{
    LOCKED(&suspicions.lock);
    for (uint32_t i = 0; i < SUSPICIONS_MAX; i++) {
        note_suspicion(&suspicions.items[i]);
    }
}

static void note_due(void)
{
    LOCKED(&suspicions.lock);
    for (uint32_t i = 0; i < SUSPICIONS_MAX; i++) {
        note_if_due(&suspicions.items[i]);
    }
}

void doubts_list(struct texts *list)
{
    note_due();
    LOCKED(&doubts.lock);
    for (uint32_t i = 0; i < doubts.count; i++) {
        texts_add(list, memory_text(doubts.texts[i]));
    }
}
