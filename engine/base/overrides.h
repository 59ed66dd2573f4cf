/*
 * Overrides: command-line options that allow what a start would otherwise refuse. Each is an
 * option and the name of what it is about, e.g. --drop-state totals.
 *
 * Each check looks for its own override and marks it as taken. Unused overrides are reported.
 *
 * Owner: whoever read the command line; it owns the list and the names.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/error.h"

/* name, option, warning if it is unused */
#define OVERRIDES(X)                                                                               \
    X(OVERRIDE_ACCEPT_LOSS, "--accept-loss", "the job has read no such topic or stream")           \
    X(OVERRIDE_ADOPT, "--adopt", "it has no other owner")                                          \
    X(OVERRIDE_ASSUME_PUBLISHED, "--assume-published",                                             \
      "nothing that was written there is missing")                                                 \
    X(OVERRIDE_DROP_OUTPUT, "--drop-output", "the script has it, or no rows wait for it")          \
    X(OVERRIDE_DROP_STATE, "--drop-state", "the script has it")                                    \
    X(OVERRIDE_KEEP_STATE, "--keep-state", "its meaning has not changed")                          \
    X(OVERRIDE_PUBLISH_AGAIN, "--publish-again", "nothing that was written there is missing")      \
    X(OVERRIDE_REREAD, "--reread", "it is not smaller than the part already read")                 \
    X(OVERRIDE_RESET_STATE, "--reset-state",                                                       \
      "the previous start had this option too. To empty the state again, pass it to reload, or "   \
      "start without it first")                                                                    \
    X(OVERRIDE_RESET_TIME, "--reset-time",                                                         \
      "the previous start had this option too. To reset the watermark again, pass it to reload, "  \
      "or run a batch without it first")                                                           \
    X(OVERRIDE_SKIP_EPOCH, "--skip-epoch", "it has no unpublished rows")                           \
    X(OVERRIDE_SKIP_FILE, "--skip-file", "it was read to its end, or is already left out")         \
    X(OVERRIDE_WAS, "--was", "it has that name already")

#define OVERRIDE_AS_ENUM(name, option, idle) name,
enum override_kind { OVERRIDES(OVERRIDE_AS_ENUM) OVERRIDE_COUNT };
#undef OVERRIDE_AS_ENUM

struct override {
    enum override_kind kind;
    const char *name;
    bool is_taken;
};

struct overrides {
    struct override *items;
    uint32_t count;
};

/** Return the option, such as "--adopt". */
const char *override_option(enum override_kind kind);
/** Find the override of a kind with this name. @param list  may be NULL. @return NULL: none */
struct override *overrides_find(const struct overrides *list, enum override_kind kind,
                                const char *name);
/** Return why an override was not needed. Public for tests. */
const char *override_idle(enum override_kind kind);
/** Warn that an override was not needed. */
void override_report_idle(enum override_kind kind, const char *name);
/** @return OVERRIDE_COUNT when there is no such option */
enum override_kind override_of_option(const char *option);

/**
 * Find the override of a kind for a path, however its slashes are written.
 * @param list  may be NULL
 * @return NULL when there is no such override
 */
struct override *overrides_find_path(const struct overrides *list, enum override_kind kind,
                                     const char *path);

#define OVERRIDE_NAMES_BYTES_MAX 1024
/** Add a name to the list of known names. The list ends where the buffer is full. */
void override_add_name(struct buffer *names, const char *name);
/**
 * Refuse an unknown name.
 * @param what  the kind of thing
 * @param names  the known names
 * @return MILL_EINVAL
 */
int override_refuse(const struct override *c, const char *what, const struct buffer *names,
                    struct error *e);
