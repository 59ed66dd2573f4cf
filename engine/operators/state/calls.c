#include "operators/state/calls.h"

#include <math.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/min_max.h"
#include "pipeline/data/time/timestamp.h"
#include "pipeline/flow/jump.h"

#define TIMER_MS_MAX 0x1p52 /* exact as a double; the year 144000 */
#define YEAR_MS      31536e6

void calls_init(struct calls *c, struct stage_chunk *chunk, const struct call_rules *rules,
                struct call_machine *machine)
{
    *c = (struct calls){
        .chunk = chunk,
        .shared = &chunk->h->input.call,
        .rules = *rules,
        .machine = machine,
        .before = memory_alloc(STAGE_CHUNK_GROUPS_MAX * sizeof *c->before),
    };
    *c->shared = (struct mill_call){
        .calls = c, .listed = memory_alloc(STAGE_CHUNK_GROUPS_MAX * sizeof *c->shared->listed)};
    chunk->carries = true; /* its groups are added while the chunk runs */
    timers_init(&c->timers);
    buffer_init(&c->named, TIMERS_NAMED_BYTES_MAX);
}

void calls_deinit(struct calls *c)
{
    memory_free(c->shared->listed);
    c->shared->listed_end = 0;
    c->shared->calls = NULL;
    timers_deinit(&c->timers);
    buffer_deinit(&c->named);
    memory_free(c->before);
}

void calls_take(struct calls *c, struct call_key *keys, uint32_t key_count,
                const struct call_record *records)
{
    c->keys = keys;
    c->key_count = key_count;
    c->records = records;
    c->key = 0;
    c->cursor.record = 0;
}

/*
 * Convert a time for the script. Clock times are kept on the steady clock, but scripts see the
 * machine's clock.
 */
static double shown(const struct calls *c, uint64_t time_ms)
{
    return (double)((int64_t)time_ms + c->rules.offset_ms);
}

static void set_timer(struct calls *c, uint32_t number, uint64_t time_ms)
{
    timers_set(&c->timers, number, (struct timer_setting){.time_ms = time_ms});
}

/* Set the key's timer to the machine's deadline. The time 0 would cancel the timer, so a deadline
 * of 0 has a timer at 1, and records are compared with the deadline itself. */
static void follow_machine(struct calls *c)
{
    uint64_t deadline_ms = c->machine->deadline_ms;
    uint64_t timer_ms = deadline_ms == CALL_NO_DEADLINE ? 0 : max_u64(1, deadline_ms);
    if (timer_ms != timers_get(&c->timers, TIMER_UNNAMED).time_ms) {
        set_timer(c, TIMER_UNNAMED, timer_ms);
    }
}

/* --- a key --- */

/*
 * Returns the key's timeout. The timeout starts again if a reload has changed the kind of time that
 * it uses, or has replaced a timer by a timeout.
 */
static uint64_t stored_timeout(const struct call_rules *r, const struct key_times *stored)
{
    bool is_timer =
        stored->kind == DEADLINE_UNKNOWN ? r->has_timers : stored->kind == DEADLINE_OF_TIMER;
    uint64_t own = r->is_by_time ? stored->timeout_ms : is_timer ? 0 : stored->deadline_ms;
    bool has_other = stored->timeout_ms != 0 || stored->deadline_ms != 0;
    bool stays_timer = is_timer && r->has_timers;
    return own == 0 && has_other && !stays_timer ? r->now_ms + r->timeout_ms : own;
}

/*
 * Returns the key's unnamed timer. If a reload replaced a timeout by timers, the timeout by the
 * clock becomes that timer, provided that the timers go by the clock too.
 */
static uint64_t stored_timer(const struct call_rules *r, const struct key_times *stored)
{
    return stored->kind == DEADLINE_OF_TIMEOUT && r->has_event_time ? 0 : stored->deadline_ms;
}

/* Whether the time of a key's latest record must be stored, in the order of arrival. */
static bool keeps_latest(const struct call_rules *r)
{
    return r->checks_order || (r->has_event_time && r->timeout_ms > 0 && !r->is_by_time);
}

