#include "output/http/bulk_answer.h"

#include "data/json/json_check.h"
#include "data/json/json_read.h"

#define EXCERPT_BYTES 400

/* A later one outweighs those before it. */
enum outcome { STORED, WRONG, BUSY, DENIED, OUTCOME_COUNT };
static const int codes[OUTCOME_COUNT] = {0, MILL_EREJECTED, MILL_EDOWN, MILL_EFAILED};

/* @param item  such as {"create":{"status":201}} */
static enum outcome outcome_of(struct slice item, struct buffer *scratch)
{
    struct mill_cell created = json_member(item, "create", scratch);
    bool is_create = created.kind == MILL_RECORD;
    struct mill_cell result = is_create ? created : json_member(item, "index", scratch);
    if (result.kind != MILL_RECORD) {
        return DENIED;
    }
    struct mill_cell cell = json_member((struct slice){result.ptr, result.len}, "status", scratch);
    int status = cell.kind == MILL_NUMBER && cell.num > 0 && cell.num < 600 ? (int)cell.num : 0;
    if (status / 100 == 2 || (status == 409 && is_create)) {
        return STORED;
    }
    if (status == 409 || status == 429 || status >= 500) {
        return BUSY;
    }
    return status == 400 ? WRONG : DENIED;
}

static int judge_items(struct mill_cell items, struct buffer *scratch, struct error *e)
{
    unsigned counts[OUTCOME_COUNT] = {0};
    enum outcome worst = STORED;
    struct slice example = {"", 0};
    struct mill_cursor c;
    mill_json_begin(&c, items.ptr, items.len);
    while (mill_json_next(&c, scratch)) {
        bool is_object = c.value.kind == MILL_RECORD;
        struct slice item = {is_object ? c.value.ptr : "", is_object ? c.value.len : 0};
        enum outcome outcome = outcome_of(item, scratch);
        counts[outcome]++;
        if (outcome > worst) {
            worst = outcome;
            example = item;
        }
    }
    if (worst == STORED) {
        return 0;
    }
    return error_set(
        e, codes[worst], "the server did not store %u of the documents: %.*s", counts[worst],
        example.size < EXCERPT_BYTES ? (int)example.size : EXCERPT_BYTES, example.data);
}

int bulk_answer_judge(struct slice answer, struct error *e)
{
    OWNED_BUFFER scratch = {.max = 2 * answer.size};
    size_t at = 0;
    if (answer.size > 0 && json_check(answer, &at) == NULL) {
        struct mill_cell errors = json_member(answer, "errors", &scratch);
        if (errors.kind == MILL_BOOLEAN && errors.len == 0) {
            return 0;
        }
        struct mill_cell items = json_member(answer, "items", &scratch);
        if (items.kind == MILL_LIST) {
            return judge_items(items, &scratch, e);
        }
    }
    return error_set(e, MILL_EFAILED,
                     "the answer is not that of a bulk request; the url must end in /INDEX/_bulk");
}
