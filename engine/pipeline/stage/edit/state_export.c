#include "pipeline/stage/edit/state_export.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/log.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_exact.h"
#include "pipeline/data/key_value.h"
#include "pipeline/flow/watermark.h"
#include "pipeline/stage/edit/state_edit.h"
#include "pipeline/stage/edit/state_lines.h"
#include "pipeline/stage/edit/whole_state.h"
#include "pipeline/state/epoch_record.h"
#include "pipeline/state/keys.h"
#include "pipeline/state/meta.h"

#define BYTES_MAX   (SIZE_MAX / 2)
#define WRITE_BYTES (256 * KIB)

struct exporting {
    struct state_export *x;
    struct buffer lines;
    struct buffer stored;
    struct state_shown shown;
    struct key_items items;
};

static int write_lines(struct exporting *w, size_t from_bytes, struct error *e)
{
    if (w->lines.size < from_bytes) {
        return 0;
    }
    int rc = w->x->write(w->x->context, buffer_slice(&w->lines), e);
    buffer_clear(&w->lines);
    return rc;
}

static void begin_line(struct exporting *w, const char *member, const char *name)
{
    (void)!buffer_printf(&w->lines, "{\"%s\":", member);
    mill_json_string(&w->lines, name, strlen(name));
    buffer_clear(&w->stored);
}

/* --- what the keys go with --- */

static int add_head(struct exporting *w, struct error *e)
{
    struct epoch_record last = {.number = 0};
    int rc = epoch_record_load(w->x->store, &last, e);
    epoch_record_deinit(&last);
    w->x->batch = last.number;
    (void)!buffer_printf(&w->lines, "{\"export\":%d,\"batch\":%" PRIu64, STATE_LINES_VERSION,
                         last.number);
    (void)!bytes_add_u64(&w->stored, (uint64_t)last.time_ms);
    (void)!bytes_add_u64(&w->stored, (uint64_t)last.clock_ms);
    (void)!bytes_add_u64(&w->stored, (uint64_t)last.interval_ms);
    rc = rc == 0 ? meta_find(w->x->store, meta_key(META_CLOCK), &w->stored, e) : rc;
    state_line_end_stored(&w->stored, &w->lines);
    return rc < 0 ? rc : 0;
}

static void add_identity(struct exporting *w, const struct identity *member)
{
    OWNED_BUFFER bytes = {.max = BYTES_MAX};
    struct identity only = *member;
    only.history.born = only.history.since = 0; /* another job numbers its batches otherwise */
    struct identity_set set = {&only, 1, 1, (uint16_t)(member->number + 1)};
    int rc = identity_set_encode(&set, &bytes);
    rc = rc == 0 ? bytes_add_string(&w->stored, bytes.data, bytes.size) : rc;
    check(rc == 0);
}

static int add_event(struct exporting *w, const struct identity *member, struct error *e)
{
    OWNED_WATERMARK mark = watermark_with((struct watermark_options){0});
    int rc = watermark_load(&mark, w->x->store, member->number, e);
    begin_line(w, "event_time", member->identity);
    if (mark.now_ms != WATERMARK_NONE) {
        (void)!buffer_printf(&w->lines, ",\"watermark\":%" PRId64, mark.now_ms);
    }
    add_identity(w, member);
    /* Sources and their partitions are this job's own. */
    struct watermark_record *records[] = {&mark.next.believed, &mark.next.earned_by};
    for (size_t i = 0; i < sizeof records / sizeof(struct watermark_record *); i++) {
        *records[i] = (struct watermark_record){records[i]->time_ms, 0, 0, WATERMARK_NO_OFFSET};
    }
    mark.next.was_reset = false;
    rc = rc == 0 ? watermark_encode(&mark, &w->stored) : rc;
    state_line_end_stored(&w->stored, &w->lines);
    return rc;
}

/* Add the shard's notes (pipeline/state/keys.h): of corrections, of fill, of a ttl or held records,
 * of counted sets, and of changing rows. */
