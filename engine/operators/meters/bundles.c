#include "operators/meters/bundles.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/failpoint.h"
#include "base/hash.h"
#include "pipeline/data/cell.h"
#include "pipeline/stage/shard.h"

#define RECENT_COUNT  65536
#define ROWS_MAX      64         /* of a bundle */
#define KEY_BYTES_MAX (32 * MIB) /* of a key's bundles that are sorted in memory */
#define BUNDLE_BYTES_MAX                                                                           \
    (sizeof(struct bundle_head) + sizeof(double) * (ROWS_MAX + 1) * (METER_SERIES_MAX + 1))

struct bundle_head {
    uint32_t count;
    uint32_t width;
};

static size_t row_offset(uint32_t width, uint32_t row)
{
    return sizeof(struct bundle_head) + (width + (size_t)row * (width + 1)) * sizeof(double);
}

static bool is_bundle(const struct shuffle_entry *entry)
{
    return entry->cell.kind == MILL_STRING;
}

static struct slice key_of_entry(const struct shuffle_entry *entry)
{
    return (struct slice){entry->key, entry->key_size};
}

/* --- gathering --- */

static int add_bundle(struct mill_shuffle *s, struct slice key, const double *numbers,
                      uint32_t width, uint32_t capacity, uint32_t origin)
{
    char bytes[BUNDLE_BYTES_MAX];
    size_t size = row_offset(width, capacity);
    memset(bytes, 0, size);
    memcpy(bytes, &(struct bundle_head){1, width}, sizeof(struct bundle_head));
    memcpy(bytes + sizeof(struct bundle_head), numbers, (2 * width + 1) * sizeof *numbers);
    struct mill_cell cell = cell_bytes(MILL_STRING, (struct slice){bytes, size});
    return shuffle_add(s, key, &cell, origin);
}

/* Each new bundle of a key takes the key's place in `recent`. So an entry of the key that is found
 * there is its latest, also after the shuffle was emptied. The rows of a bundle are of one block,
 * which keeps their order whichever worker had the blocks between. A record that a stage has passed
 * on needs its own position. */
int mill_bundle_add(struct mill_shuffle *s, uint32_t *recent, const struct buffer *key,
                    const double *numbers, uint32_t width, uint32_t origin)
{
    uint64_t hash = hash_key(key->data, key->size);
    const struct shuffle_lane *lane = &s->lanes[shard_of_group(key_group_of(hash))];
    uint32_t *at = &recent[hash % RECENT_COUNT];
    const struct shuffle_entry *latest = *at < lane->count ? lane->entries[*at] : NULL;
    uint32_t capacity = 1;
    if (latest != NULL && is_bundle(latest) && s->origin.carried == NULL &&
        slice_equal(key_of_entry(latest), buffer_slice(key))) {
        char *bytes = NULL; /* they are the shuffle's own copy */
        struct bundle_head head;
        memcpy((void *)&bytes, (const void *)&latest->cell.ptr, sizeof bytes);
        memcpy(&head, bytes, sizeof head);
        bool is_of_block = latest->order == s->order;
        if (is_of_block && row_offset(width, head.count) < latest->cell.len) {
            memcpy(bytes + row_offset(width, head.count++), numbers + width,
                   (width + 1) * sizeof *numbers);
            memcpy(bytes, &head, sizeof head);
            return 0;
        }
        capacity = is_of_block ? 2 * head.count : head.count;
        capacity = capacity < ROWS_MAX ? capacity : ROWS_MAX;
    }
    int rc = add_bundle(s, buffer_slice(key), numbers, width, capacity, origin);
    *at = lane->count - 1;
    return rc;
}

/* --- reading --- */

static int read_head(const struct shuffle_entry *entry, struct bundle_head *head, struct error *e)
{
    *head = (struct bundle_head){0};
    if (entry->cell.len >= sizeof *head) {
        memcpy(head, entry->cell.ptr, sizeof *head);
    }
    bool is_sound = head->width <= METER_SERIES_MAX && head->count <= ROWS_MAX &&
                    row_offset(head->width, head->count) <= entry->cell.len;
    return is_sound ? 0 : error_set(e, MILL_ECORRUPT, "shuffled readings are damaged");
}

static double double_at(const char *doubles, size_t index)
{
    double value = 0;
    memcpy(&value, doubles + index * sizeof value, sizeof value);
    return value;
}

/* --- dividing --- */

struct dividing {
    uint64_t until_ms;
    size_t key_bytes_max;
    struct mill_shuffle *singles;
    struct buffer record;
    struct buffer key; /* of the latest bundle */
    size_t key_bytes;
    bool is_too_large;
};

/* Copies have the position of their bundle, and stay in the order in which they are added. */
static int copy_row(struct dividing *d, const struct shuffle_entry *bundle, uint32_t width,
                    const char *row, struct error *e)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < width; i++) {
        count += isnan(double_at(row, 1 + i)) ? 0 : 2;
    }
    buffer_clear(&d->record);
    mill_pack_array(&d->record, count);
    for (uint32_t i = 0; i < width; i++) {
        if (!isnan(double_at(row, 1 + i))) {
            mill_pack_number(&d->record,
                             double_at(bundle->cell.ptr + sizeof(struct bundle_head), i));
            mill_pack_number(&d->record, double_at(row, 1 + i));
        }
    }
    struct shuffle_entry single = *bundle;
    single.cell = cell_bytes(MILL_PACKED, buffer_slice(&d->record));
    shuffle_entry_set_time(&single, double_at(row, 0));
    return shuffle_put(d->singles, &single, e);
}

