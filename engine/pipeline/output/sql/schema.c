#include "pipeline/output/sql/schema.h"

#include <stdlib.h>

#include "base/log.h"
#include "pipeline/output/sql/statement.h"

#define MARKS                                                                                      \
    "CREATE TABLE tidemill_marks (output text PRIMARY KEY, store text NOT NULL, "                  \
    "epoch bigint NOT NULL, columns text NOT NULL DEFAULT '')"
#define REFUSED                                                                                    \
    "CREATE TABLE tidemill_refused (output text, epoch bigint, "                                   \
    "refused_at timestamptz DEFAULT CURRENT_TIMESTAMP, reason text, data text)"

static const struct graph_output *graph_of(const struct sql_output *o)
{
    return o->database.remote.base.graph;
}

static int describe(struct sql_output *o, const char *table, struct texts *about, struct error *e)
{
    return dialect_run(o, o->dialect->describe, (const char *[]){table, NULL}, about, e);
}

static int learn_columns(struct sql_output *o, struct columns *c, struct error *e)
{
    OWNED_TEXTS about = {0};
    int rc = describe(o, settings_text(c->settings, "table"), &about, e);
    for (uint32_t i = 0; rc == 0 && i < about.count; i += COLUMN_TEXTS) {
        columns_learn(c, &about.items[i]);
    }
    return rc;
}

/* A job that keeps running does not end for a table that somebody can fix meanwhile. */
static bool may_wait(const struct sql_output *o)
{
    return o->database.has_answered && !o->database.remote.base.env->is_once;
}

/* Returns the stored column for the next line of the setting `times`, if it could hold numbers as
 * well as times; or NULL. */
static struct column *next_time_column(const struct columns *c, const char **lines)
{
    struct slice name = {*lines, strcspn(*lines, "\n")};
    *lines = name.data[name.size] == '\0' ? NULL : name.data + name.size + 1;
    struct column *column = columns_find(c, name);
    bool takes_both = column != NULL && column->sql_type != NULL && column->unit_ns != 0 &&
                      column->type != COLUMN_TIME;
    return takes_both ? column : NULL;
}

/* A role that may only insert cannot look, but then it has no keys to match either. */
static int find_numbers(struct sql_output *o, const struct columns *c, struct error *e)
{
    const char *lines = settings_text(c->settings, "times");
    for (uint32_t i = 0; lines != NULL && i < LIMIT_TABLE_COLUMNS_MAX; i++) {
        const struct column *column = next_time_column(c, &lines);
        if (column == NULL) {
            continue;
        }
        struct column copy = *column;
        copy.is_written = true;
        struct columns one = {.settings = c->settings, .items = &copy, .count = 1};
        OWNED char *query = statement_build(
            &one, "SELECT CAST(<w|%n> AS text) FROM %t WHERE <w|%n> IS NOT NULL LIMIT 1");
        OWNED_TEXTS values = {0};
        int rc = o->dialect->run(o, query, NULL, 0, &values, e);
        if (rc == MILL_EIO) {
            log_info("%s: the column \"%s\" gets times; its values cannot be read: %s",
                     graph_of(o)->label, column->name.data, e->message);
        } else if (rc != 0) {
            return database_judge_error(&o->database, rc, e);
        }
        char *end = NULL;
        if (values.count > 0) {
            (void)strtod(values.items[0], &end);
        }
        o->has_numbers[i] = end != NULL && end != values.items[0] && *end == '\0';
    }
    return 0;
}

/* A time would not match a key that is stored as milliseconds, nor sort among such values. */
static void keep_numbers(const struct sql_output *o, const struct columns *c)
{
    const char *lines = settings_text(c->settings, "times");
    for (uint32_t i = 0; lines != NULL && i < LIMIT_TABLE_COLUMNS_MAX; i++) {
        struct column *column = next_time_column(c, &lines);
        if (column != NULL && o->has_numbers[i]) {
            column->unit_ns = 0;
        }
    }
}

