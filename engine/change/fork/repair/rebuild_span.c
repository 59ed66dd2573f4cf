#include "change/fork/repair/rebuild_span.h"

#include <inttypes.h>

#include "base/min_max.h"
#include "change/fork/reach.h"
#include "job/epoch/recording.h"
#include "job/past/journal.h"

/* The first batch that a need wants; all zero: none so far. */
struct start {
    struct span_batch batch;
    struct span_batch believed; /* the same by the times that the watermark believes */
};

/* A batch without times may have had any: an earlier version has recorded it. */
static bool has_time(const struct rebuild_scope *s, const struct rebuild_need *n,
                     const struct past_batch *b, bool is_believed)
{
    bool has = false;
    for (uint32_t i = 0; i < s->event_count && !has; i++) {
        struct recorded_times t;
        has =
            (n->events >> i & 1) != 0 && (!recording_find_times(b, s->events[i].number, &t) ||
                                          (is_believed ? t.believed_ms : t.largest_ms) >= n->from);
    }
    return has;
}

/*
 * A need of the clock is a batch time. Keys expire by the steady clock, though, and after a backlog
 * a span of batch time has fewer batches than that span of the clock.
 */
static int64_t reached_ms(const struct past_batch *b, const struct past_batch *newest)
{
    bool leads = past_batch_shown_ms(newest) < newest->time_ms;
    return leads ? max_i64(b->time_ms, newest->time_ms - (newest->clock_ms - b->clock_ms))
                 : b->time_ms;
}

static void look_at(const struct rebuild_scope *s, const struct past_batch *b,
                    const struct past_batch *newest, struct start *starts)
{
    struct span_batch at = span_batch_of(b);
    for (uint32_t i = 0; i < s->need_count; i++) {
        const struct rebuild_need *n = &s->needs[i];
        bool is_timed = n->kind == NEED_EVENT_TIME;
        int64_t value = n->kind == NEED_BATCH ? (int64_t)b->number : reached_ms(b, newest);
        if (starts[i].batch.index == 0 &&
            (is_timed ? has_time(s, n, b, false) : value >= n->from)) {
            starts[i].batch = at;
        }
        if (starts[i].believed.index == 0 && is_timed && has_time(s, n, b, true)) {
            starts[i].believed = at;
        }
    }
}

/* @param last  out: the newest batch that is no note */
static int find_starts(const struct span *all, const struct rebuild_scope *s, struct start *starts,
                       struct span_batch *last, struct error *e)
{
    OWNED_JOURNAL journal;
    const struct past_batch *b = NULL;
    OWNED_PAST_BATCH newest;
    past_batch_init(&newest);
    int rc = journal_last(all->folder, &newest, e);
    journal_reader_open(&journal, all->folder, all->first.index);
    while (rc >= 0 && journal.next <= all->linked && (rc = journal_next(&journal, &b, e)) == 1) {
        if (!b->is_note) {
            look_at(s, b, &newest, starts);
            *last = span_batch_of(b);
        }
    }
    return rc < 0 ? rc : 0;
}

/* One time that is far ahead must not make all of the past too short. */
static struct span_batch start_of(const struct span *all, const struct rebuild_need *n,
                                  const struct start *start, bool *is_short)
{
    bool is_oldest = start->batch.index == all->first.index && !all->is_from_start;
    struct span_batch at = is_oldest && n->kind == NEED_EVENT_TIME ? start->believed : start->batch;
    *is_short = is_oldest && at.index == all->first.index &&
                (n->kind != NEED_BATCH || (int64_t)at.number > n->from);
    return at;
}

/* An earlier start may be one before which a kept state was born, so this goes on until it rests.
 */
static struct span_batch choose(const struct span *all, struct rebuild_scope *s,
                                const struct start *starts, struct span_batch first)
{
    for (uint64_t before = 0; before != first.index;) {
        before = first.index;
        for (uint32_t i = 0; i < s->need_count; i++) {
            struct rebuild_need *n = &s->needs[i];
            if (n->born == 0 || n->born >= first.number) {
                struct span_batch at = start_of(all, n, &starts[i], &n->is_short);
                first = at.index > 0 && at.index < first.index ? at : first;
            }
        }
    }
    return first;
}

/* Input that is read again has no times of batches. */
static int check_clock(const struct span *all, struct rebuild_plan *plan, struct error *e)
{
    char wanted[REACH_TIME_BYTES];
    char kept[REACH_TIME_BYTES];
    for (uint32_t i = 0; i < plan->scope.need_count; i++) {
        struct rebuild_need *n = &plan->scope.needs[i];
        if (n->kind != NEED_CLOCK || !n->is_short) {
            continue;
        }
        if (n->strength == NEED_REQUIRED) {
            return error_set(e, MILL_EREFUSED,
                             "\"%s\" needs the batches from %s on, but the past begins with batch "
                             "%" PRIu64 " (%s). The options keep and keep_max say how much is kept",
                             rebuild_plan_name(plan, n->state), reach_time(n->from, wanted),
                             all->first.number, reach_time(all->first.time_ms, kept));
        }
        n->strength = NEED_KEPT_PAST;
    }
    return 0;
}

static void note_since(struct rebuild_plan *plan)
{
    for (uint32_t k = 0; k < plan->members.count; k++) {
        struct identity *i = &plan->members.items[k];
        for (uint32_t n = 0; n < plan->scope.state_count; n++) {
            const struct rebuild_state *state = &plan->scope.states[n];
            i->history.since =
                state->is_built && state->number == i->number ? state->since : i->history.since;
        }
    }
}

int rebuild_span_open(struct span *s, const char *data, struct rebuild_plan *plan, struct error *e)
{
    struct start starts[2 * LIMIT_STAGES_MAX] = {0};
    struct span_batch first = {0};
    int rc = span_open(s, data, (struct since){.kind = SINCE_ALL}, e);
    rc = rc == 0 ? find_starts(s, &plan->scope, starts, &first, e) : rc;
    if (rc != 0) {
        return rc;
    }
    first = choose(s, &plan->scope, starts, first);
    rc = check_clock(s, plan, e);
    if (rc == 0 && first.number != s->first.number) {
        span_close(s);
        rc = span_open(s, data, (struct since){SINCE_BATCH, (int64_t)first.number}, e);
    }
    plan->scope.is_whole = s->is_from_start;
    note_since(plan);
    return rc;
}
