/*
 * What latest.c does when an event of Debezium replaces a row: it fills the event's placeholders
 * (placeholders.h), and warns of what it cannot make right.
 *
 * Owner: one run of the stage. @thread a worker
 */
#pragma once

#include "operators/changes/debezium/losses.h"
#include "operators/changes/groups.h"

struct updates {
    bool keeps_placeholders; /**< those whose value is unknown */
    bool has_said_unknown;
    bool has_said_tables;
    struct mill_losses losses;
};

/** @param s  of the stage; borrowed */
struct updates updates_of(const struct settings *s);

/** Append a value with those of the old one in place of its placeholders. All are msgpack. */
void updates_add_filled(struct updates *u, const struct group *g, struct slice value,
                        struct slice old, struct buffer *into);
/** Warn if the version of a partial event may have lost a large value of the old one (losses.h). */
void updates_warn_of_losses(struct updates *u, const struct group *g,
                            const struct change_version *v, struct slice old);
/** Warn, once, that two tables have the group's key. */
void updates_warn_of_tables(struct updates *u, const struct group *g, struct slice one,
                            struct slice other);
