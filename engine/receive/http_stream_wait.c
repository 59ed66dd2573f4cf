#include "receive/http_stream_wait.h"

#define STEADY_MS       10000
#define NETWORK_STEP_MS 250
#define NETWORK_MS_MAX  16000
#define LIMITED_MS_MIN  60000
#define LIMITED_MS_MAX  960000
#define STATUS_MS_MIN   5000
#define STATUS_MS_MAX   320000

static int64_t grow(int64_t *ms, int64_t more, int64_t min, int64_t max)
{
    int64_t next = *ms + more;
    *ms = next < min ? min : next > max ? max : next;
    return *ms;
}

int64_t backoff_next(struct backoff *b, int status, int64_t lasted_ms)
{
    if (status == 420 || status == 429) {
        return grow(&b->limited_ms, b->limited_ms, LIMITED_MS_MIN, LIMITED_MS_MAX);
    }
    if (status >= 300) {
        return grow(&b->status_ms, b->status_ms, STATUS_MS_MIN, STATUS_MS_MAX);
    }
    if (status != 0 && lasted_ms >= STEADY_MS) {
        *b = (struct backoff){0};
        return 0;
    }
    return grow(&b->network_ms, NETWORK_STEP_MS, 0, NETWORK_MS_MAX);
}
