#include "operators/changes/fold.h"

#include <stdlib.h>

#include "pipeline/data/cell.h"

#define HASH_BITS   16 /* that begin a row's name: MILL_ITEM_ID_HASHED */
#define BITS_MAX    14
#define BUCKET_ROWS 32 /* the fewest that are worth a bucket */

enum fold_status { FOLD_EMPTY, FOLD_DONE, FOLD_FAILED };

void fold_deinit(struct fold *f)
{
    row_writer_deinit(&f->writer);
    buffer_deinit(&f->values);
    buffer_deinit(&f->set);
}

bool fold_reader_open(struct fold_reader *r, struct slice state)
{
    *r = (struct fold_reader){.set = {"", 0}};
    reader_init(&r->values, state.data, state.size);
    if (state.size > 0) {
        r->hash = reader_u64(&r->values);
        r->bits = reader_u8(&r->values);
        r->set = reader_string(&r->values);
    }
    return !r->values.failed && r->bits <= BITS_MAX;
}

bool fold_reader_next(struct fold_reader *r, struct slice *value)
{
    while (!r->values.failed && reader_left(&r->values) > 0) {
        uint8_t status = reader_u8(&r->values);
        *value = reader_string(&r->values);
        r->has_failed = r->has_failed || status == FOLD_FAILED;
        if (status == FOLD_DONE && value->size > 0) {
            return true;
        }
    }
    return false;
}

/* The number of buckets changes only when it is off by a factor of four. */
static uint8_t bits_for(uint64_t rows, uint8_t before)
{
    uint8_t bits = 0;
    while (bits < BITS_MAX && rows >> bits > BUCKET_ROWS && rows >> bits > (uint64_t)1 << bits) {
        bits++;
    }
    return abs(bits - before) <= 1 ? before : bits;
}

static uint32_t bucket_of(struct slice name, uint8_t bits)
{
    return name.size < sizeof(uint16_t) ? 0
                                        : (uint32_t)bytes_get_u16(name.data) >> (HASH_BITS - bits);
}

/* A bucket that is folded. */
struct bucket {
    struct fold *f;
    const struct fold_group *g;
    struct change_reader *changes;
    struct slice set;
    uint8_t bits;
    uint32_t number;
};

static bool has_change(const struct bucket *b)
{
    struct slice tag = b->g->place->tag;
    return change_reader_is_at(b->changes, tag) &&
           bucket_of(row_change_name(b->changes->at, tag.size), b->bits) == b->number;
}

static void add_value(struct stage_chunk *c, struct slice value)
{
    struct mill_cell cell = cell_of_msgpack(value);
    stage_chunk_add_cell(c, &cell, true);
}

static int pass_change(const struct bucket *b, struct slice name, struct error *e)
{
    const struct row_change *c = b->changes->at;
    int rc = row_writer_change(&b->f->writer, name, c->delta, c->new, e);
    return rc == 0 ? b->changes->step(b->changes, e) : rc;
}

/* Add the values of the bucket's rows to the chunk, and give its changes to the writer. */
static int add_rows(const struct bucket *b, struct error *e)
{
    char from[sizeof(uint16_t)];
    struct row_cursor old;
    bytes_put_u16(from, (uint16_t)(b->number << (HASH_BITS - b->bits)));
    int rc = row_cursor_open(&old, b->g->place, b->set, (struct slice){from, sizeof from}, e);
    int has_old = rc == 0 ? row_cursor_next(&old, e) : 0;
    while (rc == 0 && has_old >= 0) {
        has_old = has_old == 1 && bucket_of(old.row.name, b->bits) == b->number;
        if (!has_old && !has_change(b)) {
            break;
        }
        const struct row_change *c = has_change(b) ? b->changes->at : NULL;
        struct slice name = c == NULL ? old.row.name : row_change_name(c, b->g->place->tag.size);
        int order = c == NULL ? -1 : has_old ? slice_compare(old.row.name, name) : 1;
        struct slice value = order < 0 ? old.row.value : c->new;
        if (value.data != NULL) {
            add_value(b->f->c, value);
        }
        if (order >= 0) {
            rc = pass_change(b, name, e);
        }
        has_old = rc == 0 && order <= 0 ? row_cursor_next(&old, e) : has_old;
    }
    row_cursor_close(&old);
    return has_old < 0 ? has_old : rc;
}

static int fold_bucket(const struct bucket *b, struct error *e)
{
    struct stage_chunk *c = b->f->c;
    struct buffer *values = &b->f->values;
    int rc = stage_chunk_flush(c, e);
    struct mill_group *g = stage_chunk_add_group(c, b->g->key.data, (uint32_t)b->g->key.size);
    g->ordinal = (uint32_t)1 << 31 | b->number;
    g->end_ms = (double)b->g->place->group.time_ms; /* a dead letter tells the end of its window */
    rc = rc == 0 ? add_rows(b, e) : rc;
    g->count = c->cell_count;
    rc = rc == 0 && g->count > 0 ? stage_chunk_merge(c, e) : rc;
    bool is_done = (g->changed & GROUP_CHANGED) != 0 && g->after.kind != MILL_BAD;
    (void)!buffer_append_byte(values, g->count == 0 ? FOLD_EMPTY
                                      : is_done     ? FOLD_DONE
                                                    : FOLD_FAILED);
    (void)!bytes_add_u32(values, 0);
    size_t begin = values->size;
    if (is_done) {
        (void)cell_add_msgpack(&g->after, values);
    }
    bytes_put_u32(values->data + begin - sizeof(uint32_t), (uint32_t)(values->size - begin));
    stage_chunk_clear(c);
    return rc;
}

int fold_change(struct fold *f, const struct fold_group *g, struct change_reader *changes,
                struct buffer *state, struct error *e)
{
    struct fold_reader old;
    if (!fold_reader_open(&old, g->state)) {
        return row_set_damaged(e);
    }
    struct bucket b = {f, g, changes, old.set, bits_for(g->rows, old.bits), 0};
    bool folds_all = g->state.size == 0 || old.hash != f->hash || old.bits != b.bits;
    f->values.max = f->set.max = SIZE_MAX / 2;
    buffer_clear(&f->values);
    buffer_clear(&f->set);
    int rc = row_writer_open(&f->writer, g->place, old.set, (struct row_wants){.count = 1}, e);
    for (; b.number < (uint32_t)1 << b.bits && rc == 0; b.number++) {
        uint8_t status = folds_all ? FOLD_FAILED : reader_u8(&old.values);
        struct slice value = folds_all ? (struct slice){"", 0} : reader_string(&old.values);
        if (old.values.failed) {
            rc = row_set_damaged(e);
        } else if (status == FOLD_FAILED || has_change(&b)) {
            rc = fold_bucket(&b, e);
        } else {
            (void)!buffer_append_byte(&f->values, status);
            (void)!bytes_add_string(&f->values, value.data, value.size);
        }
    }
    rc = row_writer_close(&f->writer, rc, &f->set, e);
    if (f->set.size > 0) {
        (void)!bytes_add_u64(state, f->hash);
        (void)!buffer_append_byte(state, b.bits);
        (void)!bytes_add_string(state, f->set.data, f->set.size);
        (void)!buffer_append(state, f->values.data, f->values.size);
    }
    return rc;
}
