#include "operators/match/match_parts.h"

#include "base/check.h"
#include "base/limits.h"

#define PART_BYTES_MIN (2 * KIB) /* as matches_bytes_of counts */
#define NEIGHBOURS     2         /* on each side of a span's first and last record */

void match_parts_deinit(struct match_parts *p)
{
    memory_free(p->stored);
}

void match_parts_open(struct match_parts *p, const struct matches *m)
{
    for (p->stored_count = 0; p->stored_count < m->bundle_count; p->stored_count++) {
        p->stored = memory_room(p->stored, p->stored_count, &p->stored_capacity, sizeof *p->stored);
        p->stored[p->stored_count] = m->records[m->bundles[p->stored_count].record].bundle;
    }
}

/* --- writing --- */

/* Calls only drop bundles, so those of `m` are in the stored order. @return an unused number */
static uint32_t remove_dropped(const struct match_parts *p, const struct matches *m)
{
    uint32_t unused = 0;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < p->stored_count; i++) {
        const struct match_bundle *b = &p->stored[i];
        uint32_t end = b->first_part + b->part_count;
        bool is_kept = kept < m->bundle_count &&
                       m->records[m->bundles[kept].record].bundle.first_part == b->first_part;
        for (uint32_t number = b->first_part; !is_kept && number < end; number++) {
            p->store->remove(p->store, number);
        }
        kept += is_kept;
        unused = end > unused ? end : unused;
    }
    return unused;
}

static void mark_around(struct matches *m, uint32_t record)
{
    uint32_t i = record < NEIGHBOURS ? 0 : record - NEIGHBOURS;
    for (; i <= record + NEIGHBOURS && i < m->record_count; i++) {
        m->records[i].mark = 1;
    }
}

static void mark_staying(struct matches *m)
{
    for (uint32_t i = 0; i < m->record_count; i++) {
        m->records[i].mark = m->records[i].bundle.count > 0;
    }
    for (uint32_t i = 0; i < m->span_count + m->open.count; i++) {
        mark_around(m, matches_any_span(m, i)->first);
        mark_around(m, matches_any_span(m, i)->last);
    }
}

/* Write the records of a new bundle, from `first` on, and leave them for matches_compact to drop.
 * The bundle before them takes them in, if it can. */
static void add_part(const struct match_parts *p, struct matches *m, uint32_t first,
                     const struct match_bundle *added)
{
    OWNED_BUFFER part = {.max = LIMIT_STATE_VALUE_BYTES_MAX};
    struct match_record *records = &m->records[first];
    uint32_t steps = records->steps;
    matches_write_records(records, added->count, &part);
    check(!part.failed && first > 0);
    p->store->put(p->store, added->first_part, buffer_slice(&part));
    for (uint32_t i = 0; i < added->count; i++) {
        records[i].steps = 0;
    }
    struct match_bundle *before = &records[-1].bundle;
    if (before->count > 0 && records[-1].steps == steps &&
        before->first_part + before->part_count == added->first_part) {
        *before =
            (struct match_bundle){before->first_part, before->part_count + 1,
                                  before->count + added->count, before->bytes + added->bytes, NULL};
    } else {
        *records = (struct match_record){.steps = steps, .bundle = *added};
    }
}

void match_parts_close(struct match_parts *p, struct matches *m, bool may_add)
{
    uint32_t unused = remove_dropped(p, m);
    uint32_t number = unused;
    p->stored_count = 0;
    if (!may_add || m->record_bytes - m->bundled_bytes < PART_BYTES_MIN) {
        return;
    }
    mark_staying(m);
    for (uint32_t first = 0, end = 0; first < m->record_count; first = end + (end == first)) {
        size_t bytes = 0;
        for (end = first; end < m->record_count && m->records[end].mark == 0 &&
                          m->records[end].steps == m->records[first].steps;
             end++) {
            bytes += matches_bytes_of(&m->records[end]);
        }
        if (bytes >= PART_BYTES_MIN) {
            add_part(p, m, first,
                     &(struct match_bundle){number++, 1, end - first, (uint32_t)bytes, NULL});
        }
    }
    if (number > unused) {
        matches_compact(m);
    }
}

/* --- reading --- */

static bool load(struct match_parts *p, struct match_record *r, struct arena *arena)
{
    struct match_bundle *b = &r->bundle;
    if (b->loaded != NULL || p->is_damaged) {
        return !p->is_damaged;
    }
    struct match_record *records = arena_alloc(arena, b->count * sizeof *records);
    uint32_t count = 0;
    for (uint32_t i = 0; i < b->part_count && !p->is_damaged; i++) {
        struct slice part = p->store->get(p->store, b->first_part + i);
        struct reader in;
        reader_init(&in, arena_copy(arena, part.data, part.size), part.size);
        for (uint64_t time_ms = 0; reader_left(&in) > 0 && !in.failed && count < b->count;
             time_ms = records[count++].time_ms) {
            records[count] = matches_read_record(&in, time_ms);
            records[count].steps = r->steps; /* a step may have let go of them since */
            in.failed = in.failed || records[count].bundle.count > 0;
        }
        p->is_damaged = part.size == 0 || in.failed || reader_left(&in) > 0;
    }
    p->is_damaged = p->is_damaged || count != b->count;
    b->loaded = records;
    return !p->is_damaged;
}

const struct mill_cell *match_parts_value(struct match_parts *p, struct matches *m,
                                          struct match_place place, struct arena *arena)
{
    static const struct mill_cell nil = {.kind = MILL_PACKED, .len = 1, .ptr = "\xc0"};
    struct match_record *r = &m->records[place.record];
    if (r->bundle.count == 0) {
        return &r->value;
    }
    return load(p, r, arena) ? &r->bundle.loaded[place.offset].value : &nil;
}

bool match_parts_unbundle(struct match_parts *p, struct matches *m, struct arena *arena)
{
    struct match_record *all = memory_alloc((m->record_count + m->bundled_more + 1) * sizeof *all);
    uint32_t count = 0;
    for (uint32_t i = 0; i < m->record_count; i++) {
        struct match_record *r = &m->records[i];
        r->mark = count;
        if (r->bundle.count == 0) {
            all[count++] = *r;
        } else if (load(p, r, arena)) {
            memcpy(all + count, r->bundle.loaded, r->bundle.count * sizeof *all);
            count += r->bundle.count;
        }
    }
    matches_follow_marks(m);
    memory_free(m->records);
    m->records = all;
    m->record_count = m->record_capacity = count;
    matches_count_records(m);
    return !p->is_damaged;
}
