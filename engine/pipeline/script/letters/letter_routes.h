/*
 * Routes of dead letters: how a letter gets back to the operator that rejected it, in a
 * script that may have changed since.
 *
 * Segments form trees, whose roots are sources and stages. A letter runs from its root along the
 * one path to its operator, and from there on everywhere. Other branches have had its record.
 *
 * An operator is known by its id (flow/operator_ids.h) and by a hash of the stages and outputs that
 * it leads to. The ids of unnamed operators shift when a script is edited; then the hash decides.
 * If both have changed, the id may be another branch's, which has had the record. So a letter also
 * names the outputs that its operator did not lead to, and counts that operator's twins.
 * Letters of earlier releases have only a label.
 *
 * Pure. Owner: one thread.
 */
#pragma once

#include "base/text.h"
#include "pipeline/flow/graph.h"
#include "pipeline/format/letters/letter.h"

#define ROUTE_NO_SEGMENT UINT32_MAX

/** Whether a letter is fed, or why not. */
enum letter_verdict {
    LETTER_FED,
    LETTER_GONE,      /**< the script lacks its operator or its source */
    LETTER_AMBIGUOUS, /**< several operators or branches match the letter */
    LETTER_CHANGED,   /**< the lists or branches before its operator have changed */
    LETTER_CUT,       /**< it has only the beginning of its record */
    LETTER_LACKS,     /**< it does not have all that its operator got */
    LETTER_PASSED,    /**< its operator works in time order, and is past the letter's time */
    LETTER_FOREIGN,   /**< the line is not a dead letter */
    LETTER_VERDICTS
};

enum route_kind {
    ROUTE_FROM_SOURCE, /**< its record is read again */
    ROUTE_INTO_STAGE,  /**< its values are given to the stage again */
    ROUTE_INTO_OUTPUT, /**< its row is given to the output again */
    ROUTE_FROM_STAGE,  /**< it has a result of a stage, or of operators after that */
    /** It is about a changing row, and only ledgers follow. Nothing is fed: the retry's epoch has
     * the stage give its current rows again (stage/changes/ledger.h). */
    ROUTE_BY_REFRESH
};

struct letter_route {
    enum route_kind kind;
    uint32_t root;        /**< index of the source, stage or output */
    uint32_t operator_id; /**< 0: the record could not be read, so all branches get it */
    uint32_t segment;     /**< the segment that has the operator, or ends at it */
    uint32_t start;       /**< unless it is from a source: the segment that gets its values */
};

struct letter_routes {
    const struct graph *graph; /**< borrowed */
    struct texts ids;          /**< by operator */
    struct texts leads_to;     /**< likewise */
    struct texts others;       /**< likewise: short hashes of the outputs that it does not reach */
    bool *reaches;             /**< by operator, and within that by output */
    uint32_t *parents; /**< by segment: the segment that fills its tee, or ROUTE_NO_SEGMENT */
};

void letter_routes_init(struct letter_routes *r, const struct graph *g);
/** @param r  may be all zero */
void letter_routes_deinit(struct letter_routes *r);

/** @param route  out, for LETTER_FED */
enum letter_verdict letter_routes_find(const struct letter_routes *r, const struct letter *l,
                                       struct letter_route *route);
/** Whether a segment runs for a letter. */
bool letter_routes_pass(const struct letter_routes *r, const struct letter_route *route,
                        uint32_t segment);

/* What a letter says of its route. */

/** The operator whose results a segment reads. */
uint32_t letter_routes_input_of(const struct letter_routes *r, uint32_t segment);
/** Whether a segment reads a tee that has the elements of lists, which came from a source. */
bool letter_routes_has_places(const struct letter_routes *r, uint32_t segment);
/**
 * Returns the number of `segment`, from 1, among the segments that bring one root's records to an
 * operator.
 * @param count out: the number of those segments
 */
uint32_t letter_routes_branch(const struct letter_routes *r, uint32_t segment, uint32_t operator_id,
                              uint32_t *count);
/** Counts the other branches with an operator that differs from this unnamed operator only by its
 * place. */
uint32_t letter_routes_twins(const struct letter_routes *r, uint32_t segment, uint32_t operator_id);
/** Whether the values of a stage's groups are records as the stage takes them. */
bool letter_routes_takes_values(const struct graph *g, uint32_t stage);