static void open_key(struct calls *c, const struct call_key *k)
{
    timers_cancel_all(&c->timers);
    timers_forget(&c->timers);
    if (c->rules.has_timers) {
        struct timer_setting unnamed = {.time_ms = stored_timer(&c->rules, &k->times),
                                        .lead_ms = k->times.lead_ms};
        timers_set(&c->timers, TIMER_UNNAMED, unnamed);
        c->is_damaged = !timers_read_named(&c->timers, k->times.named) || c->is_damaged;
    }
    if (c->rules.timeout_ms > 0) {
        set_timer(c, TIMER_TIMEOUT, stored_timeout(&c->rules, &k->times));
    }
    c->cursor = (struct call_cursor){
        .ordinal = c->chunk->task->is_second_pass ? (uint32_t)1 << 31 : 0,
        .time_ms = keeps_latest(&c->rules) ? k->times.latest_ms : 0,
        .out_of_order = c->cursor.out_of_order,
        .has_state = k->state.kind != MILL_EMPTY,
    };
    c->is_named = !c->rules.has_timers && k->times.named.size > 0;
    c->is_open = true;
    if (c->machine != NULL) {
        c->is_damaged = !c->machine->ops->open(c->machine, &k->state) || c->is_damaged;
        follow_machine(c); /* a reload may have changed the deadline */
    }
}

static void find_bounds(const struct timers *t, struct call_key *k)
{
    for (uint32_t i = 0; i < t->count; i++) {
        uint64_t time_ms = timers_get(t, t->heap[i]).time_ms;
        k->earliest_ms = i == 0 || time_ms < k->earliest_ms ? time_ms : k->earliest_ms;
        k->latest_ms = time_ms <= TIMESTAMP_MS_MAX ? max_u64(time_ms, k->latest_ms) : k->latest_ms;
    }
}

static void close_key(struct calls *c, struct call_key *k)
{
    const struct call_rules *r = &c->rules;
    uint64_t timeout_ms = timers_get(&c->timers, TIMER_TIMEOUT).time_ms;
    bool is_by_clock = r->timeout_ms > 0 && !r->is_by_time;
    struct key_times left = {
        .deadline_ms = is_by_clock ? timeout_ms : timers_get(&c->timers, TIMER_UNNAMED).time_ms,
        .lead_ms = timers_get(&c->timers, TIMER_UNNAMED).lead_ms,
        .timeout_ms = is_by_clock ? 0 : timeout_ms,
        .kind = is_by_clock ? DEADLINE_OF_TIMEOUT : DEADLINE_OF_TIMER,
        .latest_ms = keeps_latest(r) ? c->cursor.time_ms : 0,
    };
    buffer_clear(&c->named);
    timers_add_named(&c->timers, &c->named);
    if (c->named.size > 0) {
        left.named = arena_slice(&c->chunk->h->arena, buffer_slice(&c->named));
    }
    k->has_new_timers = c->is_named || left.deadline_ms != k->times.deadline_ms ||
                        left.lead_ms != k->times.lead_ms || left.timeout_ms != k->times.timeout_ms;
    k->has_later_record = left.latest_ms > k->times.latest_ms;
    k->times = left;
    find_bounds(&c->timers, k);
    if (c->machine != NULL) {
        c->machine->ops->close(c->machine, k);
    }
    c->is_open = false;
}

/* --- the next call --- */

static const struct call_record *next_record(const struct calls *c, const struct call_key *k)
{
    return c->cursor.record < k->count ? &c->records[k->first + c->cursor.record] : NULL;
}

/* The timer that comes before the key's next record, or TIMER_NONE. */
static inline uint32_t next_timer(const struct calls *c, const struct call_key *k)
{
    if (c->timers.count == 0 && c->machine == NULL) {
        return TIMER_NONE;
    }
    const struct call_record *record = next_record(c, k);
    if (record != NULL && c->machine != NULL) {
        return c->machine->deadline_ms < record->time_ms ? TIMER_UNNAMED : TIMER_NONE;
    }
    if (record != NULL) {
        return c->rules.is_by_time ? timers_due(&c->timers, record->time_ms) : TIMER_NONE;
    }
    /* At the end of the input, records may be later than the watermark. */
    uint64_t reached_ms = c->rules.is_by_time ? c->cursor.time_ms : 0;
    return k->is_complete ? timers_due(&c->timers, max_u64(c->rules.due_ms, reached_ms))
                          : TIMER_NONE;
}

