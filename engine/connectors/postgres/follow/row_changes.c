#include "connectors/postgres/follow/row_changes.h"

#include "base/log.h"
#include "connectors/postgres/follow/column_types.h"

#define NO_TABLE        UINT32_MAX
#define VISIBLE_WAIT_MS 10

void pg_changes_deinit(struct pg_changes *c)
{
    for (uint32_t i = 0; i < c->follower->table_count; i++) {
        pg_layout_clear(&c->layouts[i]);
    }
}

/* Changes apply only to a copy that has begun, and has their kind of key. Any other gets a
 * snapshot. */
static uint32_t find_followed(const struct pg_follower *f, uint32_t oid)
{
    for (uint32_t i = 0; i < f->table_count; i++) {
        const struct pg_table_position *known = &f->position.tables[i];
        if (f->tables[i].oid == oid) {
            return known->generation != 0 && known->shape.key == f->tables[i].shape.key ? i
                                                                                        : NO_TABLE;
        }
    }
    return NO_TABLE;
}

/* A commit is sent before queries see it. Its transaction keeps a lock until they do. */
static int wait_until_visible(struct pg_changes *c, struct error *e)
{
    OWNED char *query = text_format("SELECT 1 FROM pg_locks WHERE transactionid = '%u'", c->xid);
    OWNED_TEXTS v = {0};
    int rows = 0;
    while (c->visible_xid != c->xid &&
           (rows = pg_query(c->follower->catalog.server, query, NULL, 1, &v, e)) > 0) {
        outage_expect(&pg_source(c->follower)->outage);
        if (!receive_thread_sleep(&c->follower->thread, VISIBLE_WAIT_MS)) {
            return MILL_ESTOPPED;
        }
    }
    c->visible_xid = c->xid;
    return rows;
}

/* --- descriptions --- */

static int read_layout(const struct pg_follower *f, const struct pg_table *t,
                       const struct pg_message *m, struct pg_layout *l, struct error *e)
{
    OWNED_BUFFER name = {.max = SIZE_MAX / 2};
    struct reader list = m->list;
    bool is_identified = true;
    pg_layout_clear(l);
    for (uint32_t i = 0; i < m->count; i++) {
        struct pg_described column = pg_read_column(&list);
        buffer_clear(&name);
        int rc = pg_charset_add(&f->catalog.charset,
                                (struct slice){column.name, strlen(column.name) + 1}, &name, e);
        if (rc != 0) {
            return rc;
        }
        column.name = name.data;
        bool is_key = false;
        for (uint32_t k = 0; k < t->layout.key_count; k++) {
            if (strcmp(t->layout.columns[t->layout.key[k]].name, column.name) == 0) {
                l->key[k] = i;
                l->key_count++;
                is_key = true;
            }
        }
        is_identified =
            is_identified && (column.is_identity || (!is_key && t->layout.key_count > 0));
        pg_layout_add(l, column.name, column.type, is_key || pg_table_wants(t, column.name));
    }
    if (!is_identified || l->key_count != t->layout.key_count) {
        pg_layout_clear(l);
    }
    return 0;
}

/* Whether the changes have the catalog's columns. @param may_lack  its last ones, which are newer
 */
static bool has_columns(const struct pg_table *t, const struct pg_layout *l, bool may_lack)
{
    uint32_t count = 0;
    for (const struct pg_column *c = l->columns; c < l->columns + l->count; c++) {
        if (c->label.size == 0) {
            continue;
        }
        const struct pg_column *own = &t->layout.columns[count];
        if (count++ == t->layout.count || own->type_oid != c->type_oid ||
            strcmp(own->name, c->name) != 0) {
            return false;
        }
    }
    return may_lack || count == t->layout.count;
}

