#include "pipeline/stage/edit/edit_keys.h"

#include <stdlib.h>

#include "base/hash.h"
#include "pipeline/data/json/json_exact.h"
#include "pipeline/data/key.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/stage/changes/ledger_note.h"
#include "pipeline/stage/edit/state_lines.h"
#include "pipeline/stage/held.h"
#include "pipeline/state/expiring/expiring_walk.h"
#include "pipeline/state/keys.h"

struct changing {
    struct edit_lines *lines;
    struct edit_operator *of;
    struct state_change change;
    struct key_reader reader;
    struct state_shown shown;
    struct key_items given; /* by the line's `stored` */
    struct key_items made;  /* of its value */

    /* Of the shard. */
    struct key_items changed; /* keys whose held records are replaced */
    struct key_items held;
    struct key_items erased;       /* keys whose value is replaced; a slice may have it */
    struct producer_note producer; /* of the export; all zero: none */
};

/* --- what a line makes of a key --- */

static int read_value(struct slice json, struct buffer *into, struct error *e)
{
    size_t size = 0;
    const char *wrong = json_exact_read(json, true, into);
    if (wrong != NULL || into->failed) {
        return error_set(e, MILL_EINVAL, "%s",
                         wrong != NULL ? wrong : "its value is larger than a state may be, 16 MiB");
    }
    if (msgpack_scan(into->data, into->size, &size) != 0) {
        return error_set(e, MILL_EINVAL, "its value is more than %d tables deep",
                         LIMIT_VALUE_DEPTH_MAX);
    }
    return slice_is(json, "null")
               ? error_set(e, MILL_EINVAL, "a state cannot be null; delete the key instead")
               : 0;
}

/* @param k  in: what is kept beside the value; out: with the value */
static int set_value(struct changing *c, struct slice json, struct key_state *k, struct error *e)
{
    const struct state_subject *s = &c->of->subject;
    OWNED_BUFFER value = {.max = LIMIT_STATE_VALUE_BYTES_MAX};
    if (s->form->set == NULL) {
        return state_form_refuse_value(s, e);
    }
    key_items_clear(&c->made);
    int rc = read_value(json, &value, e);
    rc = rc == 0 ? s->form->set(s, k, buffer_slice(&value), &c->made, e) : rc;
    struct key_state held = key_state_in(k, AREA_HELD);
    for (uint32_t i = 0; i < held.count; i++) {
        key_items_add(&c->made, &held.items[i]);
    }
    *k = key_items_sort(&c->made, k);
    return rc;
}

static int take_stored(struct changing *c, const struct state_line *line, struct key_state *k,
                       struct error *e)
{
    const struct state_subject *s = &c->of->subject;
    key_items_clear(&c->given);
    int is_changed = state_line_unpack_key(s, line, k, &c->given, e);
    if (is_changed < 0) {
        return is_changed;
    }
    *k = key_items_sort(&c->given, k);
    if (state_subject_show(s, k, &c->shown, e) < 0) {
        return error_set(e, MILL_EINVAL, "its \"stored\" is damaged");
    }
    if (k->count > 0 && s->form->admit != NULL && s->form->admit(s, k, e) != 0) {
        return e->code;
    }
    if (is_changed && line->value.size == 0) {
        return error_set(e, MILL_EINVAL, "it has lost its \"value\"");
    }
    return is_changed ? set_value(c, line->value, k, e) : 0;
}

/* @param k  in: what the key has; out: what it is to have */
static int make_state(struct changing *c, struct slice text, struct key_state *k, struct error *e)
{
    struct state_line line;
    int rc = state_line_read(text, &line, e);
    check(rc == 0);
    bool is_whole = line.value.size + line.stored.size > 0;
    if (is_whole + (line.set.size > 0) + (line.deletes.size > 0) != 1 ||
        (line.deletes.size > 0 && !slice_is(line.deletes, "true"))) {
        return error_set(
            e, MILL_EINVAL,
            "a line with a key must have one of \"value\", \"set\" and \"delete\": true");
    }
    if (line.stored.size == 0 && line.other.size > 0) {
        return error_set(e, MILL_EINVAL, "%.*s cannot be given without the \"stored\" of an export",
                         (int)(line.other.size < 60 ? line.other.size : 60), line.other.data);
    }
    if (line.set.size > 0) {
        return set_value(c, line.set, k, e);
    }
    k->count = 0;
    if (line.stored.size > 0) {
        return take_stored(c, &line, k, e);
    }
    return is_whole ? set_value(c, line.value, k, e) : 0;
}

