#include "job/start/catalog/catalog_store.h"

#include "base/memory.h"
#include "base/text.h"
#include "pipeline/stage/migration.h"
#include "pipeline/stage/state_form.h"
#include "pipeline/state/meta.h"

/* Only the votes can say that a migration is over. The instance's shards give an estimate. */
static void set_progress(const struct job *job, struct identity *state, bool is_over)
{
    uint32_t shards = SHARDS_ALL & ~job->options.basis.stale_shards;
    if (is_over) {
        state->changed_percent = 100;
    } else if (state->version_before > 0 && shards != 0) {
        struct migration_progress p =
            migration_read_shards(job->data->store, state->number, state->version, 0, shards);
        state->changed_percent = (uint8_t)(p.percent < 100 ? p.percent : 99);
        state->has_failed = p.failed > 0;
    }
}

/* Keep a member that only the store knows, unless it is a state: an output may still have rows in
 * the store. A derived state is left to the match, because the catalog may be of a release that did
 * not add it. */
static void keep_or_drop(struct job *job, const struct identity *stored)
{
    struct job_changes *changes = &job->changes;
    if (identity_is_derived(stored) &&
        catalog_entry_of(job->options.basis.catalog, stored) == NULL) {
        identity_set_add_copy(&changes->before, stored)->is_present = true;
    } else if (stored->category != IDENTITY_STATE) {
        struct identity *kept = identity_set_add_copy(&changes->before, stored);
        kept->is_present = false;
        kept->rank = 0; /* the other instances do not know it */
    } else if (changes->dropped_count < LIMIT_STAGES_MAX) {
        changes->dropped[changes->dropped_count++] = stored->number;
        changes->is_decided = true;
    }
}

int catalog_store_number(struct job *job, const struct identity_set *stored, struct error *e)
{
    const struct job_basis *basis = &job->options.basis;
    struct identity_set *set = &job->changes.before;
    uint32_t state_count = 0;
    *set = (struct identity_set){.next_number = stored->next_number};
    for (uint32_t k = 0; k < basis->catalog->members.count; k++) {
        const struct identity *member = &basis->catalog->members.items[k];
        const struct identity *local = catalog_find(stored, member);
        if (member->category == IDENTITY_STATE && !member->is_present) {
            continue;
        }
        if (local == NULL && set->next_number > LIMIT_NUMBERS_MAX) {
            return error_set(e, MILL_EREFUSED,
                             "the data directory has registered %d sources, operators and outputs, "
                             "which is the limit; start this instance with --fresh",
                             LIMIT_NUMBERS_MAX);
        }
        struct identity *i = identity_set_add_copy(set, member);
        i->number = local != NULL ? local->number : set->next_number++;
        if (i->category == IDENTITY_STATE) {
            set_progress(job, i, basis->is_migrated[state_count++]);
        }
    }
    for (uint32_t k = 0; k < stored->count; k++) {
        const struct identity *local = &stored->items[k];
        if (identity_numbered(set, local->category, local->number) == NULL) {
            keep_or_drop(job, local);
        }
    }
    return 0;
}

void catalog_store_give_origins(struct job *job)
{
    const struct identity_set *before = &job->changes.before;
    for (uint32_t k = 0; k < job->identities.count; k++) {
        struct identity *i = &job->identities.items[k];
        const struct identity *old = identity_numbered(before, i->category, i->number);
        if (old != NULL && strcmp(identity_origin(old), identity_origin(i)) != 0) {
            i->origin = memory_text(identity_origin(old));
        }
        for (uint32_t n = 2;
             old == NULL && (catalog_find(before, i) != NULL ||
                             catalog_entry_of(job->options.basis.catalog, i) != NULL);
             n++) {
            memory_free(i->origin);
            i->origin = text_format("%s@%u", i->identity, n);
        }
    }
}

void catalog_store_find_backs(struct job *job)
{
    const struct catalog *c = job->options.basis.catalog;
    struct rollback_script *backs = &job->rollback_script;
    bool is_filled = backs->count > 0;
    for (uint32_t k = 0; k < job->identities.count && !is_filled; k++) {
        const struct identity *i = &job->identities.items[k];
        if (!i->is_present || i->back_operator == 0) {
            continue;
        }
        bool has_begun = catalog_find(&c->members, i)->version == i->version;
        struct source_text text = has_begun ? catalog_entry_of(c, i)->back : c->script;
        text.allow = job->options.source->allow; /* not another instance's --allow */
        backs->items = memory_grow(backs->items, (backs->count + 1) * sizeof *backs->items);
        struct host_back *back = &backs->items[backs->count++];
        *back = (struct host_back){.stage = i->index, .operator_id = i->back_operator};
        source_text_copy(&back->source, &text);
    }
}

int catalog_store_reserve(const struct job *job, struct error *e)
{
    OWNED_IDENTITIES stored = {0};
    int rc = state_subject_identities(job->data->store, &stored, e);
    uint32_t count = stored.count;
    for (uint32_t k = 0; k < job->identities.count && rc == 0; k++) {
        const struct identity *i = &job->identities.items[k];
        if (identity_numbered(&stored, i->category, i->number) == NULL) {
            identity_set_add_copy(&stored, i)->is_present = false;
        }
    }
    if (stored.count > count) {
        OWNED_BATCH *batch = store_batch_create();
        OWNED_BUFFER value = {.max = UINT32_MAX};
        stored.next_number = job->identities.next_number;
        rc = identity_set_encode(&stored, &value);
        meta_put(batch, meta_key(META_GRAPH), buffer_slice(&value));
        rc = rc == 0 ? store_write(job->data->store, batch, true, e) : rc;
    }
    return rc;
}
