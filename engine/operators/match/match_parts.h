/*
 * Records of a long step leave the key's value, so that a batch reads and writes about as much as
 * it adds. They go to *parts*, which are written once, and read only if a function or a row asks
 * for one of their records. A bundle (matches.h) takes their place.
 *
 *     part   records, as in the stored form of matches.h
 *
 * The first and last records of each span stay, with their neighbours: functions often read them.
 *
 * Pure. Owner: a struct mill_match, or the code that shows a state.
 */
#pragma once

#include "base/memory.h"
#include "operators/match/matches.h"

/** Where the parts of the current key are, by their numbers. An owner embeds this in its own. */
struct match_store {
    /** @return borrowed until the next call; empty if the part cannot be read */
    struct slice (*get)(struct match_store *s, uint32_t number);
    void (*put)(struct match_store *s, uint32_t number, struct slice part);
    void (*remove)(struct match_store *s, uint32_t number);
};

/** All zero but `store` is empty. */
struct match_parts {
    struct match_store *store;   /**< borrowed */
    struct match_bundle *stored; /**< that the key had when it was opened */
    uint32_t stored_count;
    uint32_t stored_capacity;
    bool is_damaged; /**< a part of some key was missing or wrong */
};

void match_parts_deinit(struct match_parts *p);

/** Start the next key, whose stored form has just been read into `m`. */
void match_parts_open(struct match_parts *p, const struct matches *m);
/**
 * End the key: remove the parts that no match has any longer. `m` must be compact.
 * @param may_add  whether records may leave for new parts
 */
void match_parts_close(struct match_parts *p, struct matches *m, bool may_add);

/**
 * Returns the value of a record, which may be in a bundle; nil if its part is damaged.
 * @param arena  gets the bundle's records, and must keep them as long as `m` has the bundle
 */
const struct mill_cell *match_parts_value(struct match_parts *p, struct matches *m,
                                          struct match_place place, struct arena *arena);
/** Replace all bundles by their records, whose bytes go to the arena. @return false if damaged */
bool match_parts_unbundle(struct match_parts *p, struct matches *m, struct arena *arena);
