#include "pipeline/state/fragment.h"

#include "base/check.h"
#include "pipeline/state/fragment_file.h"
#include "pipeline/state/meta.h"

#define OF_PARTS 0x10u

void fragment_add(struct buffer *fragment, const struct fragment_change *c)
{
    check((c->family == STORE_STATE || c->family == STORE_PARTS) &&
          c->change != STORE_REMOVE_RANGE);
    int rc =
        bytes_add_u8(fragment, (uint8_t)(c->change | (c->family == STORE_PARTS ? OF_PARTS : 0)));
    rc = rc == 0 ? bytes_add_string(fragment, c->key.data, c->key.size) : rc;
    rc = rc == 0 ? bytes_add_string(fragment, c->value.data, c->value.size) : rc;
    check(rc == 0);
}

int fragment_next(struct reader *fragment, struct fragment_change *c, struct error *e)
{
    if (reader_left(fragment) == 0) {
        return 0;
    }
    unsigned kind = reader_u8(fragment);
    c->change = (kind & ~OF_PARTS) == STORE_PUT ? STORE_PUT : STORE_REMOVE;
    c->family = (kind & OF_PARTS) != 0 ? STORE_PARTS : STORE_STATE;
    c->key = reader_string(fragment);
    c->value = reader_string(fragment);
    return fragment->failed || (kind & ~OF_PARTS) != c->change
               ? error_set(e, MILL_ECORRUPT, "a part of a state change is damaged")
               : 1;
}

int fragment_read(struct store *store, uint64_t epoch, uint32_t number, struct buffer *bytes,
                  struct error *e)
{
    struct store_key key = store_key_redo(epoch, number);
    int rc = store_get(store, STORE_REDO, store_key_slice(&key), bytes, e);
    if (rc == 0 && store->fragments != NULL) {
        return fragment_file_resolve(store->fragments, bytes, e);
    }
    return rc != MILL_ENOENT ? rc
                             : error_set(e, MILL_ECORRUPT,
                                         "a part of the state change of the last batch is missing");
}
