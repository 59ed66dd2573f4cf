/* Writing and deleting objects (s3.h), whole or in parts. */
#include <inttypes.h>
#include <unistd.h>

#include "base/backoff.h"
#include "base/check.h"
#include "base/limits.h"
#include "pipeline/client/s3/s3_request.h"
#include "pipeline/client/s3/s3_xml.h"

#define PART_BYTES_DEFAULT (8 * MIB)
#define PARTS_MAX          10000 /* of S3 */
#define PART_XML_BYTES_MAX (S3_TAG_BYTES + 64)
#define TRIES              3
#define PAUSE_MS_MIN       100
#define PAUSE_MS_MAX       250

#define STATUS_NOT_IMPLEMENTED 501

#define BYTES_TYPE "application/octet-stream"

static const char *type_of(const struct s3_write *write)
{
    return write->content_type != NULL ? write->content_type : BYTES_TYPE;
}

/* AWS answers If-Match with 404 if the object is gone. */
static int judge_write(const struct s3 *c, const struct s3_write *write, int rc, struct error *e)
{
    if (rc == MILL_ENOENT && write->if_match != NULL) {
        return s3_request_fail(c, write->key, S3_UNMET, "the object has been removed", e);
    }
    if (rc == S3_UNMET && write->if_absent) {
        return s3_request_fail(c, write->key, S3_UNMET, "the object exists already", e);
    }
    return rc;
}

/* The value of If-Match. Ceph takes an ETag only without its quotes. @owns the caller */
static char *condition_of(const struct s3 *c, const struct s3_write *write)
{
    const char *etag = write->if_match;
    if (etag == NULL || !c->flips_quotes) {
        return etag == NULL ? NULL : memory_text(etag);
    }
    return *etag == '"' ? memory_copy(etag + 1, strcspn(etag + 1, "\""))
                        : text_format("\"%s\"", etag);
}

static int put_once(struct s3 *c, const struct s3_write *write, struct slice body,
                    struct s3_object *object, struct error *e)
{
    OWNED_ANSWER answer = {0};
    OWNED char *condition = condition_of(c, write);
    const struct sigv4_pair headers[] = {{"content-type", type_of(write)},
                                         {"if-match", condition},
                                         {"if-none-match", write->if_absent ? "*" : NULL},
                                         {S3_LABEL_HEADER, write->label},
                                         {NULL, NULL}};
    const struct s3_request request = {.method = "PUT",
                                       .right = "s3:PutObject",
                                       .key = write->key,
                                       .headers = headers,
                                       .body = {body.size > 0 ? body.data : "", body.size}};
    int rc = judge_write(c, write, s3_request_send(c, &request, &answer, e), e);
    if (rc == 0 && *answer.object.etag == '\0') {
        return s3_request_fail(c, write->key, MILL_EFAILED,
                               "the answer is not an S3 response; check the endpoint", e);
    }
    if (rc == 0 && object != NULL) {
        *object = (struct s3_object){.size = body.size, .is_versioned = answer.object.is_versioned};
        memcpy(object->etag, answer.object.etag, sizeof object->etag);
    }
    return rc;
}

/* The other form of the ETag is tried only if the object is unchanged: a server might ignore a
 * condition that it cannot read. */
int s3_put(struct s3 *c, const struct s3_write *write, struct slice body, struct s3_object *object,
           struct error *e)
{
    struct s3_object now;
    struct error ignored;
    int rc = put_once(c, write, body, object, e);
    if (rc != S3_UNMET || write->if_match == NULL || s3_head(c, write->key, &now, &ignored) != 0 ||
        strcmp(now.etag, write->if_match) != 0) {
        return rc;
    }
    error_clear(e);
    c->flips_quotes = !c->flips_quotes;
    rc = put_once(c, write, body, object, e);
    if (rc == S3_UNMET) {
        c->flips_quotes = !c->flips_quotes;
    }
    return rc;
}

int s3_delete(struct s3 *c, const char *key, struct error *e)
{
    OWNED_ANSWER answer = {0};
    const struct s3_request request = {.method = "DELETE", .right = "s3:DeleteObject", .key = key};
    int rc = s3_request_send(c, &request, &answer, e);
    if (rc == MILL_ENOENT) {
        error_clear(e);
        return 0;
    }
    return rc;
}

