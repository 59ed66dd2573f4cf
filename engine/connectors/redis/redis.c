/*
 * Debian's hiredis has no TLS. With our own TLS, hiredis only connects, formats commands and parses
 * replies.
 */
#include "connectors/redis/redis.h"

#include <hiredis/hiredis.h>
#include <poll.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/machine/library.h"
#include "base/secret.h"
#include "base/text.h"
#include "connectors/redis/redis_url.h"
#include "pipeline/client/tls/tls_socket.h"

/* clang-format off */
#define HIREDIS_FUNCTIONS(X, p)                                                                    \
    X(p, AppendCommandArgv) X(p, BufferRead) X(p, BufferWrite) X(p, ConnectNonBlock)               \
    X(p, ConnectUnixNonBlock) X(p, Free) X(p, GetReplyFromReader) X(free, ReplyObject)        \
    X(p, FormatCommandArgv) X(p, FreeCommand) X(p, ReaderFeed)
/* clang-format on */

static struct {
    HIREDIS_FUNCTIONS(LIBRARY_POINTER, redis)
} hiredis;
static const char *const names[] = {HIREDIS_FUNCTIONS(LIBRARY_NAME, redis) NULL};
static struct library library = {.file = "libhiredis.so." TEXT_OF(HIREDIS_SONAME),
                                 .package = "libhiredis" TEXT_OF(HIREDIS_SONAME),
                                 .names = names,
                                 .functions = &hiredis};

#define PIPELINE_BYTES (256 * KIB) /* sent before the replies are read */

struct redis {
    redisContext *context;
    char *address; /* for messages */
    struct timeout timeout;
    struct tls_socket tls; /* in use if it has a session */
    struct buffer unsent;  /* with TLS; otherwise hiredis holds the unsent bytes */
    size_t unsent_bytes;
    uint32_t awaited; /* replies */
    redisReply *last;
    redis_error_fn on_error;
    void *error_context;
    uint64_t replies; /* since redis_catch_errors */
    redis_reply_fn on_reply;
    void *reply_context;
};

static int fail(const struct redis *r, int code, const char *cause, struct error *e)
{
    OWNED char *hidden = secret_hide(cause);
    return error_set(e, code, "%s: %s", r->address, hidden);
}

/* --- replies --- */

static int code_of(const char *error)
{
    static const char *const passing[] = {"BUSY",       "LOADING", "MASTERDOWN", "MISCONF",
                                          "NOREPLICAS", "OOM",     "READONLY",   "ERR max number"};
    for (size_t i = 0; i < sizeof passing / sizeof *passing; i++) {
        if (text_starts_with(error, passing[i])) {
            return MILL_EDOWN;
        }
    }
    return MILL_EIO;
}

static bool hand_over(const struct redis *r, const redisReply *reply)
{
    bool is_page = reply->elements == 2 && reply->element[1]->type == REDIS_REPLY_ARRAY;
    const redisReply *text = is_page ? reply->element[0] : reply;
    const redisReply *list = is_page ? reply->element[1] : reply;
    OWNED struct slice *items =
        list->elements == 0 ? NULL : memory_zero(list->elements, sizeof *items);
    for (size_t i = 0; i < list->elements; i++) {
        items[i] = (struct slice){list->element[i]->str, list->element[i]->len};
    }
    struct redis_reply taken = {
        reply->type == REDIS_REPLY_ERROR, {text->str, text->len}, items, list->elements};
    return r->on_reply(r->reply_context, &taken);
}

void redis_take_replies(struct redis *r, redis_reply_fn fn, void *context)
{
    r->on_reply = fn;
    r->reply_context = context;
}

static int take_reply(struct redis *r, redisReply *reply, struct error *e)
{
    hiredis.ReplyObject(r->last); /* freeReplyObject */
    r->last = reply;
    r->awaited--;
    if (r->on_reply != NULL && hand_over(r, reply)) {
        return 0;
    }
    for (size_t i = 0; i < reply->elements; i++) {
        if (reply->element[i]->type == REDIS_REPLY_ERROR) {
            return fail(r, MILL_EREJECTED, reply->element[i]->str, e);
        }
    }
    uint64_t number = r->replies++;
    int rc = reply->type == REDIS_REPLY_ERROR ? fail(r, code_of(reply->str), reply->str, e) : 0;
    return rc != 0 && r->on_error != NULL ? r->on_error(r->error_context, number, e) : rc;
}