static int divide_bundle(struct dividing *d, const struct shuffle_entry *entry, struct error *e)
{
    if (!slice_equal(buffer_slice(&d->key), key_of_entry(entry))) {
        buffer_clear(&d->key);
        (void)!buffer_append(&d->key, entry->key, entry->key_size);
        d->key_bytes = 0;
    }
    d->key_bytes += entry->cell.len;
    d->is_too_large = d->key_bytes > d->key_bytes_max;
    struct bundle_head head;
    int rc = read_head(entry, &head, e);
    for (uint32_t i = 0; rc == 0 && i < head.count; i++) {
        const char *row = entry->cell.ptr + row_offset(head.width, i);
        rc = double_at(row, 0) < (double)d->until_ms ? 0 : copy_row(d, entry, head.width, row, e);
    }
    return rc;
}

static int divide(void *context, struct merge *m, struct error *e)
{
    struct dividing *d = context;
    const struct shuffle_entry *entry = NULL;
    int rc = 0;
    while (rc == 0 && !d->is_too_large && (rc = merge_next(m, &entry, e)) == 1) {
        rc = is_bundle(entry) ? divide_bundle(d, entry, e) : shuffle_put(d->singles, entry, e);
    }
    return rc;
}

static int find_next(struct bundles *b, struct error *e)
{
    int rc = 0;
    do {
        rc = shard_step(&b->merge, &b->next, e);
    } while (b->next != NULL && !is_bundle(b->next));
    return rc;
}

int bundles_divide(struct bundles *b, struct mill_shuffle *singles, struct error *e)
{
    const struct stage_task *t = b->task;
    struct dividing d = {
        .until_ms = b->until_ms,
        .key_bytes_max = failpoint_limit("TIDEMILL_TEST_BUNDLE_BYTES", KEY_BYTES_MAX),
        .singles = singles,
        .record.max = KIB,
        .key.max = LIMIT_KEY_BYTES_MAX + KIB,
    };
    int rc = shard_read(t, NULL, divide, &d, e);
    if (rc == 0 && d.is_too_large) {
        shuffle_clear(singles);
        d.until_ms = 0;
        d.key_bytes_max = SIZE_MAX;
        d.is_too_large = false;
        rc = shard_read(t, NULL, divide, &d, e);
    } else if (rc == 0) {
        rc = merge_open(&b->merge, t->shuffles, t->worker_count, t->shard, e);
        b->is_open = rc == 0;
        rc = rc == 0 ? find_next(b, e) : rc;
    }
    buffer_deinit(&d.record);
    buffer_deinit(&d.key);
    return rc;
}

/* --- loading --- */

/* A bundle from a cluster's topic may be of another script. @return `width`: it lacks the series */
static uint32_t column_of(const struct shuffle_entry *bundle, uint32_t width, uint64_t id)
{
    uint32_t i = 0;
    while (i < width &&
           !meter_is_source(double_at(bundle->cell.ptr + sizeof(struct bundle_head), i), id)) {
        i++;
    }
    return i;
}

static void load_bundle(struct bundles *b, struct bundle_head head, uint32_t number)
{
    b->positions = memory_room(b->positions, number, &b->position_capacity, sizeof *b->positions);
    b->positions[number] = b->next->position;
    uint32_t count = b->meter->count;
    uint32_t columns[METER_SERIES_MAX];
    for (uint32_t i = 0; i < count; i++) {
        columns[i] = column_of(b->next, head.width, b->meter->rules[i].id);
    }
    for (uint32_t n = 0; n < head.count; n++) {
        const char *row = b->next->cell.ptr + row_offset(head.width, n);
        double time_ms = double_at(row, 0);
        if (!(time_ms >= 0 && time_ms < (double)b->until_ms)) {
            continue;
        }
        b->rows = memory_room(b->rows, b->row_count, &b->row_capacity, sizeof *b->rows);
        b->values =
            memory_room(b->values, b->row_count, &b->value_capacity, count * sizeof(double));
        double *values = b->values + (size_t)b->row_count * count;
        for (uint32_t i = 0; i < count; i++) {
            values[i] = columns[i] < head.width ? double_at(row, 1 + columns[i]) : (double)NAN;
        }
        b->rows[b->row_count] = (struct bundle_row){(uint64_t)time_ms, b->row_count, number};
        b->row_count++;
    }
}

static int compare_rows(const void *left, const void *right, void *context)
{
    const struct input_position *positions = context;
    const struct bundle_row *a = left;
    const struct bundle_row *b = right;
    if (a->time_ms != b->time_ms) {
        return a->time_ms < b->time_ms ? -1 : 1;
    }
    int order = position_compare(&positions[a->bundle], &positions[b->bundle]);
    return order != 0 ? order : (a->index > b->index) - (a->index < b->index);
}

int bundles_load(struct bundles *b, struct slice key, struct error *e)
{
    int rc = 0;
    uint32_t number = 0;
    b->row_count = 0;
    while (rc == 0 && b->next != NULL && slice_equal(key_of_entry(b->next), key)) {
        struct bundle_head head;
        rc = read_head(b->next, &head, e);
        if (rc == 0) {
            load_bundle(b, head, number++);
            rc = find_next(b, e);
        }
    }
    for (uint32_t i = 1; i < b->row_count; i++) {
        if (compare_rows(&b->rows[i], &b->rows[i - 1], b->positions) < 0) {
            qsort_r(b->rows, b->row_count, sizeof *b->rows, compare_rows, b->positions);
            break;
        }
    }
    return rc;
}

void bundles_deinit(struct bundles *b)
{
    if (b->is_open) {
        merge_close(&b->merge);
    }
    memory_free(b->rows);
    memory_free(b->values);
    memory_free(b->positions);
}
