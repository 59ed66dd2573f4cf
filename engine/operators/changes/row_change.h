/*
 * What an epoch does to the items of a group's rows (pipeline/flow/change.h), in the order of their
 * suffixes. All that happens to an item with a suffix is one change. Items without a suffix come
 * one by one.
 */
#pragma once

#include "base/bytes.h"
#include "base/error.h"
#include "pipeline/flow/position.h"

struct row_change {
    struct slice suffix;
    int64_t delta;    /**< rows added minus rows withdrawn; 0: the row is replaced */
    struct slice old; /**< data NULL: the row was not there */
    struct slice new; /**< data NULL: the row is withdrawn */
    bool is_repeated; /**< it was given again, and is the same */
    bool is_restated; /**< nothing else has happened to it; `new` may have other fields */
    bool is_settled;  /**< it will never change again; without `new`, it has not changed either */
    bool is_event;    /**< it is settled because it is an event */
    bool has_later;   /**< the row is in a later window too */
    struct carried from; /**< of an event */
    /** Additions after a settlement, which `delta` takes for the same row. Items without an id may
     * be of other rows. */
    uint32_t renewals;
};

/** Whether a change only tells that a row, which was there, is now final. */
static inline bool row_change_only_settles(const struct row_change *c)
{
    return c->is_settled && c->delta == 0 && c->new.data == NULL && c->renewals == 0;
}

/** Whether the row is there after a change, and final. */
static inline bool row_change_is_final(const struct row_change *c)
{
    return c->is_settled && c->delta >= 0;
}

/** The value that a final row keeps. */
static inline struct slice row_change_final(const struct row_change *c)
{
    return c->new.data != NULL ? c->new : c->old;
}

struct change_reader {
    const struct row_change *at; /**< borrowed until the next step; NULL at the end */
    int (*step)(struct change_reader *r, struct error *e);
};

/** Whether there is a change, and its suffix begins with these bytes. */
static inline bool change_reader_is_at(const struct change_reader *r, struct slice tag)
{
    return r->at != NULL && r->at->suffix.size >= tag.size &&
           memcmp(r->at->suffix.data, tag.data, tag.size) == 0;
}

/** The suffix of a change, without its first bytes. */
static inline struct slice row_change_name(const struct row_change *c, size_t tag_size)
{
    return (struct slice){c->suffix.data + tag_size, c->suffix.size - tag_size};
}
