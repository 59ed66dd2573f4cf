#include "pipeline/client/s3/s3_credentials.h"

#include "base/clock.h"
#include "base/limits.h"
#include "base/machine/environment.h"
#include "base/secret.h"
#include "base/url.h"
#include "pipeline/client/http.h"
#include "pipeline/client/s3/s3_xml.h"
#include "pipeline/data/json/json_read.h"

#define METADATA_TIMEOUT_MS 10000
#define RENEW_BEFORE_MS     240000 /* EC2 has new keys five minutes before the old ones expire */
#define RENEW_AGAIN_MS      30000
#define ROLES_PATH          "/latest/meta-data/iam/security-credentials/"

static void free_keys(struct sigv4_keys *keys)
{
    memory_free(keys->id);
    memory_free(keys->secret);
    memory_free(keys->token);
}

/* Keep the new keys, or after a failure the old keys. @return rc */
static int take_keys(struct s3_credentials *c, struct sigv4_keys keys, int rc)
{
    free_keys(rc == 0 ? &c->keys : &keys);
    if (rc == 0) {
        c->keys = keys;
    }
    return rc;
}

void s3_credentials_deinit(struct s3_credentials *c)
{
    free_keys(&c->keys);
}

/* --- secrets --- */

/* A token is optional. But if its file is named, the file must be readable. */
static int read_token(const char *name, char **token, struct error *e)
{
    OWNED char *reference = text_format("${secret:%s}", name);
    OWNED char *variable = text_format("%s_FILE", name);
    bool is_named = environment_text(variable, NULL) != NULL;
    int rc = secret_resolve(reference, token, is_named ? e : NULL);
    return is_named ? rc : 0;
}

static int check_key(const char *key, const char *what, struct error *e)
{
    return key == NULL || strpbrk(key, "\r\n") == NULL
               ? 0
               : error_set(e, MILL_EINVAL, "the %s has a line end in it; remove that", what);
}

/* Reads the variables as secrets, so the keys may also be in files, and messages hide them. */
static int read_variables(struct sigv4_keys *keys, struct error *e)
{
    struct error why;
    int rc = secret_resolve("${secret:AWS_ACCESS_KEY_ID}", &keys->id, &why);
    rc = rc != 0 ? rc : secret_resolve("${secret:AWS_SECRET_ACCESS_KEY}", &keys->secret, &why);
    if (rc != 0) {
        return error_set(e, rc,
                         "there are no credentials. It needs AWS_ACCESS_KEY_ID and "
                         "AWS_SECRET_ACCESS_KEY, or options that say where keys are%s",
                         strchrnul(why.message, ':'));
    }
    return read_token("AWS_SESSION_TOKEN", &keys->token, e);
}

int s3_credentials_read(struct s3_credentials *c, const struct settings *settings, struct error *e)
{
    struct sigv4_keys keys = {NULL, NULL, NULL};
    const char *id = settings_text(settings, "s3.access_key_id");
    const char *secret = settings_text(settings, "s3.secret_access_key");
    if (settings_flag(settings, "s3.anonymous") ||
        settings_text(settings, "s3.metadata_url") != NULL) {
        return 0;
    }
    int rc = 0;
    if (id == NULL || secret == NULL) {
        rc = read_variables(&keys, e);
    } else {
        const char *token = settings_text(settings, "s3.session_token");
        rc = secret_resolve(id, &keys.id, e);
        rc = rc != 0 ? rc : secret_resolve(secret, &keys.secret, e);
        rc = rc != 0 ? rc : secret_resolve(token, &keys.token, e);
    }
    rc = rc != 0 ? rc : check_key(keys.id, "access key", e);
    rc = rc != 0 ? rc : check_key(keys.secret, "secret key", e);
    rc = rc != 0 ? rc : check_key(keys.token, "session token", e);
    return take_keys(c, keys, rc);
}

/* --- a metadata service --- */

struct service {
    struct http_client *http;
    const atomic_bool *stop;
    struct error *e;
};

