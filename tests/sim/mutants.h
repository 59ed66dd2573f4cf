/*
 * Faults that are put into the engine on purpose, to show that the simulation finds such faults.
 * Each one takes a rule away.
 */
#pragma once

enum mutant {
    MUTANT_NONE,

    /* Of a cluster. */
    MUTANT_NO_GENERATION,   /**< offsets do not name the group's generation */
    MUTANT_STABLE_ENDS,     /**< a new owner does not wait for open transactions */
    MUTANT_UNKNOWN_IS_DONE, /**< a commit without an answer counts as done */
    MUTANT_READS_ABORTED,   /**< shuffled records of aborted transactions count */
    MUTANT_NO_REMOVALS,     /**< a restore passes over removals */
    MUTANT_SHORT_DRAIN,     /**< a new script does not wait for the records of the old one */

    /* Of a job alone. */
    MUTANT_FRESH_IS_ENDED,     /**< a file that cannot be read yet is at its end */
    MUTANT_FRESH_IS_PASSED,    /**< later files overtake it */
    MUTANT_UNSEEN_IS_QUIET,    /**< files turn idle during a backlog, without a look */
    MUTANT_FROZEN_IS_QUIET,    /**< they turn idle while the process is frozen */
    MUTANT_TIES_GO_BY_KEY,     /**< a stage does not pass on the positions of its records */
    MUTANT_EVENTS_DO_NOT_WAIT, /**< events meet a table that is not loaded */
    MUTANT_EXPIRES_AT_ONCE,    /**< keys expire while their records wait */

    /* Of syncs. */
    MUTANT_NONE_IS_FINAL,      /**< a sync takes final rows for stale ones */
    MUTANT_ALL_ARE_MADE,       /**< a job owns a table that it has not created */
    MUTANT_RESTORE_IS_UNNOTED, /**< no sync follows a restore */
    MUTANT_COUNT,
};

extern const char *const mutant_names[MUTANT_COUNT];

void mutant_use(enum mutant m);
