#include "pipeline/client/s3/s3_refusal.h"

#include <ctype.h>
#include <stdlib.h>

#include "base/secret.h"
#include "base/text.h"
#include "pipeline/client/s3/s3.h"
#include "pipeline/client/s3/s3_xml.h"

#define EXCERPT_BYTES 300
#define MINUTE_MS     60000

#define BUSY      "the server is busy, or cannot serve now"
#define BAD_KEY   "the server does not allow such a key"
#define BAD_TOKEN "the session token is wrong; check session_token or AWS_SESSION_TOKEN"

static const struct {
    const char *name;
    int code;
    const char *cause;
} known[] = {
    {"ConditionalRequestConflict", MILL_EDOWN, "another client writes it at the same time"},
    {"ExpiredToken", MILL_EFAILED, "the session token has expired; get new credentials"},
    {"IllegalLocationConstraintException", MILL_EFAILED,
     "the bucket is in another region; set region or AWS_REGION"},
    {"IncompleteBody", MILL_EDOWN, "the server got only a part of the request"},
    {"InternalError", MILL_EDOWN, "the server has failed"},
    {"InvalidAccessKeyId", MILL_EFAILED,
     "the server does not know the access key; check access_key_id or AWS_ACCESS_KEY_ID, and the "
     "endpoint"},
    {"InvalidBucketName", MILL_EFAILED, "the server does not allow such a name for a bucket"},
    {"InvalidObjectState", MILL_EFAILED, "the object is archived; restore it first"},
    {"InvalidToken", MILL_EFAILED, BAD_TOKEN},
    {"InvalidTokenId", MILL_EFAILED, BAD_TOKEN},
    {"KeyTooLongError", MILL_EINVAL, BAD_KEY},
    {"NoSuchBucket", MILL_EFAILED,
     "the bucket does not exist; make it, or check its name and the endpoint"},
    {"NoSuchKey", MILL_ENOENT, "there is no such object"},
    {"NoSuchUpload", MILL_EDOWN, "the upload is no longer open"},
    {"NotImplemented", MILL_EFAILED, "the server lacks a feature of S3 that is needed"},
    {"OperationAborted", MILL_EDOWN, "another client writes it at the same time"},
    {"PreconditionFailed", S3_UNMET, "the object has been written meanwhile"},
    {"RequestTimeout", MILL_EDOWN, "the request came too slowly for the server"},
    {"SignatureDoesNotMatch", MILL_EFAILED,
     "the secret key is wrong; check secret_access_key or AWS_SECRET_ACCESS_KEY"},
    {"SlowDown", MILL_EDOWN, BUSY},
    {"XAmzContentSHA256Mismatch", MILL_EDOWN, "the request was damaged on its way"},
    {"XMinioInvalidObjectName", MILL_EINVAL, BAD_KEY},
    {"XMinioInvalidResourceName", MILL_EINVAL, BAD_KEY},
    {"XMinioStorageFull", MILL_EDOWN, "the server's disk is full"},
};

static int blame_clock(int64_t ahead_ms, struct error *e)
{
    long long minutes = (llabs(ahead_ms) + MINUTE_MS / 2) / MINUTE_MS;
    OWNED char *by = text_format("%lld minutes %s", minutes, ahead_ms > 0 ? "ahead of" : "behind");
    return error_set(e, MILL_EFAILED,
                     "this machine's clock is %s the server's, which is too far off to sign "
                     "requests; set the clock",
                     minutes > 0 ? by : "far from");
}

/* AWS may name another right than the request's own, such as a right to the bucket's key in KMS. */
static int blame_right(const struct s3_refusal *r, struct error *e)
{
    static const char lead[] = "not authorized to perform: ";
    OWNED char *words = s3_xml_text(r->body, "Message");
    OWNED char *shown = secret_hide(words != NULL ? words : "");
    char *named = strstr(shown, lead);
    if (named != NULL) {
        named += strlen(lead);
        *strchrnul(named, ' ') = '\0';
    }
    return error_set(e, MILL_EFAILED,
                     "access is forbidden; the credentials need the permission %.100s",
                     named != NULL ? named : r->right);
}

/* The services behind S3, such as KMS, throttle with status 400 or 403, under many names. */
bool s3_refusal_is_throttling(int status, struct slice body)
{
    static const char *const words[] = {"Throttl", "SlowDown", "TooManyRequests",
                                        "RequestLimitExceeded"};
    OWNED char *name = status >= 400 ? s3_xml_text(body, "Code") : NULL;
    bool is_named = false;
    for (size_t i = 0; i < sizeof words / sizeof *words && name != NULL; i++) {
        is_named = is_named || strstr(name, words[i]) != NULL;
    }
    return is_named || status == 503 || status == 429;
}

static int explain_status(const struct s3_refusal *r, const char *name, struct error *e)
{
    bool has_name = *name != '\0';
    if (r->status == 412) {
        return error_set(e, S3_UNMET, "the object has been written meanwhile");
    }
    if (r->status == 401 || (r->status == 403 && !has_name) || strcmp(name, "AccessDenied") == 0) {
        return blame_right(r, e);
    }
    if (s3_refusal_is_throttling(r->status, r->body)) {
        return error_set(e, MILL_EDOWN, BUSY);
    }
    if (r->status >= 500 || r->status == 408 || r->status == 200) {
        return error_set(e, MILL_EDOWN, "the server has failed");
    }
    if (r->status / 100 == 3) {
        return error_set(e, MILL_EFAILED, "the server redirects; check the region and endpoint");
    }
    return error_set(e, MILL_EFAILED, "%s",
                     has_name ? "the server refuses the request"
                              : "the answer is not an S3 response; check the endpoint");
}

static int find_cause(const struct s3_refusal *r, const char *name, struct error *e)
{
    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        if (strcmp(name, known[i].name) == 0) {
            return error_set(e, known[i].code, "%s", known[i].cause);
        }
    }
    if (strcmp(name, "RequestTimeTooSkewed") == 0) {
        return blame_clock(r->ahead_ms, e);
    }
    OWNED char *in_body = s3_xml_text(r->body, "Region");
    const char *region = in_body != NULL ? in_body : r->bucket_region;
    if (r->status > 300 && r->status <= 400 && region != NULL && *region != '\0' &&
        strcmp(region, r->our_region) != 0) {
        return error_set(e, MILL_EFAILED,
                         "the bucket is in the region %.64s, not in %s; set region or AWS_REGION",
                         region, r->our_region);
    }
    return explain_status(r, name, e);
}

int s3_refusal_explain(const struct s3_refusal *r, struct error *e)
{
    struct error cause;
    OWNED char *name = s3_xml_text(r->body, "Code");
    OWNED char *words = s3_xml_text(r->body, "Message");
    int rc = find_cause(r, name != NULL ? name : "", &cause);
    OWNED char *said = name == NULL    ? memory_text("")
                       : words == NULL ? text_format(" %s", name)
                                       : text_format(" %s: %s", name, words);
    OWNED char *shown = secret_hide(said);
    OWNED char *message =
        text_format("%s (HTTP status %d%.*s)", cause.message, r->status, EXCERPT_BYTES, shown);
    for (char *at = message; *at != '\0'; at++) {
        if (iscntrl((unsigned char)*at)) {
            *at = ' ';
        }
    }
    return error_set(e, rc, "%s", message);
}
