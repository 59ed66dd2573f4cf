#include "pipeline/flow/jump.h"

#define LEAD_MIN 3
#define GROUP    8 /* far times are grouped and the least is believed: the others may be strays */

static enum jump_verdict believe(struct jump *j, int64_t time_ms)
{
    j->reached_ms = time_ms > j->reached_ms ? time_ms : j->reached_ms;
    if (j->believed < 2 * JUMP_LEAD_MAX) {
        j->believed++;
    }
    j->is_sure = j->is_sure || j->believed >= JUMP_FIRST;
    if (j->lead > 0) {
        j->lead--;
    }
    j->far_count = j->lead == 0 ? 0 : j->far_count;
    return JUMP_NEAR;
}

/* Counts a far time. @return whether the far times now lead by enough to be believed */
static bool vote(struct jump *j, int64_t time_ms)
{
    bool begins_group = j->far_count % GROUP == 0;
    j->least_ms = begins_group || time_ms < j->least_ms ? time_ms : j->least_ms;
    j->far_count++;
    j->lead++;
    j->is_sure = true;
    bool has_group = j->far_count < GROUP || j->far_count % GROUP == 0;
    return has_group && j->lead >= LEAD_MIN && j->lead >= j->believed / 2;
}

void jump_confirm(struct jump *j)
{
    j->believed = j->believed < 2 * LEAD_MIN ? j->believed : 2 * LEAD_MIN;
}

enum jump_verdict jump_judge(struct jump *j, int64_t max_jump_ms, int64_t time_ms)
{
    bool is_among_first = j->own < JUMP_FIRST;
    if (is_among_first) {
        j->own++;
    }
    if (j->reached_ms == WATERMARK_NONE) {
        return believe(j, time_ms);
    }
    if (is_among_first && time_ms < j->reached_ms - max_jump_ms) {
        *j = (struct jump){.reached_ms = time_ms, .believed = 1, .own = j->own, .is_sure = true};
        return JUMP_ANEW;
    }
    if (time_ms > j->reached_ms + max_jump_ms && vote(j, time_ms)) {
        j->reached_ms = j->least_ms > j->reached_ms ? j->least_ms : j->reached_ms;
        j->lead = j->far_count = 0;
    }
    return time_ms > j->reached_ms + max_jump_ms ? JUMP_FAR : believe(j, time_ms);
}

static bool is_in_month_from(uint64_t time_ms, uint64_t start_ms)
{
    return time_ms >= start_ms && time_ms - start_ms < (uint64_t)31 * 86400000;
}

/* A step beyond 2100 is no clock that was set. It may be the end of the input. */
enum jump_leap jump_judge_leap(uint64_t from_ms, uint64_t to_ms)
{
    const uint64_t year_ms = 31557600000;
    if (to_ms <= from_ms + 10 * year_ms || to_ms > 130 * year_ms) {
        return LEAP_USUAL;
    }
    bool is_suspect =
        is_in_month_from(from_ms, 315532800000) || is_in_month_from(from_ms, 946684800000);
    return from_ms < year_ms ? LEAP_FROM_1970 : is_suspect ? LEAP_SUSPECT : LEAP_USUAL;
}
