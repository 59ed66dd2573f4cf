/* The work of a publishing thread: chooses a lane, and connects it or sends its oldest manifests.
 */
#include "base/check.h"
#include "base/clock.h"
#include "base/failpoint.h"
#include "base/lock.h"
#include "base/memory.h"
#include "pipeline/output/publish_commit.h"
#include "pipeline/output/publish_internal.h"
#include "pipeline/output/remote.h"
#include "pipeline/output/round.h"
#include "pipeline/output/sync/sync_restore.h"
#include "pipeline/output/sync/sync_send.h"

/* --- sending --- */

/* Returns the output that prepared a manifest, or NULL if the job no longer has it. An output with
 * the same name may be of another kind now. */
static struct output *find_output(const struct publisher *p, const struct manifest *m)
{
    const struct manifest_ops *ops = manifest_ops_of(m);
    for (uint32_t i = 0; i < p->output_count; i++) {
        struct output *o = p->outputs[i];
        if (o->number == m->output && o->ops->remote == NULL &&
            (o->ops->manifests[0] == ops || o->ops->manifests[1] == ops)) {
            return o;
        }
    }
    return remotes_find(&p->remotes, m);
}

/* The newest epoch that a lane may send. */
static uint64_t find_epoch_max(const struct publisher *p, const struct lane *l)
{
    uint64_t max = LANE_NO_BOUND;
    bool is_earlier = true;
    for (uint32_t i = 0; i < p->lane_count; i++) {
        const struct lane *other = p->lanes[i];
        is_earlier = is_earlier && other != l;
        if (other != l && other->batches > 0 && lane_follows(l, other, is_earlier)) {
            uint64_t epoch = other->first_epoch - is_earlier;
            max = epoch < max ? epoch : max;
        }
    }
    return max;
}

static bool awaits_other(const struct publisher *p, const struct lane *l)
{
    return l->batches > 0 && l->first_epoch > find_epoch_max(p, l);
}

bool publisher_awaits_other(struct publisher *p, const struct lane *l)
{
    LOCKED(&p->lock);
    return awaits_other(p, l);
}

/* The manifests that a lane has taken. No commit drops them during the attempt. */
struct attempt {
    struct publication *list;
    char **paths;
    uint32_t count;
    bool is_unstored;
};

static bool has_rounds(const struct lane *l)
{
    return l->remote != NULL && l->remote->rest != NULL;
}

static struct attempt begin_attempt(const struct publisher *p, struct lane *l)
{
    struct attempt a = {.count = lane_take(l, find_epoch_max(p, l)),
                        .is_unstored = l->head->is_unstored};
    a.list = memory_zero(a.count, sizeof *a.list);
    a.paths = memory_zero(a.count, sizeof(char *));
    struct output *output = find_output(p, &l->head->manifest);
    const struct lane_item *item = l->head;
    if (l->remote != NULL) {
        l->remote->waiting_count = l->batches;
    }
    if (has_rounds(l)) {
        round_before_attempt(l);
    }
    for (uint32_t i = 0; i < a.count; i++, item = item->next) {
        const struct manifest *m = &item->manifest;
        a.paths[i] = manifest_find_file(p->env, m);
        a.list[i] = (struct publication){p->env,
                                         m,
                                         a.paths[i],
                                         output,
                                         m->epoch <= p->old_epoch,
                                         i + 1 < a.count ? &a.list[i + 1] : NULL,
                                         item->is_unstored};
    }
    return a;
}

static void end_attempt(struct attempt *a)
{
    for (uint32_t i = 0; i < a->count; i++) {
        memory_free(a->paths[i]);
    }
    memory_free(a->paths);
    memory_free(a->list);
}

static int publish_list(const struct publication *first, struct error *e)
{
    const struct manifest_ops *ops = manifest_ops_of(first->manifest);
    int rc = 0;
    /* Extents are checked as they are read. An earlier run's file is checked as a whole first. */
    for (const struct publication *p = first; p != NULL && rc == 0; p = p->next) {
        bool must_check = ops->find_file == NULL && (p->manifest->extent_count == 0 || p->is_old);
        rc = must_check ? manifest_rows_check(p->env->disk, p->manifest, p->path, e) : 0;
    }
    rc = rc == 0 ? sync_restore_prepare(first, e) : rc;
    if (rc != 0) {
        return rc;
    }
    return sync_is_among(first) ? sync_publish(first, e) : ops->publish(first, e);
}

