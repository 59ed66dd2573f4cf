#include "job/start/versions.h"

#include <inttypes.h>

#include "job/start/data_open.h"

#define TEXT_BYTES_MAX ((size_t)256 << 20)

int version_read(struct store *store, struct store_key key, struct source_text *text,
                 struct error *e)
{
    OWNED_BUFFER value = {.max = TEXT_BYTES_MAX};
    int rc = meta_find(store, key, &value, e);
    return rc == 1 ? source_text_decode(buffer_slice(&value), text, e) : rc == 0 ? MILL_ENOENT : rc;
}

int version_put(struct store_batch *batch, struct store_key key, const struct source_text *text,
                struct error *e)
{
    OWNED_BUFFER value = {.max = TEXT_BYTES_MAX};
    int rc = source_text_encode(text, &value);
    if (rc != 0) {
        return error_set(e, rc, "the script and its modules are too large to be stored");
    }
    meta_put(batch, key, buffer_slice(&value));
    return 0;
}

int versions_read(struct store *store, uint8_t slot, struct source_text *text, struct error *e)
{
    return version_read(store, store_key_script(slot), text, e);
}

int versions_find(struct store *store, uint64_t hash, uint8_t *slot, struct error *e)
{
    for (*slot = 0; *slot < VERSIONS_KEPT; (*slot)++) {
        OWNED_SOURCE_TEXT text = {0};
        int rc = versions_read(store, *slot, &text, e);
        if (rc == MILL_ENOENT) {
            break;
        }
        if (rc != 0) {
            return rc;
        }
        if (source_text_hash(&text) == hash) {
            return 0;
        }
    }
    *slot = VERSIONS_KEPT;
    return 0;
}

/* Free slot 0: move each version before `slot` to the next slot, which overwrites `slot`. */
static int move_down(struct store *store, struct store_batch *batch, uint8_t slot, struct error *e)
{
    int rc = 1;
    for (uint8_t i = 0; i < slot && rc == 1; i++) {
        OWNED_BUFFER value = {.max = TEXT_BYTES_MAX};
        rc = meta_find(store, store_key_script(i), &value, e);
        if (rc == 1) {
            meta_put(batch, store_key_script((uint8_t)(i + 1)), buffer_slice(&value));
        }
    }
    return rc == 1 ? 0 : rc;
}

int versions_read_values_before(struct store *store, struct source_text *text, struct error *e)
{
    return version_read(store, meta_key(META_VALUES_BEFORE), text, e);
}

void versions_forget_values(struct store_batch *batch)
{
    meta_remove(batch, meta_key(META_VALUES_BEFORE));
}

int versions_commit_into(struct store *store, struct store_batch *batch,
                         const struct source_text *text, uint64_t epoch, struct error *e)
{
    struct source_text entry = *text; /* borrows all texts */
    uint8_t slot = 0;
    int rc = versions_find(store, source_text_hash(text), &slot, e);
    entry.first_epoch = epoch;
    if (rc == 0 && slot == 0) { /* the same text, with another path or other values */
        OWNED_SOURCE_TEXT newest = {0};
        rc = versions_read(store, 0, &newest, e);
        if (rc == 0) {
            entry.time_ms = newest.time_ms;
            entry.first_epoch = newest.first_epoch;
            newest.first_epoch = epoch;
            if (!newest.lacks_values && !source_text_has_values_of(&newest, text)) {
                rc = version_put(batch, meta_key(META_VALUES_BEFORE), &newest, e);
            }
        }
    } else {
        versions_forget_values(batch);
    }
    uint8_t moved = slot < VERSIONS_KEPT ? slot : VERSIONS_KEPT - 1;
    rc = rc == 0 ? move_down(store, batch, moved, e) : rc;
    return rc == 0 ? version_put(batch, store_key_script(0), &entry, e) : rc;
}

int versions_note_origin(struct store *store, struct store_batch *batch,
                         const struct source_text *text, bool is_reloaded, struct error *e)
{
    OWNED_SOURCE_TEXT newest = {0};
    int rc = versions_read(store, 0, &newest, e);
    if (rc != 0) {
        return rc == MILL_ENOENT ? 0 : rc;
    }
    bool differs = !source_text_has_values_of(&newest, text);
    if (differs && is_reloaded) {
        meta_put(batch, meta_key(META_VALUES_RELOADED), (struct slice){"", 0});
    } else if (differs) {
        meta_remove(batch, meta_key(META_VALUES_RELOADED));
    }
    return 0;
}

bool versions_has_reloaded_values(struct store *store)
{
    return meta_has(store, META_VALUES_RELOADED, NULL) == 1;
}

static int refuse(const struct data_folder *d, uint32_t number, struct error *e)
{
    struct source_text text;
    uint32_t count = 0;
    while (count < VERSIONS_KEPT && versions_read(d->store, (uint8_t)count, &text, NULL) == 0) {
        source_text_deinit(&text);
        count++;
    }
    return error_set(e, MILL_EINVAL,
                     "there is no version %" PRIu32 ": %s keeps %" PRIu32
                     " version%s of the script; 1 is the newest",
                     number, d->path, count, count == 1 ? "" : "s");
}

int versions_get(const struct data_folder *d, uint32_t number, struct source_text *text,
                 struct error *e)
{
    bool is_kept = number >= 1 && number <= VERSIONS_KEPT;
    int rc = is_kept ? versions_read(d->store, (uint8_t)(number - 1), text, e) : MILL_ENOENT;
    return rc == MILL_ENOENT ? refuse(d, number, e) : rc;
}

int versions_read_stored(const char *data_folder, uint32_t number, struct source_text *text,
                         struct error *e)
{
    struct data_folder d;
    int rc = data_folder_open_existing(&d, data_folder, e);
    if (rc == 0) {
        rc = versions_get(&d, number, text, e);
        data_folder_close(&d);
    }
    return rc;
}
