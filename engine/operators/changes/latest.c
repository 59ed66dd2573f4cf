/*
 * latest() of events: the last value of each key, as a changing row. A null withdraws the row.
 *
 * A group keeps the key's row (latest_rows.h). After `debezium`, it keeps one for each table that
 * has the key, and a row's placeholders get the values of its last version. A record without a
 * table replaces all rows of its key, and a row without one belongs to the next table that has its
 * key.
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
 * That ends at a placeholder, and needs a shard with rows of only one table and no large values.
 */
#include <inttypes.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/min_max.h"
#include "operators/changes/changes_form.h"
#include "operators/changes/debezium/losses.h"
#include "operators/changes/debezium/placeholders.h"
#include "operators/changes/debezium/updates.h"
#include "operators/changes/groups.h"
#include "operators/changes/latest_group.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/doubts.h"
#include "pipeline/data/msgpack_short.h"
#include "pipeline/script/dead_letter.h"
#include "pipeline/stage/changes/ledger.h"
#include "pipeline/stage/changes/narrowed.h"

#define SAMPLE_GROUPS 12
#define BYTES_MAX     (SIZE_MAX / 2)
#define TOO_MANY      "more than 256 tables have this key; add \"source.db\" or the like to key"

struct latest {
    uint64_t ttl_ms;    /* 0: none */
    uint64_t judged_ms; /* an alert follows, and would miss versions this far apart; else 0 */
    bool is_by_time;
    bool skips_repeats;
    bool may_overwrite; /* nothing that follows can tell whether the old version was read */
    uint64_t sampled;

    bool reads_envelopes;
    bool is_partial; /* the event of the record in hand (debezium/losses.h) */
    struct updates updates;
    uint64_t table;           /* the shard's note */
    struct buffer last_table; /* the name that it was last compared with */

    struct latest_group kept;
};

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
                     const struct change_version *kept)
{
    struct rank rank = rank_of(kept);
    if (v->time_ms == rank.time_ms && may_be_tied(l, g, v)) {
        return position_compare(&g->changes.at->from.position, &rank.position) >= 0;
    }
    return v->time_ms >= rank.time_ms;
}

/* --- when the stored rows are needed --- */

static void note_table(struct latest *l, struct slice table)
{
    if (table.size > 0 && l->table != LATEST_NEEDS_LOOKUPS &&
        !slice_equal(table, buffer_slice(&l->last_table))) {
        buffer_clear(&l->last_table);
        (void)!buffer_append(&l->last_table, table.data, table.size);
        uint64_t hash = hash_bytes(table.data, table.size) / 2 + 1;
        l->table = l->table == 0 || l->table == hash ? hash : LATEST_NEEDS_LOOKUPS;
    }
}

/* Stop overwriting, and read the group if it was not read. Earlier records of it are kept. */
static int look_up(struct latest *l, struct group *g, struct error *e)
{
    l->may_overwrite = g->needs_no_lookups = false;
    if (!g->is_unread) {
        return 0;
    }
    int rc = group_look_up(g, e);
    return rc != 0 || latest_group_read_late(&l->kept, g->stored) ? rc : row_set_damaged(e);
}

/* --- records --- */

static void keep(struct latest *l, struct group *g, struct kept_row *row,
                 const struct change_version *v, bool has_placeholders)
{
    const struct row_change *c = g->changes.at;
    uint64_t seen_ms = l->is_by_time ? v->time_ms : (uint64_t)g->c->task->clock_ms;
    struct slice version = c->new;
    OWNED_BUFFER filled = {.max = BYTES_MAX};
    if (has_placeholders) {
        (void)!buffer_append(&filled, version.data, version.size - v->value.size);
        updates_add_filled(&l->updates, g, v->value, row->now.value, &filled);
        version = buffer_slice(&filled);
    }
    if (row->now.value.size >= LOSS_ROW_BYTES_MIN && l->is_partial) {
        updates_warn_of_losses(&l->updates, g, v, row->now.value);
    }
    buffer_clear(&row->next);
    (void)!bytes_add_u64(&row->next, l->ttl_ms > 0 ? seen_ms : 0);
    if (may_be_tied(l, g, v)) {
        change_add_placed(&row->next, version, &c->from.position);
    } else {
        (void)!buffer_append(&row->next, version.data, version.size);
    }
    if (has_placeholders || v->position != NULL || may_be_tied(l, g, v)) {
        check(latest_row_read(buffer_slice(&row->next), &row->now));
        return;
    }
    const char *copy = row->next.data + LATEST_SEEN_BYTES; /* so it need not be parsed again */
    row->now = *v;
    row->now.key.data = v->key.size > 0 ? copy + (v->key.data - version.data) : "";
    row->now.value.data = copy + (v->value.data - version.data);
}

