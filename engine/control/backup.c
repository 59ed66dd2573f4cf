#include "control/backup.h"

#include "control/frame.h"
#include "control/job_request.h"
#include "data/cell.h"
#include "start/backup_copy.h"

#define MESSAGE_BYTES 256

static int take(const struct data_folder *d, struct slice request, struct buffer *answer,
                struct error *e)
{
    (void)request;
    mill_pack_uint64(answer, d->last.number);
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

int backup_job(const char *data_folder, const char *to, uint64_t *epoch, struct error *e)
{
    struct backup b;
    struct control_watcher nobody = {0};
    OWNED_BUFFER request = {.max = MESSAGE_BYTES};
    OWNED_BUFFER answer = {.max = MESSAGE_BYTES};
    control_request_begin(&request, "backup", 0);
    int rc = backup_begin(&b, data_folder, to, e);
    rc = rc == 0 ? job_request(data_folder, &request, &nobody, take, &answer, e) : rc;
    rc = rc == 0 ? backup_finish(&b, e) : rc;
    backup_end(&b);
    *epoch = rc == 0 ? (uint64_t)cell_of_msgpack(buffer_slice(&answer)).num : 0;
    return rc;
}
