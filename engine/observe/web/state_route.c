#include "observe/web/state_route.h"

#include "observe/inspect/whole_job.h"
#include "observe/web/answer.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/key.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/pack.h"
#include "pipeline/data/url_text.h"
#include "pipeline/stage/state_form.h"

#define PATH_HEAD     "/state/"
#define LIMIT_DEFAULT 100

struct lookup {
    struct state_route *route;
    struct http_call *call;

    struct buffer name;    /* of the operator */
    struct buffer keys[2]; /* of one state: the key as JSON, and as a string */
    struct buffer from;    /* of a range */
    struct buffer to;
    uint32_t limit;
    struct error error;
};

/* --- the request --- */

/* Make the first key after all strings that begin with a prefix. */
static bool read_prefix_end(const char *text, struct buffer *key)
{
    if (!url_string_key(text, key)) {
        return false;
    }
    uint8_t *bytes = (uint8_t *)key->data;
    while (bytes[key->size - 1] == UINT8_MAX) {
        key->size--;
    }
    bytes[key->size - 1]++;
    return true;
}

static const struct bound {
    const char *argument;
    bool (*read)(const char *text, struct buffer *key);
    bool is_upper;
} bounds[] = {
    {"from", url_key, false}, {"next", url_hex, false},          {"prefix", url_string_key, false},
    {"to", url_key, true},    {"prefix", read_prefix_end, true},
};

static int narrow(struct lookup *l, const struct bound *bound, const char *text)
{
    OWNED_BUFFER key = {.max = LIMIT_KEY_BYTES_MAX};
    struct buffer *old = bound->is_upper ? &l->to : &l->from;
    if (!bound->read(text, &key)) {
        return error_set(&l->error, MILL_EINVAL, "the value of %s is malformed", bound->argument);
    }
    if (old->size == 0 ||
        (key_compare(key.data, key.size, old->data, old->size) < 0) == bound->is_upper) {
        buffer_clear(old);
        (void)!buffer_append(old, key.data, key.size);
    }
    return 0;
}

static int read_range(struct lookup *l, const struct http_call *call)
{
    const char *limit = http_argument(call, "limit");
    if (limit != NULL && !url_count(limit, LIMIT_STATE_RANGE_KEYS, &l->limit)) {
        return error_set(&l->error, MILL_EINVAL, "limit must be a number from 1 to %d",
                         LIMIT_STATE_RANGE_KEYS);
    }
    int rc = 0;
    for (size_t i = 0; i < sizeof bounds / sizeof *bounds && rc == 0; i++) {
        const char *text = http_argument(call, bounds[i].argument);
        rc = text == NULL || *text == '\0' ? 0 : narrow(l, &bounds[i], text);
    }
    return rc;
}

static int read_request(struct lookup *l, const struct http_call *call)
{
    const char *path = http_path(call) + strlen(PATH_HEAD);
    size_t name_size = strcspn(path, "/");
    const char *key = path + name_size + (path[name_size] == '/');
    if (!url_text((struct slice){path, name_size}, &l->name) ||
        (*key != '\0' && !(url_key(key, &l->keys[0]) && url_string_key(key, &l->keys[1])))) {
        return error_set(&l->error, MILL_EINVAL, "the path is malformed; write a %% as %%25");
    }
    return *key == '\0' ? read_range(l, call) : 0;
}

static void pack_request(const struct lookup *l, struct buffer *into)
{
    pack_map(into, 6);
    pack_slice(into, "operator", buffer_slice(&l->name));
    pack_slice(into, "key", buffer_slice(&l->keys[0]));
    pack_slice(into, "other_key", buffer_slice(&l->keys[1]));
    pack_slice(into, "from", buffer_slice(&l->from));
    pack_slice(into, "to", buffer_slice(&l->to));
    pack_number(into, "limit", l->limit);
}

/* --- the answer --- */

