#include "operators/match/matches.h"

#include "base/limits.h"
#include "base/memory.h"
#include "base/search.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/varint.h"

#define HAS_VARINTS      1          /* the first byte of the stored form; 0 in release 0.3.0 */
#define RECORD_BYTES_MAX (64 * MIB) /* a state with more is damaged */

void matches_deinit(struct matches *m)
{
    memory_free(m->open.items);
    memory_free(m->records);
    memory_free(m->spans);
    memory_free(m->marks);
    memory_free(m->bundles);
}

void matches_clear(struct matches *m)
{
    m->open.count = 0;
    m->record_count = 0;
    m->span_count = 0;
    matches_count_records(m);
}

void match_list_add(struct match_list *list, const struct match *match)
{
    if (list->count == list->capacity) {
        list->items = memory_room(list->items, list->count, &list->capacity, sizeof *list->items);
    }
    list->items[list->count++] = *match;
}

void matches_count_records(struct matches *m)
{
    m->record_bytes = m->bundled_bytes = 0;
    m->bundle_count = m->bundled_more = 0;
    for (uint32_t i = 0; i < m->record_count; i++) {
        const struct match_record *r = &m->records[i];
        m->record_bytes += matches_bytes_of(r);
        if (r->bundle.count > 0) {
            m->bundles =
                memory_room(m->bundles, m->bundle_count, &m->bundle_capacity, sizeof *m->bundles);
            m->bundles[m->bundle_count++] = (struct match_bundle_place){i, i + m->bundled_more};
            m->bundled_more += r->bundle.count - 1;
            m->bundled_bytes += r->bundle.bytes;
        }
    }
}

uint32_t matches_add_record(struct matches *m, const struct mill_cell *value, uint64_t time_ms)
{
    m->records = memory_room(m->records, m->record_count, &m->record_capacity, sizeof *m->records);
    m->records[m->record_count] = (struct match_record){.value = *value, .time_ms = time_ms};
    m->record_bytes += matches_bytes_of(&m->records[m->record_count]);
    return m->record_count++;
}

void matches_drop_record(struct matches *m)
{
    m->record_bytes -= matches_bytes_of(&m->records[--m->record_count]);
}

uint32_t matches_add_span(struct matches *m, const struct match_span *span)
{
    m->spans = memory_room(m->spans, m->span_count, &m->span_capacity, sizeof *m->spans);
    m->spans[m->span_count++] = *span;
    return m->span_count;
}

/* --- the records of a match --- */

static const struct match_span *span_at(const struct matches *m, uint32_t link)
{
    return link == 0 ? NULL : &m->spans[link - 1];
}

const struct match_span *matches_find_span(const struct matches *m, const struct match *match,
                                           uint32_t step)
{
    const struct match_span *span = &match->span;
    while (span != NULL && span->step > step) {
        span = span_at(m, span->earlier);
    }
    return span != NULL && span->step == step ? span : NULL;
}

void matches_list_records(const struct matches *m, const struct match_span *span,
                          struct match_place *into)
{
    uint32_t left = span->count;
    for (const struct match_span *s = span; s != NULL; s = span_at(m, s->before)) {
        for (uint32_t i = s->last + 1; i > s->first && left > 0; i--) {
            const struct match_record *r = &m->records[i - 1];
            uint32_t count = r->bundle.count > 0 ? r->bundle.count : 1;
            while ((r->steps >> s->step & 1) != 0 && count > 0 && left > 0) {
                into[--left] = (struct match_place){i - 1, --count};
            }
        }
    }
    while (left > 0) { /* of a damaged state */
        into[--left] = (struct match_place){span->first, 0};
    }
}

/* Return the last bundle up to `most`, or NULL. `most` is a position or a record's index. */
static const struct match_bundle_place *bundle_up_to(const struct matches *m, uint32_t most,
                                                     bool is_position)
{
    const struct match_bundle_place *b = m->bundles;
    uint32_t low =
        SEARCH_COUNT(i, m->bundle_count, (is_position ? b[i].position : b[i].record) <= most);
    return low == 0 ? NULL : &m->bundles[low - 1];
}

