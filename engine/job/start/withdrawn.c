#include "job/start/withdrawn.h"

#include "job/start/script_link.h"
#include "pipeline/state/meta.h"

#define VALUE_BYTES_MAX ((1 + VERSIONS_KEPT) * sizeof(uint64_t))

int withdrawn_read(struct store *store, struct withdrawn *w, struct error *e)
{
    OWNED_BUFFER value = {.max = VALUE_BYTES_MAX};
    *w = (struct withdrawn){0};
    int rc = meta_find(store, meta_key(META_GONE_BACK), &value, e);
    if (rc != 1) {
        return rc;
    }
    struct reader in = reader_of(buffer_slice(&value));
    w->since = reader_u64(&in);
    while (!in.failed && reader_left(&in) > 0 && w->count < VERSIONS_KEPT) {
        w->hashes[w->count++] = reader_u64(&in);
    }
    return in.failed ? error_set(e, MILL_ECORRUPT,
                                 "the list of withdrawn scripts in the data directory is damaged")
                     : 0;
}

bool withdrawn_has(const struct withdrawn *w, uint64_t hash)
{
    bool has = false;
    for (uint32_t i = 0; i < w->count; i++) {
        has = has || w->hashes[i] == hash;
    }
    return has;
}

static struct withdrawn go_back(const struct withdrawn *before, struct withdrawn_change c)
{
    struct withdrawn w = {.since = c.since};
    bool goes_further = before->since != 0 && !withdrawn_has(before, c.to);
    if (goes_further && before->since < c.since) {
        w.since = before->since;
    }
    if (c.from != c.to) { /* else only its values were wrong */
        w.hashes[w.count++] = c.from;
    }
    for (uint32_t i = 0; i < before->count && w.count < VERSIONS_KEPT; i++) {
        if (before->hashes[i] != c.to && before->hashes[i] != c.from) {
            w.hashes[w.count++] = before->hashes[i];
        }
    }
    return w;
}

/* Keep the withdrawn texts of other files than the new script's. These files may still have such a
 * text, and a service starts with its own file. */
static int go_on(struct store *store, const struct withdrawn *before, const struct source_text *to,
                 struct withdrawn *w, struct error *e)
{
    int rc = 0;
    struct source_text kept;
    for (uint8_t slot = 0; before->count > 0 && slot < VERSIONS_KEPT &&
                           (rc = versions_read(store, slot, &kept, e)) == 0;
         slot++) {
        uint64_t hash = source_text_hash(&kept);
        if (withdrawn_has(before, hash) && hash != source_text_hash(to) &&
            !script_link_leads_to(to, kept.path)) {
            w->hashes[w->count++] = hash;
        }
        source_text_deinit(&kept);
    }
    return rc == MILL_ENOENT ? 0 : rc;
}

int withdrawn_commit_into(struct store *store, struct store_batch *batch,
                          struct withdrawn_change change, const struct source_text *to,
                          struct error *e)
{
    if (!change.goes_back && change.from == change.to) {
        return 0;
    }
    struct withdrawn before;
    struct withdrawn w = {0};
    int rc = withdrawn_read(store, &before, e);
    if (rc == 0 && change.goes_back) {
        w = go_back(&before, change);
    } else if (rc == 0) {
        rc = go_on(store, &before, to, &w, e);
    }
    if (rc != 0) {
        return rc;
    }
    if (!change.goes_back && w.count == 0) {
        meta_remove(batch, meta_key(META_GONE_BACK));
        return 0;
    }
    char value[VALUE_BYTES_MAX];
    bytes_put_u64(value, w.since);
    for (uint32_t i = 0; i < w.count; i++) {
        bytes_put_u64(&value[(1 + i) * sizeof(uint64_t)], w.hashes[i]);
    }
    meta_put(batch, meta_key(META_GONE_BACK),
             (struct slice){value, (1 + w.count) * sizeof(uint64_t)});
    return 0;
}
