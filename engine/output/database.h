/*
 * What the outputs to databases share. Each sends an epoch in one transaction, which first checks
 * that the mark is the expected one, and puts refused rows into tidemill_refused.
 *
 * @thread publishing
 */
#pragma once

#include "output/remote.h"

/** First member of such an output. */
struct database {
    struct remote remote;
    bool has_answered;   /**< a connection has passed all checks */
    bool has_committed;  /**< this connection has committed an epoch */
    uint64_t last_error; /**< a hash of the last message that needs an administrator */
    uint64_t refused;    /**< rows of the open transaction */
    char reason[600];    /**< why the first of them was refused */
    uint64_t untold;     /**< refused rows that no warning has counted yet */
    int64_t quiet_until_us;
};

/** For output_ops.close. */
void database_close(struct output *o);

/** remote_ops.connect ends with this. @return rc */
int database_connected(struct database *d, int rc);

/** Pass a client's errors through this. At the start, one that waiting will not cure ends the job.
 *  Later the job waits for all of them: an administrator may be at work. @return the new code */
int database_judge_error(struct database *d, int rc, struct error *e);

/** A transaction that was to write the mark `wanted` has found another mark than it expected.
 *  @return 0 if the target has it: a commit whose answer was lost has arrived */
int database_judge_mark(const struct database *d, const struct mark *found,
                        const struct mark *wanted, struct error *e);

/** Count a refused row, and append its entry for tidemill_refused as a JSON object. */
void database_refuse(struct database *d, uint64_t epoch, struct slice row, const char *reason,
                     struct buffer *entry);

/** An epoch was committed. Warns about refused rows, at most once a minute. */
void database_committed(struct database *d);
