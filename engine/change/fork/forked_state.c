#include "change/fork/forked_state.h"

#include <inttypes.h>
#include <unistd.h>

#include "base/tree.h"
#include "change/fork/forked_rows.h"
#include "change/fork/state_difference.h"
#include "job/past/checkpoint.h"
#include "job/past/folder.h"

static int compare(const struct forked_script *s, struct store *recorded, struct error *e)
{
    struct state_difference d = {.stores = {recorded, s->job.data->store}};
    struct state_difference_options by_identity = {.is_from_start = true};
    int rc = state_difference_count(&d, &by_identity, e);
    for (uint32_t i = 0; i < d.count && rc == 0; i++) {
        uint64_t differing = difference_size(&d.states[i].counts);
        if (differing > 0) {
            OWNED char *what =
                text_format("%" PRIu64 " of %" PRIu64 " keys of %s differ from the original run",
                            differing, differing + d.states[i].counts.same, d.states[i].name);
            rc = forked_refuse(s, what, e);
        }
    }
    state_difference_clear(&d);
    return rc;
}

/*
 * A missing checkpoint is no error: the job may drop it meanwhile, and a checkpoint before the
 * first stored batch has no store.
 */
int forked_state_check(const struct forked_script *s, const char *data, struct error *e)
{
    if (s->doubt == NULL) {
        return 0;
    }
    uint64_t index = s->driver.commit.recorded.batch->index;
    OWNED char *checkpoint = past_path(data, "checkpoints", index, "/store");
    if (access(checkpoint, F_OK) != 0) {
        return 0;
    }
    OWNED char *folder = text_format("%s-checkpoint", s->job.data->path);
    OWNED char *path = text_path(folder, "store");
    struct store *recorded = NULL;
    int rc = checkpoint_restore(data, index, folder, NULL, e);
    rc = rc == 0 ? store_open_rocksdb(path, false, &recorded, e) : rc;
    if (rc == 0) {
        rc = compare(s, recorded, e);
        store_close(recorded);
    }
    (void)tree_remove(folder, NULL);
    return rc == MILL_ENOENT ? 0 : rc;
}
