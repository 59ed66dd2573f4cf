#include "pipeline/flow/watermark_feed.h"

#include "base/min_max.h"

/* These decide when a punctual feed counts as ahead: see turns_ahead. */
#define ALONE_EPOCHS 3
#define ALONE_MS     30000 /* stands for idle = "never" */
#define WAIT_IDLES   20
#define STALE_MS     86400000

static int64_t alone_ms(const struct watermark *w)
{
    return w->options.idle_ms == WATERMARK_NEVER ? ALONE_MS : w->options.idle_ms;
}

/* Set how long the feed stays punctual without further punctual records. Records near the present
 * have probably just paused, so the wait is long. Old records, or records that approach the limit,
 * may be the start of a feed that is ahead, so the wait is short. */
static void wait_for_punctual(struct watermark *w, int64_t time_ms)
{
    bool is_present = time_ms >= w->machine_ms - WATERMARK_WAIT_MS_MAX &&
                      time_ms <= w->punctual_ms - WATERMARK_AHEAD_MS / 2;
    int64_t long_ms =
        max_i64(alone_ms(w), min_i64(WAIT_IDLES * alone_ms(w), WATERMARK_WAIT_MS_MAX));
    w->next.feed = FEED_PUNCTUAL;
    w->next.punctual_until_ms = w->machine_ms + (is_present ? long_ms : alone_ms(w));
    w->next.alone_epochs = 0;
}

/*
 * Whether a punctual feed now counts as ahead. All conditions must hold: the clock alone misleads
 * after the job was stopped, and the times alone mislead while one device's backlog is read.
 */
static bool turns_ahead(const struct watermark *w)
{
    bool turns = w->next.alone_epochs >= ALONE_EPOCHS &&
                 w->newest_ahead_ms - w->next.alone_from_ms >= alone_ms(w) &&
                 w->machine_ms >= w->next.punctual_until_ms;
    for (uint32_t i = 0; i < w->count && turns; i++) {
        const struct watermark_partition *p = &w->partitions[i];
        bool has_more = p->was_found && partition_has_more(p->progress);
        turns = !has_more || p->next.ahead_ms != WATERMARK_NONE;
    }
    return turns;
}

/* Times that are days old beside times that are ahead come from a clock that was reset, unless a
 * backlog is being read. */
static bool has_only_stale_times(const struct watermark *w)
{
    bool is_stale = w->newest_punctual_ms < w->machine_ms - STALE_MS &&
                    (w->newest_ahead_ms != WATERMARK_NONE || w->next.alone_epochs > 0);
    for (uint32_t i = 0; i < w->count && is_stale; i++) {
        is_stale = !w->partitions[i].was_punctual || !partition_has_more(w->partitions[i].progress);
    }
    return is_stale;
}

void watermark_judge_feed(struct watermark *w)
{
    struct watermark_basis *b = &w->next;
    if (w->machine_ms == WATERMARK_END) {
        b->feed = FEED_PUNCTUAL;
        return;
    }
    if (b->feed == FEED_UNKNOWN &&
        b->believed.time_ms != WATERMARK_NONE) { /* the store had no feed */
        b->feed = b->believed.time_ms > w->punctual_ms ? FEED_AHEAD : FEED_PUNCTUAL;
    }
    if (w->newest_punctual_ms != WATERMARK_NONE && w->newest_punctual_ms >= w->earned_ms) {
        bool is_stale = has_only_stale_times(w);
        if (!is_stale || b->feed == FEED_UNKNOWN) {
            wait_for_punctual(w, w->newest_punctual_ms);
        }
        if (!is_stale) {
            return;
        }
    }
    if (b->feed == FEED_PUNCTUAL && b->punctual_until_ms == WATERMARK_NONE) {
        wait_for_punctual(w, w->machine_ms);
    }
    int64_t furthest_ms = w->machine_ms + max_i64(alone_ms(w), WATERMARK_WAIT_MS_MAX);
    b->punctual_until_ms = min_i64(b->punctual_until_ms, furthest_ms); /* the clock was set back */
    if (w->newest_ahead_ms != WATERMARK_NONE && b->feed != FEED_AHEAD) {
        b->alone_from_ms = b->alone_epochs == 0 ? w->newest_ahead_ms : b->alone_from_ms;
        if (b->alone_epochs < ALONE_EPOCHS) {
            b->alone_epochs++;
        }
        b->feed = turns_ahead(w) ? FEED_AHEAD : b->feed;
    }
}
