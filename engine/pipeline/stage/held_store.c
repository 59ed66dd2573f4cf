#include "pipeline/stage/held_store.h"

#include "base/min_max.h"
#include "pipeline/stage/types/place_changes.h"
#include "pipeline/state/keys.h"

const struct note_type held_note_type = {NOTE_OF_EARLIER, .numbers = 6, .added = 2};

int held_damaged(struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "a held record in the data directory is damaged");
}

int held_read_note(const struct state_place *at, struct held_note *n, struct error *e)
{
    *n = (struct held_note){.next = 1, .first_ms = UINT64_MAX, .from_ms = UINT64_MAX};
    int rc = state_note_read(at, &held_note_type, n, e);
    n->from_ms = min_u64(n->from_ms, n->first_ms); /* a note of 0.4.0 lacks it */
    return rc;
}

void held_put_block(const struct state_place *at, struct slice block, struct held_note *n)
{
    char key[IDLE_KEY_HEADER_BYTES + sizeof(uint64_t)];
    uint64_t time_ms = bytes_get_u64(block.data);
    store_idle_header(key, at->operator_number, at->shard, time_ms);
    memcpy(key + IDLE_KEY_HEADER_BYTES, block.data + sizeof time_ms, sizeof(uint64_t));
    place_change(at, STORE_STATE, (struct slice){key, sizeof key}, block);
    n->held.bytes += block.size;
    n->first_ms = min_u64(n->first_ms, time_ms);
    n->from_ms = min_u64(n->from_ms, time_ms);
}

void held_remove_block(const struct state_place *at, const struct state_cursor *c)
{
    place_change(at, STORE_STATE, c->stored, PLACE_REMOVAL);
}
