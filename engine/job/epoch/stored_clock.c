#include "job/epoch/stored_clock.h"

#include <string.h>

#include "pipeline/state/meta.h"
#include "pipeline/state/shard_notes.h"

#define NOTE_NAME      "clock"
#define RECORD_VERSION 1
#define NUMBER_COUNT   (5 + 2 * JOB_CLOCK_SPANS)
#define RECORD_BYTES   (1 + 8 * NUMBER_COUNT)
#define NOTE_BYTES     16

static int damaged(struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "the record of the clock in the data directory is damaged");
}

static void encode(const struct job_clock_kept *k, char bytes[RECORD_BYTES])
{
    int64_t numbers[NUMBER_COUNT] = {k->offset_ms, k->shift_ms, (int64_t)k->boot_id, k->booted_ms,
                                     k->first_ms};
    for (size_t i = 0; i < JOB_CLOCK_SPANS; i++) {
        numbers[5 + 2 * i] = k->spans[i].from_ms;
        numbers[6 + 2 * i] = k->spans[i].to_ms;
    }
    bytes[0] = RECORD_VERSION;
    for (size_t i = 0; i < NUMBER_COUNT; i++) {
        bytes_put_u64(bytes + 1 + 8 * i, (uint64_t)numbers[i]);
    }
}

static int decode(const struct buffer *value, struct job_clock_kept *k, struct error *e)
{
    struct reader in = reader_of(buffer_slice(value));
    bool is_known = reader_u8(&in) == RECORD_VERSION;
    k->offset_ms = (int64_t)reader_u64(&in);
    k->shift_ms = (int64_t)reader_u64(&in);
    k->boot_id = reader_u64(&in);
    k->booted_ms = (int64_t)reader_u64(&in);
    k->first_ms = (int64_t)reader_u64(&in);
    for (size_t i = 0; i < JOB_CLOCK_SPANS; i++) {
        k->spans[i].from_ms = (int64_t)reader_u64(&in);
        k->spans[i].to_ms = (int64_t)reader_u64(&in);
    }
    return is_known && value->size == RECORD_BYTES ? 0 : damaged(e);
}

int stored_clock_load(struct stored_clock *s, struct store *store, struct job_clock *c,
                      struct error *e)
{
    OWNED_BUFFER value = {.max = KIB};
    int rc = meta_find(store, meta_key(META_CLOCK), &value, e);
    *s = (struct stored_clock){.is_kept = rc == 1};
    rc = rc == 1 ? decode(&value, &s->kept, e) : rc;
    *c = (struct job_clock){.kept = s->kept, .is_kept = s->is_kept};
    return rc;
}

int stored_clock_load_shard(struct stored_clock *s, struct store *store, uint32_t shard,
                            struct job_clock_handover *from, struct error *e)
{
    OWNED_BUFFER value = {.max = KIB};
    struct stored_clock_shard note = {0};
    int rc = shard_note_find(store, shard, NOTE_NAME, &value, e);
    if (rc == 1 && value.size != NOTE_BYTES) {
        return damaged(e);
    }
    if (rc == 1) {
        note.ahead_ms = (int64_t)bytes_get_u64(value.data);
        note.offset_ms = (int64_t)bytes_get_u64(value.data + 8);
    }
    s->owned |= 1u << shard;
    s->shards[shard] = note;
    from->epoch.clock_ms += note.ahead_ms;
    from->offset_ms = note.offset_ms;
    return rc < 0 ? rc : 0;
}

static struct stored_clock_shard note_of(const struct job_clock *c, uint32_t shard)
{
    int64_t ahead_ms = c->shards[shard].ahead_ms;
    return (struct stored_clock_shard){ahead_ms, c->kept.offset_ms - ahead_ms};
}

void stored_clock_commit_into(const struct stored_clock *s, const struct job_clock *c,
                              struct store_batch *batch)
{
    char bytes[RECORD_BYTES];
    if (c->is_kept && (!s->is_kept || memcmp(&s->kept, &c->kept, sizeof c->kept) != 0)) {
        encode(&c->kept, bytes);
        meta_put(batch, meta_key(META_CLOCK), (struct slice){bytes, RECORD_BYTES});
    }
    FOR_EACH_SHARD (shard, s->owned) {
        struct stored_clock_shard note = note_of(c, shard);
        if (memcmp(&note, &s->shards[shard], sizeof note) != 0) {
            bytes_put_u64(bytes, (uint64_t)note.ahead_ms);
            bytes_put_u64(bytes + 8, (uint64_t)note.offset_ms);
            shard_note_put(batch, shard, NOTE_NAME, (struct slice){bytes, NOTE_BYTES});
        }
    }
}

void stored_clock_committed(struct stored_clock *s, const struct job_clock *c)
{
    s->kept = c->kept;
    s->is_kept = c->is_kept;
    FOR_EACH_SHARD (shard, s->owned) {
        s->shards[shard] = note_of(c, shard);
    }
}
