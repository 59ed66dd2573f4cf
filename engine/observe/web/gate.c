#include "observe/web/gate.h"

#include <string.h>

#include "base/limits.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "observe/web/answer.h"
#include "observe/web/token.h"
#include "pipeline/receive/http_guard.h"
#include "pipeline/receive/tls_server.h"

#define NONCE_MARK "@NONCE@"
#define PLACE_MARK "@PLACE@"

/* The page runs only its own scripts, talks only to us, and cannot turn text into markup. */
#define PAGE_POLICY                                                                                \
    "default-src 'none'; script-src 'nonce-%s'; style-src 'nonce-%s'; connect-src 'self'; "        \
    "img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "                 \
    "require-trusted-types-for 'script'"

/* clang-format off */
static const char *const headers[] = {
    "Cache-Control", "no-store",
    "Cross-Origin-Resource-Policy", "same-origin",
    "X-Content-Type-Options", "nosniff",
    "WWW-Authenticate", "Bearer",
    NULL,
};
/* clang-format on */

static void answer_page(const struct gate *g, struct http_call *call, unsigned status,
                        const char *place)
{
    OWNED char *nonce = token_make();
    OWNED char *policy = text_format(PAGE_POLICY, nonce, nonce);
    OWNED_BUFFER page = {.max = MIB};
    const char *rest = g->options.page;
    for (const char *at = NULL; (at = strchr(rest, '@')) != NULL;) {
        bool is_nonce = text_starts_with(at, NONCE_MARK);
        bool is_place = text_starts_with(at, PLACE_MARK);
        (void)!buffer_append(&page, rest, (size_t)(at - rest));
        (void)!buffer_append_text(&page, is_nonce ? nonce : is_place ? place : "@");
        rest = at + strlen(is_nonce ? NONCE_MARK : is_place ? PLACE_MARK : "@");
    }
    (void)!buffer_append_text(&page, rest);
    http_answer_header(call, "Content-Security-Policy", policy);
    http_answer(call, status, "text/html; charset=utf-8", buffer_slice(&page));
}

/* --- who may ask --- */

/*
 * Refuse a request without the token. A browser cannot send the token with its first request, so
 * that refusal has the page as its body. The page is the same for all jobs, and asks for the token.
 */
static void ask_for_token(const struct gate *g, struct http_call *call, const char *place)
{
    const char *accepted = http_header(call, "Accept");
    if (place != NULL && accepted != NULL && strstr(accepted, "text/html")) {
        answer_page(g, call, 401, place);
        return;
    }
    OWNED char *text =
        text_format("send the header 'Authorization: Bearer TOKEN' with the job's " TOKEN_VARIABLE
                    ", or else with the token in the file " TOKEN_FILE " of %s",
                    g->calls.token_home);
    answer_error(call, 401, text);
}

static void admit(void *context, struct http_call *call)
{
    const struct gate *g = context;
    struct gate_rule rule = g->calls.find(http_path(call));
    const char *method = strcmp(http_method(call), "HEAD") == 0 ? "GET" : http_method(call);
    bool needs_token = !g->is_inner && (g->is_exposed || (rule.method != NULL && !rule.is_open));
    if (!http_is_own_host(http_header(call, "Host"), g->options.address, g->options.hosts)) {
        answer_error(call, 403, "the job does not know this Host; allow it with --http-host NAME");
    } else if (needs_token && !http_has_token(http_header(call, "Authorization"), g->token)) {
        ask_for_token(g, call, rule.place);
    } else if (rule.method == NULL) {
        OWNED char *text = text_format("no such path; try %s", g->calls.paths);
        answer_error(call, 404, text);
    } else if (strcmp(method, rule.method) != 0) {
        http_answer_header(call, "Allow", rule.method);
        answer_error(call, 405, "this path needs another method; see the header Allow");
    }
}

static void serve(void *context, struct http_call *call)
{
    const struct gate *g = context;
    const char *place = g->calls.find(http_path(call)).place;
    if (place != NULL) {
        answer_page(g, call, 200, place);
    } else {
        g->calls.serve(g->calls.context, call);
    }
}

static void refuse_tls(void *context)
{
    static const char why[] =
        "--http: a client tried to use TLS; use http://, or give the job --http-certificate";
    (void)context;
    log_warn_once(why, "%s", why);
}

/* --- starting and stopping --- */

int gate_init(struct gate *g, const struct web_options *options, struct error *e)
{
    bool is_exposed = !http_is_loopback(options->address) || options->hosts != NULL;
    *g = (struct gate){.options = *options, .is_exposed = is_exposed};
    int rc = token_given(&g->token, e);
    if (rc == 0 && g->token == NULL && is_exposed) {
        rc = error_set(e, MILL_EINVAL,
                       "--http: other machines can reach %s; set the environment variable %s, "
                       "which each client must then send, or use only --http 127.0.0.1:%u",
                       options->hosts != NULL ? options->hosts : options->address, TOKEN_VARIABLE,
                       options->port);
    }
    return rc;
}

int gate_listen(struct gate *g, uv_loop_t *loop, const struct gate_calls *calls, int socket,
                struct error *e)
{
    g->calls = *calls;
    g->is_inner = socket != 0;
    if (g->options.tls.certificate != NULL &&
        tls_server_open(&g->tls, loop, "--http", &g->options.tls, e) != 0) {
        return error_prefix(e, "--http: ");
    }
    struct http_listen_options options = {
        .loop = loop,
        .host = g->options.address,
        .port = g->options.port,
        .socket = socket,
        .clients_max = LIMIT_DASHBOARD_CLIENTS,
        .body_bytes_max = 64 * KIB,
        .headers = headers,
        .admit = admit,
        .serve = serve,
        .tls = g->tls,
        .refuse_tls = refuse_tls,
        .context = g,
    };
    return http_listen(&g->listener, &options, e) == 0 ? 0 : error_prefix(e, "--http: ");
}

/* Log files never get the token. */
void gate_invite(struct gate *g, const char *folder)
{
    bool is_v6 = strchr(g->options.address, ':') != NULL;
    OWNED char *url =
        text_format("http%s://%s%s%s:%u/", g->tls != NULL ? "s" : "", is_v6 ? "[" : "",
                    g->options.address, is_v6 ? "]" : "", http_listener_port(g->listener));
    OWNED char *path = text_path(folder, TOKEN_FILE);
    struct error e;
    if (g->token != NULL) {
        log_info("the dashboard is at %s", url);
    } else if (token_kept(path, &g->token, &e) != 0) {
        log_warn("%s; the dashboard at %s cannot show state or reload", e.message, url);
    } else if (g->options.shows_token) {
        log_info("the dashboard is at %s#token=%s", url, g->token);
    } else {
        log_info("the dashboard is at %s and its token is in %s", url, path);
    }
}

void gate_stop(struct gate *g)
{
    http_listener_stop(g->listener);
    tls_server_close(g->tls);
    g->tls = NULL;
}

void gate_deinit(struct gate *g)
{
    http_listener_destroy(g->listener);
    memory_free(g->token);
}
