/*
 * The client as the files of this folder see it, and one signed request.
 */
#pragma once

#include "pipeline/client/http.h"
#include "pipeline/client/s3/s3.h"
#include "pipeline/client/s3/s3_address.h"
#include "pipeline/client/s3/s3_credentials.h"

#define S3_LABEL_HEADER "x-amz-meta-tidemill"

struct s3 {
    struct arena arena;
    struct settings settings;
    struct s3_address address;
    struct s3_credentials credentials;
    struct http_client *http;
    const atomic_bool *stop;
    int64_t timeout_ms;
    bool sends_md5;    /**< the server has asked for Content-MD5 */
    bool flips_quotes; /**< it compares If-Match with an ETag in the other form than it sends */
    bool was_throttled;
};

struct s3_request {
    const char *method;
    const char *right;                /**< that the request needs, for a message */
    const char *key;                  /**< NULL: the request is about the bucket */
    const struct sigv4_pair *query;   /**< sorted by name; or NULL */
    const struct sigv4_pair *headers; /**< names in lower case; or NULL */
    struct slice body;
    const char *result; /**< the element that the answer must be; or NULL */
    bool is_sent_once;  /**< as in http.h */
    bool accepts_gzip;
    /** Takes an object's bytes instead of the answer's body; or NULL. As in http.h. */
    bool (*on_body)(void *context, struct slice bytes);
    void *context;
};

/** All zero: empty. The fields from the headers are set before on_body is called. */
struct s3_answer {
    int status; /**< 0: there was no answer */
    bool was_sent;
    bool is_range;
    struct s3_object object;
    struct buffer body;
};

void s3_answer_deinit(struct s3_answer *a);
#define OWNED_ANSWER __attribute__((cleanup(s3_answer_deinit))) struct s3_answer

/** @param answer  out; its previous body is freed  @return as s3.h says */
int s3_request_send(struct s3 *c, const struct s3_request *request, struct s3_answer *answer,
                    struct error *e);

/** Set an error that begins with an object's URL. @param key  NULL: the folder's  @return code */
int s3_request_fail(const struct s3 *c, const char *key, int code, const char *cause,
                    struct error *e);
