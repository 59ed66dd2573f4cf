#include "format/table/table_row.h"

#include "data/json/json_escape.h"
#include "data/json/json_read.h"
#include "data/scan.h"

enum rank { RANK_OTHER_CASE, RANK_FIELD, RANK_KEY_OR_WINDOW };

struct cursor {
    const char *at;
    const char *end;
};

struct token {
    struct slice text; /* empty: there is none */
    bool has_escape;
};

struct table_row *table_row_create(struct table_layout *layout)
{
    struct table_row *r = memory_zero(1, sizeof *r);
    r->layout = layout;
    arena_init(&r->arena);
    return r;
}

void table_row_destroy(struct table_row *r)
{
    arena_deinit(&r->arena);
    memory_free(r);
}

static int reject_syntax(struct error *why)
{
    return error_set(why, MILL_EREJECTED, "the row is not valid JSON");
}

/* --- tokens --- */

static inline void skip_blanks(struct cursor *c)
{
    while (c->at < c->end && (uint8_t)*c->at <= ' ') {
        c->at++;
    }
}

static inline bool take(struct cursor *c, char byte)
{
    skip_blanks(c);
    if (c->at == c->end || *c->at != byte) {
        return false;
    }
    c->at++;
    return true;
}

static inline const char *end_of_other(const char *at, const char *end)
{
    if (end - at >= (ptrdiff_t)sizeof(bytes16) && *at != '{' && *at != '[') {
        bytes16 bytes = scan_load(at);
        uint32_t found = scan_bits((bytes == ',') | ((bytes | 0x20) == '}') | (bytes <= ' '));
        if (found != 0) {
            return at + __builtin_ctz(found);
        }
    }
    return json_skip(at, end);
}

static inline __attribute__((always_inline)) struct token take_token(struct cursor *c)
{
    skip_blanks(c);
    struct token t = {{c->at, 0}, false};
    if (c->at < c->end && *c->at == '"') {
        const char *at = scan_to_quote(c->at + 1, c->end);
        while (c->end - at > 2 && *at == '\\') {
            t.has_escape = true;
            at = scan_to_quote(at + 2, c->end);
        }
        c->at = at < c->end && *at == '"' ? at + 1 : c->at;
    } else {
        c->at = end_of_other(c->at, c->end);
    }
    t.text.size = (size_t)(c->at - t.text.data);
    return t;
}

static struct token token_of(struct slice json)
{
    struct cursor c = {json.data, json.data + json.size};
    return take_token(&c);
}

/* --- fields --- */

