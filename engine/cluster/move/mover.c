#include "cluster/move/mover.h"

#include <errno.h>
#include <sys/random.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "cluster/cluster.h"
#include "cluster/members.h"
#include "cluster/owners.h"
#include "job/start/compare.h"
#include "job/start/start.h"
#include "pipeline/state/meta.h"

#define REST_US         20000
#define MEMBERS_REST_US 500000
#define SPARE_MS        3000   /* for the brokers to learn of a topic, or of a session's end */
#define STALL_MS        120000 /* twice the usual transaction.timeout.ms */

static bool has_passed(int64_t since_us, int64_t ms)
{
    return clock_elapsed_us() - since_us > ms * 1000;
}

int mover_open(struct mover *m, const struct job_options *options, struct progress *progress,
               atomic_bool *is_stopped, struct error *e)
{
    *m = (struct mover){.progress = progress, .options = *options};
    cluster_name_share(&m->share, &options->graph->cluster, &m->arena);
    m->share.instance = "move";
    m->share.is_stopped = is_stopped;
    m->share.shards = SHARDS_ALL;
    m->options.share = &m->share;
    if (getrandom(&m->seed, sizeof m->seed, 0) != (ssize_t)sizeof m->seed) {
        return error_set_system(e, errno, "cannot draw a random number");
    }
    m->seed |= 1;
    return admin_open(&m->admin, &m->share, e);
}

void mover_close(struct mover *m)
{
    if (m->control != NULL) {
        control_topic_close(m->control);
    }
    vote_deinit(&m->vote);
    changelogs_destroy(m->logs);
    job_close(&m->job);
    kafka_client_close(m->admin.client);
    arena_deinit(&m->arena);
}

static int rest(const struct mover *m, struct error *e)
{
    usleep(REST_US);
    return progress_add(m->progress, 0, e);
}

int mover_check_instance(const struct data_folder *data, struct error *e)
{
    int rc = meta_has(data->store, META_CLUSTER, e);
    if (rc == 0) {
        return error_set(e, MILL_EINVAL, "this is the backup of a cluster, and not an instance");
    }
    return rc < 0 ? rc : 0;
}

int mover_take(struct mover *m, struct data_folder *data, struct error *e)
{
    job_close(&m->job);
    changelogs_destroy(m->logs);
    m->logs = NULL;
    job_init(&m->job, data, &m->options);
    int rc = compare_with_store(&m->job, e);
    if (rc != 0) {
        return rc;
    }
    m->logs = changelogs_create(&m->job);
    int64_t since_us = clock_elapsed_us();
    do {
        rc = changelogs_create_topics(m->logs, &m->admin, &m->share, e);
    } while (rc == MILL_EDOWN && !has_passed(since_us, kafka_silence_ms()) &&
             (rc = rest(m, e)) == 0);
    return rc;
}

int mover_await_no_instances(const struct mover *m, struct error *e)
{
    int64_t since_us = clock_elapsed_us();
    int64_t wait_ms = (int64_t)settings_count(&m->share.settings, "session_ms") + SPARE_MS;
    for (bool is_first = true;; is_first = false) {
        struct members members;
        int rc = members_list(&m->admin, m->share.prefix, &members, e);
        bool waits = rc == 0 && members.count > 0;
        if (waits && has_passed(since_us, wait_ms)) {
            rc = error_set(e, MILL_EREFUSED, "%s: the instance %s runs; stop all instances first",
                           m->share.label, members.items[0].name);
        } else if (waits && is_first) {
            log_info("%s: waiting for %s to leave", m->share.label, members.items[0].name);
        }
        members_deinit(&members);
        rc = rc == 0 ? progress_add(m->progress, 0, e) : rc;
        if (rc != 0 || !waits) {
            return rc;
        }
        usleep(MEMBERS_REST_US);
    }
}

/* --- changelogs --- */

int mover_catch_up(const struct mover *m, struct follower *f, struct error *e)
{
    int rc = 0;
    int64_t moved_us = clock_elapsed_us();
    for (uint64_t behind = 0; rc == 0 && (behind = follower_behind(f)) > 0;) {
        if (has_passed(moved_us, STALL_MS)) {
            OWNED char *place = follower_first_behind(f);
            return error_set(e, MILL_EDOWN,
                             "reading has stopped at %s: its broker is unreachable, or a "
                             "transaction is open there",
                             place);
        }
        rc = follower_read(f, e);
        rc = rc == 0 ? progress_add(m->progress, f->read_bytes, e) : rc;
        moved_us = follower_behind(f) != behind ? clock_elapsed_us() : moved_us;
    }
    return rc;
}

int mover_restore(const struct mover *m, struct changelogs *logs, struct store *s, struct error *e)
{
    struct follower f;
    progress_begin(m->progress, "reading changelogs", 0);
    int rc = follower_open(&f, &m->share, s, m->admin, e);
    rc = rc == 0 ? owners_read_stamps(&m->admin, &m->share, logs, e) : rc;
    rc = rc == 0 ? follower_start(&f, logs, SHARDS_ALL, e) : rc;
    rc = rc == 0 ? mover_catch_up(m, &f, e) : rc;
    rc = rc == 0 ? follower_stop(&f, e) : rc;
    follower_close(&f);
    return rc;
}

/* --- the control topic --- */

/* @param until  stop after this message; or data NULL. @return also 1: that message has come */
static int take_messages(struct mover *m, struct slice until, struct error *e)
{
    struct slice message;
    int rc = 0;
    while ((rc = control_topic_take(m->control, &message, e)) == 1) {
        (void)cut_apply(&m->cut, &m->vote, message);
        if (until.data != NULL && slice_equal(message, until)) {
            break;
        }
    }
    return rc;
}

int mover_poll_control(struct mover *m, struct error *e)
{
    return take_messages(m, (struct slice){0}, e);
}

static int rest_for_control(const struct mover *m, int64_t since_us, struct error *e)
{
    usleep(REST_US);
    return has_passed(since_us, kafka_silence_ms())
               ? error_set(e, MILL_EDOWN, "%s: its control topic does not answer", m->share.label)
               : 0;
}

static void ignore(void *context)
{
    (void)context;
}

int mover_read_control(struct mover *m, struct error *e)
{
    int rc = 0;
    int64_t since_us = clock_elapsed_us();
    if (m->control == NULL) {
        rc = control_topic_open(&m->control, &m->share, (struct source_wakeup){ignore, NULL}, e);
    }
    control_topic_catch_up(m->control);
    while (rc == 0 && !control_topic_has_caught_up(m->control)) {
        rc = rest_for_control(m, since_us, e);
        rc = rc == 0 ? progress_add(m->progress, 0, e) : rc;
        rc = rc == 0 ? mover_poll_control(m, e) : rc;
    }
    return rc;
}

int mover_say(struct mover *m, struct slice message, struct error *e)
{
    int rc = 0;
    int64_t since_us = clock_elapsed_us();
    control_topic_send(m->control, message);
    while (rc == 0) {
        rc = rest_for_control(m, since_us, e);
        rc = rc == 0 ? take_messages(m, message, e) : rc;
    }
    return rc == 1 ? 0 : rc;
}