/* @param record  is no bundle */
static uint32_t position_of(const struct matches *m, uint32_t record)
{
    const struct match_bundle_place *b = bundle_up_to(m, record, false);
    return b == NULL ? record
                     : b->position + m->records[b->record].bundle.count + record - b->record - 1;
}

static struct match_place place_at(const struct matches *m, uint32_t position)
{
    const struct match_bundle_place *b = bundle_up_to(m, position, true);
    if (b == NULL) {
        return (struct match_place){position, 0};
    }
    uint32_t offset = position - b->position;
    uint32_t count = m->records[b->record].bundle.count;
    return offset < count ? (struct match_place){b->record, offset}
                          : (struct match_place){b->record + 1 + offset - count, 0};
}

/* If the step has all records between its first and its last one, their number tells the place. */
bool matches_find_record(const struct matches *m, const struct match_span *span, uint32_t index,
                         struct match_place *place)
{
    bool is_last = index + 1 == span->count;
    *place = (struct match_place){is_last ? span->last : span->first, 0};
    if (is_last || (index == 0 && span->before == 0)) {
        return true;
    }
    uint32_t first = position_of(m, span->first);
    if (span->before != 0 || position_of(m, span->last) - first + 1 != span->count) {
        return false;
    }
    *place = place_at(m, first + index);
    return true;
}

int matches_compare(const struct matches *m, const struct match *a, const struct match *b)
{
    const struct match_span *x = &a->span;
    const struct match_span *y = &b->span;
    int order = 0;
    while (x != NULL || y != NULL) { /* from the last step to the first */
        if (y == NULL || (x != NULL && x->step > y->step)) {
            order = -1;
            x = span_at(m, x->earlier);
        } else if (x == NULL || y->step > x->step) {
            order = 1;
            y = span_at(m, y->earlier);
        } else {
            order = x->count == y->count ? order : x->count > y->count ? -1 : 1;
            x = span_at(m, x->earlier);
            y = span_at(m, y->earlier);
        }
    }
    return order;
}

/* --- compacting --- */

static void mark_links(struct matches *m, const struct match_span *span)
{
    m->marks[span->before] = 1;
    m->marks[span->earlier] = 1;
}

static void move_links(const struct matches *m, struct match_span *span)
{
    span->before = m->marks[span->before];
    span->earlier = m->marks[span->earlier];
}

/* Links lead to lower indexes. marks[link] says whether a span is needed, then where it is. */
static void compact_spans(struct matches *m)
{
    if (m->mark_capacity <= m->span_count) {
        m->mark_capacity = m->span_capacity + 1;
        m->marks = memory_grow(m->marks, m->mark_capacity * sizeof *m->marks);
    }
    memset(m->marks, 0, (m->span_count + 1) * sizeof *m->marks);
    for (uint32_t i = 0; i < m->open.count; i++) {
        mark_links(m, &m->open.items[i].span);
    }
    for (uint32_t link = m->span_count; link > 0; link--) {
        if (m->marks[link] != 0) {
            mark_links(m, &m->spans[link - 1]);
        }
    }
    uint32_t kept = 0;
    m->marks[0] = 0;
    for (uint32_t link = 1; link <= m->span_count; link++) {
        if (m->marks[link] != 0) {
            m->spans[kept] = m->spans[link - 1];
            move_links(m, &m->spans[kept]);
            m->marks[link] = ++kept;
        }
    }
    m->span_count = kept;
    for (uint32_t i = 0; i < m->open.count; i++) {
        move_links(m, &m->open.items[i].span);
    }
}

/* Clear a step's bit in the records outside that step's spans. Marks are 0 before and after. */
static void release_step(struct matches *m, uint32_t step)
{
    for (uint32_t i = 0; i < m->span_count + m->open.count; i++) {
        const struct match_span *span = matches_any_span(m, i);
        if (span->step == step && m->records[span->first].mark <= span->last) {
            m->records[span->first].mark = span->last + 1;
        }
    }
    uint32_t end = 0;
    for (uint32_t i = 0; i < m->record_count; i++) {
        struct match_record *r = &m->records[i];
        end = r->mark > end ? r->mark : end;
        r->steps &= i < end ? UINT32_MAX : ~(1u << step);
        r->mark = 0;
    }
}

