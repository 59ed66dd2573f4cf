/*
 * Checks the signature of a request, an HMAC-SHA-256. Pure.
 *
 *     scheme     of what          the header
 *     plain      BODY             sha256=HEX (GitHub), HEX (Gitea), BASE64 (Shopify)
 *     stripe     TIME.BODY        t=TIME,v1=HEX,v1=HEX
 *     slack      v0:TIME:BODY     v0=HEX
 *     standard   ID.TIME.BODY     v1,BASE64 v1,BASE64 (Standard Webhooks)
 *
 * Of several signatures one must be right, so that a sender can change its secret.
 *
 * Slack's TIME is in X-Slack-Request-Timestamp. The standard's ID and TIME are in webhook-id and
 * webhook-timestamp. These names follow the option `header`: with svix-signature, they are svix-id
 * and svix-timestamp. With "slack", the job also answers the URL verification, which gives no
 * record.
 *
 * Owner: the caller of signature_open. @thread owner only
 */
#pragma once

#include "base/bytes.h"
#include "base/error.h"
#include "base/ffi.h"
#include "base/text_ffi.h"

enum signature_scheme {
    SIGNATURE_PLAIN,
    SIGNATURE_STRIPE,
    SIGNATURE_SLACK,
    SIGNATURE_STANDARD,
    SIGNATURE_SCHEME_COUNT
};

struct signature_rule {
    enum signature_scheme scheme;
    int64_t age_ms_max;    /**< how far a signature's time may be from the clock, either way */
    struct mill_hmac *key; /**< NULL until signature_open */
};

struct signed_request {
    const char *signature;
    const char *time; /**< the values of other headers; NULL: it is missing */
    const char *id;
    struct slice body;
};

/** @param name  as in the table above */
enum signature_scheme signature_scheme_named(const char *name);

/** Set the rule's key. @param secret  the secret's value, not its name
 *  @return 0; MILL_EINVAL: it is not a secret of that scheme; MILL_EFAILED: the library is missing
 */
int signature_open(struct signature_rule *rule, const char *secret, struct error *e);
void signature_close(struct signature_rule *rule);

/** Compares in constant time, so timing does not reveal how much of a signature is right.
 *  @return NULL: the request counts; else why not, as a static text */
const char *signature_check(const struct signature_rule *rule, const struct signed_request *request,
                            int64_t now_ms);

/** @param value  of any header  @return the option to write if it has the form of another scheme's
 *  signature with a time, as a static text; else NULL */
const char *signature_advise(const struct signature_rule *rule, const char *value);
