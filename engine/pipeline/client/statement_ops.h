/*
 * What a kind of database offers to code that brings its own SQL.  @thread one at a time
 */
#pragma once

#include <stdatomic.h>

#include "base/error.h"
#include "base/ffi.h"
#include "pipeline/flow/settings.h"

struct own_statement {
    const char *text;
    bool has_rows;
    const struct mill_cell *values; /**< of its parameters */
    const char *const *texts;       /**< the same as texts, with NULL for SQL's NULL */
    uint32_t count;
};

struct statement_ops {
    const char *address; /**< the setting that names such a database */
    /** @param settings  the address, password, timeout and create; borrowed until `close`
     *  @param self      out, also after a failure */
    int (*open)(void **self, const struct settings *settings, const atomic_bool *is_stopped,
                struct error *e);
    void (*close)(void *self);
    /** Append each row as a line of JSON, until `lines` fails.
     *  @return MILL_EDOWN: the connection may be unusable */
    int (*run)(void *self, const struct own_statement *s, struct buffer *lines, struct error *e);
};

/** Ends with NULL: base/kinds.h. */
extern const struct statement_ops *const statement_kinds[];
