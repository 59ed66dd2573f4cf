#include "connectors/postgres/postgres_rows.h"

#include "base/check.h"
#include "connectors/postgres/postgres_text.h"
#include "connectors/postgres/row_groups.h"
#include "pipeline/data/json/json.h"
#include "pipeline/output/sql/statement.h"

#define COPY_BYTES    (64 * KIB) /* the server works on one chunk while we write the next */
#define COPY_ROWS_MIN 256        /* average of several COPYs: each waits for the server */
#define QUEUED_BYTES  MIB        /* of statements whose results are not read yet */

/* --- statements --- */

/* Values are cast to the base type of their column, without its length. A cast to a domain or to
 * varchar(2) would cut a text, where the assignment refuses the text. */
#define ARRAYS  "(SELECT <s, |%[unnest($%i::text[])%] AS c%i>)"
#define SCALARS "(SELECT <s, |%[$%i%] AS c%i>)"

/* A cast of a domain to a precision would not use the index. */
#define SAME_KEY "<k AND |t.%n::%b = s.c%i>"
#define INSERT   "INSERT INTO %t (<i, |%n>) OVERRIDING SYSTEM VALUE "
/* In the order of their keys, rows find their pages of the index in the cache. */
#define BY_KEY " ORDER BY <k, |s.c%i>"

/* The UPDATE and the INSERT both see the table as it was before the statement. */
static char *update_first(const char *source, bool has_updates)
{
    static const char update[] =
        ", tidemill_updated AS (UPDATE %t t SET <u, |%n = %v> FROM tidemill_rows s WHERE " SAME_KEY
        ")";
    static const char insert[] = INSERT "SELECT <i, |%v> FROM tidemill_rows s WHERE NOT EXISTS "
                                        "(SELECT FROM %t t WHERE " SAME_KEY ")" BY_KEY;
    return text_format("WITH tidemill_rows AS %s%s %s", source, has_updates ? update : "", insert);
}

static char *statement_of(const struct columns *c, const bool *sent, bool deletes, bool is_single)
{
    const char *source = is_single ? SCALARS : ARRAYS;
    struct statement_rows rows = {sent, "%(s.c%i%)"};
    OWNED char *pattern = NULL;
    if (deletes) {
        pattern = text_format("DELETE FROM %%t t USING %s s WHERE %s", source, SAME_KEY);
        return statement_for(c, &rows, pattern);
    }
    if (columns_need_update_first(c)) {
        pattern = update_first(source, statement_has_updates(c, &rows));
    } else if (is_single && (c->traits & TRAIT_GENERATED) == 0) { /* inserts every sent column */
        rows.value = "%(%[$%i%]%)";
        pattern = memory_text(INSERT "VALUES (<i, |%v>)");
    } else {
        pattern = text_format("%s %s s%s", INSERT "SELECT <i, |%v> FROM", source,
                              c->key_count == 0 ? "" : BY_KEY);
    }
    return statement_upsert(c, &rows, pattern);
}

char *postgres_rows_statement(struct row_batch *row_batch, struct row_batch_row *row,
                              struct texts *parameters)
{
    const struct columns *c = row_batch->columns;
    bool sent[LIMIT_TABLE_COLUMNS_MAX];
    row_batch_find_sent(c, row, true, sent);
    OWNED_BUFFER scratch = {.max = ROW_TEXT_BYTES_MAX};
    for (uint32_t i = 0; i < c->count; i++) {
        if (!sent[i]) {
            continue;
        }
        if (row_batch_cell(row, i)->kind == MILL_EMPTY) {
            texts_add(parameters, NULL);
            continue;
        }
        struct slice text = postgres_text_of(&c->items[i], row_batch_cell(row, i), &scratch);
        texts_add(parameters, memory_copy(text.data, text.size));
        if (!text_is_utf8(text.data, text.size)) { /* a NUL would cut the parameter short */
            OWNED char *why =
                text_format("the value for \"%s\" is not UTF-8 text", c->items[i].name.data);
            row_batch_refuse(row_batch, row, why, true);
        }
    }
    return statement_of(c, sent, row->deletes, true);
}

/* --- by COPY --- */

/* Joins the statement and its frame into one query. @owns the caller */
static char *put_in_frame(const char *statement, struct postgres_frame frame)
{
    struct buffer text = {.max = INT32_MAX};
    int rc = buffer_printf(&text, "%s%s%s", frame.before == NULL ? "" : frame.before,
                           frame.before == NULL ? "" : ";", statement);
    for (; rc == 0 && frame.after != NULL && *frame.after != NULL; frame.after++) {
        rc = buffer_printf(&text, ";%s", *frame.after);
    }
    check(rc == 0 && buffer_append_byte(&text, '\0') == 0);
    return text.data;
}

static int copy(struct postgres *client, const struct columns *c, const struct row_group *group,
                struct postgres_frame frame, struct error *e)
{
    OWNED char *plain = statement_for(c, &(struct statement_rows){.sent = group->sent},
                                      "COPY %t (<i, |%n>) FROM STDIN");
    OWNED char *statement = put_in_frame(plain, frame);
    OWNED_BUFFER text = {.max = 2 * ROW_TEXT_BYTES_MAX};
    OWNED_BUFFER scratch = {.max = ROW_TEXT_BYTES_MAX};
    int rc = postgres_run(client, statement, NULL, 0, NULL, e);
    for (uint32_t i = 0; rc == 0 && i < group->count; i++) {
        postgres_text_add_row(c, group->rows[i], group->sent, &scratch, &text);
        json_add_text(&text, "\n");
        if (text.size >= COPY_BYTES || i + 1 == group->count) {
            rc = postgres_copy(client, buffer_slice(&text), e);
            buffer_clear(&text);
        }
    }
    return rc == 0 ? postgres_copy_end(client, e) : rc;
}

