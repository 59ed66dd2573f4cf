#include "operators/joins/join_parts.h"

#include "base/check.h"

#define PIECE_TAG 0xfe /* no encoded key begins with it */

void join_parts_init(struct join_parts *s, const struct state_place *at, const char *spill_folder)
{
    *s = (struct join_parts){.at = *at, .spill_folder = spill_folder, .name.max = SIZE_MAX / 2};
    spill_init(&s->spill);
}

void join_parts_deinit(struct join_parts *s)
{
    spill_close(&s->spill);
    buffer_deinit(&s->name);
}

/* Items of AREA_PART have no names. So later pieces have a key of their own, in the key's group. */
static struct key_item item_of(struct join_parts *s, const struct join_part *p)
{
    struct key_item item = key_item_at(AREA_PART, p->number, s->key);
    if (p->piece > 0) {
        buffer_clear(&s->name);
        (void)!bytes_add_u8(&s->name, PIECE_TAG);
        (void)!bytes_add_u32(&s->name, p->piece);
        (void)!buffer_append(&s->name, s->key.data, s->key.size);
        item.key = buffer_slice(&s->name);
    }
    return item;
}

int join_parts_get(struct join_parts *s, const struct join_part *p, struct buffer *into,
                   struct error *e)
{
    if (!p->is_spilled) {
        return state_get(&s->at, item_of(s, p), into, e);
    }
    buffer_clear(into);
    int rc = buffer_reserve(into, p->size);
    check(rc == 0);
    into->size = p->size;
    rc = spill_read(&s->spill, into->data, p->size, p->offset, e);
    return rc == 0 ? 1 : rc;
}

void join_parts_put(struct join_parts *s, struct join_part *p, struct slice records)
{
    p->is_stored = true;
    p->is_spilled = false;
    state_put(&s->at, item_of(s, p), records);
}

int join_parts_spill(struct join_parts *s, struct join_part *p, struct slice records,
                     struct error *e)
{
    int rc = s->spill.fd < 0 ? spill_open(&s->spill, s->spill_folder, e) : 0;
    p->is_spilled = true;
    p->offset = s->spill.size;
    return rc == 0 ? spill_write(&s->spill, records.data, records.size, e) : rc;
}

void join_parts_remove(struct join_parts *s, struct join_part *p)
{
    if (p->is_stored) {
        state_remove(&s->at, item_of(s, p));
    }
    *p = (struct join_part){.side = p->side};
    join_part_clear(p);
}

int join_parts_end(struct join_parts *s, struct join_header *h, struct buffer *scratch,
                   struct error *e)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < h->part_count; i++) {
        struct join_part *p = &h->parts[i];
        int rc = p->is_spilled ? join_parts_get(s, p, scratch, e) : 0;
        if (rc < 0) {
            return rc;
        }
        if (rc == 1) {
            join_parts_put(s, p, buffer_slice(scratch));
        }
        if (p->is_stored) {
            h->parts[count++] = *p;
        }
    }
    h->part_count = count;
    if (s->spill.size > 0) {
        spill_reset(&s->spill);
    }
    return 0;
}
