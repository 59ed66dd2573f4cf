/*
 * Compares a target with all current rows of its output. The kind of output reads the target, and
 * tells this module what it finds, in two passes:
 *
 *     each row of the job ─► missing, changed or the same ─► the rows to write
 *                                      └─ the target's key ─┐
 *     each key of the target that cannot be final ──────────┴─► difference.h ─► the extra keys
 *
 * Only the target knows which values and keys are equal, so a key is always in the target's own
 * spelling. Both lists of keys wait on disk. Each is summed up in buckets, and only the keys of
 * buckets that differ go into the difference. So a target that is nearly right costs no sorting.
 *
 * @thread publishing
 */
#pragma once

#include "base/spool.h"
#include "pipeline/output/remote.h"
#include "pipeline/output/row_view.h"
#include "pipeline/output/sync/sync_saved.h"

#define SYNC_BUCKETS 65536

struct sync_counts {
    uint64_t same;
    uint64_t missing;
    uint64_t changed;
    uint64_t extra;
    uint64_t final; /**< rows that only the target has, and that may be final */
};

struct sync_comparison {
    struct remote *remote;
    struct row_view *view;
    struct sync_counts counts;
    struct sync_file rows;  /**< those that differ, with their framing */
    struct sync_file lines; /**< the list for the user: a line of JSON for each difference */
    struct spool extra;     /**< keys */
    struct spool changed;   /**< keys */

    char *folder;          /**< for scratch files */
    struct spool keys[2];  /**< of the target, and of the job's rows; by enum difference_side */
    uint64_t *bucket_sums; /**< the first list's, minus the second's */
    bool has_finals;
    bool lacks_windows; /**< set by the reader: the target does not tell a row's window */
};

/** What the target has for a row of the job. */
struct sync_found {
    struct slice key;    /**< data is NULL: it has no such row */
    bool differs;        /**< of a row that it has */
    struct slice stored; /**< that row as JSON, if it differs; may be empty */
};

/** How a kind of output reads its target back. The functions return as those of remote_ops do. An
 *  error that waiting cannot cure makes the sync go on without reading. */
struct sync_reader {
    /** Call sync_comparison_take_row for each row of the manifest. */
    int (*look_up)(struct remote *r, const struct publication *p, struct sync_comparison *c,
                   struct error *e);
    /** Call sync_comparison_take_key for each key of the target, at least once.
     *  @param open_from_ms  as in struct sync_request */
    int (*list_keys)(struct remote *r, int64_t open_from_ms, struct sync_comparison *c,
                     struct error *e);
    /** Call sync_saved_add with the whole row of each of these keys. */
    int (*save)(struct remote *r, const struct spool *keys, struct sync_saved *saved,
                struct error *e);
    /** Delete the rows of these keys. */
    int (*remove)(struct remote *r, const struct spool *keys, struct error *e);
    /** Add the names of all marks that the server has. */
    int (*list_marks)(struct remote *r, struct texts *names, struct error *e);
    /** Whether another target of the same server may be that of the output.
     *  @param other  "KIND:NAME" or "KIND:NAME/ID"  @param output  its output; NULL: of another job
     */
    bool (*may_be_same)(const struct graph_output *own, const char *other,
                        const struct graph_output *output);
    bool has_json_keys; /**< else a key is shown as a string */
};

/** Whether the target has refused what was asked of it, and would do so again. */
static inline bool sync_is_lasting(int rc)
{
    return rc == MILL_EIO || rc == MILL_EREJECTED || rc == MILL_EINVAL || rc == MILL_ELIMIT;
}

/** For a reader whose callbacks cannot fail: returns `rc`, or else the error that one has kept. */
static inline int sync_first_error(int rc, const struct error *kept, struct error *e)
{
    if (rc != 0 || kept->code == 0) {
        return rc;
    }
    *e = *kept;
    return e->code;
}

/** @param list  path of the list; NULL: there is none. sync_comparison_close is needed in any case
 */
int sync_comparison_open(struct sync_comparison *c, struct remote *r, const char *list,
                         struct error *e);
/** Removes the scratch files, and `rows`. */
void sync_comparison_close(struct sync_comparison *c);

/* These return 0, a disk error, or MILL_ESTOPPED. */
int sync_comparison_take_row(struct sync_comparison *c, struct slice row,
                             const struct sync_found *found, struct error *e);
int sync_comparison_take_key(struct sync_comparison *c, struct slice key, bool may_be_final,
                             struct error *e);
/** After both passes: find the extra keys, and complete the files. */
int sync_comparison_finish(struct sync_comparison *c, struct error *e);
/**
 * Save the target's rows that differ (sync_saved.h), and warn of them.
 * @param with_extra  those too; only after sync_comparison_finish
 * @param path  out: the file, which the caller owns; NULL: there are no such rows
 * @return 0, MILL_ESTOPPED, or MILL_EDOWN: no row may change before it is saved
 */
int sync_comparison_save(struct sync_comparison *c, bool with_extra, char **path, struct error *e);
