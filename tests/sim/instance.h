/*
 * A machine with its instance of the job, and what an operator or a fault can do to it. The
 * instance is the engine's runner, as `tidemill run` opens it, without sockets and signals.
 *
 * An instance that ends by itself fails the seed, unless it may.
 */
#pragma once

#include "base/error.h"
#include "system/fibers.h"

#define INSTANCES_MAX 5

enum instance_command { COMMAND_NONE, COMMAND_STOP, COMMAND_RELOAD, COMMAND_UNDO };

/** A reload or an undo that has ended. */
struct instance_reload {
    enum instance_command command;
    const char *before; /**< the texts of the scripts */
    const char *after;
    const struct error *error; /**< NULL: it has taken over */
};

struct instance {
    struct machine machine;
    bool once;     /**< its next process has --once */
    bool may_fail; /**< its process has met a fault of the disk */
    void (*on_reload)(const struct instance_reload *r); /**< or NULL */
    struct process *process;                            /**< NULL: it is down */
    int result;                                         /**< of the last process that was stopped */
    bool has_reloaded; /**< the last reload that it was asked for has taken over */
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
