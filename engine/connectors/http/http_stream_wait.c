#include "connectors/http/http_stream_wait.h"

#include <stdbool.h>

#include "base/backoff.h"

#define STEADY_MS       10000
#define NETWORK_STEP_MS 250
#define NETWORK_MS_MAX  16000
#define LIMITED_MS_MIN  60000
#define LIMITED_MS_MAX  960000
#define STATUS_MS_MIN   5000
#define STATUS_MS_MAX   320000

static bool is_rate_limit(int status)
{
    return status == 420 || status == 429;
}

uint32_t http_stream_wait_min_ms(int status)
{
    return is_rate_limit(status) ? LIMITED_MS_MIN : status >= 300 ? STATUS_MS_MIN : NETWORK_STEP_MS;
}

int64_t http_stream_wait_next(struct http_stream_waits *w, int status, int64_t lasted_ms,
                              uint32_t random)
{
    if (is_rate_limit(status)) {
        return backoff_ms(LIMITED_MS_MIN, LIMITED_MS_MAX, w->limited++, random);
    }
    if (status >= 300) {
        return backoff_ms(STATUS_MS_MIN, STATUS_MS_MAX, w->status++, random);
    }
    if (status != 0 && lasted_ms >= STEADY_MS) {
        *w = (struct http_stream_waits){0};
        return 0;
    }
    if (w->network < NETWORK_MS_MAX / NETWORK_STEP_MS) {
        w->network++;
    }
    return backoff_ms(w->network * NETWORK_STEP_MS, NETWORK_MS_MAX, 0, random); /* not doubled */
}
