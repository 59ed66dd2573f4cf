#include "job/start/store_swap.h"

#include "base/check.h"
#include "base/failpoint.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/tree.h"

#define OWN      "store"
#define OTHER    STORE_SWAP_FOLDER "/store"
#define BEFORE   STORE_SWAP_FOLDER "/before"
#define REPLACED STORE_SWAP_FOLDER "/replaced"
#define UNUSED   STORE_SWAP_FOLDER "/unused"

/* Rename and sync, so that each step is durable before the next begins. */
static int move(const struct data_folder *d, const char *from, const char *to, struct error *e)
{
    OWNED char *from_path = text_path(d->path, from);
    OWNED char *to_path = text_path(d->path, to);
    OWNED char *from_folder = text_folder_of(from_path);
    OWNED char *to_folder = text_folder_of(to_path);
    int rc = disk_rename(&d->disk, from_path, to_path, e);
    rc = rc == 0 ? disk_sync_folder(&d->disk, to_folder, e) : rc;
    bool is_one = text_same_path(from_folder, to_folder);
    return rc == 0 && !is_one ? disk_sync_folder(&d->disk, from_folder, e) : rc;
}

static int remove_folder(const struct data_folder *d, struct error *e)
{
    OWNED char *folder = text_path(d->path, STORE_SWAP_FOLDER);
    return tree_remove(folder, e);
}

static void close_store(struct data_folder *d)
{
    check(d->view_count == 0 && !d->has_lookup);
    if (d->store != NULL) {
        store_close(d->store);
        d->store = NULL;
    }
}

int store_swap_take(struct data_folder *d, const char *folder, struct error *e)
{
    OWNED char *to = text_path(d->path, STORE_SWAP_FOLDER);
    int rc = disk_rename(&d->disk, folder, to, e);
    rc = rc == 0 ? disk_sync_folder(&d->disk, d->path, e) : rc;
    return rc == 0 ? FAILPOINT_RESULT(swap_after_take, e) : rc;
}

int store_swap_begin(struct data_folder *d, struct error *e)
{
    close_store(d);
    int rc = move(d, OWN, BEFORE, e);
    rc = rc == 0 ? FAILPOINT_RESULT(swap_between_stores, e) : rc;
    rc = rc == 0 ? move(d, OTHER, OWN, e) : rc;
    return rc == 0 ? data_folder_reopen(d, e) : rc;
}

static int go_back(struct data_folder *d, struct error *e)
{
    close_store(d);
    int rc = disk_has(&d->disk, d->path, OWN, e);
    rc = rc == 1 ? move(d, OWN, OTHER, e) : rc;
    rc = rc == 0 ? FAILPOINT_RESULT(swap_going_back, e) : rc;
    return rc == 0 ? move(d, BEFORE, OWN, e) : rc;
}

int store_swap_recover(struct data_folder *d, struct error *e)
{
    int rc = disk_has(&d->disk, d->path, REPLACED, e);
    if (rc != 0) {
        return rc == 1 ? 0 : rc;
    }
    rc = disk_has(&d->disk, d->path, BEFORE, e);
    rc = rc == 1 ? go_back(d, e) : rc;
    return rc == 0 ? remove_folder(d, e) : rc;
}

int store_swap_cancel(struct data_folder *d, struct error *e)
{
    int rc = store_swap_recover(d, e);
    return rc == 0 && d->store == NULL ? data_folder_reopen(d, e) : rc;
}

int store_swap_decide(struct data_folder *d, struct error *e)
{
    int rc = FAILPOINT_RESULT(swap_before_decision, e);
    rc = rc == 0 ? move(d, BEFORE, REPLACED, e) : rc;
    if (rc == 0) {
        (void)FAILPOINT(swap_after_decision);
    }
    return rc;
}

bool store_swap_is_decided(const struct disk *disk, const char *data_path)
{
    return disk_has(disk, data_path, REPLACED, NULL) == 1;
}

/* Rename replaced/ first: a half-removed swap/ must not look like a decided swap whose files are
 * still to be moved. */
int store_swap_end(struct data_folder *d, const char *to, struct error *e)
{
    OWNED char *folder = text_path(d->path, STORE_SWAP_FOLDER);
    int rc = FAILPOINT_RESULT(swap_before_end, e);
    rc = rc == 0 ? move(d, REPLACED, UNUSED, e) : rc;
    if (rc == 0 && to != NULL && disk_rename(&d->disk, folder, to, NULL) == 0) {
        return 0;
    }
    return rc == 0 ? remove_folder(d, e) : rc;
}
