/*
 * The share of records that fail. It is judged over the last 10,000 records, and fewer than 100
 * errors are never too many. Two limits apply:
 *
 *     max_error_ratio   the epoch is committed, and the job ends
 *     probation         the script is new: its first epoch is not committed if it does
 *                       significantly worse than the previous script
 *
 * The record of each epoch holds the errors of the last records, for the next epoch and the next
 * start. Pure. Owner: the coordinator.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "pipeline/state/epoch_record.h"

struct error_ratio {
    uint64_t records; /**< in the window that ends with the newest committed epoch */
    uint64_t errors;
    bool on_probation;
    bool is_waived; /**< max_error_ratio does not apply: a withdrawn script finishes its records */
    double before;  /**< the previous script's ratio */
    double before_records; /**< how many records that ratio is based on */
};

/**
 * @param last  newest committed epoch; its number is 0 if there is no such epoch
 * @param is_new  a different script ran that epoch
 */
void error_ratio_open(struct error_ratio *r, const struct epoch_record *last, bool is_new);

/** Add an epoch's errors to the window, and store the window in its record.
 *  @param arrived  stages may get more records than were read: in a cluster, or changing rows */
void error_ratio_add(const struct error_ratio *r, struct epoch_record *record, uint64_t arrived,
                     uint64_t errors);
/** Whether chance cannot explain so many errors, given the previous script's ratio. The test
 *  allows for that ratio being an estimate from a sample. */
bool error_ratio_is_worse(const struct error_ratio *r, uint64_t errors, uint64_t records);
/**
 * Check that a script on probation does no worse than the previous script.
 * @param errors  of the epoch
 * @return 0, or MILL_EFAILED: it does worse, and nothing may be committed
 */
int error_ratio_check_probation(const struct error_ratio *r, const struct epoch_record *record,
                                uint64_t errors, struct error *e);

/** How a job can get its input a second time. */
enum ratio_input {
    RATIO_INPUT_STAYS,   /**< in files or topics, which --fresh reads again */
    RATIO_INPUT_FETCHED, /**< from servers, which --reread asks again */
    RATIO_INPUT_GONE,    /**< some of it was sent only once */
};

struct graph;
enum ratio_input error_ratio_input(const struct graph *g);

/**
 * Check that at most the share `max` of the last records has failed. An epoch without errors is
 * fine: the script may have been fixed since the earlier errors.
 * @param errors  of the epoch
 * @param dead_letters  the folder of dead letters, for the message
 * @param input  decides the advice in the message. @return 0, MILL_EFAILED
 */
int error_ratio_check(const struct epoch_record *record, uint64_t errors, double max,
                      const char *dead_letters, enum ratio_input input, struct error *e);
/** Take the window from the record of an epoch that is committed. */
void error_ratio_committed(struct error_ratio *r, const struct epoch_record *record);
