/*
 * The manifests that a backup holds. The restored job sends them again, although the target may
 * have newer rows under their keys. So those rows are saved first (sync_saved.h).
 *
 * @thread publishing
 */
#pragma once

#include "pipeline/output/remote.h"

/** Whether a restored job may be unable to compute the output's newer rows again. */
bool sync_restore_needs_saving(const struct remote *r);

/**
 * Call this before any list of manifests is published. Afterwards sync_notes.restored_epoch is
 * valid for the list.
 * @return as manifest_ops.publish
 */
int sync_restore_prepare(const struct publication *first, struct error *e);