void matches_follow_marks(struct matches *m)
{
    for (uint32_t i = 0; i < m->span_count + m->open.count; i++) {
        struct match_span *span = matches_any_span(m, i);
        span->first = m->records[span->first].mark;
        span->last = m->records[span->last].mark;
    }
    for (uint32_t i = 0; i < m->open.count; i++) {
        m->open.items[i].start = m->records[m->open.items[i].start].mark;
    }
}

void matches_compact(struct matches *m)
{
    compact_spans(m);
    uint32_t steps = 0;
    for (uint32_t i = 0; i < m->record_count; i++) {
        steps |= m->records[i].steps;
        m->records[i].mark = 0;
    }
    for (; steps != 0; steps &= steps - 1) {
        release_step(m, (uint32_t)__builtin_ctz(steps));
    }
    uint32_t kept = 0;
    for (uint32_t i = 0; i < m->record_count; i++) {
        m->records[i].mark = kept;
        kept += m->records[i].steps != 0;
    }
    if (kept == m->record_count) {
        return;
    }
    matches_follow_marks(m);
    for (uint32_t i = 0; i < m->record_count; i++) {
        if (m->records[i].steps != 0) {
            m->records[m->records[i].mark] = m->records[i];
        }
    }
    m->record_count = kept;
    matches_count_records(m);
}

/* --- the stored form --- */

/* The count of a damaged state may be beyond the records that compacting has left. */
static void write_span(const struct matches *m, const struct match_span *s, struct buffer *into)
{
    uint32_t most = m->record_count + m->bundled_more;
    const uint64_t numbers[] = {s->step,   s->first,  s->last, s->count < most ? s->count : most,
                                s->before, s->earlier};
    varint_add(into, numbers, sizeof numbers / sizeof *numbers);
}

/* Append a value after its size, for which one byte is left at first. */
static void write_value(const struct mill_cell *value, struct buffer *into)
{
    size_t at = into->size;
    (void)!buffer_append_byte(into, 0);
    if (!cell_add_msgpack(value, into) || into->failed) {
        return;
    }
    char head[VARINT_BYTES_MAX];
    size_t size = into->size - at - 1;
    size_t head_size = (size_t)(varint_put(head, size) - head);
    if (head_size == 1) {
        into->data[at] = head[0];
    } else if (buffer_append(into, head, head_size - 1) == 0) {
        memmove(into->data + at + head_size, into->data + at + 1, size);
        memcpy(into->data + at, head, head_size);
    }
}

void matches_write_records(const struct match_record *records, uint32_t count, struct buffer *into)
{
    uint64_t time_ms = 0;
    for (const struct match_record *r = records; r < records + count; r++) {
        const struct match_bundle *b = &r->bundle;
        uint64_t steps = (uint64_t)r->steps << 1;
        if (b->count > 0) {
            varint_add(
                into, (uint64_t[]){steps | 1, b->first_part, b->part_count, b->count, b->bytes}, 5);
        } else {
            varint_add(into, (uint64_t[]){steps, r->time_ms - time_ms}, 2);
            write_value(&r->value, into);
            time_ms = r->time_ms;
        }
    }
}

void matches_write(const struct matches *m, struct buffer *into)
{
    varint_add(into, (uint64_t[]){HAS_VARINTS, m->record_count, m->span_count, m->open.count}, 4);
    matches_write_records(m->records, m->record_count, into);
    for (uint32_t i = 0; i < m->span_count; i++) {
        write_span(m, &m->spans[i], into);
    }
    for (uint32_t i = 0; i < m->open.count; i++) {
        const struct match *match = &m->open.items[i];
        write_span(m, &match->span, into);
        varint_add(into, (uint64_t[]){match->start, match->waits, match->was_given}, 3);
    }
}

