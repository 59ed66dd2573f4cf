#include "formats/avro/registry.h"

#include "base/limits.h"
#include "base/text.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_read.h"

#define TIMEOUT_MS       30000
#define CHECK_MS         10000 /* a reload waits for registry_check */
#define FORBIDDEN        403
#define NOT_FOUND        404
#define SCHEMA_NOT_FOUND "40403" /* a status of 404 alone may mean that the URL is wrong */

int registry_open(struct registry *r, const struct settings *s, const atomic_bool *stop,
                  struct error *e)
{
    *r = (struct registry){
        .url = settings_text(s, "registry.url"),
        .headers = {"Content-Type: application/vnd.schemaregistry.v1+json",
                    settings_text(s, "registry.authorization")},
        .stop = stop,
    };
    const struct http_server server = {
        .url = r->url,
        .headers = r->headers,
        .user = settings_text(s, "registry.user"),
        .password = settings_text(s, "registry.password"),
        .ca_file = settings_text(s, "registry.ca_file"),
        .ca_option = "the registry's ca_file",
        .certificate_file = settings_text(s, "registry.certificate_file"),
        .key_file = settings_text(s, "registry.key_file"),
    };
    return http_open(&r->http, &server, e);
}

void registry_close(struct registry *r)
{
    http_close(r->http);
}

static int ask(struct registry *r, const char *path, struct slice body,
               struct http_response *response, struct error *e)
{
    const struct http_request request = {
        .path = path, .body = body, .timeout_ms = TIMEOUT_MS, .stop = r->stop};
    return http_send(r->http, &request, response, e);
}

/* @owns the caller. @return NULL if the member is not a string */
static char *text_member(struct slice object, const char *name)
{
    OWNED_BUFFER scratch = {.max = LIMIT_RESPONSE_BYTES};
    struct mill_cell cell = json_member(object, name, &scratch);
    return cell.kind == MILL_STRING ? memory_copy(cell.ptr, cell.len) : NULL;
}

/* @return -1 if the member is not an id or a version */
static int32_t number_member(struct slice object, const char *name)
{
    struct mill_cell cell = json_plain_cell(json_member_text(object, name));
    return cell.kind == MILL_NUMBER && cell.num >= 0 && cell.num <= INT32_MAX ? (int32_t)cell.num
                                                                              : -1;
}

static int refuse_answer(struct error *e)
{
    return error_set(e, MILL_EFAILED, "the answer is not from a schema registry; check the URL");
}

static bool lacks_schema(const struct buffer *answer)
{
    return slice_is(json_member_text(buffer_slice(answer), "error_code"), SCHEMA_NOT_FOUND);
}

/* Ask for id 0, which no schema has. A user with few rights may get 403, but has logged in. */
int registry_check(struct registry *r, struct error *e)
{
    OWNED_BUFFER answer = {.max = LIMIT_RESPONSE_BYTES};
    const struct http_request request = {
        .path = "/schemas/ids/0", .timeout_ms = CHECK_MS, .stop = r->stop};
    struct http_response response = {.body = &answer};
    struct error why;
    int rc = http_send(r->http, &request, &response, &why);
    if (rc == 0 || response.status == FORBIDDEN || lacks_schema(&answer)) {
        return 0;
    }
    return error_set(e, rc, "cannot ask for schemas in the registry %s: %s", r->url, why.message);
}

/* --- from an id to a schema --- */

struct fetching {
    struct registry *registry;
    struct avro_schema *schema;
    struct texts paths; /**< that were asked for: schemas may share a reference */
    long status;        /**< of the last answer */
};

static int fetch(struct fetching *f, const char *path, struct error *e);

/* A subject of a context is ":.CONTEXT:NAME". @return the bytes before the name */
static int context_size(const char *subject)
{
    bool has_one = subject != NULL && text_starts_with(subject, ":.");
    const char *end = has_one ? strchr(subject + 1, ':') : NULL;
    return end == NULL ? 0 : (int)(end + 1 - subject);
}

/* @param parent  the subject of the schema that refers, whose context is the default; or NULL */
static int fetch_reference(struct fetching *f, struct slice reference, const char *parent,
                           struct error *e)
{
    OWNED char *name = text_member(reference, "subject");
    if (name == NULL) {
        return refuse_answer(e);
    }
    int inherited = context_size(name) > 0 ? 0 : context_size(parent);
    OWNED char *subject = text_format("%.*s%s", inherited, inherited > 0 ? parent : "", name);
    OWNED char *escaped = http_escape(subject);
    OWNED char *path = text_format("/subjects/%s/versions/%d?deleted=true", escaped,
                                   number_member(reference, "version"));
    for (uint32_t i = 0; i < f->paths.count; i++) {
        if (strcmp(f->paths.items[i], path) == 0) {
            return 0;
        }
    }
    if (f->paths.count == LIMIT_SCHEMA_REFERENCES) {
        return error_set(e, MILL_ENOENT, "it refers to more than %d others",
                         LIMIT_SCHEMA_REFERENCES);
    }
    texts_add(&f->paths, memory_text(path));
    return fetch(f, path, e);
}