/* In a cluster, two instances may have found one form of the key each. */
static void answer_one(const struct lookup *l, struct slice states)
{
    OWNED_BUFFER json = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    struct slice found = {0};
    uint32_t count = 0;
    for (size_t at = msgpack_array_header(states.data, states.size, &count); count > 0; count--) {
        struct slice one = msgpack_next(states, &at);
        if (found.size == 0 || slice_equal(survey_text(one, "key"), buffer_slice(&l->keys[0]))) {
            found = survey_text(one, "json");
        }
    }
    if (found.size == 0) {
        answer_error(l->call, 404, "this key has no state");
    } else {
        (void)!buffer_append(&json, found.data, found.size);
        answer_json(l->call, 200, &json);
    }
}

static void write_next(struct buffer *json, struct slice key)
{
    (void)!buffer_append_text(json, ",\"next\":\"");
    for (size_t i = 0; i < key.size; i++) {
        (void)!buffer_printf(json, "%02x", (uint8_t)key.data[i]);
    }
    (void)!buffer_append_text(json, "\"");
}

static void answer_range(const struct lookup *l, struct slice page, const char *warning)
{
    OWNED_BUFFER json = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    struct slice states = cell_find(page, "states");
    struct slice next = survey_text(cell_find(page, "next"), "key");
    uint32_t count = 0;
    json_add_text(&json, "{\"states\":[");
    for (size_t at = msgpack_array_header(states.data, states.size, &count); count > 0; count--) {
        struct slice one = survey_text(msgpack_next(states, &at), "json");
        (void)!buffer_append(&json, one.data, one.size);
        json_add_text(&json, count > 1 ? "," : "");
    }
    json_add_text(&json, "]");
    if (next.size > 0) {
        write_next(&json, next);
    }
    if (warning != NULL) {
        json_add_text(&json, ",\"warning\":");
        mill_json_string(&json, warning, strlen(warning));
    }
    json_add_text(&json, "}");
    answer_json(l->call, 200, &json);
}

static void answer(const struct lookup *l, const struct buffer *page, const char *warning,
                   const struct error *e)
{
    if (e != NULL) {
        answer_failure(l->call, e);
    } else if (page->failed) {
        answer_msgpack(l->call, page); /* reports that the page is too large */
    } else if (l->keys[0].size > 0) {
        answer_one(l, cell_find(buffer_slice(page), "states"));
    } else {
        answer_range(l, buffer_slice(page), warning);
    }
}

static void finish(void *context, const struct buffer *page, const char *warning,
                   const struct error *e)
{
    struct lookup *l = context;
    if (!l->route->is_stopped) {
        answer(l, page, warning, e);
    }
    buffer_deinit(&l->name);
    buffer_deinit(&l->keys[0]);
    buffer_deinit(&l->keys[1]);
    buffer_deinit(&l->from);
    buffer_deinit(&l->to);
    memory_free(l);
}

static void list_operators(const struct job *job, struct http_call *call)
{
    OWNED_BUFFER json = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    const char *separator = "";
    (void)!buffer_append_text(&json, "{\"operators\":[");
    for (uint32_t i = 0; i < job->identities.count; i++) {
        const struct identity *member = &job->identities.items[i];
        if (state_form_is_listed(member)) {
            (void)!buffer_append_text(&json, separator);
            mill_json_string(&json, member->identity, strlen(member->identity));
            separator = ",";
        }
    }
    (void)!buffer_append_text(&json, "]}");
    answer_json(call, 200, &json);
}

void state_route_serve(struct state_route *s, struct http_call *call)
{
    if (strlen(http_path(call)) <= strlen(PATH_HEAD)) {
        list_operators(&s->runner->now->job, call);
        return;
    }
    OWNED_BUFFER request = {.max = (size_t)LIMIT_KEY_BYTES_MAX * 6};
    struct lookup *l = memory_alloc(sizeof *l);
    *l = (struct lookup){s, call, .name.max = LIMIT_KEY_BYTES_MAX, .limit = LIMIT_DEFAULT};
    l->keys[0].max = l->keys[1].max = l->from.max = l->to.max = LIMIT_KEY_BYTES_MAX;
    if (read_request(l, call) != 0) {
        finish(l, NULL, NULL, &l->error);
        return;
    }
    pack_request(l, &request);
    whole_job_page(s->runner, buffer_slice(&request), finish, l);
}