static inline uint64_t timeout_after(const struct call_rules *r, const struct call_record *record)
{
    return (r->is_by_time ? record->time_ms : r->now_ms) + r->timeout_ms;
}

static inline void pass_record(struct calls *c, const struct call_record *record)
{
    struct call_cursor *at = &c->cursor;
    at->out_of_order += c->rules.checks_order && record->time_ms < at->time_ms;
    at->time_ms = max_u64(at->time_ms, record->time_ms);
    at->record++;
}

static void begin_record(struct calls *c, const struct call_record *record)
{
    pass_record(c, record);
    c->cursor.timer_ms = 0;
    c->cursor.timer_calls = 0;
    c->shared->kind = MILL_CALL_RECORD;
    c->shared->time_ms = shown(c, record->time_ms);
    if (c->rules.timeout_ms > 0) {
        set_timer(c, TIMER_TIMEOUT, timeout_after(&c->rules, record));
    }
}

static uint64_t time_of_timer(const struct calls *c)
{
    if (c->rules.is_by_time) {
        /*
         * Time never goes back. The end of an earlier --once may have left timers behind. A
         * deadline of 0 has a timer at 1, so the watermark may be at 1 already.
         */
        return max_u64(max_u64(c->cursor.time_ms, c->rules.earliest_ms),
                       max_u64(1, c->setting.time_ms));
    }
    if (c->timer != TIMER_TIMEOUT) {
        return c->setting.time_ms;
    }
    return c->rules.has_event_time ? max_u64(c->rules.earliest_ms, c->cursor.time_ms)
                                   : c->rules.now_ms;
}

/* How far the time of the running timer's call is ahead of the time at which the timer was due. */
static uint64_t lead_of_call(const struct calls *c)
{
    return c->rules.has_one_clock || c->rules.has_event_time ? 0 : c->setting.lead_ms;
}

static void begin_timer(struct calls *c, uint32_t number)
{
    struct call_cursor *at = &c->cursor;
    struct slice name = {NULL, 0};
    if (number >= TIMER_FIRST_NAMED) {
        name = timers_name(&c->timers, number);
        c->is_named = true;
    }
    c->timer = number;
    c->setting = timers_get(&c->timers, number);
    if (c->machine != NULL) {
        c->setting.time_ms = c->machine->deadline_ms;
    }
    set_timer(c, number, 0);
    uint64_t time_ms = time_of_timer(c);
    at->time_ms = c->rules.is_by_time ? time_ms : at->time_ms;
    at->timer_ms = max_u64(at->timer_ms, c->setting.time_ms);
    at->timer_calls++;
    c->shared->kind = number == TIMER_TIMEOUT ? MILL_CALL_TIMEOUT : MILL_CALL_TIMER;
    c->shared->time_ms = shown(c, time_ms + lead_of_call(c));
    c->shared->woke_ms = shown(c, c->setting.time_ms + c->setting.lead_ms);
    c->shared->key = name.data;
    c->shared->key_len = (uint32_t)name.size;
}

static inline void show_timers(struct calls *c, const struct call_key *k)
{
    bool has_timeout = timers_get(&c->timers, TIMER_TIMEOUT).time_ms != 0;
    c->shared->timer_count = c->timers.count - has_timeout;
    c->shared->has_next = next_record(c, k) != NULL || next_timer(c, k) != TIMER_NONE;
}

/* A timer's rows come after the records of its time. But a record may set a timer that is due at
 * once, and the key's next record must not overtake that timer's rows. */
static struct carried carried_by_timer(const struct calls *c, const struct call_key *k)
{
    const struct call_record *next = next_record(c, k);
    if (next != NULL && next->time_ms == c->cursor.time_ms) {
        return next->from;
    }
    uint64_t time_ms = c->rules.is_by_time ? c->cursor.time_ms : (uint64_t)TIMER_MS_MAX;
    return (struct carried){.order = stage_chunk_order_at(c->chunk, time_ms)};
}

