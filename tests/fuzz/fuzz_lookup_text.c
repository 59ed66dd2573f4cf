/* Goal: any text is safe as the query, the URL, the key or the answer of a lookup. */
#include "base/check.h"
#include "connectors/postgres/query_text.h"
#include "fuzz/fuzz.h"
#include "pipeline/client/lookup/answers.h"
#include "pipeline/client/lookup/key_text.h"
#include "pipeline/data/msgpack.h"

static void try_query(const char *text, struct slice bytes)
{
    struct texts types = {0};
    texts_add(&types, memory_text("uuid"));
    OWNED char *statement = query_text_for_many(text, &types, false);
    check(text_ends_with(statement, "\n) q"));
    check(!query_text_may_be("uuid", bytes) || !query_text_may_be("bigint", bytes) ||
          strlen(text) == 32 + (*text == '-'));
    texts_clear(&types);
}

static void try_key(const char *text, struct slice key, struct arena *arena)
{
    OWNED_BUFFER url = {.max = KEY_TEXT_BYTES_MAX};
    if (key_text_url("http://h/{key[1]}", key, arena, &url) == NULL) {
        const char *segment = url.data + strlen("http://h/");
        check(strlen(url.data) + 1 == url.size && strpbrk(segment, "/\\?#@ \r\n") == NULL);
        check(*segment != '\0' && strcmp(segment, ".") != 0 && strcmp(segment, "..") != 0);
    }
    (void)key_text_name("{key}", key, arena, &url);
    if (key_text_check_url(text) == NULL) {
        (void)key_text_url(text, (struct slice){"\x20.", 2}, arena, &url);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    OWNED char *text = memory_copy(data, size);
    struct slice bytes = {(const char *)data, size};
    const struct setting limit = {"answer_bytes_max", SETTING_NUMBER, MIB, NULL};
    struct answers answers;
    struct answer answer;
    answers_init(&answers, &(struct settings){&limit, 1});
    answers_begin(&answers, NULL, 1, &answer);
    answers_take(&answers, 0, bytes, ANSWER_AUTO);
    size_t used = 0;
    check(answer.kind != ANSWER_FOUND ||
          (msgpack_scan(answer.value.data, answer.value.size, &used) == 0 &&
           used == answer.value.size));
    try_query(text, bytes);
    try_key(text, bytes, &answers.arena);
    answers_deinit(&answers);
    return 0;
}
