#include "pipeline/source/outage.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/lock.h"

#define ANSWER_US 5000000
#define PROOF_US  1000000

/* One lock for all outages: updates are rare, and a struct outage then needs no setup. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static bool lasts(const struct outage *o, int64_t now_us)
{
    return o->since_us != 0 && o->since_us <= now_us && (o->until_us == 0 || now_us < o->until_us);
}

void outage_note(struct outage *o, const char *format, ...)
{
    LOCKED(&lock);
    int64_t now_us = clock_elapsed_us();
    o->since_us = lasts(o, now_us) ? o->since_us : now_us;
    o->until_us = 0;
    va_list args;
    va_start(args, format);
    vsnprintf(o->reason, sizeof o->reason, format, args);
    va_end(args);
}

void outage_expect(struct outage *o)
{
    LOCKED(&lock);
    int64_t now_us = clock_elapsed_us();
    if (!lasts(o, now_us)) {
        *o = (struct outage){now_us + ANSWER_US, 0, "the server has not answered yet"};
    }
}

void outage_end(struct outage *o)
{
    LOCKED(&lock);
    o->since_us = 0;
}

void outage_end_soon(struct outage *o)
{
    LOCKED(&lock);
    int64_t now_us = clock_elapsed_us();
    if (o->since_us != 0 && o->until_us == 0) {
        o->until_us = now_us + PROOF_US;
        o->since_us = o->since_us <= now_us ? o->since_us : o->until_us; /* then it never lasts */
    }
}

bool outage_is_possible(const struct outage *o)
{
    LOCKED(&lock);
    return o->since_us != 0 && (o->until_us == 0 || clock_elapsed_us() < o->until_us);
}

bool outage_read(const struct outage *o, struct outage *copy)
{
    LOCKED(&lock);
    bool is_down = lasts(o, clock_elapsed_us());
    if (is_down) {
        *copy = *o;
    }
    return is_down;
}