/* Other columns than the catalog's come from an ALTER TABLE that is new, or was undone since. */
static int check_columns(struct pg_changes *c, uint32_t table, const struct pg_message *m,
                         struct error *e)
{
    struct pg_follower *f = c->follower;
    struct pg_layout *l = &c->layouts[table];
    if (l->count == 0 || has_columns(&f->tables[table], l, false)) {
        return 0;
    }
    int rc = wait_until_visible(c, e);
    rc = rc == 0 ? pg_follower_read_catalog(f, e) : rc;
    if (rc == 0 && f->tables[table].left_out != NULL) {
        rc = read_layout(f, &f->tables[table], m, l, e);
    }
    if (rc == 0 && !has_columns(&f->tables[table], l, true)) {
        pg_follower_reread(f, table, "its columns have changed");
    }
    return rc;
}

static void take_aliases(const struct pg_table *t, const struct pg_layout *l)
{
    for (uint32_t i = 0; i < t->layout.count; i++) {
        const struct pg_column *own = &t->layout.columns[i];
        struct pg_column *sent =
            own->alias.size == 0 ? NULL : pg_layout_find(l, slice_of(own->name));
        if (sent != NULL) {
            (void)!buffer_append(&sent->alias, own->alias.data, own->alias.size);
        }
    }
}

/* A partition that came and went between two readings of the catalog shows only here. */
static int check_partition(struct pg_follower *f, uint32_t root, uint32_t oid, struct error *e)
{
    OWNED char *query = text_format("SELECT %u::oid IN (SELECT pg_partition_ancestors(%u::oid))",
                                    f->tables[root].oid, oid);
    OWNED_TEXTS v = {0};
    int rc = pg_query_row(f->catalog.server, query, NULL, 1, &v, e);
    if (rc == 0 && *v.items[0] != 't') {
        pg_follower_reread(f, root, "its partitions have changed");
    }
    return rc;
}

/* The change of a partition is sent as one of its root, after a description of both. */
int pg_changes_describe(struct pg_changes *c, struct pg_message *m, bool is_repeated,
                        struct error *e)
{
    struct pg_follower *f = c->follower;
    uint32_t table = find_followed(f, m->table);
    uint32_t root = find_followed(f, c->root);
    c->root = table != NO_TABLE && f->tables[table].is_partitioned && !is_repeated ? m->table : 0;
    if (table == NO_TABLE) {
        return root == NO_TABLE ? 0 : check_partition(f, root, m->table, e);
    }
    int rc = read_layout(f, &f->tables[table], m, &c->layouts[table], e);
    rc = rc == 0 && !is_repeated ? check_columns(c, table, m, e) : rc;
    take_aliases(&f->tables[table], &c->layouts[table]);
    return rc == 0 ? pg_find_forms(&f->catalog, &c->layouts[table], e) : rc;
}

/* --- large values of a row that gets another key --- */

/* @param kept  gets the memory of the value */
static int fetch_value(struct pg_changes *c, uint32_t table, struct pg_tuple *row, uint32_t column,
                       struct texts *kept, struct error *e)
{
    const struct pg_layout *l = &c->layouts[table];
    OWNED_BUFFER sql = {.max = SIZE_MAX / 2};
    OWNED_TEXTS key = {0};
    (void)!buffer_append_text(&sql, "SELECT v FROM (SELECT ");
    pg_add_name(&sql, l->columns[column].name);
    (void)!buffer_printf(&sql, " FROM %s", c->follower->tables[table].quoted);
    for (uint32_t i = 0; i < l->key_count; i++) {
        struct slice part = row->values[l->key[i]].text;
        texts_add(&key, text_format("%.*s", (int)part.size, part.data));
        (void)!buffer_append_text(&sql, i == 0 ? " WHERE " : " AND ");
        pg_add_name(&sql, l->columns[l->key[i]].name);
        (void)!buffer_printf(&sql, " = $%u", i + 1);
    }
    (void)!buffer_printf(&sql, ") q (v) WHERE num_nonnulls(v) = 1%c", 0);
    uint32_t at = kept->count;
    int rc = postgres_run(c->follower->catalog.server, sql.data, (const char *const *)key.items,
                          key.count, kept, e);
    row->values[column].presence = PG_NULL;
    if (kept->count > at) {
        row->values[column] =
            (struct pg_value){PG_TEXT, {kept->items[at], strlen(kept->items[at])}};
    }
    if (rc == MILL_EIO || rc == MILL_EREJECTED) {
        pg_follower_reread(c->follower, table, "its columns have changed");
        return 0;
    }
    return rc;
}

