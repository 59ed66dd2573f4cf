#include "operators/match/matcher.h"

#include <stdlib.h>

#include "base/check.h"
#include "pipeline/data/cell.h"

#define NO_RECORD UINT32_MAX

static uint32_t bit(uint32_t step)
{
    return 1u << step;
}

/* Returns the steps from `step` on, up to the first step that a match cannot leave out. */
static uint32_t steps_from(const struct pattern *p, uint32_t step)
{
    uint32_t steps = 0;
    for (; step < p->step_count; step++) {
        steps |= bit(step);
        if (((p->optional | p->never) & bit(step)) == 0) {
            return steps;
        }
    }
    return (steps & p->never & ~p->next) != 0 ? steps | MATCH_END : steps;
}

void matcher_init(struct mill_match *m, const struct pattern *pattern, struct match_store *store)
{
    *m = (struct mill_match){
        .parts.store = store, .pattern = *pattern, .first_steps = steps_from(pattern, 0)};
    uint32_t required = (bit(pattern->step_count) - 1) & ~pattern->optional;
    for (uint32_t step = 0; step < pattern->step_count; step++) {
        m->follows[step] = steps_from(pattern, step + 1);
        m->may_end |= required >> (step + 1) == 0 ? bit(step) : 0;
    }
    buffer_init(&m->own, LIMIT_STATE_VALUE_BYTES_MAX);
}

void matcher_deinit(struct mill_match *m)
{
    matches_deinit(&m->kept);
    match_parts_deinit(&m->parts);
    buffer_deinit(&m->own);
    arena_deinit(&m->arena);
    memory_free(m->after.items);
    memory_free(m->rows);
    memory_free(m->list);
}

/* --- a key --- */

static void find_waits(struct mill_match *m)
{
    m->waits = 0;
    for (uint32_t i = 0; i < m->kept.open.count; i++) {
        m->waits |= m->kept.open.items[i].waits;
    }
}

static void note_newest(struct mill_match *m, uint32_t record)
{
    uint32_t steps = m->kept.records[record].steps & (MATCH_END - 1);
    for (; steps != 0; steps &= steps - 1) {
        m->newest[__builtin_ctz(steps)] = record;
    }
}

/* Rebuild `newest` after the records got their indexes. Only steps with a record are looked up. */
static void index_records(struct mill_match *m)
{
    for (uint32_t i = 0; i < m->kept.record_count; i++) {
        note_newest(m, i);
    }
}

static bool read_stored(struct mill_match *m, struct slice stored)
{
    struct reader in = reader_of(stored);
    return slice_equal(reader_string(&in), m->pattern.legend) &&
           matches_read(&m->kept, reader_bytes(&in, reader_left(&in)), m->pattern.step_count);
}

bool matcher_open(struct mill_match *m, struct slice stored)
{
    matches_clear(&m->kept);
    bool is_sound = stored.size == 0 || read_stored(m, stored);
    match_parts_open(&m->parts, &m->kept);
    index_records(m);
    find_waits(m);
    m->own_count = 0;
    m->is_changed = false;
    m->too_many = 0;
    m->too_large = 0;
    return is_sound;
}

static void compact(struct mill_match *m)
{
    matches_compact(&m->kept);
    index_records(m);
    m->own_count = 0;
}

static void write_stored(const struct mill_match *m, struct buffer *into)
{
    (void)!bytes_add_string(into, m->pattern.legend.data, m->pattern.legend.size);
    matches_write(&m->kept, into);
}

void matcher_close(struct mill_match *m, bool may_add, struct buffer *into)
{
    bool is_open = m->kept.open.count > 0;
    if (is_open) {
        matches_compact(&m->kept);
    } else {
        matches_clear(&m->kept);
    }
    match_parts_close(&m->parts, &m->kept, may_add);
    if (is_open) {
        write_stored(m, into);
    }
}

/*
 * All records are copied again, dropping those that no match has, only when their bytes have
 * doubled. So a long step costs only what it adds.
 */
