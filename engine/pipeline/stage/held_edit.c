/* Visits and edits the held records of a shard between two epochs. held.h declares both. */
#include "base/min_max.h"
#include "pipeline/stage/held.h"
#include "pipeline/stage/held_store.h"

int held_each(const struct state_place *at, held_record_fn fn, void *context, struct error *e)
{
    struct held_note n;
    int rc = held_read_note(at, &n, e);
    if (rc != 1 || n.held.records == 0) {
        return rc < 0 ? rc : 0;
    }
    OWNED_CURSOR blocks;
    state_cursor_open(&blocks, at, held_blocks(&n));
    for (rc = 0; rc == 0 && (rc = state_cursor_next(&blocks, e)) == 1;) {
        struct held_record r;
        struct reader in = reader_of(blocks.item.value);
        for (rc = 0; rc == 0 && (rc = held_next_record(&in, &r, e)) == 1;) {
            rc = r.time_ms >= n.released_ms ? fn(context, &r, e) : 0;
        }
    }
    return rc;
}

struct editing {
    const struct state_place *at;
    const struct held_edit *edit;
    uint64_t released_ms;
    struct held_note note; /* counts the blocks that were met so far */
    struct buffer block;
};

static void append_record(struct buffer *block, const struct held_record *r)
{
    char position[POSITION_BYTES];
    position_put(position, &r->position);
    (void)!bytes_add_u64(block, r->time_ms);
    (void)!bytes_add_u64(block, r->number | HELD_HAS_POSITION);
    (void)!buffer_append(block, position, sizeof position);
    (void)!bytes_add_string(block, r->key.data, r->key.size);
    (void)!bytes_add_string(block, r->value.data, r->value.size);
}

/* An added record may be earlier than the released ones, so these leave their blocks too. */
static int edit_block(struct editing *x, const struct state_cursor *c, struct error *e)
{
    struct held_record r;
    bool is_changed = false;
    int rc = 0;
    buffer_clear(&x->block);
    struct reader in = reader_of(c->item.value);
    while ((rc = held_next_record(&in, &r, e)) == 1) {
        if (r.time_ms < x->released_ms || x->edit->removes(x->edit->context, r.key)) {
            is_changed = true;
        } else {
            append_record(&x->block, &r);
            x->note.held.records++;
        }
    }
    if (!is_changed) {
        x->note.held.bytes += c->item.value.size;
        x->note.first_ms = x->note.from_ms = min_u64(x->note.first_ms, c->item.time_ms);
        return rc;
    }
    held_remove_block(x->at, c);
    if (x->block.size > 0) {
        held_put_block(x->at, buffer_slice(&x->block), &x->note);
    }
    return rc;
}

int held_edit(const struct state_place *at, const struct held_edit *edit, struct error *e)
{
    struct held_note old;
    int rc = held_read_note(at, &old, e);
    if (rc < 0 || (rc == 0 && edit->added_count == 0 && !edit->wants_note)) {
        return rc;
    }
    struct editing x = {at, edit, old.released_ms, .block.max = SIZE_MAX / 2};
    x.note = (struct held_note){old.next, .first_ms = UINT64_MAX, .from_ms = UINT64_MAX};
    OWNED_CURSOR blocks;
    state_cursor_open(&blocks, at, held_blocks(&old));
    for (rc = 0; rc == 0 && (rc = state_cursor_next(&blocks, e)) == 1;) {
        rc = edit_block(&x, &blocks, e);
    }
    for (uint32_t k = 0; k < edit->added_count; k++) {
        struct held_record r = edit->added[k];
        r.number = x.note.next++;
        r.position = position_unknown(r.number);
        x.note.held.records++;
        buffer_clear(&x.block);
        append_record(&x.block, &r);
        held_put_block(at, buffer_slice(&x.block), &x.note);
    }
    state_note_write(at, &held_note_type, &x.note);
    buffer_deinit(&x.block);
    return rc;
}
