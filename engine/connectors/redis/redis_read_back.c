#include "connectors/redis/redis_read_back.h"

#include <stdlib.h>

#include "connectors/redis/commands.h"
#include "connectors/redis/multi.h"
#include "pipeline/data/json/json.h"
#include "pipeline/output/outbox_rows.h"
#include "pipeline/output/sync/sync_request.h"

#define ROWS_AT_ONCE 4096
#define MARK_PREFIX  "tidemill_marks:"

/* --- the job's rows --- */

struct asked_row {
    struct slice bytes;
    struct redis_command command; /* that would write it */
};

struct asking {
    struct sync_comparison *comparison;
    struct commands commands;
    struct asked_row rows[ROWS_AT_ONCE];
    uint32_t count;
    uint32_t answered;
    struct arena arena;
    struct buffer stored;
    struct error error;
};

static bool is_same_score(struct slice ours, const char *theirs)
{
    OWNED char *text = memory_copy(ours.data, ours.size);
    return strtod(text, NULL) == strtod(theirs, NULL);
}

static bool is_other_type(const struct redis_reply *error)
{
    return text_starts_with(error->text.data, "WRONGTYPE");
}

/* A key of another type fails, and counts as changed. */
static bool take_value(void *context, const struct redis_reply *reply)
{
    struct asking *a = context;
    if (reply->is_error && !is_other_type(reply)) {
        return false;
    }
    const struct asked_row *row = &a->rows[a->answered++];
    struct commands_reading ours = commands_reading_of(&a->commands, &row->command);
    struct sync_found found = {.differs = true};
    if (reply->text.data != NULL) {
        found.key = ours.name;
        found.differs = reply->is_error || row->command.removes ||
                        !(ours.is_score ? is_same_score(ours.value, reply->text.data)
                                        : slice_equal(ours.value, reply->text));
    }
    if (found.key.data != NULL && found.differs && !reply->is_error) {
        buffer_clear(&a->stored);
        row_view_add_text(reply->text, &a->stored);
        found.stored = buffer_slice(&a->stored);
    }
    if (a->error.code == 0) {
        a->error.code = sync_comparison_take_row(a->comparison, row->bytes, &found, &a->error);
    }
    return true;
}

static int ask_all(struct redis *client, struct asking *a, struct error *e)
{
    int rc = 0;
    a->answered = 0;
    redis_take_replies(client, take_value, a);
    for (uint32_t i = 0; i < a->count && rc == 0; i++) {
        struct redis_command get = commands_reading_of(&a->commands, &a->rows[i].command).get;
        rc = redis_send(client, get.words, get.count, e);
    }
    rc = rc == 0 ? redis_flush(client, e) : rc;
    redis_take_replies(client, NULL, NULL);
    a->count = 0;
    commands_clear(&a->commands);
    arena_reset(&a->arena);
    return sync_first_error(rc, &a->error, e);
}

static int look_up(struct remote *r, const struct publication *p, struct sync_comparison *c,
                   struct error *e)
{
    struct redis_output *o = (struct redis_output *)r;
    OWNED struct asking *a = memory_zero(1, sizeof *a);
    struct outbox_rows rows;
    struct slice row;
    a->comparison = c;
    a->stored.max = ROW_VIEW_BYTES_MAX;
    commands_init(&a->commands, &r->base.graph->settings, p->manifest->is_keyed);
    int rc = outbox_rows_open(&rows, p, e);
    while (rc == 0 && (rc = outbox_rows_next(&rows, &row, e)) == 1) {
        if (commands_add(&a->commands, row) != NULL) {
            rc = sync_comparison_take_row(c, row, &(struct sync_found){.differs = true}, e);
            continue;
        }
        a->rows[a->count++] =
            (struct asked_row){arena_slice(&a->arena, row), a->commands.items[a->commands.last]};
        bool is_full = a->count == ROWS_AT_ONCE || commands_are_full(&a->commands);
        rc = is_full ? ask_all(o->client, a, e) : 0;
    }
    rc = rc == 0 ? ask_all(o->client, a, e) : rc;
    outbox_rows_close(&rows);
    commands_deinit(&a->commands);
    arena_deinit(&a->arena);
    buffer_deinit(&a->stored);
    return rc;
}

/* --- names --- */

struct scanning {
    int (*take)(struct scanning *s, struct slice name);
    uint32_t step; /* between the names of a reply */
    char *cursor;
    struct error error;

    struct sync_comparison *comparison;
    int64_t open_from_ms;
    struct texts *marks; /* that were found; or the prefixes of names to leave out */
};

