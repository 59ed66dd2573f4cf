#include "data/doubts.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/hash.h"
#include "base/lock.h"
#include "base/log.h"
#include "base/memory.h"

#define DOUBTS_MAX 32 /* as many as the log has topics */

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

void doubts_list(struct texts *list)
{
    LOCKED(&doubts.lock);
    for (uint32_t i = 0; i < doubts.count; i++) {
        texts_add(list, memory_text(doubts.texts[i]));
    }
}
