#include "operators/changes/fold.h"

#include <stdlib.h>

#include "base/check.h"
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
    buffer_deinit(&f->final_value);
    buffer_deinit(&f->waiting);
}

static bool read_finals(struct slice bytes, struct fold_finals *finals)
{
    struct reader in = reader_of(bytes);
    *finals = (struct fold_finals){.value = {"", 0}, .waiting = {"", 0}};
    if (bytes.size > 0) {
        finals->rows = reader_u64(&in);
        finals->version = reader_u32(&in);
        finals->has_failed = reader_u8(&in) != 0;
        finals->value = reader_string(&in);
        finals->waiting = reader_bytes(&in, reader_left(&in));
    }
    return !in.failed;
}

bool fold_reader_open(struct fold_reader *r, struct slice state, struct slice finals)
{
    *r = (struct fold_reader){.set = {"", 0}};
    if (!read_finals(finals, &r->finals)) {
        return false;
    }
    r->has_failed = r->finals.has_failed;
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
    if (r->finals.value.size > 0) {
        *value = r->finals.value;
        r->finals.value.size = 0;
        return true;
    }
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

static bool becomes_final(const struct fold *f, const struct row_change *c)
{
    return row_change_is_final(c) && !f->finals.has_failed;
}

/* The value that a changed row has in its bucket; data NULL: it has left. */
static struct slice value_after(const struct fold *f, const struct row_change *c)
{
    return becomes_final(f, c)      ? (struct slice){NULL, 0}
           : row_change_is_final(c) ? row_change_final(c)
                                    : c->new;
}

static int pass_change(const struct bucket *b, struct slice name, struct error *e)
{
    struct fold *f = b->f;
    const struct row_change *c = b->changes->at;
    int rc = 0;
    if (becomes_final(f, c)) {
        struct slice value = row_change_final(c);
        (void)!bytes_add_string(&f->waiting, value.data, value.size);
        f->finals.rows++;
        rc = row_writer_release(&f->writer, name, c, e);
    } else {
        rc = row_writer_change(&f->writer, name, c->delta, value_after(f, c), e);
    }
    return rc == 0 ? b->changes->step(b->changes, e) : rc;
}

/* A row that a change removes has no value. */
static void add_if_there(const struct bucket *b, struct slice value)
{
    if (value.data != NULL) {
        add_value(b->f->c, value);
    }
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
        add_if_there(b, order < 0 ? old.row.value : value_after(b->f, c));
        if (order >= 0) {
            rc = pass_change(b, name, e);
        }
        has_old = rc == 0 && order <= 0 ? row_cursor_next(&old, e) : has_old;
    }
    row_cursor_close(&old);
    return has_old < 0 ? has_old : rc;
}

static struct mill_group *add_group(const struct bucket *b, uint32_t number)
{
    struct mill_group *g = stage_chunk_add_group(b->f->c, b->g->key.data, (uint32_t)b->g->key.size);
    g->ordinal = (uint32_t)1 << 31 | number;
    g->end_ms = (double)b->g->place->group.time_ms; /* a dead letter tells the end of its window */
    return g;
}

static bool is_folded(const struct mill_group *g)
{
    return (g->changed & GROUP_CHANGED) != 0 && g->after.kind != MILL_BAD;
}

/* Fold the waiting rows into the value of the finals. If there is one, it is the first cell, and
 * `left` has its version. */
static int fold_finals(const struct bucket *b, struct error *e)
{
    struct fold *f = b->f;
    int rc = stage_chunk_flush(f->c, e);
    check(f->version > 0);
    struct mill_group *g = add_group(b, (uint32_t)1 << BITS_MAX | b->number);
    if (f->final_value.size > 0) {
        g->left = f->finals.version;
        add_value(f->c, buffer_slice(&f->final_value));
    }
    struct reader in = reader_of(buffer_slice(&f->waiting));
    while (!in.failed && reader_left(&in) > 0) {
        add_value(f->c, reader_string(&in));
    }
    g->count = f->c->cell_count;
    rc = rc == 0 && (in.failed || g->count == 0) ? row_set_damaged(e) : rc;
    rc = rc == 0 ? stage_chunk_merge(f->c, e) : rc;
    f->finals.has_failed = !is_folded(g);
    if (is_folded(g)) {
        f->finals.version = f->version;
        buffer_clear(&f->waiting);
        buffer_clear(&f->final_value);
        (void)cell_add_msgpack(&g->after, &f->final_value);
    }
    stage_chunk_clear(f->c);
    return rc;
}

/* Begin with the stored finals. Another script may fold what has failed, or want another form. */
static int open_finals(const struct bucket *b, const struct fold_finals *old, struct error *e)
{
    struct fold *f = b->f;
    f->finals = *old;
    f->final_value.max = f->waiting.max = SIZE_MAX / 2;
    buffer_clear(&f->final_value);
    buffer_clear(&f->waiting);
    (void)!buffer_append(&f->final_value, old->value.data, old->value.size);
    (void)!buffer_append(&f->waiting, old->waiting.data, old->waiting.size);
    bool is_due = old->has_failed || (old->value.size > 0 && old->version != f->version);
    return is_due ? fold_finals(b, e) : 0;
}

static void write_finals(const struct fold *f, struct buffer *into)
{
    if (f->finals.rows == 0) {
        return;
    }
    (void)!bytes_add_u64(into, f->finals.rows);
    (void)!bytes_add_u32(into, f->finals.version);
    (void)!buffer_append_byte(into, f->finals.has_failed);
    (void)!bytes_add_string(into, f->final_value.data, f->final_value.size);
    (void)!buffer_append(into, f->waiting.data, f->waiting.size);
}

static int fold_bucket(const struct bucket *b, struct error *e)
{
    struct stage_chunk *c = b->f->c;
    struct buffer *values = &b->f->values;
    int rc = stage_chunk_flush(c, e);
    struct mill_group *g = add_group(b, b->number);
    rc = rc == 0 ? add_rows(b, e) : rc;
    g->count = c->cell_count;
    rc = rc == 0 && g->count > 0 ? stage_chunk_merge(c, e) : rc;
    bool is_done = is_folded(g);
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
    return rc == 0 && b->f->waiting.size > 0 && !b->f->finals.has_failed ? fold_finals(b, e) : rc;
}

int fold_change(struct fold *f, const struct fold_group *g, struct change_reader *changes,
                struct buffer *state, struct buffer *finals, struct error *e)
{
    struct fold_reader old;
    if (!fold_reader_open(&old, g->state, g->finals)) {
        return row_set_damaged(e);
    }
    uint64_t rows = g->rows > old.finals.rows ? g->rows - old.finals.rows : 0;
    struct bucket b = {f, g, changes, old.set, bits_for(rows, old.bits), 0};
    bool folds_all = g->state.size == 0 || old.hash != f->hash || old.bits != b.bits;
    f->values.max = f->set.max = SIZE_MAX / 2;
    buffer_clear(&f->values);
    buffer_clear(&f->set);
    int rc = row_writer_open(&f->writer, g->place, old.set, (struct row_wants){.count = 1}, e);
    rc = rc == 0 ? open_finals(&b, &old.finals, e) : rc;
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
    write_finals(f, finals);
    if (f->set.size > 0) {
        (void)!bytes_add_u64(state, f->hash);
        (void)!buffer_append_byte(state, b.bits);
        (void)!bytes_add_string(state, f->set.data, f->set.size);
        (void)!buffer_append(state, f->values.data, f->values.size);
    }
    return rc;
}
