#include "operators/alerts/alert_form.h"

#include "operators/alerts/alert_store.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/msgpack_member.h"

/* Indexes of state_change.tally, which has the change of each count. */
enum { KEYS, PENDING, FIRING, SILENT };

static bool is_value(struct slice value)
{
    size_t size = 0;
    return msgpack_scan(value.data, value.size, &size) == 0 && size == value.size;
}

/* Show {status, since, last, value}; of an awaited key, {status, since}. */
static int show(const struct state_subject *s, const struct key_state *k, struct state_shown *into,
                struct error *e)
{
    struct alert_state state;
    int rc = alert_state_read(k->items[0].value, &state, e);
    if (rc != 0 || !is_value(state.key.latest.value)) {
        return state_form_damaged(s, e);
    }
    const struct alert_key *key = &state.key;
    struct buffer *map = &into->value;
    bool has_since = key->status != ALERT_WELL || key->is_awaited;
    mill_pack_map(map, (key->is_awaited ? 1u : 3u) + has_since);
    msgpack_add_name(map, "status");
    msgpack_add_name(map, alert_status_name(key->status));
    if (has_since) {
        msgpack_add_number(map, "since", (double)((int64_t)key->since_ms + state.offset_ms));
    }
    if (!key->is_awaited) {
        msgpack_add_number(map, "last", (double)((int64_t)key->last_ms + state.offset_ms));
        msgpack_add_name(map, "value");
        (void)!buffer_append(map, key->latest.value.data, key->latest.value.size);
    }
    return 0;
}

static int follow(struct state_change *c, const struct key_state *k, bool is_put, struct error *e)
{
    struct alert_state state;
    if (k->items[0].area != AREA_VALUE) {
        return 0;
    }
    int rc = alert_state_read(k->items[0].value, &state, e);
    if (rc != 0) {
        return rc;
    }
    int64_t more = is_put ? 1 : -1;
    c->tally[KEYS] += more;
    c->tally[PENDING] += state.key.status == ALERT_PENDING ? more : 0;
    c->tally[FIRING] += state.key.status == ALERT_FIRING ? more : 0;
    c->tally[SILENT] += state.key.status == ALERT_SILENT ? more : 0;
    if (alert_is_active(state.key.status)) {
        state_change_item(c, key_item_at(AREA_INDEX, state.key.since_ms, k->key), is_put);
    }
    if (state.key.wake_ms != 0) {
        state_change_item(c, key_item_at(AREA_EARLIER, state.key.wake_ms, k->key), is_put);
    }
    return 0;
}

/* The keys may come from another script, so the next batch judges them again. */
static int finish(struct state_change *c, struct error *e)
{
    struct alert_note note;
    int rc = alert_note_read(&c->at, &note, e);
    note.judged_by = 0;
    note.keys += (uint64_t)c->tally[KEYS];
    note.counts.pending += (uint64_t)c->tally[PENDING];
    note.counts.firing += (uint64_t)c->tally[FIRING];
    note.counts.silent += (uint64_t)c->tally[SILENT];
    state_note_write(&c->at, &alert_note_type, &note);
    return rc;
}

const struct state_form *alert_form_of(const char *kind)
{
    static const struct state_form form = {
        .areas = AREA_BIT(AREA_VALUE) | AREA_BIT(AREA_HELD),
        .has_values = true,
        .values = &alert_value_type,
        .show = show,
        .follow = follow,
        .finish = finish,
    };
    return strcmp(kind, "alert") == 0 ? &form : NULL;
}