static bool take_page(void *context, const struct redis_reply *reply)
{
    struct scanning *s = context;
    if (reply->is_error || reply->text.data == NULL) {
        return false;
    }
    memory_free(s->cursor);
    s->cursor = memory_copy(reply->text.data, reply->text.size);
    for (size_t i = 0; i < reply->count && s->error.code == 0; i += s->step) {
        s->error.code = s->take(s, reply->items[i]);
    }
    return true;
}

/* @param command  the words before the cursor, then NULL, then those after it, then NULL */
static int scan(struct redis *client, const char *const *command, struct scanning *s,
                struct error *e)
{
    int rc = 0;
    s->cursor = memory_text("0");
    redis_take_replies(client, take_page, s);
    do {
        const char *words[REDIS_WORDS_MAX + 1] = {NULL};
        OWNED char *cursor = memory_text(s->cursor);
        for (uint32_t i = 0, ends = 0; (ends += command[i] == NULL) < 2; i++) {
            words[i] = command[i] == NULL ? cursor : command[i];
        }
        rc = sync_first_error(redis_ask(client, words, NULL, e), &s->error, e);
    } while (rc == 0 && strcmp(s->cursor, "0") != 0);
    redis_take_replies(client, NULL, NULL);
    memory_free(s->cursor);
    return rc;
}

static int scan_strings(struct redis *client, const char *prefix, struct scanning *s,
                        struct error *e)
{
    OWNED_BUFFER pattern = {.max = SIZE_MAX / 2};
    for (const char *at = prefix; *at != '\0'; at++) {
        (void)!buffer_printf(&pattern, strchr("*?[]\\", *at) != NULL ? "\\%c" : "%c", *at);
    }
    check(buffer_append(&pattern, "*", sizeof "*") == 0);
    s->step = 1;
    return scan(client,
                WORDS("SCAN", NULL, "MATCH", pattern.data, "COUNT", "4096", "TYPE", "string"), s,
                e);
}

/* The name of a window's row ends with ":START_MS". */
static bool is_open(struct slice name, int64_t open_from_ms)
{
    if (open_from_ms == SYNC_NONE_FINAL || open_from_ms == SYNC_ANY_FINAL) {
        return open_from_ms == SYNC_NONE_FINAL;
    }
    OWNED char *text = memory_copy(name.data, name.size);
    const char *colon = memrchr(text, ':', name.size);
    char *end = NULL;
    return colon != NULL && strtoll(colon + 1, &end, 10) >= open_from_ms && end > colon + 1 &&
           end == text + name.size;
}

static int take_mark(struct scanning *s, struct slice name)
{
    name = slice_after(name, strlen(MARK_PREFIX));
    texts_add(s->marks, memory_copy(name.data, name.size));
    return 0;
}

static int list_marks(struct remote *r, struct texts *names, struct error *e)
{
    struct scanning s = {take_mark, .marks = names};
    return scan_strings(((struct redis_output *)r)->client, MARK_PREFIX, &s, e);
}

/* The strings of an output with the prefix "user:count:" are not those of one with "user:". */
static int list_longer_prefixes(struct remote *r, const char *key, struct texts *prefixes,
                                struct error *e)
{
    OWNED_TEXTS marks = {0};
    OWNED char *ours = text_format("/redis:%s", key);
    int rc = list_marks(r, &marks, e);
    for (uint32_t i = 0; i < marks.count; i++) {
        const char *at = strstr(marks.items[i], ours);
        size_t more = at == NULL ? 0 : strcspn(at + strlen(ours), "/");
        if (more > 0) {
            texts_add(prefixes, memory_copy(at + strlen("/redis:"), strlen(key) + more));
        }
    }
    return rc;
}

static int take_name(struct scanning *s, struct slice name)
{
    for (uint32_t i = 0; s->marks != NULL && i < s->marks->count; i++) {
        size_t size = strlen(s->marks->items[i]);
        if (name.size >= size && memcmp(name.data, s->marks->items[i], size) == 0) {
            return 0;
        }
    }
    return sync_comparison_take_key(s->comparison, name, !is_open(name, s->open_from_ms),
                                    &s->error);
}

