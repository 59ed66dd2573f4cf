#include "job/start/rollback_script.h"

#include "base/memory.h"
#include "job/start/versions.h"
#include "pipeline/state/meta.h"

/* Whether the store is being rolled back like this already. */
static bool is_kept(const struct identity_set *before, const struct identity *state)
{
    const struct identity *o = identity_numbered(before, IDENTITY_STATE, state->number);
    return o != NULL && o->version == state->version;
}

static int add(struct rollback_script *w, struct store *store, const struct identity *state,
               bool has_begun, struct error *e)
{
    struct source_text text;
    struct store_key key =
        has_begun ? meta_key_numbered(META_ROLLBACK_SCRIPT, state->number) : store_key_script(0);
    int rc = version_read(store, key, &text, e);
    if (rc != 0) {
        return rc == MILL_ENOENT ? error_set(e, MILL_ECORRUPT,
                                             "the data directory lacks the script that migrates "
                                             "the state of \"%s\" back",
                                             state->identity)
                                 : rc;
    }
    w->items = memory_grow(w->items, (w->count + 1) * sizeof *w->items);
    w->items[w->count++] = (struct host_back){
        .stage = state->index, .operator_id = state->back_operator, .source = text};
    return 0;
}

int rollback_script_find(struct rollback_script *w, struct store *store,
                         const struct identity_set *before, const struct identity_set *states,
                         struct error *e)
{
    int rc = 0;
    bool is_known = w->count > 0;
    for (uint32_t k = 0; k < states->count && rc == 0 && !is_known; k++) {
        const struct identity *i = &states->items[k];
        bool is_needed = i->is_present && i->back_operator > 0;
        rc = is_needed ? add(w, store, i, is_kept(before, i), e) : 0;
    }
    return rc;
}

int rollback_script_commit_into(const struct rollback_script *w, const struct identity_set *before,
                                const struct identity_set *states, struct store_batch *batch,
                                struct error *e)
{
    for (uint32_t k = 0; k < before->count; k++) {
        if (before->items[k].back_operator > 0) {
            meta_remove(batch, meta_key_numbered(META_ROLLBACK_SCRIPT, before->items[k].number));
        }
    }
    int rc = 0;
    for (uint32_t i = 0; i < w->count && rc == 0; i++) {
        const struct host_back *b = &w->items[i];
        uint16_t number = identity_find(states, IDENTITY_STATE, b->stage)->number;
        rc = version_put(batch, meta_key_numbered(META_ROLLBACK_SCRIPT, number), &b->source, e);
    }
    return rc;
}

void rollback_script_deinit(struct rollback_script *w)
{
    for (uint32_t i = 0; i < w->count; i++) {
        source_text_deinit(&w->items[i].source);
    }
    memory_free(w->items);
    *w = (struct rollback_script){0};
}