/* The key of an entry in a list of those that begin with `prefix`. SeaweedFS may say that it has
 * escaped keys when it has not. @return as s3_xml_key */
static char *listed_key(struct slice xml, bool is_escaped, const char *prefix)
{
    OWNED char *key = s3_xml_key(xml, "Key", is_escaped);
    return key != NULL && text_starts_with(key, prefix) ? memory_text(key)
                                                        : s3_xml_text(xml, "Key");
}

/* --- old versions --- */

static int delete_version(struct s3 *c, const char *key, const char *id, struct error *e)
{
    OWNED_ANSWER answer = {0};
    const struct sigv4_pair query[] = {{"versionId", id}, {NULL, NULL}};
    const struct s3_request request = {
        .method = "DELETE", .right = "s3:DeleteObjectVersion", .key = key, .query = query};
    int rc = s3_request_send(c, &request, &answer, e);
    return answer.status == 404 ? 0 : rc;
}

/* Only the list proves that a version is old. A server without versions may give ids all the same,
 * and might delete the object itself. The id "null" may become that of the newest version again. */
int s3_delete_old_versions(struct s3 *c, const char *key, struct error *e)
{
    OWNED_ANSWER answer = {0};
    OWNED char *whole = text_format("%s%s", c->address.prefix, key);
    const struct sigv4_pair query[] = {{"encoding-type", "url"},
                                       {"max-keys", "101"},
                                       {"prefix", whole},
                                       {"versions", ""},
                                       {NULL, NULL}};
    const struct s3_request request = {
        .method = "GET", .right = "s3:ListBucketVersions", .query = query};
    int rc = s3_request_send(c, &request, &answer, e);
    if (answer.status == STATUS_NOT_IMPLEMENTED) {
        return s3_request_fail(c, key, S3_UNMET, "the server lists no versions", e);
    }
    struct slice page = buffer_slice(&answer.body);
    bool is_escaped = s3_xml_is(page, "EncodingType", "url");
    struct slice xml;
    while (rc == 0 && s3_xml_next(&page, "Version", &xml)) {
        OWNED char *listed = listed_key(xml, is_escaped, whole);
        OWNED char *id = s3_xml_text(xml, "VersionId");
        if (listed != NULL && strcmp(listed, whole) == 0 && s3_xml_is(xml, "IsLatest", "false") &&
            id != NULL && *id != '\0' && strcmp(id, "null") != 0) {
            rc = delete_version(c, key, id, e);
        }
    }
    return rc;
}

/* --- uploads that are open --- */

static bool is_closed(const struct s3_answer *answer)
{
    return s3_xml_is(buffer_slice(&answer->body), "Code", "NoSuchUpload");
}

static int abort_upload(struct s3 *c, const char *key, const char *id, struct error *e)
{
    OWNED_ANSWER answer = {0};
    const struct sigv4_pair query[] = {{"uploadId", id}, {NULL, NULL}};
    const struct s3_request request = {
        .method = "DELETE", .right = "s3:AbortMultipartUpload", .key = key, .query = query};
    int rc = s3_request_send(c, &request, &answer, e);
    if (is_closed(&answer)) {
        error_clear(e);
        return 0;
    }
    return rc;
}

/* @param whole  the key or its beginning, with the folder's prefix */
static int abort_page(struct s3 *c, struct slice page, const char *whole, bool is_prefix,
                      uint32_t *count, struct error *e)
{
    bool is_escaped = s3_xml_is(page, "EncodingType", "url");
    struct slice xml;
    int rc = 0;
    while (rc == 0 && s3_xml_next(&page, "Upload", &xml)) {
        OWNED char *key = listed_key(xml, is_escaped, whole);
        OWNED char *id = s3_xml_text(xml, "UploadId");
        if (key == NULL || id == NULL || *id == '\0') {
            return s3_request_fail(c, NULL, MILL_EFAILED, "the list of uploads is malformed", e);
        }
        if (is_prefix ? text_starts_with(key, whole) : strcmp(key, whole) == 0) {
            rc = abort_upload(c, key + strlen(c->address.prefix), id, e);
            *count += rc == 0;
        }
    }
    return rc;
}

/* The listing needs no markers: an aborted upload leaves the list, and a key sorts before all
 * longer keys. */