void redis_catch_errors(struct redis *r, redis_error_fn fn, void *context)
{
    r->on_error = fn;
    r->error_context = context;
    r->replies = 0;
}

bool redis_is_full(const struct error *e)
{
    return strstr(e->message, ": OOM ") != NULL; /* also after the text of EXECABORT */
}

static int check_outcome(const struct redis *r, int outcome, struct error *e)
{
    return outcome == REDIS_OK ? 0 : fail(r, MILL_EDOWN, r->context->errstr, e);
}

static int check_tls(const struct redis *r, int rc, struct error *e)
{
    return rc == 0 || rc == MILL_ESTOPPED ? rc : error_prefix(e, "%s: ", r->address);
}

static int receive_encrypted(struct redis *r, struct error *e)
{
    OWNED_BUFFER plain = {.max = TLS_SOCKET_READ_BYTES};
    int rc = check_tls(r, tls_socket_read(&r->tls, &plain, e), e);
    if (rc == 0 && hiredis.ReaderFeed(r->context->reader, plain.data, plain.size) != REDIS_OK) {
        return fail(r, MILL_EDOWN, r->context->reader->errstr, e);
    }
    return rc;
}

static int receive_plain(struct redis *r, struct error *e)
{
    int rc = timeout_wait(&r->timeout, r->context->fd, POLLIN, e);
    if (rc != 0 || hiredis.BufferRead(r->context) == REDIS_OK) {
        return rc;
    }
    bool is_first = r->last == NULL && r->context->connection_type == REDIS_CONN_TCP;
    OWNED char *cause = text_format("%s%s", r->context->errstr,
                                    is_first ? "; if the port has TLS, write rediss://" : "");
    return fail(r, MILL_EDOWN, cause, e);
}

static int read_reply(struct redis *r, struct error *e)
{
    for (;;) {
        void *reply = NULL;
        int rc = check_outcome(r, hiredis.GetReplyFromReader(r->context, &reply), e);
        if (reply != NULL) {
            return take_reply(r, reply, e);
        }
        rc = rc == 0 ? (r->tls.session != NULL ? receive_encrypted : receive_plain)(r, e) : rc;
        if (rc != 0) {
            return rc;
        }
    }
}

static int send_encrypted(struct redis *r, struct error *e)
{
    int rc = check_tls(r, tls_socket_write(&r->tls, buffer_slice(&r->unsent), e), e);
    buffer_trim(&r->unsent, 4 * PIPELINE_BYTES);
    return rc;
}

static int send_plain(struct redis *r, struct error *e)
{
    int rc = 0;
    for (int is_sent = 0; rc == 0 && !is_sent;) {
        rc = timeout_wait(&r->timeout, r->context->fd, POLLOUT, e);
        rc = rc == 0 ? check_outcome(r, hiredis.BufferWrite(r->context, &is_sent), e) : rc;
    }
    return rc;
}

/* Redis buffers its replies, so we can write everything before we read. */
int redis_flush(struct redis *r, struct error *e)
{
    int rc = r->tls.session != NULL ? send_encrypted(r, e) : send_plain(r, e);
    r->unsent_bytes = 0;
    while (rc == 0 && r->awaited > 0) {
        rc = read_reply(r, e);
    }
    return rc;
}

/* --- commands --- */

static int append(struct redis *r, int count, const char **texts, const size_t *sizes,
                  struct error *e)
{
    if (r->tls.session == NULL) {
        return check_outcome(r, hiredis.AppendCommandArgv(r->context, count, texts, sizes), e);
    }
    char *command = NULL;
    long long size = hiredis.FormatCommandArgv(&command, count, texts, sizes);
    int rc = size < 0 ? MILL_ELIMIT : buffer_append(&r->unsent, command, (size_t)size);
    hiredis.FreeCommand(command);
    return rc == 0 ? 0 : fail(r, MILL_EDOWN, "a command does not fit into memory", e);
}

