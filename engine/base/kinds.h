/*
 * What the build makes of the rooms' declarations (cmake/rooms.lua).
 *
 * A declaration's `kinds = { output = { "to_x" } }` puts the room's `const struct output_ops
 * output_to_x` into the table `output_kinds`, which ends with NULL. The header of each struct
 * declares its table.
 *
 * The core asks for a capability where it would otherwise compare names. A method declares one with
 * `can = { one_writer = true }`; lua/tidemill/api/rooms.lua lists those that only Lua asks for.
 * Operators that are no methods are in a declaration's `derived`.
 *
 * Pure.  @thread any
 */
#pragma once

#include <stdbool.h>

enum capability {
    CAPABILITY_HAS_STEPS,       /**< an operator that follows a pattern of steps */
    CAPABILITY_IS_CACHE,        /**< an operator whose state can be asked for again */
    CAPABILITY_IS_DERIVED,      /**< an operator that the planner adds, with a state of its own */
    CAPABILITY_MAKES_OWN_INPUT, /**< a source that needs no input from a test or a trial */
    CAPABILITY_ONE_WRITER,      /**< an output whose target only one instance may write */
    CAPABILITY_READS_COMMAND,   /**< a source whose target is a command: arguments may be secret */
    CAPABILITY_READS_URL,       /**< a source whose target is a URL: only its host is public */
    CAPABILITY_REDUCES_PAIRS,   /**< an operator that folds each pair into its key's value */
    CAPABILITY_SHOWS_CHART,     /**< an output whose rows the dashboard draws */
    CAPABILITY_SHOWS_METRICS,   /**< an output whose rows are series of /metrics */
    CAPABILITY_TAKES_SNAPSHOTS, /**< a source that can fetch all its current rows again */
};

/** Ends with a kind of NULL. */
extern const struct kind_capability {
    const char *kind;
    enum capability capability;
} kind_capabilities[];

/** It searches a list, so it is not for each record.
 *  @param kind  of a source, operator or output, as the plan and the store name it */
bool kind_can(const char *kind, enum capability capability);
