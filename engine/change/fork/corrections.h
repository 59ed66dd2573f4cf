/*
 * Corrections: the rows that a takeover gives each output, so that its target is as if the new
 * script had run. They come from a comparison, and follow the effect of the output's rows
 * (pipeline/output/row_view.h):
 *
 *     replaces   each key that differs gets its right row. A key that only the old scripts wrote
 *                gets its earlier row, is deleted if it is provably new, and is listed otherwise
 *     appends    it gets the missing rows. Wrongly sent rows are listed
 *     acts       as `appends` with --resend. Without, it gets only rows that were in its backlog
 *     shows      as for `replaces`, but rows without a key are left alone
 *
 * Nothing is sent to a target that the new script does not have; its rows are listed.
 *
 *     corrections_create ─► corrections_preview ─► corrections_draft, again and again
 *         ─► (the job holds) ─► corrections_withdraw ─► corrections_finish
 *
 * A key is provably new in two cases, and in neither if two outputs share a table:
 *
 *   - The past begins with the job's first batch, and the target had no rows before the job's
 *     first write (pipeline/output/remote_notes.h).
 *   - Its window begins after the largest event time at the start of the past. So a job that has
 *     run for long can change the size of its windows.
 *
 * Deletions are sent first, because a deleted row may hold a value that another row needs in a
 * unique column.
 *
 * @thread the main thread
 */
#pragma once

#include "change/fork/comparison.h"

struct corrections_options {
    const struct texts *resend; /**< outputs, as the user has named them; or NULL */
    bool has_consent;           /**< as in struct fork_options */
    struct slice rebuild;       /**< likewise */
    struct comparison_watcher watcher;
};

/** What an output of the new script gets. */
struct correction {
    char *path;      /**< of a file with its rows, in the framing of workers; NULL: it gets none */
    uint16_t number; /**< of the output in the fork's store */
    uint64_t row_count;
    char *extra_path; /**< of a rebuild: likewise, with the rows that are listed as extra */
};

struct corrections_result {
    struct correction *outputs; /**< in the order of fork_script.outputs */
    uint32_t output_count;
    uint64_t listed;    /**< rows and keys that stay wrong; 0: there is no list */
    struct texts lines; /**< for a person: one for each output that has differences */
    struct texts
        revised; /**< as `lines`, for outputs with withdrawn rows, which a preview cannot know */
};

struct corrections;

/** All arguments are borrowed until corrections_destroy. */
struct corrections *corrections_create(struct comparison *comparison, const struct span *span,
                                       const struct corrections_options *options);
/** NULL is fine. */
void corrections_destroy(struct corrections *c);

/**
 * Work out what corrections_finish would do. If keys need their earlier rows, it first runs the
 * kept past before the span, once; so call it before the job holds, even if the user is not asked.
 * @param result  out: without paths; borrowed until the next call
 * @return 0; MILL_EINVAL: --resend names no webhook; the watcher's error; what the store says
 */
int corrections_preview(struct corrections *c, const struct corrections_result **result,
                        struct error *e);

/**
 * Note that an output was never sent its last rows of the span, because the takeover removes them
 * from its backlog. They must be rows of batches that ran, not corrections of an earlier takeover.
 * @param number  of the output in the job's store
 * @param path    of a file with the rows, in order, in the framing of workers
 * @return 0; MILL_ECORRUPT: the output made no such rows; what the disk or the store says
 */
int corrections_withdraw(struct corrections *c, uint16_t number, const char *path, struct error *e);

/**
 * Write the rows and the list as far as the comparison has come, so that little is left for
 * corrections_finish. Pass the same `folder` and `list` as to corrections_finish, each time.
 */
int corrections_draft(struct corrections *c, const char *folder, const char *list, struct error *e);

/**
 * Write the rows, and the list of what stays wrong. The cost grows with the changes since the last
 * draft; without a draft, or if rows were withdrawn, with the size of the difference.
 * @param folder  for the files of rows, which are not synced
 * @param list    path of a file of JSON lines. It and its folder are made if anything is listed,
 *                and synced
 * @param result  out: borrowed until the next call
 */
int corrections_finish(struct corrections *c, const char *folder, const char *list,
                       const struct corrections_result **result, struct error *e);
