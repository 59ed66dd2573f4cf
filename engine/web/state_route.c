#include "web/state_route.h"

#include "base/check.h"
#include "data/cell.h"
#include "data/json/json.h"
#include "data/key.h"
#include "data/pack.h"
#include "data/url_text.h"
#include "inspect/state.h"
#include "run/background.h"
#include "stage/state_view.h"
#include "state/key_range.h"
#include "web/answer.h"

#define PATH_HEAD     "/state/"
#define LIMIT_DEFAULT 100
#define PAGE_BYTES    MIB /* then a range ends early, and has a `next` */

/* It borrows nothing from the script, which a reload may replace meanwhile. */
struct lookup {
    struct state_route *route;
    struct state_look look;

    struct buffer keys[2]; /* of one state: the key as JSON, and as a string */
    struct buffer from;    /* of a range */
    struct buffer to;
    uint32_t limit;

    struct buffer json;
    struct error error;
};

/* --- on a thread of the pool --- */

/* @return 1; 0 if the key has no state; or an error code */
static int write_shown(struct lookup *l, const struct key_state *k, struct buffer *json)
{
    struct state_shown *shown = &l->look.shown;
    int rc = state_look_show(&l->look, k, &l->error);
    if (rc != 1) {
        return rc;
    }
    json_add_text(json, "{\"key\":");
    (void)!json_add_key(json, k->key.data, k->key.size);
    json_add_text(json, ",\"value\":");
    if (shown->value.size == 0) {
        mill_pack_nil(&shown->value);
    }
    cell_scanned_to_json(buffer_slice(&shown->value), json);
    OWNED_BUFFER more = {.max = shown->more.size + KIB};
    size_t brace = json->size;
    mill_pack_map(&more, shown->more_count);
    (void)!buffer_append(&more, shown->more.data, shown->more.size);
    if (shown->more_count == 0) {
        json_add_text(json, "}");
    } else {
        cell_scanned_to_json(buffer_slice(&more), json);
    }
    if (json->failed) {
        return error_set(&l->error, MILL_EIO, "a state is too large, or changed while it was read");
    }
    json->data[brace] = shown->more_count > 0 ? ',' : '}';
    return 1;
}

static int write_state(struct lookup *l, struct slice key, struct buffer *json)
{
    struct key_state k = key_state_of(key);
    int rc = key_reader_find(&l->look.reader, &k, &l->error);
    return rc == 0 ? write_shown(l, &k, json) : rc;
}

static int write_one(struct lookup *l)
{
    int rc = write_state(l, buffer_slice(&l->keys[0]), &l->json);
    rc = rc == 0 ? write_state(l, buffer_slice(&l->keys[1]), &l->json) : rc;
    return rc == 0 ? error_set(&l->error, MILL_ENOENT, "this key has no state") : rc;
}

static void write_next(struct buffer *json, const struct buffer *key)
{
    (void)!buffer_append_text(json, ",\"next\":\"");
    for (size_t i = 0; i < key->size; i++) {
        (void)!buffer_printf(json, "%02x", (uint8_t)key->data[i]);
    }
    (void)!buffer_append_text(json, "\"");
}

/* The store has most kinds of state by time. Then all keys are read. */
static int find_keys(struct lookup *l, struct key_range *range)
{
    const struct state_subject *s = &l->look.subject;
    if (s->form->has_values) {
        return key_range_find(range, s->store, &l->error);
    }
    struct key_state k;
    int rc = 0;
    while ((rc = key_reader_next(&l->look.reader, &k, &l->error)) == 1) {
        key_range_offer(range, k.key);
    }
    return rc;
}

static int write_range(struct lookup *l)
{
    struct key_range range = {.operator_number = l->look.subject.number,
                              .from = buffer_slice(&l->from),
                              .to = buffer_slice(&l->to),
                              .limit = l->limit + 1};
    int rc = find_keys(l, &range);
    uint32_t at = 0;
    (void)!buffer_append_text(&l->json, "{\"states\":[");
    size_t first = l->json.size;
    while (rc >= 0 && at < range.count && at < l->limit && l->json.size < PAGE_BYTES) {
        size_t before = l->json.size;
        json_add_text(&l->json, before > first ? "," : "");
        rc = write_state(l, buffer_slice(&range.keys[at++]), &l->json);
        l->json.size = rc > 0 ? l->json.size : before;
    }
    (void)!buffer_append_text(&l->json, "]");
    if (at < range.count) {
        write_next(&l->json, &range.keys[at]);
    }
    (void)!buffer_append_text(&l->json, "}");
    key_range_deinit(&range);
    return rc;
}

static void on_work(void *context)
{
    struct lookup *l = context;
    int rc = l->keys[0].size > 0 ? write_one(l) : write_range(l);
    l->error.code = rc < 0 ? rc : 0;
}

