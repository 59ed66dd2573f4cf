/*
 * A machine with its instance of the job, and what an operator or a fault can do to it. The
 * instance is the engine's runner, as `tidemill run` opens it, without sockets and signals.
 *
 * An instance that ends by itself fails the seed, unless it may.
 */
#pragma once

#include "base/buffer.h"
#include "base/error.h"
#include "base/overrides.h"
#include "change/sync/sync_plan.h"
#include "system/fibers.h"

#define INSTANCES_MAX 5

enum instance_command { COMMAND_NONE, COMMAND_STOP, COMMAND_RELOAD, COMMAND_UNDO, COMMAND_CALL };

/** A reload or an undo that has ended. */
struct instance_reload {
    enum instance_command command;
    const char *before; /**< the texts of the scripts */
    const char *after;
    const struct error *error; /**< NULL: it has taken over */
};

/** Options of one start. */
struct instance_options {
    struct override override; /**< none if it has no name */
    bool is_fresh;
    bool only_syncs; /**< as `tidemill sync` does for a stopped job */
    struct sync_wish wish;
};

struct instance {
    struct machine machine;
    bool once;                    /**< its next process has --once */
    bool may_fail;                /**< its process has met a fault of the disk */
    bool may_be_refused;          /**< a target's mark may not fit */
    struct instance_options next; /**< of its next process */
    void (*on_reload)(const struct instance_reload *r); /**< or NULL */
    struct process *process;                            /**< NULL: it is down */
    int result;                                         /**< of the last process that was stopped */
    bool has_reloaded;    /**< the last reload that it was asked for has taken over */
    struct buffer answer; /**< the reply to the last call or sync; empty if it got no reply */
};

/** Make the machine's folder. Its script is job.lua there. */
void instance_init(struct instance *i, const char *name);

/** It must be down for these. */
void instance_start(struct instance *i);
void instance_lose_disk(struct instance *i);

/** It must be up for these. */
void instance_kill(struct instance *i);
void instance_set_frozen(struct instance *i, bool is_frozen);

/** @return the script that it runs; NULL: it takes no command now */
const char *instance_text(const struct instance *i);

/** It must take commands. This does not wait. */
void instance_send(struct instance *i, enum instance_command command);
/** Likewise, for a method of the control socket. @param request  borrowed until the answer */
void instance_call(struct instance *i, const char *method, struct slice request);

/** Whether it reads an output's current rows, or compares or corrects a target. */
bool instance_is_syncing(const struct instance *i);
/** It must take commands. @return why its first output may be out of sync, or NULL. @owns the
 * caller */
char *instance_sync_trouble(const struct instance *i);
