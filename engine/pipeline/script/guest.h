/*
 * A guest is the job's script in a Lua state with a thread of its own. It takes turns with the
 * thread that owns it, and all that passes between them is bytes:
 *
 *     owner:  guest_call ─┐      ┌─ answer ─┐      ┌─► returns
 *     guest:              └─ Lua ┘          └─ Lua ┘
 *
 * Only the owner waits for servers and touches the job. So a guest can always be ended: when it
 * computes beyond the job's `deadline` in one turn, passes `memory_max`, or the owner stops. Its
 * state is then closed, and the next call makes a new one.
 *
 * A guest that is stuck in a C function cannot be unwound. Its thread is put to sleep for good, its
 * memory is not freed, and all later calls fail.
 *
 * @thread one at a time
 */
#pragma once

#include <stdatomic.h>

#include "base/bytes.h"
#include "base/error.h"
#include "pipeline/flow/job_script.h"

struct guest; /* opaque */

struct guest_owner {
    /** Answer what the guest asks. @param into  is empty  @return false: end the guest */
    bool (*answer)(void *context, struct slice question, struct buffer *into);
    void *context;
    const atomic_bool *is_stopped;
};

/**
 * Nothing runs before the first call.
 * @param script  what is needed of it is copied
 * @param module  constant. Its start(plan, ask) returns the function that takes the calls
 * @owns the caller, until guest_destroy
 */
struct guest *guest_create(const struct job_script *script, const char *module);
/** Does nothing for NULL. */
void guest_destroy(struct guest *g);

/**
 * @param result  out: borrowed until the next call
 * @return 0; else the guest has ended: MILL_ESTOPPED, MILL_EDEADLINE, MILL_ENOMEM, MILL_ESCRIPT, or
 *         MILL_EFAILED if it is stuck
 */
int guest_call(struct guest *g, const struct guest_owner *owner, struct slice request,
               struct slice *result, struct error *e);
