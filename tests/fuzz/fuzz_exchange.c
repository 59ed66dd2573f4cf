/* Goal: any bytes are a packed run or a shard table, or are refused; what is read can be written.
 */
#include "base/check.h"
#include "cluster/exchange/shard_table.h"
#include "fuzz/fuzz.h"
#include "pipeline/flow/shuffle.h"

static void read_run(struct packed_run run)
{
    struct shuffle_entry entry;
    while (packed_run_next(&run, &entry, NULL) == 1) {
        struct shuffle_entry again;
        OWNED_BUFFER b = {.max = SIZE_MAX};
        packed_run_add(&b, &entry, PACKED_TIMES | PACKED_POSITION);
        check(packed_run_next(&(struct packed_run){0, buffer_slice(&b)}, &again, NULL) == 1);
        check(shuffle_compare(&entry, &again) == 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint64_t names[] = {0, 1};
    struct slice bytes = {size > 0 ? (const char *)data : "", size};
    struct shard_table b;
    shard_table_init(&b, names, 2);
    (void)shard_table_apply(&b, bytes);
    shard_table_deinit(&b);
    read_run((struct packed_run){0, bytes});
    return 0;
}
