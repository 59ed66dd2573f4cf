#include "pipeline/source/reader.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/memory.h"
#include "base/min_max.h"

struct source_reader *source_reader_get(struct source_reader **list,
                                        const struct source_reader_ops *ops,
                                        const atomic_int *is_unwanted)
{
    struct source_reader *r = *list;
    while (r != NULL && r->ops != ops) {
        r = r->next;
    }
    if (r == NULL) {
        r = memory_zero(1, ops->size);
        *r = (struct source_reader){ops, *list, is_unwanted};
        if (ops->init != NULL) {
            ops->init(r);
        }
        *list = r;
    }
    return r;
}

void source_readers_destroy(struct source_reader *list)
{
    while (list != NULL) {
        struct source_reader *next = list->next;
        if (list->ops->deinit != NULL) {
            list->ops->deinit(list);
        }
        memory_free(list);
        list = next;
    }
}

bool source_piece_next_frame(struct source_piece *piece, const struct framing *f,
                             struct slice *payload, const char **fault)
{
    if (piece->used >= (piece->own > 0 ? piece->own : piece->text.size)) {
        return false;
    }
    struct slice rest = {piece->text.data + piece->used, piece->text.size - piece->used};
    enum frame_found found = framing_next(f, &rest, payload);
    *fault = NULL;
    piece->used = piece->text.size - rest.size;
    if (found == FRAME_SHORT && (rest.size == 0 || !piece->is_whole || piece->is_cut_off)) {
        return false;
    }
    if (found != FRAME_WHOLE) {
        *payload = rest;
        *fault = framing_fault(found, payload);
        piece->used = piece->text.size;
        piece->is_broken = true;
    }
    return true;
}

void source_explain_too_long(char *text, size_t size, uint64_t line_size)
{
    snprintf(text, size, "a line of %" PRIu64 " bytes; a record has at most 16 MiB", line_size);
}

void line_limit_init(struct line_limit *l, uint64_t max)
{
    *l = (struct line_limit){.max = max, .left = max};
}

void line_limit_deinit(struct line_limit *l)
{
    source_readers_destroy(l->reader);
    *l = (struct line_limit){0};
}

void line_limit_begin(struct line_limit *l)
{
    l->left = l->max;
}

bool line_limit_is_reached(const struct line_limit *l)
{
    return l->max > 0 && l->left == 0;
}

void line_limit_use_up(struct line_limit *l)
{
    l->left = 0;
}

/* Counts the lines of a piece, up to `max`.
 * @param stop  out: where the next line begins; 0: use the reader's done.next */
static uint64_t count_lines(const struct source_piece *piece, uint64_t max, uint64_t *stop)
{
    const struct messages *joined = piece->messages;
    if (joined != NULL) {
        *stop = joined->count > max ? joined->entries[max].offset : 0;
        return min_u64(joined->count, max);
    }
    if (piece->fault != NULL) { /* of a line that is too long, text is only the beginning */
        *stop = 0;
        return 1;
    }
    const char *text = piece->text.data;
    size_t at = 0;
    uint64_t count = 0;
    while (at < piece->text.size && count < max) {
        const char *newline = memchr(text + at, '\n', piece->text.size - at);
        at = newline == NULL ? piece->text.size : (size_t)(newline + 1 - text);
        count++;
    }
    *stop = piece->offset + at;
    return count;
}

int line_limit_cut(struct line_limit *l, struct source_block *block, struct error *e)
{
    check(l->left > 0);
    uint64_t left = l->left;
    uint64_t stop = 0;
    struct source_block lines = *block;
    struct source_piece piece = {.used = 0};
    struct source_reader *r = source_reader_get(&l->reader, block->reader, NULL);
    lines.is_stream = false; /* lines are counted whatever the format */
    r->ops->begin(r, &lines);
    int rc = r->ops->next(r, &piece, e);
    while (rc == 1) {
        left -= count_lines(&piece, left, &stop);
        rc = left > 0 ? r->ops->next(r, &piece, e) : 0;
    }
    struct source_done done = r->ops->done(r);
    if (rc == 0) {
        stop = stop > 0 ? stop : done.next;
        block->end = left == 0 ? min_u64(stop, block->end) : block->end;
        block->bytes = block->end - block->start;
        l->left = left;
    }
    return rc;
}
