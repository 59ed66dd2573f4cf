/*
 * A database may give the values of some types in another form in each edition. So in a move
 * between editions, a state has changed its meaning if it keeps such a column of a query. The
 * server is asked for the types.
 *
 * The setting `queried` of a stage has a line "stage INDEX COLUMN" or "side INDEX COLUMN" for each
 * column that it keeps of a lookup, a followed table or a side table. An empty name stands for all
 * columns. lua/tidemill/compile/queried.lua writes it.
 *
 * @thread the coordinator
 */
#pragma once

#include "job/start/job.h"

struct queried_answer;

/** All zero but `job`: no server was asked. Each query is asked about once. */
struct queried_forms {
    const struct job *job;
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
 * Look for such a column. It blocks, but only in a move between editions.
 * @param stage  has a stored state
 * @return 0; MILL_EREFUSED: a server does not tell
 */
int queried_forms_find(struct queried_forms *f, uint32_t stage, struct reformed *found,
                       struct error *e);
void queried_forms_deinit(struct queried_forms *f);
