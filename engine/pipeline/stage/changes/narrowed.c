#include "pipeline/stage/changes/narrowed.h"

#include "base/hash.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/narrow.h"
#include "pipeline/stage/changes/ledger_entry.h"

void narrowed_init(struct narrowed *n, struct stage_chunk *c, const struct graph_ledger *plan,
                   const struct ledger_note *stored)
{
    *n = (struct narrowed){.c = c, .plan = plan, .stored = stored};
    n->lacks_fields = ledger_lacks_fields(plan, stored);
    n->whole.max = n->parts[0].max = n->parts[1].max = n->scratch.max = SIZE_MAX / 2;
}

void narrowed_deinit(struct narrowed *n)
{
    buffer_deinit(&n->whole);
    buffer_deinit(&n->parts[0]);
    buffer_deinit(&n->parts[1]);
    buffer_deinit(&n->scratch);
}

/* @return the size of all that comes before the item's value; 0: the row has another form */
static size_t split_row(struct slice row, struct change_version *v)
{
    struct reader in = reader_of(row);
    (void)change_read_string(&in);
    uint32_t windows = change_read_size(&in);
    (void)reader_u8(&in);
    (void)change_read_string(&in);
    size_t size = row.size - reader_left(&in);
    return change_read_version(change_read_string(&in), v) && windows == 0 ? size : 0;
}

static bool have_same_fields(struct narrowed *n, struct slice a, struct slice b, struct slice need)
{
    buffer_clear(&n->parts[0]);
    buffer_clear(&n->parts[1]);
    narrow_packed(&n->parts[0], a, need, &n->scratch);
    narrow_packed(&n->parts[1], b, need, &n->scratch);
    return slice_equal(buffer_slice(&n->parts[0]), buffer_slice(&n->parts[1]));
}

static struct slice stored_need(const struct narrowed *n)
{
    return (struct slice){n->stored->need, n->stored->need_size};
}

static bool is_of_stored_row(const struct change_version *v)
{
    return v->origin == ORIGIN_ROW || v->origin == ORIGIN_KEYED_ROW;
}

/* Give a version of the producer's row its whole value, which is borrowed until the next call.
 * It stays as it is if the row was edited. @param need  to which it was narrowed */
static void widen(struct narrowed *n, const struct mill_group *g, struct change_version *v,
                  struct slice need)
{
    if (!is_of_stored_row(v) || g->count != 1) {
        return;
    }
    size_t key_end = 0;
    if (v->origin == ORIGIN_KEYED_ROW) {
        uint32_t count = 0;
        key_end = msgpack_array_header(v->value.data, v->value.size, &count);
        (void)msgpack_next(v->value, &key_end);
    }
    buffer_clear(&n->whole);
    (void)!buffer_append(&n->whole, v->value.data, key_end);
    if (cell_add_msgpack(&n->c->h->chunk.cells[g->first], &n->whole) &&
        have_same_fields(n, v->value, buffer_slice(&n->whole), need)) {
        v->value = buffer_slice(&n->whole);
        v->origin = ORIGIN_WHOLE;
    }
}

/* @return the hash of a version's whole value; 0: it is not known */
static uint64_t digest_of(struct narrowed *n, const struct mill_group *g, struct change_version v,
                          struct slice need)
{
    widen(n, g, &v, need);
    return v.origin == ORIGIN_WHOLE ? hash_bytes(v.value.data, v.value.size) : v.digest;
}

static void count_unknown(const struct narrowed *n)
{
    struct host *h = n->c->h;
    h->counts.operators[h->graph->stages[n->plan->reader].operator_id].unrestored++;
}

/* Nobody has the whole value that an unchanged pair had become. If other functions make it now, it
 * counts as changed, so that no reader of versions misses one. Such readers get whole rows. */
static bool is_same_pair(struct narrowed *n, const struct change_version *old,
                         const struct change_version *new)
{
    if (!n->lacks_fields || old->origin == ORIGIN_WHOLE) {
        return have_same_fields(n, old->value, new->value, n->plan->need);
    }
    bool is_whole = new->origin == ORIGIN_WHOLE;
    if (is_whole && !have_same_fields(n, old->value, new->value, stored_need(n))) {
        return false;
    }
    if (n->stored->makers == n->plan->makers || !ledger_is_edited(n->plan, n->stored)) {
        return true;
    }
    if (is_whole) {
        count_unknown(n);
        stage_chunk_warn(n->c, "versions of a join",
                         "all its pairs count as changed, because a function before the next join "
                         "was edited, and that join had kept only some of their fields. A new "
                         "updates() gets them all. To avoid that, add it in a reload of its own");
    }
    return false;
}

