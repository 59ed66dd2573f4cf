#include "pipeline/stage/edit/edit_lines.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/text.h"
#include "pipeline/data/json/json_exact.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/data/key.h"
#include "pipeline/data/key_value.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/sort.h"
#include "pipeline/flow/watermark.h"
#include "pipeline/state/meta.h"

#define BYTES_MAX     (SIZE_MAX / 2)
#define MISTAKE_BYTES 360
#define LEFT_OUT      1

int edit_lines_note(struct edit_lines *l, uint32_t line, int rc, const struct error *e)
{
    if (rc != MILL_EINVAL) {
        return rc;
    }
    struct edit_mistake carried = {line, text_format("%.*s", MISTAKE_BYTES, e->message)};
    for (uint32_t i = 0; i < EDIT_MISTAKES_SHOWN && carried.text != NULL; i++) {
        if (l->mistakes[i].text == NULL || carried.line < l->mistakes[i].line) {
            struct edit_mistake later = l->mistakes[i];
            l->mistakes[i] = carried;
            carried = later;
        }
    }
    memory_free(carried.text);
    l->mistake_count++;
    return 0;
}

/* --- members --- */

/* Return a JSON string as text that borrows `into`; NULL: it is not a string, or is empty. */
static const char *name_of(struct edit_lines *l, struct slice json, struct buffer *into)
{
    struct mill_cell name = json_cell(json, &l->arena);
    bool is_name = name.kind == MILL_STRING && buffer_append(into, name.ptr, name.len) == 0 &&
                   buffer_append_byte(into, 0) == 0;
    return is_name && name.len > 0 ? into->data : NULL;
}

/* In a fork: find the member that the job knew by `name`. The fork's script may have renamed the
 * member. It then has the same number, unless the fork began before the job had that member; in
 * that case it is the only member with another name at the same place. */
static const struct identity *find_recorded(const struct edit_lines *l,
                                            enum identity_category category, const char *name)
{
    const struct identity_set *recorded = l->edit->recorded;
    const struct identity *was = recorded == NULL ? NULL : identity_named(recorded, category, name);
    const struct identity *in_place = NULL;
    uint32_t count = 0;
    for (uint32_t i = 0; was != NULL && i < l->members.count; i++) {
        const struct identity *own = &l->members.items[i];
        if (own->category != category || !own->is_present || strcmp(own->kind, was->kind) != 0) {
            continue;
        }
        if (own->number == was->number) {
            return own;
        }
        if (strcmp(own->place, was->place) == 0 &&
            identity_named(recorded, category, own->identity) == NULL) {
            in_place = own;
            count++;
        }
    }
    return count == 1 && identity_named(&l->members, category, name) == NULL ? in_place : NULL;
}

static const struct identity *find_operator(const struct edit_lines *l, struct slice name,
                                            struct error *e)
{
    if (l->is_new && l->members.count == 0) {
        error_set(e, MILL_EINVAL,
                  "no batch of the job has run, so its operators are not known. Start it first, or "
                  "import all lines of an export");
        return NULL;
    }
    const struct identity_set *named = l->edit->recorded != NULL ? l->edit->recorded : &l->members;
    const struct identity *found = state_form_find(named, name, e);
    if (found == NULL || l->edit->recorded == NULL) {
        return found;
    }
    const struct identity *now = find_recorded(l, IDENTITY_STATE, found->identity);
    name = (struct slice){found->identity, strlen(found->identity)};
    return now != NULL ? now : state_form_find(&l->members, name, e);
}

static int open_operator(struct edit_lines *l, const struct identity *member, uint16_t *index,
                         struct error *e)
{
    for (*index = 0; *index < l->operator_count; ++*index) {
        if (l->operators[*index].subject.number == member->number) {
            return 0;
        }
    }
    if (state_form_of(member)->is_cache) {
        return state_form_refuse_cache(member->identity, e);
    }
    l->operators =
        memory_room(l->operators, l->operator_count, &l->operator_capacity, sizeof *l->operators);
    struct edit_operator *o = &l->operators[l->operator_count++];
    *o = (struct edit_operator){.notes.max = BYTES_MAX};
    int rc = state_subject_init(&o->subject, l->store, member, e);
    o->subject.time_ms = l->record->time_ms;
    o->subject.clock_ms = l->record->clock_ms;
    return rc;
}

