/*
 * What a side table's query, and a move between editions, need of each kind of database.
 *
 * @thread any
 */
#pragma once

#include <stdatomic.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/text.h"
#include "pipeline/flow/settings.h"

struct query_ops {
    const char *server; /**< the setting of that name */
    /** Connect, run the setting `query` read-only, and append each row as a line of JSON.
     *  @param is_stopped  may be NULL. Any thread may set it, to end a wait
     *  @return also MILL_ELIMIT, without a message, if `lines` is full */
    int (*read)(const struct settings *settings, const atomic_bool *is_stopped,
                struct buffer *lines, struct error *e);
    /** Connect, and add three texts for each column whose values differ between the editions: its
     *  name, its type, and when they differ (queried_forms.h): "" for always; "key"; or "met
     * <A><B>" where it meets the type A or B, and with "<>" a value of no known type. The columns
     * are those of `query`, which may be a lookup's, or of `relation`. Its key is named "#" too,
     * and each of its columns is also added with "type". NULL: the kind has no setting
     * `keeps_values`. */
    int (*list_reformed)(const struct settings *settings, struct texts *columns, struct error *e);
};

/** Ends with NULL: base/kinds.h. */
extern const struct query_ops *const query_kinds[];

/** The kind that the setting `server` names. */
const struct query_ops *query_ops_of(const struct settings *settings);