/* --- the store --- */

static void change_deadline(struct changing *c, const struct key_item *value, bool is_put)
{
    const struct value_type *type = c->of->subject.form->values;
    uint64_t time_ms = type != NULL ? value_type_indexed_ms(type, value->value) : 0;
    if (time_ms != 0) {
        struct key_item index = key_item_at(value_type_index(type), time_ms, value->key);
        state_change_item(&c->change, index, is_put);
    }
}

static int change_items(struct changing *c, const struct key_state *k, bool is_put, struct error *e)
{
    const struct state_subject *s = &c->of->subject;
    for (const struct key_item *p = k->items; p < k->items + k->count && p->area != AREA_HELD;
         p++) {
        state_change_item(&c->change, *p, is_put);
        if (p->area == AREA_VALUE) {
            change_deadline(c, p, is_put);
        }
    }
    return k->count > 0 && s->form->follow != NULL ? s->form->follow(&c->change, k, is_put, e) : 0;
}

static int replace(struct changing *c, const struct key_state *old, const struct key_state *new,
                   struct error *e)
{
    int rc = change_items(c, old, false, e);
    rc = rc == 0 ? change_items(c, new, true, e) : rc;
    if (rc != 0) {
        return rc;
    }
    struct key_state held = key_state_in(new, AREA_HELD);
    for (uint32_t i = 0; i < held.count; i++) {
        key_items_add(&c->held, &held.items[i]);
    }
    if (key_state_in(old, AREA_HELD).count > 0) {
        key_items_put(&c->changed, old, AREA_HELD, 0, (struct slice){"", 0});
    }
    if (key_state_in(old, AREA_VALUE).count > 0) {
        key_items_put(&c->erased, old, AREA_VALUE, 0, (struct slice){"", 0});
    }
    c->of->set_count += new->count > 0;
    c->of->deleted_count += new->count == 0 && old->count > 0;
    return 0;
}

static int change_key(struct changing *c, const struct edit_key *line, struct error *e)
{
    struct key_state old = {.key = line->key, .group = line->group};
    int rc = key_reader_advance(&c->reader, &old, e);
    struct key_state new = old;
    rc = rc == 0 ? make_state(c, line->text, &new, e) : rc;
    return rc == 0 ? replace(c, &old, &new, e) : rc;
}

/* --- shards --- */

static int find_changed(const void *wanted, const void *item)
{
    const struct key_state *k = wanted;
    const struct key_item *p = item;
    return k->group != p->group ? k->group - p->group
                                : key_compare(k->key.data, k->key.size, p->key.data, p->key.size);
}

static bool is_changed(const void *context, struct slice key)
{
    const struct key_items *changed = context;
    struct key_state k = key_state_of(key);
    return changed->count > 0 && bsearch(&k, changed->items, changed->count, sizeof *changed->items,
                                         find_changed) != NULL;
}

static int change_held(struct changing *c, bool wants_note, struct error *e)
{
    if (c->held.count == 0 && c->changed.count == 0 && !wants_note) {
        return 0;
    }
    OWNED struct held_record *added = memory_zero((size_t)c->held.count + 1, sizeof *added);
    for (uint32_t i = 0; i < c->held.count; i++) {
        const struct key_item *p = &c->held.items[i];
        added[i] = (struct held_record){p->key, p->time_ms, .value = p->value};
    }
    struct held_edit edit = {is_changed, &c->changed, added, c->held.count, wants_note};
    return held_edit(&c->change.at, &edit, e);
}

