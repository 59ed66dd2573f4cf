#include "pipeline/flow/merge.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/profile/activity.h"

/* @return 1 when the cursor has an entry, 0 at its end, or as merge_next */
static int advance(struct merge_cursor *c, struct error *e)
{
    if (c->at < c->sorted.count) {
        shuffle_prefetch_values(c->sorted.items + c->at, c->sorted.items + c->sorted.count);
        c->entry = c->sorted.items[c->at++].entry;
        return 1;
    }
    c->entry = &c->copy;
    return c->in_file ? run_reader_next(&c->reader, &c->copy, e)
                      : packed_run_next(&c->packed, &c->copy, e);
}

static bool comes_before(const struct merge *m, uint32_t a, uint32_t b)
{
    const struct merge_cursor *left = &m->cursors[a];
    const struct merge_cursor *right = &m->cursors[b];
    int order = m->is_received ? shuffle_compare_received(left->entry, right->entry)
                               : shuffle_compare(left->entry, right->entry);
    return order != 0 ? order < 0 : a < b;
}

static void sift_down(struct merge *m, uint32_t at)
{
    for (;;) {
        uint32_t child = 2 * at + 1;
        if (child >= m->heap_size) {
            return;
        }
        if (child + 1 < m->heap_size && comes_before(m, m->heap[child + 1], m->heap[child])) {
            child++;
        }
        if (!comes_before(m, m->heap[child], m->heap[at])) {
            return;
        }
        uint32_t moved = m->heap[at];
        m->heap[at] = m->heap[child];
        m->heap[child] = moved;
        at = child;
    }
}

/* Lanes that follow each other without a run between them. */
struct lane_list {
    const struct shuffle_lane **items;
    uint32_t count;
};

static void add_lanes(struct merge *m, struct lane_list *lanes)
{
    if (lanes->count > 0) {
        m->unread[m->cursor_count++] =
            (struct merge_cursor){.sorted = shuffle_sort(lanes->items, lanes->count)};
        lanes->count = 0;
    }
}

static void add_cursors(struct merge *m, const struct mill_shuffle *s, uint32_t shard,
                        struct lane_list *lanes)
{
    for (uint32_t run = 0; run < s->run_count; run++) {
        const uint64_t *offsets = s->runs[run].shard_offset;
        add_lanes(m, lanes);
        struct merge_cursor *c = &m->unread[m->cursor_count++];
        *c = (struct merge_cursor){.in_file = true};
        run_reader_init(&c->reader, &s->spill, offsets[shard], offsets[shard + 1]);
    }
    if (s->lanes[shard].count > 0) {
        lanes->items[lanes->count++] = &s->lanes[shard];
    }
    for (uint32_t i = 0; i < s->packed_count; i++) {
        if (s->packed[i].shard == shard) {
            add_lanes(m, lanes);
            m->unread[m->cursor_count++] = (struct merge_cursor){.packed = s->packed[i]};
            m->is_received = true;
        }
    }
}

static int begin_cursors(struct merge *m, const struct merge_cursor *unread, struct error *e)
{
    m->cursors = memory_alloc(m->cursor_count * sizeof *m->cursors);
    m->heap = memory_alloc(m->cursor_count * sizeof *m->heap);
    memory_put(m->cursors, unread, m->cursor_count * sizeof *m->cursors);
    for (uint32_t i = 0; i < m->cursor_count; i++) {
        int rc = advance(&m->cursors[i], e);
        if (rc < 0) {
            merge_close(m);
            return rc;
        }
        if (rc == 1) {
            m->heap[m->heap_size++] = i;
        }
    }
    for (uint32_t i = m->heap_size / 2; i > 0; i--) {
        sift_down(m, i - 1);
    }
    return 0;
}

int merge_open(struct merge *m, struct mill_shuffle *const *shuffles, uint32_t shuffle_count,
               uint32_t shard, struct error *e)
{
    *m = (struct merge){0};
    check(shard < SHARD_COUNT);
    uint32_t count = shuffle_count;
    for (uint32_t i = 0; i < shuffle_count; i++) {
        count += shuffles[i]->run_count + shuffles[i]->packed_count;
    }
    m->unread = memory_alloc(count * sizeof *m->unread);
    struct lane_list lanes = {memory_alloc(shuffle_count * sizeof(struct shuffle_lane *)), 0};
    for (uint32_t i = 0; i < shuffle_count; i++) {
        add_cursors(m, shuffles[i], shard, &lanes);
    }
    add_lanes(m, &lanes);
    memory_free((void *)lanes.items);
    return begin_cursors(m, m->unread, e);
}

int merge_open_again(struct merge *m, const struct merge *first, struct error *e)
{
    *m = (struct merge){.cursor_count = first->cursor_count, .is_received = first->is_received};
    return begin_cursors(m, first->unread, e);
}

void merge_close(struct merge *m)
{
    for (uint32_t i = 0; i < m->cursor_count; i++) {
        if (m->unread != NULL) {
            memory_free(m->unread[i].sorted.items);
        }
        if (m->cursors[i].in_file) {
            run_reader_deinit(&m->cursors[i].reader);
        }
    }
    memory_free(m->cursors);
    memory_free(m->unread);
    memory_free(m->heap);
    *m = (struct merge){0};
}

int merge_next_of_heap(struct merge *m, const struct shuffle_entry **entry, struct error *e)
{
    WORKING_ON(WORK_SHUFFLE);
    if (m->started && m->heap_size > 0) {
        int rc = advance(&m->cursors[m->heap[0]], e);
        if (rc < 0) {
            return rc;
        }
        if (rc == 0) {
            m->heap[0] = m->heap[--m->heap_size];
        }
        sift_down(m, 0);
    }
    m->started = true;
    if (m->heap_size == 0) {
        return 0;
    }
    struct merge_cursor *c = &m->cursors[m->heap[0]];
    if (m->heap_size == 1 && c->at < c->sorted.count) {
        m->next = c->sorted.items + c->at;
        m->end = c->sorted.items + c->sorted.count;
        c->at = c->sorted.count;
    }
    *entry = c->entry;
    return 1;
}