/* @param name  out: borrows `text`; empty: the only operator. @return 0, LEFT_OUT, MILL_EINVAL */
static int read_operator_name(struct edit_lines *l, const struct state_line *line,
                              struct buffer *text, struct slice *name, struct error *e)
{
    *name = l->edit->operator_name;
    if (line->operator_name.size == 0) {
        return 0;
    }
    if (name_of(l, line->operator_name, text) == NULL) {
        return error_set(e, MILL_EINVAL, "\"operator\" must be the name of an operator");
    }
    struct slice own = {text->data, text->size - 1};
    bool is_wanted = name->size == 0 || slice_equal(*name, own);
    *name = own;
    return is_wanted ? 0 : LEFT_OUT;
}

/* Read the identity that `stored` begins with. @param one  out, also after a failure */
static int read_identity(const struct state_line *line, enum identity_category category,
                         struct buffer *bytes, struct identity_set *one, struct slice *rest,
                         struct error *e)
{
    *one = (struct identity_set){.count = 0};
    if (line->stored.size == 0) {
        return error_set(e, MILL_EINVAL, "it has no \"key\"");
    }
    int rc = state_line_read_stored(line, bytes, e);
    if (rc != 0) {
        return rc;
    }
    struct reader in = reader_of(buffer_slice(bytes));
    rc = identity_set_decode(reader_string(&in), one, NULL);
    *rest = reader_bytes(&in, reader_left(&in));
    bool is_sound = rc == 0 && one->count == 1 && one->items[0].category == category &&
                    one->items[0].is_present &&
                    (category != IDENTITY_STATE || state_form_of(one->items) != NULL);
    return is_sound ? 0 : error_set(e, MILL_EINVAL, "its \"stored\" belongs to another line");
}

/* If the store is new, move the member of `one` to the store's members, under the name that its
 * line gives. */
static int adopt(struct edit_lines *l, struct identity_set *one, const char *name, struct error *e)
{
    struct identity *member = one->items;
    check(member != NULL);
    if (!l->is_new || identity_named(&l->members, member->category, name) != NULL) {
        return 0;
    }
    if (l->members.count >= LIMIT_STAGES_MAX + LIMIT_EVENT_TIMES_MAX) {
        return error_set(e, MILL_EINVAL, "the lines have more operators than a job can have");
    }
    if (strcmp(member->identity, name) != 0) {
        memory_free(member->identity);
        member->identity = memory_text(name);
        member->is_named = true;
    }
    member->number = l->members.next_number++;
    *identity_set_add(&l->members) = *member;
    one->count = 0;
    return 0;
}

/* --- lines without a key --- */

static int read_head(struct edit_lines *l, const struct state_line *line, struct error *e)
{
    OWNED_BUFFER bytes = {.max = KIB};
    if (!slice_is(line->export, TEXT_OF(STATE_LINES_VERSION))) {
        return error_set(e, MILL_EINVAL, "it was exported by a newer tidemill; use that one");
    }
    int rc = state_line_read_stored(line, &bytes, e);
    if (rc != 0 || !l->is_new || l->operator_count > 0) {
        return rc;
    }
    struct reader in = reader_of(buffer_slice(&bytes));
    l->record->time_ms = (int64_t)reader_u64(&in);
    l->record->clock_ms = (int64_t)reader_u64(&in);
    l->record->interval_ms = (int64_t)reader_u64(&in);
    if (!in.failed && reader_left(&in) > 0) {
        meta_put(l->batch, meta_key(META_CLOCK), reader_bytes(&in, reader_left(&in)));
    }
    return 0;
}

/* A watermark that has begun to move stays: a leap would pass windows without closing them. */
static int take_watermark(struct edit_lines *l, const struct identity *member, struct slice record,
                          struct error *e)
{
    OWNED_WATERMARK given = watermark_with((struct watermark_options){0});
    OWNED_WATERMARK own = watermark_with((struct watermark_options){0});
    int rc = watermark_load(&own, l->store, member->number, e);
    if (rc == 0 && watermark_decode(&given, record, NULL) != 0) {
        rc = error_set(e, MILL_EINVAL, "its \"stored\" belongs to another line");
    }
    if (rc == 0 && own.largest_ms == WATERMARK_NONE && own.now_ms == WATERMARK_NONE) {
        meta_put(l->batch, store_key_watermark(member->number), record);
        l->takes_watermark = true;
    } else if (rc == 0 && own.now_ms != given.now_ms && given.now_ms != WATERMARK_NONE) {
        (void)!buffer_printf(l->remarks, "%s keeps its watermark, which is %s\n", member->identity,
                             own.now_ms > given.now_ms
                                 ? "later than the export's: windows that it has passed give no "
                                   "row, and timers that it has passed are due"
                                 : "earlier than the export's: windows that had closed there may "
                                   "open again");
    }
    return rc;
}

