/*
 * The objects under a prefix as a list of files, so that file_registry.h can tell which are new.
 * Each version of an object is a file of its own. Its identity holds:
 *
 *     inode      a hash of its key
 *     birth_ns   its *version*: a hash of its key, ETag and size
 *     device     a checksum of its bytes, once they were fetched
 *
 * These are stored, so the hashes never change.
 *
 * @thread any, one at a time
 */
#pragma once

#include "pipeline/client/s3/s3.h"
#include "pipeline/source/files/file_list.h"
#include "pipeline/source/outage.h"

struct object_list {
    struct file_list list;
    const char *pattern;             /**< borrowed */
    uint64_t seen;                   /**< objects, with those that are not shown... */
    char last[S3_KEY_BYTES_MAX + 1]; /**< ...and the key of the last one */
};

/** Never FILE_BIRTH_UNKNOWN. */
int64_t object_version(const char *key, const struct s3_object *object);

/** As file_list_shows. Folders that begin with '.' or '_' are hidden too, except for those like
 *  _column=1/. */
bool object_list_shows(const char *key, const char *pattern);

/** List the objects. After a failure, the next call goes on after the last key.
 *  @param outage  each answer ends it  @return as s3_list; MILL_ELIMIT */
int object_list_read(struct object_list *l, struct s3 *client, struct outage *outage,
                     struct error *e);

/** List one key. @param version  out; 0: there is no such object  @return as s3_list */
int object_list_find(struct s3 *client, const char *key, int64_t *version, struct error *e);

/** Ask for one object, to see whether listing works. @return as s3_list */
int object_list_probe(struct s3 *client, struct error *e);
