#include "pipeline/output/files/adoption.h"

#include <string.h>

#include "base/log.h"
#include "pipeline/state/meta.h"

#define STORES_BYTES_MAX ((size_t)64 * 1024)

int adoption_load(struct adoption *a, struct store *store, const char *folder, bool is_open,
                  struct error *e)
{
    *a = (struct adoption){.is_open = is_open};
    buffer_init(&a->stores, STORES_BYTES_MAX);
    int rc = meta_find_named(store, META_ADOPTED, folder, &a->stores, e);
    if (rc == 1 && a->stores.size % STORE8_BYTES != 0) {
        rc = error_set(e, MILL_ECORRUPT, "the record of what was adopted in %s is damaged", folder);
    }
    return rc < 0 ? rc : 0;
}

bool adoption_takes(struct adoption *a, const char *store8)
{
    if (strlen(store8) != STORE8_BYTES) {
        return false;
    }
    for (size_t at = 0; at < a->stores.size; at += STORE8_BYTES) {
        if (memcmp(a->stores.data + at, store8, STORE8_BYTES) == 0) {
            return true;
        }
    }
    if (!a->is_open || buffer_append(&a->stores, store8, STORE8_BYTES) != 0) {
        return false;
    }
    a->is_changed = true;
    return true;
}

void adoption_put(const struct adoption *a, const char *folder, struct store_batch *batch)
{
    meta_put_named(batch, META_ADOPTED, folder, buffer_slice(&a->stores));
}

int adoption_save(struct adoption *a, struct store *store, const char *folder, struct error *e)
{
    if (!a->is_changed) {
        return 0;
    }
    OWNED_BATCH *batch = store_batch_create();
    adoption_put(a, folder, batch);
    int rc = store_write(store, batch, true, e);
    if (rc == 0) {
        log_warn("%s is taken over; files written from another data directory stay", folder);
        a->is_changed = false;
    }
    return rc;
}
