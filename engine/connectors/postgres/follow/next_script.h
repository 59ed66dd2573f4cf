/*
 * A reload to a script that reads more columns. That script begins with the stored rows, which may
 * lack a new column. So the reload waits until the thread has checked the catalog for it, and until
 * the running script has committed each table that had to be read again.
 *
 * @thread the loop
 */
#pragma once

#include "pipeline/receive/receiver.h"

/** receiver_ops.await_reload */
int pg_await_reload(struct receiver *x, const struct receiver_wait *w, struct error *e);
/** receiver_ops.describe_reload: warns if the stored rows still lack a column. */
void pg_describe_reload(const struct receiver_reload *r, struct buffer *into);