static inline void add_group(struct calls *c, struct call_key *k, const struct call_record *record)
{
    struct host_chunk *chunk = &c->chunk->h->chunk;
    uint32_t i = c->chunk->group_count++;
    bool is_first = k->group_count == 0 || k->group == i;
    k->group = is_first ? i : k->group;
    k->group_count = i + 1 - k->group;
    chunk->groups[i] = (struct mill_group){
        .key = k->key.data,
        .key_len = (uint32_t)k->key.size,
        .first = i,
        .count = record != NULL,
        .head = k->group,
        .ordinal = c->cursor.ordinal++,
    };
    if (is_first) {
        chunk->groups[i].state = k->state;
        chunk->groups[i].changed = k->old_version > 0 ? GROUP_OLD : 0;
    }
    chunk->cells[i] =
        record != NULL ? call_record_cell(record) : (struct mill_cell){.kind = MILL_EMPTY};
    chunk->carried[i] = record != NULL ? record->from : carried_by_timer(c, k);
}

/* @return false: the key has no further call among these records */
static bool begin_call(struct calls *c, struct call_key *k)
{
    uint32_t timer = next_timer(c, k);
    const struct call_record *record = timer == TIMER_NONE ? next_record(c, k) : NULL;
    if (timer != TIMER_NONE) {
        begin_timer(c, timer);
    } else if (record != NULL) {
        begin_record(c, record);
    } else if (k->old_version > 0 && c->cursor.ordinal == 0) {
        c->shared->kind = MILL_CALL_MIGRATION;
    } else {
        return false;
    }
    add_group(c, k, record);
    if (c->machine != NULL) {
        c->machine->ops->begin(c->machine, record);
    }
    show_timers(c, k);
    c->shared->outcome = MILL_CALL_FAILED;
    c->mark = timers_mark(&c->timers);
    c->is_running = true;
    c->is_stopped = false;
    return true;
}

/* In the order of arrival, a timer whose call failed is tried again in the next epoch, and a
 * timeout begins again. In the order of time that call would come out of order. */
static void undo_failed_call(struct calls *c)
{
    timers_undo(&c->timers, c->mark);
    if (c->rules.is_by_time || c->is_stopped) {
        return;
    }
    if (c->shared->kind == MILL_CALL_TIMER) {
        timers_set(&c->timers, c->timer,
                   (struct timer_setting){.time_ms = c->setting.time_ms,
                                          .lead_ms = c->setting.lead_ms,
                                          .waits = true});
    } else if (c->shared->kind == MILL_CALL_TIMEOUT) {
        set_timer(c, TIMER_TIMEOUT, c->rules.now_ms + c->rules.timeout_ms);
    }
}

static void end_call(struct calls *c)
{
    const struct mill_call *call = c->shared;
    if (!c->is_running) {
        return;
    }
    c->is_running = false;
    if (c->machine != NULL) {
        c->machine->ops->settle(c->machine);
        follow_machine(c);
        c->cursor.has_state = c->machine->has_state;
    } else if (call->outcome == MILL_CALL_FAILED) {
        undo_failed_call(c);
    } else {
        c->cursor.has_state = call->outcome == MILL_CALL_LEFT_STATE;
    }
    if (!c->cursor.has_state) {
        c->is_named = c->is_named || c->timers.count > 0;
        timers_cancel_all(&c->timers);
    }
    bool is_timed =
        c->rules.is_by_time ? call->kind != MILL_CALL_MIGRATION : call->kind == MILL_CALL_TIMER;
    if (is_timed && !(c->rules.only_frees && call->kind == MILL_CALL_TIMER)) {
        uint64_t time_ms = (uint64_t)((int64_t)call->time_ms - c->rules.offset_ms);
        time_ms -= call->kind == MILL_CALL_TIMER ? lead_of_call(c) : 0;
        c->reached_ms = max_u64(c->reached_ms, time_ms + c->rules.is_by_time);
    }
}

static void go_back(struct calls *c, uint32_t i)
{
    check(c->is_open && i >= c->keys[c->key].group);
    c->cursor = c->before[i];
    c->chunk->group_count = i;
    c->is_running = false;
    timers_undo(&c->timers, c->cursor.mark);
}

