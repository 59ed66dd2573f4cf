/*
 * latest() of events: the last value of each key, as a changing row. A null withdraws the row.
 *
 * A group keeps when its key was last seen, a u64, and its version (pipeline/flow/change.h).
 *
 * In event time a record applies at once, unless the key has a later one. A null therefore stays
 * until the watermark has passed it. The shard's note has the latest null that was then removed:
 * an earlier record of an unknown key might be one that it had withdrawn, and is late.
 *
 * Of equal times the later position wins, so a version keeps its position. Once the watermark has
 * passed that time, the last to arrive wins.
 *
 * A version from a database's snapshot is marked as filled. Its time is when it was read, which may
 * be after that of the next change. So it gives way to any record.
 *
 * Without times, the old version only tells whether a record repeats it. If the first records of a
 * shard repeat nothing, the others are written without a lookup, unless a repeat could be seen.
 */
#include <inttypes.h>

#include "base/min_max.h"
#include "operators/changes/changes_form.h"
#include "operators/changes/groups.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack_short.h"
#include "pipeline/stage/changes/ledger.h"
#include "pipeline/stage/changes/narrowed.h"

#define SEEN_BYTES    sizeof(uint64_t)
#define SAMPLE_GROUPS 12

struct latest {
    uint64_t ttl_ms;    /* 0: none */
    uint64_t judged_ms; /* an alert follows, and would miss versions this far apart; else 0 */
    bool is_by_time;
    bool skips_repeats;
    bool may_overwrite; /* nothing that follows can tell whether the old version was read */
    uint64_t sampled;
};

static struct slice version_in(struct slice kept)
{
    return (struct slice){kept.data + SEEN_BYTES, kept.size - SEEN_BYTES};
}

static bool read_kept(struct slice kept, struct change_version *v)
{
    return kept.size > SEEN_BYTES && change_read_version(version_in(kept), v);
}

static bool is_null(const struct change_version *v)
{
    return slice_equal(v->value, MSGPACK_NIL_VALUE);
}

/* What a record must reach to replace the key's version. */
struct rank {
    uint64_t time_ms;
    struct input_position position;
};

static struct rank rank_of(const struct change_version *v)
{
    struct rank rank = {.time_ms = v->is_filled ? 0 : v->time_ms};
    if (v->position != NULL && !v->is_filled) {
        rank.position = position_get(v->position);
    }
    return rank;
}

static bool may_be_tied(const struct latest *l, const struct group *g,
                        const struct change_version *v)
{
    return l->is_by_time && !v->is_filled && (int64_t)v->time_ms >= g->times.closed_before_ms &&
           g->changes.at->from.position.partition != 0;
}

static bool replaces(const struct latest *l, const struct group *g, const struct change_version *v,
                     const struct rank *rank)
{
    if (v->time_ms == rank->time_ms && may_be_tied(l, g, v)) {
        return position_compare(&g->changes.at->from.position, &rank->position) >= 0;
    }
    return !l->is_by_time || v->time_ms >= rank->time_ms;
}

static struct rank keep(const struct latest *l, struct group *g, const struct change_version *v)
{
    const struct row_change *c = g->changes.at;
    uint64_t seen_ms = l->is_by_time ? v->time_ms : (uint64_t)g->c->task->clock_ms;
    buffer_clear(&g->next);
    (void)!bytes_add_u64(&g->next, l->ttl_ms > 0 ? seen_ms : 0);
    if (!may_be_tied(l, g, v)) {
        (void)!buffer_append(&g->next, c->new.data, c->new.size);
        return rank_of(v);
    }
    change_add_placed(&g->next, c->new, &c->from.position);
    return (struct rank){v->time_ms, c->from.position};
}

static void warn_of_hidden(const struct group *g, uint64_t apart_ms)
{
    OWNED char *key = stage_key_text(g->key);
    stage_chunk_warn(g->c, "versions in one batch",
                     "the key %.*s has versions that are %" PRIu64 " s apart in one batch, and the "
                     "alert after it sees only the last. To have each problem reported, also after "
                     "downtime, remove latest() before the alert",
                     STAGE_KEY_SHOWN, key, apart_ms / 1000);
}

/* Leave the newest record in g->next. */
static int take_records(const struct latest *l, struct group *g, struct rank rank, struct error *e)
{
    bool is_known = g->stored.size > 0;
    int64_t bound_ms = g->times.stored.bound_ms;
    bound_ms = g->times.closed_before_ms < bound_ms ? g->times.closed_before_ms : bound_ms;
    uint64_t first_ms = UINT64_MAX;
    uint64_t last_ms = 0;
    int rc = 0;
    for (; rc == 0 && g->changes.at != NULL; rc = rc == 0 ? group_step(g, e) : rc) {
        struct change_version v;
        if (g->changes.at->new.data == NULL || !change_read_version(g->changes.at->new, &v)) {
            return row_set_damaged(e);
        }
        first_ms = min_u64(first_ms, v.time_ms);
        last_ms = max_u64(last_ms, v.time_ms);
        if (l->is_by_time && !is_known && (int64_t)v.time_ms < bound_ms && !is_null(&v)) {
            rc = group_refuse_late(g, 1, "late: the watermark had passed its time", e);
        } else if (replaces(l, g, &v, &rank)) {
            rank = keep(l, g, &v);
        } else {
            g->c->h->counts.operators[g->c->stage->operator_id].out_of_order++;
        }
    }
    if (l->judged_ms > 0 && last_ms > first_ms && last_ms - first_ms >= l->judged_ms) {
        warn_of_hidden(g, last_ms - first_ms);
    }
    return rc;
}

