/*
 * Publishes the manifests of syncs (sync_request.h). A lane sends such a manifest when the target
 * has all earlier rows and no later one, so both sides of the comparison are of the same batch.
 *
 *     compare ─► write the report ─► delete the extra rows ─► send those that differ, with the mark
 *
 * Each step may be repeated, so a failure or a crash begins the sync again. A target that cannot be
 * read back gets all rows, like those of any batch.
 *
 * The report is a JSON object in repairs/ of the data directory, beside the list of differences.
 * The next sync of the target replaces both, and the next check those of a check. Rows that the job
 * may be unable to compute again are saved before they change (sync_saved.h).
 *
 * @thread publishing
 */
#pragma once

#include "pipeline/output/output.h"

/** Whether any manifest of a list is a sync. */
bool sync_is_among(const struct publication *first);

/** As manifest_ops.publish, for such a list. */
int sync_publish(const struct publication *first, struct error *e);

/** Returns the path of a report, within the data directory. @owns the caller */
char *sync_report_path(const char *target, bool is_check);
