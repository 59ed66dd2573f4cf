#include "pipeline/output/round.h"

#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/lock.h"
#include "base/memory.h"
#include "base/min_max.h"
#include "base/wait_clock.h"
#include "pipeline/output/outbox_rows.h"
#include "pipeline/output/publish_commit.h"

static size_t set_size(const struct manifest *m)
{
    return m->row_count / 8 + 1;
}

uint8_t *round_read_settled(const struct manifest *m)
{
    uint8_t *settled = memory_zero(set_size(m), 1);
    if (m->left.size == set_size(m)) {
        memcpy(settled, m->left.data, m->left.size);
    }
    return settled;
}

bool round_has_settled(const struct manifest *m, uint64_t row)
{
    return m->left.size == set_size(m) && row_set_has((const uint8_t *)m->left.data, row);
}

void round_note_settled(struct remote_rest *rest, const struct manifest *m, const uint8_t *settled)
{
    uint64_t count = 0;
    for (size_t i = 0; i < set_size(m); i++) {
        count += (uint64_t)__builtin_popcount(settled[i]);
    }
    buffer_clear(&rest->left);
    (void)!buffer_append(&rest->left, settled, set_size(m));
    rest->has_changed = count > m->settled_count;
    rest->left_count = m->row_count - count;
}

void round_before_attempt(struct lane *l)
{
    struct remote_rest *rest = l->remote->rest;
    rest->is_retry = l->round.unvisited > 0;
    rest->left_count = 0;
    rest->has_changed = rest->ends_round = false;
    rest->pause_ms = 0;
}

static void amend(struct publisher *p, struct lane *l, const struct remote_rest *rest)
{
    struct manifest m = l->head->manifest;
    OWNED_BUFFER bytes = {.max = SIZE_MAX / 2};
    m.left = buffer_slice(&rest->left);
    m.settled_count = m.row_count - rest->left_count;
    int rc = manifest_encode(&m, &bytes);
    check(rc == 0);
    lane_replace_oldest(l, buffer_slice(&bytes));
    publisher_amend(p, lane_item_create(buffer_slice(&bytes)));
    l->round.has_news = true;
}

bool round_after_attempt(struct publisher *p, struct lane *l, bool has_failed)
{
    const struct remote_rest *rest = l->remote->rest;
    if (rest->left_count == 0 && !has_failed) {
        bool is_amid_waiting = l->round.passed > 0 || l->head->manifest.left.size > 0;
        l->round.has_news = l->round.has_news || is_amid_waiting;
        return false;
    }
    if (rest->has_changed) {
        amend(p, l, rest);
    }
    if (has_failed) {
        return false;
    }
    if (lane_held(l) == 0) {
        l->round.since_us = l->failures > 0 ? l->down_since_us : clock_elapsed_us();
    }
    lane_pass(l);
    return true;
}

/* A round that reads many manifests leaves at least as much time for new ones. */
void round_go_on(struct lane *l)
{
    struct lane_round *r = &l->round;
    const struct remote_rest *rest = l->remote->rest;
    if (rest->ends_round && r->passed > 0 && r->unvisited > 0) {
        r->passed += r->unvisited;
        r->unvisited = 0;
        lane_unload(l, r->passed_epoch + 1);
    }
    if (lane_held(l) > 0) {
        memcpy(l->reason, rest->reason, sizeof l->reason);
    }
    if (r->passed == 0) {
        r->due_us = INT64_MAX;
    } else if (r->unvisited == 0) {
        int64_t taken_us = r->begun_us == 0 ? 0 : clock_elapsed_us() - r->begun_us;
        r->due_us = min_i64(r->due_us, wait_clock_us() + max_i64(rest->pause_ms * 1000, taken_us));
    }
    r->begun_us = r->unvisited == 0 ? 0 : r->begun_us;
}

static void go_back(struct lane *l)
{
    if (l->round.passed > 0) {
        lane_unload(l, l->first_epoch);
    }
    l->round.unvisited = l->round.passed;
    l->round.passed = 0;
    l->round.due_us = INT64_MAX;
}

void round_abandon(struct lane *l)
{
    go_back(l);
    l->round.unvisited = 0;
    l->round.begun_us = 0;
    l->remote->rest->is_last = false;
}

int64_t publisher_begin_round(struct publisher *p, struct lane *l, bool has_no_input)
{
    LOCKED(&p->lock);
    if (l->round.passed == 0 || l->round.due_us == INT64_MAX) {
        return INT64_MAX;
    }
    if (wait_clock_us() < l->round.due_us) {
        return l->round.due_us - wait_clock_skipped_us();
    }
    l->remote->rest->is_last = has_no_input && lane_ahead(l) == 0;
    l->round.begun_us = clock_elapsed_us();
    go_back(l);
    return INT64_MAX;
}
