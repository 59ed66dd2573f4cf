#include "pipeline/stage/edit/state_lines.h"

#include "base/hash.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_check.h"
#include "pipeline/data/json/json_exact.h"
#include "pipeline/data/json/json_read.h"

#define BYTES_MAX (SIZE_MAX / 2)

/* --- members --- */

/* Return a hash of a JSON value that does not depend on its spelling. */
static uint64_t digest_of(struct slice json)
{
    OWNED_BUFFER value = {.max = BYTES_MAX};
    if (json.size == 0) {
        return 0;
    }
    return json_exact_read(json, false, &value) == NULL ? hash_bytes(value.data, value.size)
                                                        : hash_bytes(json.data, json.size);
}

static struct slice *member_named(struct state_line *line, struct slice name)
{
    const struct {
        const char *name;
        struct slice *member;
    } members[] = {
        {"\"key\"", &line->key},       {"\"operator\"", &line->operator_name},
        {"\"value\"", &line->value},   {"\"stored\"", &line->stored},
        {"\"set\"", &line->set},       {"\"delete\"", &line->deletes},
        {"\"export\"", &line->export}, {"\"event_time\"", &line->event_time},
        {"\"part\"", &line->part},
    };
    for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
        if (slice_is(name, members[i].name)) {
            return members[i].member;
        }
    }
    return NULL;
}

int state_line_read(struct slice text, struct state_line *line, struct error *e)
{
    struct mill_cursor c;
    struct json_item item;
    size_t at = 0;
    *line = (struct state_line){.other_digest = 0};
    const char *wrong = json_check(text, &at);
    if (wrong != NULL) {
        return error_set(e, MILL_EINVAL, "this is not JSON: %s at byte %zu", wrong, at + 1);
    }
    text = json_trim(text);
    if (text.data[0] != '{' || !mill_json_begin(&c, text.data, text.size)) {
        return error_set(e, MILL_EINVAL,
                         "a line must be an object, such as {\"key\": 1, \"value\": 2}");
    }
    while (json_next_item(&c, &item)) {
        struct slice *member = member_named(line, item.name);
        if (member != NULL && member->size > 0) {
            return error_set(e, MILL_EINVAL, "it has %.*s twice", (int)item.name.size,
                             item.name.data);
        }
        if (member != NULL) {
            *member = item.value;
            continue;
        }
        line->other = item.name;
        line->other_digest +=
            hash_bytes_seeded(item.name.data, item.name.size, digest_of(item.value));
    }
    return 0;
}

/* --- `stored` --- */

void state_line_end_stored(struct buffer *bytes, struct buffer *into)
{
    uint64_t sum = hash_bytes_seeded(bytes->data, bytes->size, STATE_LINES_VERSION);
    (void)!bytes_add_u32(bytes, (uint32_t)sum);
    json_add_text(into, ",\"stored\":");
    json_add_base64(into, bytes->data, bytes->size);
    json_add_text(into, "}\n");
    into->failed = into->failed || bytes->failed;
}

static int damaged(struct error *e)
{
    return error_set(e, MILL_EINVAL, "its \"stored\" was changed after the export");
}

int state_line_read_stored(const struct state_line *line, struct buffer *into, struct error *e)
{
    OWNED_ARENA arena = {0};
    struct mill_cell text = {.kind = MILL_EMPTY};
    size_t size = SIZE_MAX;
    if (line->stored.size > 0) {
        text = json_cell(line->stored, &arena);
    }
    if (text.kind == MILL_STRING && buffer_reserve(into, (size_t)text.len + 1) == 0) {
        size = json_read_base64(text.ptr, text.len, (uint8_t *)into->data);
    }
    if (size == SIZE_MAX || size < sizeof(uint32_t)) {
        return damaged(e);
    }
    into->size = size - sizeof(uint32_t);
    uint64_t sum = hash_bytes_seeded(into->data, into->size, STATE_LINES_VERSION);
    return bytes_get_u32(into->data + into->size) == (uint32_t)sum ? 0 : damaged(e);
}

/* --- a key --- */

/* Each line says which form its decimals have, since a file may have only some of an export. */
static uint64_t meaning_of(const struct state_subject *s, bool is_by_value)
{
    uint64_t kind = hash_bytes(s->kind, strlen(s->kind)) + s->form->reads_changes;
    return hash_bytes_seeded(s->detail, strlen(s->detail), kind) + is_by_value;
}

