/*
 * What a fork tells its parent. fork.h has the order in which frames come.
 */
#pragma once

#include "change/fork/span.h"
#include "pipeline/flow/graph.h"
#include "pipeline/flow/identity.h"
#include "pipeline/flow/rows.h"
#include "pipeline/script/source_text.h"

enum fork_frame_kind {
    FORK_SCRIPT,  /**< `script` runs the batches that follow */
    FORK_BATCH,   /**< `batch` begins */
    FORK_ROWS,    /**< `bytes`: whole rows of `output`, in its framing and in order */
    FORK_FAILED,  /**< as FORK_ROWS, for dead letters: lines of JSON */
    FORK_LATE,    /**< as FORK_FAILED, for late records */
    FORK_RETRIED, /**< `bytes`: struct retry_letter, the fork's own letters that it retried */
    /**
     * `bytes`: the text of a retry (job/epoch/retry/retry.h); `row_count`: the letters not fed in.
     */
    FORK_FED,
    FORK_TRACE,    /**< `bytes`: what has happened to the traced key */
    FORK_END,      /**< `batch` is committed; it has read `records` */
    FORK_NOTE,     /**< `bytes`: a sentence for the user */
    FORK_PROGRESS, /**< `batch`, which is before the span's first, was run for its state */
    FORK_REACHED,  /**< the fork has run all that it was told to, and waits */
    FORK_LISTED    /**< as FORK_ROWS, for earlier rows that a rebuild has listed as extra */
};

struct fork_output {
    struct graph_output graph; /**< kind, label, format, target, settings... */
    const char *identity;      /**< the same in both forks, if it is the same output */
    uint16_t number;           /**< in the fork's store */
    enum rows_framing framing;
};

/** An operator with state that the new script does not take over from the old script. */
struct fork_empty {
    const char *identity;
    const char *label;
    bool has_windows;
};

/** Lives until the next FORK_SCRIPT, or fork_close. */
struct fork_script {
    struct source_text text;
    struct identity_set identities;
    struct fork_output *outputs; /**< the script's own */
    uint32_t output_count;
    bool is_new;                /**< this is the script of fork_options.request */
    struct fork_empty *empties; /**< of a new script: they start empty at span.first */
    uint32_t empty_count;
};

struct fork_frame {
    enum fork_frame_kind kind;
    struct span_batch batch;          /**< the running batch, or the last batch */
    const struct fork_script *script; /**< that runs; NULL before the first FORK_SCRIPT */
    uint32_t output;                  /**< index in script->outputs */
    struct slice bytes;               /**< borrowed until the next fork_next */
    uint64_t row_count;               /**< in `bytes` */
    uint64_t records;
    uint64_t failed; /**< of FORK_END: includes records that the job does not keep */
    uint64_t late;
    bool stops; /**< of FORK_END: so many records have failed that a job would stop after it */
};