int s3_abort_uploads(struct s3 *c, const char *key, bool is_prefix, uint32_t *count,
                     struct error *e)
{
    OWNED char *whole = text_format("%s%s", c->address.prefix, key);
    const struct sigv4_pair query[] = {
        {"encoding-type", "url"}, {"prefix", whole}, {"uploads", ""}, {NULL, NULL}};
    const struct s3_request request = {.method = "GET",
                                       .right = "s3:ListBucketMultipartUploads",
                                       .query = query,
                                       .result = "ListMultipartUploadsResult"};
    uint32_t aborted = 0;
    int rc = 0;
    for (bool has_more = true; rc == 0 && has_more;) {
        OWNED_ANSWER answer = {0};
        uint32_t before = aborted;
        rc = s3_request_send(c, &request, &answer, e);
        struct slice page = buffer_slice(&answer.body);
        rc = rc != 0 ? rc : abort_page(c, page, whole, is_prefix, &aborted, e);
        has_more = aborted > before && s3_xml_is(page, "IsTruncated", "true");
    }
    if (count != NULL) {
        *count = aborted;
    }
    return rc;
}

/* --- a file --- */

struct upload {
    struct s3 *client;
    const struct s3_write *write;
    const struct disk *disk;
    const char *path;
    struct disk_file file;
    uint64_t size;
    char *part;
    size_t part_bytes;
    bool may_be_open;
    char *id;            /* NULL: the server has not sent the upload's id */
    struct buffer parts; /* the XML that lists the sent parts */
};

static int read_part(struct upload *u, uint64_t offset, struct slice *part, struct error *e)
{
    size_t size = u->size - offset < u->part_bytes ? (size_t)(u->size - offset) : u->part_bytes;
    *part = (struct slice){u->part, size};
    int rc = disk_read_at(u->disk, &u->file, u->part, &size, offset, e);
    if (rc == 0 && size < part->size) {
        return error_set(e, MILL_EIO, "%s became shorter while it was sent", u->path);
    }
    return rc;
}

static int tell_sent(const struct upload *u, uint64_t bytes, struct error *e)
{
    return u->write->on_sent == NULL ? 0 : u->write->on_sent(u->write->context, bytes, e);
}

static int send_whole(struct upload *u, struct error *e)
{
    struct slice body;
    int rc = read_part(u, 0, &body, e);
    rc = rc != 0 ? rc : s3_put(u->client, u->write, body, NULL, e);
    return rc != 0 ? rc : tell_sent(u, body.size, e);
}

static int begin_parts(struct upload *u, struct error *e)
{
    OWNED_ANSWER answer = {0};
    const struct sigv4_pair query[] = {{"uploads", ""}, {NULL, NULL}};
    const struct sigv4_pair headers[] = {
        {"content-type", type_of(u->write)}, {S3_LABEL_HEADER, u->write->label}, {NULL, NULL}};
    const struct s3_request request = {.method = "POST",
                                       .right = "s3:PutObject",
                                       .key = u->write->key,
                                       .query = query,
                                       .headers = headers,
                                       .body = {"", 0},
                                       .result = "InitiateMultipartUploadResult",
                                       .is_sent_once = true};
    int rc = s3_request_send(u->client, &request, &answer, e);
    u->may_be_open = answer.was_sent && answer.status / 100 != 4;
    OWNED char *id = s3_xml_text(buffer_slice(&answer.body), "UploadId");
    if (rc == 0 && (id == NULL || *id == '\0')) {
        return s3_request_fail(u->client, request.key, MILL_EFAILED, "the upload has no id", e);
    }
    u->id = rc == 0 ? memory_text(id) : NULL;
    return rc;
}

/* One fault among thousands of parts must not fail the whole upload. */
static int send_with_tries(struct s3 *c, const struct s3_request *request, struct s3_answer *answer,
                           struct error *e)
{
    int rc = s3_request_send(c, request, answer, e);
    for (uint32_t i = 0; i + 1 < TRIES && rc == MILL_EDOWN && !is_closed(answer); i++) {
        usleep(1000 * backoff_ms(PAUSE_MS_MIN, PAUSE_MS_MAX, i, backoff_random()));
        error_clear(e);
        rc = s3_request_send(c, request, answer, e);
    }
    return rc;
}

