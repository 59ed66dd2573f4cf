#include "pipeline/flow/catch_up.h"

#include "base/check.h"
#include "base/min_max.h"

/* A shorter time without reading is part of the usual delay of a batch. */
#define GAP_MS 1000

#define HAS_BACKLOG 1
#define IS_LOADING  2
#define WAS_LOADING 4
#define IS_COPYING  8
#define HAS_MISSED  16
#define IS_EMPTY    32

/* The time since the previous epoch in which the job was down, frozen or held. */
static int64_t gap_of(const struct catch_up *c, const struct catch_up_news *news)
{
    return c->is_new ? 0 : news->clock_ms - c->clock_ms - news->elapsed_ms;
}

static int64_t doubt_of(const struct catch_up *c, const struct catch_up_news *news)
{
    bool begins = c->lag.is_loading && (c->is_new || (c->lag.is_empty && news->expects_rows));
    int64_t gap_ms = gap_of(c, news);
    if (begins || news->is_down || gap_ms > CATCH_UP_DOUBT_MS) {
        return CATCH_UP_DOUBT_MS;
    }
    return max_i64(gap_ms > GAP_MS ? gap_ms : 0, c->doubt_ms - news->elapsed_ms);
}

static bool has_stalled(const struct catch_up *c, const struct catch_up_news *news)
{
    return (!c->is_starting && gap_of(c, news) > GAP_MS) || (c->has_stalled && c->doubt_ms > 0);
}

static bool is_in_doubt(const struct catch_up *c, const struct catch_up_news *news)
{
    bool may_be_stale = news->hearing == SOURCE_IS_TOLD && has_stalled(c, news);
    return (news->hearing == SOURCE_LISTENS || may_be_stale) && doubt_of(c, news) > 0;
}

/* What a peer has told before a stall still covers the first rows of a table. */
bool catch_up_may_lack_rows(const struct catch_up *c, const struct catch_up_news *news)
{
    return news->is_down || (news->hearing == SOURCE_LISTENS && is_in_doubt(c, news));
}

void catch_up_advance(struct catch_up *c, const struct catch_up_news *news)
{
    check(c->marked_ms <= news->clock_ms && news->elapsed_ms >= 0);
    int64_t now_ms = news->clock_ms;
    enum source_progress progress = news->expects_rows ? SOURCE_COPIES : news->progress;
    bool is_sure = !news->is_down && !is_in_doubt(c, news);
    bool has_reached = is_sure && progress >= SOURCE_PAST_MARK;
    bool has_loaded = !catch_up_may_lack_rows(c, news) && progress >= SOURCE_PAST_MARK;
    bool was_current = c->lag.after_ms == 0 && gap_of(c, news) <= GAP_MS;

    int64_t before_ms = c->is_new ? 0 : max_i64(0, now_ms - c->clock_ms) + c->lag.after_ms;
    int64_t after_ms = before_ms;
    if (has_reached && progress == SOURCE_AT_END) {
        after_ms = 0;
    } else if (has_reached && now_ms - c->marked_ms < before_ms) {
        after_ms = now_ms - c->marked_ms;
    }
    c->lag = (struct lag){
        .before_ms = !news->has_input || (was_current && after_ms == 0) ? after_ms : before_ms,
        .after_ms = after_ms,
        .has_backlog =
            !news->is_down && progress != SOURCE_UNSEEN && (after_ms > 0 || !has_reached),
        .is_loading = progress == SOURCE_COPIES || (c->lag.is_loading && !has_loaded),
        .was_loading = c->lag.is_loading && !c->is_new,
        .is_empty = c->lag.is_empty && !news->has_records,
    };
    bool has_missed = !news->is_down && (c->has_missed || gap_of(c, news) > GAP_MS);
    c->lag.missed_ms = has_missed && !news->has_own_clock ? c->lag.before_ms : 0;
    c->has_missed = has_missed && !has_reached;
    c->is_copying = progress == SOURCE_COPIES || (c->is_copying && !has_reached);
    c->waited_ms = has_reached ? 0 : c->waited_ms + news->elapsed_ms;
    c->marked_ms = has_reached || !is_sure || news->expects_rows ? 0 : c->marked_ms;
    c->is_resuming = c->is_resuming && !news->is_down && progress < SOURCE_PAST_MARK;
    c->has_stalled = has_stalled(c, news);
    c->doubt_ms = doubt_of(c, news);
    c->clock_ms = now_ms;
    c->is_new = c->is_starting = false;
}

void catch_up_add(const struct catch_up *c, int64_t max_outage_ms, struct lag *sum)
{
    sum->was_loading = sum->was_loading || c->lag.was_loading;
    if (c->waited_ms > max_outage_ms) {
        return;
    }
    sum->before_ms = max_i64(sum->before_ms, c->lag.before_ms);
    sum->missed_ms = max_i64(sum->missed_ms, c->lag.missed_ms);
    sum->after_ms = max_i64(sum->after_ms, c->lag.after_ms);
    sum->has_backlog = sum->has_backlog || c->lag.has_backlog;
    sum->is_loading = sum->is_loading || c->lag.is_loading;
}

void catch_up_encode(const struct catch_up *c, char bytes[CATCH_UP_BYTES])
{
    bytes_put_u16(bytes, c->source);
    bytes_put_u64(bytes + 2, (uint64_t)c->lag.before_ms);
    bytes_put_u64(bytes + 10, (uint64_t)c->lag.after_ms);
    bytes_put_u64(bytes + 18, (uint64_t)c->waited_ms);
    bytes[26] =
        (char)((c->lag.has_backlog ? HAS_BACKLOG : 0) | (c->lag.is_loading ? IS_LOADING : 0) |
               (c->lag.was_loading ? WAS_LOADING : 0) | (c->is_copying ? IS_COPYING : 0) |
               (c->lag.missed_ms > 0 ? HAS_MISSED : 0) | (c->lag.is_empty ? IS_EMPTY : 0));
}

bool catch_up_find(struct catch_up *c, struct slice list)
{
    if (list.size % CATCH_UP_BYTES != 0) {
        return false;
    }
    for (size_t at = 0; at < list.size; at += CATCH_UP_BYTES) {
        const char *bytes = list.data + at;
        if (bytes_get_u16(bytes) == c->source) {
            c->lag = (struct lag){
                .before_ms = (int64_t)bytes_get_u64(bytes + 2),
                .after_ms = (int64_t)bytes_get_u64(bytes + 10),
                .has_backlog = (bytes[26] & HAS_BACKLOG) != 0,
                .is_loading = (bytes[26] & IS_LOADING) != 0,
                .was_loading = (bytes[26] & WAS_LOADING) != 0,
                .is_empty = (bytes[26] & IS_EMPTY) != 0,
            };
            c->lag.missed_ms = (bytes[26] & HAS_MISSED) != 0 ? c->lag.before_ms : 0;
            c->waited_ms = (int64_t)bytes_get_u64(bytes + 18);
            c->is_copying = (bytes[26] & IS_COPYING) != 0;
        }
    }
    return c->lag.after_ms >= 0 && c->lag.before_ms >= c->lag.after_ms && c->waited_ms >= 0;
}
