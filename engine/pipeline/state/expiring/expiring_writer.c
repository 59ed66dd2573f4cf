#include "pipeline/state/expiring/expiring_writer.h"

#include "base/memory.h"
#include "base/profile/activity.h"
#include "pipeline/state/parts.h"

/* A block ends with the entry that reaches this size. It is read whole for one key, but a small one
 * packs badly. */
#define PLAIN_BLOCK_BYTES  (4 * KIB)
#define PACKED_BLOCK_BYTES (16 * KIB)
#define SLICE_BYTES        (256 * KIB)
#define SLICE_BLOCKS_MAX   (SLICE_BYTES / PLAIN_BLOCK_BYTES + 1)

struct expiring_open {
    struct buffer blocks; /* plain ones */
    struct buffer hashes;
    uint64_t first_ms;
    uint64_t last_ms;
    uint32_t surplus;
    uint32_t block_count;                /* of those that have ended */
    size_t starts[SLICE_BLOCKS_MAX + 1]; /* in `blocks` */
    uint16_t counts[SLICE_BLOCKS_MAX + 1];
    char groups[SLICE_BLOCKS_MAX + 1][EXPIRING_GROUPS_BYTES];
};

void expiring_writer_deinit(struct expiring_writer *w)
{
    for (size_t i = 0; i < EXPIRING_OPEN_MAX; i++) {
        if (w->open[i] != NULL) {
            buffer_deinit(&w->open[i]->blocks);
            buffer_deinit(&w->open[i]->hashes);
            memory_free(w->open[i]);
        }
    }
    value_codec_deinit(&w->codec);
}

static void end_block(struct expiring_open *s)
{
    check(s->block_count < SLICE_BLOCKS_MAX);
    s->starts[++s->block_count] = s->blocks.size;
    s->counts[s->block_count] = 0;
}

static void write_slice(struct expiring_writer *w, struct expiring_open *s,
                        struct store_batch *batch)
{
    WORKING_ON(WORK_STORE);
    char counts[SLICE_BLOCKS_MAX * sizeof(uint16_t)];
    char key[EXPIRING_BLOCK_KEY_BYTES];
    if (s->counts[s->block_count] > 0) {
        end_block(s);
    }
    struct expiring_directory d = {
        .first = {part_number(w->epoch, 0), w->note.last_block + 1},
        .first_ms = s->first_ms,
        .last_ms = s->last_ms,
        .bytes = (uint32_t)s->blocks.size,
        .surplus = s->surplus,
        .counts = {counts, s->block_count * sizeof(uint16_t)},
        .hashes = buffer_slice(&s->hashes),
        .groups = {(const char *)s->groups, s->block_count * EXPIRING_GROUPS_BYTES},
    };
    for (uint32_t i = 0; i < s->block_count; i++) {
        struct slice plain = {s->blocks.data + s->starts[i], s->starts[i + 1] - s->starts[i]};
        struct expiring_block block = {d.first.part, d.first.number + i};
        store_batch_put(batch, STORE_PARTS, expiring_block_key(&w->place, block, key),
                        w->packs ? value_codec_pack(&w->codec, plain, EXPIRING_BLOCK_PACKED)
                                 : plain);
        bytes_put_u16(counts + i * sizeof(uint16_t), s->counts[i]);
    }
    expiring_directory_put(&w->place, &d, &w->note, batch);
    if (w->index != NULL && !expiring_index_add(w->index, &d)) {
        w->index = NULL;
    }
    buffer_clear(&s->blocks);
    buffer_clear(&s->hashes);
    s->block_count = s->surplus = 0;
    s->counts[0] = 0;
}

static struct expiring_open *slice_for(struct expiring_writer *w, uint64_t time_ms)
{
    check(time_ms >= w->now_ms);
    struct expiring_open **s = &w->open[(63 - __builtin_clzll((time_ms - w->now_ms) | 1)) / 2];
    if (*s == NULL) {
        *s = memory_zero(1, sizeof **s);
        (*s)->blocks.max = (*s)->hashes.max = SLICE_BYTES + EXPIRING_BLOCK_BYTES_MAX;
        (void)!buffer_reserve(&(*s)->blocks, w->packs ? PACKED_BLOCK_BYTES : (*s)->blocks.max);
    }
    return *s;
}

static void note_group(struct expiring_open *s, uint16_t group)
{
    char *least = s->groups[s->block_count];
    char *greatest = least + sizeof group;
    bool is_first = s->counts[s->block_count] == 0;
    if (is_first || group < bytes_get_u16(least)) {
        bytes_put_u16(least, group);
    }
    if (is_first || group > bytes_get_u16(greatest)) {
        bytes_put_u16(greatest, group);
    }
}

void expiring_writer_add(struct expiring_writer *w, const struct expiring_entry *entry, bool hides,
                         struct store_batch *batch)
{
    struct expiring_open *s = slice_for(w, entry->time_ms);
    bool is_first = s->blocks.size == 0;
    s->first_ms = is_first || entry->time_ms < s->first_ms ? entry->time_ms : s->first_ms;
    s->last_ms = is_first || entry->time_ms > s->last_ms ? entry->time_ms : s->last_ms;
    if (s->counts[s->block_count] == 0) {
        (void)!buffer_append_byte(&s->blocks, EXPIRING_BLOCK_PLAIN);
    }
    expiring_entry_add(&s->blocks, entry);
    uint64_t hash = hash_key(entry->key.data, entry->key.size);
    int rc = bytes_add_u32(&s->hashes, expiring_bits(hash));
    check(rc == 0);
    note_group(s, key_group_of(hash));
    s->counts[s->block_count]++;
    s->surplus += (uint32_t)hides + (entry->value.size == 0);
    size_t block_bytes = w->packs ? PACKED_BLOCK_BYTES : PLAIN_BLOCK_BYTES;
    if (s->blocks.size - s->starts[s->block_count] >= block_bytes) {
        end_block(s);
    }
    if (s->blocks.size >= SLICE_BYTES) {
        write_slice(w, s, batch);
    }
}

void expiring_writer_flush(struct expiring_writer *w, struct store_batch *batch)
{
    for (size_t i = 0; i < EXPIRING_OPEN_MAX; i++) {
        if (w->open[i] != NULL && w->open[i]->blocks.size > 0) {
            write_slice(w, w->open[i], batch);
        }
    }
}