/* --- the request --- */

/* The first key after all strings that begin with a prefix. */
static bool read_prefix_end(const char *part, struct buffer *key)
{
    if (!url_string_key(part, key)) {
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
    bool (*read)(const char *part, struct buffer *key);
    bool is_upper;
} bounds[] = {
    {"from", url_key, false}, {"next", url_hex, false},          {"prefix", url_string_key, false},
    {"to", url_key, true},    {"prefix", read_prefix_end, true},
};

static int narrow(struct lookup *l, const struct bound *bound, const char *part)
{
    OWNED_BUFFER key = {.max = LIMIT_KEY_BYTES_MAX};
    struct buffer *old = bound->is_upper ? &l->to : &l->from;
    if (!bound->read(part, &key)) {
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
    l->limit = LIMIT_DEFAULT;
    if (limit != NULL && !url_count(limit, LIMIT_STATE_RANGE_KEYS, &l->limit)) {
        return error_set(&l->error, MILL_EINVAL, "limit is a number from 1 to %d",
                         LIMIT_STATE_RANGE_KEYS);
    }
    int rc = 0;
    for (size_t i = 0; i < sizeof bounds / sizeof *bounds && rc == 0; i++) {
        const char *part = http_argument(call, bounds[i].argument);
        rc = part == NULL || *part == '\0' ? 0 : narrow(l, &bounds[i], part);
    }
    return rc;
}

static int find_operator(struct lookup *l, struct slice name)
{
    const struct job *job = &l->route->runner->now->job;
    /* A job that waits for space must open its store again, which lookups would prevent. */
    bool waits = l->route->runner->now->driver.status == DRIVER_WAITS_FOR_SPACE;
    int rc = state_look_open(&l->look, waits ? NULL : job->data->store, &job->identities, name,
                             &l->error);
    l->error.code = rc == MILL_EINVAL ? MILL_ENOENT : rc;
    return l->error.code;
}

static int read_request(struct lookup *l, const struct http_call *call)
{
    const char *path = http_path(call) + strlen(PATH_HEAD);
    size_t name_size = strcspn(path, "/");
    const char *key = path + name_size + (path[name_size] == '/');
    OWNED_BUFFER name = {.max = LIMIT_KEY_BYTES_MAX};
    if (!url_text((struct slice){path, name_size}, &name) ||
        (*key != '\0' && !(url_key(key, &l->keys[0]) && url_string_key(key, &l->keys[1])))) {
        return error_set(&l->error, MILL_EINVAL, "the path is malformed; write a %% as %%25");
    }
    int rc = find_operator(l, buffer_slice(&name));
    return rc == 0 && *key == '\0' ? read_range(l, call) : rc;
}

/* --- one call after the other --- */

static void finish(struct lookup *l)
{
    struct state_route *s = l->route;
    if (s->count > 0) {
        if (l->error.code != 0) {
            answer_failure(s->calls[0], &l->error);
        } else {
            answer_json(s->calls[0], 200, &l->json);
        }
        memmove(s->calls, s->calls + 1, --s->count * sizeof(struct http_call *));
    }
    state_look_close(&l->look);
    buffer_deinit(&l->keys[0]);
    buffer_deinit(&l->keys[1]);
    buffer_deinit(&l->from);
    buffer_deinit(&l->to);
    buffer_deinit(&l->json);
    memory_free(l);
}

static void on_worked(void *context);

static void begin_next(struct state_route *s)
{
    while (s->count > 0) {
        struct lookup *l = memory_alloc(sizeof *l);
        *l = (struct lookup){.route = s, .json.max = LIMIT_CONTROL_ANSWER_BYTES};
        l->keys[0].max = l->keys[1].max = l->from.max = l->to.max = LIMIT_KEY_BYTES_MAX;
        if (read_request(l, s->calls[0]) != 0) {
            finish(l);
            continue;
        }
        s->runner->data.has_lookup = true;
        background_run(&s->runner->loop.uv, on_work, on_worked, l);
        return;
    }
}

static void on_worked(void *context)
{
    struct lookup *l = context;
    struct state_route *s = l->route;
    s->runner->data.has_lookup = false;
    finish(l);
    begin_next(s);
}

static void list_operators(const struct job *job, struct http_call *call)
{
    OWNED_BUFFER json = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    const char *separator = "";
    (void)!buffer_append_text(&json, "{\"operators\":[");
    for (uint32_t i = 0; i < job->identities.count; i++) {
        const struct identity *member = &job->identities.items[i];
        if (state_view_has(member)) {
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
    check(s->count < LIMIT_DASHBOARD_CLIENTS);
    s->calls[s->count++] = call;
    if (s->count == 1) {
        begin_next(s);
    }
}
