/*
 * A pipelined command for each key. MGET would give nil for a key of another type, just as for a
 * missing key.
 */
#include "base/text.h"
#include "connectors/redis/redis.h"
#include "pipeline/client/lookup/asker_ops.h"
#include "pipeline/client/lookup/key_text.h"
#include "pipeline/data/json/json.h"

#define PIPELINE_KEYS 1024 /* Redis holds the replies until we read them */

struct database {
    struct asker base;
    const char *command;
    const char *key;
    bool is_member; /* `key` names one hash or sorted set, and is not a template */
    struct redis *connection;
    struct buffer name;
    struct buffer object;
    struct answers *answers;
    uint32_t asked[PIPELINE_KEYS];
    uint32_t replies;
};

static int open_database(void *self, struct error *e)
{
    (void)e;
    struct database *d = self;
    const struct settings *settings = d->base.settings;
    d->command = settings_text(settings, "command");
    d->key = settings_text(settings, "redis_key");
    d->is_member = strcmp(d->command, "HGET") == 0 || strcmp(d->command, "ZSCORE") == 0;
    d->name.max = KEY_TEXT_BYTES_MAX;
    d->object.max = settings_count(settings, "answer_bytes_max");
    return 0;
}

static void disconnect(void *self)
{
    struct database *d = self;
    redis_close(d->connection);
    d->connection = NULL;
}

static void close_database(void *self)
{
    struct database *d = self;
    buffer_deinit(&d->name);
    buffer_deinit(&d->object);
}

/* --- replies --- */

static void take_hash(struct database *d, uint32_t key, const struct redis_reply *reply)
{
    enum answer_format format = d->answers->format;
    buffer_clear(&d->object);
    for (size_t i = 0; i + 1 < reply->count; i += 2) {
        struct slice value = reply->items[i + 1];
        json_add_text(&d->object, i == 0 ? "{" : ",");
        mill_json_string(&d->object, reply->items[i].data, reply->items[i].size);
        json_add_text(&d->object, ":");
        if (format != ANSWER_TEXT && answers_is_json(value)) {
            mill_json_raw(&d->object, value.data, value.size);
        } else if (format != ANSWER_JSON) {
            mill_json_string(&d->object, value.data, value.size);
        } else {
            answers_fail(d->answers, key, "a field of the hash cannot be read as JSON");
            return;
        }
    }
    json_add_text(&d->object, "}");
    json_make_utf8(&d->object, 0);
    if (d->object.failed) {
        answers_fail_by_size(d->answers, key);
    } else {
        answers_take(d->answers, key, buffer_slice(&d->object), ANSWER_JSON);
    }
}

static bool is_about_key(const struct database *d, const char *error)
{
    return !d->is_member &&
           (text_starts_with(error, "WRONGTYPE") ||
            (text_starts_with(error, "NOPERM") && strstr(error, "access") != NULL));
}

static const char *explain(const struct database *d, const char *error)
{
    if (!text_starts_with(error, "WRONGTYPE")) {
        return error;
    }
    return strcmp(d->command, "GET") == 0
               ? "the key in Redis is not a string (WRONGTYPE); for hashes, write type = \"hash\""
               : "the key in Redis is not a hash (WRONGTYPE); for strings, remove the option type";
}

static bool take_reply(void *context, const struct redis_reply *reply)
{
    struct database *d = context;
    if (reply->is_error && !is_about_key(d, reply->text.data)) {
        return false;
    }
    if (d->answers->count == 0 || answers_are_full(d->answers)) {
        return true;
    }
    uint32_t key = d->asked[d->replies++];
    if (reply->is_error) {
        answers_fail(d->answers, key, explain(d, reply->text.data));
    } else if (reply->count > 0) {
        take_hash(d, key, reply);
    } else if (reply->text.data == NULL) {
        answers_miss(d->answers, key);
    } else {
        answers_take(d->answers, key, reply->text, d->answers->format);
    }
    return true;
}

/* --- commands --- */

static int send_command(struct database *d, struct slice name, struct error *e)
{
    struct slice words[] = {{d->command, strlen(d->command)}, {d->key, strlen(d->key)}, name};
    words[d->is_member ? 2 : 1] = name;
    return redis_send(d->connection, words, d->is_member ? 3 : 2, e);
}

/* @param next  in: the first key to ask; out: the key after the last asked */
static int ask_some(struct database *d, uint32_t *next, struct error *e)
{
    struct answers *answers = d->answers;
    int rc = 0;
    d->replies = 0;
    for (uint32_t count = 0; rc == 0 && count < PIPELINE_KEYS && *next < answers->count;) {
        uint32_t key = (*next)++;
        if (answers->items[key].kind != ANSWER_NOT_ASKED) {
            continue;
        }
        const char *wrong = key_text_name(d->is_member ? "{key}" : d->key, answers->keys[key],
                                          &answers->arena, &d->name);
        if (wrong != NULL) {
            answers_fail(answers, key, wrong);
        } else {
            d->asked[count++] = key;
            rc = send_command(d, buffer_slice(&d->name), e);
        }
    }
    return rc == 0 ? redis_flush(d->connection, e) : rc;
}

static int ask_database(void *self, struct answers *answers, struct error *e)
{
    struct database *d = self;
    int rc = d->connection == NULL
                 ? redis_open(&d->connection, d->base.settings, d->base.is_stopped, e)
                 : 0;
    d->answers = answers;
    redis_take_replies(d->connection, take_reply, d);
    if (rc == 0 && answers->count == 0) { /* any name shows whether the command is allowed */
        rc = send_command(d, slice_of(d->key), e);
        rc = rc == 0 ? redis_flush(d->connection, e) : rc;
    }
    for (uint32_t next = 0; rc == 0 && next < answers->count && !answers_are_full(answers);) {
        rc = ask_some(d, &next, e);
    }
    return rc;
}

const struct asker_ops asker_redis = {.server = "redis",
                                      .size = sizeof(struct database),
                                      .open = open_database,
                                      .close = close_database,
                                      .ask = ask_database,
                                      .disconnect = disconnect};
