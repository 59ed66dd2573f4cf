#include "runtime/run/fallback.h"

#include <string.h>

#include "base/clock.h"
#include "base/failpoint.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/data/pack.h"

#define MINUTE_MS      60000
#define TEXT_BYTES_MAX ((size_t)256 << 20)

static void add_choice(struct buffer *b, enum override_kind kind, const char *name)
{
    pack_array(b, 2);
    pack_name(b, override_option(kind));
    pack_name(b, name);
}

/* Appends the choices for going back: drop the states that the next script adds, empty those that
 * it replaces, and undo its renames. */
static void add_choices(struct buffer *b, const struct identity_set *now,
                        const struct identity_set *next)
{
    size_t begin = b->size;
    for (uint32_t k = 0; k < next->count; k++) {
        const struct identity *i = &next->items[k];
        if (i->category != IDENTITY_STATE || !i->is_present || identity_is_derived(i)) {
            continue;
        }
        const struct identity *old = identity_numbered(now, IDENTITY_STATE, i->number);
        const struct identity *replaced = identity_numbered(now, IDENTITY_STATE, i->predecessor);
        if (old == NULL && replaced != NULL && replaced->is_present) {
            add_choice(b, OVERRIDE_RESET_STATE, replaced->identity);
        } else if (old == NULL || !old->is_present) {
            add_choice(b, OVERRIDE_DROP_STATE, i->identity);
        } else if (strcmp(old->identity, i->identity) != 0) {
            OWNED char *names = text_format("%s=%s", old->identity, i->identity);
            add_choice(b, OVERRIDE_WAS, names);
        }
    }
    pack_array_from(b, begin);
}

static void make_request(struct buffer *b, const struct job *now, const struct job *next)
{
    buffer_init(b, LIMIT_CONTROL_REQUEST_BYTES);
    pack_map(b, 2);
    pack_number(b, "stored", 0);
    pack_name(b, "choices");
    add_choices(b, &now->identities, &next->identities);
}

static bool is_same(const struct job *a, const struct job *b)
{
    return a->script_hash == b->script_hash &&
           source_text_has_values_of(a->options.source, b->options.source);
}

struct fallback *fallback_create(const struct job *now, const struct job *next)
{
    OWNED_BUFFER bytes = {.max = TEXT_BYTES_MAX};
    struct source_text script;
    if (is_same(now, next) || source_text_encode(now->options.source, &bytes) != 0 ||
        source_text_decode(buffer_slice(&bytes), &script, NULL) != 0) {
        return NULL;
    }
    memory_free(script.path);
    script.path = memory_text(now->options.source->path);
    struct fallback *f = memory_zero(1, sizeof *f);
    f->script = script;
    make_request(&f->request, now, next);
    return f;
}

void fallback_destroy(struct fallback *f)
{
    while (f != NULL) {
        struct fallback *earlier = f->earlier;
        source_text_deinit(&f->script);
        buffer_deinit(&f->request);
        memory_free(f);
        f = earlier;
    }
}

void fallback_push(struct fallback **list, struct fallback *f, uint64_t epoch)
{
    if (f != NULL) {
        uint64_t ms = failpoint_limit("TIDEMILL_TEST_FALLBACK_MS", MINUTE_MS);
        f->since = epoch;
        f->until_us = clock_elapsed_us() + (int64_t)ms * 1000;
        f->earlier = *list;
        *list = f;
    }
}

struct fallback *fallback_pop(struct fallback **list)
{
    struct fallback *f = *list;
    if (f != NULL) {
        *list = f->earlier;
        f->earlier = NULL;
    }
    return f;
}

void fallback_expire(struct fallback **list)
{
    while (*list != NULL && (*list)->until_us > clock_elapsed_us()) {
        list = &(*list)->earlier;
    }
    fallback_destroy(*list);
    *list = NULL;
}

int fallback_retire(struct driver *d, struct error *e)
{
    if (driver_is_in_background(d)) {
        return 0;
    }
    driver_drop(d);
    if (pool_stop(&d->pool)) {
        return 0;
    }
    int rc = delta_begin(&d->commit.delta, d->job->data->last.number + 1, e);
    return rc == 0 ? 1 : rc;
}
