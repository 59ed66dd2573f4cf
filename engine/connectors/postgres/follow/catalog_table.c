/*
 * Reading a table from the catalog (catalog.h).
 *
 * Replication sends no rows when a column gets a default or another type, or when a partition
 * comes, goes or is truncated. A table's shape shows these changes. Two common ones leave stored
 * rows right, and so need no snapshot: a new column that is null in all rows, and a new, empty
 * partition. A large table also ignores new columns for as long as the script cannot see them.
 */
#include "base/check.h"
#include "connectors/postgres/follow/column_types.h"
#include "connectors/postgres/follow/table_reading.h"

/* The other tables wait for a snapshot, which takes about a second for so many rows. */
#define LARGE_ROWS 100000

struct pg_table pg_table_of(const struct settings *settings, uint32_t index)
{
    OWNED char *name = text_format("table.%u", index + 1);
    OWNED char *wanted = text_format("columns.%u", index + 1);
    OWNED char *times = text_format("times.%s", settings_text(settings, name));
    OWNED char *awaited = text_format("awaited.%s", settings_text(settings, name));
    OWNED char *stamped = text_format("stamped.%s", settings_text(settings, name));
    return (struct pg_table){.times = settings_count_or_zero(settings, times),
                             .is_awaited = settings_flag(settings, awaited),
                             .is_stamped = settings_flag(settings, stamped),
                             .name = settings_text(settings, name),
                             .wanted = settings_text(settings, wanted)};
}

void pg_table_deinit(struct pg_table *t)
{
    memory_free(t->quoted);
    memory_free(t->left_out);
    pg_layout_clear(&t->layout);
    *t = (struct pg_table){.name = t->name,
                           .is_awaited = t->is_awaited,
                           .is_stamped = t->is_stamped,
                           .wanted = t->wanted,
                           .times = t->times,
                           .may_lose_columns = t->may_lose_columns};
}

static int find_table(struct table_reading *r, struct error *e)
{
    enum { OID, SCHEMA, NAME, KIND, FILE_NODE, MAY_USE, HIDES_ROWS, KEY_OID, METHOD, WIDTH };
    struct pg_table *t = r->table;
    const char *dot = strchr(t->name, '.');
    const char *user = r->catalog->user;
    OWNED char *schema = text_format("%.*s", dot == NULL ? 0 : (int)(dot - t->name), t->name);
    OWNED_TEXTS v = {0};
    int rows =
        pg_query(r->catalog->server,
                 "SELECT c.oid, quote_ident(nspname), quote_ident(relname), relkind, relfilenode,"
                 " has_schema_privilege(n.oid, 'USAGE'), row_security_active(c.oid),"
                 " (SELECT oid FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p'), relam"
                 " FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE relname = $2"
                 " AND CASE $1::text WHEN '' THEN pg_table_is_visible(c.oid) ELSE nspname = $1 END",
                 (const char *[]){schema, dot == NULL ? t->name : dot + 1, NULL}, WIDTH, &v, e);
    if (rows <= 0) {
        return rows < 0 ? rows
                        : error_set(e, MILL_EIO,
                                    "the database has no table \"%s\"; write its name in exact "
                                    "case, as TABLE or SCHEMA.TABLE",
                                    t->name);
    }
    r->oid = memory_text(v.items[OID]);
    t->oid = (uint32_t)pg_number(r->oid);
    t->quoted = text_format("%s.%s", v.items[SCHEMA], v.items[NAME]);
    t->is_partitioned = *v.items[KIND] == 'p';
    t->shape.file = pg_number(v.items[FILE_NODE]);
    t->shape.rules = t->times + r->catalog->publication_version;
    pg_mix(&t->shape.rules, v.items[KEY_OID]);
    pg_mix(&t->shape.column_versions, v.items[METHOD]);
    if (*v.items[MAY_USE] != 't') {
        return error_set(e, MILL_EIO,
                         "%s may not use the schema of %s. Run: GRANT USAGE ON SCHEMA %s TO %s;",
                         user, t->quoted, v.items[SCHEMA], user);
    }
    if (*v.items[HIDES_ROWS] == 't') {
        return error_set(e, MILL_EIO,
                         "row security would hide rows of %s from the snapshot. Run this as a "
                         "superuser: ALTER ROLE %s BYPASSRLS;",
                         t->quoted, user);
    }
    return 0;
}

/* If the publication has all tables or the table's schema, the server ignores the table's entry.
 * Such a table can leave and come back without a trace in the publication: by SET SCHEMA, which
 * changes its dependency, or by SET UNLOGGED, which changes its file. */
