#include "pipeline/stage/state_form.h"

#include <inttypes.h>

#include "base/hash.h"
#include "base/overrides.h"
#include "base/text.h"
#include "pipeline/data/aggregate/sketch.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/msgpack_member.h"
#include "pipeline/flow/lineage.h"
#include "pipeline/flow/watermark.h"
#include "pipeline/stage/stage.h"
#include "pipeline/state/epoch_record.h"
#include "pipeline/state/meta.h"
#include "pipeline/state/value_version.h"

#define SHOWN_BYTES_MAX ((size_t)1 << 30)
#define META_BYTES_MAX  ((size_t)1 << 30)
#define BUCKETS_MAX     1024 /* more than a histogram has */

/* --- which form --- */

const struct state_form *state_form_of(const struct identity *member)
{
    if (member->category != IDENTITY_STATE) {
        return NULL;
    }
    for (const struct stage_ops *const *ops = stage_kinds; *ops != NULL; ops++) {
        const struct state_form *form =
            (*ops)->form_of != NULL ? (*ops)->form_of(member->kind) : NULL;
        if (form != NULL && form->reads_changes == member->reads_changes) {
            return form;
        }
    }
    return NULL;
}

bool state_form_is_listed(const struct identity *member)
{
    const struct state_form *form = member->is_present ? state_form_of(member) : NULL;
    return form != NULL && !form->is_hidden;
}

const struct identity *state_form_find(const struct identity_set *set, struct slice name,
                                       struct error *e)
{
    const struct identity *last[3] = {NULL, NULL, NULL}; /* the last operator of each rank */
    uint32_t counts[3] = {0, 0, 0};
    OWNED_BUFFER names = {.max = OVERRIDE_NAMES_BYTES_MAX};
    for (uint32_t k = 0; k < set->count; k++) {
        const struct identity *i = &set->items[k];
        const struct state_form *form = i->is_present ? state_form_of(i) : NULL;
        if (form != NULL && name.size > 0 && slice_is(name, i->identity)) {
            return i;
        }
        if (form != NULL && !form->is_hidden && !identity_is_derived(i)) {
            int rank = form->has_values ? 2 : form->is_result;
            last[rank] = i;
            counts[rank]++;
        }
    }
    int best = counts[2] > 0 ? 2 : counts[1] > 0;
    if (name.size == 0 && counts[best] == 1) {
        return last[best];
    }
    for (uint32_t k = 0; k < set->count; k++) {
        if (state_form_is_listed(&set->items[k])) {
            override_add_name(&names, set->items[k].identity);
        }
    }
    error_set(e, MILL_EINVAL,
              names.size == 0 ? "no operator of the job has a state for each key%.*s"
                              : "name an operator with a state for each key: %.*s",
              (int)names.size, names.size == 0 ? "" : names.data);
    return NULL;
}

/* --- the operator --- */

int state_subject_identities(struct store *store, struct identity_set *set, struct error *e)
{
    OWNED_BUFFER graph = {.max = META_BYTES_MAX};
    *set = (struct identity_set){.next_number = 1};
    int rc = meta_find(store, meta_key(META_GRAPH), &graph, e);
    return rc == 1 ? identity_set_decode(buffer_slice(&graph), set, e) : rc;
}

static int lower_watermark(struct state_subject *s, uint16_t event, bool ignores_clock,
                           struct error *e)
{
    OWNED_WATERMARK w = watermark_with((struct watermark_options){0});
    int rc = watermark_load(&w, s->store, event, e);
    int64_t ms = ignores_clock ? watermark_without_clock(&w, w.earned_ms) : w.now_ms;
    s->watermark_ms = ms < s->watermark_ms ? ms : s->watermark_ms;
    return rc;
}

/* A store that only an earlier release has run does not say which event times an operator goes by,
 * so assume all. A session before the operator would hold its watermark back by 1 ms, and an outer
 * join by more. */