void matcher_own(struct mill_match *m)
{
    struct matches *kept = &m->kept;
    if (m->own_count > 0 && kept->record_bytes - kept->bundled_bytes < 2 * m->own_bytes) {
        for (uint32_t i = m->own_count; i < kept->record_count; i++) {
            struct mill_cell *value = &kept->records[i].value;
            if (cell_has_bytes(value)) {
                value->ptr = arena_copy(&m->arena, value->ptr, value->len);
            }
        }
    } else {
        struct buffer written = {.max = m->own.max};
        compact(m);
        write_stored(m, &written);
        buffer_deinit(&m->own);
        arena_reset(&m->arena);
        m->own = written;
        bool is_sound = read_stored(m, buffer_slice(&written));
        check(is_sound);
        m->own_bytes = kept->record_bytes - kept->bundled_bytes;
    }
    m->own_count = kept->record_count;
}

static uint64_t deadline_of(const struct mill_match *m, const struct match *match)
{
    return m->kept.records[match->start].time_ms + m->pattern.within_ms - 1;
}

bool matcher_has_deadline(const struct mill_match *m)
{
    return m->kept.open.count > 0 && m->pattern.within_ms > 0;
}

uint64_t matcher_deadline(const struct mill_match *m, bool of_last)
{
    const struct match_list *open = &m->kept.open;
    return deadline_of(m, &open->items[of_last ? open->count - 1 : 0]);
}

/* --- rows --- */

static void add_row(struct mill_match *m, const struct match *match, bool is_timed_out)
{
    m->rows = memory_room(m->rows, m->row_count, &m->row_capacity, sizeof *m->rows);
    m->rows[m->row_count++] = (struct match_row){*match, is_timed_out};
}

static int compare_rows(const void *a, const void *b, void *kept)
{
    return matches_compare(kept, &((const struct match_row *)a)->match,
                           &((const struct match_row *)b)->match);
}

/* Sort the rows from `from` on, which share a first record. Without overlap, keep only the best. */
static void order_rows(struct mill_match *m, uint32_t from)
{
    if (m->row_count - from > 1) {
        qsort_r(m->rows + from, m->row_count - from, sizeof *m->rows, compare_rows, &m->kept);
        m->row_count = m->pattern.choice == MATCH_OVERLAP ? m->row_count : from + 1;
    }
}

/* Returns the index of the first match from `i` on that began after `record`. */
static uint32_t skip_past(const struct match_list *list, uint32_t i, uint32_t record)
{
    while (i < list->count && list->items[i].start <= record) {
        i++;
    }
    return i;
}

/* Give the complete matches from `i` on, up to the first open match. @return that match's index */
static uint32_t release(struct mill_match *m, const struct match_list *list, uint32_t i)
{
    while (i < list->count && list->items[i].waits == 0) {
        add_row(m, &list->items[i], false);
        i = skip_past(list, i + 1, list->items[i].span.last);
    }
    return i;
}

/* --- a record --- */

static bool has_least(const struct mill_match *m, const struct match *match)
{
    return match->span.count >= m->pattern.least[match->span.step];
}

static bool is_complete(const struct mill_match *m, const struct match *match)
{
    return (m->may_end & bit(match->span.step)) != 0 && has_least(m, match);
}

/* Whether a match may still take a record, or be completed by a record or by its deadline. */
static bool is_open(const struct mill_match *m, const struct match *match)
{
    const struct pattern *p = &m->pattern;
    uint32_t only_end = p->never & ~(p->next & bit(p->step_count - 1));
    return (match->waits & ~only_end) != 0;
}

/* Whether any record that does not end the match completes it: the last step is `never`, `next`. */
static bool is_confirmed(const struct mill_match *m, const struct match *match)
{
    const struct pattern *p = &m->pattern;
    return (match->waits & p->never & p->next & bit(p->step_count - 1)) != 0;
}

static uint32_t waits_after(const struct mill_match *m, const struct match *match)
{
    const struct pattern *p = &m->pattern;
    uint32_t step = match->span.step;
    uint32_t waits = match->span.count < p->most[step] ? bit(step) : 0;
    return waits | (has_least(m, match) ? m->follows[step] : p->never & ~p->next & bit(step + 1));
}

/*
 * Returns the match that `from` becomes if `step` takes the current record.
 * @param link  in and out: the link to the shared copy of from->span; 0 until that copy is needed
 */
