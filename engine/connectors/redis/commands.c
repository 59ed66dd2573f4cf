#include "connectors/redis/commands.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>

#include "base/hash.h"
#include "pipeline/data/json/json.h"
#include "pipeline/output/row_fields.h"

/* Placeholders in commands: the settings `key` and `ttl`, and the key and the value of a row. */
static const char the_key[] = "key";
static const char the_ttl[] = "ttl";
static const char the_name[] = "name";
static const char the_value[] = "value";

static const struct redis_type {
    const char *name;
    const char *put[6];
    const char *remove[4]; /* empty: whole rows are appended */
    const char *get;       /* it takes the words of `remove` */
    bool has_own_keys;     /* the_name begins with the setting `key` */
    bool has_scores;
} types[] = {
    {"hash",
     {"HSET", the_key, the_name, the_value},
     {"HDEL", the_key, the_name},
     "HGET",
     false,
     false},
    {"list", {"RPUSH", the_key, the_value}, {NULL}, NULL, false, false},
    {"stream", {"XADD", the_key, "*", "row", the_value}, {NULL}, NULL, false, false},
    {"string", {"SET", the_name, the_value}, {"DEL", the_name}, "GET", true, false},
    {"zset",
     {"ZADD", the_key, the_value, the_name},
     {"ZREM", the_key, the_name},
     "ZSCORE",
     false,
     true},
};

static const char *const put_expiring[] = {"SET", the_name, the_value, "PX", the_ttl, NULL};

static const struct redis_type *find_type(const char *name)
{
    size_t i = 0;
    while (strcmp(types[i].name, name) != 0) {
        i++;
        check(i < sizeof types / sizeof *types);
    }
    return &types[i];
}

static void fill(const struct commands *c, struct redis_command *command, const char *const *words,
                 struct slice name, struct slice value)
{
    command->removes = words == c->type->remove;
    for (command->count = 0; *words != NULL; words++) {
        command->words[command->count++] = *words == the_key     ? c->key
                                           : *words == the_name  ? name
                                           : *words == the_value ? value
                                           : *words == the_ttl
                                               ? c->ttl
                                               : (struct slice){*words, strlen(*words)};
    }
}

static void read_ttl(struct commands *c, uint64_t ttl_ms)
{
    int size = ttl_ms == 0 ? 0 : snprintf(c->ttl_digits, sizeof c->ttl_digits, "%" PRIu64, ttl_ms);
    c->ttl = (struct slice){c->ttl_digits, (size_t)size};
    if (ttl_ms > 0 && !c->type->has_own_keys) {
        fill(c, &c->expiry, (const char *[]){"PEXPIRE", the_key, the_ttl, NULL}, c->key, c->key);
    }
}

void commands_init(struct commands *c, const struct settings *settings, bool is_keyed)
{
    const char *key = settings_text(settings, "key");
    const char *type = settings_text(settings, "type");
    *c = (struct commands){
        .type = find_type(type != NULL ? type
                          : is_keyed   ? "hash"
                                       : "list"),
        .key = {key, strlen(key)},
        .word_max = SIZE_MAX,
        .is_keyed = is_keyed,
        .name.max = ROW_TEXT_BYTES_MAX,
        .scratch.max = ROW_TEXT_BYTES_MAX,
    };
    c->needed_type = c->type->has_own_keys ? NULL : c->type->name;
    read_ttl(c, settings_count_or_zero(settings, "ttl"));
    keyset_init(&c->names, INT32_MAX, LIMIT_DATABASE_STEP_BYTES + ROW_TEXT_BYTES_MAX);
}

void commands_deinit(struct commands *c)
{
    memory_free(c->items);
    keyset_deinit(&c->names);
    buffer_deinit(&c->name);
    buffer_deinit(&c->scratch);
    arena_deinit(&c->arena);
}

void commands_clear(struct commands *c)
{
    c->count = 0;
    keyset_clear(&c->names);
    arena_reset(&c->arena);
}

bool commands_are_full(const struct commands *c)
{
    size_t bytes = c->arena.bytes + c->names.arena.bytes + c->count * sizeof *c->items;
    return bytes >= LIMIT_DATABASE_STEP_BYTES;
}