static int read_event(struct edit_lines *l, const struct state_line *line, struct error *e)
{
    OWNED_BUFFER text = {.max = BYTES_MAX};
    OWNED_BUFFER bytes = {.max = BYTES_MAX};
    OWNED_IDENTITIES one = {0};
    struct slice record = {0};
    const char *name = name_of(l, line->event_time, &text);
    if (name == NULL) {
        return error_set(e, MILL_EINVAL, "\"event_time\" must be the name of an event_time()");
    }
    int rc = read_identity(line, IDENTITY_EVENT, &bytes, &one, &record, e);
    rc = rc == 0 ? adopt(l, &one, name, e) : rc;
    const struct identity *member = find_recorded(l, IDENTITY_EVENT, name);
    member = member != NULL ? member : identity_named(&l->members, IDENTITY_EVENT, name);
    if (rc == 0 && (member == NULL || !member->is_present)) {
        (void)!buffer_printf(l->remarks, "the job has no %s, so that watermark is left out\n",
                             name);
        return 0;
    }
    return rc == 0 ? take_watermark(l, member, record, e) : rc;
}

static int check_operator(const struct state_subject *s, const struct identity *given,
                          struct error *e)
{
    if (strcmp(s->kind, given->kind) != 0 || strcmp(s->detail, given->detail) != 0) {
        return error_set(e, MILL_EINVAL, "\"%s\" was %s%s%s, and the job's is %s%s%s", s->name,
                         given->kind, *given->detail == '\0' ? "" : " of ", given->detail, s->kind,
                         *s->detail == '\0' ? "" : " of ", s->detail);
    }
    if (s->form->reads_changes != given->reads_changes) {
        return error_set(e, MILL_EINVAL,
                         "\"%s\" took %s, and the job's takes %s; leave its lines out", s->name,
                         given->reads_changes ? "changing rows" : "events",
                         given->reads_changes ? "events" : "changing rows");
    }
    return state_line_check_version(s, given->version, 0, e);
}

/* What an output has shown is of no use for another output, or for another target. */
static bool is_unwanted(const struct edit_lines *l, const struct identity *given, const char *name)
{
    const struct identity *own = identity_named(&l->members, IDENTITY_STATE, name);
    return identity_is_derived(given) &&
           (own == NULL || !own->is_present || strcmp(own->target, given->target) != 0 ||
            strcmp(own->content, given->content) != 0);
}

static int read_operator(struct edit_lines *l, const struct state_line *line, struct slice name,
                         uint32_t number, struct error *e)
{
    OWNED_BUFFER bytes = {.max = BYTES_MAX};
    OWNED char *text = memory_copy(name.size == 0 ? "" : name.data, name.size);
    OWNED_IDENTITIES one = {0};
    struct slice notes = {0};
    uint16_t index = 0;
    int rc = read_identity(line, IDENTITY_STATE, &bytes, &one, &notes, e);
    rc = rc == 0 && name.size > 0 ? adopt(l, &one, text, e) : rc;
    if (rc == 0 && one.count > 0 && is_unwanted(l, one.items, text)) {
        texts_add(&l->unwanted, memory_text(text));
        return 0;
    }
    const struct identity *member = rc == 0 ? find_operator(l, name, e) : NULL;
    rc = member != NULL ? open_operator(l, member, &index, e) : MILL_EINVAL;
    if (rc == 0 && one.count > 0) {
        rc = check_operator(&l->operators[index].subject, one.items, e);
    }
    if (rc == 0) {
        (void)!buffer_append(&l->operators[index].notes, notes.data, notes.size);
        l->operators[index].line = number;
    }
    return rc;
}

static int read_part(struct edit_lines *l, const struct state_line *line, struct slice name,
                     uint32_t number, struct error *e)
{
    OWNED_BUFFER bytes = {.max = BYTES_MAX};
    uint16_t index = 0;
    for (uint32_t i = 0; i < l->unwanted.count; i++) {
        if (slice_is(name, l->unwanted.items[i])) {
            return 0;
        }
    }
    const struct identity *member = find_operator(l, name, e);
    int rc = member != NULL ? open_operator(l, member, &index, e) : MILL_EINVAL;
    rc = rc == 0 ? state_line_read_stored(line, &bytes, e) : rc;
    if (rc != 0) {
        return rc;
    }
    struct edit_operator *o = &l->operators[index];
    o->line = number;
    return whole_state_add(&o->whole, &o->subject, buffer_slice(&bytes), e);
}