/* --- calls that are known ahead --- */

/* Whether the key's timeout may come before one of its records, or after the last. */
static bool may_time_out(const struct calls *c, const struct call_key *k)
{
    const struct call_rules *r = &c->rules;
    uint64_t timeout_ms = stored_timeout(r, &k->times);
    for (uint32_t i = k->first; i < k->first + k->count; i++) {
        if (r->is_by_time && timeout_ms != 0 && timeout_ms < c->records[i].time_ms) {
            return true;
        }
        timeout_ms = timeout_after(r, &c->records[i]);
    }
    return timeout_ms < r->due_ms;
}

static inline bool can_list(const struct calls *c, const struct call_key *k)
{
    return !c->rules.has_timers && c->machine == NULL && !c->is_open && k->is_complete &&
           k->count > 0 && k->count <= STAGE_CHUNK_GROUPS_MAX - c->chunk->group_count &&
           (c->rules.timeout_ms == 0 || !may_time_out(c, k));
}

/* The key's times are those for a state that is left. Without one, the stage ignores them. */
static void list_key(struct calls *c, struct call_key *k)
{
    const struct call_record *last = &c->records[k->first + k->count - 1];
    open_key(c, k);
    for (const struct call_record *record = &c->records[k->first]; record <= last; record++) {
        c->shared->listed[c->chunk->group_count] =
            (struct mill_listed_call){shown(c, record->time_ms), record < last};
        pass_record(c, record);
        add_group(c, k, record);
    }
    if (c->rules.timeout_ms > 0) {
        set_timer(c, TIMER_TIMEOUT, timeout_after(&c->rules, last));
    }
    if (c->rules.is_by_time) {
        c->reached_ms = max_u64(c->reached_ms, last->time_ms + 1);
    }
    close_key(c, k);
    c->shared->listed_end = c->chunk->group_count;
}

static void begin_listed(struct mill_call *shared, uint32_t i)
{
    shared->kind = MILL_CALL_RECORD;
    shared->time_ms = shared->listed[i].time_ms;
    shared->has_next = shared->listed[i].has_next;
}

/* --- the loop's requests --- */

bool mill_call_next(struct mill_call *shared, uint32_t i)
{
    struct calls *c = shared->calls;
    if (i < shared->listed_end) {
        begin_listed(shared, i);
        return true;
    }
    if (i < c->chunk->group_count) {
        go_back(c, i);
    }
    check(i == c->chunk->group_count && i < STAGE_CHUNK_GROUPS_MAX);
    end_call(c);
    for (; c->key < c->key_count; c->key++) {
        struct call_key *k = &c->keys[c->key];
        if (can_list(c, k)) {
            list_key(c, k);
            continue;
        }
        if (i < shared->listed_end) {
            break;
        }
        if (!c->is_open) {
            open_key(c, k);
        }
        c->cursor.mark = timers_mark(&c->timers);
        c->before[i] = c->cursor;
        if (begin_call(c, k)) {
            return true;
        }
        if (!k->is_complete) {
            return false;
        }
        close_key(c, k);
    }
    if (i < shared->listed_end) {
        begin_listed(shared, i);
    }
    return i < shared->listed_end;
}

static bool add_next(void *context, uint32_t i)
{
    return mill_call_next(context, i);
}

int calls_run_round(struct calls *c, struct error *e)
{
    if (c->key < c->key_count) {
        c->keys[c->key].group_count = 0;
    }
    timers_forget(&c->timers);
    c->shared->listed_end = 0;
    int rc = stage_chunk_run_growing(c->chunk, add_next, c->shared, e);
    end_call(c);
    if (rc == 0 && c->is_damaged) {
        return error_set(e, MILL_ECORRUPT, "the %s are damaged",
                         c->machine != NULL ? c->machine->ops->contents
                                            : "timers of a key of map_with_state");
    }
    return rc;
}

/* --- wake_at --- */

/* When a device sets its clock, event time leaps over years that have not passed. A timer that
 * sets itself again goes on after them. */
