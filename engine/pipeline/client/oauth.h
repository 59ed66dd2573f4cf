/*
 * Access tokens from an OAuth 2 or OIDC server, by the grant "client credentials" (RFC 6749, 4.4).
 * librdkafka can do that too, but Debian builds librdkafka without that feature.  @thread any
 */
#pragma once

#include "pipeline/client/http.h"

struct oauth_token {
    char *text; /**< @owns the caller, until memory_free */
    int64_t lifetime_ms;
};

/** From now on, secret_hide knows the token.
 *  @param stop  may be NULL
 *  @return as http_send, but never MILL_ELIMIT */
int oauth_fetch(const struct http_oauth *client, const atomic_bool *stop, struct oauth_token *token,
                struct error *e);

/** The token of a client of HTTP. All zero: it has none yet. */
struct oauth_login {
    char *header;     /**< "Authorization: ..."; @owns it, until oauth_login_drop */
    int64_t renew_us; /**< by clock_elapsed_us */
    uint32_t number;  /**< of the tokens so far */
};

/** Get a token if the login has none, or one that will soon expire. Without a token endpoint it
 *  does nothing. @return as oauth_fetch */
int oauth_login_renew(struct oauth_login *login, const struct http_oauth *client,
                      const atomic_bool *stop, struct error *e);
/** @return "" without a token; valid until the next renewal */
const char *oauth_login_token(const struct oauth_login *login);
void oauth_login_drop(struct oauth_login *login);