/* --- lines with a key --- */

static int read_key(struct edit_lines *l, const struct state_line *line, struct slice name,
                    struct edit_key *k, struct error *e)
{
    OWNED_BUFFER value = {.max = BYTES_MAX};
    OWNED_BUFFER key = {.max = LIMIT_KEY_BYTES_MAX};
    size_t size = 0;
    const struct identity *member = find_operator(l, name, e);
    int rc = member != NULL ? open_operator(l, member, &k->operator_index, e) : MILL_EINVAL;
    if (rc != 0) {
        return rc;
    }
    if (json_exact_read(line->key, false, &value) != NULL ||
        msgpack_scan(value.data, value.size, &size) != 0 ||
        !key_of_msgpack(buffer_slice(&value), &key) || key.failed) {
        return error_set(e, MILL_EINVAL,
                         "this is not a key; a key is text, a number, true, false or a list, of at "
                         "most 64 KiB");
    }
    if (l->operators[k->operator_index].subject.is_by_value) {
        key_make_by_value(&key);
    }
    l->operators[k->operator_index].line = k->line;
    k->key = arena_slice(&l->arena, buffer_slice(&key));
    k->group = key_state_of(k->key).group;
    l->keys = memory_room(l->keys, l->key_count, &l->key_capacity, sizeof *k);
    l->keys[l->key_count++] = *k;
    return 0;
}

static int read_line(struct edit_lines *l, struct slice text, uint32_t number, struct error *e)
{
    OWNED_BUFFER name_text = {.max = BYTES_MAX};
    struct state_line line;
    struct slice name;
    int rc = state_line_read(text, &line, e);
    if (rc == 0 && line.key.size == 0 && line.export.size + line.event_time.size > 0) {
        return line.export.size > 0 ? read_head(l, &line, e) : read_event(l, &line, e);
    }
    rc = rc == 0 ? read_operator_name(l, &line, &name_text, &name, e) : rc;
    if (rc != 0) {
        l->left_out += rc == LEFT_OUT && line.key.size > 0;
        return rc == LEFT_OUT ? 0 : rc;
    }
    struct edit_key k = {.text = text, .line = number};
    return line.key.size > 0    ? read_key(l, &line, name, &k, e)
           : line.part.size > 0 ? read_part(l, &line, name, number, e)
                                : read_operator(l, &line, name, number, e);
}

static int by_key(const void *left, const void *right)
{
    const struct edit_key *a = left;
    const struct edit_key *b = right;
    int order = a->operator_index - b->operator_index;
    order = order != 0 ? order : a->group - b->group;
    order = order != 0 ? order : key_compare(a->key.data, a->key.size, b->key.data, b->key.size);
    return order != 0 ? order : (a->line > b->line) - (a->line < b->line);
}

int edit_lines_read(struct edit_lines *l, struct error *e)
{
    struct slice rest = l->edit->text;
    int rc = state_subject_identities(l->store, &l->members, e);
    l->is_new = l->members.count == 0;
    for (uint32_t number = 1; rest.size > 0 && rc == 0; number++) {
        const char *end = memchr(rest.data, '\n', rest.size);
        size_t size = end == NULL ? rest.size : (size_t)(end - rest.data) + 1;
        struct slice text = {rest.data, size};
        rest = (struct slice){rest.data + size, rest.size - size};
        if (json_trim(text).size > 0) {
            rc = edit_lines_note(l, number, read_line(l, text, number, e), e);
        }
    }
    sort_array(l->keys, l->key_count, sizeof *l->keys, by_key);
    return rc;
}

void edit_lines_deinit(struct edit_lines *l)
{
    for (uint32_t i = 0; i < l->operator_count; i++) {
        state_subject_deinit(&l->operators[i].subject);
        buffer_deinit(&l->operators[i].notes);
        whole_state_deinit(&l->operators[i].whole);
    }
    for (uint32_t i = 0; i < EDIT_MISTAKES_SHOWN; i++) {
        memory_free(l->mistakes[i].text);
    }
    identity_set_deinit(&l->members);
    texts_clear(&l->unwanted);
    memory_free(l->operators);
    memory_free(l->keys);
    arena_deinit(&l->arena);
}