static struct match take(struct mill_match *m, const struct match *from, uint32_t step,
                         uint32_t *link)
{
    if (!m->is_taken) {
        (void)matches_add_record(&m->kept, &m->record, m->time_ms);
        m->is_taken = true;
    }
    uint32_t record = m->kept.record_count - 1;
    m->kept.records[record].steps |= bit(step);
    struct match to = {
        .span = {.step = step, .first = record, .last = record, .count = 1},
        .start = from->start == NO_RECORD ? record : from->start,
        .was_given = from->was_given,
    };
    bool repeats = from->start != NO_RECORD && from->span.step == step;
    if (repeats && from->span.last == m->newest[step]) {
        to.span = from->span;
        to.span.last = record;
        to.span.count++;
    } else if (from->start != NO_RECORD) {
        *link = *link != 0 ? *link : matches_add_span(&m->kept, &from->span);
        to.span.count = repeats ? from->span.count + 1 : 1;
        to.span.before = repeats ? *link : 0;
        to.span.earlier = repeats ? from->span.earlier : *link;
    }
    to.waits = waits_after(m, &to);
    return to;
}

/*
 * Without overlap, a match that took the record for a step is preferred to the match that did not.
 * If no later function can tell the two apart, the second would only follow the first, and lose.
 */
static bool makes_needless(const struct mill_match *m, const struct match *to)
{
    const struct pattern *p = &m->pattern;
    uint32_t step = to->span.step;
    return p->choice == MATCH_NO_OVERLAP && (p->unread & bit(step)) != 0 && has_least(m, to) &&
           (p->never & p->next & bit(step + 1)) == 0;
}

/* Advance a match in every way that the record allows. Complete matches become rows. */
static void go_all_ways(struct mill_match *m, const struct match *from, uint32_t fits)
{
    fits = (fits | from->fits) & from->waits;
    if ((fits & m->pattern.never) != 0) {
        return;
    }
    if (is_confirmed(m, from)) {
        add_row(m, from, false);
    }
    struct match stays = *from;
    stays.fits = 0;
    stays.waits &= ~fits & ~m->pattern.next;
    for (uint32_t link = 0; fits != 0; fits &= fits - 1) {
        struct match to = take(m, from, (uint32_t)__builtin_ctz(fits), &link);
        if (is_complete(m, &to)) {
            add_row(m, &to, false);
        }
        if (is_open(m, &to)) {
            match_list_add(&m->after, &to);
        }
        stays.waits &= makes_needless(m, &to) ? bit(to.span.step) - 1 : UINT32_MAX;
    }
    if (from->start != NO_RECORD && is_open(m, &stays)) {
        match_list_add(&m->after, &stays);
    }
}

/* As go_all_ways, for `count` matches with the same first record. */
static void go_together(struct mill_match *m, const struct match *from, uint32_t count,
                        uint32_t fits)
{
    uint32_t first = m->after.count;
    uint32_t first_row = m->row_count;
    if (from->waits == 0) {
        match_list_add(&m->after, from);
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        go_all_ways(m, &from[i], fits);
    }
    if (m->row_count == first_row) {
        return;
    }
    order_rows(m, first_row);
    for (uint32_t i = first; i < m->after.count; i++) {
        m->after.items[i].was_given = true;
    }
    if (m->pattern.choice == MATCH_NO_OVERLAP) {
        struct match complete = m->rows[--m->row_count].match;
        complete.waits = 0;
        complete.fits = 0;
        m->after.count = first;
        match_list_add(&m->after, &complete);
    }
}

static void apply_to_all(struct mill_match *m, uint32_t fits)
{
    const struct match_list *open = &m->kept.open;
    for (uint32_t i = 0, end = 0; i < open->count; i = end) {
        end = skip_past(open, i + 1, open->items[i].start);
        go_together(m, &open->items[i], end - i, fits);
    }
    go_together(m, &m->fresh, 1, fits);
    uint32_t gone = release(m, &m->after, 0);
    if (gone > 0) {
        m->after.count -= gone;
        memmove(m->after.items, m->after.items + gone, m->after.count * sizeof *m->after.items);
    }
}

