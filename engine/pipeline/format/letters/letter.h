/*
 * Reading a dead letter: a line of JSON as script/dead_letter.h writes it, or an earlier release.
 *
 * Pure. @thread any
 */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"

#define LETTER_DEPTH_MAX 4

/** A text that the letter lacks is NULL; a slice that the letter lacks has NULL data. */
struct letter {
    struct slice line; /**< without its end */
    const char *label; /**< of the operator */
    const char *reason;
    bool has_traceback;
    uint32_t element[LETTER_DEPTH_MAX];
    uint32_t depth; /**< entries in `element` */

    /* Before a shuffle. */
    const char *source;
    const char *partition;
    uint64_t offset;
    bool has_ordinal;
    uint32_t ordinal;
    struct slice record;      /**< its bytes, if it is a text */
    struct slice record_json; /**< as it stands in the line, like the next three */
    struct slice request;

    /* After a shuffle. */
    struct slice key;
    struct slice values;
    bool lacks_values;

    /* Of a row that does not fit the columns of its output (epoch/retry/misfits.h). */
    struct slice row; /**< as it stands in the line */
    bool is_pair;
    const char *output;
    const char *partition_by;
    struct slice folder;

    /* The member "retry", which letters of earlier releases lack. */
    bool has_route;
    const char *id;     /**< of the operator: script/letters/letter_routes.h, like the next five */
    const char *to;     /**< what the operator leads to */
    const char *from;   /**< the source or stage */
    const char *after;  /**< the operator that gave `input`; NULL: the stage `id` got `input` */
    const char *others; /**< the outputs that the operator does not lead to */
    uint32_t twins;
    uint32_t branch; /**< from 1, of several ways from there to the operator; else 0 */
    uint32_t branches;
    bool has_place;
    double place; /**< of its element in the lists before the last tee */
    bool is_cut;
    bool is_again;        /**< of an unchanged row in a refresh, which only ledgers get */
    struct slice header;  /**< of its file */
    struct slice message; /**< topic, partition, time, has_value, has_key, key, headers */
    struct slice input;   /**< msgpack: a window's start or the time, its end, the key, values */
};

/** @param arena for its texts @return false: the line is not a dead letter */
bool letter_read(struct slice line, struct arena *arena, struct letter *l);

/** Whether a line is a letter with a `row`. */
bool letter_has_row(struct slice line);

/** Returns a hash of what a letter says about its record. The hash does not depend on which
 * function failed, or why. */
uint64_t letter_record_hash(const struct letter *l);

/** Append a value of a letter as msgpack. @return false: it is nested too deeply */
bool letter_pack_json(struct slice json, struct arena *arena, struct buffer *into);

/** Take the next line off a text. @return false: no line is left */
bool letter_next_line(struct slice *text, struct slice *line);