static int erase_expiring(struct changing *c, struct error *e)
{
    const struct state_subject *s = &c->of->subject;
    struct expiring_place place = {s->store, s->number, c->change.at.shard};
    OWNED struct slice *keys = memory_zero((size_t)c->erased.count + 1, sizeof *keys);
    for (uint32_t i = 0; i < c->erased.count; i++) {
        keys[i] = c->erased.items[i].key;
    }
    return expiring_erase(&place, c->change.epoch, keys, c->erased.count, c->lines->batch, e);
}

/* Notes of windows are taken only together with the watermark. Other notes are taken if the store
 * lacks them. */
static int take_note(struct changing *c, struct slice name, struct slice value, struct error *e)
{
    const struct state_subject *s = &c->of->subject;
    OWNED_BUFFER key = {.max = KIB};
    OWNED_BUFFER own = {.max = KIB};
    (void)!bytes_add_u16(&key, s->number);
    (void)!buffer_append(&key, name.data, name.size);
    int rc = store_get(s->store, STORE_STATE, buffer_slice(&key), &own, e);
    uint32_t group = bytes_get_u16(name.data) - c->change.at.shard;
    bool is_of_windows = group == STORE_KEPT_GROUP || group == STORE_CHANGES_GROUP;
    if (group == STORE_PRODUCER_GROUP) {
        c->producer.birth = value.size >= sizeof(uint64_t) ? bytes_get_u64(value.data) : 0;
    } else if (is_of_windows ? c->lines->takes_watermark : rc == MILL_ENOENT) {
        store_batch_put(c->lines->batch, STORE_STATE, buffer_slice(&key), value);
    }
    return rc == MILL_ENOENT ? 0 : rc;
}

/* Make the ledgers of a producer of changing rows stale, so that the next batch refreshes what
 * follows it. None of them has the number of this edit's batch. */
static int note_edit(struct changing *c, bool has_keys, struct error *e)
{
    const struct state_subject *s = &c->of->subject;
    struct producer_note n;
    int rc = producer_note_read(s->store, s->number, c->change.at.shard, &n, e);
    bool is_changed = n.birth != 0 ? has_keys : c->producer.birth != 0;
    if (rc == 0 && is_changed) {
        n.birth = n.birth != 0 ? n.birth : c->producer.birth;
        n.edits = n.edits < c->change.epoch ? c->change.epoch : n.edits + 1;
        producer_note_put(c->lines->batch, s->number, c->change.at.shard, &n);
    }
    c->producer.birth = 0;
    return rc;
}

static int end_shard(struct changing *c, bool has_keys, struct error *e)
{
    const struct state_form *form = c->of->subject.form;
    bool holds = (form->areas & AREA_BIT(AREA_HELD)) != 0;
    bool wants_note = false;
    struct reader in;
    int rc = 0;
    reader_init(&in, c->of->notes.size > 0 ? c->of->notes.data : "", c->of->notes.size);
    while (reader_left(&in) > 0 && !in.failed && rc == 0) {
        struct slice name = reader_string(&in);
        struct slice value = reader_string(&in);
        uint32_t group = name.size == 2 || name.size == 3 ? bytes_get_u16(name.data) : 0;
        if (group >= STORE_KEPT_GROUP && group % SHARD_COUNT == c->change.at.shard) {
            wants_note = holds;
            rc = holds ? 0 : take_note(c, name, value, e);
        }
    }
    rc = rc == 0 && holds ? change_held(c, wants_note, e) : rc;
    rc = rc == 0 ? note_edit(c, has_keys, e) : rc;
    rc = rc == 0 ? erase_expiring(c, e) : rc;
    key_items_clear(&c->erased);
    key_items_clear(&c->changed);
    key_items_clear(&c->held);
    return rc == 0 && has_keys && form->finish != NULL ? form->finish(&c->change, e) : rc;
}

static bool is_same_key(const struct edit_key *a, const struct edit_key *b)
{
    return a->operator_index == b->operator_index && slice_equal(a->key, b->key);
}