/* @param answer  out. @owns the caller */
static int ask(const struct service *s, const char *method, const char *path, const char *header,
               char **answer)
{
    OWNED_BUFFER body = {.max = LIMIT_RESPONSE_BYTES};
    const char *const headers[] = {header, NULL};
    const struct http_request request = {.method = method,
                                         .path = path,
                                         .headers = headers,
                                         .timeout_ms = METADATA_TIMEOUT_MS,
                                         .stop = s->stop,
                                         .skips_proxy = true};
    int rc = http_send(s->http, &request, &(struct http_response){.body = &body}, s->e);
    *answer = memory_copy(body.size > 0 ? body.data : "", body.size);
    return rc;
}

/* Version 2 of EC2's protocol: a token, the name of the role, and its keys. */
static int ask_instance(const struct service *s, char **json)
{
    OWNED char *token = NULL;
    OWNED char *role = NULL;
    int rc = ask(s, "PUT", "/latest/api/token", "X-aws-ec2-metadata-token-ttl-seconds: 60", &token);
    OWNED char *header = text_format("X-aws-ec2-metadata-token: %s", token);
    rc = rc != 0 ? rc : ask(s, "GET", ROLES_PATH, header, &role);
    if (rc != 0) {
        return rc;
    }
    OWNED char *path = text_format(ROLES_PATH "%.*s", (int)strcspn(role, "\r\n"), role);
    return ask(s, "GET", path, header, json);
}

static int ask_container(const struct service *s, char **json)
{
    OWNED char *token = NULL;
    int rc = read_token("AWS_CONTAINER_AUTHORIZATION_TOKEN", &token, s->e);
    OWNED char *header = token != NULL ? text_format("Authorization: %s", token) : NULL;
    return rc != 0 ? rc : ask(s, "GET", NULL, header, json);
}

static char *member_of(const char *json, const char *name)
{
    OWNED_BUFFER scratch = {.max = LIMIT_RESPONSE_BYTES};
    struct mill_cell text = json_member(slice_of(json), name, &scratch);
    return text.kind == MILL_STRING && text.len > 0 ? memory_copy(text.ptr, text.len) : NULL;
}

static int read_answer(struct s3_credentials *c, const char *json, struct error *e)
{
    struct sigv4_keys keys = {member_of(json, "AccessKeyId"), member_of(json, "SecretAccessKey"),
                              member_of(json, "Token")};
    if (keys.id == NULL || keys.secret == NULL) {
        return take_keys(c, keys, error_set(e, MILL_EFAILED, "its answer has no keys"));
    }
    OWNED char *expiry = member_of(json, "Expiration");
    c->expiry_ms = s3_xml_time(expiry);
    c->renew_ms = c->expiry_ms - RENEW_BEFORE_MS;
    return take_keys(c, keys, 0);
}

static int fetch(struct s3_credentials *c, const char *url, const atomic_bool *stop,
                 struct error *e)
{
    struct service s = {.stop = stop, .e = e};
    OWNED char *resolved = NULL;
    OWNED char *json = NULL;
    int rc = secret_resolve(url, &resolved, e);
    rc = rc != 0 ? rc : http_open(&s.http, &(struct http_server){.url = url}, e);
    if (rc == 0) {
        struct url split;
        (void)url_split(slice_of(resolved), URL_LOGIN_ESCAPED, &split);
        rc = split.path.size > 1 ? ask_container(&s, &json) : ask_instance(&s, &json);
    }
    http_close(s.http);
    return rc != 0 ? rc : read_answer(c, json, e);
}

int s3_credentials_renew(struct s3_credentials *c, const struct settings *settings,
                         const atomic_bool *stop, struct error *e)
{
    const char *url = settings_text(settings, "s3.metadata_url");
    if (url == NULL) {
        (void)s3_credentials_read(c, settings, NULL); /* a file may be being replaced */
        return 0;
    }
    struct error why;
    int64_t now_ms = clock_now_ms(&clock_machine);
    if (now_ms < c->renew_ms && now_ms < c->expiry_ms) {
        return 0;
    }
    int rc = fetch(c, url, stop, &why);
    if (c->renew_ms <= now_ms) {
        c->renew_ms = now_ms + RENEW_AGAIN_MS;
    }
    if (rc == 0 || (rc != MILL_ESTOPPED && now_ms < c->expiry_ms)) {
        return 0;
    }
    return error_set(e, rc, "the metadata service gives no credentials: %s", why.message);
}
