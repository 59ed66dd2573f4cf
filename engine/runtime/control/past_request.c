#include "runtime/control/past_request.h"

#include "base/limits.h"
#include "job/past/past.h"
#include "pipeline/data/pack.h"
#include "pipeline/state/meta.h"
#include "runtime/control/frame.h"

int past_request_answer(const struct data_folder *d, struct slice request, struct buffer *into,
                        struct error *e)
{
    (void)request;
    OWNED_BUFFER id = {.max = KIB};
    int rc = d->store == NULL ? 0 : meta_find(d->store, meta_key(META_CLUSTER), &id, e);
    if (rc < 0) {
        return rc;
    }
    if (d->past != NULL) {
        (void)past_flush(d->past);
    } else if (d->is_only_read) {
        struct data_folder stopped = *d;
        past_close(past_open(&stopped, 0));
    }
    pack_map(into, rc == 1 ? 2 : 1);
    pack_number(into, "running", d->is_only_read ? 0 : 1);
    if (rc == 1) {
        pack_slice(into, "cluster", buffer_slice(&id));
    }
    return 0;
}

int past_request(const char *data_folder, bool *is_running, struct error *e)
{
    OWNED_BUFFER request = {.max = KIB};
    OWNED_BUFFER answer = {.max = 2 * KIB};
    *is_running = false;
    control_request_begin(&request, "past", 0);
    int rc = job_request(data_folder, &request, NULL, past_request_answer, &answer, e);
    if (rc != 0) { /* an earlier release does not know the request, and keeps no past */
        return rc == MILL_EREFUSED || rc == MILL_EINVAL ? 0 : rc;
    }
    *is_running = pack_find_number(buffer_slice(&answer), "running", 0) == 1;
    if (pack_has(buffer_slice(&answer), "cluster")) {
        return error_set(e, MILL_EREFUSED,
                         "%s is an instance of a cluster, and a cluster keeps no past: an instance "
                         "has only a part of the state and the input, and its batches depend on "
                         "what the others send. Try the script in a job that runs alone",
                         data_folder);
    }
    return 0;
}
