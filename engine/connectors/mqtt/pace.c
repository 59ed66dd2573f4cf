#include "connectors/mqtt/pace.h"

#include "base/backoff.h"
#include "base/min_max.h"

#define SECOND_US        INT64_C(1000000)
#define CALM_US          (2 * SECOND_US)
#define PAUSE_MIN_MS     10
#define PAUSE_MAX_MS     250 /* limits count by the second, so a longer pause would waste them */
#define FLIGHTS_A_SECOND 20  /* with a rate */
#define FIRST_TIMEOUT_US (5 * SECOND_US)
#define DOUBLINGS_MAX    16

uint32_t mqtt_pace_rows_max(const struct mqtt_pace *p, uint32_t window)
{
    uint32_t share = (p->rate + FLIGHTS_A_SECOND - 1) / FLIGHTS_A_SECOND;
    uint32_t max = p->rows_max > 0 && p->rows_max < window ? p->rows_max : window;
    return share > 0 && share < max ? share : max;
}

/* A row whose answer is only late would arrive twice. So the timeout is long until the broker is
 * known to drop rows, and grows with the broker's delays. */
int64_t mqtt_pace_timeout_us(const struct mqtt_pace *p)
{
    uint32_t doublings = p->setbacks > 0 ? p->setbacks - 1 : 0;
    int64_t us = max_i64(p->has_lost_rows ? SECOND_US : FIRST_TIMEOUT_US, 2 * p->slowest_us);
    return us << (doublings < DOUBLINGS_MAX ? doublings : DOUBLINGS_MAX);
}

void mqtt_pace_sent(struct mqtt_pace *p, uint32_t rows, int64_t now_us)
{
    p->next_us = p->rate == 0 ? 0 : now_us + rows * SECOND_US / p->rate;
}

void mqtt_pace_answered(struct mqtt_pace *p, int64_t took_us)
{
    p->slowest_us = max_i64(p->slowest_us, took_us);
}

void mqtt_pace_settled(struct mqtt_pace *p, int64_t now_us)
{
    p->setbacks = 0;
    p->stuck_since_us = 0;
    p->rows_max = now_us < p->calm_us ? p->rows_max : 2 * p->rows_max % MQTT_FLIGHT_ROWS_MAX;
}

void mqtt_pace_set_back(struct mqtt_pace *p, bool is_silent, int64_t now_us)
{
    int64_t pause_ms = backoff_ms(PAUSE_MIN_MS, PAUSE_MAX_MS, p->setbacks++, 0);
    p->next_us = max_i64(p->next_us, now_us + pause_ms * 1000);
    p->stuck_since_us = p->stuck_since_us != 0 ? p->stuck_since_us : now_us;
    p->rows_max = 1;
    p->calm_us = now_us + CALM_US;
    p->has_lost_rows = p->has_lost_rows || is_silent;
}

void mqtt_pace_resume(struct mqtt_pace *p)
{
    p->calm_us = 0;
}
