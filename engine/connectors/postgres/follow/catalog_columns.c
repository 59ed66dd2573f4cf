/*
 * The columns of a followed table: which of them its rows have, and under which names.
 */
#include <inttypes.h>

#include "base/hash.h"
#include "connectors/postgres/follow/table_reading.h"
#include "pipeline/data/doubts.h"

static bool has_name(const char *names, const char *name)
{
    OWNED char *line = text_format("\n%s\n", name);
    return names != NULL && strstr(names, line) != NULL;
}

bool pg_table_wants(const struct pg_table *t, const char *column)
{
    return (t->wanted == NULL || has_name(t->wanted, column)) && !has_name(t->left_out, column);
}

/* --- the columns of the rows --- */

enum {
    COLUMN_NUMBER,
    COLUMN_NAME,
    COLUMN_TYPE,
    COLUMN_DEFINITION,
    COLUMN_VERSION,
    COLUMN_IS_DROPPED,
    COLUMN_GENERATED,
    COLUMN_IS_FILLED,
    COLUMN_MAY_READ,
    COLUMN_KEY_PLACE,
    COLUMN_IS_LISTED, /* empty: the publication has no column list */
    COLUMN_WIDTH
};

static void note_column(struct table_reading *r, char *const *v)
{
    struct pg_shape *shape = &r->table->shape;
    pg_mix(&shape->columns, v[COLUMN_DEFINITION]);
    if (shape->last_column <= r->earlier->last_column) {
        r->known_columns = shape->columns;
    } else if (*v[COLUMN_IS_FILLED] == 't' || *v[COLUMN_IS_DROPPED] == 't' ||
               r->table->wanted != NULL) {
        r->has_filled_column = true;
    }
}

static void leave_out(struct pg_table *t, const char *name)
{
    OWNED char *before = t->left_out;
    t->left_out = text_format("%s%s\n", before == NULL ? "\n" : before, name);
}

static void ignore_column(struct table_reading *r, char *const *v)
{
    struct pg_table *t = r->table;
    const char *name = v[COLUMN_NAME];
    const char *seen = t->wanted != NULL ? t->wanted : r->reads->fields;
    r->needs_new_column =
        r->needs_new_column || seen == NULL || has_name(seen, name) || *v[COLUMN_KEY_PLACE] != '\0';
    t->shape.ignores_columns = true;
    leave_out(t, name);
}

static int skip_unlisted(const struct table_reading *r, char *const *v, struct error *e)
{
    struct pg_table *t = r->table;
    const char *name = v[COLUMN_NAME];
    bool is_key = *v[COLUMN_KEY_PLACE] != '\0';
    if (is_key || has_name(t->wanted, name)) {
        return error_set(e, MILL_EIO,
                         "the publication's column list lacks \"%s\" of %s; %sask the "
                         "administrator to add it%s",
                         name, t->quoted, is_key ? "" : "take it out of the option columns, or ",
                         is_key ? ", since it is a part of the key" : "");
    }
    if (t->wanted == NULL && has_name(r->reads->names, name)) {
        OWNED char *topic = text_format("%s.%s", t->quoted, name);
        doubts_note(topic,
                    "%s: the script reads \"%s\", but the publication's column list leaves that "
                    "column of %s out. The option columns ends this warning",
                    r->catalog->slot, name, t->quoted);
    }
    leave_out(t, name);
    return 0;
}

