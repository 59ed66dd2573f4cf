/*
 * Shows what a group of changing rows (groups.h) keeps. The result does not depend on how batches
 * have divided a set between the group's value and other entries. Only the buckets of a fold
 * (fold.h) depend on how the group has grown.
 *
 * @thread any
 */
#pragma once

#include "pipeline/stage/state_form.h"

/** All fields are borrowed. */
struct group_view {
    const struct state_subject *subject;
    struct key_item group;
    struct slice kept; /**< what its kind keeps */
};

/** Append a group's value as msgpack; nothing if it has none. @return 0, MILL_ECORRUPT, MILL_EIO */
typedef int (*group_view_fn)(const struct group_view *g, struct buffer *into, struct error *e);

/* Each is a group_view_fn, for the stage of its name. */
int group_view_latest(const struct group_view *g, struct buffer *into, struct error *e);
int group_view_shown(const struct group_view *g, struct buffer *into, struct error *e);
int group_view_aggregates(const struct group_view *g, struct buffer *into, struct error *e);
int group_view_sessions(const struct group_view *g, struct buffer *into, struct error *e);
int group_view_join(const struct group_view *g, struct buffer *into, struct error *e);