static int send_part(struct upload *u, uint64_t offset, struct error *e)
{
    OWNED_ANSWER answer = {0};
    OWNED char *number = text_format("%" PRIu64, offset / u->part_bytes + 1);
    const struct sigv4_pair query[] = {{"partNumber", number}, {"uploadId", u->id}, {NULL, NULL}};
    const struct sigv4_pair headers[] = {{"content-type", BYTES_TYPE}, {NULL, NULL}};
    struct s3_request request = {.method = "PUT",
                                 .right = "s3:PutObject",
                                 .key = u->write->key,
                                 .query = query,
                                 .headers = headers};
    int rc = read_part(u, offset, &request.body, e);
    rc = rc != 0 ? rc : send_with_tries(u->client, &request, &answer, e);
    if (rc != 0) {
        return rc;
    }
    rc = buffer_printf(&u->parts, "<Part><PartNumber>%s</PartNumber><ETag>%s</ETag></Part>", number,
                       answer.object.etag);
    check(rc == 0);
    return tell_sent(u, request.body.size, e);
}

static int complete(struct upload *u, struct error *e)
{
    OWNED_ANSWER answer = {0};
    OWNED char *body = text_format("<CompleteMultipartUpload>%.*s</CompleteMultipartUpload>",
                                   (int)u->parts.size, u->parts.data);
    const struct sigv4_pair query[] = {{"uploadId", u->id}, {NULL, NULL}};
    OWNED char *condition = condition_of(u->client, u->write);
    const struct sigv4_pair headers[] = {{"content-type", "application/xml"},
                                         {"if-match", condition},
                                         {"if-none-match", u->write->if_absent ? "*" : NULL},
                                         {NULL, NULL}};
    const struct s3_request request = {.method = "POST",
                                       .right = "s3:PutObject",
                                       .key = u->write->key,
                                       .query = query,
                                       .headers = headers,
                                       .body = {body, strlen(body)},
                                       .result = "CompleteMultipartUploadResult"};
    return judge_write(u->client, u->write, send_with_tries(u->client, &request, &answer, e), e);
}

static void give_up(struct upload *u)
{
    struct s3 *c = u->client;
    const atomic_bool *stop = c->stop;
    int64_t timeout_ms = c->timeout_ms;
    s3_outlast_stop(c);
    (void)(u->id != NULL ? abort_upload(c, u->write->key, u->id, NULL)
                         : s3_abort_uploads(c, u->write->key, false, NULL, NULL));
    c->stop = stop;
    c->timeout_ms = timeout_ms;
}

static int send_parts(struct upload *u, struct error *e)
{
    int rc = begin_parts(u, e);
    for (uint64_t offset = 0; rc == 0 && offset < u->size; offset += u->part_bytes) {
        rc = send_part(u, offset, e);
    }
    rc = rc != 0 ? rc : complete(u, e);
    if (rc != 0 && u->may_be_open) {
        give_up(u);
    }
    return rc;
}

static size_t choose_part_bytes(const struct s3 *c, uint64_t size)
{
    uint64_t given = settings_count_or_zero(&c->settings, "s3.part_size");
    uint64_t wanted = given > 0 ? given : PART_BYTES_DEFAULT;
    uint64_t least = size / PARTS_MAX + 1;
    return size <= wanted ? size : wanted < least ? least : wanted;
}

int s3_upload(struct s3 *c, const struct s3_write *write, const struct disk *disk, const char *path,
              struct error *e)
{
    struct disk_entry entry;
    struct upload u = {.client = c,
                       .write = write,
                       .disk = disk,
                       .path = path,
                       .file = {.fd = -1},
                       .parts = {.max = (size_t)PARTS_MAX * PART_XML_BYTES_MAX}};
    int rc = disk_stat(disk, path, &entry, e);
    rc = rc != 0 ? rc : disk_open(disk, path, DISK_READ, &u.file, e);
    if (rc != 0) {
        return rc;
    }
    u.size = entry.size;
    u.part_bytes = choose_part_bytes(c, u.size);
    u.part = memory_alloc(u.part_bytes + 1);
    rc = u.size == u.part_bytes ? send_whole(&u, e) : send_parts(&u, e);
    disk_close(disk, &u.file);
    buffer_deinit(&u.parts);
    memory_free(u.part);
    memory_free(u.id);
    return rc;
}