/* Set the deadline of what g->next has. @return false: it has passed */
static bool stays(const struct latest *l, struct group *g, const struct change_version *v)
{
    if (is_null(v)) {
        g->deadline_ms = GROUP_EXPIRY + v->time_ms + 1;
        if (l->is_by_time && !group_times_is_due(&g->times, g->deadline_ms)) {
            return true;
        }
        if (l->is_by_time && (int64_t)v->time_ms > g->times.note.bound_ms) {
            g->times.note.bound_ms = (int64_t)v->time_ms;
        }
        return false;
    }
    if (l->ttl_ms == 0) {
        return true;
    }
    if (bytes_get_u64(g->next.data) == 0) { /* the script has got its ttl since */
        bytes_put_u64(g->next.data, l->is_by_time ? v->time_ms : (uint64_t)g->c->task->clock_ms);
    }
    g->deadline_ms = bytes_get_u64(g->next.data) + l->ttl_ms + 1;
    bool is_due = group_times_is_due(&g->times, g->deadline_ms);
    if (is_due && l->is_by_time) {
        stage_chunk_reach(g->c, (int64_t)g->deadline_ms);
    }
    return !is_due;
}

/* A new shape is that of a ttl that was removed, whose deadlines must go. */
static void sample(struct latest *l, struct group *g)
{
    l->may_overwrite =
        l->may_overwrite && g->times.note.shape == g->times.stored.shape && group_has_changed(g);
    g->needs_no_lookups =
        l->may_overwrite && ++l->sampled >= SAMPLE_GROUPS && !narrowed_pairs_may_fail(g->c);
}

static int run_group(void *context, struct group *g, struct error *e)
{
    struct latest *l = context;
    struct change_version old = {.value = MSGPACK_NIL_VALUE};
    struct change_version v;
    if (g->stored.size > 0 && !read_kept(g->stored, &old)) {
        return row_set_damaged(e);
    }
    int rc = take_records(l, g, rank_of(&old), e);
    bool has_record = g->next.size > 0;
    if (!has_record) {
        (void)!buffer_append(&g->next, g->stored.data, g->stored.size);
    } else if (!g->is_unread) {
        sample(l, g);
    }
    if (rc != 0 || !read_kept(buffer_slice(&g->next), &v)) {
        return rc;
    }
    bool is_kept = stays(l, g, &v);
    if (!is_kept || is_null(&v)) {
        g->next.size = is_kept ? g->next.size : 0;
        return is_null(&old) && !g->is_unread
                   ? 0
                   : group_withdraw(g, g->window, (struct slice){"", 0}, e);
    }
    bool is_same = slice_equal(old.value, v.value);
    bool is_new = has_record && !(l->skips_repeats && old.time_ms == v.time_ms && is_same);
    struct mill_cell cell = cell_of_msgpack(v.value);
    struct group_row row = {.window = g->window,
                            .time_ms = v.time_ms,
                            .cells = &cell,
                            .cell_count = 1,
                            .is_again = !is_new,
                            .is_same = is_same,
                            .is_first = is_null(&old) && !g->is_unread,
                            .is_filled = v.is_filled && !l->is_by_time};
    return is_new || g->c->gives_all ? group_give(g, &row, e) : 0;
}

static int run(struct stage_chunk *c, struct error *e)
{
    const struct settings *s = &c->stage->settings;
    struct latest l = {.ttl_ms = settings_count_or_zero(s, "ttl_ms"),
                       .judged_ms = settings_count_or_zero(s, "judged_ms"),
                       .is_by_time = settings_flag(s, "is_by_time"),
                       .skips_repeats = settings_flag(s, "skips_repeats")};
    l.may_overwrite = settings_flag(s, "has_no_times") && !c->gives_all &&
                      (!l.skips_repeats ||
                       (settings_flag(s, "repeats_end_at_ledgers") && ledgers_absorb_repeats(c)));
    return groups_run(c, run_group, &l, e);
}

const struct stage_ops stage_latest = {
    .name = "latest",
    .form_of = changes_form_of_latest,
    .run = run,
    .can_give_all = groups_can_give_all,
    .is_idle = groups_are_idle,
    .has_expired = groups_have_expired,
    .gone_until = groups_gone_until,
};