/* MILL_ENOENT would mean that the rows are missing, so a missing file is reported as MILL_EIO. */
static int raise_published(struct publisher *p, uint64_t epoch, struct error *e)
{
    LOCKED(&p->published_lock);
    int rc = published_epoch_raise(&p->published, epoch, e);
    return rc == MILL_ENOENT ? e->code = MILL_EIO : rc;
}

static int send_attempt(struct publisher *p, const struct attempt *a, struct error *e)
{
    const struct manifest *last = a->list[a->count - 1].manifest;
    bool is_seen = manifest_ops_of(last)->publish != NULL;
    int rc = is_seen && !a->is_unstored ? raise_published(p, last->epoch, e) : 0;
    rc = rc == 0 ? FAILPOINT_RESULT(publish_before, e) : rc;
    rc = rc == 0 && is_seen ? publish_list(a->list, e) : rc;
    return rc == 0 ? FAILPOINT_RESULT(publish_after, e) : rc;
}

/* Updates the lane with the result of an attempt. @return as publisher_work */
static int conclude(struct publisher *p, struct lane *l, int rc, struct error *e)
{
    LOCKED(&p->lock);
    l->sent_epoch = publisher_has_marks(l) ? l->remote->sent : 0;
    l->wants_later_rows = l->remote != NULL && l->remote->wants_later_rows;
    bool is_in_round = has_rounds(l) && l->taken_count > 0;
    bool is_passed = is_in_round && round_after_attempt(p, l, rc != 0);
    if (rc == 0) {
        l->has_connected = true;
        for (uint32_t count = is_passed ? 0 : lane_succeeded(l); count > 0; count--) {
            publisher_retire(p, lane_remove(l, NULL));
        }
        if (is_in_round) {
            round_go_on(l);
        }
        return 1;
    }
    e->code = rc;
    bool goes_on = lane_failed(l, e, clock_elapsed_us());
    if (is_in_round) {
        round_abandon(l);
    }
    if (goes_on) {
        return 1;
    }
    if (publisher_has_marks(l)) { /* a kind that wants later rows may send any waiting epoch */
        l->notes.sent_max = l->wants_later_rows ? LANE_NO_BOUND : l->sent_epoch;
    }
    return rc;
}

/* Lift notes.sent_max only once the target answers, or each attempt would cost two commits.
 */
static int lift_bound(struct publisher *p, struct lane *l, struct error *e)
{
    int rc = remote_connect(l->remote, true, e);
    if (rc != 0) {
        return conclude(p, l, rc, e);
    }
    LOCKED(&p->lock);
    l->has_connected = true;
    l->notes.sent_max = LANE_NO_BOUND;
    return 1;
}

static bool can_send(const struct publisher *p, const struct lane *l)
{
    return l->head != NULL && !lane_needs_commit(l) && !awaits_other(p, l);
}

/* A commit may have dropped manifests since the lane was chosen. */
static int send_oldest(struct publisher *p, struct lane *l, struct error *e)
{
    pthread_mutex_lock(&p->lock);
    bool is_ready = can_send(p, l);
    bool is_beyond = is_ready && l->head->manifest.epoch > l->notes.sent_max;
    struct attempt a = is_ready && !is_beyond ? begin_attempt(p, l) : (struct attempt){0};
    pthread_mutex_unlock(&p->lock);
    if (a.count == 0) {
        return is_beyond ? lift_bound(p, l, e) : 0;
    }
    int rc = send_attempt(p, &a, e);
    end_attempt(&a);
    return conclude(p, l, rc, e);
}

/* --- what a thread does next --- */

/* Rows on standard output keep their order even if one of its outputs fails. */
static bool is_blocked(const struct publisher *p, const struct lane *l)
{
    bool is_shared = manifest_ops_of(&l->head->manifest)->is_shown_only;
    for (uint32_t i = 0; i < p->lane_count && is_shared; i++) {
        const struct lane *other = p->lanes[i];
        if (other->is_resting && other->head != NULL &&
            other->head->manifest.kind == l->head->manifest.kind) {
            return true;
        }
    }
    return false;
}

