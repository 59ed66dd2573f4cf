/*
 * A job, its input, and the rows that it must give. A model knows nothing of the engine: it writes
 * one topic, and reads another one and a folder. A row that cannot be right fails the seed at once.
 */
#pragma once

#include "script.h"

struct model {
    /** @return the job's text, for script_use. @owns the caller */
    char *(*open)(const struct script *first);
    /** Write one more event. Times are out of order, but none is late. */
    void (*feed)(void);
    /** Write what closes all windows. */
    void (*end_input)(void);
    uint32_t (*count_events)(void);
    /** Check the rows that were committed since the last call. */
    void (*read)(void);
    /** After end_input. @return a row that has not come yet, or NULL. @owns the caller */
    char *(*find_missing)(const struct script *running);
    /** Its rows may be right only by chance until the cluster makes no more transactions. */
    bool must_rest;
    /** After the faults. @return how far all machines' clocks are to be ahead. May be NULL */
    int64_t (*choose_clock)(void);
};

extern const struct model events_model;    /**< job.lua */
extern const struct model changes_model;   /**< a random graph of changing rows */
extern const struct model following_model; /**< ...that follow the clock and a side table */
extern const struct model fed_model;       /**< ...whose first steps run in a single job */

/** The one in use. */
extern const struct model *model;
