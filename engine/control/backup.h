/*
 * `tidemill backup`: asks the job for what start/backup_copy.h describes, or does the job's part
 * itself where no job runs.
 *
 * @thread backup_job: any; backup_serve: the loop's
 */
#pragma once

#include <stdint.h>

#include "base/error.h"
#include "control/server.h"
#include "start/data_folder.h"

/** Copy a job's data directory. @param epoch  out: the newest in the copy
 *  @return 0; MILL_EINVAL: `to` is not empty, or there is no store; or why there is no backup */
int backup_job(const char *data_folder, const char *to, uint64_t *epoch, struct error *e);

/** Answer a call of the method `backup`, while nothing is being committed. */
void backup_serve(const struct data_folder *d, struct control_call *call);
