/* Goal: any bytes can be read as a message of an output's topic, as the rows of one, and as the
 * note about a cluster's predecessor. */
#include "base/check.h"
#include "cluster/forward/predecessor.h"
#include "cluster/forward/row_message.h"
#include "fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice bytes = {size > 0 ? (const char *)data : "", size};
    struct row_message m;
    (void)row_message_decode(bytes, &m);
    (void)predecessor_has_mark(bytes, &(struct mark){.store_id = 1});
    check(predecessor_columns(bytes, "out").size <= size);
    if (size > 0) {
        OWNED_BUFFER encoded = {.max = SIZE_MAX};
        struct slice rows = {bytes.data + 1, size - 1};
        m = (struct row_message){.row_count = data[0] / 2u, .form = {"-", data[0] % 2u}, rows};
        row_message_encode(&m, &encoded);
        enum row_message_kind kind = row_message_decode(buffer_slice(&encoded), &m);
        check(kind == ROW_MESSAGE_DAMAGED || slice_equal(m.rows, rows));
    }
    return 0;
}
