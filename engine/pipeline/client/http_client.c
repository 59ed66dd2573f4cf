/* The client of http.h: one request at a time, over a kept connection. */
#include <ctype.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/memory.h"
#include "pipeline/client/http_transfer.h"

struct http_client {
    struct http_server server;
    CURL *easy;
    CURLM *multi;   /**< keeps the connection, and lets us wait in steps */
    char *location; /**< of the last response */
    struct oauth_login login;
};

int http_open(struct http_client **client, const struct http_server *server, struct error *e)
{
    *client = NULL;
    int rc = http_transfer_load(e);
    if (rc != 0) {
        return rc;
    }
    struct http_client *c = memory_alloc(sizeof *c);
    *c = (struct http_client){
        .server = *server, .easy = http_curl.easy_init(), .multi = http_curl.multi_init()};
    if (c->easy == NULL || c->multi == NULL) {
        http_close(c);
        return error_set(e, MILL_EFAILED, "libcurl cannot make a client");
    }
    *client = c;
    return 0;
}

void http_close(struct http_client *c)
{
    if (c != NULL) {
        http_curl.easy_cleanup(c->easy);
        http_curl.multi_cleanup(c->multi);
        memory_free(c->location);
        oauth_login_drop(&c->login);
        memory_free(c);
    }
}

static void tell_head(struct http_transfer *t)
{
    long status = 0;
    if (t->request->on_head == NULL || t->has_told_head) {
        return;
    }
    http_curl.easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &status);
    t->has_told_head = status / 100 == 2;
    if (t->has_told_head) {
        t->request->on_head(t->request->context);
    }
}

static int64_t measure_idle_ms(struct http_transfer *t)
{
    curl_off_t sent_bytes = 0;
    http_curl.easy_getinfo(t->easy, CURLINFO_SIZE_UPLOAD_T, &sent_bytes);
    if (sent_bytes != t->sent_bytes) {
        t->sent_bytes = sent_bytes;
        t->heard_us = clock_elapsed_us();
    }
    return (clock_elapsed_us() - t->heard_us) / 1000;
}

static CURLcode run(struct http_transfer *t, CURLM *multi)
{
    const struct http_request *request = t->request;
    int count = 0;
    while (http_curl.multi_perform(multi, &count) == CURLM_OK && count > 0) {
        if (request->stop != NULL && atomic_load(request->stop)) {
            t->is_stopped = true;
            return CURLE_ABORTED_BY_CALLBACK;
        }
        if (request->idle_ms > 0 && measure_idle_ms(t) > request->idle_ms) {
            return CURLE_OPERATION_TIMEDOUT;
        }
        tell_head(t);
        http_curl.multi_poll(multi, NULL, 0, HTTP_STOP_CHECK_MS, NULL);
    }
    const CURLMsg *done = http_curl.multi_info_read(multi, &count);
    return done != NULL ? done->data.result : CURLE_FAILED_INIT;
}

int http_send(struct http_client *c, const struct http_request *request,
              struct http_response *response, struct error *e)
{
    for (bool is_repeated = false;; is_repeated = true) {
        struct http_transfer t = {
            .easy = c->easy, .request = request, .response = response, .is_repeated = is_repeated};
        bool needs_token = false;
        int rc = http_transfer_prepare(&t, &c->server, &c->login, e);
        if (rc == 0) {
            t.heard_us = clock_elapsed_us();
            http_curl.multi_add_handle(c->multi, c->easy);
            CURLcode code = run(&t, c->multi);
            needs_token = http_transfer_needs_token(&t, &c->login);
            rc = needs_token ? 0 : http_transfer_judge(&t, code, e);
            http_transfer_keep_location(&t, &c->location);
            http_curl.multi_remove_handle(c->multi, c->easy);
        }
        http_curl.easy_reset(c->easy);
        http_curl.slist_free_all(t.headers);
        if (!needs_token) {
            return rc;
        }
    }
}

const char *http_token(const struct http_client *c)
{
    return oauth_login_token(&c->login);
}

int http_renew_token(struct http_client *c, const atomic_bool *stop, struct error *e)
{
    return oauth_login_renew(&c->login, &c->server.oauth, stop, e);
}

char *http_escape(const char *text)
{
    char *escaped = memory_zero(strlen(text) + 1, 3);
    for (char *to = escaped; *text != '\0'; text++) {
        unsigned char c = (unsigned char)*text;
        bool is_plain = isascii(c) && (isalnum(c) || strchr("-._~", c) != NULL);
        to += snprintf(to, sizeof "%FF", is_plain ? "%c" : "%%%02X", c);
    }
    return escaped;
}
