#include "command/moving.h"

#include "base/log.h"
#include "cluster/move/adopt.h"
#include "cluster/move/gather.h"
#include "cluster/move/refill.h"
#include "command/comparing.h"
#include "job/past/repaired.h"
#include "job/start/data_open.h"
#include "job/start/lock_file.h"
#include "runtime/backup/snapshot.h"
#include "runtime/control/backup.h"
#include "runtime/control/stop.h"

static int open_mover(struct mover *m, const struct moving *o, struct error *e)
{
    struct job_options options = {0};
    launch_set_options(o->launch, &options);
    return mover_open(m, &options, o->progress, comparing_stop_flag(), e);
}

static int check_running(struct mover *m, const char *data_path, struct error *e)
{
    struct backup links;
    struct data_folder copy;
    uint64_t epoch = 0;
    int rc = snapshot_begin(&links, data_path, m->progress, e);
    rc = rc == 0 ? backup_ask(data_path, true, &epoch, e) : rc;
    data_folder_init(&copy, links.folder);
    rc = rc == 0 ? data_folder_open_store(&copy, e) : rc;
    memory_free(copy.path);
    copy.path = memory_text(data_path); /* for messages */
    rc = rc == 0 ? adopt_check(m, &copy, e) : rc;
    data_folder_close(&copy);
    backup_end(&links);
    return rc;
}

static int stop_if_running(struct mover *m, const char *data_path, struct error *e)
{
    pid_t pid = 0;
    if (lock_file_holder(data_path, &pid, NULL) != 0 || pid == 0) {
        return 0;
    }
    int rc = check_running(m, data_path, e);
    if (rc == 0) {
        log_info("stopping the job");
        rc = stop_job(data_path, e);
    }
    return rc == MILL_ENOENT ? 0 : rc;
}

static int open_data(struct data_folder *d, const char *path, struct error *e)
{
    int rc = data_folder_check(path, e);
    return rc == 0 ? data_folder_open(d, path, NULL, FRESH_OFF, e) : rc;
}

int moving_adopt(const struct moving *o, const char *data_path, struct error *e)
{
    struct mover m;
    struct data_folder data = {.lock = -1};
    int rc = open_mover(&m, o, e);
    rc = rc == 0 ? stop_if_running(&m, data_path, e) : rc;
    rc = rc == 0 ? open_data(&data, data_path, e) : rc;
    rc = rc == 0 ? repaired_finish(&data, NULL, e) : rc;
    rc = rc == 0 ? adopt_job(&m, &data, o->publishes_again, e) : rc;
    mover_close(&m);
    data_folder_close(&data);
    return rc;
}

int moving_refill(const struct moving *o, const char *data_path, struct error *e)
{
    struct mover m;
    struct data_folder data = {.lock = -1};
    int rc = open_mover(&m, o, e);
    rc = rc == 0 ? open_data(&data, data_path, e) : rc;
    rc = rc == 0 ? refill_changelogs(&m, &data, o->accepts_stale, e) : rc;
    mover_close(&m);
    data_folder_close(&data);
    return rc;
}

int moving_gather(void *moving, const char *folder, uint64_t *epoch, struct error *e)
{
    const struct moving *o = moving;
    struct mover m;
    int rc = open_mover(&m, o, e);
    rc = rc == 0 ? gather_cluster(&m, folder, o->ends, epoch, e) : rc;
    mover_close(&m);
    return rc;
}
