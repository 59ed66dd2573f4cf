/*
 * to_redis: connects, and learns how the server is set up. multi.h sends the rows.
 */
#include <stdlib.h>

#include "base/log.h"
#include "base/text.h"
#include "connectors/redis/multi.h"
#include "connectors/redis/redis_read_back.h"

/* @param reply  out: "" if our user may not ask */
static int inquire(struct redis_output *o, const char *const *words, const char **reply,
                   struct error *e)
{
    int rc = redis_ask(o->client, words, reply, e);
    *reply = rc == 0 && *reply != NULL ? *reply : "";
    if (rc == MILL_EIO) {
        error_clear(e);
        return 0;
    }
    return rc;
}

static int check_persistence(struct redis_output *o, struct error *e)
{
    const char *info = NULL;
    int rc = inquire(o, WORDS("INFO", "persistence"), &info, e);
    if (strstr(info, "aof_enabled:0") != NULL) {
        OWNED char *topic = text_format("persistence of %s", o->database.remote.name);
        log_warn_once(topic, "%s: Redis runs without appendonly, so it loses rows if it crashes",
                      o->database.remote.base.graph->label);
    }
    return rc;
}

/* @return what follows the name in the reply to INFO; "" if it is missing */
static const char *find_field(const char *info, const char *name)
{
    const char *at = strstr(info, name);
    return at == NULL ? "" : at + strlen(name);
}

/* Warns if Redis evicts keys. The mark is used so often that it outlasts the rows, so it does not
 * reveal evicted rows. */
static int check_memory(struct redis_output *o, struct error *e)
{
    const struct graph_output *g = o->database.remote.base.graph;
    const char *info = NULL;
    int rc = inquire(o, WORDS("INFO", "memory"), &info, e);
    const char *policy = find_field(info, "\nmaxmemory_policy:");
    bool evicts =
        text_starts_with(policy, "allkeys") ||
        (text_starts_with(policy, "volatile") && settings_count_or_zero(&g->settings, "ttl") > 0);
    o->memory_max = strtoull(find_field(info, "\nmaxmemory:"), NULL, 10);
    if (evicts && o->memory_max > 0) {
        OWNED char *topic = text_format("eviction of %s", o->database.remote.name);
        log_warn_once(topic,
                      "%s: Redis evicts keys when it is full (%.*s), so it can lose rows without "
                      "an error; set its maxmemory-policy to noeviction",
                      g->label, (int)strcspn(policy, "\r\n"), policy);
    }
    return rc;
}

/* Finds the size limit of an argument. Redis hangs up on a client that exceeds the limit. */
static int learn_word_max(struct redis_output *o, struct error *e)
{
    static const char *const limits[] = {"proto-max-bulk-len", "client-query-buffer-limit"};
    int rc = 0;
    o->word_max = UINT64_MAX;
    for (size_t i = 0; rc == 0 && i < sizeof limits / sizeof *limits; i++) {
        const char *text = NULL;
        rc = inquire(o, WORDS("CONFIG", "GET", limits[i]), &text, e);
        uint64_t bytes = strtoull(text, NULL, 10);
        o->word_max = bytes > 0 && bytes < o->word_max ? bytes : o->word_max;
    }
    return rc;
}

/* A hash or a sorted set is gone when it is empty. Strings would need a scan of all keys. */
static int find_key(struct remote *r, enum remote_content *content, struct error *e)
{
    const struct settings *settings = &r->base.graph->settings;
    const char *kind = settings_text(settings, "type");
    const char *type = "";
    bool is_one_key = kind == NULL || strcmp(kind, "string") != 0;
    int rc = is_one_key ? inquire((struct redis_output *)r,
                                  WORDS("TYPE", settings_text(settings, "key")), &type, e)
                        : 0;
    *content = *type == '\0'               ? CONTENT_UNKNOWN
               : strcmp(type, "none") == 0 ? CONTENT_NONE
                                           : CONTENT_SOME;
    return rc;
}

/* A key with a ttl may be gone by right. */
static int look(struct remote *r, enum remote_content *content, struct error *e)
{
    bool expires = settings_count_or_zero(&r->base.graph->settings, "ttl") > 0;
    return expires ? 0 : find_key(r, content, e);
}

static int note_made(struct remote *r, const struct mark *found, struct error *e)
{
    enum remote_content content = CONTENT_UNKNOWN;
    int rc = r->sync.output != NULL && found->epoch == 0 ? find_key(r, &content, e) : 0;
    return rc == 0 && content != CONTENT_UNKNOWN ? remote_note_made(r, content == CONTENT_NONE, e)
                                                 : rc;
}

static int connect_to(struct remote *r, struct mark *found, struct error *e)
{
    struct redis_output *o = (struct redis_output *)r;
    const struct graph_output *g = r->base.graph;
    int rc = redis_open(&o->client, &g->settings, r->is_stopped, e);
    rc = rc == 0 ? multi_look(o, g->is_keyed, found, e) : database_judge_error(&o->database, rc, e);
    rc = rc == 0 ? check_persistence(o, e) : rc;
    rc = rc == 0 ? check_memory(o, e) : rc;
    rc = rc == 0 ? learn_word_max(o, e) : rc;
    rc = rc == 0 ? note_made(r, found, e) : rc;
    return database_connected(&o->database, found, rc);
}

static int read_mark(struct remote *r, struct mark *found, struct error *e)
{
    struct redis_output *o = (struct redis_output *)r;
    int rc = multi_look(o, r->base.graph->is_keyed, found, e);
    return database_connected(&o->database, found, rc);
}

static void disconnect(struct remote *r)
{
    struct redis_output *o = (struct redis_output *)r;
    redis_close(o->client);
    memory_free(o->mark_key);
    o->mark_key = NULL;
}

/* --- the kind --- */

static const struct remote_ops server = {
    .connect = connect_to,
    .put_mark = multi_put_mark,
    .send = multi_send,
    .disconnect = disconnect,
    .read_mark = read_mark,
    .swap_mark = multi_swap_mark,
    .takes_many = true,
    .look = look,
    .reader = &redis_reader,
};

static const struct manifest_ops manifests = {
    .number = 13,
    .framing = ROWS_FRAMED,
    .publish = remote_publish,
};

extern const struct row_view_ops row_view_of_redis;

const struct output_ops output_to_redis = {
    .name = "to_redis",
    .view = &row_view_of_redis,
    .size = sizeof(struct redis_output),
    .framing = ROWS_FRAMED,
    .manifests = {&manifests},
    .remote = &server,
    .open = remote_open,
    .close = remote_close,
    .prepare = remote_prepare,
    .needs_rows = true,
};
