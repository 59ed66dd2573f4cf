/*
 * Copies an object to a local file, which is then read like any other. The copy is never synced:
 * after a crash it is fetched again.
 *
 * It comes in ranges, so a broken connection costs one range. Each answer must have the listed
 * version, so a copy never mixes two.
 *
 * If the first answer differs from the listing, the key is listed again. If that still has the old
 * version, the object was not replaced: the server gives it another ETag, or has unpacked it.
 * If the server unpacks it in any case, the copy is packed again, and so has another size than the
 * listed one. That does no harm, since a packed file is read as a whole.
 *
 * @thread any, one at a time
 */
#pragma once

#include "pipeline/client/s3/s3.h"
#include "pipeline/source/outage.h"

/** How to ask for an object. The ways are tried in this order; all but the last get its bytes as
 *  they are stored. */
enum object_way { OBJECT_PLAIN, OBJECT_GZIP, OBJECT_GZIP_WHOLE, OBJECT_UNPACKED };

struct object_copy {
    char *key;       /**< owned */
    char *path;      /**< of the copy; owned */
    int64_t version; /**< object_version(); 0: the first `size` bytes of any */
    uint64_t size;
    int64_t mtime_ns;     /**< the copy gets it */
    uint64_t prefix_size; /**< at most `size` */

    /** After a refusal (downloader.h): an object that was read before can still be read. */
    bool is_refused_alone;
    enum object_way way;
    int64_t served;      /**< the version that the first answer had */
    uint64_t fetched;    /**< bytes so far */
    uint64_t sum;        /**< once it is complete: the checksum of all its bytes... */
    uint64_t prefix_sum; /**< ...and of the first prefix_size */
};

/** After a failure, the next call goes on from `fetched`.
 *  @param outage  bytes that arrive end it; or NULL
 *  @return as s3_get, with MILL_ENOENT if it was replaced, too; MILL_ENOSPC; MILL_EIO */
int object_copy_fetch(struct object_copy *c, struct s3 *client, struct outage *outage,
                      struct error *e);

/** Free the struct's memory, and keep the file. */
void object_copy_deinit(struct object_copy *c);
/** Free the struct's memory, and remove the file. */
void object_copy_remove(struct object_copy *c);

/** A path in a folder that is not a prefix of another name there. @owns the caller */
char *object_copy_make_path(const char *folder);
