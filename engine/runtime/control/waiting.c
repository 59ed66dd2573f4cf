#include "runtime/control/waiting.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/log.h"
#include "base/machine/environment.h"

#define FIRST_MS     3000
#define FIRST_MS_MAX ((int64_t)24 * 3600 * 1000)
#define AGAIN_US     30000000

static int64_t first_ms(void)
{
    const char *text = environment_text("TIDEMILL_WAIT_NOTICE_MS", NULL);
    if (text == NULL) {
        return FIRST_MS;
    }
    char *end = NULL;
    int64_t ms = strtoll(text, &end, 10);
    if (*end != '\0' || ms < 0) {
        log_warn_once("wait notice", "TIDEMILL_WAIT_NOTICE_MS is not a number of ms; taking %d",
                      FIRST_MS);
        return FIRST_MS;
    }
    return ms < FIRST_MS_MAX ? ms : FIRST_MS_MAX;
}

struct waiting waiting_begin(int64_t now_us)
{
    int64_t first_us = now_us + first_ms() * 1000;
    return (struct waiting){.begun_us = now_us, .first_us = first_us, .again_us = first_us};
}

bool waiting_is_due(const struct waiting *w, int64_t now_us)
{
    return now_us >= w->again_us;
}

void waiting_put_off(struct waiting *w, int64_t now_us)
{
    w->again_us = now_us + AGAIN_US;
}

void waiting_say(struct waiting *w, const char *what, int64_t now_us)
{
    uint64_t hash = hash_bytes(what, strlen(what));
    if (waiting_is_due(w, now_us) || (now_us >= w->first_us && hash != w->said)) {
        log_info("waiting for %s (%" PRId64 " s so far)", what, (now_us - w->begun_us) / 1000000);
        w->said = hash;
        waiting_put_off(w, now_us);
    }
}
