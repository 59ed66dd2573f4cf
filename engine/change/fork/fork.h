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
 * Each batch from span.first on gives BATCH and END, even an idle batch, so two forks can be read
 * in step. SCRIPT comes before the first of them, and whenever the script changes. NOTE and
 * PROGRESS may come at any time. A fork that is not read waits.
 *
 * A fork runs the scripts that ran, and checks each batch's rows against the recorded hashes. If it
 * is given a new script, that script runs from span.first on instead, and its batches are not
 * checked.
 *
 * A fork has a low priority (priority.h), and ends with its parent. @thread the main thread
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/error.h"
#include "change/fork/frame.h"
#include "pipeline/state/store.h"

/** fork_start copies all fields. */
struct fork_options {
    const char *name; /**< of the fork's folder in the span's folder: "before", "after" */
    /**
     * Empty: the scripts that ran. Else a new script, as a msgpack map like that of reload_begin
     * (change/reload/reload.h): script (an absolute path), set, option, allow, choices. What is
     * missing is as the job has it now, so a map without names is the file of the job's script.
     * With stored = true the text is not read from a file: it is that of `text`.
     */
    struct slice request;
    const struct source_text *text; /**< with `request`: in place of the job's script; or NULL */
    bool has_consent;               /**< scripts that allow io, os or ffi may run */
    bool keeps_past;                /**< the fork records its own batches, for a takeover */
    bool skips_edits;               /**< of state, from span.first to span.linked */
    struct slice rebuild;           /**< an encoded rebuild_plan: only its part runs; or empty */
    struct slice key;               /**< to trace, as story_log_open takes it; empty: none */
};

struct fork;

/** @param span  borrowed until fork_close. @param result  out; fork_close is needed in any case
 *  @return 0, MILL_EIO, MILL_ENOSPC. Refusals come from fork_next */
int fork_start(struct fork **result, const struct span *span, const struct fork_options *options,
               struct error *e);
/**
 * Let the fork run up to and including a committed batch. Does not wait. Each call is answered by
 * one FORK_REACHED.
 */
int fork_run_to(struct fork *f, uint64_t index, struct error *e);
/**
 * Wait for the next frame.
 * @return 0, or why the fork has ended: MILL_ESCRIPT: the new script does not load;
 *         MILL_EREFUSED: a source is new, consent is lacking, input is gone, or the past is not
 *         repeatable; MILL_EFAILED: the script would have stopped the job; MILL_EIO...
 */
int fork_next(struct fork *f, struct fork_frame *frame, struct error *e);
/** Whether fork_next would return at once. Waits up to wait_ms for that. */
bool fork_is_ready(struct fork *f, int wait_ms);

/**
 * After FORK_REACHED: copy the fork's store, and open the copy. The fork can still go on.
 * @param store  out; the caller closes it before the next call, and before span_close
 */
int fork_open_state(struct fork *f, struct store **store, struct error *e);
/**
 * After FORK_REACHED: make the fork's store quick to open (store_folder_settle). The fork can go
 * on.
 */
int fork_settle(struct fork *f, struct error *e);
/**
 * After FORK_REACHED: let the fork sync and close its store for a takeover, and wait for its end.
 * @param folder  out: its data directory, which stays until span_close
 */
int fork_finish(struct fork *f, const char **folder, struct error *e);
/** End the fork, if it still runs. `f` may be NULL. */
void fork_close(struct fork *f);
