#include "connectors/sockets/webhook_request.h"

#include <strings.h>

#include "base/ffi.h"
#include "base/text_ffi.h"
#include "connectors/sockets/form.h"

/* A shorter credential may be part of any text by chance. */
#define TELLING_BYTES 8

struct collector {
    const struct webhook_credentials *credentials;
    struct form form;
};

static bool contains(struct slice text, const char *wanted)
{
    return text.size > 0 && memmem(text.data, text.size, wanted, strlen(wanted)) != NULL;
}

static bool shows(struct slice value, const char *credential)
{
    if (credential == NULL || value.size == 0) {
        return false;
    }
    return strlen(credential) >= TELLING_BYTES ? contains(value, credential)
                                               : slice_is(value, credential);
}

/* Proxies repeat the URL or the token in headers of their own, such as X-Original-URI. */
static bool has_credential(const struct webhook_credentials *c, const char *value)
{
    OWNED_BUFFER decoded = {.max = strlen(value) + 1};
    mill_url_decode(value, strlen(value), false, &decoded);
    const struct slice spellings[] = {slice_of(value), buffer_slice(&decoded)};
    bool has = false;
    for (size_t i = 0; i < sizeof spellings / sizeof *spellings; i++) {
        has = has || shows(spellings[i], c->token) || shows(spellings[i], c->secret) ||
              contains(spellings[i], "?token=") || contains(spellings[i], "&token=");
    }
    return has;
}

static bool is_credential_header(const struct webhook_credentials *c, const char *name)
{
    return strcasestr(name, "authorization") != NULL || strcasecmp(name, "cookie") == 0 ||
           (c->signature_header != NULL && strcasecmp(name, c->signature_header) == 0);
}

static void add_header(void *context, const char *name, const char *value)
{
    struct collector *c = context;
    if (is_credential_header(c->credentials, name) || has_credential(c->credentials, value)) {
        return;
    }
    OWNED char *lower = memory_text(name);
    for (char *at = lower; *at != '\0'; at++) {
        *at = (char)(*at >= 'A' && *at <= 'Z' ? *at - 'A' + 'a' : *at);
    }
    form_add(&c->form, slice_of(lower), slice_of(value));
}

static void add_argument(void *context, const char *name, const char *value)
{
    struct collector *c = context;
    bool is_empty = *name == '\0' && *value == '\0';
    const char *password = c->credentials->password_argument;
    bool is_password = password != NULL && strcmp(name, password) == 0;
    if (!is_empty && !is_password && strcasecmp(name, "token") != 0 &&
        !has_credential(c->credentials, name) && !has_credential(c->credentials, value)) {
        form_add_encoded(&c->form, slice_of(name), slice_of(value));
    }
}

/* @param joins  true: join a name's values, as HTTP allows; false: only the first value counts */
static void pack_fields(struct form *f, bool joins, struct buffer *into)
{
    OWNED_BUFFER value = {.max = into->max};
    uint32_t count = 0;
    form_link(f);
    for (uint32_t i = 0; i < f->count; i++) {
        count += !f->fields[i].is_later;
    }
    mill_pack_map(into, count);
    for (const struct form_field *first = f->fields; count > 0; first++) {
        if (first->is_later) {
            continue;
        }
        count--;
        buffer_clear(&value);
        (void)!buffer_append(&value, first->value.data, first->value.size);
        for (uint32_t i = first->next; joins && i != 0; i = f->fields[i].next) {
            (void)!buffer_append_text(&value, ", ");
            (void)!buffer_append(&value, f->fields[i].value.data, f->fields[i].value.size);
        }
        mill_pack_string(into, first->name.data, first->name.size);
        mill_pack_string(into, value.size > 0 ? value.data : "", value.size);
        into->failed |= value.failed;
    }
}

void webhook_request_pack(const struct http_call *call, const struct webhook_credentials *c,
                          struct buffer *into)
{
    struct collector headers = {.credentials = c};
    struct collector query = {.credentials = c};
    http_each_header(call, add_header, &headers);
    http_each_argument(call, add_argument, &query);
    const char *subject = http_subject(call);
    mill_pack_map(into, 2u + (subject != NULL));
    if (subject != NULL) {
        mill_pack_string(into, "subject", strlen("subject"));
        mill_pack_string(into, subject, strlen(subject));
    }
    mill_pack_string(into, "headers", strlen("headers"));
    pack_fields(&headers.form, true, into);
    mill_pack_string(into, "query", strlen("query"));
    pack_fields(&query.form, false, into);
    form_deinit(&headers.form);
    form_deinit(&query.form);
}
