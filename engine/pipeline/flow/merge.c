#include "pipeline/flow/merge.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/profile/activity.h"

/* @return 1 when the cursor has an entry, 0 at its end, or as merge_next */
static int advance(struct merge_cursor *c, struct error *e)
{
    if (c->in_file) {
        return run_reader_next(&c->reader, &c->entry, e);
    }
    if (c->at == c->end) {
        return packed_run_next(&c->packed, &c->entry, e);
    }
    const struct mill_shuffle *s = c->shuffle;
    c->entry = s->entries[s->sorted[c->at++]];
    shuffle_entries_prefetch(s->entries, s->sorted + c->at, c->end - c->at);
    return 1;
}

static bool comes_before(const struct merge *m, uint32_t a, uint32_t b)
{
    const struct merge_cursor *left = &m->cursors[a];
    const struct merge_cursor *right = &m->cursors[b];
    int order = m->is_received ? shuffle_compare_received(&left->entry, &right->entry)
                               : shuffle_compare(&left->entry, &right->entry);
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

static void add_cursors(struct merge *m, const struct mill_shuffle *s, uint32_t shard)
{
    for (uint32_t run = 0; run < s->run_count; run++) {
        const uint64_t *offsets = s->runs[run].shard_offset;
        struct merge_cursor *c = &m->cursors[m->cursor_count++];
        *c = (struct merge_cursor){.in_file = true};
        run_reader_init(&c->reader, &s->spill, offsets[shard], offsets[shard + 1]);
    }
    m->cursors[m->cursor_count++] = (struct merge_cursor){
        .shuffle = s, .at = s->shard_start[shard], .end = s->shard_start[shard + 1]};
    for (uint32_t i = 0; i < s->packed_count; i++) {
        if (s->packed[i].shard == shard) {
            m->cursors[m->cursor_count++] = (struct merge_cursor){.packed = s->packed[i]};
            m->is_received = true;
        }
    }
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
    m->cursors = memory_alloc(count * sizeof *m->cursors);
    m->heap = memory_alloc(count * sizeof *m->heap);
    for (uint32_t i = 0; i < shuffle_count; i++) {
        add_cursors(m, shuffles[i], shard);
    }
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

void merge_close(struct merge *m)
{
    for (uint32_t i = 0; i < m->cursor_count; i++) {
        if (m->cursors[i].in_file) {
            run_reader_deinit(&m->cursors[i].reader);
        }
    }
    memory_free(m->cursors);
    memory_free(m->heap);
    *m = (struct merge){0};
}

int merge_next(struct merge *m, const struct shuffle_entry **entry, struct error *e)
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
    *entry = &m->cursors[m->heap[0]].entry;
    return 1;
}
