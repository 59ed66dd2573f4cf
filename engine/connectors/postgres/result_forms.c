#include "connectors/postgres/result_forms.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/memory.h"
#include "pipeline/data/doubts.h"

#define OID_OF_EXTENSIONS 16384 /* the least that a type outside of the server's own can have */

static bool is_money(uint32_t oid)
{
    return oid == PG_OID_MONEY || oid == PG_OID_MONEY_ARRAY;
}

static bool is_char(uint32_t oid)
{
    return oid == PG_OID_CHAR || oid == PG_OID_CHAR_ARRAY;
}

static bool has_columns(const struct result_forms *f, const struct texts *columns)
{
    bool has = f->oids != NULL && f->columns.count == columns->count;
    for (uint32_t i = 0; i < columns->count && has; i++) {
        has = strcmp(f->columns.items[i], columns->items[i]) == 0;
    }
    return has;
}

static void warn(const char *name, const char *type, const char *advice)
{
    OWNED char *text =
        text_format("the column \"%s\" of a query has the type %s. %s", name, type, advice);
    doubts_note(text, "%s", text);
}

static int check_case(struct postgres *p, const char *name, const char *oid, struct error *e)
{
    OWNED_TEXTS v = {0};
    int rc = postgres_run(p, "SELECT 1 FROM pg_type WHERE oid = $1 AND typname ~ '^_?citext$'",
                          &oid, 1, &v, e);
    if (v.count > 0) {
        warn(name, "citext, but its case matters in the job",
             "For a key or a comparison, select lower() of it; to keep the case, cast it to text");
    }
    return rc;
}

static int read_money_digits(struct result_forms *f, struct postgres *p, struct error *e)
{
    OWNED_TEXTS v = {0};
    int rc = postgres_run(p, "SELECT " PG_MONEY_DIGITS, NULL, 0, &v, e);
    f->style.money_digits = v.count > 0 ? (uint8_t)strtoul(v.items[0], NULL, 10) : 0;
    return rc;
}

static int take_column(struct result_forms *f, struct postgres *p, size_t column, struct error *e)
{
    const char *name = f->columns.items[2 * column];
    const char *text = f->columns.items[2 * column + 1];
    uint32_t oid = f->oids[column] = (uint32_t)strtoul(text, NULL, 10);
    bool is_numeric = oid == PG_OID_NUMERIC || oid == PG_OID_NUMERIC_ARRAY;
    f->changes_rows = f->changes_rows ||
                      (f->style.keeps_values && (is_money(oid) || is_char(oid))) ||
                      (f->style.marks_decimals && is_numeric);
    if (is_char(oid) && !f->style.keeps_values) {
        warn(name, "char(n), so its values end in blanks, which PostgreSQL ignores",
             "Cast it to text, or write require \"tidemill.v2\"");
    } else if (is_money(oid) && !f->style.keeps_values) {
        warn(name, "money, so its values are texts with a currency",
             "Cast it to numeric, or write require \"tidemill.v2\"");
    } else if (is_money(oid)) {
        return read_money_digits(f, p, e);
    }
    return oid >= OID_OF_EXTENSIONS ? check_case(p, name, text, e) : 0;
}

int result_forms_find(struct result_forms *f, struct postgres *p, struct texts *columns,
                      struct error *e)
{
    if (has_columns(f, columns)) {
        texts_clear(columns);
        return 0;
    }
    result_forms_deinit(f);
    f->columns = *columns;
    *columns = (struct texts){0};
    f->oids = memory_zero(f->columns.count / 2 + 1, sizeof *f->oids);
    int rc = 0;
    for (size_t i = 0; i < f->columns.count / 2 && rc == 0; i++) {
        rc = take_column(f, p, i, e);
    }
    if (rc != 0) {
        result_forms_deinit(f);
    }
    return rc;
}

void result_forms_list_reformed(const struct texts *columns, struct texts *into)
{
    for (uint32_t i = 0; i + 1 < columns->count; i += 2) {
        uint32_t oid = (uint32_t)strtoul(columns->items[i + 1], NULL, 10);
        if (is_money(oid) || is_char(oid)) {
            texts_add(into, memory_text(columns->items[i]));
            texts_add(into, memory_text(is_money(oid) ? "money" : "char(n)"));
            texts_add(into, memory_text(""));
        }
    }
}

void result_forms_deinit(struct result_forms *f)
{
    texts_clear(&f->columns);
    memory_free(f->oids);
    *f = (struct result_forms){.style = f->style};
}

struct slice result_forms_of(const struct result_forms *f, struct slice json,
                             struct buffer *scratch)
{
    if (!f->changes_rows) {
        return json;
    }
    buffer_clear(scratch);
    pg_add_rows(scratch, json, f->oids, f->columns.count / 2, f->style);
    return buffer_slice(scratch);
}

void result_forms_rewrite(const struct result_forms *f, struct buffer *lines)
{
    if (!f->changes_rows || lines->failed || lines->size == 0) {
        return;
    }
    OWNED_BUFFER before = *lines;
    *lines = (struct buffer){.max = before.max};
    for (const char *at = before.data, *end = at + before.size; at < end;) {
        const char *last = memchr(at, '\n', (size_t)(end - at));
        check(last != NULL);
        pg_add_rows(lines, (struct slice){at, (size_t)(last - at)}, f->oids, f->columns.count / 2,
                    f->style);
        (void)!buffer_append_byte(lines, '\n');
        at = last + 1;
    }
}
