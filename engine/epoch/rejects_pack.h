/*
 * What a running job has left out, for `tidemill errors`: reasons with how many records each had,
 * and where the first one is.
 *
 * @thread the coordinator
 */
#pragma once

#include "epoch/rejects.h"

/** Append a list of maps, with the fields that job:on gets (epoch/rejects_text.h). */
void rejects_pack(const struct job *job, const struct reasons *reasons, struct buffer *into);
/** The same for a caller that asks often. @param bytes_max  read of a file to find a line number */
void rejects_pack_within(const struct job *job, const struct reasons *reasons, uint64_t bytes_max,
                         struct buffer *into);
