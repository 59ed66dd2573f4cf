/*
 * Partial tables: copies of records that have only the members which a script names. The rest stays
 * in the record's outline (data/json/json_outline.h), and the writers put it back in. The compiler
 * makes sure that no script can tell (lua/tidemill/compile/edits.lua).
 *
 * A *link* is a light userdata with the offset of a part. No script has another light userdata.
 *
 *   - A member that the script may set, but never reads, has the link to its value until it is set.
 *   - A table that lacks members has the link to its object at the index 0. It has a place for each
 *     name of its shape, and the script sets no other. So it never grows, and the link stays there.
 *   - If the script sets members by computed names, the table has all members, most of them links.
 *
 * In all else, such as the texts of its numbers, a partial table is like the whole one.
 */
#pragma once

#include "base/check.h"
#include "pipeline/data/json/json_outline.h"
#include "pipeline/script/marshal/marshal.h"

/** A shape is a list. marshal.lua makes it with the same numbers. */
enum shape_slot {
    SHAPE_COUNT = 1, /**< of its names */
    SHAPE_SETS_ANY,  /**< whether members are set by computed names */
    SHAPE_TABLE,     /**< false, or a table that is used again for each record */
    SHAPE_TAKEN,     /**< MARSHAL_ROUND when that was used last */
    /** Then the names, sorted. After each is what its member becomes: false for a link, true for
     * the whole value, or the shape of an object. */
    SHAPE_NAMES
};

static inline uint32_t shape_count(const GCtab *shape)
{
    return (uint32_t)numberVnum(arrayslot(shape, SHAPE_COUNT));
}

static inline const TValue *shape_name(const GCtab *shape, uint32_t i)
{
    return arrayslot(shape, SHAPE_NAMES + 2 * i);
}

/** The outlines of the record in hand. Lua empties the buffer. */
static inline struct buffer *partial_outlines(const GCtab *context)
{
    struct buffer *b = NULL;
    memcpy(&b, cdataptr(cdataV(arrayslot(context, MARSHAL_OUTLINES))), sizeof(void *));
    return b;
}

/** Whether a table lacks members. */
static inline bool partial_has_rest(const GCtab *t)
{
    return t->asize > 0 && tvislightud(arrayslot(t, 0));
}

static inline const struct json_part *partial_part(const struct buffer *outlines,
                                                   const TValue *link)
{
    check((uint32_t)link->u64 < outlines->size);
    return json_part_at(outlines, (uint32_t)link->u64);
}

/** The place of a name in a table that has one for it. */
static inline TValue *partial_place(const GCtab *t, const GCstr *name)
{
    Node *node = hashstr(t, name);
    while (!tvisstr(&node->key) || strV(&node->key) != name) {
        node = nextnode(node);
        check(node != NULL);
    }
    return &node->val;
}

/**
 * Goes through the members of a table with a rest, in the order of their names. The `mark` of a
 * part is twice the number of the shape's names before it, plus 1 if the next one is its own.
 */
struct partial_walk {
    const struct buffer *outlines;
    const GCtab *shape;
    uint32_t count; /**< of the shape's names */
    uint32_t named; /**< of these, so far */
    uint32_t next;  /**< part, or 0 */
};

static inline struct partial_walk partial_begin(const GCtab *context, const GCtab *t)
{
    const struct buffer *outlines = partial_outlines(context);
    const struct json_part *object = partial_part(outlines, arrayslot(t, 0));
    return (struct partial_walk){outlines, object->owner, shape_count(object->owner), 0,
                                 object->first};
}

/** @return the next part, if no name of the shape comes before it; else NULL */
static inline const struct json_part *partial_next_part(struct partial_walk *walk)
{
    const struct json_part *p = json_part_at(walk->outlines, walk->next);
    if (walk->next == 0 || p->mark != 2 * walk->named) {
        return NULL;
    }
    walk->next = p->next;
    return p;
}

/** Call this when there is no next part. @return the next name; NULL at the end */
static inline const TValue *partial_next_name(struct partial_walk *walk)
{
    const struct json_part *p = json_part_at(walk->outlines, walk->next);
    if (walk->next != 0 && p->mark == 2 * walk->named + 1) {
        walk->next = p->next;
    }
    return walk->named < walk->count ? shape_name(walk->shape, walk->named++) : NULL;
}
