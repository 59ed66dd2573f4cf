#include "connectors/s3/mark_object.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/hash.h"
#include "base/log.h"
#include "pipeline/output/files/remote_roll.h"

#define MARK_KEY       REMOTE_HIDDEN_FOLDER "/MARK"
#define MARK_BYTES_MAX (256 + S3_KEY_BYTES_MAX + LIMIT_RECORD_BYTES_MAX)
#define APART_US       1000000
#define RECENT_MS      2000 /* Last-Modified has whole seconds */
#define CAREFUL_US     INT64_C(600000000)
#define NAP_US         50000

static int fail_as_changed(const struct s3 *client, struct error *e)
{
    return error_set(e, MILL_EDOWN, "the mark in %s has changed", s3_url(client));
}

static int get_text(struct s3 *client, struct s3_object *object, char **text, struct error *e)
{
    OWNED_BUFFER bytes = {.max = MARK_BYTES_MAX};
    int rc = s3_get(client, &(struct s3_read){.key = MARK_KEY, .into = &bytes}, object, e);
    *text = rc == 0 ? memory_copy(bytes.size > 0 ? bytes.data : "", bytes.size) : NULL;
    return rc == MILL_ENOENT ? 0 : rc;
}

int mark_object_read(struct mark_object *m, struct s3 *client, char **text, struct error *e)
{
    int rc = get_text(client, &m->seen, text, e);
    if (*text == NULL) {
        m->seen = (struct s3_object){0};
    } else if (m->written_us == 0 &&
               llabs(clock_now_ms(&clock_machine) - m->seen.modified_ms) < RECENT_MS) {
        m->written_us = clock_elapsed_us(); /* by the process before this one */
    }
    return rc;
}

/* --- the pace --- */

static int64_t time_to_wait_us(const struct mark_object *m)
{
    int64_t now_us = clock_elapsed_us();
    if (m->written_us == 0 || (m->is_behind && now_us >= m->careful_us)) {
        return 0;
    }
    return m->written_us + APART_US - now_us;
}

static int wait_for_turn(const struct mark_object *m, struct error *e)
{
    for (int64_t left_us; (left_us = time_to_wait_us(m)) > 0;) {
        if (remote_is_stopped(m->remote)) {
            return error_set(e, MILL_ESTOPPED, "stopped");
        }
        usleep((useconds_t)(left_us < NAP_US ? left_us : NAP_US));
    }
    return 0;
}

/* Another writer may have taken over during the wait. */
int mark_object_rest(struct mark_object *m, struct s3 *client, struct error *e)
{
    if (time_to_wait_us(m) <= 0) {
        return 0;
    }
    OWNED char *text = NULL;
    int rc = wait_for_turn(m, e);
    rc = rc == 0 ? get_text(client, NULL, &text, e) : rc;
    if (rc == 0 && (text == NULL || hash_bytes(text, strlen(text)) != m->written_sum)) {
        return fail_as_changed(client, e);
    }
    return rc;
}

/* --- writing --- */

static int put_in_turn(struct mark_object *m, struct s3 *client, const char *text, struct error *e)
{
    int rc = wait_for_turn(m, e);
    if (rc != 0) {
        return rc;
    }
    struct s3_object last = m->seen;
    struct s3_write write = {.key = MARK_KEY,
                             .if_absent = last.etag[0] == '\0',
                             .if_match = last.etag[0] == '\0' ? NULL : last.etag,
                             .content_type = "text/plain"};
    rc = s3_put(client, &write, slice_of(text), &m->seen, e);
    m->written_us = clock_elapsed_us();
    m->written_sum = hash_bytes(text, strlen(text));
    if (rc == MILL_EDOWN && s3_was_throttled(client)) {
        m->careful_us = m->written_us + CAREFUL_US;
    }
    return rc;
}

/* A failure that may pass needs no word: the next write deletes these versions too. */
static void delete_old_versions(struct mark_object *m, struct s3 *client)
{
    struct error why;
    if (!m->seen.is_versioned || m->keeps_versions) {
        return;
    }
    int rc = s3_delete_old_versions(client, MARK_KEY, &why);
    m->keeps_versions = rc == MILL_EFAILED || rc == S3_UNMET;
    if (rc != MILL_EFAILED) {
        return;
    }
    log_warn("%s: old versions of the mark pile up, and some servers limit their number; allow "
             "s3:ListBucketVersions and s3:DeleteObjectVersion for it and restart the job, or let "
             "a lifecycle rule expire its noncurrent versions: %s",
             m->remote->base.graph->label, why.message);
}

int mark_object_write(struct mark_object *m, struct s3 *client, const char *text, struct error *e)
{
    int rc = put_in_turn(m, client, text, e);
    if (rc == MILL_EDOWN && s3_was_throttled(client)) {
        error_clear(e);
        rc = put_in_turn(m, client, text, e);
        if (rc == 0 && m->is_behind) {
            log_info("%s: the server throttles writes of the mark, so a batch's files take two "
                     "seconds; if rows pile up, raise roll",
                     m->remote->base.graph->label);
        }
    }
    if (rc == 0 || rc == MILL_EFAILED) { /* the mark may have too many versions already */
        delete_old_versions(m, client);
    }
    return rc == S3_UNMET ? fail_as_changed(client, e) : rc;
}