/* --- as arrays --- */

/* A NUL in a value cuts its array short within quotes, so the server refuses the array. @return the
 * total size of the arrays */
static size_t list_arrays(const struct columns *c, const struct row_group *group,
                          struct texts *arrays)
{
    OWNED_BUFFER scratch = {.max = ROW_TEXT_BYTES_MAX};
    size_t bytes = 0;
    for (uint32_t column = 0; column < c->count; column++) {
        if (!group->sent[column]) {
            continue;
        }
        struct buffer text = {.max = INT32_MAX};
        for (uint32_t i = 0; i < group->count; i++) {
            mill_json_raw(&text, i == 0 ? "{" : ",", 1);
            postgres_text_add_element(&c->items[column], row_batch_cell(group->rows[i], column),
                                      &scratch, &text);
        }
        check(buffer_append(&text, "}", sizeof "}") == 0);
        texts_add(arrays, text.data);
        bytes += text.size;
    }
    return bytes;
}

/* The server may consider keys equal that differ for us, such as "1" and "01". Then the order of
 * the rows matters, so this function fails. A single INSERT detects such keys by itself. */
static int check_keys(struct postgres *client, const struct columns *c, const struct row_groups *g,
                      struct postgres_frame *frame, struct error *e)
{
    if (c->key_count == 0 || g->keys.count < 2 ||
        (g->count == 1 && !columns_need_update_first(c))) {
        return 0;
    }
    OWNED char *statement =
        statement_for(c, &(struct statement_rows){.sent = g->keys.sent},
                      "SELECT 1 FROM " ARRAYS " s GROUP BY <k, |c%i> HAVING count(*) != 1 LIMIT 1");
    OWNED_TEXTS arrays = {0};
    OWNED_TEXTS repeated = {0};
    list_arrays(c, &g->keys, &arrays);
    int rc = frame->before == NULL ? 0 : postgres_run(client, frame->before, NULL, 0, NULL, e);
    frame->before = NULL;
    rc = rc == 0 ? postgres_run(client, statement, (const char *const *)arrays.items, arrays.count,
                                &repeated, e)
                 : rc;
    return rc == 0 && repeated.count > 0
               ? error_set(e, MILL_EREJECTED, "two rows have the same key (SQLSTATE 21000)")
               : rc;
}

static int send_arrays(struct postgres *client, const struct columns *c, const struct row_groups *g,
                       struct postgres_frame frame, struct error *e)
{
    int rc = check_keys(client, c, g, &frame, e);
    if (rc == 0 && frame.before != NULL) {
        postgres_queue(client, frame.before, NULL, 0);
    }
    size_t bytes = 0;
    for (uint32_t i = 0; rc == 0 && i < g->count; i++) {
        const struct row_group *group = &g->items[i];
        OWNED char *statement = statement_of(c, group->sent, group->rows[0]->deletes, false);
        OWNED_TEXTS arrays = {0};
        bytes += strlen(statement) + list_arrays(c, group, &arrays);
        postgres_queue(client, statement, (const char *const *)arrays.items, arrays.count);
        for (; i + 1 == g->count && *frame.after != NULL; frame.after++) {
            postgres_queue(client, *frame.after, NULL, 0);
        }
        if (bytes >= QUEUED_BYTES || i + 1 == g->count) {
            postgres_end_group(client);
            rc = postgres_collect(client, e);
            bytes = 0;
        }
    }
    return rc;
}

int postgres_rows_write(struct postgres *client, struct row_batch *row_batch,
                        const struct row_batch_row *first, const struct row_batch_row *end,
                        struct postgres_frame frame, struct error *e)
{
    const struct columns *c = row_batch->columns;
    bool is_copied = c->key_count == 0 && (c->traits & (TRAIT_NO_COPY | TRAIT_RULES)) == 0;
    struct row_groups g;
    row_groups_init(&g, c, first, end, !is_copied);
    if (is_copied && g.count > 2 + (end - first) / COPY_ROWS_MIN) {
        is_copied = false; /* COPY has no way to ask for the default in only some rows */
        row_groups_deinit(&g);
        row_groups_init(&g, c, first, end, true);
    }
    int rc = 0;
    if (g.count == 0) {
        OWNED char *statements = put_in_frame("", frame);
        rc = postgres_run(client, statements, NULL, 0, NULL, e);
    } else if (!is_copied) {
        rc = send_arrays(client, c, &g, frame, e);
    }
    for (uint32_t i = 0; is_copied && rc == 0 && i < g.count; i++) {
        struct postgres_frame share = {i == 0 ? frame.before : NULL,
                                       i + 1 == g.count ? frame.after : NULL};
        rc = copy(client, c, &g.items[i], share, e);
    }
    row_groups_deinit(&g);
    return rc;
}
