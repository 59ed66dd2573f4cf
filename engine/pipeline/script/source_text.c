#include "pipeline/script/source_text.h"

#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/memory.h"
#include "pipeline/script/values.h"

/* 1   path, text and modules
 * 2   and the values of the command line, when the text came and from which epoch */
#define TEXT_VERSION 2

void source_text_init(struct source_text *s, const char *path, const char *canonical,
                      struct slice text)
{
    *s = (struct source_text){.path = memory_text(path),
                              .canonical = memory_text(canonical != NULL ? canonical : path),
                              .text = memory_copy(text.data, text.size),
                              .size = text.size};
}

static void deinit_list(struct named_texts *list)
{
    for (uint32_t i = 0; i < list->count; i++) {
        memory_free(list->items[i].name);
        memory_free(list->items[i].path);
        memory_free(list->items[i].text);
    }
    memory_free(list->items);
}

void source_text_deinit(struct source_text *s)
{
    memory_free(s->path);
    memory_free(s->canonical);
    memory_free(s->text);
    memory_free(s->fingerprint);
    memory_free(s->steps);
    deinit_list(&s->modules);
    deinit_list(&s->args);
    deinit_list(&s->overrides);
    deinit_list(&s->allow);
    *s = (struct source_text){0};
}

void named_texts_add(struct named_texts *list, const char *name, const char *path,
                     struct slice text)
{
    list->items = memory_grow(list->items, (list->count + 1) * sizeof *list->items);
    list->items[list->count++] = (struct named_text){
        .name = memory_text(name),
        .path = memory_text(path),
        .text = memory_copy(text.data, text.size),
        .size = text.size,
    };
}

static const struct named_text *find(const struct named_texts *list, const char *name)
{
    for (uint32_t i = 0; i < list->count; i++) {
        if (strcmp(list->items[i].name, name) == 0) {
            return &list->items[i];
        }
    }
    return NULL;
}

static void push_modules(lua_State *L, const struct named_texts *list)
{
    lua_createtable(L, 0, (int)list->count);
    for (uint32_t i = 0; i < list->count; i++) {
        lua_createtable(L, 0, 2);
        lua_pushlstring(L, list->items[i].text, list->items[i].size);
        lua_setfield(L, -2, "text");
        values_set_text(L, "path", list->items[i].path);
        lua_setfield(L, -2, list->items[i].name);
    }
}

static void push_pairs(lua_State *L, const struct named_texts *list)
{
    lua_createtable(L, 0, (int)list->count);
    for (uint32_t i = 0; i < list->count; i++) {
        lua_pushlstring(L, list->items[i].text, list->items[i].size);
        lua_setfield(L, -2, list->items[i].name);
    }
}

void source_text_push(lua_State *L, const struct source_text *s)
{
    lua_createtable(L, 0, 8);
    values_set_text(L, "path", s->path);
    values_set_text(L, "canonical", s->canonical);
    lua_pushlstring(L, s->text, s->size);
    lua_setfield(L, -2, "text");
    push_modules(L, &s->modules);
    lua_setfield(L, -2, "modules");
    push_pairs(L, &s->args);
    lua_setfield(L, -2, "args");
    push_pairs(L, &s->overrides);
    lua_setfield(L, -2, "overrides");
    push_pairs(L, &s->allow);
    lua_setfield(L, -2, "allow");
    values_set_text(L, "fingerprint", s->fingerprint);
    values_set_text(L, "steps", s->steps);
    values_set_flag(L, "is_tested", s->is_tested);
    values_set_number(L, "time_ms", s->time_ms);
}

/* The order of the texts may differ, so their hashes are added. */
static uint64_t hash_texts(const struct named_texts *list)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < list->count; i++) {
        const struct named_text *m = &list->items[i];
        uint64_t hashes[2] = {hash_bytes(m->name, strlen(m->name)), hash_bytes(m->text, m->size)};
        sum += hash_bytes(hashes, sizeof hashes);
    }
    return sum;
}

uint64_t source_text_hash(const struct source_text *s)
{
    return hash_bytes(s->text, s->size) + hash_texts(&s->modules);
}

