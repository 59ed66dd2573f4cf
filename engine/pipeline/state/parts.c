#include "pipeline/state/parts.h"

#include "pipeline/state/keys.h"
#include "pipeline/state/meta.h"

#define OPERATOR_BYTES 2
#define NUMBER_BYTES   10 /* with the operator before it */

/* Find the first operator from `from` on that has parts. @return 1; 0 if there is no such operator;
 * or an error */
static int find_operator(struct store *store, uint32_t from, uint16_t *found, struct error *e)
{
    char first[OPERATOR_BYTES];
    bytes_put_u16(first, (uint16_t)from);
    OWNED_ITERATOR *i = store_iterate(store, STORE_PARTS, (struct slice){first, sizeof first},
                                      (struct slice){"", 0});
    struct slice key;
    struct slice value;
    int rc = store_next(i, &key, &value, e);
    *found = rc == 1 ? bytes_get_u16(key.data) : 0;
    return rc;
}

static int remove_later(struct store *store, uint64_t epoch, struct error *e)
{
    OWNED_BATCH *batch = store_batch_create();
    uint16_t found = 0;
    int rc = 0;
    for (uint32_t next = 0; (rc = find_operator(store, next, &found, e)) == 1; next = found + 1u) {
        char from[PART_KEY_HEADER_BYTES];
        char to[PART_KEY_HEADER_BYTES];
        store_part_header(from, found, part_number(epoch + 1, 0), 0);
        store_part_header(to, found, UINT64_MAX, 0);
        struct slice range[] = {{from, NUMBER_BYTES}, {to, NUMBER_BYTES}};
        rc = store_has_any(store, STORE_PARTS, range[0], range[1], e);
        if (rc < 0) {
            return rc;
        }
        if (rc == 1) {
            store_batch_remove_range(batch, STORE_PARTS, range[0], range[1]);
        }
    }
    return rc == 0 && store_batch_bytes(batch) > 0 ? store_write(store, batch, false, e) : rc;
}

int parts_forget(struct store *store, uint64_t epoch, struct error *e)
{
    OWNED_BUFFER id = {.max = UINT16_MAX};
    int rc = meta_find(store, meta_key(META_CLUSTER), &id, e);
    rc = rc == 0 ? remove_later(store, epoch, e) : rc;
    return rc < 0 ? rc : 0;
}