enum work { WORK_NONE, WORK_CONNECT, WORK_SEND, WORK_RENEW, WORK_LEAVE };

static enum work work_of(const struct publisher *p, const struct lane *l, bool may_send)
{
    if (l->remote != NULL && !l->has_connected && !l->is_removed) {
        return WORK_CONNECT;
    }
    if (!may_send) {
        return WORK_NONE;
    }
    if (l->batches > 0) {
        return can_send(p, l) && !is_blocked(p, l) ? WORK_SEND : WORK_NONE;
    }
    if (l->remote != NULL && l->is_removed) {
        return l->has_connected ? WORK_LEAVE : WORK_NONE;
    }
    bool is_due = l->remote != NULL && l->remote->renew_us <= clock_elapsed_us();
    return is_due ? WORK_RENEW : WORK_NONE;
}

static enum work choose(struct publisher *p, uint32_t thread, bool may_send, struct lane **chosen)
{
    enum work work = WORK_NONE;
    LOCKED(&p->lock);
    for (uint32_t i = 0; i < p->lane_count && !publisher_is_stopped(p); i++) {
        struct lane *l = p->lanes[i];
        if (l->thread != thread || l->is_resting || atomic_load(&l->is_stopped)) {
            continue;
        }
        if (l->head == NULL && l->batches > 0 && l->remote == NULL) {
            return WORK_NONE; /* this lane may be next once it is filled */
        }
        enum work next = work_of(p, l, may_send);
        if (next == WORK_NONE) {
            continue;
        }
        /* Only lanes without a server share a thread, and all their work is sending. */
        check(work == WORK_NONE || (l->head != NULL && (*chosen)->head != NULL));
        if (work == WORK_NONE || publisher_is_before(l->head, (*chosen)->head)) {
            work = next;
            *chosen = l;
        }
    }
    return work;
}

bool publisher_has_work(struct publisher *p, uint32_t thread, bool may_send)
{
    struct lane *l = NULL;
    return choose(p, thread, may_send, &l) != WORK_NONE;
}

static int leave(struct publisher *p, struct lane *l)
{
    remote_leave(l->remote);
    LOCKED(&p->lock);
    l->has_connected = false;
    return 1;
}

int publisher_work(struct publisher *p, uint32_t thread, bool may_send, struct lane **lane,
                   struct error *e)
{
    enum work work = choose(p, thread, may_send, lane);
    struct lane *l = *lane;
    switch (work) {
    case WORK_CONNECT:
        return conclude(p, l, remote_connect(l->remote, may_send, e), e);
    case WORK_SEND:
        return send_oldest(p, l, e);
    case WORK_RENEW:
        return conclude(p, l, remote_renew(l->remote, e), e);
    case WORK_LEAVE:
        return leave(p, l);
    case WORK_NONE:
        break;
    }
    return 0;
}

void publisher_wake(struct publisher *p, struct lane *l)
{
    LOCKED(&p->lock);
    l->is_resting = false;
}

int publisher_step(struct publisher *p, struct error *e)
{
    struct error own;
    e = e != NULL ? e : &own;
    struct lane *oldest = NULL;
    int rc = 0;
    for (uint32_t i = 0; i < p->lane_count && rc == 0; i++) {
        struct lane *l = p->lanes[i];
        rc = publisher_fill(p, l, e);
        oldest = l->head != NULL && (oldest == NULL || publisher_is_before(l->head, oldest->head))
                     ? l
                     : oldest;
    }
    if (rc != 0 || oldest == NULL || publisher_is_stopped(p)) {
        return rc;
    }
    uint64_t batches = oldest->batches;
    do {
        publisher_wake(p, oldest);
        rc = lane_needs_commit(oldest) ? publisher_write_marks(p, p->env->store, e) : 0;
        rc = rc == 0 ? send_oldest(p, oldest, e) : rc;
    } while (rc == 1 && oldest->batches == batches);
    return rc;
}