static int add_notes(struct exporting *w, const struct state_subject *s, uint32_t shard,
                     struct error *e)
{
    static const struct {
        uint16_t group;
        size_t size;
    } notes[] = {{STORE_KEPT_GROUP, STATE_KEY_HEADER_BYTES},
                 {STORE_KEPT_GROUP, STATE_KEY_HEADER_BYTES + 1},
                 {STORE_IDLE_GROUP, STATE_KEY_HEADER_BYTES},
                 {STORE_GROWING_GROUP, STATE_KEY_HEADER_BYTES},
                 {STORE_PRODUCER_GROUP, STATE_KEY_HEADER_BYTES},
                 {STORE_CHANGES_GROUP, STATE_KEY_HEADER_BYTES}};
    for (size_t i = 0; i < sizeof notes / sizeof *notes; i++) {
        char key[STATE_KEY_HEADER_BYTES + 1] = {[STATE_KEY_HEADER_BYTES] = 1};
        OWNED_BUFFER value = {.max = KIB};
        store_state_header(key, s->number, (uint16_t)(notes[i].group + shard));
        int rc = store_get(s->store, STORE_STATE, (struct slice){key, notes[i].size}, &value, e);
        if (rc == 0) {
            bool is_of_held = (s->form->areas & AREA_BIT(AREA_HELD)) != 0; /* imports rebuild it */
            (void)!bytes_add_string(&w->stored, key + sizeof s->number,
                                    notes[i].size - sizeof s->number);
            (void)!bytes_add_string(&w->stored, value.data, is_of_held ? 0 : value.size);
        } else if (rc != MILL_ENOENT) {
            return rc;
        }
    }
    return 0;
}

/* --- keys --- */

static void add_members(struct exporting *w, struct slice key)
{
    json_add_text(&w->lines, ",\"key\":");
    json_exact_write(key, &w->lines);
    if (w->shown.value.size > 0) {
        json_add_text(&w->lines, ",\"value\":");
        json_exact_write(buffer_slice(&w->shown.value), &w->lines);
    }
    if (w->shown.more_count > 0) {
        OWNED_BUFFER map = {.max = BYTES_MAX};
        size_t brace = w->lines.size;
        mill_pack_map(&map, w->shown.more_count);
        (void)!buffer_append(&map, w->shown.more.data, w->shown.more.size);
        json_exact_write(buffer_slice(&map), &w->lines);
        w->lines.data[brace] = ',';
    } else {
        json_add_text(&w->lines, "}");
    }
}

static bool is_given_back(struct exporting *w, const struct state_subject *s,
                          const struct key_state *k, const struct state_line *line)
{
    OWNED_BUFFER value = {.max = BYTES_MAX};
    const struct key_state none = {.key = k->key, .group = k->group};
    struct error e;
    key_items_clear(&w->items);
    return k->count == 1 && w->shown.more_count == 0 && s->form->set != NULL &&
           !slice_is(line->value, "null") && json_exact_read(line->value, true, &value) == NULL &&
           s->form->set(s, &none, buffer_slice(&value), &w->items, &e) == 0 &&
           w->items.count == 1 && w->items.items[0].area == k->items[0].area &&
           w->items.items[0].time_ms == 0 && k->items[0].time_ms == 0 &&
           slice_equal(w->items.items[0].value, k->items[0].value);
}

static int add_key(struct exporting *w, const struct state_subject *s, const struct key_state *k,
                   struct error *e)
{
    OWNED_BUFFER key = {.max = BYTES_MAX};
    struct state_line line;
    size_t begin = w->lines.size;
    int rc = state_subject_show(s, k, &w->shown, e);
    if (rc != 1 || !key_to_msgpack(k->key, &key)) {
        return rc == 1 ? state_form_damaged(s, e) : rc;
    }
    w->x->key_count++;
    begin_line(w, "operator", s->name);
    add_members(w, buffer_slice(&key));
    if (state_line_read((struct slice){w->lines.data + begin, w->lines.size - begin}, &line, e) !=
        0) {
        return error_prefix(e, "%s: a value cannot be exported: ", s->name);
    }
    if (is_given_back(w, s, k, &line)) {
        json_add_text(&w->lines, "\n");
        return 0;
    }
    struct key_state detached = *k;
    if (s->form->follows_input) {
        detached.count = 0; /* the parts have its items */
    } else if (s->form->detach != NULL) {
        key_items_clear(&w->items);
        rc = s->form->detach(s, k, &w->items, e);
        detached = key_items_sort(&w->items, k);
    }
    state_line_pack_key(s, &line, &detached, &w->stored);
    w->lines.size--; /* remove the closing brace */
    state_line_end_stored(&w->stored, &w->lines);
    return rc < 0 ? rc : 0;
}

