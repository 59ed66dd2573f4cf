#include "job/past/splice.h"

#include "base/disk.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/tree.h"
#include "job/past/checkpoint.h"
#include "job/past/journal.h"

/* Keep the job's past up to the fork's oldest checkpoint, if the fork began there and the job's
 * journal leads there. Otherwise remove all of the job's checkpoints and journal. */
static int cut_after(const char *data_path, const struct checkpoint *first, struct error *e)
{
    uint64_t index = first->index;
    OWNED_NUMBERS checkpoints = {.count = 0};
    OWNED_PAST_BATCH last;
    past_batch_init(&last);
    int rc = past_list(data_path, "checkpoints", "", &checkpoints, e);
    rc = rc == 0 ? journal_cut(data_path, index, e) : rc;
    bool is_joined = rc == 0 && first->cause == CHECKPOINT_BEGINNING &&
                     journal_last(data_path, &last, NULL) == 1 && last.index == index;
    for (uint32_t i = checkpoints.count; i > 0 && rc == 0; i--) {
        uint64_t at = checkpoints.items[i - 1];
        rc = at >= index || !is_joined ? checkpoint_remove(data_path, at, e) : 0;
    }
    return rc == 0 && !is_joined ? journal_cut(data_path, 0, e) : rc;
}

static int link_subfolder(const char *data_path, const char *fork_path, const char *subfolder,
                          struct error *e)
{
    OWNED char *from = text_format("%s/past/%s", fork_path, subfolder);
    OWNED char *to = text_format("%s/past/%s", data_path, subfolder);
    int rc = tree_link(from, to, e);
    return rc == 0 ? tree_sync(to, e) : rc;
}

/* Remove the job's blobs of the same names first, because a link cannot replace a file. */
static int link_blobs(const char *data_path, const char *fork_path, struct error *e)
{
    OWNED_NUMBERS blobs = {.count = 0};
    OWNED char *unfinished = text_path(data_path, "past/blobs/new");
    int rc = past_list(fork_path, "blobs", "", &blobs, e);
    for (uint32_t i = 0; i < blobs.count && rc == 0; i++) {
        OWNED char *path = past_path(data_path, "blobs", blobs.items[i], "");
        rc = disk_remove(&disk_real, path, e);
    }
    rc = rc == 0 ? disk_remove(&disk_real, unfinished, e) : rc;
    return rc == 0 ? link_subfolder(data_path, fork_path, "blobs", e) : rc;
}

int past_splice(const char *data_path, const char *fork_path, struct error *e)
{
    OWNED_CHECKPOINTS own = {.count = 0};
    int rc = checkpoints_sweep(fork_path, e);
    rc = rc == 0 ? checkpoints_read(fork_path, &own, e) : rc;
    if (rc == 0 && own.count == 0) {
        rc = error_set(e, MILL_ENOENT, "the repair has kept no past");
    }
    rc = rc == 0 ? cut_after(data_path, &own.items[0], e) : rc;
    rc = rc == 0 ? link_blobs(data_path, fork_path, e) : rc;
    rc = rc == 0 ? link_subfolder(data_path, fork_path, "batches", e) : rc;
    rc = rc == 0 ? link_subfolder(data_path, fork_path, "checkpoints", e) : rc;
    if (rc != 0) {
        (void)past_remove(data_path, NULL);
    }
    return rc;
}
