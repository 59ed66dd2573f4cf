/*
 * The publication, which says what the server sends. The job creates a missing one, and adds
 * and removes whole tables. A row filter or a column list is an administrator's: the job obeys it,
 * and never removes it or publishes its rows in another way.
 *
 * Functions return as those of catalog.h do. @thread one at a time
 */
#pragma once

#include "connectors/postgres/follow/catalog.h"

/** Set the catalog's fields about the publication. */
int pg_publication_read(struct pg_catalog *c, struct error *e);

/** Make the publication have these tables, and no other whole ones. They were read, and must be
 *  read again. */
int pg_publication_update(struct pg_catalog *c, const struct pg_table *tables, uint32_t count,
                          struct error *e);

/** Append " WHERE ..." if the server filters the table's changes. It waits for the table's lock. */
int pg_publication_add_filter(struct postgres *server, const struct pg_table *t, struct buffer *sql,
                              struct error *e);
