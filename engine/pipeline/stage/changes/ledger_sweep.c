/* The entries of a ledger whose rows were not given in an epoch: withdrawn, forgotten or settled.
 */
#include "pipeline/data/key.h"
#include "pipeline/flow/change.h"
#include "pipeline/stage/changes/ledger_run.h"
#include "pipeline/stage/shard.h"

/*
 * A refresh leaves the rows of windows that end by this time. A window of events may be missing
 * although it is not settled: it closed before --reset-time, or before the script had fill. Its row
 * is still right, unless the producer's state is another one or was edited.
 */
static uint64_t stays_until(const struct stage_chunk *c, const struct ledger *l,
                            uint64_t settled_ms)
{
    bool is_same = l->stored.producer.birth == l->note.producer.birth &&
                   l->stored.producer.edits == l->note.producer.edits;
    return is_same && !c->stage->reads_changes ? UINT64_MAX : settled_ms;
}

/* Walk over the entries of a slot whose windows end in [from_ms, to_ms). */
static struct store_iterator *iterate(const struct ledgers *all, const char *prefix,
                                      uint64_t from_ms, uint64_t to_ms)
{
    char bounds[2][LEDGER_PREFIX_BYTES + sizeof(uint64_t)];
    memcpy(bounds[0], prefix, LEDGER_PREFIX_BYTES);
    memcpy(bounds[1], prefix, LEDGER_PREFIX_BYTES);
    bytes_put_u64(bounds[0] + LEDGER_PREFIX_BYTES, from_ms);
    bytes_put_u64(bounds[1] + LEDGER_PREFIX_BYTES, to_ms);
    return store_iterate(all->c->task->store, STORE_STATE,
                         (struct slice){bounds[0], sizeof bounds[0]},
                         (struct slice){bounds[1], sizeof bounds[1]});
}

static int next_entry(struct store_iterator *i, struct slice *key, struct slice *entry,
                      struct error *e)
{
    int rc = store_next(i, key, entry, e);
    return rc == 1 && key->size <= LEDGER_PREFIX_BYTES + CHANGE_ADDRESS_HEAD_BYTES
               ? ledger_damaged(e)
               : rc;
}

/* The note spares the walk the entries that earlier epochs have removed. */
static int settle_old(struct ledgers *all, struct ledger *l, uint64_t until_ms, struct error *e)
{
    uint64_t from_ms = l->note.settled_ms + 1;
    if (until_ms < from_ms || l->stored.entries == 0) {
        return 0;
    }
    l->note.settled_ms = until_ms;
    OWNED_ITERATOR *i = iterate(all, l->prefix, from_ms, until_ms + 1);
    struct slice key;
    struct slice entry;
    int rc = 0;
    while (rc == 0 && (rc = next_entry(i, &key, &entry, e)) == 1) {
        rc = ledger_settle_entry(all, l, key, entry, e);
    }
    return rc;
}

struct sweep {
    struct ledgers *all;
    struct ledger *l;
    const char *prefix;
    uint64_t stays_ms; /* see stays_until */
};

/* Withdraw the entries of a slot whose ids are not among those that were given. */
static int sweep(void *context, struct merge *m, struct error *e)
{
    const struct sweep *s = context;
    OWNED_ITERATOR *i = iterate(s->all, s->prefix, 0, UINT64_MAX);
    const struct shuffle_entry *seen = NULL;
    struct slice key;
    struct slice entry;
    int has_seen = m == NULL ? 0 : merge_next(m, &seen, e);
    int rc = 0;
    while (rc == 0 && has_seen >= 0 && (rc = next_entry(i, &key, &entry, e)) == 1) {
        struct slice id = {key.data + LEDGER_PREFIX_BYTES, key.size - LEDGER_PREFIX_BYTES};
        int order = 1;
        while (has_seen == 1 &&
               (order = key_compare(seen->key, seen->key_size, id.data, id.size)) < 0) {
            has_seen = merge_next(m, &seen, e);
        }
        uint64_t end_ms = bytes_get_u64(id.data);
        bool is_seen = has_seen == 1 && order == 0;
        if (is_seen) {
            rc = seen->input == SEEN_FORGOTTEN
                     ? ledger_forget_entry(s->all, s->l, key, entry, entry, e)
                     : 0;
        } else {
            bool stays = end_ms != 0 && end_ms <= s->stays_ms;
            rc = stays ? 0 : ledger_withdraw_entry(s->all, s->l, key, entry, e);
        }
    }
    return has_seen < 0 ? has_seen : rc;
}

