/* The stored form of a watermark and its partitions. */
#include "base/limits.h"
#include "pipeline/flow/watermark.h"
#include "pipeline/state/meta.h"

#define RECORD_VERSION 2
#define JUMP_BYTES     24

static void put_jump(char bytes[JUMP_BYTES], const struct jump *j)
{
    bytes_put_u64(bytes, (uint64_t)j->reached_ms);
    bytes_put_u64(bytes + 8, (uint64_t)j->least_ms);
    bytes_put_u16(bytes + 16, j->believed);
    bytes_put_u16(bytes + 18, j->lead);
    bytes_put_u16(bytes + 20, j->far_count);
    bytes[22] = (char)j->own;
    bytes[23] = (char)j->is_sure;
}

static void read_jump(struct reader *in, struct jump *j)
{
    j->reached_ms = (int64_t)reader_u64(in);
    j->least_ms = (int64_t)reader_u64(in);
    j->believed = reader_u16(in);
    j->lead = reader_u16(in);
    j->far_count = reader_u16(in);
    j->own = reader_u8(in);
    j->is_sure = reader_u8(in) != 0;
}

static int add_record(struct buffer *into, const struct watermark_record *r)
{
    int rc = bytes_add_u64(into, (uint64_t)r->time_ms);
    rc = rc == 0 ? bytes_add_u16(into, r->source) : rc;
    rc = rc == 0 ? bytes_add_u64(into, r->partition) : rc;
    return rc == 0 ? bytes_add_u64(into, r->offset) : rc;
}

static void read_record(struct reader *in, struct watermark_record *r)
{
    r->time_ms = (int64_t)reader_u64(in);
    r->source = reader_u16(in);
    r->partition = reader_u64(in);
    r->offset = reader_u64(in);
}

int watermark_encode(const struct watermark *w, struct buffer *into)
{
    const struct watermark_basis *b = &w->next;
    const int64_t times[] = {w->next_ms,  w->next_largest_ms,   w->next_earned_ms, b->ended_ms,
                             b->clock_ms, b->punctual_until_ms, b->alone_from_ms};
    const uint8_t small[] = {b->runs_alone, (uint8_t)b->mover, (uint8_t)b->feed, b->alone_epochs,
                             b->was_reset};
    char jump[JUMP_BYTES];
    put_jump(jump, &b->jump);
    int rc = bytes_add_u8(into, RECORD_VERSION);
    for (size_t i = 0; i < sizeof times / sizeof *times && rc == 0; i++) {
        rc = bytes_add_u64(into, (uint64_t)times[i]);
    }
    rc = rc == 0 ? buffer_append(into, small, sizeof small) : rc;
    rc = rc == 0 ? add_record(into, &b->believed) : rc;
    rc = rc == 0 ? add_record(into, &b->earned_by) : rc;
    rc = rc == 0 ? buffer_append(into, jump, sizeof jump) : rc;
    return rc == 0 && b->empty_ms > 0 ? bytes_add_u64(into, (uint64_t)b->empty_ms) : rc;
}

/* Version 1 believed all times, and its watermark went with the clock. */
static void read_first_version(struct watermark *w, struct reader *in)
{
    struct watermark_basis *b = &w->basis;
    b->runs_alone = reader_u8(in) != 0;
    b->clock_ms = b->runs_alone ? w->now_ms : WATERMARK_NONE;
    b->believed = (struct watermark_record){w->largest_ms, .offset = WATERMARK_NO_OFFSET};
    w->earned_ms = w->now_ms;
    if (w->now_ms > w->largest_ms) {
        b->mover = b->runs_alone ? MOVED_BY_CLOCK : MOVED_BY_END;
    }
}

/* @return false if the record is damaged */
static bool read_basis(struct watermark *w, struct reader *in)
{
    struct watermark_basis *b = &w->basis;
    w->earned_ms = (int64_t)reader_u64(in);
    b->ended_ms = (int64_t)reader_u64(in);
    b->clock_ms = (int64_t)reader_u64(in);
    b->punctual_until_ms = (int64_t)reader_u64(in);
    b->alone_from_ms = (int64_t)reader_u64(in);
    b->runs_alone = reader_u8(in) != 0;
    b->mover = (enum watermark_mover)reader_u8(in);
    b->feed = (enum watermark_feed)reader_u8(in);
    b->alone_epochs = reader_u8(in);
    b->was_reset = reader_u8(in) != 0;
    read_record(in, &b->believed);
    read_record(in, &b->earned_by);
    read_jump(in, &b->jump);
    b->empty_ms = reader_left(in) > 0 ? (int64_t)reader_u64(in) : 0;
    return b->empty_ms >= 0 && b->mover <= MOVED_BY_END && b->feed <= FEED_AHEAD;
}

int watermark_decode(struct watermark *w, struct slice bytes, struct error *e)
{
    struct reader in = reader_of(bytes);
    uint8_t version = reader_u8(&in);
    w->now_ms = (int64_t)reader_u64(&in);
    w->largest_ms = (int64_t)reader_u64(&in);
    if (version == 1) {
        read_first_version(w, &in);
    }
    bool known = version == 1 || (version == RECORD_VERSION && read_basis(w, &in));
    watermark_abandon(w);
    bool good = known && !in.failed && reader_left(&in) == 0;
    return good ? 0 : error_set(e, MILL_ECORRUPT, "the record of a watermark is damaged");
}

int watermark_load(struct watermark *w, struct store *store, uint16_t event, struct error *e)
{
    OWNED_BUFFER record = {.max = 4 * KIB};
    int rc = meta_find(store, store_key_watermark(event), &record, e);
    return rc == 1 ? watermark_decode(w, buffer_slice(&record), e) : rc;
}

void watermark_partition_encode(const struct watermark_partition *p,
                                char bytes[WATERMARK_PARTITION_BYTES])
{
    bytes_put_u64(bytes, (uint64_t)p->next.seen_ms);
    bytes_put_u64(bytes + 8, (uint64_t)p->next.idle_ms);
    bytes_put_u64(bytes + 16, p->next.seen_offset);
    bytes_put_u64(bytes + 24, (uint64_t)p->next.ahead_ms);
    bytes_put_u64(bytes + 32, p->next.ahead_offset);
    put_jump(bytes + 40, &p->next.jump);
}

int watermark_partition_decode(struct watermark *w, uint16_t source, uint64_t partition,
                               struct slice bytes, struct error *e)
{
    if (bytes.size != WATERMARK_PARTITION_BYTES && bytes.size != WATERMARK_PARTITION_SHORT_BYTES) {
        return error_set(e, MILL_ECORRUPT, "the record of a watermark's partition is damaged");
    }
    struct watermark_partition *p = watermark_find(w, source, partition);
    struct reader in = reader_of(bytes);
    p->now.seen_ms = (int64_t)reader_u64(&in);
    p->now.idle_ms = (int64_t)reader_u64(&in);
    if (reader_left(&in) > 0) {
        p->now.seen_offset = reader_u64(&in);
        p->now.ahead_ms = (int64_t)reader_u64(&in);
        p->now.ahead_offset = reader_u64(&in);
        read_jump(&in, &p->now.jump);
    }
    p->next = p->now;
    p->is_new = false;
    return 0;
}