static struct identity_times guess_times(const struct identity_set *set, uint16_t number)
{
    struct identity_times times = {.events = UINT64_MAX};
    for (uint32_t k = 0; k < set->count; k++) {
        const struct identity *i = &set->items[k];
        if (i->is_present && i->category == IDENTITY_STATE && i->number != number) {
            times.behind_ms += text_starts_with(i->kind, "session_");
            times.events = text_ends_with(i->kind, "outer_join") ? 0 : times.events;
        }
    }
    return times;
}

static int find_watermark(struct state_subject *s, struct identity_times times, struct error *e)
{
    OWNED_IDENTITIES set = {0};
    int rc = state_subject_identities(s->store, &set, e);
    times = times.events != 0 ? times : guess_times(&set, s->number);
    s->watermark_ms = WATERMARK_END;
    for (uint32_t k = 0; k < set.count && rc == 0; k++) {
        const struct identity *i = &set.items[k];
        if (i->is_present && i->category == IDENTITY_EVENT) {
            rc =
                (times.events & 1) != 0 ? lower_watermark(s, i->number, times.ignores_clock, e) : 0;
            times.events >>= 1;
        }
    }
    bool is_known = s->watermark_ms != WATERMARK_END && s->watermark_ms >= times.behind_ms;
    s->watermark_ms = is_known ? s->watermark_ms - times.behind_ms : WATERMARK_NONE;
    return rc;
}

static int find_times(struct state_subject *s, struct error *e)
{
    struct epoch_record last = {.number = 0};
    int rc = epoch_record_load(s->store, &last, e);
    s->time_ms = last.time_ms;
    s->clock_ms = last.clock_ms;
    epoch_record_deinit(&last);
    return rc;
}

int state_subject_init(struct state_subject *s, struct store *store, const struct identity *member,
                       struct error *e)
{
    *s = (struct state_subject){
        .store = store,
        .form = state_form_of(member),
        .number = member->number,
        .version = member->version,
        .version_before = member->version_before,
        .kind = memory_text(member->kind),
        .name = memory_text(member->identity),
        .detail = memory_text(member->detail),
        .aggregates = memory_text(member->aggregates == NULL ? "" : member->aggregates),
        .stored_names = memory_text(member->stored_names),
        .is_by_value = lineage_has_reading(member->lineage, "equal_numbers", "on"),
        .has_decimal_sets = lineage_has_reading(member->lineage, "decimal_sets", "on"),
    };
    int rc = find_watermark(s, member->times, e);
    return rc == 0 ? find_times(s, e) : rc;
}

void state_subject_deinit(struct state_subject *s)
{
    memory_free(s->kind);
    memory_free(s->name);
    memory_free(s->detail);
    memory_free(s->aggregates);
    memory_free(s->stored_names);
}

/* --- showing --- */

void state_shown_init(struct state_shown *shown)
{
    *shown = (struct state_shown){.value.max = SHOWN_BYTES_MAX, .more.max = SHOWN_BYTES_MAX};
}

void state_shown_deinit(struct state_shown *shown)
{
    buffer_deinit(&shown->value);
    buffer_deinit(&shown->more);
}

static bool show_held(const struct key_state *k, struct state_shown *into)
{
    struct key_state held = key_state_in(k, AREA_HELD);
    if (held.count > 0) {
        mill_pack_array(state_shown_more(into, "held"), held.count);
    }
    for (uint32_t i = 0; i < held.count; i++) {
        mill_pack_map(&into->more, 2);
        msgpack_add_number(&into->more, "time", (double)held.items[i].time_ms);
        msgpack_add_name(&into->more, "value");
        if (!state_form_add_value(held.items[i].value, &into->more)) {
            return false;
        }
    }
    return true;
}

int state_subject_show(const struct state_subject *s, const struct key_state *k,
                       struct state_shown *into, struct error *e)
{
    buffer_clear(&into->value);
    buffer_clear(&into->more);
    into->more_count = 0;
    int rc = k->count > 0 && k->items[0].area != AREA_HELD ? s->form->show(s, k, into, e) : 0;
    if (rc == 0 && !show_held(k, into)) {
        return state_form_damaged(s, e);
    }
    if (rc == 0 && (into->value.failed || into->more.failed)) {
        return error_set(e, MILL_ELIMIT, "%s: the state of a key is too large to be shown",
                         s->name);
    }
    return rc != 0 ? rc : into->value.size > 0 || into->more_count > 0;
}