static int list_keys(struct remote *r, int64_t open_from_ms, struct sync_comparison *c,
                     struct error *e)
{
    struct redis *client = ((struct redis_output *)r)->client;
    const char *key = settings_text(&r->base.graph->settings, "key");
    const char *type = settings_text(&r->base.graph->settings, "type");
    struct scanning s = {take_name, 2, .comparison = c, .open_from_ms = open_from_ms};
    if (type != NULL && strcmp(type, "string") == 0) {
        OWNED_TEXTS others = {0};
        s.marks = &others;
        int rc = list_longer_prefixes(r, key, &others, e);
        return rc == 0 ? scan_strings(client, key, &s, e) : rc;
    }
    const char *verb = type != NULL && strcmp(type, "zset") == 0 ? "ZSCAN" : "HSCAN";
    return scan(client, WORDS(verb, key, NULL, "COUNT", "4096"), &s, e);
}

/* --- saving --- */

struct saving {
    struct sync_saved *saved;
    struct slice names[ROWS_AT_ONCE];
    uint32_t count;
    uint32_t answered;
    struct arena arena;
    struct buffer row;
    struct error error;
};

static bool save_value(void *context, const struct redis_reply *reply)
{
    struct saving *s = context;
    if (reply->is_error && !is_other_type(reply)) {
        return false;
    }
    struct slice name = s->names[s->answered++];
    if (reply->is_error || reply->text.data == NULL || s->error.code != 0) {
        return true;
    }
    buffer_clear(&s->row);
    json_add_text(&s->row, "{\"key\":");
    row_view_add_text(name, &s->row);
    json_add_text(&s->row, ",\"value\":");
    row_view_add_text(reply->text, &s->row);
    json_add_text(&s->row, "}");
    s->error.code = sync_saved_add(s->saved, buffer_slice(&s->row), &s->error);
    return true;
}

static int save_some(struct redis *client, const struct commands *c, struct saving *s,
                     struct error *e)
{
    int rc = 0;
    s->answered = 0;
    redis_take_replies(client, save_value, s);
    for (uint32_t i = 0; i < s->count && rc == 0; i++) {
        struct redis_command removal = commands_removal_of(c, s->names[i]);
        struct redis_command get = commands_reading_of(c, &removal).get;
        rc = redis_send(client, get.words, get.count, e);
    }
    rc = rc == 0 ? redis_flush(client, e) : rc;
    redis_take_replies(client, NULL, NULL);
    s->count = 0;
    arena_reset(&s->arena);
    return sync_first_error(rc, &s->error, e);
}

static int save_rows(struct remote *r, const struct spool *keys, struct sync_saved *saved,
                     struct error *e)
{
    struct redis *client = ((struct redis_output *)r)->client;
    OWNED struct saving *s = memory_zero(1, sizeof *s);
    OWNED_SPOOL_READER in = {.spool = keys};
    struct commands c;
    int rc = 0;
    s->saved = saved;
    s->row.max = SIZE_MAX / 2;
    commands_init(&c, &r->base.graph->settings, true);
    while (rc == 0 && (rc = spool_next(&in, e)) == 1) {
        s->names[s->count++] = arena_slice(&s->arena, in.entry);
        rc = s->count == ROWS_AT_ONCE ? save_some(client, &c, s, e) : 0;
    }
    rc = rc == 0 ? save_some(client, &c, s, e) : rc;
    commands_deinit(&c);
    arena_deinit(&s->arena);
    buffer_deinit(&s->row);
    return rc;
}

/* --- deleting --- */

static int remove_keys(struct remote *r, const struct spool *keys, struct error *e)
{
    struct redis *client = ((struct redis_output *)r)->client;
    struct commands c;
    OWNED_SPOOL_READER in = {.spool = keys};
    int rc = 0;
    commands_init(&c, &r->base.graph->settings, true);
    while (rc == 0 && (rc = spool_next(&in, e)) == 1) {
        struct redis_command removal = commands_removal_of(&c, in.entry);
        rc = redis_send(client, removal.words, removal.count, e);
        rc = rc == 0 && in.count % ROWS_AT_ONCE == 0 ? redis_flush(client, e) : rc;
    }
    commands_deinit(&c);
    return rc == 0 ? redis_flush(client, e) : rc;
}

/* A key may have slashes, so a target alone does not tell where its id begins. */
static bool may_be_same(const struct graph_output *own, const char *other,
                        const struct graph_output *output)
{
    const char *key = settings_text(&own->settings, "key");
    OWNED char *name = text_format("redis:%s", key);
    size_t size = strlen(name);
    if (!text_starts_with(other, name) || (other[size] != '\0' && other[size] != '/')) {
        return false;
    }
    return output == NULL || strcmp(settings_text(&output->settings, "key"), key) == 0;
}

const struct sync_reader redis_reader = {
    look_up, list_keys, save_rows, remove_keys, list_marks, may_be_same, false,
};
