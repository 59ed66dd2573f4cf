/*
 * For the tests of lookups: keys and answers as text.
 */
#pragma once

#include "database_world.h"
#include "pipeline/client/lookup/asker.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/data/key.h"

/* clang-format off */
#define NUMBER(name, n) {name, SETTING_NUMBER, n, NULL}
/* clang-format on */

/** @param json  a scalar, or a list of them  @return lives as long as the arena */
static inline struct slice key_of(const char *json, struct arena *arena)
{
    OWNED_BUFFER key = {.max = 4096};
    struct mill_cursor cursor;
    struct json_item item;
    if (mill_json_begin(&cursor, json, strlen(json))) {
        assert_int_equal(buffer_append_byte(&key, KEY_ARRAY), 0);
        while (json_next_item(&cursor, &item)) {
            struct mill_cell element = json_cell(item.value, arena);
            assert_true(key_add_cell(&key, &element, true));
        }
        assert_int_equal(buffer_append_byte(&key, KEY_END), 0);
    } else {
        struct mill_cell whole = json_cell((struct slice){json, strlen(json)}, arena);
        assert_true(key_add_cell(&key, &whole, false));
    }
    return (struct slice){arena_copy(arena, key.data, key.size), key.size};
}

/** @param wanted  the value as JSON, "not found", or the beginning of "key: REASON" or "server:
 *                 REASON", with "may pass, " in front if it may */
static inline void assert_answer(const struct answer *a, const char *wanted)
{
    OWNED_BUFFER text = {.max = 4096};
    size_t used = 0;
    if (a->kind == ANSWER_FOUND) {
        assert_int_equal(cell_msgpack_to_json(a->value, &used, &text), 0);
    } else if (a->kind == ANSWER_FAILED) {
        assert_int_equal(buffer_printf(&text, "%s%s: %s", a->may_pass ? "may pass, " : "",
                                       a->is_of_server ? "server" : "key", a->reason),
                         0);
        bool begins_so = text.size > strlen(wanted) && !memcmp(text.data, wanted, strlen(wanted));
        text.size = begins_so ? strlen(wanted) : text.size;
    } else {
        assert_int_equal(
            buffer_append_text(&text, a->kind == ANSWER_NOT_FOUND ? "not found" : "not asked"), 0);
    }
    assert_slice(buffer_slice(&text), wanted);
}

/** Ask for keys in one call. @param cases  a key, its answer, and so on; NULL ends them */
static inline void assert_asked(struct asker *asker, const char *const *cases)
{
    struct slice keys[32];
    struct answer answers[32];
    struct arena arena = {0};
    uint32_t count = 0;
    for (const char *const *c = cases; *c != NULL; c += 2) {
        keys[count++] = key_of(*c, &arena);
    }
    assert_int_equal(asker_ask(asker, keys, count, answers), 0);
    for (size_t i = 0; i < count; i++) {
        assert_answer(&answers[i], cases[2 * i + 1]);
    }
    arena_deinit(&arena);
}

#define ASKED(asker, ...) assert_asked(asker, (const char *const[]){__VA_ARGS__, NULL})
