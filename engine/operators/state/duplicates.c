#include "operators/state/duplicates.h"

#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack_short.h"
#include "pipeline/script/record_location.h"

#define MISSED(fate)                                                                               \
    "it " fate ", but it came while the job was down, and the clock cannot tell whether that was " \
    "in the time of `within`. event_time() before this step can tell"

void duplicates_init(struct duplicates *d, struct stage_chunk *c, const struct call_rules *rules)
{
    *d = (struct duplicates){
        .c = c,
        .rules = rules,
        .within_ms = settings_count_or_zero(&c->stage->settings, "within_ms"),
        .missed_ms = rules->has_event_time ? 0 : c->task->lag.missed_ms,
        .drops_missed = settings_flag(&c->stage->settings, "drops_missed"),
    };
}

static void forget_before(const struct duplicates *d, struct call_key *k, uint64_t time_ms)
{
    if (d->rules->has_timers && k->times.deadline_ms != 0 && k->times.deadline_ms < time_ms) {
        k->state = (struct mill_cell){.kind = MILL_EMPTY};
        k->times.deadline_ms = 0;
        k->has_new_state = true;
    }
}

static bool is_duplicate(const struct duplicates *d, const struct call_key *k, double shown_ms)
{
    if (k->state.kind != MILL_NUMBER || !d->rules->has_timers) {
        return k->state.kind != MILL_EMPTY;
    }
    double until_ms = k->state.num + (double)d->within_ms;
    /* A record that has waited may have come just when the job stopped reading. */
    double stopped_ms = shown_ms - (double)d->missed_ms;
    if (shown_ms <= until_ms || stopped_ms < k->state.num || stopped_ms > until_ms) {
        return shown_ms <= until_ms;
    }
    record_location_count_untimely(d->c->h, d->c->task->stage, k->key, 1,
                                   d->drops_missed ? MISSED("was dropped") : MISSED("went on"));
    return d->drops_missed;
}

static int give(struct duplicates *d, struct call_key *k, const struct call_record *r,
                double shown_ms, struct error *e)
{
    bool expires = d->rules->has_timers;
    k->state = expires ? cell_number(shown_ms) : cell_bytes(MILL_PACKED, MSGPACK_TRUE_VALUE);
    k->times = (struct key_times){.deadline_ms = expires ? r->time_ms + d->within_ms + 1 : 0,
                                  .kind = DEADLINE_OF_TIMER};
    k->has_new_state = true;
    int rc = stage_chunk_is_full(d->c) ? stage_chunk_flush(d->c, e) : 0;
    if (rc == 0) {
        struct mill_cell value = call_record_cell(r);
        struct mill_group *g = stage_chunk_add_value(d->c, k->key, &value, false);
        stage_chunk_carry(d->c, &r->from);
        g->start_ms = shown_ms;
        g->end_ms = shown_ms + 1;
    }
    return rc;
}

int duplicates_run(struct duplicates *d, struct call_key *k, const struct call_record *records,
                   struct error *e)
{
    const struct call_rules *rules = d->rules;
    struct mill_counter *counts = &d->c->h->counts.heads[d->c->task->stage];
    int rc = 0;
    if (k->state.kind != MILL_NUMBER && k->state.kind != MILL_EMPTY) {
        k->state = cell_bytes(MILL_PACKED, MSGPACK_TRUE_VALUE);
    }
    for (uint32_t i = 0; i < k->count && rc == 0; i++) {
        const struct call_record *r = &records[k->first + i];
        double shown_ms = (double)((int64_t)r->time_ms + rules->offset_ms);
        if (rules->is_by_time) {
            forget_before(d, k, r->time_ms);
            d->reached_ms = r->time_ms >= d->reached_ms ? r->time_ms + 1 : d->reached_ms;
        }
        if (is_duplicate(d, k, shown_ms)) {
            counts->out++;
            counts->filtered++;
        } else {
            rc = give(d, k, r, shown_ms, e);
        }
    }
    if (k->is_complete) {
        forget_before(d, k, rules->due_ms);
    }
    k->earliest_ms = rules->has_timers ? k->times.deadline_ms : 0;
    return rc;
}
