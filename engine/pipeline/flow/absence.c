#include "pipeline/flow/absence.h"

#include "base/check.h"
#include "base/min_max.h"
#include "pipeline/flow/catch_up.h"

#define OVER_MS     60000   /* after so long, and `idle`, a source begins a new outage */
#define KEPT_MS_MIN 3600000 /* an outage is remembered for so long after its end */

_Static_assert(LIMIT_SOURCES_MAX <= 64, "absences_of has a bit for each source");

const struct absence *absences_find(const struct absences *a, uint16_t source)
{
    for (uint32_t i = 0; i < a->count; i++) {
        if (a->items[i].source == source) {
            return &a->items[i];
        }
    }
    return NULL;
}

/* Outages with little time and no input between them are one, with that time. So a source that
 * comes and goes holds nothing for longer than max_outage. */
static void advance(struct absence *a, const struct absence_news *news, struct absence_times times)
{
    a->presence = news->presence;
    if (news->presence == PRESENCE_NONE) {
        int64_t ms = times.elapsed_ms > 0 || a->absent_ms > 0 ? times.elapsed_ms : 1;
        a->lost_ms += ms - (a->absent_ms > 0 ? 0 : min_i64(a->lost_ms, a->back_ms));
        a->absent_ms += ms + (a->absent_ms > 0 ? a->back_ms : 0);
        a->back_ms = 0;
        a->ended_ms = times.clock_ms;
        return;
    }
    a->back_ms += news->presence == PRESENCE_SURE ? times.elapsed_ms : 0;
    if (news->has_input || (a->back_ms >= OVER_MS && a->back_ms > times.kept_ms)) {
        a->absent_ms = 0;
    }
}

void absences_advance(const struct absences *now, const struct absence_news *news, uint32_t count,
                      struct absence_times times, struct absences *next)
{
    check(count <= LIMIT_SOURCES_MAX && times.elapsed_ms >= 0 && now != next);
    next->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct absence *before = absences_find(now, news[i].source);
        struct absence a = before != NULL ? *before : (struct absence){.source = news[i].source};
        advance(&a, &news[i], times);
        bool is_recent = a.lost_ms > 0 && (a.back_ms < KEPT_MS_MIN || a.back_ms <= times.kept_ms);
        if (is_recent || a.presence != PRESENCE_SURE) {
            next->items[next->count++] = a;
        }
    }
}

/* An attempt to connect does not end an outage that is too long already. */
static bool is_passed(const struct absence *a, int64_t max_outage_ms)
{
    return a->presence != PRESENCE_SURE && a->back_ms == 0 && a->absent_ms > max_outage_ms;
}

enum absence_effect absence_effect(const struct absence *a, int64_t max_outage_ms, int64_t wait_ms)
{
    if (a == NULL) {
        return ABSENCE_NO_EFFECT;
    }
    if (is_passed(a, max_outage_ms)) {
        return ABSENCE_PASSED;
    }
    if (a->presence == PRESENCE_NONE) {
        return ABSENCE_HOLDS;
    }
    bool has_returned = a->lost_ms > 0 && a->back_ms < wait_ms && a->absent_ms <= max_outage_ms;
    return a->presence == PRESENCE_UNSURE || has_returned ? ABSENCE_WAITS : ABSENCE_NO_EFFECT;
}

struct absence_pause absences_pause(struct absences_of sources, int64_t max_outage_ms)
{
    struct absence_pause p = {0};
    for (uint32_t i = 0; i < LIMIT_SOURCES_MAX && sources.chosen >> i != 0; i++) {
        const struct absence *a = &sources.all->items[i];
        if ((sources.chosen >> i & 1) == 0) {
            continue;
        }
        p.is_unsure =
            p.is_unsure || (a->presence == PRESENCE_UNSURE && !is_passed(a, max_outage_ms));
        int64_t over_ms = a->absent_ms - min_i64(a->absent_ms, max_outage_ms);
        int64_t until_ms = a->ended_ms - over_ms + CATCH_UP_DOUBT_MS;
        if (a->lost_ms > 0 && until_ms > 0) {
            uint64_t length_ms = (uint64_t)min_i64(a->lost_ms, max_outage_ms) + CATCH_UP_DOUBT_MS;
            p.until_ms = (uint64_t)until_ms > p.until_ms ? (uint64_t)until_ms : p.until_ms;
            p.length_ms = length_ms > p.length_ms ? length_ms : p.length_ms;
        }
    }
    return p;
}

void absences_encode(const struct absences *a, struct buffer *into)
{
    for (const struct absence *one = a->items; one < a->items + a->count; one++) {
        const int64_t times[] = {one->absent_ms, one->lost_ms, one->back_ms, one->ended_ms};
        int rc = bytes_add_u16(into, one->source);
        for (size_t i = 0; i < sizeof times / sizeof *times && rc == 0; i++) {
            rc = bytes_add_u64(into, (uint64_t)times[i]);
        }
        check(rc == 0);
    }
}

int absences_decode(struct absences *a, struct slice bytes, struct error *e)
{
    struct reader in = reader_of(bytes);
    for (a->count = 0; reader_left(&in) > 0 && !in.failed && a->count < LIMIT_SOURCES_MAX;) {
        struct absence *one = &a->items[a->count++];
        *one = (struct absence){.source = reader_u16(&in)};
        one->absent_ms = (int64_t)reader_u64(&in);
        one->lost_ms = (int64_t)reader_u64(&in);
        one->back_ms = (int64_t)reader_u64(&in);
        one->ended_ms = (int64_t)reader_u64(&in);
        in.failed = in.failed || one->absent_ms < 0 || one->lost_ms < 0 || one->back_ms < 0;
    }
    return in.failed || reader_left(&in) > 0
               ? error_set(e, MILL_ECORRUPT, "the record of the sources' outages is damaged")
               : 0;
}
