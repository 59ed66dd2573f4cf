/*
 * What asker.c needs of each kind of server.
 */
#pragma once

#include <stdatomic.h>

#include "pipeline/client/lookup/answers.h"

/** First member of the struct of every kind, which the functions below get as `self`. */
struct asker {
    const struct asker_ops *ops;
    const struct settings *settings;
    const atomic_bool *is_stopped;
    int64_t timeout_ms;
    bool is_connected; /**< since an earlier call, so the server may have closed the connection */
    struct answers answers;
};

struct asker_ops {
    const char *server; /**< the setting of that name */
    size_t size;        /**< of the kind's struct */
    /** As asker_open. After a failure, `close` is called. */
    int (*open)(void *self, struct error *e);
    void (*close)(void *self);
    /** Answer the keys that are ANSWER_NOT_ASKED. Without any keys, check what asker_check says.
     *  @return 0, MILL_ESTOPPED, or the server's failure, which the remaining keys get */
    int (*ask)(void *self, struct answers *answers, struct error *e);
    /** Drop the connection after a failure, and before `close`; NULL if the library does that. */
    void (*disconnect)(void *self);
};

/** Ends with NULL: base/kinds.h. */
extern const struct asker_ops *const asker_kinds[];
