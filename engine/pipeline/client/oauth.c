#include "pipeline/client/oauth.h"

#include "base/clock.h"
#include "base/limits.h"
#include "base/secret.h"
#include "base/text.h"
#include "pipeline/data/json/json_read.h"

#define BEARER             "Authorization: Bearer "
#define TIMEOUT_MS         30000
#define LIFETIME_S_DEFAULT 60 /* if the server gives no lifetime; asking too often is safe */
#define USED_PERCENT       80 /* of its lifetime, before a token is renewed */

static int read_token(struct slice body, struct oauth_token *token, struct error *e)
{
    OWNED_BUFFER scratch = {.max = LIMIT_RESPONSE_BYTES};
    struct mill_cell seconds = json_member(body, "expires_in", &scratch);
    struct mill_cell text = json_member(body, "access_token", &scratch);
    if (text.kind != MILL_STRING) {
        return error_set(e, MILL_EFAILED, "the response has no access_token");
    }
    bool has_lifetime = seconds.kind == MILL_NUMBER && seconds.num >= 1 && seconds.num < INT32_MAX;
    token->lifetime_ms = (has_lifetime ? (int64_t)seconds.num : LIFETIME_S_DEFAULT) * 1000;
    token->text = memory_copy(text.ptr, text.len);
    return 0;
}

static int ask(const struct http_server *server, const char *scope, const atomic_bool *stop,
               struct oauth_token *token, struct error *e)
{
    OWNED char *escaped = http_escape(scope != NULL ? scope : "");
    OWNED char *form =
        text_format("grant_type=client_credentials%s%s", scope != NULL ? "&scope=" : "", escaped);
    const char *const headers[] = {"Accept: application/json", NULL};
    const struct http_request request = {
        .headers = headers, .body = {form, strlen(form)}, .timeout_ms = TIMEOUT_MS, .stop = stop};
    OWNED_BUFFER body = {.max = LIMIT_RESPONSE_BYTES};
    struct http_client *http = NULL;
    int rc = http_open(&http, server, e);
    rc = rc != 0 ? rc : http_send(http, &request, &(struct http_response){.body = &body}, e);
    http_close(http);
    return rc != 0 ? rc : read_token(buffer_slice(&body), token, e);
}

int oauth_fetch(const struct http_oauth *client, const atomic_bool *stop, struct oauth_token *token,
                struct error *e)
{
    const struct http_server server = {
        .url = client->url,
        .user = client->client_id,
        .password = client->client_secret,
        .ca_file = client->ca_file,
        .ca_option = client->ca_option,
    };
    OWNED char *scope = NULL;
    int rc = secret_resolve(client->scope, &scope, e);
    rc = rc != 0 ? rc : ask(&server, scope, stop, token, e);
    if (rc == MILL_ELIMIT) {
        rc = error_set(e, MILL_EFAILED, "the response has more than %zu bytes",
                       (size_t)LIMIT_RESPONSE_BYTES);
    }
    if (rc != 0) {
        error_prefix(e, "cannot get a token from %s: ", client->url);
        return rc;
    }
    OWNED char *issuer = text_format("%s %s", client->url, client->client_id);
    secret_add_token(issuer, token->text);
    return 0;
}

int oauth_login_renew(struct oauth_login *login, const struct http_oauth *client,
                      const atomic_bool *stop, struct error *e)
{
    int64_t now_us = clock_elapsed_us();
    if (client->url == NULL || (login->header != NULL && now_us < login->renew_us)) {
        return 0;
    }
    struct oauth_token token = {0};
    int rc = oauth_fetch(client, stop, &token, e);
    if (rc != 0) {
        return rc;
    }
    oauth_login_drop(login);
    login->header = text_format(BEARER "%s", token.text);
    login->renew_us = now_us + token.lifetime_ms * 1000 * USED_PERCENT / 100;
    login->number++;
    memory_free(token.text);
    return 0;
}

const char *oauth_login_token(const struct oauth_login *login)
{
    return login->header == NULL ? "" : login->header + strlen(BEARER);
}

void oauth_login_drop(struct oauth_login *login)
{
    memory_free(login->header);
    login->header = NULL;
}
