/* The statements with which a sync reads a table of PostgreSQL back. */
#pragma once

#include "connectors/postgres/postgres.h"
#include "pipeline/output/sql/read_back.h"

#define POSTGRES_KEY "array_to_json(ARRAY[<k, |t.%n::text>])"

#define POSTGRES_ROWS_OF_KEYS                                                                      \
    "json_array_elements($1) j "                                                                   \
    "WHERE <k AND |t.%n::%b = %[json_array_element_text(j.value, %i - 1)%]>"

/* These are the functions of struct read_back_ops. */
int postgres_read_back_look_up(struct postgres *client, struct read_back_rows *r, struct error *e);
int postgres_read_back_list(struct postgres *client, const char *query,
                            struct read_back_rows *bound, read_back_key_fn fn, void *context,
                            struct error *e);
int postgres_read_back_save(struct postgres *client, const char *query, const char *keys,
                            struct sync_saved *saved, struct error *e);