/* Keys are converted as they are read, but a set or a sketch is taken as it was stored. */
static int check_meaning(const struct state_subject *s, uint64_t meaning, struct error *e)
{
    bool is_by_value = meaning == meaning_of(s, true);
    if (!is_by_value && meaning != meaning_of(s, false)) {
        return error_set(e, MILL_EINVAL, "it is the state of another operator than %s%s%s", s->kind,
                         *s->detail == '\0' ? "" : " of ", s->detail);
    }
    if (!is_by_value && s->has_decimal_sets) {
        return error_set(e, MILL_EINVAL,
                         "it is of the first edition, and its distinct values may be decimals, "
                         "which v2 would count again. Import it into a job of the first edition, "
                         "and move that job to v2");
    }
    return 0;
}

void state_line_pack_key(const struct state_subject *s, const struct state_line *line,
                         const struct key_state *detached, struct buffer *into)
{
    (void)!bytes_add_u64(into, meaning_of(s, s->is_by_value));
    (void)!bytes_add_u16(into, s->version);
    (void)!bytes_add_u16(into, s->version_before);
    (void)!bytes_add_u64(into, digest_of(line->value));
    (void)!bytes_add_u64(into, line->other_digest);
    if (s->form->needs_same_time) {
        (void)!bytes_add_u64(into, (uint64_t)s->time_ms);
    }
    for (uint32_t i = 0; i < detached->count; i++) {
        const struct key_item *p = &detached->items[i];
        (void)!bytes_add_u8(into, p->area);
        (void)!bytes_add_u64(into, p->time_ms);
        (void)!bytes_add_string(into, p->rest.data, p->area == AREA_HELD ? 0 : p->rest.size);
        (void)!bytes_add_string(into, p->value.data, p->value.size);
    }
}

int state_line_check_version(const struct state_subject *s, uint16_t version, uint16_t before,
                             struct error *e)
{
    if (version != s->version) {
        return error_set(e, MILL_EINVAL,
                         "it has version %u of the state, and the job version %u. Import it into a "
                         "new data directory, where a start migrates it",
                         version, s->version);
    }
    if (before != 0 && before != s->version_before) {
        return error_set(e, MILL_EINVAL,
                         "it was exported while states of version %u were migrated; export it "
                         "when that is over",
                         before);
    }
    return 0;
}

static bool fits_area(const struct state_subject *s, const struct key_item *p)
{
    bool has_rest = p->area == AREA_ELEMENT || p->area == AREA_KEPT || p->area == AREA_GROWING ||
                    p->area == AREA_GROUP;
    bool has_time = p->area == AREA_PANE || p->area == AREA_ELEMENT || p->area == AREA_EARLIER ||
                    p->area == AREA_HELD || p->area == AREA_GROUP;
    return p->area < AREA_COUNT && (s->form->areas & AREA_BIT(p->area)) != 0 &&
           p->rest.size <= (has_rest ? 2 * LIMIT_KEY_BYTES_MAX : 0) &&
           p->time_ms < (has_time ? (uint64_t)1 << 62 : 1);
}

static int read_items(const struct state_subject *s, struct reader *in, const struct key_state *k,
                      struct key_items *into, struct error *e)
{
    while (reader_left(in) > 0) {
        char number[sizeof into->count];
        struct key_item p = {.key = k->key, .group = k->group, .area = reader_u8(in)};
        p.time_ms = reader_u64(in);
        p.rest = reader_string(in);
        p.value = reader_string(in);
        if (in->failed || !fits_area(s, &p)) {
            return damaged(e);
        }
        if (p.area == AREA_HELD) {
            bytes_put_u32(number, into->count);
            p.rest = (struct slice){number, sizeof number};
        }
        key_items_add(into, &p);
    }
    return 0;
}

int state_line_unpack_key(const struct state_subject *s, const struct state_line *line,
                          const struct key_state *k, struct key_items *into, struct error *e)
{
    OWNED_BUFFER bytes = {.max = BYTES_MAX};
    int rc = state_line_read_stored(line, &bytes, e);
    if (rc != 0) {
        return rc;
    }
    struct reader in = reader_of(buffer_slice(&bytes));
    rc = check_meaning(s, reader_u64(&in), e);
    if (rc != 0) {
        return rc;
    }
    uint16_t version = reader_u16(&in);
    rc = state_line_check_version(s, version, reader_u16(&in), e);
    bool is_changed = reader_u64(&in) != digest_of(line->value);
    if (reader_u64(&in) != line->other_digest && rc == 0) {
        return error_set(e, MILL_EINVAL,
                         "only its key and its value can be changed. Without \"stored\" and the "
                         "other members, the key gets the value alone");
    }
    if (s->form->needs_same_time && reader_u64(&in) != (uint64_t)s->time_ms && rc == 0) {
        return error_set(
            e, MILL_EINVAL,
            "cannot import this window's state: it is valid only for the batch of the export, and "
            "this job is at another batch; import it into a new data directory");
    }
    rc = rc == 0 ? read_items(s, &in, k, into, e) : rc;
    return rc != 0 ? rc : in.failed ? damaged(e) : is_changed;
}
