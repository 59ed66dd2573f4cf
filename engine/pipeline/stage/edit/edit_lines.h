/*
 * The first pass of an edit (state_edit.h): finds out which operator and key each line is about,
 * and takes in the lines that have no key.
 */
#pragma once

#include "base/text.h"
#include "pipeline/stage/edit/state_lines.h"
#include "pipeline/stage/edit/whole_state.h"
#include "pipeline/state/epoch_record.h"

#define EDIT_MISTAKES_SHOWN 5

/** A line with a key. */
struct edit_key {
    struct slice key; /**< encoded */
    struct slice text;
    uint32_t line;
    uint16_t operator_index;
    uint16_t group;
};

struct edit_operator {
    struct state_subject subject;
    struct buffer notes;      /**< of its line, as `stored` has them */
    struct whole_state whole; /**< of its lines with "part" */
    uint32_t line;            /**< the last one about it */
    uint64_t set_count;
    uint64_t deleted_count;
};

struct edit_mistake {
    uint32_t line;
    char *text;
};

struct edit_lines {
    const struct state_edit *edit;
    struct store *store;
    struct epoch_record *record;
    struct store_batch *batch;
    struct buffer *remarks;

    struct identity_set members;
    bool is_new;          /**< no job has run on the store: the lines bring the members */
    bool takes_watermark; /**< the store had seen no time, and goes on from the export's */
    struct edit_operator *operators;
    uint32_t operator_count;
    uint32_t operator_capacity;
    struct edit_key *keys;
    uint32_t key_count;
    uint32_t key_capacity;
    struct arena arena;
    struct texts unwanted; /**< names of derived states that serve no member of this job */
    uint32_t left_out;     /**< lines of other operators than the one that was named */

    struct edit_mistake mistakes[EDIT_MISTAKES_SHOWN]; /**< the first mistakes, by line */
    uint32_t mistake_count;                            /**< all mistakes, shown or not */
};

/**
 * The caller sets the first five fields of `l` and zeroes the others. Afterwards the keys are
 * sorted by operator, group and key.
 * @return 0, also after mistakes; MILL_ECORRUPT, MILL_EIO
 */
int edit_lines_read(struct edit_lines *l, struct error *e);
void edit_lines_deinit(struct edit_lines *l);

/** Note what is wrong with a line. @param rc  MILL_EINVAL; others are returned as they are */
int edit_lines_note(struct edit_lines *l, uint32_t line, int rc, const struct error *e);
