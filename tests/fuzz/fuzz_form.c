/* Goal: any bytes are safe as a form, a signature, a location, a packed answer or a batch of
 * requests, and a form in UTF-8 gives JSON. The first line of the input is the header for it. */
#include "base/check.h"
#include "connectors/sockets/form.h"
#include "connectors/sockets/signature.h"
#include "fuzz/fuzz.h"
#include "pipeline/client/answer_body.h"
#include "pipeline/client/http_redirect.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_lines.h"
#include "pipeline/source/requests.h"

static void read_form(const char *type, struct slice body)
{
    OWNED_BUFFER json = {.max = 64 * body.size + 64};
    OWNED_BUFFER lines = {.max = json.max};
    struct form form = {0};
    size_t at = 0;
    if (form_is_body(type, body) && form_read(&form, type, body) == NULL) {
        form_to_json(&form, NULL, &json);
        bool is_payload = form.count == 1 && slice_is(form.fields[0].name, "payload");
        (void)json_make_utf8(&json, 0);
        check(is_payload || json_lines_split(&lines, buffer_slice(&json), &at) == NULL);
    }
    form_deinit(&form);
}

static void read_batch(struct slice batch)
{
    struct arena arena = {0};
    size_t size = batch.size;
    const struct request_list *list = requests_unpack(&batch, &arena);
    check(batch.size <= size && requests_find(list, batch.size).size == 0);
    check(requests_find(list, 0).size <= size);
    arena_deinit(&arena);
}

static void read_signature(const char *text, struct slice body)
{
    for (enum signature_scheme scheme = 0; scheme < SIGNATURE_SCHEME_COUNT; scheme++) {
        struct signature_rule rule = {scheme, INT64_MAX, NULL};
        check(signature_open(&rule, "secret", NULL) == 0);
        check(signature_check(&rule, &(struct signed_request){text, "1", text, body}, 0) != NULL);
        check(signature_check(&rule, &(struct signed_request){"", text, NULL, body}, 0) != NULL);
        signature_close(&rule);
        (void)signature_open(&rule, text, NULL);
        signature_close(&rule);
    }
}

static void read_answer(const char *coding, struct slice body)
{
    OWNED_BUFFER bytes = {.max = 64 * KIB};
    struct error e;
    if (buffer_append(&bytes, body.data, body.size) == 0) {
        (void)answer_body_unpack(&bytes, coding, &e);
        check(bytes.size <= 64 * KIB);
    }
    (void)answer_body_is_page(body, body.size % 2 == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const char *text = (const char *)data;
    const char *newline = size == 0 ? NULL : memchr(text, '\n', size);
    size_t head = newline == NULL ? 0 : (size_t)(newline - text);
    OWNED char *type = memory_copy(size == 0 ? "" : text, head);
    struct slice body = {size == 0 ? "" : text + head + (newline != NULL),
                         size - head - (newline != NULL)};
    read_form(type, body);
    read_batch(body);
    read_signature(type, body);
    read_answer(type, body);
    check(http_redirect_judge("https://a.test/", type) != HTTP_REDIRECT_SAME_ORIGIN ||
          strcasestr(type, "a.test") != NULL);
    return 0;
}