struct match_record matches_read_record(struct reader *in, uint64_t time_ms)
{
    uint32_t steps = varint_read_u32(in);
    struct match_record r = {.steps = steps >> 1, .time_ms = time_ms};
    struct match_bundle *b = &r.bundle;
    if ((steps & 1) == 0) {
        r.time_ms += varint_read(in);
        r.value = cell_of_msgpack(reader_bytes(in, varint_read_u32(in)));
        in->failed = in->failed || r.value.kind == MILL_EMPTY;
        return r;
    }
    b->first_part = varint_read_u32(in);
    b->part_count = varint_read_u32(in);
    b->count = varint_read_u32(in);
    b->bytes = varint_read_u32(in);
    in->failed = in->failed || b->part_count == 0 || b->part_count > b->count ||
                 b->count > b->bytes / MATCH_RECORD_HEAD_BYTES || b->first_part > INT32_MAX;
    return r;
}

static struct match_record read_old_record(struct reader *in)
{
    struct match_record r = {.time_ms = reader_u64(in)};
    r.steps = reader_u32(in);
    r.value = cell_of_msgpack(reader_string(in));
    in->failed = in->failed || r.value.kind == MILL_EMPTY || r.steps >= MATCH_END;
    return r;
}

static uint32_t read_number(struct reader *in, bool is_old)
{
    return is_old ? reader_u32(in) : varint_read_u32(in);
}

static bool has_step(const struct matches *m, uint32_t record, uint32_t step)
{
    return record < m->record_count && m->records[record].bundle.count == 0 &&
           (m->records[record].steps >> step & 1) != 0;
}

/* Read a span, which may link only to the spans that were read before it. */
static struct match_span read_span(const struct matches *m, struct reader *in, uint32_t step_count,
                                   bool is_old)
{
    struct match_span s = {.step = reader_u8(in)};
    s.first = read_number(in, is_old);
    s.last = read_number(in, is_old);
    s.count = read_number(in, is_old);
    s.before = read_number(in, is_old);
    s.earlier = read_number(in, is_old);
    bool is_sound = s.step < step_count && s.first <= s.last && has_step(m, s.first, s.step) &&
                    has_step(m, s.last, s.step) && s.count > 0 &&
                    s.count <= m->record_count + m->bundled_more && s.before <= m->span_count &&
                    s.earlier <= m->span_count;
    in->failed = in->failed || !is_sound;
    return s;
}

static void read_match(struct matches *m, struct reader *in, uint32_t step_count, bool is_old)
{
    struct match match = {.span = read_span(m, in, step_count, is_old)};
    match.start = read_number(in, is_old);
    match.waits = read_number(in, is_old);
    match.was_given = reader_u8(in) != 0;
    if (in->failed) {
        return;
    }
    const struct match_span *first = &match.span;
    while (first->earlier != 0 || first->before != 0) {
        first = span_at(m, first->earlier != 0 ? first->earlier : first->before);
    }
    in->failed = match.start != first->first || (match.waits & ~MATCH_END) >> step_count != 0;
    match_list_add(&m->open, &match);
}

bool matches_read(struct matches *m, struct slice bytes, uint32_t step_count)
{
    struct reader in = reader_of(bytes);
    matches_clear(m);
    bool is_old = bytes.size == 0 || bytes.data[0] != HAS_VARINTS;
    (void)reader_bytes(&in, is_old ? 0 : 1);
    uint32_t record_count = read_number(&in, is_old);
    uint32_t span_count = read_number(&in, is_old);
    uint32_t open_count = read_number(&in, is_old);
    for (uint64_t time_ms = 0; m->record_count < record_count && !in.failed;) {
        m->records =
            memory_room(m->records, m->record_count, &m->record_capacity, sizeof *m->records);
        m->records[m->record_count] =
            is_old ? read_old_record(&in) : matches_read_record(&in, time_ms);
        time_ms = m->records[m->record_count++].time_ms;
    }
    matches_count_records(m);
    in.failed = in.failed || m->record_bytes > RECORD_BYTES_MAX;
    for (uint32_t i = 0; i < span_count && !in.failed; i++) {
        struct match_span span = read_span(m, &in, step_count, is_old);
        (void)matches_add_span(m, &span);
    }
    for (uint32_t i = 0; i < open_count && !in.failed; i++) {
        read_match(m, &in, step_count, is_old);
    }
    if (in.failed || reader_left(&in) > 0) {
        matches_clear(m);
        return false;
    }
    return true;
}
