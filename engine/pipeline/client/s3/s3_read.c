/* Reading objects (s3.h). */
#include <inttypes.h>

#include "pipeline/client/s3/s3_request.h"

#define STATUS_BAD_RANGE 416

struct reading {
    const struct s3_read *read;
    const struct s3_answer *answer;
    uint64_t received;
    bool lacks_range; /* the server sends more than was asked for */
    bool is_full;
};

static bool on_bytes(void *reading, struct slice bytes)
{
    struct reading *r = reading;
    const struct s3_read *read = r->read;
    r->received += bytes.size;
    bool is_more = r->answer->object.size > read->size || r->received > read->size;
    r->lacks_range = !r->answer->is_range && (read->offset > 0 || (read->size > 0 && is_more));
    if (r->lacks_range) {
        return false;
    }
    if (read->into == NULL) {
        return read->on_body(read->context, bytes);
    }
    r->is_full = buffer_append(read->into, bytes.data, bytes.size) != 0;
    return !r->is_full;
}

static char *range_of(const struct s3_read *read)
{
    if (read->size > 0 && read->size <= INT64_MAX - read->offset) {
        return text_format("bytes=%" PRIu64 "-%" PRIu64, read->offset,
                           read->offset + read->size - 1);
    }
    return read->offset > 0 ? text_format("bytes=%" PRIu64 "-", read->offset) : NULL;
}

static int send_head(struct s3 *c, const struct s3_read *read, struct s3_answer *answer,
                     struct error *e)
{
    const struct sigv4_pair headers[] = {{"if-match", read->if_match}, {NULL, NULL}};
    const struct s3_request request = {
        .method = "HEAD", .right = "s3:GetObject", .key = read->key, .headers = headers};
    return s3_request_send(c, &request, answer, e);
}

int s3_get(struct s3 *c, const struct s3_read *read, struct s3_object *object, struct error *e)
{
    OWNED_ANSWER answer = {0};
    OWNED char *range = range_of(read);
    struct reading r = {.read = read, .answer = &answer};
    const struct sigv4_pair headers[] = {
        {"if-match", read->if_match}, {"range", range}, {NULL, NULL}};
    const struct s3_request request = {
        .method = "GET",
        .right = "s3:GetObject, and s3:ListBucket to learn that an object is missing",
        .key = read->key,
        .headers = headers,
        .accepts_gzip = read->accepts_gzip,
        .on_body = on_bytes,
        .context = &r};
    size_t size_before = read->into != NULL ? read->into->size : 0;
    int rc = s3_request_send(c, &request, &answer, e);
    if (answer.status == STATUS_BAD_RANGE) {
        error_clear(e);
        rc = send_head(c, read, &answer, e);
        if (answer.status == 404 || (rc == 0 && answer.object.size > read->offset)) {
            rc = s3_request_fail(c, read->key, MILL_EDOWN, "it changed while it was read", e);
        }
    } else if (r.lacks_range) {
        rc = s3_request_fail(c, read->key, MILL_EFAILED, "the server does not serve ranges", e);
    } else if (r.is_full) {
        rc = s3_request_fail(c, read->key, MILL_ELIMIT, "the object is too large", e);
    } else if (!answer.is_range) {
        answer.object.size = r.received; /* an answer in chunks has no Content-Length */
    }
    if (rc != 0 && read->into != NULL) {
        read->into->size = size_before;
    }
    if ((rc == 0 || r.lacks_range) && object != NULL) {
        *object = answer.object;
        object->lacks_ranges = r.lacks_range;
    }
    return rc;
}

/* The answer to HEAD has no body, so it cannot tell a missing bucket from a missing object, or a
 * wrong clock from a missing right. So read one byte instead. */
int s3_head(struct s3 *c, const char *key, struct s3_object *object, struct error *e)
{
    OWNED_BUFFER byte = {.max = 1};
    return s3_get(c, &(struct s3_read){.key = key, .size = 1, .into = &byte}, object, e);
}
