/*
 * A machine with its instance of the job, and what an operator or a fault can do to it. The
 * instance is the engine's runner, as `tidemill run` opens it, without sockets and signals.
 *
 * An instance that ends by itself fails the seed.
 */
#pragma once

#include "script.h"
#include "system/fibers.h"

#define INSTANCES_MAX 5

struct instance {
    struct machine machine;
    struct process *process; /**< NULL: it is down */
    int result;              /**< of the last process that was stopped */
    bool has_reloaded;       /**< the last reload that it was asked for has taken over */
};

void instance_init(struct instance *i, uint32_t number, const struct script *script);
/** Replace its file. */
void instance_deploy(const struct instance *i, const struct script *script);

/** It must be down for these. */
void instance_start(struct instance *i);
void instance_lose_disk(struct instance *i);

/** It must be up for these. */
void instance_kill(struct instance *i);
void instance_set_frozen(struct instance *i, bool is_frozen);

/** @return what it runs; NULL: it takes no command now */
const struct script *instance_script(const struct instance *i);

enum instance_command { COMMAND_NONE, COMMAND_STOP, COMMAND_RELOAD, COMMAND_UNDO };

/** It must take commands. This does not wait. */
void instance_send(struct instance *i, enum instance_command command);
