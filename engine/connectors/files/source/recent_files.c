#include "connectors/files/source/recent_files.h"

#include <string.h>

#include "base/memory.h"
#include "base/search.h"
#include "connectors/files/source/file_plan.h"
#include "pipeline/state/meta.h"

struct recent_entry {
    uint32_t serial;
    int64_t noted_ms;
};

void recent_files_deinit(struct recent_files *x)
{
    memory_free(x->items);
    *x = (struct recent_files){0};
}

void recent_files_note(struct recent_files *x, uint32_t serial)
{
    uint32_t at = SEARCH_COUNT(i, x->count, x->items[i].serial < serial);
    if (at == x->count || x->items[at].serial != serial) {
        x->items = memory_room(x->items, x->count, &x->capacity, sizeof *x->items);
        memmove(x->items + at + 1, x->items + at, (x->count++ - at) * sizeof *x->items);
    }
    x->items[at] = (struct recent_entry){serial, x->clock_ms};
}

int recent_files_load(struct recent_files *x, struct store *store, uint16_t source, struct error *e)
{
    int rc = 0;
    FOR_EACH_META (m, store, META_WATERMARK, &rc, e) {
        if (m.suffix.size == META_PARTITION_BYTES && bytes_get_u16(m.suffix.data + 2) == source) {
            recent_files_note(x, (uint32_t)bytes_get_u64(m.suffix.data + 4));
        }
    }
    return rc;
}

bool recent_files_pass(struct recent_files *x, int64_t passed_ms, int64_t idle_ms)
{
    uint32_t count = x->count;
    x->clock_ms += passed_ms;
    x->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (x->clock_ms - x->items[i].noted_ms <= idle_ms) {
            x->items[x->count++] = x->items[i];
        }
    }
    return x->count < count;
}

void recent_files_each(const struct recent_files *x, const struct file_registry *r,
                       source_partition_fn fn, void *context)
{
    uint32_t at = 0;
    for (uint32_t i = 0; i < x->count; i++) {
        uint32_t serial = x->items[i].serial;
        if (at >= r->count || r->files[at].serial != serial) { /* mostly it is the next one */
            at = file_registry_place(r, serial);
        }
        if (at < r->count && r->files[at].serial == serial) {
            file_partition_tell(&r->files[at++], fn, context);
        }
    }
}
