/* Visits and edits the held records of a shard between two epochs. held.h declares both. */
#include "pipeline/stage/held.h"
#include "pipeline/stage/held_store.h"

int held_each(struct store *store, uint16_t operator_number, uint32_t shard, held_record_fn fn,
              void *context, struct error *e)
{
    struct held_note n;
    int rc = held_read_note(store, operator_number, shard, &n, e);
    if (rc != 0 || n.held.records == 0) {
        return rc == MILL_ENOENT ? 0 : rc;
    }
    OWNED_ITERATOR *i = held_iterate_blocks(store, operator_number, shard, &n);
    struct slice key;
    struct slice block;
    while (rc == 0 && (rc = store_next(i, &key, &block, e)) == 1) {
        struct reader in;
        struct held_record r;
        reader_init(&in, block.data, block.size);
        for (rc = 0; rc == 0 && (rc = held_next_record(&in, &r, e)) == 1;) {
            rc = fn(context, &r, e);
        }
    }
    return rc;
}

struct editing {
    uint16_t operator_number;
    uint32_t shard;
    struct store_batch *batch;
    struct held_note note;
    struct buffer block;
};

static void put_block(struct editing *x)
{
    char key[HELD_BLOCK_KEY_BYTES];
    if (x->block.size == 0) {
        return;
    }
    uint64_t time_ms = bytes_get_u64(x->block.data);
    store_idle_header(key, x->operator_number, x->shard, time_ms);
    memcpy(key + IDLE_KEY_HEADER_BYTES, x->block.data + sizeof time_ms, sizeof(uint64_t));
    store_batch_put(x->batch, STORE_STATE, (struct slice){key, sizeof key},
                    buffer_slice(&x->block));
    x->note.held.bytes += x->block.size;
    x->note.first_ms = time_ms < x->note.first_ms ? time_ms : x->note.first_ms;
    buffer_clear(&x->block);
}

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

static int edit_block(struct editing *x, const struct held_edit *edit, struct slice key,
                      struct slice block, struct error *e)
{
    struct reader in;
    struct held_record r;
    int rc = 0;
    uint64_t records = x->note.held.records;
    reader_init(&in, block.data, block.size);
    while ((rc = held_next_record(&in, &r, e)) == 1) {
        if (edit->removes(edit->context, r.key)) {
            x->note.held.records--;
        } else {
            append_record(&x->block, &r);
        }
    }
    if (x->note.held.records == records) {
        uint64_t time_ms = bytes_get_u64(key.data + STATE_KEY_HEADER_BYTES);
        x->note.first_ms = time_ms < x->note.first_ms ? time_ms : x->note.first_ms;
        buffer_clear(&x->block);
        return rc;
    }
    store_batch_remove(x->batch, STORE_STATE, key);
    x->note.held.bytes -= block.size;
    put_block(x);
    return rc;
}

int held_edit(struct store *store, uint16_t operator_number, uint32_t shard,
              const struct held_edit *edit, struct store_batch *batch, struct error *e)
{
    struct editing x = {operator_number, shard, batch, .block.max = SIZE_MAX / 2};
    int rc = held_read_note(store, operator_number, shard, &x.note, e);
    if (rc != 0 && (rc != MILL_ENOENT || (edit->added_count == 0 && !edit->wants_note))) {
        return rc == MILL_ENOENT ? 0 : rc;
    }
    OWNED_ITERATOR *i = held_iterate_blocks(store, operator_number, shard, &x.note);
    struct slice key;
    struct slice block;
    x.note.first_ms = UINT64_MAX;
    for (rc = 0; rc == 0 && (rc = store_next(i, &key, &block, e)) == 1;) {
        rc = key.size == HELD_BLOCK_KEY_BYTES ? edit_block(&x, edit, key, block, e)
                                              : held_damaged(e);
    }
    for (uint32_t k = 0; k < edit->added_count; k++) {
        struct held_record r = edit->added[k];
        r.number = x.note.next++;
        r.position = position_unknown(r.number);
        x.note.held.records++;
        append_record(&x.block, &r);
        put_block(&x);
    }
    char at[STATE_KEY_HEADER_BYTES];
    held_note_key(at, operator_number, shard);
    held_put_note(batch, at, &x.note);
    buffer_deinit(&x.block);
    return rc;
}
