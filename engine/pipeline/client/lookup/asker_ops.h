/*
 * What asker.c needs of each kind of server.
 */
#pragma once

#include <stdatomic.h>

#include "pipeline/client/lookup/answers.h"

struct asker_ops {
    const char *server; /**< the setting of that name */
    /** As asker_open. @param self  out, also after a failure */
    int (*open)(void **self, const struct settings *settings, const atomic_bool *is_stopped,
                struct error *e);
    void (*close)(void *self);
    /** Answer the keys that are ANSWER_NOT_ASKED. Without any keys, check what asker_check says.
     *  @return 0, MILL_ESTOPPED, or the server's failure, which the remaining keys get */
    int (*ask)(void *self, struct answers *answers, struct error *e);
    /** Drop the connection after a failure; NULL if the library does that. */
    void (*disconnect)(void *self);
};

/** Ends with NULL: base/kinds.h. */
extern const struct asker_ops *const asker_kinds[];
