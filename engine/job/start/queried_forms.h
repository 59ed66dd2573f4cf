/*
 * A database may give the values of some types in another form in each edition. So in a move
 * between editions, a state has changed its meaning if it keeps such a column of a query. The
 * server is asked for the types.
 *
 * The setting `queried` of a stage has these lines. lua/tidemill/compile/queried.lua writes it.
 *
 *     input INDEX           a table whose versions it keeps, and which must give them again
 *     stage INDEX COLUMN    it keeps a column of a lookup or a followed table
 *     side INDEX COLUMN     ...or of a side table
 *     key INDEX COLUMN      v2 converts its keys by the type of a followed table's column
 *     met INDEX COLUMN      ...and a tab follows, and then INDEX COLUMN of another column that
 *                           makes the same part of those keys; or nothing, for a key of events
 *
 * The lines are sorted. An empty name stands for all columns, "#" for those of a table's key, and
 * "#N" for its part N. The past of a table `has_forms_in_past`, and with `may_lack_facts`, it has
 * no types by which to convert its keys.
 *
 * @thread the coordinator
 */
#pragma once

#include "job/start/job.h"

struct queried_answer;

/** The caller sets the first two members. Each query is asked about once. */
struct queried_forms {
    const struct job *job;
    /** In a fork, the states of the script that ran the batches; else NULL. Only the tables that it
     *  read in the other edition count then, and there need be no move. */
    const struct identity_set *recorded;
    struct queried_answer *answers;
    uint32_t count;
    uint32_t capacity;
};

/** A column whose values a stage has stored in another form than it gets now. */
struct reformed {
    char *what;      /**< a phrase about it; NULL: no column was found. @owns the caller */
    bool is_in_past; /**< the job's past has the old form too, so a rebuild would not help */
};

/**
 * Look for such a column. It blocks, but only where two editions meet.
 * @param stage  has a stored state, or is in a fork
 * @return 0; MILL_EREFUSED: a server does not tell
 */
int queried_forms_find(struct queried_forms *f, uint32_t stage, struct reformed *found,
                       struct error *e);
/** " --reset-state NAME" for each table that must be emptied with a stage, to give all rows again.
 *  @owns the caller */
char *queried_forms_list_resets(const struct job *job, uint32_t stage);
void queried_forms_deinit(struct queried_forms *f);