static int take_column(struct table_reading *r, char *const *v, struct error *e)
{
    struct pg_table *t = r->table;
    const char *name = v[COLUMN_NAME];
    uint64_t key_place = pg_number(v[COLUMN_KEY_PLACE]);
    bool is_dropped = *v[COLUMN_IS_DROPPED] == 't';
    bool is_sent = is_dropped || *v[COLUMN_GENERATED] == '\0' || *v[COLUMN_IS_LISTED] == 't' ||
                   (*v[COLUMN_GENERATED] == 's' && r->catalog->sends_generated);
    r->has_unsent_column = r->has_unsent_column || !is_sent;
    if (r->ignores_new_columns && pg_number(v[COLUMN_NUMBER]) > r->earlier->last_column) {
        ignore_column(r, v);
        return 0;
    }
    t->shape.last_column = pg_number(v[COLUMN_NUMBER]);
    pg_mix(&t->shape.column_versions, v[COLUMN_VERSION]);
    if (*v[COLUMN_IS_LISTED] == 'f') {
        return skip_unlisted(r, v, e);
    }
    if (key_place == 0 && !pg_table_wants(t, name)) {
        return 0;
    }
    if (!is_sent && (key_place != 0 || t->wanted != NULL)) {
        return error_set(e, MILL_EIO,
                         "the server does not send the generated column \"%s\" of %s; %s", name,
                         t->quoted,
                         key_place != 0 ? "give the table a key of other columns, or poll a query"
                                        : "compute it in the script");
    }
    if (!is_sent) {
        OWNED char *topic = text_format("%s.%s", t->quoted, name);
        doubts_note(topic,
                    "%s: the server does not send the generated column \"%s\" of %s, so rows "
                    "lack it; compute it in the script. The option columns ends this warning",
                    r->catalog->slot, name, t->quoted);
        return 0;
    }
    note_column(r, v);
    if (is_dropped) {
        return 0;
    }
    if (*v[COLUMN_MAY_READ] != 't') {
        return error_set(e, MILL_EIO, "%s may not read %s. Run: GRANT SELECT ON %s TO %s;",
                         r->catalog->user, t->quoted, t->quoted, r->catalog->user);
    }
    if (key_place > PG_KEY_COLUMNS_MAX) {
        return error_set(e, MILL_EIO, "the key of %s has more than 32 columns", t->quoted);
    }
    if (key_place != 0) {
        t->layout.key[key_place - 1] = t->layout.count;
        t->layout.key_count++;
    }
    pg_layout_add(&t->layout, name, (uint32_t)pg_number(v[COLUMN_TYPE]), true);
    t->layout.columns[t->layout.count - 1].number = (uint16_t)t->shape.last_column;
    return 0;
}

/* @param list  names between line ends; may be NULL */
static bool next_name(const char **list, struct slice *name)
{
    if (*list == NULL) {
        return false;
    }
    *list += strspn(*list, "\n");
    *name = (struct slice){*list, strcspn(*list, "\n")};
    *list += name->size;
    return name->size > 0;
}

static int check_wanted(const struct pg_table *t, struct error *e)
{
    const char *names = t->wanted;
    for (struct slice name; next_name(&names, &name);) {
        if (pg_layout_find(&t->layout, name) == NULL) {
            return error_set(e, MILL_EIO, "%s has no column \"%.*s\"; correct the option columns",
                             t->quoted, (int)name.size, name.data);
        }
    }
    return t->layout.count > 0 ? 0 : error_set(e, MILL_EIO, "%s has no columns", t->quoted);
}

/* A deferrable key may be in two rows for a moment, so it does not count. */
int pg_read_columns(struct table_reading *r, struct error *e)
{
    struct pg_table *t = r->table;
    OWNED char *entry = text_format("%" PRIu64, t->shape.is_restricted ? t->shape.membership : 0);
    OWNED_TEXTS v = {0};
    int rows = pg_query(r->catalog->server,
                        WITH_TREE
                        "SELECT attnum, attname, atttypid, (attnum, attname, atttypid, atttypmod), "
                        "a.xmin, attisdropped, attgenerated,"
                        " attname IN (SELECT attname FROM pg_attribute WHERE atthasmissing AND "
                        "attrelid = ANY (ARRAY(TABLE tree))),"
                        " has_column_privilege(attrelid, attnum, 'SELECT'),"
                        " array_position((indkey::int2[])[0:indnkeyatts - 1], attnum),"
                        " attnum = ANY ((SELECT prattrs FROM pg_publication_rel WHERE oid = $2)"
                        "::int2[])"
                        " FROM pg_attribute a JOIN pg_class c ON c.oid = attrelid"
                        " LEFT JOIN pg_index ON indrelid = attrelid AND indisvalid AND indimmediate"
                        "  AND CASE relreplident WHEN 'i' THEN indisreplident ELSE indisprimary END"
                        " WHERE attrelid = $1 AND attnum > 0 ORDER BY attnum",
                        (const char *[]){r->oid, entry, NULL}, COLUMN_WIDTH, &v, e);
    int rc = rows < 0 ? rows : 0;
    for (size_t i = 0; (int)i < rows && rc == 0; i++) {
        rc = take_column(r, v.items + i * COLUMN_WIDTH, e);
    }
    t->shape.key = t->layout.key_count == 0 ? t->shape.columns : 0;
    for (uint32_t i = 0; i < t->layout.key_count && rc == 0; i++) {
        pg_mix(&t->shape.key, t->layout.columns[t->layout.key[i]].name);
    }
    return rc == 0 ? check_wanted(t, e) : rc;
}

