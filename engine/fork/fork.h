/*
 * A fork, as its parent sees it: another process that begins at a span's checkpoint and runs its
 * recorded batches, with outputs that reach nothing outside.
 *
 *     fork_start
 *     fork_run_to(i) ─► fork_next:  [SCRIPT] BATCH {ROWS | FAILED | LATE} END ... REACHED
 *          ▲                                                                        │
 *          └───────── again, while the job goes on; fork_copy_state ◄───────────────┤
 *                                                                    fork_finish ◄──┘
 *     fork_close, at any time
 *
 * Each batch from span.first on gives BATCH and END, also an idle one, so two forks can be read in
 * step. SCRIPT comes before the first of them, and whenever the script changes. NOTE and PROGRESS
 * may come at any time. A fork that is not read waits.
 *
 * It runs the scripts that ran, and checks each batch's rows against the recorded hashes. If it is
 * given a new script, that one runs from span.first on instead, and these batches are not checked.
 *
 * It has the lowest priority, and ends with its parent. @thread the main thread
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/error.h"
#include "flow/graph.h"
#include "flow/identity.h"
#include "flow/rows.h"
#include "fork/span.h"
#include "script/source_text.h"

/** All is copied by fork_start. */
struct fork_options {
    const char *name; /**< of its folder in the span's: "before", "after" */
    /** Empty: the scripts that ran. Else a new script, as a msgpack map like that of reload_begin
     *  (reload/reload.h): script (an absolute path), set, option, allow, choices. What is missing
     *  is as the job has it now, so a map without names is the file of the job's script. With
     *  stored = true the text is not read from a file: it is that of `text`. */
    struct slice request;
    const struct source_text *text; /**< with `request`: in place of the job's script; or NULL */
    bool has_consent;               /**< scripts that allow io, os or ffi may run */
    bool keeps_past;                /**< it records its own batches, for a takeover */
    struct slice key;               /**< to trace, as the user gave it; empty: none */
};

enum fork_frame_kind {
    FORK_SCRIPT,   /**< `script` runs the batches that follow */
    FORK_BATCH,    /**< `batch` begins */
    FORK_ROWS,     /**< `bytes`: whole rows of `output`, in its framing and in order */
    FORK_FAILED,   /**< the same of the dead letters: lines of JSON */
    FORK_LATE,     /**< the same of the late records */
    FORK_TRACE,    /**< `bytes`: what has happened to the traced key */
    FORK_END,      /**< `batch` is committed; it has read `records` */
    FORK_NOTE,     /**< `bytes`: a sentence for the user */
    FORK_PROGRESS, /**< `batch`, which is before the span's first, was run for its state */
    FORK_REACHED   /**< it has run all that it was told to, and waits */
};

struct fork_output {
    struct graph_output graph; /**< kind, label, format, target, settings... */
    const char *identity;      /**< the same in both forks, if it is the same output */
    uint16_t number;           /**< in the fork's store */
    enum rows_framing framing;
};

/** An operator with state that the new script does not take over from the old one. */
struct fork_empty {
    const char *identity;
    const char *label;
    bool is_new; /**< else it has changed, so that its state does not fit */
    bool has_windows;
    int64_t size_ms; /**< of its windows; 0: they have no fixed size */
};

/** Lives until the next FORK_SCRIPT, or fork_close. */
struct fork_script {
    struct source_text text;
    struct identity_set identities;
    struct fork_output *outputs; /**< the script's own */
    uint32_t output_count;
    bool is_new;                /**< it is that of fork_options.request */
    struct fork_empty *empties; /**< of a new one: they start empty at span.first */
    uint32_t empty_count;
};

struct fork_frame {
    enum fork_frame_kind kind;
    struct span_batch batch;          /**< the running one, or the last */
    const struct fork_script *script; /**< that runs; NULL before the first FORK_SCRIPT */
    uint32_t output;                  /**< index in script->outputs */
    struct slice bytes;               /**< borrowed until the next fork_next */
    uint64_t row_count;               /**< in `bytes` */
    uint64_t records;
};

struct fork;

/** @param span  borrowed until fork_close. @param result  out; fork_close is needed in any case
 *  @return 0, MILL_EIO, MILL_ENOSPC. Refusals come from fork_next */
int fork_start(struct fork **result, const struct span *span, const struct fork_options *options,
               struct error *e);
/** Let it run up to a committed batch, this one included. It does not wait. Each call is answered
 *  by one FORK_REACHED. */
int fork_run_to(struct fork *f, uint64_t index, struct error *e);
/**
 * Wait for the next frame.
 * @return 0, or why the fork has ended: MILL_ESCRIPT: the new script does not load;
 *         MILL_EREFUSED: a source is new, consent is lacking, input is gone, or the past is not
 *         repeatable; MILL_EFAILED: the script would have stopped the job; MILL_EIO...
 */
int fork_next(struct fork *f, struct fork_frame *frame, struct error *e);
/** Whether fork_next would return at once. It waits up to so long for that. */
bool fork_is_ready(struct fork *f, int wait_ms);

/** After FORK_REACHED: copy its store, while it stays able to go on.
 *  @param folder  out: a data directory that nobody uses, until the next call or fork_close */
int fork_copy_state(struct fork *f, const char **folder, struct error *e);
/** After FORK_REACHED: let it close its store, and wait for its end.
 *  @param is_durable  sync the store first, for a takeover
 *  @param folder  out: its data directory, which stays until span_close */
int fork_finish(struct fork *f, bool is_durable, const char **folder, struct error *e);
/** End it, if it still runs. NULL is fine. */
void fork_close(struct fork *f);
