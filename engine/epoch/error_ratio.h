/*
 * The share of records that fail. It is judged over the last 10,000 records, and fewer than 100
 * errors are never too many. Two limits apply:
 *
 *     max_error_ratio   the epoch is committed, and the job ends
 *     probation         the script is new: its first epoch must not do worse than the script
 *                       before, but for chance, or it is not committed
 *
 * The record of each epoch holds the errors of the last records, for the next epoch and the next
 * start. Pure. Owner: the coordinator.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "state/epoch_record.h"

struct error_ratio {
    uint64_t records; /**< that are judged, up to the newest committed epoch */
    uint64_t errors;
    bool on_probation;
    double before;         /**< of the script before... */
    double before_records; /**< ...known from so many */
};

/** @param last  newest committed epoch; number 0: none
 *  @param is_new  another script has run it */
void error_ratio_open(struct error_ratio *r, const struct epoch_record *last, bool is_new);

/** An epoch had so many errors: set the window of its record.
 *  @param arrived  in a cluster, stages may get more records than this instance has read */
void error_ratio_add(const struct error_ratio *r, struct epoch_record *record, uint64_t arrived,
                     uint64_t errors);
/** More errors than chance brings if the script before had run these records, too. Its share is
 *  known from few records itself. */
bool error_ratio_is_worse(const struct error_ratio *r, uint64_t errors, uint64_t records);
/** A script on probation must not do worse than the one before. @param errors  of the epoch
 *  @return 0, or MILL_EFAILED: it does, and nothing is to be committed */
int error_ratio_check_probation(const struct error_ratio *r, const struct epoch_record *record,
                                uint64_t errors, struct error *e);
/** No more than a share of the last records may fail. An epoch without errors is fine: the script
 *  may have been mended since the others. @param errors  of the epoch
 *  @param dead_letters  their folder, for the message. @return 0, MILL_EFAILED */
int error_ratio_check(const struct epoch_record *record, uint64_t errors, double max,
                      const char *dead_letters, struct error *e);
/** The epoch is committed. */
void error_ratio_committed(struct error_ratio *r, const struct epoch_record *record);