/* Withdraw the keys that were forgotten, and have not begun again. */
static int take_forgotten(void *context, struct merge *m, struct error *e)
{
    const struct sweep *s = context;
    struct ledgers *all = s->all;
    OWNED_BUFFER last = {.max = SIZE_MAX / 2};
    const struct shuffle_entry *seen = NULL;
    int rc = 0;
    while (rc == 0 && (rc = merge_next(m, &seen, e)) == 1) {
        struct slice id = {seen->key, seen->key_size};
        bool is_gone = seen->input == SEEN_FORGOTTEN && !slice_equal(id, buffer_slice(&last));
        buffer_clear(&last);
        (void)!buffer_append(&last, id.data, id.size);
        all->lookup.keys[0] = ledger_key(all, s->l, id);
        all->lookup.count = 1;
        rc = is_gone ? state_lookup_run(&all->lookup, e) : 0;
        if (rc == 0 && is_gone && all->lookup.found[0].data != NULL) {
            struct slice entry = all->lookup.found[0];
            rc = ledger_forget_entry(all, s->l, all->lookup.keys[0], entry, entry, e);
        }
        arena_reset(&all->keys);
    }
    return rc;
}

static int read_seen(struct sweep *s, shard_read_fn fn, struct error *e)
{
    struct mill_shuffle *seen = &s->all->seen;
    struct merge m;
    int rc = merge_open(&m, &seen, 1, s->all->c->task->shard, e);
    rc = rc == 0 ? fn(s, &m, e) : rc;
    merge_close(&m);
    return rc;
}

/* The reader's last ledger withdraws what came from producers that the script has no more. */
static int sweep_later_slots(struct ledgers *all, const struct ledger *last, struct error *e)
{
    struct ledger l = *last;
    int rc = 0;
    for (uint32_t slot = last->plan->slot + 1u; slot < LIMIT_LEDGER_SLOTS && rc == 0; slot++) {
        l.prefix[STATE_KEY_HEADER_BYTES] = (char)slot;
        rc = ledger_note_read(all->c->task->store, l.prefix, &l.note, e);
        if (rc != 0 || l.note.hash == 0) {
            break;
        }
        rc = sweep(&(struct sweep){all, &l, l.prefix, 0}, NULL, e);
        store_batch_remove(ledger_changes(all, &l), STORE_STATE,
                           (struct slice){l.prefix, sizeof l.prefix});
    }
    return rc;
}

int ledger_finish(struct ledgers *all, struct ledger *l, struct error *e)
{
    uint64_t settled_ms =
        l->plan->has_windows ? ledger_settled_until(all->c->h->graph, all->c->task) : 0;
    struct sweep s = {all, l, l->prefix, stays_until(all->c, l, settled_ms)};
    bool is_changed = l->note.hash != l->stored.hash;
    int rc = is_changed && l->plan->is_last ? sweep_later_slots(all, l, e) : 0;
    if (rc == 0 && all->notes_seen && l->stored.entries > 0) {
        rc = read_seen(&s, l->is_refreshed ? sweep : take_forgotten, e);
    }
    rc = rc == 0 && settled_ms > 0 ? settle_old(all, l, settled_ms, e) : rc;
    if (l->first_put_ms > 0 && l->first_put_ms <= l->note.settled_ms) {
        l->note.settled_ms = l->first_put_ms - 1;
    }
    if (rc == 0 && !ledger_note_equals(&l->note, &l->stored)) {
        ledger_note_put(ledger_changes(all, l), l->prefix, &l->note);
    }
    return rc;
}
