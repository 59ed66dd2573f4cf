#include "pipeline/format/table/table_row.h"

#include "base/check.h"
#include "pipeline/data/json/json_escape.h"
#include "pipeline/data/json/json_read.h"

enum rank { RANK_OTHER_CASE, RANK_FIELD, RANK_KEY_OR_WINDOW };

struct cursor {
    const char *at;
    const char *end;
};

struct table_row *table_row_create(struct table_layout *layout)
{
    struct table_row *r = memory_zero(1, sizeof *r);
    r->layout = layout;
    buffer_init(&r->padded, INT32_MAX);
    return r;
}

void table_row_destroy(struct table_row *r)
{
    buffer_deinit(&r->padded);
    arena_deinit(&r->arena);
    memory_free(r);
}

static int reject_syntax(struct error *why)
{
    return error_set(why, MILL_EREJECTED, "the row is not valid JSON");
}

/* --- tokens --- */

/* The zeros after the row stop skip_blanks and take. */
static inline void skip_blanks(struct cursor *c)
{
    while (__builtin_expect((uint8_t)(*c->at - 1) < ' ', 0)) {
        c->at++;
    }
}

static inline bool take(struct cursor *c, char byte)
{
    skip_blanks(c);
    if (*c->at != byte) {
        return false;
    }
    c->at++;
    return true;
}

static struct table_token take_token(struct cursor *c)
{
    skip_blanks(c);
    struct table_token t = table_token_read(c->at, c->end);
    c->at += t.text.size;
    return t;
}

/* @param json  a slice of the row, or empty */
static struct table_token token_of(struct slice json)
{
    return json.size > 0 ? table_token_read(json.data, json.data + json.size)
                         : (struct table_token){.text = json};
}

/* --- fields --- */

static inline void fill(struct table_row *r, uint32_t column)
{
    r->slots[column].row = r->number;
    r->slots[column].value.notes = 0;
    r->filled[r->count++] = (uint16_t)column;
}

static void put(struct table_row *r, uint32_t column, struct table_token t, enum rank rank)
{
    if (column == TABLE_NO_COLUMN || t.text.size == 0) {
        return;
    }
    if (r->layout->columns[column].is_left_out) {
        t.kind = KIND_NULL; /* it is not written, but its text is compared with a second value */
    }
    struct table_slot *s = &r->slots[column];
    if (s->row != r->number) {
        fill(r, column);
    } else {
        /* Beside the exact name, a name in another case is just a field that `columns` lacks. */
        bool is_lost = (rank == RANK_OTHER_CASE) == (s->rank == RANK_OTHER_CASE);
        s->value.notes |=
            is_lost && !slice_equal(t.text, s->value.token.text) ? TABLE_NOTE_TWICE : 0;
        if (rank <= s->rank) {
            return;
        }
    }
    s->value.token = t;
    s->rank = (uint8_t)rank;
}

/* Where a field goes. */
struct target {
    uint32_t column; /* TABLE_NO_COLUMN: it is left out */
    enum rank rank;
};

static int find_target(struct table_layout *l, struct slice name, struct target *to,
                       struct error *why)
{
    uint32_t similar = 0;
    *to = (struct target){table_layout_find(l, name, &similar), RANK_FIELD};
    if (to->column != TABLE_NO_COLUMN) {
        return 0;
    }
    if (l->is_fixed) {
        *to = (struct target){similar, RANK_OTHER_CASE};
        return 0;
    }
    to->column = l->count;
    if (table_layout_add(l, name) == NULL) {
        return error_set(why, MILL_EREJECTED,
                         "a file has at most %d columns, with names of up to %d bytes; choose some "
                         "with columns, or put each row into one with value",
                         LIMIT_COLUMNS_MAX, (int)LIMIT_FILE_COLUMN_BYTES);
    }
    return 0;
}

