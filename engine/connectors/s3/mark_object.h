/*
 * The object in which to_files keeps its mark (s3_folder.c). It is only ever written on the
 * condition that it has not changed.
 *
 * Some servers take one write a second for a key, so a write waits for that second to pass. An
 * output that must catch up may write faster, unless the server has throttled it lately. In a
 * bucket with versions, each write deletes the old ones, since servers limit their number.
 *
 * R2 and Google Cloud Storage have that limit of one write a second. After throttling, the output
 * keeps to it for ten minutes. If it may not delete versions, it warns once; a lifecycle rule
 * should then expire the noncurrent ones. Ceph and DigitalOcean Spaces reject a quoted ETag, and
 * get it without quotes.
 *
 * An output must catch up when four sets of files wait, or two of which the first has 8 MiB of
 * rows. In a cluster, each set of that size counts, and every set if `roll` is a size. With a
 * `roll` below five seconds, a file can stay open for five seconds while earlier files are
 * uploaded.
 *
 * Owner: one output.  @thread the one that publishes its rows
 */
#pragma once

#include "pipeline/client/s3/s3.h"
#include "pipeline/output/remote.h"

/** Zero it, and set `remote`. It outlasts connections. */
struct mark_object {
    const struct remote *remote;
    bool is_behind; /**< the caller sets it: waiting would make the backlog grow */

    struct s3_object seen; /* its ETag is empty if the bucket has no mark */
    uint64_t written_sum;  /* a hash of the last text that was written */
    int64_t written_us;    /* when the last write ended; 0: there was none */
    int64_t careful_us;    /* until then, the pace holds even if the output is behind */
    bool keeps_versions;   /* the server has refused to list or to delete them */
};

/** @param text  out; NULL: the bucket has no mark. @owns the caller  @return as s3_get */
int mark_object_read(struct mark_object *m, struct s3 *client, char **text, struct error *e);
/** @return as s3_put, but MILL_EDOWN if the object has changed since it was read or written */
int mark_object_write(struct mark_object *m, struct s3 *client, const char *text, struct error *e);
/** After a write: wait now, so that the next write need not. @return as mark_object_write */
int mark_object_rest(struct mark_object *m, struct s3 *client, struct error *e);
