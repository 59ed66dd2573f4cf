/*
 * A client of one folder of an S3 bucket, s3://bucket/prefix. Keys are relative to that folder in
 * both directions, and never escaped: "a b/c" is the object "prefix/a b/c".
 *
 * It does not try a call again: the caller decides that. A write that gives MILL_EDOWN or
 * MILL_ESTOPPED may have happened. So may a write that gives S3_UNMET, since libcurl repeats a
 * request whose kept connection closed. The object's label, or its bytes, tell who wrote it.
 *
 * Messages begin with the object's URL, and name the cause. Functions that ask the server return
 *
 *     0
 *     S3_UNMET       if_match or if_absent does not hold. It is positive; `e` has a message too
 *     MILL_ENOENT    there is no such object
 *     MILL_EDOWN     waiting may help: no connection, no answer, 503, a race of two writers
 *     MILL_EFAILED   a person must help: no such bucket, no right, wrong keys, region or clock
 *     MILL_EINVAL    a secret is missing, or S3 cannot have such a key
 *     MILL_ESTOPPED
 *
 * The client signs requests itself, since versions of libcurl differ in how they escape and sort. A
 * wrong endpoint may answer 404 or 200. So only the error NoSuchKey means that an object is
 * missing, and a 200 counts only with an ETag or an x-amz-request-id.
 *
 * Owner: the caller of s3_open.  @thread any, one at a time
 */
#pragma once

#include <stdatomic.h>

#include "base/bytes.h"
#include "base/disk.h"
#include "base/error.h"
#include "pipeline/flow/settings.h"

#define S3_UNMET         1
#define S3_KEY_BYTES_MAX 1024 /* with the prefix */
#define S3_TAG_BYTES     128  /* room for an ETag or a label */

struct s3;

struct s3_object {
    uint64_t size;            /**< of the whole object, also if a range was read */
    int64_t modified_ms;      /**< since 1970; 0 after a write */
    char etag[S3_TAG_BYTES];  /**< with its quotes, as if_match takes it */
    char label[S3_TAG_BYTES]; /**< see s3_write; only s3_head and s3_get set it */
    bool is_versioned;        /**< the bucket may keep its old versions; a listing does not tell */
    bool lacks_ranges;        /**< s3_get has failed, because the server sends the whole object */
};

/** Whether a text begins with s3:// */
bool s3_is_url(const char *text);

/** Create a client, without connecting.
 *  @param settings  "s3.*" are read (lua/tidemill/api/s3.lua), all optional; they are copied
 *  @param stop      any thread may set it to end a request; borrowed; or NULL
 *  @return 0; MILL_EINVAL: a wrong URL, or no credentials; MILL_EFAILED: a library is missing */
int s3_open(struct s3 **client, const char *url, const struct settings *settings,
            const atomic_bool *stop, struct error *e);
/** @param c  may be NULL */
void s3_close(struct s3 *c);
/** For cleaning up: if the stop has come, requests go out again, each with a short time-out. */
void s3_outlast_stop(struct s3 *c);
/** "s3://bucket/prefix", without a slash at its end. */
const char *s3_url(const struct s3 *c);
/** Whether the last answer has asked for fewer requests. */
bool s3_was_throttled(const struct s3 *c);

/* --- reading --- */

struct s3_read {
    const char *key;
    uint64_t offset;      /**< at or after the end: no bytes, and no error */
    uint64_t size;        /**< at most; 0: up to the end */
    const char *if_match; /**< an ETag; or NULL */
    /** Some servers unpack an object with Content-Encoding: gzip, unless this is set. If it is set,
     *  a proxy may pack any other object. */
    bool accepts_gzip;
    struct buffer *into; /**< gets the bytes appended; MILL_ELIMIT when full. NULL: use on_body */
    /** @return false to end the request, with MILL_ESTOPPED */
    bool (*on_body)(void *context, struct slice bytes);
    void *context;
};

/** After a failure, `into` is as it was; on_body may have got a beginning.
 *  @param object  out; or NULL */
int s3_get(struct s3 *c, const struct s3_read *read, struct s3_object *object, struct error *e);
int s3_head(struct s3 *c, const char *key, struct s3_object *object, struct error *e);

/* --- writing --- */

struct s3_write {
    const char *key;
    bool if_absent;           /**< If-None-Match: * */
    const char *if_match;     /**< an ETag; or NULL. If the object is gone, AWS gives S3_UNMET, but
                                 MinIO writes it */
    const char *content_type; /**< NULL: application/octet-stream */
    const char *label;        /**< kept with the object: ASCII without blanks; or NULL */
    /** s3_upload has sent so many more bytes; or NULL. @return 0, or a code that ends the upload */
    int (*on_sent)(void *context, uint64_t bytes, struct error *e);
    void *context;
};

/** @param object  out; or NULL */
int s3_put(struct s3 *c, const struct s3_write *write, struct slice body, struct s3_object *object,
           struct error *e);
/**
 * Put a file. A file that is larger than the setting s3.part_size (8 MiB) goes as a multipart
 * upload, with one part in memory; each part has a few tries. After a failure, also a stop, it
 * tries to abort the upload. A kill, or a server that is down, leaves the upload open: see
 * s3_abort_uploads.
 * @return also the disk's errors
 */
int s3_upload(struct s3 *c, const struct s3_write *write, const struct disk *disk, const char *path,
              struct error *e);
/** Deleting a missing object is not an error. */
int s3_delete(struct s3 *c, const char *key, struct error *e);
/** Delete up to a hundred versions of an object that the server lists as replaced.
 *  @return also S3_UNMET: the server has no such list */
int s3_delete_old_versions(struct s3 *c, const char *key, struct error *e);

/**
 * Abort the open multipart uploads of one key.
 * @param is_prefix of all keys that begin so. MinIO finds no uploads that way: name each key there
 * @param count out: how many there were; or NULL
 */
int s3_abort_uploads(struct s3 *c, const char *key, bool is_prefix, uint32_t *count,
                     struct error *e);

/* --- listing --- */

struct s3_entry {
    const char *key; /**< until the callback returns */
    bool is_folder;  /**< with by_folder: the key ends with a slash, and `object` is zero */
    struct s3_object object;
};

struct s3_listing {
    const char *prefix;      /**< only keys that begin so; or NULL */
    const char *start_after; /**< only keys after this key; or NULL */
    bool by_folder;          /**< the delimiter "/": what is deeper is one entry for each folder */
    uint32_t page_size;      /**< 0: the server's, 1000 */
    /** The callback may use the client. @return nonzero to stop; s3_list returns that */
    int (*on_entry)(void *context, const struct s3_entry *entry);
    void *context;
};

/** Lists all pages, with one page in memory at a time. Objects come in the server's order, which is
 * that of their keys' bytes; the folders of a page come after its objects. */
int s3_list(struct s3 *c, const struct s3_listing *listing, struct error *e);