enum row_difference narrowed_compare(struct narrowed *n, const struct mill_group *g,
                                     bool is_unchanged, struct slice old, struct slice new)
{
    struct change_version was;
    struct change_version is;
    if (slice_equal(old, new)) {
        bool may_differ = !is_unchanged && narrowed_pairs_may_fail(n->c) &&
                          split_row(new, &is) > 0 &&
                          (is_of_stored_row(&is) || is.origin == ORIGIN_PAIR);
        return may_differ ? DIFFERS_UNSEEN : DIFFERS_NOT;
    }
    size_t head = is_unchanged ? split_row(old, &was) : 0;
    if (head == 0 || split_row(new, &is) != head || memcmp(old.data, new.data, head) != 0 ||
        was.time_ms != is.time_ms || was.window.end_ms != is.window.end_ms) {
        return DIFFERS_IN_VALUE;
    }
    if (was.origin == ORIGIN_PAIR || is.origin == ORIGIN_PAIR) {
        return is_same_pair(n, &was, &is) ? DIFFERS_IN_FORM : DIFFERS_IN_VALUE;
    }
    uint64_t digest = digest_of(n, g, was, stored_need(n));
    return digest != 0 && digest == digest_of(n, g, is, n->plan->need) ? DIFFERS_IN_FORM
                                                                       : DIFFERS_IN_VALUE;
}

/* @return false: its whole value is not known */
static bool restore_row(struct narrowed *n, const struct mill_group *g, struct slice row,
                        struct buffer *into)
{
    struct change_version v;
    size_t head = split_row(row, &v);
    widen(n, g, &v, stored_need(n));
    if (head == 0 || v.origin != ORIGIN_WHOLE) {
        return false;
    }
    struct buffer *version = &n->parts[0];
    mill_change_version(version, (double)v.time_ms, 0, 0, v.is_filled, NULL);
    (void)!buffer_append(version, v.value.data, v.value.size);
    buffer_clear(&n->scratch);
    (void)!buffer_append(&n->scratch, row.data, head);
    change_add_string(&n->scratch, buffer_slice(version));
    change_add_string(into, buffer_slice(&n->scratch));
    return true;
}

void narrowed_restore(struct narrowed *n, const struct mill_group *g, struct slice entry,
                      struct buffer *into)
{
    struct entry_reader r;
    for (entry_first_row(&r, entry); r.row.size > 0; entry_next_row(&r)) {
        (void)!buffer_append_byte(into, r.branch);
        if (!restore_row(n, g, r.row, into)) {
            buffer_clear(into);
            count_unknown(n);
            stage_chunk_warn(n->c, "fields of a join",
                             "rows that fail before a join are withdrawn from its results, because "
                             "the join now needs other fields of them. `tidemill errors` shows "
                             "these rows; they come back when you correct the function");
            return;
        }
    }
}

static bool reads_narrowed(const struct graph *g, uint32_t stage)
{
    bool reads = false;
    for (uint32_t i = 0; i < g->ledger_count && !reads; i++) {
        reads = g->ledgers[i].reader == stage && g->ledgers[i].fields != 0;
    }
    return reads;
}

/* The ledger's own stage reports a note that cannot be read. */
static bool may_have_failures(const struct stage_task *t, const struct graph_ledger *l)
{
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        char prefix[LEDGER_PREFIX_BYTES];
        struct ledger_note note;
        ledger_prefix(prefix, t->operator_numbers[l->reader], shard, l->slot);
        if (ledger_note_read(t->store, prefix, &note, NULL) != 0 || note.has_failures ||
            (note.entries > 0 && ledger_is_edited(l, &note))) {
            return true;
        }
    }
    return false;
}

bool narrowed_pairs_may_fail(const struct stage_chunk *c)
{
    const struct graph *g = c->h->graph;
    struct given_rows *known = &c->h->given;
    if (known->asked_epoch != c->h->epoch.number + 1) {
        known->asked_epoch = c->h->epoch.number + 1;
        known->pairs_may_fail = false;
        for (uint32_t i = 0; i < g->ledger_count && !known->pairs_may_fail; i++) {
            known->pairs_may_fail = reads_narrowed(g, g->ledgers[i].producer) &&
                                    may_have_failures(c->task, &g->ledgers[i]);
        }
    }
    return known->pairs_may_fail;
}