static int take_record(struct latest *l, struct group *g, const struct change_version *v,
                       struct error *e)
{
    bool has_placeholders = l->reads_envelopes && placeholders_may_be_in(v->value);
    note_table(l, v->key);
    if (v->value.size >= LOSS_ROW_BYTES_MIN && l->reads_envelopes && losses_may_follow(v->value)) {
        l->table = LATEST_NEEDS_LOOKUPS;
    }
    int rc = has_placeholders || l->table == LATEST_NEEDS_LOOKUPS ? look_up(l, g, e) : 0;
    struct kept_row *row = rc == 0 ? latest_group_find(&l->kept, v->key) : NULL;
    if (row == NULL) {
        return rc != 0 ? rc : dead_letter_of_key(g->c->h, g->c->task->stage, g->key, TOO_MANY, e);
    }
    int64_t bound_ms = min_i64(g->times.closed_before_ms, g->times.stored.bound_ms);
    if (l->is_by_time && row->stored.size == 0 && (int64_t)v->time_ms < bound_ms && !is_null(v)) {
        return group_refuse_late(g, 1, "late: the watermark had passed its time", e);
    }
    if (l->is_by_time && !replaces(l, g, v, &row->now)) {
        g->c->h->counts.operators[g->c->stage->operator_id].out_of_order++;
        return 0;
    }
    keep(l, g, row, v, has_placeholders);
    for (uint32_t i = 1; v->key.size == 0 && i < l->kept.count; i++) {
        l->kept.rows[i].is_dropped = true;
    }
    row->is_dropped = false;
    return 0;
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

/* Leave the newest record of each row in its `next`. */
static int take_records(struct latest *l, struct group *g, struct error *e)
{
    uint64_t first_ms = UINT64_MAX;
    uint64_t last_ms = 0;
    int rc = 0;
    for (; rc == 0 && g->changes.at != NULL; rc = rc == 0 ? group_step(g, e) : rc) {
        struct change_version v;
        if (g->changes.at->new.data == NULL || !change_read_version(g->changes.at->new, &v)) {
            return row_set_damaged(e);
        }
        l->is_partial = latest_unmark(&v);
        first_ms = min_u64(first_ms, v.time_ms);
        last_ms = max_u64(last_ms, v.time_ms);
        rc = take_record(l, g, &v, e);
    }
    if (l->judged_ms > 0 && last_ms > first_ms && last_ms - first_ms >= l->judged_ms) {
        warn_of_hidden(g, last_ms - first_ms);
    }
    return rc;
}

/* --- results --- */

/* Bring the group's deadline forward to that of a row. @return false: it has passed */
static bool stays(const struct latest *l, struct group *g, struct kept_row *row)
{
    const struct change_version *v = &row->now;
    if (is_null(v)) {
        uint64_t deadline_ms = GROUP_EXPIRY + v->time_ms + 1;
        if (l->is_by_time && !group_times_is_due(&g->times, deadline_ms)) {
            g->deadline_ms =
                g->deadline_ms == 0 ? deadline_ms : min_u64(g->deadline_ms, deadline_ms);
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
    if (bytes_get_u64(row->next.data) == 0) { /* the script has got its ttl since */
        bytes_put_u64(row->next.data, l->is_by_time ? v->time_ms : (uint64_t)g->c->task->clock_ms);
    }
    g->deadline_ms = bytes_get_u64(row->next.data) + l->ttl_ms + 1;
    bool is_due = group_times_is_due(&g->times, g->deadline_ms);
    if (is_due && l->is_by_time) {
        stage_chunk_reach(g->c, (int64_t)g->deadline_ms);
    }
    return !is_due;
}

/* A new shape is that of a ttl that was removed, whose deadlines must go. */
static void sample(struct latest *l, struct group *g, const struct kept_row *row)
{
    l->may_overwrite = l->may_overwrite && g->times.note.shape == g->times.stored.shape &&
                       !slice_equal(buffer_slice(&row->next), row->stored);
    g->needs_no_lookups =
        l->may_overwrite && ++l->sampled >= SAMPLE_GROUPS && !narrowed_pairs_may_fail(g->c);
}

/* Give or withdraw a row, and leave in its `next` what stays of it. */
static int finish_row(struct latest *l, struct group *g, struct kept_row *row, struct error *e)
{
    const struct change_version *old = &row->old;
    const struct change_version *v = &row->now;
    bool has_record = row->next.size > 0;
    if (!has_record && row->stored.size == 0) {
        return 0;
    }
    if (!has_record) {
        (void)!buffer_append(&row->next, row->stored.data, row->stored.size);
    } else if (!g->is_unread) {
        sample(l, g, row);
    }
    struct slice id = row == l->kept.rows ? (struct slice){"", 0} : v->key;
    bool is_kept = !row->is_dropped && stays(l, g, row);
    if (!is_kept || is_null(v)) {
        row->next.size = is_kept ? row->next.size : 0;
        return is_null(old) && !g->is_unread ? 0 : group_withdraw(g, g->window, id, e);
    }
    bool is_same = slice_equal(old->value, v->value);
    bool is_new = has_record && !(l->skips_repeats && old->time_ms == v->time_ms && is_same);
    struct mill_cell cell = cell_of_msgpack(v->value);
    struct group_row given = {.id = id,
                              .window = g->window,
                              .time_ms = v->time_ms,
                              .cells = &cell,
                              .cell_count = 1,
                              .is_again = !is_new,
                              .is_same = is_same,
                              .is_first = is_null(old) && !g->is_unread,
                              .is_filled = v->is_filled && !l->is_by_time};
    return is_new || g->c->gives_all ? group_give(g, &given, e) : 0;
}

static int run_group(void *context, struct group *g, struct error *e)
{
    struct latest *l = context;
    int rc = latest_group_read(&l->kept, g->stored) ? take_records(l, g, e) : row_set_damaged(e);
    const struct kept_row *shown = NULL;
    for (struct kept_row *row = l->kept.rows; rc == 0 && row < l->kept.rows + l->kept.count;
         row++) {
        rc = finish_row(l, g, row, e);
        if (row->next.size == 0 || is_null(&row->now)) {
            continue;
        }
        if (shown != NULL) {
            updates_warn_of_tables(&l->updates, g, shown->now.key, row->now.key);
        }
        shown = row;
    }
    latest_group_write(&l->kept, &g->next);
    return rc;
}

static int run(struct stage_chunk *c, struct error *e)
{
    const struct settings *s = &c->stage->settings;
    struct latest l = {.ttl_ms = settings_count_or_zero(s, "ttl_ms"),
                       .judged_ms = settings_count_or_zero(s, "judged_ms"),
                       .is_by_time = settings_flag(s, "is_by_time"),
                       .skips_repeats = settings_flag(s, "skips_repeats"),
                       .reads_envelopes = settings_flag(s, "reads_envelopes"),
                       .updates = updates_of(s),
                       .last_table = {.max = BYTES_MAX}};
    l.may_overwrite = settings_flag(s, "has_no_times") && !c->gives_all &&
                      (!l.skips_repeats ||
                       (settings_flag(s, "repeats_end_at_ledgers") && ledgers_absorb_repeats(c)));
    int rc =
        l.reads_envelopes ? state_note_read(STATE_OF(c->task), LATEST_TABLE_NOTE, &l.table, e) : 0;
    uint64_t stored_table = l.table;
    const char *doubt = settings_text(s, "doubt_of_table");
    if (doubt != NULL && stored_table != 0) {
        mill_doubt_found(doubt); /* after a start, a table may have no event for long */
    }
    rc = rc < 0 ? rc : groups_run(c, run_group, &l, e);
    if (l.table != stored_table) {
        state_note_write(STATE_OF(c->task), LATEST_TABLE_NOTE, &l.table);
    }
    latest_group_deinit(&l.kept);
    buffer_deinit(&l.last_table);
    return rc;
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