static int read_name(struct table_row *r, struct table_token t, struct target *to,
                     struct error *why)
{
    if (t.text.size == 0 || t.text.data[0] != '"') {
        return reject_syntax(why);
    }
    struct slice name = {t.text.data + 1, t.text.size - 2};
    if (t.kind == KIND_UNUSUAL) {
        char *into = arena_alloc(&r->arena, name.size);
        name = (struct slice){into, json_unescape(name.data, name.size, into)};
    }
    return name.size == SIZE_MAX ? reject_syntax(why) : find_target(r->layout, name, to, why);
}

/*
 * Splits off a field that was not predicted.
 * @param expected  learns the field's name; out: the next prediction
 */
static int split_field(struct table_row *r, struct cursor *c, struct json_key **expected,
                       struct error *why)
{
    const char *start = c->at;
    struct target to = {TABLE_NO_COLUMN, RANK_FIELD};
    if (read_name(r, take_token(c), &to, why) != 0) {
        return MILL_EREJECTED;
    }
    bool has_colon = take(c, ':');
    struct table_token value = take_token(c);
    if (!has_colon || value.text.size == 0) {
        return reject_syntax(why);
    }
    put(r, to.column, value, to.rank);
    size_t size = (size_t)(value.text.data - start);
    /* A new column may be taken back, so it is not predicted yet. */
    if (to.column < r->old_count && to.rank == RANK_FIELD && size <= JSON_KEY_BYTES &&
        !r->layout->columns[to.column].is_left_out) {
        json_key_set(*expected, start, (uint32_t)size, (int32_t)to.column);
        *expected = &r->slots[to.column].next;
    }
    return 0;
}

/* Takes fields as long as they match the prediction. @return whether another field follows */
static bool split_predicted(struct table_row *r, struct cursor *from, struct json_key **expected)
{
    struct cursor c = *from; /* a local copy stays in registers */
    struct json_key *key = *expected;
    bool has_more = true;
    while (has_more && key->size > 0 && json_key_has(key, c.at)) {
        struct table_slot *s = &r->slots[key->field];
        struct table_token t = table_token_read(c.at + key->size, c.end);
        if (s->row == r->number || t.text.size == 0 || (uint8_t)t.text.data[0] <= ' ') {
            break;
        }
        s->value.token = t;
        s->rank = RANK_FIELD;
        fill(r, (uint32_t)key->field);
        key = &s->next;
        c.at = t.text.data + t.text.size;
        has_more = take(&c, ',');
    }
    from->at = c.at;
    *expected = key;
    return has_more;
}

/* @param c  after the opening brace */
static int split_fields(struct table_row *r, struct cursor *c, struct error *why)
{
    if (take(c, '}')) {
        return 0;
    }
    struct json_key *expected = &r->first;
    while (split_predicted(r, c, &expected)) {
        if (split_field(r, c, &expected, why) != 0) {
            return MILL_EREJECTED;
        }
        if (!take(c, ',')) {
            break;
        }
    }
    return take(c, '}') ? 0 : reject_syntax(why);
}

static int split_value(struct table_row *r, struct cursor *c, struct error *why)
{
    struct table_layout *l = r->layout;
    if (!l->has_value && take(c, '{')) {
        return split_fields(r, c, why);
    }
    struct table_token value = take_token(c);
    if (value.text.size == 0) {
        return reject_syntax(why);
    }
    if (value.kind == KIND_NULL || l->value[0] == '\0') {
        return 0;
    }
    struct target to;
    if (find_target(l, slice_of(l->value), &to, why) != 0) {
        return MILL_EREJECTED;
    }
    if (to.column == TABLE_NO_COLUMN) {
        return error_set(
            why, MILL_EREJECTED, "the value has no fields; name its column with value = \"NAME\"%s",
            l->is_keyed && l->key_count == 0 ? ", and the key's with key = \"NAME\"" : "");
    }
    put(r, to.column, value, RANK_FIELD);
    return 0;
}

/* --- pairs --- */

