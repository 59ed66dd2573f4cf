#include "pipeline/state/epoch_record.h"

#include "base/memory.h"
#include "pipeline/state/meta.h"

#define RECORD_VERSION 1
#define RANGE_BYTES    26

int epoch_record_encode(const struct epoch_record *r, struct buffer *into)
{
    const uint64_t numbers[] = {
        r->number,  (uint64_t)r->time_ms, (uint64_t)r->clock_ms, (uint64_t)r->interval_ms,
        r->seed,    r->script_hash,       r->redo_fragments,     r->redo_checksum,
        r->records, r->window_records,    r->window_errors,      r->range_count,
    };
    int rc = bytes_add_u8(into, RECORD_VERSION);
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers && rc == 0; i++) {
        rc = bytes_add_u64(into, numbers[i]);
    }
    for (uint32_t i = 0; i < r->range_count && rc == 0; i++) {
        const struct epoch_range *range = &r->ranges[i];
        rc = bytes_add_u16(into, range->source);
        rc = rc == 0 ? bytes_add_u64(into, range->partition) : rc;
        rc = rc == 0 ? bytes_add_u64(into, range->from) : rc;
        rc = rc == 0 ? bytes_add_u64(into, range->to) : rc;
    }
    return rc;
}

static void read_ranges(struct reader *in, struct epoch_record *r, uint64_t count)
{
    if (count > reader_left(in) / RANGE_BYTES) {
        in->failed = true;
        return;
    }
    r->range_count = (uint32_t)count;
    r->ranges = memory_alloc(count * sizeof *r->ranges);
    for (uint32_t i = 0; i < r->range_count; i++) {
        r->ranges[i].source = reader_u16(in);
        r->ranges[i].partition = reader_u64(in);
        r->ranges[i].from = reader_u64(in);
        r->ranges[i].to = reader_u64(in);
    }
}

int epoch_record_decode(struct slice bytes, struct epoch_record *r, struct error *e)
{
    *r = (struct epoch_record){0};
    struct reader in = reader_of(bytes);
    bool known = reader_u8(&in) == RECORD_VERSION;
    r->number = reader_u64(&in);
    r->time_ms = (int64_t)reader_u64(&in);
    r->clock_ms = (int64_t)reader_u64(&in);
    r->interval_ms = (int64_t)reader_u64(&in);
    r->seed = reader_u64(&in);
    r->script_hash = reader_u64(&in);
    uint64_t redo_fragments = reader_u64(&in);
    r->redo_fragments = (uint32_t)redo_fragments;
    r->redo_checksum = reader_u64(&in);
    r->records = reader_u64(&in);
    r->window_records = reader_u64(&in);
    r->window_errors = reader_u64(&in);
    read_ranges(&in, r, reader_u64(&in));
    bool good = known && !in.failed && reader_left(&in) == 0 && redo_fragments <= UINT32_MAX &&
                r->number > 0 && r->window_errors <= r->window_records;
    if (!good) {
        epoch_record_deinit(r);
        return error_set(e, MILL_ECORRUPT,
                         "the record of a batch in the data directory is damaged");
    }
    return 0;
}

int epoch_record_load(struct store *store, struct epoch_record *r, struct error *e)
{
    OWNED_BUFFER value = {.max = SIZE_MAX / 2};
    *r = (struct epoch_record){0};
    int rc = meta_find(store, meta_key(META_EPOCH), &value, e);
    return rc == 1 ? epoch_record_decode(buffer_slice(&value), r, e) : rc;
}

void epoch_record_deinit(struct epoch_record *r)
{
    memory_free(r->ranges);
    r->ranges = NULL;
    r->range_count = 0;
}
