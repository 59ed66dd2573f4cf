/*
 * `roll` for remote targets. The spools (output/forms/spool.h) of many epochs collect in an open
 * file of outbox/, which then goes out with one manifest. Until then META "R" output u16 holds
 * that manifest, as of the last epoch with rows; its time is the job's clock at the first epoch.
 *
 * Without `roll`, a kind that sends one manifest at a time collects rows while the previous
 * manifest waits. So a slow target gets fewer and larger files, and what each file holds is
 * committed.
 *
 * Owner: as for any output (output/output.h).
 */
#pragma once

#include "pipeline/output/files/roll.h"
#include "pipeline/output/remote.h"

struct remote_roll_state {
    struct roll roll;
    struct buffer record; /**< the manifest in META; empty unless the file is open */
    XXH3_state_t *sum;
    uint64_t closed_epoch; /**< the newest epoch with a manifest */
};

/** The first member of the struct of a remote output that rolls. */
struct remote_roll {
    struct remote remote;
    /** Until this age, a file that ends by time stays open while the previous manifest waits. */
    int64_t timeout_ms;
    struct remote_roll_state now;  /**< the committed state */
    struct remote_roll_state next; /**< the state after the epoch that is being prepared */
};

/* --- for struct output_ops, in place of the functions of output/remote.h --- */

int remote_roll_open(struct output *o, struct error *e);
void remote_roll_close(struct output *o);
int remote_roll_prepare(struct output *o, const struct output_epoch *epoch,
                        struct rows_reader *rows, struct buffer *manifest, struct error *e);
int remote_roll_commit_into(struct output *o, struct store_batch *batch);
void remote_roll_committed(struct output *o);
bool remote_roll_is_idle(const struct output *o, int64_t clock_ms);
bool remote_roll_keeps(const struct output *o, const char *name);
/** These two functions serve all kinds that roll, so only one kind lists them in its output_ops. */
int remote_roll_finish(const struct output_removed *removed, struct error *e);
int remote_roll_give_up(const struct output_env *env, uint16_t number, struct buffer *manifest,
                        struct store_batch *batch, struct error *e);

/** Called for each open file of the store; a nonzero result ends the walk. The file may have more
 *  bytes than `m` says. */
typedef int (*remote_roll_fn)(void *context, const struct manifest *m);
int remote_roll_each(struct store *store, remote_roll_fn fn, void *context, struct error *e);