/* --- for the forms --- */

int state_form_damaged(const struct state_subject *s, struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "%s: the state of a key is damaged", s->name);
}

int state_form_refuse_value(const struct state_subject *s, struct error *e)
{
    return error_set(e, MILL_EINVAL,
                     "the value of %s is only a part of its state, so it cannot be set. Its "
                     "keys can be deleted, and imported as they were exported",
                     s->kind);
}

int state_form_refuse_cache(const char *name, struct error *e)
{
    return error_set(e, MILL_EINVAL,
                     "%s only keeps the answers of its server until their ttl is over; they cannot "
                     "be changed or moved",
                     name);
}

struct buffer *state_shown_more(struct state_shown *shown, const char *name)
{
    msgpack_add_name(&shown->more, name);
    shown->more_count++;
    return &shown->more;
}

bool state_form_add_value(struct slice value, struct buffer *into)
{
    size_t size = 0;
    if (value.size == 0 || msgpack_scan(value.data, value.size, &size) != 0 || size != value.size) {
        return false;
    }
    (void)!buffer_append(into, value.data, value.size);
    return true;
}

void state_form_add_list(const struct buffer *items, uint32_t count, struct buffer *into)
{
    mill_pack_array(into, count);
    (void)!buffer_append(into, items->data, items->size);
    into->failed = into->failed || items->failed;
}

void state_form_begin_side(const struct state_subject *s, uint32_t side, struct buffer *into)
{
    if (side == 0) {
        (s->is_raw ? mill_pack_array : mill_pack_map)(into, 2);
    }
    if (!s->is_raw) {
        msgpack_add_name(into, side == 0 ? "left" : "right");
    }
}

void state_form_add_digest(uint64_t digest, struct buffer *into)
{
    OWNED char *text = text_format("%016" PRIx64, digest);
    msgpack_add_name(into, "digest");
    mill_pack_string(into, text, strlen(text));
}

void state_form_add_percentiles(struct slice sketch, double count, struct buffer *into)
{
    static const double percents[] = {0, 50, 90, 99, 100};
    static const char *const names[] = {"p0", "p50", "p90", "p99", "p100"};
    enum { COUNT = sizeof percents / sizeof *percents };
    double values[COUNT];
    percentile_find(sketch, percents, COUNT, values);
    mill_pack_map(into, 2 + COUNT);
    msgpack_add_number(into, "count", count);
    state_form_add_digest(hash_bytes(sketch.data, sketch.size), into);
    for (size_t i = 0; i < COUNT; i++) {
        msgpack_add_number(into, names[i], values[i]);
    }
}

/* Show how many values are at most each bound, up to the first bound that covers all values. */
void state_form_add_histogram(struct slice sketch, struct buffer *into)
{
    double counts[BUCKETS_MAX + 1];
    uint32_t count = 1;
    sketch_read_histogram(sketch, BUCKETS_MAX, counts);
    while (counts[count - 1] < counts[BUCKETS_MAX]) {
        count++;
    }
    mill_pack_array(into, count);
    for (uint32_t i = 0; i < count; i++) {
        mill_pack_number(into, counts[i]);
    }
}

int state_form_show_versioned(const struct state_subject *s, struct slice stored,
                              struct state_shown *into, struct error *e)
{
    uint16_t version = value_version_take(&stored);
    if (version != s->version) {
        mill_pack_number(state_shown_more(into, "version"), version);
    }
    return state_form_add_value(stored, &into->value) ? 0 : state_form_damaged(s, e);
}

void state_change_item(struct state_change *c, struct key_item item, bool is_put)
{
    if (is_put) {
        state_put(&c->at, item, item.value);
    } else {
        state_remove(&c->at, item);
    }
}
