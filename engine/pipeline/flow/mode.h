/*
 * The modes in which a job runs. All use the same driver, stages and workers. The table in mode.c
 * gives each mode its properties. Only the code that opens a job names a mode; all other code asks
 * for a property, mostly through job.h.
 *
 * A job has a copy of its mode's row. Its opener may replace the clock (--clock), and a fork also
 * takes is_bounded from the run that it repeats.
 */
#pragma once

#include <stdbool.h>

enum mode_name {
    MODE_LIVE,           /**< `tidemill run`. Its row is all zero, so it is the default */
    MODE_ONCE,           /**< `tidemill run --once` */
    MODE_TEST,           /**< job:test, and plain golden cases */
    MODE_LIVE_TEST,      /**< a test whose input does not end */
    MODE_REHEARSAL,      /**< a golden case that restarts, reloads or expects warnings */
    MODE_FILE_REHEARSAL, /**< the same with `-- run`, which reads real files */
    MODE_SAMPLE,         /**< the prompt, `explain` and `lint` */
    MODE_PROFILE,        /**< `tidemill profile --once` */
    MODE_TRIAL,          /**< judges a script before a reload (change/reload/trial.h) */
    MODE_PREVIEW,        /**< a trial whose rows or states are looked at */
    MODE_CURRENT_ROWS,   /**< a trial whose rows a sync sends to their output */
    MODE_FORK,           /**< runs recorded batches again (job/epoch/recorded.h) */
    MODE_COUNT
};

enum mode_clock {
    MODE_CLOCK_MACHINE,
    MODE_CLOCK_VIRTUAL, /**< time begins at 0, and moves by one interval with each epoch */
    MODE_CLOCK_MANUAL,  /**< time moves by one interval with each epoch that the caller begins */
};

enum mode_input {
    MODE_INPUT_SOURCES,
    MODE_INPUT_GIVEN,    /**< every source reads from its queue; of files: lines of text */
    MODE_INPUT_RECORDED, /**< the past has each epoch's input and times */
};

enum mode_outputs {
    MODE_OUTPUTS_PUBLISHED,
    MODE_OUTPUTS_CAPTURED, /**< the caller runs each epoch, and takes its rows as text */
    MODE_OUTPUTS_FRAMED,   /**< the caller takes the rows in the framing of their outputs */
};

enum mode_durability {
    MODE_SYNCS_CHANGES, /**< an idle epoch may be unstored (job/epoch/commit.h) */
    MODE_SYNCS_ALL,
    MODE_SYNCS_NOTHING, /**< it stores the epochs that the job stored */
};

enum mode_voice {
    MODE_SAYS_ALL,     /**< it reviews a new script, and reports on records and states */
    MODE_SAYS_DOUBTS,  /**< it only warns of what the rows do not show */
    MODE_SAYS_NOTHING, /**< its records and times are not the job's, so they need no warning */
};

struct mode {
    enum mode_clock clock;
    enum mode_input input;
    enum mode_outputs outputs;
    enum mode_durability durability;
    enum mode_voice voice;
    bool is_bounded;    /**< it reads the input that there is, and then ends */
    bool tries_lookups; /**< stage_server_options.is_trial */
    bool tries_held;    /**< stage_task.tries_held */
    bool keeps_framing; /**< captured rows are not text, but as their outputs take them */
};

extern const struct mode modes[MODE_COUNT];
/** The names that the Lua half uses, by enum mode_name and by enum mode_clock. NULL ends each. */
extern const char *const mode_names[];
extern const char *const mode_clock_names[];