/* --- the columns that the script reads --- */

/* An entry of shape.read: a hash of the name, and then the column's number as 16 bits. */
static uint64_t entry_of(struct slice name, uint16_t number)
{
    return hash_bytes(name.data, name.size) >> 32 << 16 | number;
}

/* @return the number of the column that the script has read by this name; or 0 */
static uint16_t find_read(const struct pg_shape *shape, struct slice name)
{
    uint64_t hash = entry_of(name, 0);
    for (uint32_t i = 0; i < PG_READ_COLUMNS_MAX; i++) {
        if (shape->read[i] >> 16 == hash >> 16) {
            return (uint16_t)shape->read[i];
        }
    }
    return 0;
}

/* Rows have both names, so the running script and a corrected one can read them.
 * @return NULL: the column is gone */
static struct pg_column *keep_name(const struct table_reading *r, uint16_t number,
                                   struct slice name)
{
    struct pg_table *t = r->table;
    struct pg_column *c = t->layout.columns;
    const struct pg_column *end = c + t->layout.count;
    while (c < end && c->number != number) {
        c++;
    }
    if (c == end || c->alias.size > 0 || t->shape.membership != r->earlier->membership) {
        return NULL;
    }
    OWNED char *text = text_format("%s: the column \"%.*s\" of %s was renamed to \"%s\"; rows have "
                                   "both names for as long as the script reads the old one",
                                   r->catalog->slot, (int)name.size, name.data, t->quoted, c->name);
    doubts_note(text, "%s", text);
    pg_column_set_alias(c, name);
    *(t->layout.key_count == 0 ? &t->shape.key : &t->shape.rules) += entry_of(name, number);
    return c;
}

static void note_new_name(const struct table_reading *r, const struct pg_column *c,
                          struct slice name)
{
    OWNED char *text = memory_copy(name.data, name.size);
    if (find_read(r->earlier, name) != 0 ||
        (r->reads->fields != NULL && !has_name(r->reads->fields, text))) {
        return;
    }
    bool is_lacking = c->number > r->earlier->last_column
                          ? r->has_filled_column || r->earlier->ignores_columns
                          : r->known_columns != r->earlier->columns;
    r->table->has_new_name = true;
    r->table->lacks_name = r->table->lacks_name || is_lacking;
}

/* Rows without a column that the script reads would spoil its results. */
int pg_check_names_read(const struct table_reading *r, struct error *e)
{
    const char *names = r->reads->names;
    struct pg_table *t = r->table;
    uint32_t count = 0;
    t->has_new_name = t->lacks_name = false;
    for (struct slice name; next_name(&names, &name);) {
        if (find_read(&t->shape, name) != 0) {
            continue;
        }
        const struct pg_column *c = pg_layout_find(&t->layout, name);
        uint16_t lost = c == NULL && t->wanted == NULL ? find_read(r->earlier, name) : 0;
        c = lost != 0 ? keep_name(r, lost, name) : c;
        if (c == NULL && lost != 0 && !t->may_lose_columns) {
            return error_set(
                e, MILL_EIO,
                "the column \"%.*s\" of %s is gone%s, and the script reads that name. Correct the "
                "script and reload it; or go on without the column, with --reread %s",
                (int)name.size, name.data, t->quoted,
                t->shape.is_restricted ? " from the publication" : "", t->name);
        }
        if (c != NULL && count < PG_READ_COLUMNS_MAX) {
            t->shape.read[count++] = entry_of(name, c->number);
            note_new_name(r, c, name);
        }
    }
    return 0;
}