static void warn_of_long_line(const struct state_subject *s, struct slice key)
{
    OWNED_BUFFER text = {.max = BYTES_MAX};
    (void)!json_add_key(&text, key.data, key.size);
    log_warn("%s: the line of the key %.*s has more than 256 MiB, so it cannot be imported. To "
             "move this state, use `tidemill backup`",
             s->name, (int)text.size, text.data);
}

static int add_keys(struct exporting *w, const struct state_subject *s, struct error *e)
{
    struct key_reader reader;
    struct key_state k;
    int rc = 0;
    key_reader_init(&reader, s->store, s->number, s->form->areas);
    while (rc == 0 && (rc = key_reader_next(&reader, &k, e)) == 1) {
        size_t begin = w->lines.size;
        rc = add_key(w, s, &k, e);
        if (w->lines.size - begin > STATE_EDIT_BYTES_MAX) {
            warn_of_long_line(s, k.key);
        }
        rc = rc == 0 ? write_lines(w, WRITE_BYTES, e) : rc;
    }
    key_reader_deinit(&reader);
    return rc;
}

static int add_parts(struct exporting *w, const struct state_subject *s, struct error *e)
{
    struct whole_state_reader reader = {.subject = s};
    int rc = 0;
    while (rc == 0 && !reader.has_ended) {
        begin_line(w, "operator", s->name);
        rc = whole_state_next(&reader, &w->stored, e);
        (void)!buffer_printf(&w->lines, ",\"part\":%" PRIu32, reader.count);
        state_line_end_stored(&w->stored, &w->lines);
        rc = rc == 0 ? write_lines(w, WRITE_BYTES, e) : rc;
    }
    whole_state_reader_deinit(&reader);
    return rc;
}

static int add_operator(struct exporting *w, const struct identity *member, struct error *e)
{
    struct state_subject s;
    int rc = state_subject_init(&s, w->x->store, member, e);
    begin_line(w, "operator", s.name);
    (void)!buffer_printf(&w->lines, ",\"kind\":\"%s\"", s.kind);
    add_identity(w, member);
    for (uint32_t shard = 0; shard < SHARD_COUNT && rc == 0 && !s.form->follows_input; shard++) {
        rc = add_notes(w, &s, shard, e);
    }
    state_line_end_stored(&w->stored, &w->lines);
    rc = rc == 0 && !s.form->is_hidden ? add_keys(w, &s, e) : rc;
    rc = rc == 0 && s.form->follows_input && w->x->operator_name.size == 0 ? add_parts(w, &s, e)
                                                                           : rc;
    state_subject_deinit(&s);
    return rc;
}

static int add_all(struct exporting *w, const struct identity_set *set, struct error *e)
{
    const struct identity *only = NULL;
    if (w->x->operator_name.size > 0) {
        only = state_form_find(set, w->x->operator_name, e);
        if (only == NULL || state_form_of(only)->is_cache) {
            return only == NULL ? MILL_EINVAL : state_form_refuse_cache(only->identity, e);
        }
    }
    int rc = add_head(w, e);
    for (uint32_t i = 0; i < set->count && rc == 0; i++) {
        const struct identity *member = &set->items[i];
        rc = member->is_present && member->category == IDENTITY_EVENT ? add_event(w, member, e) : 0;
    }
    for (uint32_t i = 0; i < set->count && rc == 0; i++) {
        const struct identity *member = &set->items[i];
        const struct state_form *form = member->is_present ? state_form_of(member) : NULL;
        if (form != NULL && !form->is_cache && (only == NULL || only == member)) {
            rc = add_operator(w, member, e);
        } else if (form == NULL && only == NULL && member->is_present &&
                   member->category == IDENTITY_STATE) {
            rc = error_set(e, MILL_EREFUSED,
                           "this program has no operator %s, so it cannot export %s; use a "
                           "program that has it, or name another operator",
                           member->kind, member->identity);
        }
    }
    return rc == 0 ? write_lines(w, 1, e) : rc;
}

int state_export_run(struct state_export *x, struct error *e)
{
    struct exporting w = {x, .lines.max = BYTES_MAX, .stored.max = BYTES_MAX};
    OWNED_IDENTITIES set = {0};
    state_shown_init(&w.shown);
    int rc = state_subject_identities(x->store, &set, e);
    rc = rc == 0 ? add_all(&w, &set, e) : rc;
    state_shown_deinit(&w.shown);
    key_items_deinit(&w.items);
    buffer_deinit(&w.lines);
    buffer_deinit(&w.stored);
    return rc;
}
