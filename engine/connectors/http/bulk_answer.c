#include "connectors/http/bulk_answer.h"

#include "pipeline/data/json/json_check.h"
#include "pipeline/data/json/json_read.h"

#define EXCERPT_BYTES 400

/* Status 400 can mean a wrong document or a closed index. Only the error's type tells which. */
static const struct {
    const char *type;
    enum bulk_outcome outcome;
} types[] = {
    {"document_parsing_exception", BULK_WRONG},
    {"mapper_parsing_exception", BULK_WRONG},
    {"strict_dynamic_mapping_exception", BULK_WRONG},
    {"fail_processor_exception", BULK_FAILED}, /* a pipeline's verdict, with status 500 */
    {"cluster_block_exception", BULK_BUSY},    /* read-only, such as when a disk is nearly full */
    {"index_closed_exception", BULK_BUSY},
    {"index_not_found_exception", BULK_DENIED},
    {"invalid_index_name_exception", BULK_DENIED},
    {"validation_exception", BULK_DENIED}, /* the cluster has no room for another shard */
};

static struct slice object_in(struct slice object, const char *name, struct buffer *scratch)
{
    struct mill_cell cell = json_member(object, name, scratch);
    return cell.kind == MILL_RECORD ? (struct slice){cell.ptr, cell.len} : (struct slice){"", 0};
}

/* @param item  such as {"create":{"status":400,"error":{"type":"..."}}} */
static enum bulk_outcome outcome_of(struct slice item, struct buffer *scratch)
{
    struct slice created = object_in(item, "create", scratch);
    struct slice deleted = object_in(item, "delete", scratch);
    struct slice result = created.size > 0   ? created
                          : deleted.size > 0 ? deleted
                                             : object_in(item, "index", scratch);
    struct mill_cell cell = json_member(result, "status", scratch);
    int status = cell.kind == MILL_NUMBER && cell.num > 0 && cell.num < 600 ? (int)cell.num : 0;
    if (status / 100 == 2 || (status == 409 && created.size > 0) ||
        (status == 404 && deleted.size > 0)) {
        return BULK_STORED;
    }
    struct mill_cell type = json_member(object_in(result, "error", scratch), "type", scratch);
    for (size_t i = 0; type.kind == MILL_STRING && i < sizeof types / sizeof *types; i++) {
        if (slice_is((struct slice){type.ptr, type.len}, types[i].type)) {
            return types[i].outcome;
        }
    }
    if (status == 409 || status == 429 || status >= 500) {
        return BULK_BUSY;
    }
    return status == 400 ? BULK_FAILED : BULK_DENIED;
}

static int read_items(struct mill_cell list, struct bulk_item *items, size_t count,
                      struct buffer *scratch, struct error *e)
{
    size_t found = 0;
    struct mill_cursor c;
    mill_json_begin(&c, list.ptr, list.len);
    for (; mill_json_next(&c, scratch); found++) {
        bool is_object = c.value.kind == MILL_RECORD;
        struct slice text = {is_object ? c.value.ptr : "", is_object ? c.value.len : 0};
        if (found < count) {
            items[found] = (struct bulk_item){outcome_of(text, scratch), text};
        }
    }
    return found == count
               ? 0
               : error_set(e, MILL_EFAILED,
                           "the answer has %zu items for %zu documents; if the url has a "
                           "filter_path, remove it",
                           found, count);
}

int bulk_answer_read(struct slice answer, struct bulk_item *items, size_t count, struct error *e)
{
    OWNED_BUFFER scratch = {.max = 2 * answer.size};
    size_t at = 0;
    if (answer.size > 0 && json_check(answer, &at) == NULL) {
        struct mill_cell errors = json_member(answer, "errors", &scratch);
        if (errors.kind == MILL_BOOLEAN && errors.len == 0) {
            for (size_t i = 0; i < count; i++) {
                items[i] = (struct bulk_item){BULK_STORED, {"", 0}};
            }
            return 0;
        }
        struct mill_cell list = json_member(answer, "items", &scratch);
        if (list.kind == MILL_LIST) {
            return read_items(list, items, count, &scratch, e);
        }
    }
    return error_set(e, MILL_EFAILED,
                     "the answer is not a bulk response; the url must end in /INDEX/_bulk");
}

int bulk_answer_judge(const struct bulk_item *items, size_t count, struct error *e)
{
    static const int codes[] = {[BULK_WRONG] = MILL_EREJECTED,
                                [BULK_FAILED] = MILL_EREJECTED,
                                [BULK_BUSY] = MILL_EDOWN,
                                [BULK_DENIED] = MILL_EFAILED};
    struct bulk_item worst = {BULK_STORED, {"", 0}};
    size_t like_it = 0;
    for (size_t i = 0; i < count; i++) {
        if (items[i].outcome > worst.outcome) {
            worst = items[i];
            like_it = 0;
        }
        like_it += items[i].outcome == worst.outcome;
    }
    if (worst.outcome == BULK_STORED) {
        return 0;
    }
    int shown = worst.text.size < EXCERPT_BYTES ? (int)worst.text.size : EXCERPT_BYTES;
    return error_set(e, codes[worst.outcome], "the server did not store %zu of the documents: %.*s",
                     like_it, shown, worst.text.data);
}