int redis_send(struct redis *r, const struct slice *words, uint32_t count, struct error *e)
{
    const char *texts[REDIS_WORDS_MAX] = {0};
    size_t sizes[REDIS_WORDS_MAX] = {0};
    check(count <= REDIS_WORDS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        texts[i] = words[i].size == 0 ? "" : words[i].data;
        sizes[i] = words[i].size;
        r->unsent_bytes += words[i].size;
    }
    r->awaited++;
    int rc = append(r, (int)count, texts, sizes, e);
    return rc == 0 && r->unsent_bytes >= PIPELINE_BYTES ? redis_flush(r, e) : rc;
}

int redis_ask(struct redis *r, const char *const *words, const char **reply, struct error *e)
{
    struct slice slices[REDIS_WORDS_MAX] = {0};
    uint32_t count = 0;
    for (; words[count] != NULL; count++) {
        check(count < REDIS_WORDS_MAX);
        slices[count] = slice_of(words[count]);
    }
    int rc = redis_send(r, slices, count, e);
    rc = rc == 0 ? redis_flush(r, e) : rc;
    if (rc == 0 && reply != NULL) {
        size_t size = r->last->elements;
        const char *text = size > 0 ? r->last->element[size - 1]->str : r->last->str;
        *reply = text != NULL || r->last->type == REDIS_REPLY_NIL ? text : "";
    }
    return rc;
}

/* --- connecting --- */

static int connect_to(struct redis *r, const struct redis_url *url, struct error *e)
{
    if (url->path != NULL) {
        r->address = memory_text(url->path);
        r->context = hiredis.ConnectUnixNonBlock(url->path);
    } else {
        r->address = text_format("%s:%d", url->host, url->port);
        r->context = hiredis.ConnectNonBlock(url->host, url->port);
    }
    check(r->context != NULL);
    return check_outcome(r, r->context->err, e);
}

static int begin_tls(struct redis *r, const struct tls_files *files, const char *host,
                     struct error *e)
{
    r->tls = (struct tls_socket){.fd = r->context->fd, .timeout = &r->timeout};
    r->unsent.max = INT32_MAX;
    return check_tls(r, tls_socket_open(&r->tls, files, host, e), e);
}

static int log_in(struct redis *r, const struct redis_url *url, struct error *e)
{
    const char *with_user[] = {"AUTH", url->user, url->password == NULL ? "" : url->password, NULL};
    const char *without[] = {"AUTH", url->password, NULL};
    int rc = 0;
    if (url->user != NULL || url->password != NULL) {
        rc = redis_ask(r, url->user == NULL ? without : with_user, NULL, e);
    }
    const char *override[] = {"SELECT", url->database, NULL};
    return rc == 0 && url->database != NULL ? redis_ask(r, override, NULL, e) : rc;
}

int redis_open(struct redis **result, const struct settings *settings,
               const atomic_bool *is_stopped, struct error *e)
{
    struct redis *r = *result = memory_zero(1, sizeof *r);
    r->timeout = (struct timeout){(int64_t)settings_count(settings, "timeout"), is_stopped};
    OWNED char *text = NULL;
    OWNED char *password = NULL;
    int rc = library_load(&library, e);
    rc = rc == 0 ? secret_resolve(settings_text(settings, "url"), &text, e) : rc;
    rc = rc == 0 ? secret_resolve(settings_text(settings, "password"), &password, e) : rc;
    if (rc != 0) {
        return rc;
    }
    struct redis_url url;
    if (!redis_url_read(text, &url)) {
        return error_set(e, MILL_EINVAL,
                         "the url is not like redis://USER@HOST:PORT/DATABASE or unix://PATH");
    }
    url.password = password == NULL ? url.password : password;
    struct tls_files files = tls_files_of(settings);
    if (!url.has_tls && (files.ca != NULL || files.certificate != NULL)) {
        return error_set(e, MILL_EINVAL,
                         "ca_file and certificate_file need a url that begins with rediss://");
    }
    rc = connect_to(r, &url, e);
    rc = rc == 0 && url.has_tls ? begin_tls(r, &files, url.host, e) : rc;
    return rc == 0 ? log_in(r, &url, e) : rc;
}

void redis_close(struct redis *r)
{
    if (r != NULL && r->context != NULL) {
        hiredis.ReplyObject(r->last);
        tls_socket_close(&r->tls);
        buffer_deinit(&r->unsent);
        hiredis.Free(r->context);
        memory_free(r->address);
    }
    memory_free(r);
}
