/*
 * A part that is a spool (output/forms/spool.h). Publishing stages its files and moves them
 * (connectors/files/output/staging.h). Only then does it rename the spool, within the hidden
 * folder:
 *
 *     out/.tidemill-1a2b3c4d/epoch-5-0000000007 ──► out/.tidemill-1a2b3c4d/epoch-5-0000000007.done
 *
 * So backups and marks treat it like any part. It is removed when its manifest leaves the store.
 */
#pragma once

#include "connectors/files/output/old_parts.h"
#include "pipeline/output/files/part.h"

/** As part_publish. */
int spool_part_publish(const struct publication *p, const struct target *t,
                       struct old_parts *old_parts, struct error *e);
/** manifest_ops.find_leftover */
char *spool_part_find_leftover(const struct manifest *m);
