#include "operators/changes/latest_group.h"

#include "base/memory.h"
#include "pipeline/data/msgpack_short.h"

#define BYTES_MAX (SIZE_MAX / 2)

static struct kept_row *add_row(struct latest_group *k, struct slice stored)
{
    if (k->count == k->made_count) {
        k->rows = memory_room(k->rows, k->made_count, &k->capacity, sizeof *k->rows);
        buffer_init(&k->rows[k->made_count++].next, BYTES_MAX);
    }
    struct kept_row *row = &k->rows[k->count++];
    buffer_clear(&row->next);
    row->stored = stored;
    row->is_dropped = false;
    row->old = (struct change_version){.key = {"", 0}, .value = MSGPACK_NIL_VALUE};
    return row;
}

bool latest_group_read(struct latest_group *k, struct slice stored)
{
    struct latest_rows rows = latest_rows_of(stored);
    struct slice one = {"", 0};
    k->count = 0;
    while (latest_rows_next(&rows, &one) || k->count == 0) {
        struct kept_row *row = add_row(k, one);
        if (one.size > 0 && !latest_row_read(one, &row->old)) {
            return false;
        }
        row->now = row->old;
    }
    return !rows.in.failed;
}

struct kept_row *latest_group_find(struct latest_group *k, struct slice table)
{
    for (uint32_t i = 1; i < k->count; i++) {
        if (slice_equal(k->rows[i].now.key, table)) {
            return &k->rows[i];
        }
    }
    struct slice first = k->rows->now.key;
    if (table.size == 0 || first.size == 0 || slice_equal(first, table)) {
        return k->rows;
    }
    if (k->count == LATEST_TABLES_MAX) {
        return NULL;
    }
    struct kept_row *row = add_row(k, (struct slice){"", 0});
    row->now = row->old;
    return row;
}

bool latest_group_read_late(struct latest_group *k, struct slice stored)
{
    struct kept_row taken = *k->rows;
    buffer_init(&k->rows->next, BYTES_MAX);
    bool is_read = latest_group_read(k, stored);
    struct kept_row *row =
        is_read && taken.next.size > 0 ? latest_group_find(k, taken.now.key) : NULL;
    if (row == NULL) {
        buffer_deinit(&taken.next);
        return is_read;
    }
    buffer_deinit(&row->next);
    row->next = taken.next;
    row->now = taken.now;
    return true;
}

void latest_group_write(struct latest_group *k, struct buffer *into)
{
    while (k->count > 1 && k->rows[k->count - 1].next.size == 0) {
        k->count--;
    }
    if (k->count == 1) {
        struct buffer empty = *into;
        *into = k->rows->next;
        k->rows->next = empty;
        return;
    }
    (void)!bytes_add_u64(into, LATEST_SEVERAL);
    for (uint32_t i = 0; i < k->count; i++) {
        if (i == 0 || k->rows[i].next.size > 0) {
            change_add_string(into, buffer_slice(&k->rows[i].next));
        }
    }
}

void latest_group_deinit(struct latest_group *k)
{
    for (uint32_t i = 0; i < k->made_count; i++) {
        buffer_deinit(&k->rows[i].next);
    }
    memory_free(k->rows);
}
