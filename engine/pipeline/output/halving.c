#include "pipeline/output/halving.h"

#include "base/check.h"
#include "base/min_max.h"

/* Tries of a quarter of the gap need one try more for each fault than those of the whole gap, but
 * the target does far less work in vain. */
#define TRIES_PER_GAP 4

void halving_begin(struct halving *h, uint64_t count)
{
    check(h->rows_max > 0);
    *h = (struct halving){.rows_max = h->rows_max,
                          .probes_max = h->probes_max,
                          .can_undo = h->can_undo,
                          .count = count,
                          .rotation = h->rotation,
                          .gap = h->gap,
                          .run = h->run};
}

/* --- what to do next --- */

/* Returns how far after the failing row the next probe is: 1, 2, 4 and so on, the last row, and
 * then rows in turn. Returns 0 if no probe is left. */
static uint64_t probe_distance(const struct halving *h)
{
    uint64_t later = h->count - h->done - 1;
    uint64_t number = h->probes - 1;
    if (later == 0 || later <= h->probes_max) {
        return number < later ? number + 1 : 0;
    }
    uint64_t doublings = 0;
    while (UINT64_C(1) << doublings < later) {
        doublings++;
    }
    if (number <= doublings) {
        return min_u64(UINT64_C(1) << number, later);
    }
    return number - doublings <= h->probes_max ? (h->rotation + number - doublings) % later + 1 : 0;
}

uint64_t halving_suspects(const struct halving *h)
{
    return h->search_end > h->done ? h->search_end - h->done : 0;
}

static uint64_t rows_to_try(const struct halving *h)
{
    if (h->suspect > h->done) {
        return max_u64(1, h->suspect - 1 - h->done);
    }
    if (h->search_end > h->done) {
        return max_u64(1, (h->search_end - h->done) / 2);
    }
    uint64_t beyond_gap = h->run > h->gap ? h->run - h->gap : 1;
    return h->gap == 0 ? h->rows_max : max_u64(h->gap / TRIES_PER_GAP, beyond_gap);
}

struct halving_step halving_next(const struct halving *h)
{
    if (h->done == h->count) {
        return (struct halving_step){HALVING_DONE, h->done, 0};
    }
    if (h->is_at_fault) {
        return (struct halving_step){HALVING_KEEP, h->done, 1};
    }
    if (h->probes > 0) {
        uint64_t distance = probe_distance(h);
        return (struct halving_step){distance == 0 ? HALVING_STUCK : HALVING_PROBE,
                                     h->done + distance, 1};
    }
    uint64_t left = (h->witness > 0 ? h->witness : h->count) - h->done;
    return (struct halving_step){HALVING_SEND, h->done,
                                 min_u64(min_u64(rows_to_try(h), h->rows_max), left)};
}

/* --- what has happened --- */

static void advance(struct halving *h, uint64_t count)
{
    h->done += count;
    h->run += count;
    if (h->done == h->witness) {
        h->done++;
        h->witness = 0;
    }
}

static void note_gap(struct halving *h)
{
    h->gap = h->gap == 0 ? h->run : (h->gap + h->run) / 2;
    h->run = 0;
}

static void note_success(struct halving *h)
{
    h->has_success = true;
    h->proven_end = max_u64(h->proven_end, h->failed_end);
}

static void note_probe(struct halving *h, uint64_t row, enum halving_outcome outcome)
{
    if (outcome == HALVING_TAKEN || (outcome == HALVING_IGNORED && !h->can_undo)) {
        note_success(h);
        h->proven_end = max_u64(h->proven_end, row);
        h->witness = h->can_undo ? 0 : row;
        h->probes = 0;
        return;
    }
    h->probes++;
    h->rotation += probe_distance(h) == 0 ? h->probes_max : 0;
}

/* Whether the target is known to work. No row follows the last row, so for that row an earlier
 * success is enough. */
static bool is_proven(const struct halving *h)
{
    return h->done < h->proven_end || (h->has_success && (h->can_undo || h->done + 1 == h->count));
}

static void note_failure(struct halving *h, uint64_t count, bool is_about_row)
{
    bool is_again = h->done < h->failed_end;
    h->suspect = 0;
    h->search_end = h->done + count;
    h->failed_end = max_u64(h->failed_end, h->search_end);
    if (count == 1) {
        h->is_at_fault = is_about_row || (is_again && is_proven(h));
        h->probes = h->is_at_fault || is_proven(h) ? 0 : 1;
    }
}

void halving_note(struct halving *h, struct halving_step tried, enum halving_outcome outcome)
{
    check(tried.count > 0 && tried.count <= h->count - tried.first);
    if (tried.action == HALVING_PROBE) {
        note_probe(h, tried.first, outcome);
    } else if (outcome == HALVING_FAILED || outcome == HALVING_REFUSED) {
        note_failure(h, tried.count, outcome == HALVING_REFUSED);
    } else {
        if (outcome == HALVING_TAKEN) {
            note_success(h);
        }
        bool was_searching = halving_suspects(h) > 0;
        advance(h, tried.count);
        if (was_searching && halving_suspects(h) == 0) {
            note_gap(h); /* the rows fail only together, and later rows may do so too */
        }
    }
}

void halving_hint(struct halving *h, uint64_t row)
{
    h->suspect = row >= h->done && row < h->search_end ? row + 1 : 0;
}

void halving_kept(struct halving *h)
{
    check(h->is_at_fault);
    h->is_at_fault = false;
    advance(h, 1);
    note_gap(h);
}
