/*
 * Sorts rows by key for functions of the script that get a whole batch. It is a shuffle with one
 * key group, so rows beyond its budget go to disk. Contracts are in base/tidemill_ffi.h.
 */
#include <string.h>

#include "base/memory.h"
#include "pipeline/data/cell.h"
#include "pipeline/flow/merge.h"
#include "pipeline/flow/shuffle.h"

#define BYTES_MAX (16 * MIB) /* in memory */

struct mill_sorter {
    char *folder;
    struct mill_shuffle shuffle;
    struct merge merge;
    struct buffer key; /* of the last row that was read; while rows are added: as it is sorted */
    uint64_t added;
    bool is_descending;
    bool is_merged;
    struct error error;
};

struct mill_sorter *mill_sorter_create(const char *folder, bool is_descending)
{
    struct mill_sorter *s = memory_zero(1, sizeof *s);
    s->folder = memory_text(folder);
    s->is_descending = is_descending;
    shuffle_init(&s->shuffle, s->folder, BYTES_MAX);
    buffer_init(&s->key, LIMIT_KEY_BYTES_MAX);
    return s;
}

void mill_sorter_free(struct mill_sorter *s)
{
    if (s->is_merged) {
        merge_close(&s->merge);
    }
    shuffle_deinit(&s->shuffle);
    buffer_deinit(&s->key);
    memory_free(s->folder);
    memory_free(s);
}

/* Keys sort like their bytes. Append bytes that sort in the reverse order: a key then comes after
 * the longer keys that begin with it. */
static void reverse(struct buffer *into, const struct buffer *key)
{
    for (size_t i = 0; i < key->size; i++) {
        uint8_t byte = (uint8_t) ~(uint8_t)key->data[i];
        (void)!buffer_append_byte(into, byte);
        if (byte == 0xff) {
            (void)!buffer_append_byte(into, 0);
        }
    }
    (void)!buffer_append(into, "\xff\xff", 2);
}

int mill_sorter_add(struct mill_sorter *s, const struct buffer *key, uint32_t input,
                    const struct buffer *row)
{
    buffer_clear(&s->key);
    if (s->is_descending) {
        reverse(&s->key, key);
    } else {
        (void)!buffer_append(&s->key, key->data, key->size);
    }
    if (s->key.failed || key->failed || row->failed) {
        return error_set(&s->error, MILL_ELIMIT,
                         "a key is longer than 64 KiB, or a row is larger than 16 MiB");
    }
    struct shuffle_entry entry = {
        .key = s->key.data,
        .key_size = (uint32_t)s->key.size,
        .input = (uint16_t)input,
        .origin = s->added++,
        .cell = cell_bytes(MILL_PACKED, buffer_slice(row)),
    };
    int rc = shuffle_add_entry(&s->shuffle, &entry);
    if (rc == MILL_ELIMIT) {
        return error_set(&s->error, rc, "a row is larger than 16 MiB");
    }
    if (rc != 0) {
        s->error = s->shuffle.error;
    }
    return rc;
}

static int begin(struct mill_sorter *s)
{
    static const uint32_t shard = 0;
    struct mill_shuffle *all[] = {&s->shuffle};
    buffer_clear(&s->key);
    int rc = merge_open(&s->merge, all, 1, shard, &s->error);
    s->is_merged = rc == 0;
    return rc;
}

int mill_sorter_next(struct mill_sorter *s, struct mill_sorted *row)
{
    const struct shuffle_entry *entry = NULL;
    int rc = s->is_merged ? 0 : begin(s);
    if (rc != 0) {
        return rc;
    }
    rc = merge_next(&s->merge, &entry, &s->error);
    if (rc != 1) {
        return rc;
    }
    row->is_first =
        s->key.size != entry->key_size || memcmp(s->key.data, entry->key, entry->key_size) != 0;
    if (row->is_first) {
        buffer_clear(&s->key);
        (void)!buffer_append(&s->key, entry->key, entry->key_size); /* it fitted before */
    }
    row->input = entry->input;
    row->ptr = entry->cell.ptr;
    row->len = entry->cell.len;
    return 1;
}

const char *mill_sorter_error(const struct mill_sorter *s)
{
    return s->error.message;
}
