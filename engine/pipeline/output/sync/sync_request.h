/*
 * A sync is a manifest that has all current rows of its output. Its request says what to do with
 * them, and travels in the manifest's settings. Pure.
 */
#pragma once

#include "pipeline/flow/settings.h"
#include "pipeline/output/manifest.h"

#define SYNC_NONE_FINAL INT64_MIN
#define SYNC_ANY_FINAL  INT64_MAX

/** What happens to *extra* rows: the target has them, the job does not, and they cannot be final.
 *  These numbers are stored. */
enum sync_extra {
    SYNC_EXTRA_UNOWNED,  /**< they stay, as in the next four cases */
    SYNC_EXTRA_FOREIGN,  /**< the script says that others write there */
    SYNC_EXTRA_SHARED,   /**< another output of the job writes there */
    SYNC_EXTRA_FAILED,   /**< a function has failed for some of the job's rows */
    SYNC_EXTRA_UNSURE,   /**< the job has forgotten rows that it may have written */
    SYNC_EXTRA_IF_ALONE, /**< they are deleted, unless the target has another's mark too */
    SYNC_EXTRA_DELETED,
    SYNC_EXTRA_COUNT
};

struct sync_request {
    bool is_check; /**< change nothing */
    bool suspects; /**< extra rows may be the job's own, so it is a trouble if they stay */
    bool is_asked; /**< by a command, which prints the outcome */
    enum sync_extra extra;
    /** A row that the job does not have may be final, unless its window begins then or later. */
    int64_t open_from_ms;
    bool is_restored;   /**< the job comes from a backup */
    bool is_lost;       /**< the target has lost rows */
    bool has_forgotten; /**< SYNC_FORGOT holds, until a sync finds no extra row or deletes them */
};

/** Whether two targets, "KIND:NAME" or "KIND:NAME/ID", may be one table if they are on one server.
 *  A table's name may differ in case, and in whether it has a schema. */
bool sync_tables_may_be_one(const char *a, const char *b);

/** Append an output's settings with the request. @return 0, MILL_ELIMIT */
int sync_request_encode(const struct sync_request *q, const struct settings *of_output,
                        struct buffer *into);
/** @param m  of a remote output  @param q  out  @return false: it has the rows of a batch */
bool sync_request_find(const struct manifest *m, struct sync_request *q);
