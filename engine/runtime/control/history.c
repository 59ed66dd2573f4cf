#include "runtime/control/history.h"

#include <inttypes.h>

#include "base/memory.h"
#include "base/text.h"
#include "job/start/versions.h"
#include "job/start/withdrawn.h"
#include "pipeline/data/pack.h"

static void add_values(struct buffer *b, const char *name, const struct named_texts *list)
{
    pack_name(b, name);
    pack_map(b, list->count);
    for (uint32_t i = 0; i < list->count; i++) {
        pack_name(b, list->items[i].name);
        pack_string(b, list->items[i].text, list->items[i].size);
    }
}

static void add_names(struct buffer *b, const char *name, const struct named_texts *list)
{
    pack_name(b, name);
    pack_array(b, list->count);
    for (uint32_t i = 0; i < list->count; i++) {
        pack_name(b, list->items[i].name);
    }
}

static void add_modules(struct buffer *b, const struct named_texts *list)
{
    pack_name(b, "modules");
    pack_map(b, list->count);
    for (uint32_t i = 0; i < list->count; i++) {
        const struct named_text *m = &list->items[i];
        pack_name(b, m->name);
        pack_map(b, 2);
        pack_text(b, "path", m->path);
        pack_name(b, "text");
        pack_string(b, m->text, m->size);
    }
}

static void add_all_values(struct buffer *b, const struct source_text *s)
{
    add_values(b, "set", &s->args);
    add_values(b, "option", &s->overrides);
    add_names(b, "allow", &s->allow);
}

/* @param before  from versions_read_values_before; or NULL */
static void add_version(struct buffer *b, const struct source_text *s, uint32_t number,
                        bool with_text, const struct withdrawn *w, const struct source_text *before)
{
    uint64_t repair_from = number == 1 ? w->since : 0;
    OWNED char *hash = text_format("%016" PRIx64, source_text_hash(s));
    size_t begin = b->size;
    pack_text(b, "path", s->path);
    pack_text(b, "hash", hash);
    if (s->time_ms > 0) {
        pack_number(b, "time", s->time_ms);
    }
    if (s->first_epoch > 0) {
        pack_number(b, "epoch", (double)s->first_epoch);
    }
    if (repair_from > 0) {
        pack_number(b, "repair_from", (double)repair_from);
    }
    if (withdrawn_has(w, source_text_hash(s))) {
        pack_flag(b, "is_withdrawn", true);
    }
    if (!s->lacks_values) {
        add_all_values(b, s);
    }
    if (before != NULL) {
        pack_name(b, "values_before");
        pack_map(b, 4);
        pack_number(b, "replaced_in", (double)before->first_epoch);
        add_all_values(b, before);
    }
    if (with_text) {
        pack_name(b, "text");
        pack_string(b, s->text, s->size);
        add_modules(b, &s->modules);
    }
    pack_map_from(b, begin);
}

static int add_list(const struct data_folder *d, const struct withdrawn *w, struct buffer *into,
                    struct error *e)
{
    struct source_text text;
    OWNED_SOURCE_TEXT before = {0};
    size_t begin = into->size;
    int rc = versions_read_values_before(d->store, &before, e);
    if (rc != 0 && rc != MILL_ENOENT) {
        return rc;
    }
    bool has_before = rc == 0;
    for (uint8_t i = 0; i < VERSIONS_KEPT && (rc = versions_read(d->store, i, &text, e)) == 0;
         i++) {
        add_version(into, &text, i + 1u, false, w, i == 0 && has_before ? &before : NULL);
        source_text_deinit(&text);
    }
    pack_array_from(into, begin);
    return rc == MILL_ENOENT ? 0 : rc;
}

int history_answer(const struct data_folder *d, struct slice request, struct buffer *into,
                   struct error *e)
{
    double number = pack_find_number(request, "number", 0);
    OWNED_SOURCE_TEXT text = {0};
    if (d->store == NULL) {
        return error_set(e, MILL_ENOSPC,
                         "the data directory in %s is closed until the disk has room", d->path);
    }
    struct withdrawn w;
    int rc = withdrawn_read(d->store, &w, e);
    if (rc != 0) {
        return rc;
    }
    if (!(number > 0 && number <= UINT32_MAX)) {
        return add_list(d, &w, into, e);
    }
    rc = versions_get(d, (uint32_t)number, &text, e);
    if (rc == 0) {
        add_version(into, &text, (uint32_t)number, true, &w, NULL);
    }
    return rc;
}