/* Give the record to the first step that it fits. @return whether the record may begin a match */
static bool go_one_way(struct mill_match *m, const struct match *from, uint32_t fits)
{
    fits = (fits | from->fits) & from->waits;
    if ((fits & m->pattern.never) != 0 || (fits == 0 && from->start == NO_RECORD)) {
        return true;
    }
    uint32_t link = 0;
    struct match to = fits == 0 ? *from : take(m, from, (uint32_t)__builtin_ctz(fits), &link);
    bool has_ended = fits == 0 && is_confirmed(m, from);
    to.waits &= fits == 0 ? ~m->pattern.next : UINT32_MAX;
    if (!has_ended && is_open(m, &to)) {
        match_list_add(&m->after, &to);
        return false;
    }
    if (has_ended || is_complete(m, &to)) {
        add_row(m, &to, false);
    }
    return fits == 0;
}

uint32_t mill_match_apply(struct mill_match *m, uint32_t fits)
{
    m->current = NULL;
    if (fits == 0 && !m->has_fits && (m->waits & m->pattern.next) == 0) {
        return 0;
    }
    m->is_applied = true;
    if (m->pattern.choice != MATCH_ONE_AT_A_TIME) {
        apply_to_all(m, fits);
    } else if (m->kept.open.count == 0 || go_one_way(m, &m->kept.open.items[0], fits)) {
        (void)go_one_way(m, &m->fresh, fits);
    }
    return m->row_count;
}

/* --- the phases of a call --- */

static void end_call(struct mill_match *m)
{
    for (uint32_t i = 0; m->has_fits && i < m->kept.open.count; i++) {
        m->kept.open.items[i].fits = 0;
    }
    m->has_fits = false;
    m->is_applied = false;
    m->is_taken = false;
    m->asked_step = 0;
    m->after.count = 0;
    m->row_count = 0;
    m->current = NULL;
}

/* First undo the previous call, which may be unsettled because it is being repeated. */
static void begin_call(struct mill_match *m)
{
    if (m->is_taken) {
        matches_drop_record(&m->kept);
    }
    m->kept.span_count = m->is_applied ? m->span_count : m->kept.span_count;
    m->span_count = m->kept.span_count;
    end_call(m);
}

uint32_t matcher_begin_record(struct mill_match *m, const struct mill_cell *record,
                              uint64_t time_ms)
{
    const struct pattern *p = &m->pattern;
    begin_call(m);
    m->record = *record;
    m->time_ms = time_ms;
    bool may_begin = p->choice != MATCH_ONE_AT_A_TIME || m->kept.open.count == 0 ||
                     (m->waits & (p->never | p->next)) != 0;
    m->fresh = (struct match){.start = NO_RECORD, .waits = may_begin ? m->first_steps : 0};
    return (m->waits | m->fresh.waits) & ~MATCH_END;
}

static bool is_further(const struct mill_match *m, const struct match *a, const struct match *b)
{
    return a->span.step != b->span.step ? a->span.step > b->span.step
                                        : matches_compare(&m->kept, a, b) < 0;
}

/* Time out the matches that began with match `first`. @return the index of the next match */
static uint32_t time_out(struct mill_match *m, uint32_t first)
{
    const struct match_list *open = &m->kept.open;
    const struct match *furthest = &open->items[first];
    uint32_t end = skip_past(open, first + 1, furthest->start);
    uint32_t first_row = m->row_count;
    for (const struct match *match = furthest; match < open->items + end; match++) {
        bool was_held = m->pattern.choice == MATCH_ONE_AT_A_TIME && is_complete(m, match);
        if (was_held || (match->waits & MATCH_END) != 0) {
            add_row(m, match, false);
        }
        furthest = is_further(m, match, furthest) ? match : furthest;
    }
    order_rows(m, first_row);
    if (m->row_count > first_row && m->pattern.choice == MATCH_NO_OVERLAP) {
        return skip_past(open, end, m->rows[first_row].match.span.last);
    }
    if (m->row_count == first_row && m->pattern.gives_partial && !furthest->was_given) {
        add_row(m, furthest, true);
    }
    return end;
}

