#include "observe/web/answer.h"

#include "base/limits.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"

void answer_json(struct http_call *call, unsigned status, struct buffer *json)
{
    static const char large[] = "{\"error\":\"the answer is larger than 16 MiB\"}\n";
    json_make_utf8(json, 0);
    (void)!buffer_append_text(json, "\n");
    if (json->failed) {
        http_answer(call, 500, "application/json", slice_of(large));
    } else {
        http_answer(call, status, "application/json", buffer_slice(json));
    }
}

void answer_msgpack(struct http_call *call, const struct buffer *value)
{
    OWNED_BUFFER json = {.max = LIMIT_CONTROL_ANSWER_BYTES, .failed = value->failed};
    if (!value->failed) {
        cell_scanned_to_json(buffer_slice(value), &json);
    }
    answer_json(call, 200, &json);
}

void answer_error(struct http_call *call, unsigned status, const char *message)
{
    OWNED_BUFFER json = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    (void)!buffer_append_text(&json, "{\"error\":");
    mill_json_string(&json, message, strlen(message));
    (void)!buffer_append_text(&json, "}");
    answer_json(call, status, &json);
}

void answer_failure(struct http_call *call, const struct error *e)
{
    unsigned status = e->code == MILL_EINVAL                            ? 400
                      : e->code == MILL_ENOENT                          ? 404
                      : e->code == MILL_ENOSPC || e->code == MILL_EDOWN ? 503
                                                                        : 500;
    answer_error(call, status, e->message);
}
