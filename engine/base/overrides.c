#include "base/overrides.h"

#include <string.h>

#include "base/check.h"
#include "base/log.h"
#include "base/text.h"

struct override_text {
    const char *option;
    const char *idle;
};

#define OVERRIDE_AS_TEXT(name, option, idle) {option, idle},
static const struct override_text texts[OVERRIDE_COUNT] = {OVERRIDES(OVERRIDE_AS_TEXT)};
#undef OVERRIDE_AS_TEXT

const char *override_option(enum override_kind kind)
{
    check(kind < OVERRIDE_COUNT);
    return texts[kind].option;
}

const char *override_idle(enum override_kind kind)
{
    check(kind < OVERRIDE_COUNT);
    return texts[kind].idle;
}

void override_report_idle(enum override_kind kind, const char *name)
{
    log_warn("%s %s has no effect: %s", override_option(kind), name, override_idle(kind));
}

enum override_kind override_of_option(const char *option)
{
    enum override_kind kind = 0;
    while (kind < OVERRIDE_COUNT && strcmp(texts[kind].option, option) != 0) {
        kind++;
    }
    return kind;
}

struct override *overrides_find_path(const struct overrides *list, enum override_kind kind,
                                     const char *path)
{
    for (uint32_t i = 0; list != NULL && i < list->count; i++) {
        if (list->items[i].kind == kind && text_same_path(list->items[i].name, path)) {
            return &list->items[i];
        }
    }
    return NULL;
}

void override_add_name(struct buffer *names, const char *name)
{
    if (names->failed || buffer_printf(names, "%s%s", names->size == 0 ? "" : ", ", name) != 0) {
        names->failed = true;
    }
}

int override_refuse(const struct override *c, const char *what, const struct buffer *names,
                    struct error *e)
{
    const char *option = override_option(c->kind);
    return names->size == 0
               ? error_set(e, MILL_EINVAL, "%s %s: there is no such %s, and there are no others",
                           option, c->name, what)
               : error_set(e, MILL_EINVAL, "%s %s: there is no such %s; choose from: %.*s%s",
                           option, c->name, what, (int)names->size, names->data,
                           names->failed ? ", and more" : "");
}

struct override *overrides_find(const struct overrides *list, enum override_kind kind,
                                const char *name)
{
    for (uint32_t i = 0; list != NULL && i < list->count; i++) {
        if (list->items[i].kind == kind && strcmp(list->items[i].name, name) == 0) {
            return &list->items[i];
        }
    }
    return NULL;
}
