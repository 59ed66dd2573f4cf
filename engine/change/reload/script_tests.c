#include "change/reload/script_tests.h"

#include "base/memory.h"
#include "change/reload/own_command.h"

static struct texts make_arguments(const struct source_text *s)
{
    struct texts list = {NULL, 0};
    texts_add(&list, memory_text("test"));
    texts_add(&list, memory_text("--if-any"));
    for (uint32_t i = 0; i < s->args.count; i++) {
        const struct named_text *set = &s->args.items[i];
        texts_add(&list, text_format("--set=%s=%s", set->name, set->text));
    }
    for (uint32_t i = 0; i < s->allow.count; i++) {
        texts_add(&list, text_format("--allow=%s", s->allow.items[i].name));
    }
    texts_add(&list, memory_text("--"));
    texts_add(&list, memory_text(s->path));
    return list;
}

int script_tests_run(struct trials *all, const struct source_text *script, struct error *e)
{
    OWNED_BUFFER output = {.max = OWN_COMMAND_OUTPUT_MAX};
    OWNED_TEXTS words = make_arguments(script);
    int code = own_command_run(all, &words, 0, &output, e);
    return code <= 0 ? code
                     : error_set(e, MILL_EFAILED, "the tests of %s fail:\n%.*s", script->path,
                                 (int)output.size, output.data == NULL ? "" : output.data);
}
