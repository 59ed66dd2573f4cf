/*
 * A database may give the values of some types in another form in each edition. So in a move
 * between editions, a state has changed its meaning if it keeps such a column of a query. The
 * server is asked for the types.
 *
 * The setting `queried` of a stage has a line "stage INDEX COLUMN" or "side INDEX COLUMN" for each
 * column that it keeps of a lookup or a side table. An empty name stands for all columns.
 * lua/tidemill/compile/queried.lua writes it.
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

/**
 * Find a column whose values a stage has stored in another form than it gets now. It blocks, but
 * only in a move between editions.
 * @param stage  has a stored state
 * @param what  out: a phrase about the column; or NULL. @owns the caller
 * @return 0; MILL_EREFUSED: a server does not tell
 */
int queried_forms_find(struct queried_forms *f, uint32_t stage, char **what, struct error *e);
void queried_forms_deinit(struct queried_forms *f);

/**
 * Changing rows keep the answers of their lookups. So in a move, have the refresh repeat all rows
 * to the stages with the setting `repeats_in_move`, which lead to such a lookup. Call it after the
 * match.
 */
void queried_forms_repeat_rows(struct job *job);
