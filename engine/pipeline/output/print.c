#include "pipeline/output/print.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/memory.h"
#include "pipeline/data/key.h"
#include "pipeline/data/sort.h"

#define RULE "-------------------------------------------"

struct kept_row {
    char *key;
    size_t key_size;
    char *text;
    size_t size;
    uint64_t ordinal; /* place in the batch: rows with equal keys keep their order */
};

/* The first `count` rows by key and place. Up to twice as many are collected, then sorted and cut.
 */
struct first_rows {
    struct kept_row *rows;
    uint32_t size;
    uint32_t capacity;
    uint64_t count;
    bool is_cut; /* the first `count` rows are sorted; a row that sorts after them is ignored */
};

static int compare_rows(const void *left, const void *right)
{
    const struct kept_row *a = left;
    const struct kept_row *b = right;
    int order = key_compare(a->key, a->key_size, b->key, b->key_size);
    if (order != 0) {
        return order;
    }
    return a->ordinal < b->ordinal ? -1 : a->ordinal > b->ordinal;
}

static void free_row(struct kept_row *row)
{
    memory_free(row->key);
    memory_free(row->text);
}

static void sort_and_cut(struct first_rows *f)
{
    sort_array(f->rows, f->size, sizeof *f->rows, compare_rows);
    while (f->size > f->count) {
        free_row(&f->rows[--f->size]);
    }
}

static void offer(struct first_rows *f, struct slice key, struct slice text, uint64_t ordinal)
{
    if (f->is_cut) {
        const struct kept_row *last = &f->rows[f->count - 1];
        if (key_compare(key.data, key.size, last->key, last->key_size) >= 0) {
            return; /* of equal keys, the earlier row is the first */
        }
    }
    f->rows = memory_room(f->rows, f->size, &f->capacity, sizeof *f->rows);
    f->rows[f->size++] = (struct kept_row){
        .key = memory_copy(key.data, key.size),
        .key_size = key.size,
        .text = memory_copy(text.data, text.size),
        .size = text.size,
        .ordinal = ordinal,
    };
    if (f->size == 2 * f->count) {
        sort_and_cut(f);
        f->is_cut = true;
    }
}

static int read_rows(struct rows_reader *rows, struct first_rows *f, struct error *e)
{
    struct rows_cursor cursor;
    rows_cursor_init(&cursor, rows);
    struct slice key;
    struct slice text;
    uint64_t ordinal = 0;
    int rc = rows_cursor_next(&cursor, ROWS_KEYED, &key, &text, e);
    while (rc == 1) {
        offer(f, key, text, ordinal++);
        rc = rows_cursor_next(&cursor, ROWS_KEYED, &key, &text, e);
    }
    rows_cursor_deinit(&cursor);
    return rc;
}

static int add_text(struct mill_rows *into, const char *text)
{
    return rows_add(into, text, strlen(text));
}

static int add_header(struct mill_rows *into, int64_t time_ms)
{
    char time[64];
    snprintf(time, sizeof time, "Time: %" PRId64 " ms", time_ms);
    int rc = add_text(into, RULE);
    rc = rc == 0 ? add_text(into, time) : rc;
    return rc == 0 ? add_text(into, RULE) : rc;
}

static int add_rows(struct mill_rows *into, const struct first_rows *f)
{
    int rc = 0;
    for (uint32_t i = 0; i < f->size && rc == 0; i++) {
        rc = rows_add(into, f->rows[i].text, f->rows[i].size);
    }
    return rc;
}

static void free_rows(struct first_rows *f)
{
    for (uint32_t i = 0; i < f->size; i++) {
        free_row(&f->rows[i]);
    }
    memory_free(f->rows);
}

static int keep_first(struct first_rows *f, struct rows_reader *rows, uint64_t count,
                      struct error *e)
{
    check(count > 0);
    *f = (struct first_rows){.count = count};
    int rc = read_rows(rows, f, e);
    sort_and_cut(f);
    return rc;
}

int print_render(struct rows_reader *rows, uint32_t count, int64_t time_ms, struct mill_rows *into,
                 struct error *e)
{
    struct first_rows f;
    int rc = keep_first(&f, rows, count, e);
    if (rc == 0) {
        rc = add_header(into, time_ms);
        rc = rc == 0 ? add_rows(into, &f) : rc;
        rc = rc == 0 && rows->row_count > f.size ? add_text(into, "...") : rc;
        rc = rc == 0 ? add_text(into, "") : rc;
        if (rc != 0) {
            error_set(e, rc, "cannot collect the rows to print: %s", into->error.message);
        }
    }
    free_rows(&f);
    return rc;
}

int print_all(struct rows_reader *rows, struct mill_rows *into, struct error *e)
{
    if (rows->row_count == 0) {
        return 0;
    }
    struct first_rows f;
    int rc = keep_first(&f, rows, rows->row_count, e);
    rc = rc == 0 ? add_rows(into, &f) : rc;
    free_rows(&f);
    return rc;
}
