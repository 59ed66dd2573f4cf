#include "pipeline/script/batch_reader.h"

#include <string.h>

#include "base/check.h"
#include "base/memory.h"
#include "pipeline/data/cell.h"

#define READ_CELLS   256         /* most cells in one read */
#define READ_BYTES   (256 * KIB) /* a read ends when it has copied this much */
#define RESULT_BYTES (8 * MIB)   /* in memory */

/* The script may keep a reader longer than its call, so Lua frees it. */
struct mill_batch_reader {
    struct mill_batch *batch; /* NULL: closed */
    struct mill_batch_reader *next;
    struct batch_partition *partition; /* the batch's partition, or `own` */
    struct batch_partition own;        /* all records of an input */
    struct merge merge;                /* feeds `own` */
    struct arena arena;                /* what the last read copied */
    struct mill_cell cells[READ_CELLS];
};

/* --- runs of records with one key --- */

void batch_partition_begin_next(struct batch_partition *p)
{
    if (p->rc == 1) {
        check(p->next->key_size <= sizeof p->key);
        memcpy(p->key, p->next->key, p->next->key_size);
        p->key_size = p->next->key_size;
    }
}

void batch_partition_begin(struct batch_partition *p, struct merge *m, struct error *e)
{
    *p = (struct batch_partition){.merge = m};
    p->rc = merge_next(m, &p->next, e);
    batch_partition_begin_next(p);
}

bool batch_partition_has_next(const struct batch_partition *p)
{
    return p->rc == 1 && p->next->key_size == p->key_size &&
           memcmp(p->next->key, p->key, p->key_size) == 0;
}

void batch_partition_skip(struct batch_partition *p, struct error *e)
{
    p->rc = merge_next(p->merge, &p->next, e);
}

/* --- batches --- */

void batch_init(struct mill_batch *b, const char *spill_folder)
{
    *b = (struct mill_batch){.is_open = false};
    rows_init(&b->results, ROWS_KEYED, spill_folder, RESULT_BYTES);
}

void batch_deinit(struct mill_batch *b)
{
    rows_deinit(&b->results);
}

void batch_open(struct mill_batch *b)
{
    rows_clear(&b->results);
    error_clear(&b->error);
    b->is_open = true;
}

void batch_close(struct mill_batch *b)
{
    while (b->readers != NULL) {
        mill_batch_close(b->readers);
    }
    for (uint32_t i = 0; i < SHARD_COUNT; i++) {
        merge_close(&b->sorted[i]);
    }
    b->is_open = false;
}

double mill_batch_epoch(const struct mill_batch *b)
{
    return (double)b->epoch;
}

struct mill_rows *mill_batch_results(struct mill_batch *b)
{
    return &b->results;
}

static int open_input(struct mill_batch_reader *r, struct mill_batch *b, uint32_t input)
{
    check(input < SHARD_COUNT);
    struct merge *sorted = &b->sorted[input];
    int rc = sorted->cursors == NULL
                 ? merge_open(sorted, b->shuffles, b->shuffle_count, input, &b->error)
                 : 0;
    rc = rc == 0 ? merge_open_again(&r->merge, sorted, &b->error) : rc;
    if (rc == 0) {
        batch_partition_begin(&r->own, &r->merge, &b->error);
        r->partition = &r->own;
    }
    return rc;
}

struct mill_batch_reader *mill_batch_open(struct mill_batch *b, uint32_t input)
{
    struct mill_batch_reader *r = memory_zero(1, sizeof *r);
    r->partition = b->part;
    if (b->is_open && (b->part != NULL || open_input(r, b, input) == 0)) {
        r->batch = b;
        r->next = b->readers;
        b->readers = r;
    }
    return r;
}

static void take_cell(struct mill_batch_reader *r, struct mill_cell *to)
{
    *to = r->partition->next->cell;
    to->known = 0;
    if (cell_has_bytes(to) && !merge_is_in_memory(r->partition->merge)) {
        to->ptr = arena_copy(&r->arena, to->ptr, to->len);
        to->known = 1;
    }
}

uint32_t mill_batch_read(struct mill_batch_reader *r)
{
    uint32_t count = 0;
    if (r->batch == NULL) {
        return UINT32_MAX;
    }
    arena_reset(&r->arena);
    while (count < READ_CELLS && r->arena.bytes < READ_BYTES &&
           batch_partition_has_next(r->partition)) {
        take_cell(r, &r->cells[count++]);
        batch_partition_skip(r->partition, &r->batch->error);
    }
    return r->partition->rc < 0 ? UINT32_MAX : count;
}

const struct mill_cell *mill_batch_cells(const struct mill_batch_reader *r)
{
    return r->cells;
}

void mill_batch_close(struct mill_batch_reader *r)
{
    if (r->batch == NULL) {
        return;
    }
    struct mill_batch_reader **at = &r->batch->readers;
    while (*at != r) {
        at = &(*at)->next;
    }
    *at = r->next;
    if (r->partition == &r->own) {
        merge_close(&r->merge);
    }
    arena_deinit(&r->arena);
    r->batch = NULL;
}

void mill_batch_free(struct mill_batch_reader *r)
{
    mill_batch_close(r);
    memory_free(r);
}
