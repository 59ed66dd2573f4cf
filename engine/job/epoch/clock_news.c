#include "job/epoch/clock_news.h"

#include <stdlib.h>

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"

/* Return a jump as text, rounded because it is measured with a small error. @owns the caller */
static char *describe(int64_t jump_ms)
{
    double seconds = (double)llabs(jump_ms) / 1000;
    return seconds < 120         ? text_format("%.0f s", seconds)
           : seconds < 2 * 3600  ? text_format("%.0f minutes", seconds / 60)
           : seconds < 72 * 3600 ? text_format("%.0f hours", seconds / 3600)
                                 : text_format("%.0f days", seconds / 86400);
}

/* Warn of each watermark that records with the wrong clock's time have moved ahead. The windows
 * before that watermark are published already. */
static void say_watermarks(const struct times *times, int64_t now_ms)
{
    const struct graph *g = times->job->graph;
    for (uint32_t i = 0; i < times->count; i++) {
        int64_t watermark_ms = times->marks[i].now_ms;
        if (watermark_ms > now_ms + JOB_CLOCK_JUMP_MS) {
            OWNED char *lead = describe(watermark_ms - now_ms);
            log_warn(
                "%s: records have moved the watermark %s ahead of the machine's clock, so records "
                "with the current time are late; --reset-time OPERATOR resets the watermark",
                g->operators[g->events[i].operator_id].label, lead);
        }
    }
}

void clock_news_say(const struct job_clock_news *news, int64_t now_ms, const struct times *times)
{
    if (news->jump_ms != 0) {
        OWNED char *size = describe(news->jump_ms);
        const char *way = news->jump_ms > 0 ? "ahead" : "back";
        if (news->is_at_start) {
            log_warn("the machine's clock has jumped %s %s since the last batch; timeouts do not "
                     "count the jump, and the batch time follows it",
                     size, way);
        } else {
            log_warn("the machine's clock has jumped %s %s; timeouts and idle do not count the "
                     "jump, and the batch time follows it if it lasts for %d s",
                     size, way, JOB_CLOCK_DOUBT_MS / 1000);
        }
    }
    if (news->followed_ms < 0) {
        say_watermarks(times, now_ms);
    }
}

void clock_news_say_handover(int64_t lead_ms)
{
    OWNED char *lead = describe(lead_ms);
    log_warn("shards come from an instance whose clock was %s ahead of this machine's; their "
             "timeouts go on from where they were. Keep the machines' clocks in step",
             lead);
}
