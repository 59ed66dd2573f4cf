/* What an error of the server means: the code that s3.h returns, the cause, and advice. Pure. */
#pragma once

#include "base/bytes.h"
#include "base/error.h"

struct s3_refusal {
    int status; /**< may be 200, with the error in the body */
    struct slice body;
    const char *right;         /**< that the request needs: "s3:GetObject" */
    const char *our_region;    /**< that the request was signed for */
    const char *bucket_region; /**< by a header; or NULL */
    int64_t ahead_ms;          /**< how far our clock is ahead of the server's; 0: not known */
};

/** @return S3_UNMET, MILL_ENOENT, MILL_EDOWN, MILL_EFAILED or MILL_EINVAL */
int s3_refusal_explain(const struct s3_refusal *r, struct error *e);
/** Whether an answer asks for fewer requests. */
bool s3_refusal_is_throttling(int status, struct slice body);
