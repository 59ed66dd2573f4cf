/* Who asks for a reload (reload.h) hears of it through this. @thread the coordinator */
#pragma once

#include "base/bytes.h"
#include "base/error.h"
#include "base/log.h"

/** Gets the messages and the result of a reload. */
struct reload_watcher {
    void *context;
    void (*says)(void *context, const char *text); /**< a change, or a warning */
    /**
     * Called for each file of the script that was read, even if the script cannot run. May be NULL.
     */
    void (*reads)(void *context, const char *path);
    /**
     * Called once.
     * @param epoch  the first of the new script; 0: the script was only to be compared
     * @param e  NULL, or why the job goes on as before
     */
    void (*ended)(void *context, uint64_t epoch, const struct error *e);
    /** In place of `ended`, if states are to be rebuilt: the caller carries out this plan
     *  (rebuild_plan.h). NULL: the job does that itself (rebuild_child.h). */
    void (*plans)(void *context, struct slice plan);
};

/** A `says` for a reload that no client watches. */
static inline void reload_log_line(void *context, const char *text)
{
    (void)context;
    log_info("%s", text);
}
