/*
 * Faults that are put into the protocol on purpose, to show that the simulation finds such faults.
 * Each one takes a rule of docs/internals/cluster.md away.
 */
#pragma once

enum mutant {
    MUTANT_NONE,
    MUTANT_NO_GENERATION,   /**< offsets do not name the group's generation */
    MUTANT_STABLE_ENDS,     /**< a new owner does not wait for open transactions */
    MUTANT_UNKNOWN_IS_DONE, /**< a commit without an answer counts as done */
    MUTANT_READS_ABORTED,   /**< shuffled records of aborted transactions count */
    MUTANT_NO_REMOVALS,     /**< a restore passes over removals */
    MUTANT_SHORT_DRAIN,     /**< a new script does not wait for the records of the old one */
    MUTANT_COUNT,
};

extern const char *const mutant_names[MUTANT_COUNT];

void mutant_use(enum mutant m);
