#include "job/start/catalog/catalog.h"

#include "base/memory.h"
#include "pipeline/flow/state_versions.h"

/* --- finding --- */

const struct identity *catalog_find(const struct identity_set *set, const struct identity *like)
{
    for (uint32_t k = 0; k < set->count; k++) {
        const struct identity *i = &set->items[k];
        if (i->category != like->category ||
            strcmp(identity_origin(i), identity_origin(like)) != 0) {
            continue;
        }
        /* A state of another form has another changelog. */
        if (i->category != IDENTITY_STATE ||
            (strcmp(i->kind, like->kind) == 0 && strcmp(i->detail, like->detail) == 0)) {
            return i;
        }
    }
    return NULL;
}

const struct catalog_entry *catalog_entry_of(const struct catalog *c, const struct identity *like)
{
    const struct identity *i = c == NULL ? NULL : catalog_find(&c->members, like);
    return i == NULL ? NULL : &c->entries[i - c->members.items];
}

bool catalog_fits(const struct catalog *c, const struct job *job)
{
    for (uint32_t k = 0; c != NULL && k < job->identities.count; k++) {
        const struct identity *own = &job->identities.items[k];
        const struct identity *i = catalog_find(&c->members, own);
        if (own->is_present &&
            (i == NULL || !i->is_present || strcmp(i->identity, own->identity) != 0 ||
             i->version_before != own->version_before)) {
            return false;
        }
    }
    return true;
}

/* --- creating --- */

static struct catalog *create(const struct identity_set *members, const struct source_text *script,
                              const struct catalog *before)
{
    struct catalog *c = memory_zero(1, sizeof *c);
    c->script = *script;
    for (uint32_t k = 0; k < members->count; k++) {
        identity_set_add_copy(&c->members, &members->items[k]);
    }
    for (uint32_t k = 0; before != NULL && k < before->members.count; k++) {
        if (catalog_find(members, &before->members.items[k]) == NULL) {
            identity_set_add_copy(&c->members, &before->members.items[k])->is_present = false;
        }
    }
    c->entries = memory_zero(c->members.count + 1, sizeof *c->entries);
    for (uint32_t k = 0; k < c->members.count; k++) {
        struct identity *i = &c->members.items[k];
        const struct catalog_entry *entry = catalog_entry_of(before, i);
        c->entries[k].is_revived = entry != NULL && entry->is_revived;
        i->back_operator = i->is_present ? i->back_operator : 0;
    }
    return c;
}

struct catalog *catalog_create(const struct job *job, const struct catalog *before)
{
    /* A catalog of an earlier release lacks derived states, whose origins are used all the same. */
    OWNED_IDENTITIES members = {0};
    for (uint32_t k = 0; k < job->identities.count; k++) {
        identity_set_add_copy(&members, &job->identities.items[k]);
    }
    for (uint32_t k = 0; k < job->changes.before.count; k++) {
        const struct identity *stored = &job->changes.before.items[k];
        if (identity_is_derived(stored) && catalog_find(&members, stored) == NULL) {
            identity_set_add_copy(&members, stored)->is_present = false;
        }
    }
    struct catalog *c = create(&members, job->options.source, before);
    for (uint32_t i = 0; i < job->rollback_script.count; i++) {
        const struct host_back *back = &job->rollback_script.items[i];
        const struct identity *state = identity_find(&c->members, IDENTITY_STATE, back->stage);
        source_text_copy(&c->entries[state - c->members.items].back, &back->source);
    }
    return c;
}

/* Any shard may have committed values in the form that `now` gives them. */
static int take_back(struct catalog *c, uint32_t at, const struct catalog *earlier,
                     const struct catalog *now, struct error *e)
{
    struct identity *state = &c->members.items[at];
    const struct identity *left = catalog_find(&now->members, state);
    const struct source_text *back = &earlier->entries[at].back;
    if (left == NULL || !left->is_present) {
        c->entries[at].is_revived = true;
    } else if (state_version_match(left, state, NULL) == 0) {
        back = left->version == state->version ? &catalog_entry_of(now, left)->back : &now->script;
    } else {
        return error_set(e, MILL_EREFUSED, "no %s brings the state of \"%s\" from version %d to %d",
                         left->version > state->version ? "migrate_back" : "migrate",
                         left->identity, left->version, state->version);
    }
    if (state->back_operator > 0) {
        source_text_copy(&c->entries[at].back, back);
    }
    return 0;
}

struct catalog *catalog_create_back(const struct catalog *earlier, const struct catalog *now,
                                    struct error *e)
{
    struct catalog *c = create(&earlier->members, &earlier->script, now);
    c->can_halt = earlier->can_halt;
    for (uint32_t k = 0; k < earlier->members.count; k++) {
        const struct identity *i = &c->members.items[k];
        if (i->category == IDENTITY_STATE && i->is_present &&
            take_back(c, k, earlier, now, e) != 0) {
            catalog_destroy(c);
            return NULL;
        }
    }
    return c;
}

void catalog_destroy(struct catalog *c)
{
    if (c == NULL) {
        return;
    }
    for (uint32_t k = 0; k < c->members.count; k++) {
        source_text_deinit(&c->entries[k].back);
    }
    identity_set_deinit(&c->members);
    memory_free(c->entries);
    memory_free(c);
}

/* --- as bytes --- */

int catalog_encode(const struct catalog *c, struct buffer *into)
{
    OWNED_BUFFER field = {.max = into->max};
    int rc = identity_members_encode(&c->members, &field);
    rc = rc == 0 ? bytes_add_string(into, field.data, field.size) : rc;
    rc = rc == 0 ? bytes_add_u8(into, c->can_halt) : rc;
    for (uint32_t k = 0; k < c->members.count && rc == 0; k++) {
        const struct identity *i = &c->members.items[k];
        buffer_clear(&field);
        rc = i->back_operator > 0 ? source_text_encode(&c->entries[k].back, &field) : 0;
        rc = rc == 0 ? bytes_add_u8(into, (uint8_t)i->migrates) : rc;
        rc = rc == 0 ? bytes_add_u8(into, c->entries[k].is_revived) : rc;
        rc = rc == 0 ? bytes_add_string(into, field.data, field.size) : rc;
    }
    return rc == 0 ? identity_lineages_encode(&c->members, into) : rc;
}

struct catalog *catalog_decode(struct slice bytes, const struct source_text *script)
{
    struct reader in = reader_of(bytes);
    struct catalog *c = memory_zero(1, sizeof *c);
    int rc = identity_members_decode(reader_string(&in), &c->members, NULL);
    c->script = *script;
    c->can_halt = reader_u8(&in) != 0;
    c->entries = memory_zero(c->members.count + 1, sizeof *c->entries);
    uint32_t state_count = 0;
    for (uint32_t k = 0; k < c->members.count && rc == 0; k++) {
        struct identity *i = &c->members.items[k];
        state_count += i->category == IDENTITY_STATE && i->is_present;
        i->migrates = (enum graph_migrates)(reader_u8(&in) & 3);
        c->entries[k].is_revived = reader_u8(&in) != 0;
        struct slice back = reader_string(&in);
        rc = i->back_operator > 0 ? source_text_decode(back, &c->entries[k].back, NULL) : 0;
    }
    if (rc == 0 && reader_left(&in) > 0) { /* earlier versions write no lineages */
        identity_lineages_read(&in, &c->members);
    } else {
        identity_set_mark_legacy(&c->members);
    }
    if (rc != 0 || in.failed || state_count > LIMIT_STAGES_MAX) {
        catalog_destroy(c);
        return NULL;
    }
    return c;
}
