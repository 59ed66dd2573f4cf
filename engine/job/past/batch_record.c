#include "job/past/batch_record.h"

#include "pipeline/data/varint.h"

#define NUMBER_COUNT  11
#define SAME_SECTIONS (1U << 8)
#define KIND_SHIFT    9
#define KIND_COUNT    3
#define ROWS_BYTES    16
#define SECTIONS_KEPT ((size_t)1 << 20)

void past_batch_init(struct past_batch *b)
{
    *b = (struct past_batch){.sections = {.max = PAST_RECORD_BYTES_MAX}};
}

void past_batch_deinit(struct past_batch *b)
{
    buffer_deinit(&b->sections);
}

void past_batch_clear(struct past_batch *b)
{
    buffer_trim(&b->sections, SECTIONS_KEPT);
    *b = (struct past_batch){.sections = b->sections};
    b->sections.failed = false;
}

void past_batch_copy(struct past_batch *to, const struct past_batch *from)
{
    struct buffer sections = to->sections;
    buffer_clear(&sections);
    (void)!buffer_append(&sections, from->sections.data, from->sections.size);
    sections.failed = sections.failed || from->sections.failed;
    *to = *from;
    to->sections = sections;
}

/* --- sections --- */

void past_add(struct past_batch *b, enum past_section_kind kind, uint32_t member,
              struct slice bytes)
{
    size_t size = b->sections.size;
    int rc = bytes_add_u8(&b->sections, (uint8_t)kind);
    rc = rc == 0 ? bytes_add_u32(&b->sections, member) : rc;
    rc = rc == 0 ? bytes_add_string(&b->sections, bytes.data, bytes.size) : rc;
    if (rc != 0) {
        b->sections.size = size;
        b->sections.failed = true;
    }
}

bool past_next_section(const struct past_batch *b, size_t *at, struct past_section *section)
{
    if (*at >= b->sections.size) {
        return false;
    }
    struct reader in = reader_of(slice_after(buffer_slice(&b->sections), *at));
    section->kind = (enum past_section_kind)reader_u8(&in);
    section->member = reader_u32(&in);
    section->bytes = reader_string(&in);
    *at = in.failed ? *at : b->sections.size - reader_left(&in);
    return !in.failed;
}

struct slice past_find(const struct past_batch *b, enum past_section_kind kind, uint32_t member)
{
    struct past_section s;
    for (size_t at = 0; past_next_section(b, &at, &s);) {
        if (s.kind == kind && s.member == member) {
            return s.bytes;
        }
    }
    return (struct slice){NULL, 0};
}

void past_add_rows(struct past_batch *b, uint32_t output, struct past_rows rows)
{
    char bytes[ROWS_BYTES];
    bytes_put_u64(bytes, rows.count);
    bytes_put_u64(bytes + sizeof(uint64_t), rows.hash);
    if (rows.count > 0) {
        past_add(b, PAST_ROWS, output, (struct slice){bytes, sizeof bytes});
    }
}

struct past_rows past_find_rows(const struct past_batch *b, uint32_t output)
{
    struct slice s = past_find(b, PAST_ROWS, output);
    if (s.size != ROWS_BYTES) {
        return (struct past_rows){0, 0};
    }
    return (struct past_rows){bytes_get_u64(s.data), bytes_get_u64(s.data + sizeof(uint64_t))};
}

/* --- the stored form --- */

static void get_numbers(const struct past_batch *b, uint64_t n[NUMBER_COUNT])
{
    const uint64_t all[NUMBER_COUNT] = {b->index,
                                        b->number,
                                        (uint64_t)b->time_ms,
                                        (uint64_t)b->previous_ms,
                                        (uint64_t)b->clock_ms,
                                        (uint64_t)b->shift_ms,
                                        (uint64_t)b->machine_ms,
                                        (uint64_t)b->elapsed_ms,
                                        (uint64_t)b->offset_ms,
                                        b->script,
                                        b->records};
    memcpy(n, all, sizeof all);
}

static void set_numbers(struct past_batch *b, const uint64_t n[NUMBER_COUNT])
{
    b->index = n[0];
    b->number = n[1];
    b->time_ms = (int64_t)n[2];
    b->previous_ms = (int64_t)n[3];
    b->clock_ms = (int64_t)n[4];
    b->shift_ms = (int64_t)n[5];
    b->machine_ms = (int64_t)n[6];
    b->elapsed_ms = (int64_t)n[7];
    b->offset_ms = (int64_t)n[8];
    b->script = n[9];
    b->records = n[10];
}

static uint64_t get_flags(const struct past_batch *b)
{
    const bool all[] = {b->is_time_used,    b->closes_all,         b->is_virtual,  b->is_stored,
                        b->is_first_of_run, b->is_first_of_script, b->ended_early, b->is_note};
    uint64_t flags = (uint64_t)b->kind << KIND_SHIFT;
    for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
        flags |= (uint64_t)all[i] << i;
    }
    return flags;
}

static void set_flags(struct past_batch *b, uint64_t flags)
{
    bool *const all[] = {&b->is_time_used, &b->closes_all,      &b->is_virtual,
                         &b->is_stored,    &b->is_first_of_run, &b->is_first_of_script,
                         &b->ended_early,  &b->is_note};
    b->kind = (uint8_t)(flags >> KIND_SHIFT);
    for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
        *all[i] = (flags >> i & 1) != 0;
    }
}

int past_batch_encode(const struct past_batch *b, const struct past_batch *before,
                      struct buffer *into)
{
    uint64_t numbers[NUMBER_COUNT];
    uint64_t earlier[NUMBER_COUNT];
    get_numbers(b, numbers);
    get_numbers(before, earlier);
    bool is_same = slice_equal(buffer_slice(&b->sections), buffer_slice(&before->sections));
    int rc = b->sections.failed ? MILL_ELIMIT : 0;
    rc = rc == 0 ? varint_append(into, get_flags(b) | (is_same ? SAME_SECTIONS : 0)) : rc;
    for (int i = 0; i < NUMBER_COUNT && rc == 0; i++) {
        uint64_t step = numbers[i] - earlier[i];
        rc = varint_append(into, varint_zigzag((int64_t)step)); /* small steps back are short too */
    }
    rc = rc == 0 ? bytes_add_u64(into, b->seed) : rc;
    return rc == 0 && !is_same ? bytes_add_string(into, b->sections.data, b->sections.size) : rc;
}

static bool read_sections(struct reader *in, struct past_batch *b)
{
    struct slice bytes = reader_string(in);
    buffer_clear(&b->sections);
    if (buffer_append(&b->sections, bytes.data, bytes.size) != 0) {
        return false;
    }
    size_t at = 0;
    struct past_section s;
    while (past_next_section(b, &at, &s)) {
    }
    return at == bytes.size;
}

int past_batch_decode(struct reader *in, struct past_batch *b)
{
    uint64_t numbers[NUMBER_COUNT];
    get_numbers(b, numbers);
    uint64_t flags = varint_read(in);
    for (int i = 0; i < NUMBER_COUNT; i++) {
        numbers[i] += (uint64_t)varint_unzigzag(varint_read(in));
    }
    set_numbers(b, numbers);
    set_flags(b, flags);
    b->seed = reader_u64(in);
    bool is_whole = (flags & SAME_SECTIONS) != 0 || read_sections(in, b);
    return is_whole && !in->failed && flags >> KIND_SHIFT < KIND_COUNT ? 0 : MILL_ECORRUPT;
}