uint64_t source_text_hash_values(const struct source_text *s)
{
    const char *plan = s->fingerprint == NULL ? "" : s->fingerprint;
    return hash_bytes(plan, strlen(plan)) + hash_texts(&s->args);
}

static bool has_all_of(const struct named_texts *a, const struct named_texts *b)
{
    bool has_all = a->count == b->count;
    for (uint32_t i = 0; i < b->count && has_all; i++) {
        const struct named_text *x = &b->items[i];
        const struct named_text *y = find(a, x->name);
        has_all = y != NULL && y->size == x->size && memcmp(y->text, x->text, x->size) == 0;
    }
    return has_all;
}

bool source_text_has_values_of(const struct source_text *a, const struct source_text *b)
{
    return !a->lacks_values && !b->lacks_values && has_all_of(&a->args, &b->args) &&
           has_all_of(&a->overrides, &b->overrides) && has_all_of(&a->allow, &b->allow);
}

/* --- the store's form --- */

static int encode_list(const struct named_texts *list, struct buffer *into)
{
    int rc = bytes_add_u32(into, list->count);
    for (uint32_t i = 0; i < list->count && rc == 0; i++) {
        const struct named_text *t = &list->items[i];
        rc = bytes_add_string(into, t->name, strlen(t->name));
        rc = rc == 0 ? bytes_add_string(into, t->path, t->path == NULL ? 0 : strlen(t->path)) : rc;
        rc = rc == 0 ? bytes_add_string(into, t->text, t->size) : rc;
    }
    return rc;
}

int source_text_encode(const struct source_text *s, struct buffer *into)
{
    int rc = bytes_add_u8(into, TEXT_VERSION);
    rc = rc == 0 ? bytes_add_string(into, s->canonical, strlen(s->canonical)) : rc;
    rc = rc == 0 ? bytes_add_string(into, s->text, s->size) : rc;
    rc = rc == 0 ? encode_list(&s->modules, into) : rc;
    rc = rc == 0 ? encode_list(&s->args, into) : rc;
    rc = rc == 0 ? encode_list(&s->overrides, into) : rc;
    rc = rc == 0 ? encode_list(&s->allow, into) : rc;
    rc = rc == 0 ? bytes_add_u64(into, (uint64_t)s->time_ms) : rc;
    return rc == 0 ? bytes_add_u64(into, s->first_epoch) : rc;
}

static char *take_text(struct slice s)
{
    return memory_copy(s.data, s.size);
}

static void decode_list(struct reader *in, struct named_texts *list)
{
    uint32_t count = reader_u32(in);
    for (uint32_t i = 0; i < count && !in->failed; i++) {
        OWNED char *name = take_text(reader_string(in));
        struct slice path = reader_string(in);
        OWNED char *path_text = path.size == 0 ? NULL : take_text(path);
        named_texts_add(list, name, path_text, reader_string(in));
    }
}

int source_text_decode(struct slice bytes, struct source_text *s, struct error *e)
{
    struct reader in = reader_of(bytes);
    uint8_t version = reader_u8(&in);
    OWNED char *path = take_text(reader_string(&in));
    source_text_init(s, path, NULL, reader_string(&in));
    decode_list(&in, &s->modules);
    s->lacks_values = version == 1;
    if (version > 1) {
        decode_list(&in, &s->args);
        decode_list(&in, &s->overrides);
        decode_list(&in, &s->allow);
        s->time_ms = (double)reader_u64(&in);
        s->first_epoch = reader_u64(&in);
    }
    if (version >= 1 && version <= TEXT_VERSION && !in.failed && reader_left(&in) == 0) {
        return 0;
    }
    source_text_deinit(s);
    return error_set(e, MILL_ECORRUPT, "a script's text in the data directory is damaged");
}

void source_text_copy(struct source_text *s, const struct source_text *of)
{
    OWNED_BUFFER bytes = {.max = UINT32_MAX};
    int rc = source_text_encode(of, &bytes);
    rc = rc == 0 ? source_text_decode(buffer_slice(&bytes), s, NULL) : rc;
    check(rc == 0);
}
