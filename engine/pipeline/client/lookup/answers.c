#include "pipeline/client/lookup/answers.h"

#include <ctype.h>
#include <math.h>

#include "base/limits.h"
#include "base/secret.h"
#include "base/text.h"
#include "base/unicode.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/doubts.h"
#include "pipeline/data/json/json_check.h"
#include "pipeline/data/json/json_lines.h"
#include "pipeline/data/json/json_number.h"
#include "pipeline/data/json/json_read.h"

#define LISTS_DEPTH_MAX 16 /* leaves room for the tables in which an answer is kept */

void answers_init(struct answers *a, const struct settings *settings)
{
    const char *format = settings_text(settings, "format");
    *a = (struct answers){
        .bytes_max = settings_count(settings, "answer_bytes_max"),
        .format = format == NULL || strcmp(format, "auto") == 0 ? ANSWER_AUTO
                  : strcmp(format, "json") == 0                 ? ANSWER_JSON
                                                                : ANSWER_TEXT,
        .packed.max = LIMIT_RECORD_BYTES_MAX,
        .line.max = LIMIT_RECORD_BYTES_MAX + 1,
    };
}

void answers_deinit(struct answers *a)
{
    arena_deinit(&a->arena);
    buffer_deinit(&a->packed);
    buffer_deinit(&a->line);
}

void answers_begin(struct answers *a, const struct slice *keys, uint32_t count,
                   struct answer *items)
{
    arena_reset(&a->arena);
    a->dropped_bytes = 0;
    a->keys = keys;
    a->items = items;
    a->count = count;
    for (uint32_t i = 0; i < count; i++) {
        items[i] = (struct answer){.kind = ANSWER_NOT_ASKED};
    }
}

bool answers_are_full(const struct answers *a)
{
    return a->arena.bytes - a->dropped_bytes >= LIMIT_ANSWERS_BYTES;
}

/* --- failures --- */

static const char *keep_reason(struct answers *a, const char *reason)
{
    OWNED char *hidden = secret_hide(reason);
    for (char *at = hidden; *at != '\0'; at++) {
        *at = iscntrl((unsigned char)*at) ? (char)' ' : *at;
    }
    return arena_text(&a->arena, hidden);
}

struct answer *answers_fail(struct answers *a, uint32_t i, const char *reason)
{
    a->items[i] = (struct answer){.kind = ANSWER_FAILED, .reason = keep_reason(a, reason)};
    return &a->items[i];
}

void answers_fail_by_size(struct answers *a, uint32_t i)
{
    OWNED char *reason =
        text_format("the answer has more than %zu bytes (option max_answer_bytes)", a->bytes_max);
    answers_fail(a, i, reason);
}

void answers_fail_by_rows(struct answers *a, uint32_t i)
{
    answers_fail(a, i,
                 "the query gives several rows for the key; add ORDER BY and LIMIT 1 to it, or "
                 "write rows = \"all\" to get a list");
}

void answers_fail_rest(struct answers *a, const struct error *why, int64_t retry_after_ms)
{
    struct answer failure = {.kind = ANSWER_FAILED,
                             .reason = keep_reason(a, why->message),
                             .may_pass = why->code == MILL_EDOWN,
                             .is_of_server = true,
                             .retry_after_ms = retry_after_ms};
    for (uint32_t i = 0; i < a->count; i++) {
        if (a->items[i].kind == ANSWER_NOT_ASKED) {
            a->items[i] = failure;
        }
    }
}

/* --- values --- */

void answers_miss(struct answers *a, uint32_t i)
{
    a->items[i] = (struct answer){.kind = ANSWER_NOT_FOUND};
}

bool answers_is_json(struct slice text)
{
    size_t at = 0;
    if (text.size == 0 || json_check(text, &at) != NULL) {
        return false;
    }
    text = json_trim(text);
    if (json_number_size(text) == 0) {
        return true;
    }
    struct mill_cell cell = json_number_cell(text);
    bool is_whole = true;
    for (size_t i = 1; i < text.size; i++) {
        is_whole = is_whole && isdigit((unsigned char)text.data[i]);
    }
    return cell.kind == MILL_NUMBER ? !is_whole || fabs(cell.num) <= 0x1p53 : cell.kind != MILL_BAD;
}