void matcher_begin_timer(struct mill_match *m, uint64_t time_ms)
{
    const struct match_list *open = &m->kept.open;
    begin_call(m);
    m->is_applied = true;
    uint32_t i = 0;
    while (i < open->count && deadline_of(m, &open->items[i]) <= time_ms) {
        i = release(m, open, time_out(m, i));
    }
    for (; i < open->count; i++) {
        match_list_add(&m->after, &open->items[i]);
    }
}

uint32_t mill_match_row_count(const struct mill_match *m)
{
    return m->row_count;
}

static bool is_too_large(const struct matches *kept)
{
    return kept->record_bytes > MATCH_RECORD_BYTES_MAX || kept->span_count > MATCH_SPANS_MAX;
}

/*
 * The matches that began first have the most records. No complete match may be left first in the
 * list, since nothing would release it.
 */
static void drop_older_half(struct mill_match *m)
{
    struct match_list *open = &m->kept.open;
    uint32_t gone = skip_past(open, 0, open->items[(open->count - 1) / 2].start);
    while (gone < open->count && open->items[gone].waits == 0) {
        gone++;
    }
    m->too_large += gone;
    open->count -= gone;
    memmove(open->items, open->items + gone, open->count * sizeof *open->items);
}

static void keep_limits(struct mill_match *m)
{
    struct match_list *open = &m->kept.open;
    if (open->count > m->pattern.open_max) {
        m->too_many += open->count - m->pattern.open_max;
        open->count = m->pattern.open_max;
    }
    if (is_too_large(&m->kept)) {
        compact(m);
    }
    while (is_too_large(&m->kept)) {
        drop_older_half(m);
        compact(m);
    }
}

void matcher_settle(struct mill_match *m)
{
    if (m->is_applied) {
        struct match_list before = m->kept.open;
        m->is_changed = m->is_changed || before.count + m->after.count > 0;
        m->kept.open = m->after;
        m->after = before;
        m->has_fits = false;
        if (m->is_taken) {
            note_newest(m, m->kept.record_count - 1);
        }
        if (m->kept.open.count == 0) {
            matches_clear(&m->kept);
            m->own_count = 0;
        }
        keep_limits(m);
        find_waits(m);
    }
    end_call(m);
}

/* --- what the loop reads --- */

bool mill_match_next(struct mill_match *m, uint32_t step)
{
    const struct match_list *open = &m->kept.open;
    m->asked_count = m->asked_step == step + 1 ? m->asked_count : 0;
    m->asked_step = step + 1;
    m->listed = NULL;
    while (m->asked_count <= open->count) {
        uint32_t i = m->asked_count++;
        m->current = i < open->count ? &open->items[i] : &m->fresh;
        if ((m->current->waits & bit(step)) != 0) {
            return true;
        }
    }
    m->current = NULL;
    return false;
}

void mill_match_fit(struct mill_match *m)
{
    m->current->fits |= bit(m->asked_step - 1);
    m->has_fits = true;
}

bool mill_match_row(struct mill_match *m, uint32_t row)
{
    m->current = &m->rows[row].match;
    m->listed = NULL;
    return m->rows[row].is_timed_out;
}

static const struct match_span *span_of(const struct mill_match *m, uint32_t step)
{
    bool has_records = m != NULL && m->current != NULL && m->current->start != NO_RECORD;
    return has_records ? matches_find_span(&m->kept, m->current, step) : NULL;
}

uint32_t mill_match_count(const struct mill_match *m, uint32_t step)
{
    const struct match_span *span = span_of(m, step);
    return span == NULL ? 0 : span->count;
}

const struct mill_cell *mill_match_record(struct mill_match *m, uint32_t step, uint32_t index)
{
    const struct match_span *span = span_of(m, step);
    if (span == NULL || index >= span->count) {
        return NULL;
    }
    struct match_place place;
    if (matches_find_record(&m->kept, span, index, &place)) {
        return match_parts_value(&m->parts, &m->kept, place, &m->arena);
    }
    if (m->listed != span) {
        if (m->list_capacity < span->count) {
            m->list_capacity = 2 * span->count;
            m->list = memory_grow(m->list, m->list_capacity * sizeof *m->list);
        }
        matches_list_records(&m->kept, span, m->list);
        m->listed = span;
    }
    return match_parts_value(&m->parts, &m->kept, m->list[index], &m->arena);
}
