/*
 * What is kept of a webhook's request beside its records: its headers and its query, in the form of
 * source/requests.h. Credentials are left out, since this reaches the disk, backups, dead letters
 * and the script.
 *
 * @thread the loop's
 */
#pragma once

#include "pipeline/receive/http_serve.h"

/** The source's credentials, with secrets resolved. Each may be NULL. */
struct webhook_credentials {
    char *token;
    char *secret;                  /**< of signatures */
    const char *signature_header;  /**< the header's name */
    const char *password_argument; /**< its name in the query */
};

/** Append a call's request. Sets the buffer's `failed` if the request does not fit. */
void webhook_request_pack(const struct http_call *call, const struct webhook_credentials *c,
                          struct buffer *into);