static const char *pack(struct answers *a, struct slice json, uint32_t depth);

static const char *pack_list(struct answers *a, struct slice json, uint32_t depth)
{
    struct mill_cursor cursor;
    struct json_item item;
    const char *wrong = depth < LISTS_DEPTH_MAX ? NULL : "its lists are nested too deeply";
    mill_pack_array(&a->packed, json_count(json));
    mill_json_begin(&cursor, json.data, json.size);
    while (wrong == NULL && json_next_item(&cursor, &item)) {
        wrong = pack(a, item.value, depth + 1);
    }
    return wrong;
}

/* @param json  is checked and trimmed  @return NULL, or what is wrong */
static const char *pack(struct answers *a, struct slice json, uint32_t depth)
{
    if (json.data[0] == '[') {
        return pack_list(a, json, depth);
    }
    if (json.data[0] == '{') { /* a record is written as it is, and must stay on one line */
        buffer_clear(&a->line);
        json_lines_add(&a->line, json);
        mill_pack_record(&a->packed, a->line.data, a->line.size - 1);
        return NULL;
    }
    struct mill_cell cell = json_cell(json, &a->arena);
    if (cell.kind == MILL_BAD) {
        return arena_copy(&a->arena, cell.ptr, cell.len);
    }
    if (!cell_add_msgpack(&cell, &a->packed)) {
        mill_pack_nil(&a->packed);
    }
    return NULL;
}

/* @return whether the text is packed; if not, the key's answer is set already */
static bool take_json(struct answers *a, uint32_t i, struct slice text)
{
    size_t at = 0;
    const char *wrong = json_check(text, &at);
    if (wrong == NULL && slice_is(json_trim(text), "null")) {
        answers_miss(a, i);
        return false;
    }
    wrong = wrong != NULL ? wrong : pack(a, json_trim(text), 0);
    if (wrong != NULL) {
        OWNED char *reason = text_format("the answer cannot be read as JSON: %s", wrong);
        answers_fail(a, i, reason);
    }
    return wrong == NULL;
}

/* @return a copy in `into` if the text is an object or a list with NaN; else the text */
static struct slice with_nulls(struct slice text, struct buffer *into)
{
    struct slice value = json_trim(text);
    bool is_container = value.size > 0 && (value.data[0] == '{' || value.data[0] == '[');
    if (!is_container || !mill_json_add_finite(into, value.data, value.size) ||
        !answers_is_json(buffer_slice(into))) {
        return text;
    }
    doubts_note("NaN in an answer",
                "an answer to a lookup has NaN or Infinity, which are not JSON, and are read as "
                "null; format = \"text\" gives the answer as it is");
    return buffer_slice(into);
}

void answers_take(struct answers *a, uint32_t i, struct slice text, enum answer_format format)
{
    if (text.size > a->bytes_max) {
        answers_fail_by_size(a, i);
        return;
    }
    text.data = text.size == 0 ? "" : text.data;
    struct slice json = slice_after(text, utf8_mark_size(text));
    OWNED_BUFFER finite = {.max = 2 * json.size};
    json = format == ANSWER_TEXT ? json : with_nulls(json, &finite);
    buffer_clear(&a->packed);
    if (format == ANSWER_TEXT || (format == ANSWER_AUTO && !answers_is_json(json))) {
        mill_pack_string(&a->packed, text.data, text.size);
    } else if (!take_json(a, i, json)) {
        return;
    }
    if (a->packed.failed) {
        answers_fail(a, i, "the answer is larger than a record may be");
        return;
    }
    struct slice value = {arena_copy(&a->arena, a->packed.data, a->packed.size), a->packed.size};
    a->items[i] = (struct answer){.kind = ANSWER_FOUND, .value = value};
}
