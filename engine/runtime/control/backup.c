#include "runtime/control/backup.h"

#include "job/start/backups/backup_copy.h"
#include "job/start/data_open.h"
#include "pipeline/data/pack.h"
#include "runtime/control/frame.h"
#include "runtime/control/job_request.h"

#define MESSAGE_BYTES 256

static int take(const struct data_folder *d, struct slice request, struct buffer *answer,
                struct error *e)
{
    (void)request;
    pack_uint64(answer, d->last.number);
    return backup_take(d, e);
}

void backup_serve(const struct data_folder *d, struct control_call *call)
{
    OWNED_BUFFER answer = {.max = MESSAGE_BYTES};
    struct error e;
    control_progress(call, ""); /* the disk may be slow */
    int rc = take(d, (struct slice){0}, &answer, &e);
    control_answer(call, &answer, rc == 0 ? NULL : &e);
}

/* Opens a backup once, which makes it a data directory. Otherwise job_request would give a scratch
 * store, from which no links can be made. */
static int open_backup(const char *path, struct error *e)
{
    struct data_folder d;
    int rc = data_folder_open_existing(&d, path, e);
    if (rc == 0) {
        data_folder_close(&d);
    }
    return rc;
}

int backup_ask(const char *data_folder, bool may_open, uint64_t *epoch, struct error *e)
{
    OWNED_BUFFER request = {.max = MESSAGE_BYTES};
    OWNED_BUFFER answer = {.max = MESSAGE_BYTES};
    control_request_begin(&request, "backup", 0);
    job_request_reader read = may_open ? take : NULL;
    int rc = may_open && backup_has_contents(data_folder) ? open_backup(data_folder, e) : 0;
    rc = rc == 0 ? job_request(data_folder, &request, NULL, read, &answer, e) : rc;
    *epoch = rc == 0 ? pack_read_uint64(buffer_slice(&answer)) : 0;
    return rc;
}