int schema_read(struct sql_output *o, struct columns *c, const char *written, struct error *e)
{
    c->reserved = o->dialect->reserved;
    int rc = learn_columns(o, c, e);
    if (rc != 0) {
        return rc;
    }
    rc = columns_declare(c, written, e);
    keep_numbers(o, c);
    return may_wait(o) ? database_judge_error(&o->database, rc, e) : rc;
}

/* --- changes --- */

static int change(struct sql_output *o, const char *statement, struct error *e)
{
    int rc = dialect_run(o, statement, NULL, NULL, e);
    return rc == 0 ? 0 : error_prefix(e, "%.1000s; has failed: ", statement);
}

static int add_column(struct sql_output *o, const char *statement, struct error *e)
{
    int rc = o->dialect->run(o, statement, NULL, 0, NULL, e);
    if (rc != 0) {
        error_prefix(e, "%s%.1000s; has failed: ",
                     rc == MILL_EIO ? "the job cannot add a column. Add it yourself (a view needs "
                                      "a new definition), or choose the columns with columns: "
                                    : "",
                     statement);
    }
    return database_judge_error(&o->database, rc, e);
}

/* Waiting does not fix a wrong name, but it helps if another job has just created the table. */
static int create(struct sql_output *o, const char *statement, struct error *e)
{
    int rc = o->dialect->run(o, statement, NULL, 0, NULL, e);
    bool is_wrong = rc == MILL_EIO && strstr(e->message, "(SQLSTATE 42P07)") == NULL &&
                    strstr(e->message, "(SQLSTATE 42710)") == NULL;
    if (is_wrong) {
        e->code = MILL_EREJECTED;
        return error_prefix(e, "%.1000s; has failed: ", statement);
    }
    return database_judge_error(&o->database, rc, e);
}

static void list_changes(const struct columns *c, const char *const *types, struct texts *changes)
{
    for (const struct column *column = c->items; column < c->items + c->count; column++) {
        if (!column->is_written || column->sql_type != NULL) {
            continue;
        }
        if (c->has_table) {
            texts_add(changes, statement_add_column(c, column, types));
        } else if (changes->count == 0) {
            texts_add(changes, statement_create(c, types));
        }
    }
}

/* A table that is missing before the first row is more likely a wrong name than an outage. */
static int ask_for(struct sql_output *o, const struct columns *c, const struct texts *changes,
                   struct error *e)
{
    bool waits = may_wait(o) && (c->has_table || o->database.remote.mark.epoch > 0);
    error_set(e, MILL_EREJECTED, "%s", "");
    for (uint32_t i = changes->count; i > 0; i--) {
        bool is_continued = waits && i == changes->count; /* "; the job waits" will follow */
        error_prefix(e, " %s%s", changes->items[i - 1], is_continued ? "" : ";");
    }
    error_prefix(e, "%s create = true, or run:",
                 c->has_table
                     ? "the table lacks a column. If it was renamed, do not add it again: undo the "
                       "rename. Otherwise choose the columns with value or columns, set"
                     : "the table does not exist. Set");
    return waits ? database_judge_error(&o->database, MILL_EREJECTED, e) : MILL_EREJECTED;
}

int schema_provide(struct sql_output *o, struct columns *c, struct error *e)
{
    OWNED_TEXTS changes = {0};
    bool is_strict = (c->traits & TRAIT_STRICT) != 0;
    list_changes(c, is_strict ? o->dialect->strict_types : o->dialect->types, &changes);
    if (changes.count == 0) {
        return 0;
    }
    struct remote *r = &o->database.remote;
    int rc = c->has_table ? 0 : remote_note_lost(r, &r->mark, e);
    rc = rc == 0 && !settings_flag(c->settings, "create") ? ask_for(o, c, &changes, e) : rc;
    /* A table that replaces a lost one has the same writers, and so the same owner. */
    bool is_first = !c->has_table && r->mark.epoch == 0 && r->published == 0;
    rc = rc == 0 && is_first ? remote_note_made(r, true, e) : rc;
    if (rc == 0 && !c->has_table && r->mark.epoch > 0 && r->sync.output == NULL) {
        log_warn_once(r->name,
                      "%s: the table is gone, and is created again without the earlier rows",
                      graph_of(o)->label);
    }
    for (uint32_t i = 0; rc == 0 && i < changes.count; i++) {
        rc = c->has_table ? add_column(o, changes.items[i], e) : create(o, changes.items[i], e);
        if (rc == 0) {
            log_info("%s: %s", graph_of(o)->label, changes.items[i]);
        }
    }
    if (rc == 0 && !c->has_table) {
        memset(o->has_numbers, 0, sizeof o->has_numbers);
    }
    return rc == 0 ? learn_columns(o, c, e) : rc;
}