/* @param at  in: the first line that is not done; out: the line after the shard's lines */
static int change_shard(struct changing *c, uint16_t operator_index, uint32_t *at, struct error *e)
{
    struct edit_lines *l = c->lines;
    uint32_t first = *at;
    int rc = 0;
    for (; rc == 0 && *at < l->key_count && l->keys[*at].operator_index == operator_index &&
           shard_of_group(l->keys[*at].group) == c->change.at.shard;
         ++*at) {
        const struct edit_key *k = &l->keys[*at];
        rc = *at > 0 && is_same_key(k - 1, k)
                 ? error_set(e, MILL_EINVAL, "line %u has the same key", k[-1].line)
                 : change_key(c, k, e);
        rc = edit_lines_note(l, k->line, rc, e);
    }
    return rc == 0 ? end_shard(c, *at > first, e) : rc;
}

/* --- operators that follow their input --- */

static int refuse_follower(const struct state_subject *s, struct error *e)
{
    return error_set(
        e, MILL_EINVAL,
        "\"%s\" follows the changing rows before it, so its state cannot be changed by "
        "itself. Change the operator that gives these rows, such as latest or "
        "debezium; the next batch brings \"%s\" up to date",
        s->name, s->name);
}

/* The lines of its keys are for people to read, so they must be as an export has written them. */
static int check_unchanged(struct changing *c, const struct edit_key *k, struct error *e)
{
    const struct state_subject *s = &c->of->subject;
    struct key_state state = {.key = k->key, .group = k->group};
    struct state_line line;
    int rc = state_line_read(k->text, &line, e);
    check(rc == 0);
    key_items_clear(&c->given);
    bool is_exported = line.stored.size > 0 && line.set.size + line.deletes.size == 0;
    rc = is_exported ? state_line_unpack_key(s, &line, &state, &c->given, e) : 1;
    return rc == 1 ? refuse_follower(s, e) : rc;
}

static bool has_only_followers(const struct edit_lines *l)
{
    for (uint32_t i = 0; i < l->operator_count; i++) {
        if (!l->operators[i].subject.form->follows_input) {
            return false;
        }
    }
    return true;
}

static int change_follower(struct changing *c, uint16_t operator_index, uint32_t at,
                           struct error *e)
{
    struct edit_lines *l = c->lines;
    uint32_t first = at;
    uint32_t mistakes = l->mistake_count;
    int rc = 0;
    for (; rc == 0 && at < l->key_count && l->keys[at].operator_index == operator_index; at++) {
        rc = edit_lines_note(l, l->keys[at].line, check_unchanged(c, &l->keys[at], e), e);
    }
    if (rc != 0 || l->mistake_count > mistakes) {
        return rc;
    }
    rc = has_only_followers(l)
             ? refuse_follower(&c->of->subject, e)
             : whole_state_put(&c->of->whole, &c->of->subject, l->batch, l->remarks, e);
    c->of->set_count = rc == 1 ? at - first : 0;
    return edit_lines_note(l, c->of->line, rc == 1 ? 0 : rc, e);
}

int edit_keys_change(struct edit_lines *l, uint16_t operator_index, int64_t *latest_ms,
                     struct error *e)
{
    struct changing c = {.lines = l, .of = &l->operators[operator_index]};
    const struct state_subject *s = &c.of->subject;
    uint32_t at = 0;
    int rc = 0;
    while (at < l->key_count && l->keys[at].operator_index < operator_index) {
        at++;
    }
    key_reader_init(&c.reader, s->store, s->number, s->form->areas);
    state_shown_init(&c.shown);
    rc = s->form->follows_input ? change_follower(&c, operator_index, at, e) : 0;
    for (uint32_t shard = 0; shard < SHARD_COUNT && rc == 0 && !s->form->follows_input; shard++) {
        struct state_place place = {s->store, s->number, shard, .batch = l->batch};
        c.change = (struct state_change){s, place, l->record->number, *latest_ms, {0}};
        rc = change_shard(&c, operator_index, &at, e);
        *latest_ms = c.change.latest_ms;
    }
    key_reader_deinit(&c.reader);
    state_shown_deinit(&c.shown);
    key_items_deinit(&c.given);
    key_items_deinit(&c.made);
    key_items_deinit(&c.changed);
    key_items_deinit(&c.held);
    key_items_deinit(&c.erased);
    return rc;
}