/* @return false: the key has other fields than its columns, and nothing was put */
static bool put_key_fields(struct table_row *r, struct slice key)
{
    const struct table_layout *l = r->layout;
    struct slice values[LIMIT_KEY_COLUMNS_MAX];
    uint32_t count = l->key_count;
    uint32_t found = 0;
    for (uint32_t i = 0; i < count; i++) {
        values[i] = json_member_text(key, l->columns[l->keys[i]].name);
        found += values[i].size > 0;
    }
    if (found == 0 || found != json_count(key)) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        put(r, l->keys[i], token_of(values[i]), RANK_KEY_OR_WINDOW);
    }
    return true;
}

static int split_key(struct table_row *r, struct table_token key, struct error *why)
{
    const struct table_layout *l = r->layout;
    if (l->key_count == 0 || (key.text.data[0] == '{' && put_key_fields(r, key.text))) {
        return 0;
    }
    if (l->key_count == 1) {
        put(r, l->keys[0], key, RANK_KEY_OR_WINDOW);
        return 0;
    }
    struct cursor c = {key.text.data, r->padded.data + r->padded.size};
    uint32_t count = 0;
    while (count < l->key_count && take(&c, count == 0 ? '[' : ',')) {
        put(r, l->keys[count++], take_token(&c), RANK_KEY_OR_WINDOW);
    }
    if (count < l->key_count || !take(&c, ']')) {
        return error_set(why, MILL_EREJECTED,
                         "the option key has %u columns, but the key is not a list of %u",
                         l->key_count, l->key_count);
    }
    return 0;
}

static int split_window(struct table_row *r, struct slice window, struct error *why)
{
    static const struct {
        const char *column, *in_ms, *as_local;
    } bounds[] = {{"window_start", "start_ms", "local_start"},
                  {"window_end", "end_ms", "local_end"}};
    for (size_t i = 0; i < sizeof bounds / sizeof *bounds; i++) {
        struct slice name = slice_of(bounds[i].column);
        uint32_t column = table_layout_find(r->layout, name, NULL);
        bool is_local = column != TABLE_NO_COLUMN && r->layout->columns[column].is_local;
        struct slice json =
            json_member_text(window, is_local ? bounds[i].as_local : bounds[i].in_ms);
        if (is_local && json.size == 0) { /* a dead letter that is retried */
            return error_set(why, MILL_EREJECTED,
                             "the row was made without local times; retry it with "
                             "local_times = false");
        }
        put(r, column, token_of(json), RANK_KEY_OR_WINDOW);
    }
    return 0;
}

static int split_pair(struct table_row *r, struct cursor *c, struct error *why)
{
    bool is_list = take(c, '[');
    struct table_token key = take_token(c);
    if (!is_list || key.text.size == 0 || !take(c, ',')) {
        return error_set(why, MILL_EREJECTED, "the row is not a pair");
    }
    if (split_key(r, key, why) != 0 || split_value(r, c, why) != 0) {
        return MILL_EREJECTED;
    }
    if (take(c, ',') && split_window(r, take_token(c).text, why) != 0) {
        return MILL_EREJECTED;
    }
    return take(c, ']') ? 0 : reject_syntax(why);
}

int table_row_split(struct table_row *r, struct slice text, struct error *why)
{
    r->padded.size = 0;
    check(buffer_reserve(&r->padded, text.size + LIMIT_TEXT_PADDING) == 0);
    check(buffer_append(&r->padded, text.data, text.size) == 0);
    memset(r->padded.data + text.size, 0, LIMIT_TEXT_PADDING);
    struct cursor c = {r->padded.data, r->padded.data + text.size};
    r->old_count = r->layout->count;
    if (r->arena.bytes > 0) {
        arena_reset(&r->arena);
    }
    r->number++;
    r->count = 0;
    int rc = r->layout->is_keyed ? split_pair(r, &c, why) : split_value(r, &c, why);
    skip_blanks(&c);
    return rc == 0 && c.at < c.end ? reject_syntax(why) : rc;
}