static void skip_unset_clock(struct calls *c, struct timer_setting *setting)
{
    const struct call_record *next = next_record(c, &c->keys[c->key]);
    uint64_t until_ms = next != NULL && c->rules.is_by_time ? next->time_ms : c->rules.due_ms;
    if (c->rules.has_event_time && jump_judge_leap(setting->time_ms, until_ms) == LEAP_FROM_1970) {
        setting->time_ms = until_ms;
        log_warn_once(
            "timers of an unset clock",
            "event time jumped by over ten years, as when a device sets its clock, so timers "
            "that set themselves again skip these years; filter out records whose clock "
            "is not set before event_time");
    }
}

/* Check the limits for a timer that is set in a timer's call, since such calls may never end. */
static enum mill_wake judge_repeat(struct calls *c, struct timer_setting *setting)
{
    if (c->shared->kind != MILL_CALL_TIMER || setting->time_ms == 0) {
        return MILL_WAKE_SET;
    }
    skip_unset_clock(c, setting);
    if (!c->rules.is_by_time && setting->time_ms >= c->rules.again_ms) {
        setting->waits = true;
        return MILL_WAKE_SET;
    }
    setting->stalls = setting->time_ms <= c->cursor.timer_ms ? c->setting.stalls + 1 : 0;
    if (setting->stalls < LIMIT_TIMER_STALLS && c->cursor.timer_calls < LIMIT_TIMER_CALLS) {
        return MILL_WAKE_SET;
    }
    c->is_stopped = true;
    return setting->stalls < LIMIT_TIMER_STALLS ? MILL_WAKE_TOO_OFTEN : MILL_WAKE_STALLS;
}

/* Warn if the time looks like a duration, or a time in seconds. Below 1000 may mean "at once". */
static void warn_of_1970(struct calls *c, double time_ms)
{
    if (time_ms >= 1000 && time_ms < YEAR_MS && c->shared->time_ms > 10 * YEAR_MS &&
        !c->has_warned) {
        c->has_warned = true;
        log_warn_once("wake_at",
                      "wake_at(%.0f) is a time in 1970, so the timer fires at once. It takes "
                      "milliseconds since 1970: in five minutes is state.time + 300000",
                      time_ms);
    }
}

/* How far the time that is given to wake_at is ahead of the clock's time that it stands for. */
static uint64_t lead_of_basis(const struct calls *c)
{
    if ((c->shared->basis & MILL_FROM_TIMER) != 0 && c->shared->kind == MILL_CALL_TIMER) {
        return lead_of_call(c);
    }
    return (c->shared->basis & MILL_FROM_BATCH_TIME) != 0 ? c->rules.lead_ms : 0;
}

uint32_t mill_call_wake(struct mill_call *shared, double time_ms, const struct buffer *name)
{
    struct calls *c = shared->calls;
    if (c == NULL || !c->is_running || shared->outcome != MILL_CALL_FAILED) {
        return MILL_WAKE_NO_CALL;
    }
    if (name != NULL && name->size > LIMIT_TIMER_NAME_BYTES) {
        return MILL_WAKE_LONG_NAME;
    }
    warn_of_1970(c, time_ms);
    double kept_ms = time_ms > 0 ? fmax(1, time_ms - (double)c->rules.offset_ms) : 0;
    struct timer_setting setting = {.time_ms = (uint64_t)fmin(kept_ms, TIMER_MS_MAX)};
    setting.lead_ms = setting.time_ms > lead_of_basis(c) ? lead_of_basis(c) : 0;
    setting.time_ms -= setting.lead_ms;
    uint32_t number = name == NULL ? TIMER_UNNAMED : timers_number(&c->timers, buffer_slice(name));
    if (number == TIMER_NONE || (shared->timer_count >= LIMIT_TIMERS_MAX && time_ms > 0 &&
                                 timers_get(&c->timers, number).time_ms == 0)) {
        return MILL_WAKE_TOO_MANY;
    }
    enum mill_wake result = judge_repeat(c, &setting);
    if (result == MILL_WAKE_SET) {
        c->is_named = c->is_named || name != NULL;
        timers_set(&c->timers, number, setting);
        show_timers(c, &c->keys[c->key]);
    }
    return result;
}