/* --- checks --- */

/* IF NOT EXISTS would need the right to create tables, and still fails if two jobs race. */
static int provide_ours(struct sql_output *o, const char *table, const char *statement,
                        struct error *e)
{
    OWNED_TEXTS about = {0};
    int rc = describe(o, table, &about, e);
    if (rc != 0 || about.count > 0) {
        return rc;
    }
    struct error unused;
    rc = change(o, statement, e);
    return rc == 0 || (describe(o, table, &about, &unused) == 0 && about.count > 0) ? 0 : rc;
}

/* To plan an INSERT, the database checks our rights, and looks for the key's index. */
static int try_insert(struct sql_output *o, const struct columns *c, struct error *e)
{
    bool has_any = false; /* a key of generated columns leaves nothing to insert */
    for (uint32_t i = 0; i < c->count; i++) {
        has_any =
            has_any || (c->items[i].is_written && (c->items[i].traits & TRAIT_GENERATED) == 0);
    }
    if (c->key_count > 0 && !has_any) {
        return 0;
    }
    OWNED char *pattern = text_format("EXPLAIN INSERT INTO %%t (<i, |%%n>) %s VALUES (<i, |NULL>)",
                                      o->dialect->overriding);
    OWNED char *statement =
        statement_upsert(c, &(struct statement_rows){0},
                         c->key_count == 0 ? "EXPLAIN INSERT INTO %t DEFAULT VALUES" : pattern);
    int rc = dialect_run(o, statement, NULL, NULL, e);
    if (rc != 0 && strstr(e->message, "UPDATE rules") != NULL) {
        error_prefix(e, "key does not work with rules; use triggers, or append the rows: ");
    } else if (rc != 0 && strstr(e->message, "ON CONFLICT") != NULL) {
        OWNED char *index = statement_build(c, "%t (<k, |%n>)");
        error_prefix(e, "key needs a primary key or a unique index on %s: ", index);
    }
    return rc;
}

int schema_check_statements(struct sql_output *o, const struct columns *c, bool deletes,
                            struct error *e)
{
    int rc = try_insert(o, c, e);
    if (rc != 0 || !deletes) {
        return rc;
    }
    OWNED char *statement = statement_build(c, "EXPLAIN DELETE FROM %t WHERE <k AND |%n IS NULL>");
    rc = dialect_run(o, statement, NULL, NULL, e);
    return rc == 0 ? 0 : error_prefix(e, "no row can be deleted: ");
}

static int check_table(struct sql_output *o, struct columns *c, struct error *e)
{
    memset(o->has_numbers, 0, sizeof o->has_numbers);
    int rc = schema_read(o, c, "", e);
    rc = rc == 0 ? find_numbers(o, c, e) : rc;
    rc = rc == 0 && c->is_closed ? schema_provide(o, c, e) : rc;
    if (rc == 0 && !c->has_table && !settings_flag(c->settings, "create")) {
        log_with(settings_flag(c->settings, "is_quiet") ? LOG_INFO : LOG_WARN, NULL,
                 "%s: %s does not exist; the first rows will show how to create it",
                 graph_of(o)->label, graph_of(o)->target);
    }
    return rc == 0 && c->has_table ? try_insert(o, c, e) : rc;
}

int schema_check(struct sql_output *o, bool *has_table, struct error *e)
{
    struct columns c;
    columns_init(&c, &graph_of(o)->settings);
    int rc = check_table(o, &c, e);
    *has_table = c.has_table;
    columns_deinit(&c);
    rc = rc == 0 ? provide_ours(o, "tidemill_marks", MARKS, e) : rc;
    return rc == 0 ? provide_ours(o, "tidemill_refused", REFUSED, e) : rc;
}
