/*
 * A position belongs to data, not to an address. Only a source can tell whether it sees the data of
 * its position. This module decides what follows if it does not, and words the ways on:
 *
 *     the source finds       --adopt    v2, with a kept state    else, with a warning
 *     other data             go on      refuse                   start
 *     that it cannot tell    go on      refuse                   go on if it is named, else start
 *     an unfit position      go on      refuse                   start
 *     a missing position     -          refuse                   start
 *     signs of other data    go on      refuse                   go on; but see below
 *
 * Mere signs are no reason to give all records again. So v2 refuses them also without a state, and
 * starts only if the command line has emptied the state.
 *
 * job/start/positions.h makes a guard for each source, at a start and in a reload. Pure.
 *
 * When a connector in Lua or http_stream reads again without the state, what it has received and
 * the job has not read is left out, with a warning. A connector with `ack` keeps that input. Of
 * such sources that a script has removed, a job with state keeps the positions of the last four.
 */
#pragma once

#include <stdbool.h>

#include "base/error.h"

#define POSITION_NAME_BYTES   512
#define POSITION_RESETS_BYTES 768

/** How the data of a new source relates to that of a source which the script has lost. */
enum position_likeness {
    DATA_IS_OTHER,
    DATA_OVERLAPS, /**< some of it is the same, but the position cannot be used */
    DATA_MAY_BE_SAME,
    DATA_IS_JUDGED_LATER, /**< given the position, the source will ask its server */
    DATA_IS_SAME
};

enum position_finding {
    POSITION_ON_OTHER_DATA,
    POSITION_IN_DOUBT,
    POSITION_UNFIT,
    POSITION_SUSPECT, /**< the data may be other data, or may only have changed */
    POSITION_MISSING  /**< records were read, but no position tells which */
};

enum position_way { POSITION_GO_ON, POSITION_START, POSITION_REFUSE };

/** Plain data, so that another thread can have a copy. */
struct position_guard {
    char name[POSITION_NAME_BYTES];     /**< for --adopt and --reread, quoted for a shell */
    char resets[POSITION_RESETS_BYTES]; /**< the options that empty the states after the source */
    bool is_strict;                     /**< the script is of v2 */
    bool has_state;                     /**< the source's records reach a state... */
    bool keeps_state;                   /**< ...which has earlier records */
    bool can_reread;                    /**< --reread also works after it has begun */
    bool is_named;                      /**< it has the name that it had before */
    bool is_renamed;                    /**< `was` says which source it continues */
    bool is_adopted;                    /**< --adopt */
    bool is_reread;                     /**< --reread */
};

enum position_way position_guard_judge(const struct position_guard *g, enum position_finding f);

/** Whether any finding is refused. */
static inline bool position_guard_may_refuse(const struct position_guard *g)
{
    return g->is_strict && g->keeps_state && !g->is_adopted && !g->is_reread;
}

/** Whether the command line asks for something that must wait until the script has taken over. */
static inline bool position_guard_has_order(const struct position_guard *g)
{
    return g->is_adopted || g->is_reread || g->has_state != g->keeps_state;
}

/** The source has given records: the command line's orders are done, and no state is empty. */
void position_guard_note_records(struct position_guard *g);

/**
 * Word a finding and what follows from it: a refusal with its ways on, or else a warning.
 * @param why  a clause. @return MILL_EREFUSED, or 0 with the warning in e->message
 */
int position_guard_explain(const struct position_guard *g, enum position_finding f, const char *why,
                           struct error *e);
