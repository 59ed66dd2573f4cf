/*
 * mill.network and mill.network_of. The contracts are in base/text_ffi.h. Pure.
 */
#include "base/ffi.h"
#include "base/memory.h"
#include "base/text_ffi.h"
#include "pipeline/data/address.h"

struct mill_networks {
    struct interval *list; /* until mill_networks_finish */
    uint32_t count;
    uint32_t capacity;
    struct interval_maps maps;
};

struct mill_networks *mill_networks_create(void)
{
    return memory_zero(1, sizeof(struct mill_networks));
}

void mill_networks_destroy(struct mill_networks *n)
{
    interval_maps_deinit(&n->maps);
    memory_free(n->list);
    memory_free(n);
}

bool mill_networks_add(struct mill_networks *n, const char *s, size_t size, struct buffer *into)
{
    struct interval network;
    buffer_clear(into);
    if (!address_read_network((struct slice){s, size}, &network, into)) {
        return false;
    }
    network.value = 1;
    n->list = memory_room(n->list, n->count, &n->capacity, sizeof network);
    n->list[n->count++] = network;
    return true;
}

void mill_networks_finish(struct mill_networks *n)
{
    intervals_sort(n->list, n->count);
    interval_maps_build(&n->maps, ADDRESS_FAMILIES, n->list, n->count);
    memory_free(n->list);
    n->list = NULL;
}

int32_t mill_networks_contain(const struct mill_networks *n, const char *s, size_t size)
{
    return address_find(&n->maps, 0, (struct slice){s, size});
}

bool mill_network_of(const char *s, size_t size, uint32_t v4_bits, uint32_t v6_bits,
                     struct buffer *into)
{
    const uint32_t bits[ADDRESS_FAMILIES] = {[ADDRESS_V4] = v4_bits, [ADDRESS_V6] = v6_bits};
    buffer_clear(into);
    return address_add_network((struct slice){s, size}, bits, into);
}
