#include "connectors/postgres/postgres_read_back.h"

#include <stdlib.h>

#include "connectors/postgres/postgres_text.h"

/* Not every type has an equality, but each has a text. */
#define DIFFERS "(false<u| OR t.%n::text IS DISTINCT FROM (%[(%v)%])::text>)"

/* The lateral subquery keeps the server from reading the whole table for each list of rows. */
static const char comparing[] =
    "SELECT s.n, f.* FROM (SELECT generate_subscripts($1::text[], 1) AS n, "
    "<s, |%[unnest($%i::text[])%] AS c%i>) s, LATERAL (SELECT " POSTGRES_KEY ", CASE WHEN " DIFFERS
    " THEN (SELECT to_json(w.*) FROM (SELECT <w, |t.%n>) w) END"
    " FROM %t t WHERE <k AND |t.%n::%b = s.c%i> LIMIT 1) f";

static void list_arrays(const struct read_back_rows *r, struct texts *arrays)
{
    OWNED_BUFFER scratch = {.max = ROW_TEXT_BYTES_MAX};
    for (uint32_t column = 0; column < r->columns->count; column++) {
        if (!r->sent[column]) {
            continue;
        }
        struct buffer text = {.max = INT32_MAX};
        for (uint32_t i = 0; i < r->count; i++) {
            mill_json_raw(&text, i == 0 ? "{" : ",", 1);
            postgres_text_add_element(&r->batch->columns->items[column],
                                      row_batch_cell(&r->rows[i], column), &scratch, &text);
        }
        check(buffer_append(&text, "}", sizeof "}") == 0);
        texts_add(arrays, text.data);
    }
}

int postgres_read_back_look_up(struct postgres *client, struct read_back_rows *r, struct error *e)
{
    OWNED char *query =
        statement_for(r->columns, &(struct statement_rows){r->sent, "s.c%i"}, comparing);
    OWNED_TEXTS arrays = {0};
    OWNED_TEXTS values = {0};
    list_arrays(r, &arrays);
    int rc =
        postgres_run(client, query, (const char *const *)arrays.items, arrays.count, &values, e);
    for (uint32_t i = 0; rc == 0 && i + 2 < values.count; i += 3) {
        uint64_t index = strtoull(values.items[i], NULL, 10) - 1;
        check(index < r->count);
        for (char *at = values.items[i + 2]; (at = strpbrk(at, "\r\n")) != NULL;) {
            *at = ' '; /* a column of the type json keeps its blanks */
        }
        struct slice stored = arena_slice(r->arena, slice_of(values.items[i + 2]));
        r->found[index] = (struct sync_found){arena_slice(r->arena, slice_of(values.items[i + 1])),
                                              stored.size > 0, stored};
    }
    return rc;
}

struct listing {
    read_back_key_fn fn;
    void *context;
    struct error error;
};

static void take_listed(void *context, const struct pg_result *row)
{
    struct listing *l = context;
    if (l->error.code == 0) {
        l->error.code = l->fn(l->context, slice_of(postgres_row_value(row, 0)),
                              *postgres_row_value(row, 1) == '1', &l->error);
    }
}

int postgres_read_back_list(struct postgres *client, const char *query,
                            struct read_back_rows *bound, read_back_key_fn fn, void *context,
                            struct error *e)
{
    struct listing l = {fn, context, {0}};
    OWNED_TEXTS arrays = {0};
    if (bound != NULL) {
        list_arrays(bound, &arrays);
    }
    int rc = postgres_read_rows(client, query, (const char *const *)arrays.items, arrays.count,
                                take_listed, &l, e);
    return sync_first_error(rc, &l.error, e);
}

struct saving {
    struct sync_saved *saved;
    struct error error;
};

static void save_row(void *context, const struct pg_result *row)
{
    struct saving *s = context;
    if (s->error.code == 0) {
        s->error.code = sync_saved_add(s->saved, slice_of(postgres_row_value(row, 0)), &s->error);
    }
}

int postgres_read_back_save(struct postgres *client, const char *query, const char *keys,
                            struct sync_saved *saved, struct error *e)
{
    struct saving s = {saved, {0}};
    int rc = postgres_read_rows(client, query, &keys, 1, save_row, &s, e);
    return sync_first_error(rc, &s.error, e);
}