static int find_membership(struct table_reading *r, struct error *e)
{
    enum { ENTRY, IS_RESTRICTED, WITH_OTHERS, WIDTH };
    struct pg_table *t = r->table;
    OWNED_TEXTS v = {0};
    int rows = pg_query(
        r->catalog->server,
        "SELECT r.oid, prqual IS NOT NULL OR prattrs IS NOT NULL,"
        " CASE WHEN puballtables OR n.oid IS NOT NULL THEN (p.oid, n.oid, c.oid,"
        "  (SELECT max(xmin::text) FROM pg_depend WHERE classid = 'pg_class'::regclass"
        "   AND objid = c.oid AND refclassid = 'pg_namespace'::regclass AND n.oid IS NOT NULL)) END"
        " FROM pg_publication p JOIN pg_class c ON c.oid = $1"
        " LEFT JOIN pg_publication_rel r ON prpubid = p.oid AND prrelid = c.oid"
        " LEFT JOIN pg_publication_namespace n ON pnpubid = p.oid AND pnnspid = relnamespace"
        " WHERE pubname = $2",
        (const char *[]){r->oid, r->catalog->slot, NULL}, WIDTH, &v, e);
    if (rows > 0 && *v.items[WITH_OTHERS] != '\0') {
        pg_mix(&t->shape.membership, v.items[WITH_OTHERS]);
        t->shape.rules += t->shape.file;
    } else if (rows > 0) {
        t->shape.membership = pg_number(v.items[ENTRY]);
        t->shape.is_restricted = *v.items[IS_RESTRICTED] == 't';
    }
    if (rows >= 0 && t->shape.membership == 0 && r->earlier->is_restricted) {
        return error_set(e, MILL_EIO,
                         "%s is no longer published, and the job will not publish it without the "
                         "row filter or column list that it had. Add those, and run this as a "
                         "superuser: %s PUBLICATION \"%s\" %s TABLE %s;",
                         t->quoted, rows > 0 ? "ALTER" : "CREATE", r->catalog->slot,
                         rows > 0 ? "ADD" : "FOR", t->quoted);
    }
    return rows < 0 ? rows : 0;
}

static int read_types(struct table_reading *r, struct error *e)
{
    int rc = pg_read_types(r->catalog, r->table, r->earlier, r->reads->names, e);
    r->has_stale_values = rc == 1;
    return rc < 0 ? rc : 0;
}

/* VACUUM FULL and TRUNCATE also give a table another file, but they alter no column. */
static const char *find_change(const struct table_reading *r)
{
    const struct pg_shape *old = r->earlier;
    const struct pg_shape *now = &r->table->shape;
    bool is_rewritten = now->file != old->file && now->column_versions != old->column_versions;
    if (now->membership != old->membership) {
        return "it was replaced, or its entry in the publication has changed";
    }
    if (old->ignores_columns && !now->ignores_columns) {
        return "its rows lack a column that was added to it";
    }
    if (r->known_columns != old->columns || r->has_filled_column || is_rewritten) {
        return "its columns have changed";
    }
    if (r->has_stale_values) {
        return "an enum, a composite type or the script's edition has changed its values";
    }
    if (now->key != old->key) {
        return "the columns that identify a row have changed";
    }
    if (now->rules != old->rules) {
        return "its primary key, its publication or its use in the script has changed";
    }
    if (r->known_partitions != old->partitions || r->has_filled_partition) {
        return "its partitions have changed";
    }
    return NULL;
}

static int read_table(struct table_reading r, struct error *e)
{
    struct pg_table *t = r.table;
    pg_table_deinit(t);
    int rc = find_table(&r, e);
    rc = rc == 0 ? find_membership(&r, e) : rc;
    rc = rc == 0 ? pg_read_columns(&r, e) : rc;
    rc = rc == 0 ? read_types(&r, e) : rc;
    rc = rc == 0 ? pg_read_parts(&r, e) : rc;
    rc = rc == 0 ? pg_check_names_read(&r, e) : rc;
    t->change = r.needs_new_column ? "it has a new column" : find_change(&r);
    t->lacks_column_read = r.needs_new_column && r.earlier->ignores_columns;
    memory_free(r.oid);
    return rc;
}

/* A small table is read again, so that the next script finds the column in all rows. But without a
 * key, a new column would keep the table from following its changes until then. */
static bool prefers_ignoring(const struct pg_table *t)
{
    return t->row_estimate >= LARGE_ROWS || t->layout.key_count == 0 || t->wanted != NULL;
}

int pg_table_read(const struct pg_catalog *c, struct pg_table *t, const struct pg_shape *earlier,
                  const struct pg_reads *reads, struct error *e)
{
    struct table_reading r = {.catalog = c, .table = t, .earlier = earlier, .reads = reads};
    check(earlier != &t->shape);
    if (!earlier->ignores_columns || !reads->has_rows) {
        int rc = read_table(r, e);
        if (rc != 0 || t->change == NULL || !reads->has_rows || !prefers_ignoring(t)) {
            return rc;
        }
    }
    r.ignores_new_columns = true;
    if (read_table(r, NULL) == 0 && t->change == NULL) {
        return 0;
    }
    bool lacks_column_read = t->lacks_column_read;
    r.ignores_new_columns = false;
    int rc = read_table(r, e);
    t->lacks_column_read = lacks_column_read;
    return rc;
}
