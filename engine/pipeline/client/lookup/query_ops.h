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
    /**
     * Connect, and list the columns of the setting `query` or `relation` whose values differ
     * between the editions. Each gets three texts: its name, its type, and one of these.
     *
     *     ""            it always differs
     *     "key"         it differs as a key
     *     "met <A><B>"  ...if it meets the type A or B; "<>" is a value of no known type
     *     "type"        it need not differ: each column of a relation is listed so, with its type
     *
     * Part N of a relation's key is also listed as "#N". Without a key, each column is as "#".
     * NULL: the kind has no setting `keeps_values`.
     */
    int (*list_reformed)(const struct settings *settings, struct texts *columns, struct error *e);
};

/** Ends with NULL: base/kinds.h. */
extern const struct query_ops *const query_kinds[];

/** The kind that the setting `server` names. */
const struct query_ops *query_ops_of(const struct settings *settings);
