#include "cluster/exchange/shard_table.h"

#include "base/memory.h"

_Static_assert(SHARD_COUNT <= 16, "a set of shards is written as a u16");

void shard_table_init(struct shard_table *t, const uint64_t *names, uint32_t row_count)
{
    *t = (struct shard_table){names, row_count, memory_zero(row_count, sizeof *t->rows)};
    for (uint32_t row = 0; row < row_count; row++) {
        shard_table_set(t, row, SHARDS_ALL, SHARD_TABLE_BLANK);
    }
}

void shard_table_deinit(struct shard_table *t)
{
    memory_free(t->rows);
}

void shard_table_copy(struct shard_table *to, const struct shard_table *from)
{
    memcpy(to->rows, from->rows, from->row_count * sizeof *from->rows);
}

bool shard_table_rows_differ(const struct shard_table *one, const struct shard_table *other,
                             uint32_t first, uint32_t end)
{
    return memcmp(one->rows + first, other->rows + first, (end - first) * sizeof *one->rows) != 0;
}

void shard_table_set(struct shard_table *t, uint32_t row, uint32_t shards, int64_t number)
{
    FOR_EACH_SHARD (shard, shards) {
        t->rows[row][shard] = number;
    }
}

void shard_table_raise(struct shard_table *t, uint32_t row, uint32_t shards, int64_t number)
{
    FOR_EACH_SHARD (shard, shards) {
        t->rows[row][shard] = number > t->rows[row][shard] ? number : t->rows[row][shard];
    }
}

int64_t shard_table_least(const struct shard_table *t, uint32_t row, uint32_t shards)
{
    int64_t least = shards == 0 ? SHARD_TABLE_BLANK : INT64_MAX;
    FOR_EACH_SHARD (shard, shards) {
        least = t->rows[row][shard] < least ? t->rows[row][shard] : least;
    }
    return least;
}

int64_t shard_table_most(const struct shard_table *t, uint32_t row, uint32_t shards)
{
    int64_t most = SHARD_TABLE_BLANK;
    FOR_EACH_SHARD (shard, shards) {
        most = t->rows[row][shard] > most ? t->rows[row][shard] : most;
    }
    return most;
}

/* --- as bytes --- */

static void encode_row(const int64_t *row, uint32_t shards, struct buffer *into)
{
    uint32_t differing = 0;
    int64_t before = SHARD_TABLE_BLANK;
    FOR_EACH_SHARD (shard, shards) {
        differing |= (uint32_t)(row[shard] != before) << shard;
        before = row[shard];
    }
    (void)!bytes_add_u16(into, (uint16_t)differing);
    FOR_EACH_SHARD (shard, differing) {
        (void)!bytes_add_u64(into, (uint64_t)row[shard]);
    }
}

void shard_table_encode(const struct shard_table *t, uint32_t shards, struct buffer *into)
{
    (void)!bytes_add_u16(into, (uint16_t)shards);
    for (uint32_t row = 0; row < t->row_count; row++) {
        (void)!bytes_add_u64(into, t->names[row]);
        encode_row(t->rows[row], shards, into);
    }
}

static void decode_row(int64_t *row, uint32_t shards, struct reader *r)
{
    uint32_t differing = reader_u16(r);
    int64_t number = SHARD_TABLE_BLANK;
    FOR_EACH_SHARD (shard, shards) {
        number = shards_have(differing, shard) ? (int64_t)reader_u64(r) : number;
        row[shard] = number;
    }
}

/* @param guess  the row's index, unless the script has changed. @return NULL: no such row */
static int64_t *find_row(struct shard_table *t, uint64_t name, uint32_t guess)
{
    for (uint32_t tried = 0; tried < t->row_count; tried++) {
        uint32_t row = (guess + tried) % t->row_count;
        if (t->names[row] == name) {
            return t->rows[row];
        }
    }
    return NULL;
}

bool shard_table_apply(struct shard_table *t, struct slice bytes)
{
    struct reader r = reader_of(bytes);
    uint32_t shards = reader_u16(&r);
    for (uint32_t i = 0; !r.failed && reader_left(&r) > 0; i++) {
        int64_t unwanted[SHARD_COUNT];
        int64_t *row = find_row(t, reader_u64(&r), i);
        decode_row(row != NULL ? row : unwanted, shards, &r);
    }
    return !r.failed;
}