#define TOO_LARGE "the row is too large for this Redis (proto-max-bulk-len, or maxmemory)"

/* @return a copy of the value's text; data is NULL if the text is too large */
static struct slice text_of(struct commands *c, const struct mill_cell *value)
{
    struct slice text = row_fields_text(value, &c->scratch);
    text.data = text.size > c->word_max ? NULL
                : text.size == 0        ? ""
                                        : arena_copy(&c->arena, text.data, text.size);
    return text;
}

/* Replaces the command at `index`, or appends a command. */
static void put(struct commands *c, uint32_t index, const char *const *words, struct slice name,
                struct slice value)
{
    c->items = memory_room(c->items, c->count, &c->capacity, sizeof *c->items);
    c->count += index == c->count;
    c->last = index;
    fill(c, &c->items[index], words, name, value);
}

/* @return the name's number in `names`; 0: the name is too large */
static uint32_t add_name(struct commands *c, const struct row_fields *fields)
{
    struct slice key = row_fields_text(&fields->key, &c->scratch);
    buffer_clear(&c->name);
    mill_json_raw(&c->name, c->key.data, c->type->has_own_keys ? c->key.size : 0);
    mill_json_raw(&c->name, key.data, key.size);
    if (fields->window[0].kind != MILL_EMPTY) {
        json_add_text(&c->name, ":");
        cell_add_json(&fields->window[0], &c->name);
    }
    size_t size = 0;
    const char *name = mill_buffer_text(&c->name, &size);
    if (size > c->word_max) {
        return 0;
    }
    uint32_t number = keyset_add(&c->names, hash_tagged(0, name, size), 0, name, size);
    check(number != 0);
    return number;
}

static const char *add_pair(struct commands *c, const struct row_fields *fields)
{
    bool removes = fields->value.kind == MILL_EMPTY;
    bool is_score = (fields->value.kind == MILL_NUMBER && !isnan(fields->value.num)) ||
                    fields->value.kind == MILL_INT64 || fields->value.kind == MILL_UINT64 ||
                    row_fields_is_exact(&fields->value);
    if (c->type->has_scores && !removes && !is_score) {
        return "the value is not a number, so it cannot be a score";
    }
    struct slice value = text_of(c, &fields->value);
    uint32_t number = value.data == NULL ? 0 : add_name(c, fields);
    if (number == 0) {
        return TOO_LARGE;
    }
    const struct keyset_key *tagged = &c->names.keys[number];
    bool expires = c->type->has_own_keys && c->ttl.size > 0;
    put(c, number - 1,
        removes   ? c->type->remove
        : expires ? put_expiring
                  : c->type->put,
        (struct slice){tagged->bytes + 1, tagged->size - 1}, value);
    return NULL;
}

struct redis_command commands_removal_of(const struct commands *c, struct slice name)
{
    struct redis_command command;
    fill(c, &command, c->type->remove, name, name);
    return command;
}

struct commands_reading commands_reading_of(const struct commands *c,
                                            const struct redis_command *command)
{
    const char *const *words = command->removes ? c->type->remove : c->type->put;
    struct commands_reading reading = {.is_score = c->type->has_scores};
    for (uint32_t i = 0; words[i] != NULL; i++) {
        reading.name = words[i] == the_name ? command->words[i] : reading.name;
        reading.value = words[i] == the_value ? command->words[i] : reading.value;
    }
    reading.get = commands_removal_of(c, reading.name);
    reading.get.words[0] = slice_of(c->type->get);
    return reading;
}

bool commands_append(const struct commands *c)
{
    return c->type->remove[0] == NULL;
}

const char *commands_add(struct commands *c, struct slice row)
{
    if (commands_append(c)) {
        struct mill_cell whole = row_fields_cell(row);
        struct slice value = text_of(c, &whole);
        if (value.data == NULL) {
            return TOO_LARGE;
        }
        put(c, c->count, c->type->put, (struct slice){0}, value);
        return NULL;
    }
    struct row_fields fields = row_fields_read(row, c->is_keyed);
    return c->is_keyed ? add_pair(c, &fields)
                       : "the row is not a pair"; /* from an earlier script */
}