static int fetch_references(struct fetching *f, struct slice answer, struct error *e)
{
    OWNED char *subject = text_member(answer, "subject");
    struct slice list = json_member_text(answer, "references");
    struct mill_cursor c;
    int rc = 0;
    bool is_list = mill_json_begin(&c, list.data, list.size);
    for (struct json_item item; rc == 0 && is_list && json_next_item(&c, &item);) {
        rc = fetch_reference(f, item.value, subject, e);
    }
    return rc;
}

static int add_answer(struct fetching *f, struct slice answer, struct error *e)
{
    OWNED char *text = text_member(answer, "schema");
    OWNED char *type = text_member(answer, "schemaType");
    if (text == NULL) {
        return refuse_answer(e);
    }
    if (type != NULL && strcmp(type, "AVRO") != 0) {
        return error_set(e, MILL_ENOENT, "its type is %s, %s", type,
                         strcmp(type, "JSON") == 0 ? "so write \"json\" instead of \"avro\""
                                                   : "which is not supported");
    }
    int rc = fetch_references(f, answer, e);
    struct error why;
    if (rc == 0 && avro_schema_add(f->schema, slice_of(text), &why) != 0) {
        return error_set(e, MILL_ENOENT, "%s", why.message);
    }
    return rc;
}

static int fetch(struct fetching *f, const char *path, struct error *e)
{
    OWNED_BUFFER answer = {.max = LIMIT_RESPONSE_BYTES};
    struct http_response response = {.body = &answer};
    int rc = ask(f->registry, path, (struct slice){NULL, 0}, &response, e);
    f->status = response.status;
    f->registry->lacked_schema = lacks_schema(&answer);
    if (f->registry->lacked_schema) {
        return error_set(e, MILL_ENOENT, "there is no such schema");
    }
    return rc != 0 ? rc : add_answer(f, buffer_slice(&answer), e);
}

/* The schema may belong to another subject, or the user may have no rights on this subject. */
static int fetch_id(struct fetching *f, uint32_t id, const char *subject, struct error *e)
{
    OWNED char *escaped = http_escape(subject);
    OWNED char *plain = text_format("/schemas/ids/%u", id);
    OWNED char *with_subject = text_format("%s?subject=%s", plain, escaped);
    int rc = fetch(f, with_subject, e);
    if (f->paths.count == 0 && (f->status == NOT_FOUND || f->status == FORBIDDEN)) {
        error_clear(e);
        rc = fetch(f, plain, e);
    }
    return rc;
}

int registry_fetch(struct registry *r, uint32_t id, const char *subject, struct avro_schema *schema,
                   struct error *e)
{
    struct fetching f = {.registry = r, .schema = schema};
    r->lacked_schema = false;
    /* A registry takes an id beyond Java's int for a wrong URL. */
    int rc = id <= INT32_MAX ? fetch_id(&f, id, subject, e)
                             : error_set(e, MILL_ENOENT, "there is no such schema");
    texts_clear(&f.paths);
    if (rc != 0) {
        error_prefix(e, "schema %u in the registry %s: ", id, r->url);
    }
    return rc;
}

/* --- from a schema to an id --- */

int registry_find_id(struct registry *r, const struct registry_entry *entry, uint32_t *id,
                     struct error *e)
{
    OWNED_BUFFER body = {.max = UINT32_MAX};
    json_add_text(&body, "{\"schema\":");
    mill_json_string(&body, entry->schema, strlen(entry->schema));
    json_add_text(&body, entry->is_avro ? "}" : ",\"schemaType\":\"JSON\"}");

    OWNED char *subject = http_escape(entry->subject);
    OWNED char *path =
        text_format("/subjects/%s%s", subject, entry->may_register ? "/versions" : "");
    OWNED_BUFFER answer = {.max = LIMIT_RESPONSE_BYTES};
    int rc = ask(r, path, buffer_slice(&body), &(struct http_response){.body = &answer}, e);
    int32_t number = number_member(buffer_slice(&answer), "id");
    rc = rc == 0 && number < 0 ? refuse_answer(e) : rc;
    if (rc != 0) {
        error_prefix(e, "cannot %s the schema of %s in the registry %s: ",
                     entry->may_register ? "register" : "find", entry->subject, r->url);
    }
    *id = (uint32_t)number;
    return rc;
}