static inline __attribute__((always_inline)) void put(struct table_row *r, uint32_t column,
                                                      struct token t, enum rank rank)
{
    if (column == TABLE_NO_COLUMN || t.text.size == 0 || r->layout->columns[column].is_left_out) {
        return;
    }
    struct table_slot *s = &r->slots[column];
    if (s->row != r->number) {
        s->row = r->number;
        s->value.notes = 0;
        r->filled[r->count++] = (uint16_t)column;
    } else {
        /* Next to the exact name, one in another case is just a field that `columns` lacks. */
        bool is_lost = (rank == RANK_OTHER_CASE) == (s->rank == RANK_OTHER_CASE);
        s->value.notes |= is_lost && !slice_equal(t.text, s->value.token) ? TABLE_NOTE_TWICE : 0;
        if (rank <= s->rank) {
            return;
        }
    }
    s->value.token = t.text;
    s->value.has_escape = t.has_escape;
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

static int read_name(struct table_row *r, struct token t, struct target *to, struct error *why)
{
    if (t.text.size == 0 || t.text.data[0] != '"') {
        return reject_syntax(why);
    }
    struct slice name = {t.text.data + 1, t.text.size - 2};
    if (t.has_escape) {
        char *into = arena_alloc(&r->arena, name.size);
        name = (struct slice){into, json_unescape(name.data, name.size, into)};
    }
    return name.size == SIZE_MAX ? reject_syntax(why) : find_target(r->layout, name, to, why);
}

static inline bool take_name(struct cursor *c, const struct table_column *column)
{
    size_t size = column->name_size;
    skip_blanks(c);
    if ((size_t)(c->end - c->at) < size + 2 || c->at[0] != '"' || c->at[size + 1] != '"' ||
        !column->has_plain_name || memcmp(c->at + 1, column->name, size) != 0) {
        return false;
    }
    c->at += size + 2;
    return true;
}

/* @param from  after the opening brace */
static int split_fields(struct table_row *r, struct cursor *from, struct error *why)
{
    if (take(from, '}')) {
        return 0;
    }
    const struct table_layout *l = r->layout;
    struct cursor c = *from; /* a local one stays in registers */
    uint32_t *expected = &r->first;
    do {
        struct target to = {*expected, RANK_FIELD};
        if ((to.column >= l->count || !take_name(&c, &l->columns[to.column])) &&
            read_name(r, take_token(&c), &to, why) != 0) {
            return MILL_EREJECTED;
        }
        bool has_colon = take(&c, ':');
        struct token value = take_token(&c);
        if (!has_colon || value.text.size == 0) {
            return reject_syntax(why);
        }
        if (to.column != TABLE_NO_COLUMN) {
            put(r, to.column, value, to.rank);
            *expected = to.column;
            expected = &r->slots[to.column].next;
        }
    } while (take(&c, ','));
    *from = c;
    return take(from, '}') ? 0 : reject_syntax(why);
}

static int split_value(struct table_row *r, struct cursor *c, struct error *why)
{
    struct table_layout *l = r->layout;
    if (!l->has_value && take(c, '{')) {
        return split_fields(r, c, why);
    }
    struct token value = take_token(c);
    if (value.text.size == 0) {
        return reject_syntax(why);
    }
    if (slice_is(value.text, "null") || l->value[0] == '\0') {
        return 0;
    }
    struct target to;
    if (find_target(l, (struct slice){l->value, strlen(l->value)}, &to, why) != 0) {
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
    struct slice parts[LIMIT_KEY_COLUMNS_MAX];
    uint32_t count = l->key_count;
    uint32_t found = 0;
    for (uint32_t i = 0; i < count; i++) {
        parts[i] = json_member_text(key, l->columns[l->keys[i]].name);
        found += parts[i].size > 0;
    }
    if (found == 0 || found != json_count(key)) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        put(r, l->keys[i], token_of(parts[i]), RANK_KEY_OR_WINDOW);
    }
    return true;
}

static int split_key(struct table_row *r, struct token key, struct error *why)
{
    const struct table_layout *l = r->layout;
    if (l->key_count == 0 || (key.text.data[0] == '{' && put_key_fields(r, key.text))) {
        return 0;
    }
    if (l->key_count == 1) {
        put(r, l->keys[0], key, RANK_KEY_OR_WINDOW);
        return 0;
    }
    struct cursor c = {key.text.data, key.text.data + key.text.size};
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

static void put_bound(struct table_row *r, const char *name, struct slice json)
{
    uint32_t column = table_layout_find(r->layout, (struct slice){name, strlen(name)}, NULL);
    put(r, column, token_of(json), RANK_KEY_OR_WINDOW);
}

static int split_pair(struct table_row *r, struct cursor *c, struct error *why)
{
    bool is_list = take(c, '[');
    struct token key = take_token(c);
    if (!is_list || key.text.size == 0 || !take(c, ',')) {
        return error_set(why, MILL_EREJECTED, "the row is not a pair");
    }
    if (split_key(r, key, why) != 0 || split_value(r, c, why) != 0) {
        return MILL_EREJECTED;
    }
    if (take(c, ',')) {
        struct slice window = take_token(c).text;
        put_bound(r, "window_start", json_member_text(window, "start_ms"));
        put_bound(r, "window_end", json_member_text(window, "end_ms"));
    }
    return take(c, ']') ? 0 : reject_syntax(why);
}

int table_row_split(struct table_row *r, struct slice text, struct error *why)
{
    struct cursor c = {text.data, text.data + text.size};
    if (r->arena.bytes > 0) {
        arena_reset(&r->arena);
    }
    r->number++;
    r->count = 0;
    int rc = r->layout->is_keyed ? split_pair(r, &c, why) : split_value(r, &c, why);
    skip_blanks(&c);
    return rc == 0 && c.at < c.end ? reject_syntax(why) : rc;
}