/* The old row is in another shard, or outside the row filter, so the stage cannot fill these in.
 * The table's present values take their place. If those differ, a later change has made them so,
 * and that change will follow.
 */
static int fetch_unchanged(struct pg_changes *c, uint32_t table, struct pg_tuple *row,
                           struct texts *kept, struct error *e)
{
    struct pg_follower *f = c->follower;
    const struct pg_layout *l = &c->layouts[table];
    const char *name = f->tables[table].quoted;
    int rc = 0;
    for (uint32_t i = 0; i < l->count && l->key_count > 0 && rc == 0; i++) {
        if (row->values[i].presence == PG_UNCHANGED && l->columns[i].label.size > 0) {
            log_warn_once(
                name,
                "%s: the key of a row of %s has changed, and the server has left out a large "
                "(TOAST) value of that row. The job takes the value that the table has now, which "
                "may be newer. To avoid that, run: ALTER TABLE %s REPLICA IDENTITY FULL;",
                f->thread.base.name, name, name);
            figures_add(&pg_source(f)->figures, "values_fetched", 1);
            rc = wait_until_visible(c, e);
            rc = rc == 0 ? fetch_value(c, table, row, i, kept, e) : rc;
        }
    }
    return rc;
}

/* --- changes --- */

static bool has_key(const struct pg_layout *l, const struct pg_tuple *row)
{
    bool has = l->count > 0 && row->count == l->count;
    for (uint32_t i = 0; i < l->key_count && has; i++) {
        has = row->values[l->key[i]].presence == PG_TEXT;
    }
    return has;
}

static int take_row_change(struct pg_changes *c, uint32_t table, struct pg_message *m,
                           struct error *e)
{
    struct pg_follower *f = c->follower;
    struct pg_heading heading = pg_follower_heading(f, table, &c->layouts[table]);
    int rc = m->has_old ? pg_charset_convert(&f->catalog.charset, &m->old, &f->old_texts, e) : 0;
    if (rc == 0 && m->kind != PG_DELETE) {
        rc = pg_charset_convert(&f->catalog.charset, &m->new, &f->texts, e);
    }
    if (rc != 0) {
        return rc;
    }
    if (!has_key(heading.layout, m->has_old ? &m->old : &m->new)) {
        pg_follower_reread(f, table, "the columns that identify a row have changed");
    } else if (m->kind == PG_DELETE) {
        pg_write_delete(&f->writer, &heading, &m->old);
    } else if (m->has_old && pg_complete_update(heading.layout, &m->old, &m->new)) {
        OWNED_TEXTS fetched = {0};
        rc = fetch_unchanged(c, table, &m->new, &fetched, e);
        pg_write_delete(&f->writer, &heading, &m->old);
        pg_write_row(&f->writer, &heading, &m->new);
    } else if (m->kind == PG_INSERT && f->tables[table].shape.is_restricted) {
        OWNED_TEXTS fetched = {0}; /* it may be an update that moves a row into the filter */
        rc = fetch_unchanged(c, table, &m->new, &fetched, e);
        pg_write_row(&f->writer, &heading, &m->new);
    } else {
        pg_write_row(&f->writer, &heading, &m->new);
    }
    return rc;
}

int pg_changes_take(struct pg_changes *c, struct pg_message *m, struct error *e)
{
    c->root = 0;
    if (m->kind != PG_TRUNCATE) {
        uint32_t table = find_followed(c->follower, m->table);
        return table == NO_TABLE ? 0 : take_row_change(c, table, m, e);
    }
    for (uint32_t i = 0; i < m->count; i++) {
        uint32_t table = find_followed(c->follower, reader_u32(&m->list));
        if (table != NO_TABLE) {
            pg_follower_truncate(c->follower, table);
        }
    }
    return 0;
}
