#include "cluster/move/descent.h"

#include "base/log.h"
#include "job/start/backups/restored.h"
#include "pipeline/state/meta.h"

#define HEAD_BYTES 9

void descent_put(struct store_batch *batch, const char *id, uint64_t epoch, bool is_final)
{
    OWNED_BUFFER value = {.max = KIB};
    (void)!bytes_add_u64(&value, epoch);
    (void)!bytes_add_u8(&value, is_final);
    (void)!buffer_append_text(&value, id);
    meta_put(batch, meta_key(META_DESCENT), buffer_slice(&value));
}

static int find(const struct data_folder *data, struct buffer *value, struct error *e)
{
    int rc = meta_find(data->store, meta_key(META_DESCENT), value, e);
    return rc == 1 && value->size < HEAD_BYTES
               ? error_set(e, MILL_ECORRUPT, "the note of the backup's cluster is damaged")
               : rc;
}

uint64_t descent_first_epoch(const struct data_folder *data)
{
    OWNED_BUFFER value = {.max = KIB};
    return find(data, &value, NULL) == 1 ? bytes_get_u64(value.data) : 0;
}

int descent_check(const struct data_folder *data, bool publishes_again, struct error *e)
{
    OWNED_BUFFER value = {.max = KIB};
    int rc = find(data, &value, e);
    if (rc != 1 || bytes_get_u64(value.data) != data->last.number || value.data[8] != 0) {
        return rc < 0 ? rc : 0;
    }
    OWNED char *id = memory_copy(value.data + HEAD_BYTES, value.size - HEAD_BYTES);
    if (publishes_again || restored_is_due(data)) {
        log_warn(
            "%s is a backup: the rows that the cluster \"%s\" wrote after it are written again",
            data->path, id);
        return 0;
    }
    return error_set(
        e, MILL_EREFUSED,
        "%s is a backup of the cluster \"%s\", which went on afterwards, so its later rows would "
        "be written twice. `tidemill backup --end-cluster` makes one that is exact. To use this "
        "one, stop all instances, and restore it with `tidemill restore --publish-again`",
        data->path, id);
}
