#include "cluster/forward/delivery.h"

#include <inttypes.h>

#include "base/backoff.h"
#include "base/clock.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/min_max.h"
#include "cluster/forward/backlog_count.h"
#include "pipeline/output/row_view.h"

#define ROUND_BYTES     (16 * MIB) /* of messages that are gathered before they are sent */
#define MESSAGE_COST    (4 * KIB)  /* added to each message's size, to limit their number */
#define FILE_BYTES_MAX  (LIMIT_BACKLOG_BYTES / 4)
#define QUIET_FAILURES  3  /* a race of instances for a mark or a new table is not an outage */
#define QUIET_WATCHES   10 /* about half a minute, for another instance to send the next rows */
#define REST_MS_MIN     50
#define REST_MS_MAX     6400
#define LOOK_US         200000  /* the ends of transactions arrive without a ring */
#define LATER_ROWS_US   2000000 /* a failed shard waits so long for later rows */
#define BEHIND_MS       10000
#define CHORES_EVERY_MS 30000

struct delivery {
    struct delivery_spec spec;
    struct route *route;
    struct delivery_status *status;
    struct row_totals earlier; /* of the earlier deliveries */
    uint64_t meaning;          /* as in a row_message */
    struct destination target;
    struct admin admin;
    struct kafka_inbox *inbox;
    struct backlog_count backlog;

    /* Sets of shards */
    uint32_t reading;
    uint32_t unproven; /* the message that the mark names has not come yet */
    uint32_t due;      /* the next step sends their batches */
    uint32_t resting;  /* until retry_us */
    uint32_t failing;  /* they have not worked since they failed */
    uint32_t refused;  /* because of their marks */

    /* By shard */
    struct message_batch batches[SHARD_COUNT];
    int64_t starts[SHARD_COUNT];
    int64_t ends[SHARD_COUNT];       /* as the brokers last reported them */
    int64_t first_ends[SHARD_COUNT]; /* rows of earlier scripts lie before these offsets */
    int64_t last_ends[SHARD_COUNT];  /* found after delivery_finish */
    int64_t next[SHARD_COUNT];       /* to be read */

    bool has_first_ends;
    bool must_resume;
    bool is_finishing;
    bool has_last_ends;
    bool is_behind;
    bool takes_all_shards;
    uint32_t failures; /* attempts in a row */
    int64_t retry_us;
    int64_t resumed_us;
    int64_t roll_us;
    int64_t chores_us;
};

static const char *label_of(const struct delivery *d)
{
    return d->route->output.label;
}

static bool has_override(const struct delivery *d)
{
    return d->status->overrides[OVERRIDE_ADOPT] || d->status->overrides[OVERRIDE_PUBLISH_AGAIN];
}

/* One instance applies an override for all. */
static uint32_t wanted_shards(const struct delivery *d)
{
    return has_override(d) || d->takes_all_shards ? d->route->shards : d->target.shared.shards;
}

static struct offset_range range_of(const struct delivery *d, uint32_t shard)
{
    return (struct offset_range){d->starts[shard], d->ends[shard]};
}

static struct kafka_inbox_spec inbox_spec(const struct delivery *d)
{
    const struct share *share = d->spec.destination.share;
    return (struct kafka_inbox_spec){share->label, &share->settings, d->route->topic, d->spec.ring,
                                     .context = d->spec.context};
}

static bool has_reached(const struct delivery *d, uint32_t shard, const int64_t *ends)
{
    return d->next[shard] >= ends[shard] ||
           kafka_inbox_position(d->inbox, (int32_t)shard) >= ends[shard];
}

/* Another instance may never have run the script that had a removed output. So an instance that
 * knows the output goes on to deliver all shards. */
static void complete(struct delivery *d)
{
    if (d->spec.is_removed && d->spec.destination.shards != 0 &&
        wanted_shards(d) != d->route->shards) {
        d->takes_all_shards = d->must_resume = true;
    } else {
        d->status->is_done = true;
    }
}

/* --- failures --- */

static void stop_reading(struct delivery *d, uint32_t shards)
{
    FOR_EACH_SHARD (shard, shards) {
        message_batch_clear(&d->batches[shard]);
    }
    d->must_resume = d->must_resume || (d->reading & shards) != 0;
    d->reading &= ~shards;
    d->unproven &= ~shards;
    d->due &= ~shards;
}

static void report_failure(struct delivery *d, const struct error *e)
{
    struct delivery_status *s = d->status;
    if (s->down_since_us == 0 || (e->code != s->failure.code && e->code != MILL_EDOWN)) {
        log_warn("%s: %s; its rows wait in the topic %s, and the job goes on%s", label_of(d),
                 e->message, d->route->topic,
                 d->spec.is_removed
                     ? ". To give up the rows of an output that the script no longer "
                       "has, delete the topic"
                     : "");
    }
    s->down_since_us = s->down_since_us != 0 ? s->down_since_us : clock_elapsed_us();
    s->failure = *e;
}

static void fail(struct delivery *d, uint32_t shards, const struct error *e)
{
    if (d->resting == 0 && !*d->spec.destination.is_stopped) {
        uint32_t rest_ms = backoff_ms(REST_MS_MIN, REST_MS_MAX, d->failures++, backoff_random());
        d->retry_us = clock_elapsed_us() + (int64_t)rest_ms * 1000;
        if (d->failures > (d->spec.destination.only_watches ? QUIET_WATCHES : QUIET_FAILURES)) {
            report_failure(d, e);
        }
    }
    d->resting |= shards;
    d->failing |= shards;
    stop_reading(d, shards);
}

static void succeed(struct delivery *d, uint32_t shards)
{
    struct delivery_status *s = d->status;
    d->failing &= ~shards;
    d->failures = d->failing == 0 ? 0 : d->failures;
    if (d->failing == 0 && s->down_since_us != 0) {
        log_warn("%s: %s works again after %.1f s", label_of(d), d->route->output.target,
                 (double)(clock_elapsed_us() - s->down_since_us) / 1e6);
        s->down_since_us = 0;
    }
}

/* --- marks --- */

/* A target that is adopted back has the marks of its other owner in all shards. */
static int resolve(struct delivery *d, uint32_t shard, enum mark_verdict verdict, struct error *e)
{
    const char *target = d->route->output.target;
    bool is_foreign = verdict == MARK_MISSING && d->target.marks[shard].store_id != 0 &&
                      d->status->overrides[OVERRIDE_ADOPT];
    enum override_kind override = shard_mark_override(is_foreign ? MARK_FOREIGN : verdict);
    if (!d->status->overrides[override]) {
        d->refused |= 1u << shard;
        return shard_mark_refuse(verdict, target, d->route->topic, e);
    }
    log_warn_once(d->route->topic,
                  "%s: with %s, %s keeps its rows, and also gets the rows in the topic %s",
                  label_of(d), override_option(override), target, d->route->topic);
    return destination_claim(&d->target, shard, range_of(d, shard), e);
}

static int read_marks(struct delivery *d, uint32_t shards, struct error *e)
{
    bool went_back = false;
    int rc = 0;
    FOR_EACH_SHARD (shard, shards) {
        const struct mark *now = &d->target.marks[shard];
        struct mark before = *now;
        rc = rc == 0 ? destination_read_mark(&d->target, shard, e) : rc;
        went_back = went_back || (now->store_id == before.store_id && now->epoch < before.epoch);
        if (now->store_id == before.store_id && now->epoch > before.epoch) {
            succeed(d, d->failing & 1u << shard); /* another instance has sent the rows */
        }
        stop_reading(d, mark_equals(now, &before) ? 0 : 1u << shard);
    }
    if (went_back) {
        log_warn("%s: %s has lost rows that it had confirmed; they are sent again if the topic "
                 "still has them",
                 label_of(d), d->route->output.target);
    }
    return rc;
}

/* Each machine may have a folder or a file of that name. So an unused target is claimed only when
 * the first rows come. The other machines then see that their target lacks the mark. And only the
 * writer claims it, since a connector in Lua cannot swap a mark atomically. */
static int check_home(struct delivery *d, struct error *e)
{
    uint32_t home = d->route->home;
    enum mark_verdict verdict = destination_judge(&d->target, home, range_of(d, home));
    if (verdict == MARK_UNUSED) {
        bool is_early = d->route->shards != SHARDS_ALL && (d->target.marks[home].store_id == 0 ||
                                                           !shards_have(wanted_shards(d), home));
        return is_early ? 0 : destination_claim(&d->target, home, range_of(d, home), e);
    }
    return verdict == MARK_GOOD ? 0 : resolve(d, home, verdict, e);
}

static int start_reading(struct delivery *d, uint32_t shard, struct error *e)
{
    const struct mark *m = &d->target.marks[shard];
    enum mark_verdict verdict = destination_judge(&d->target, shard, range_of(d, shard));
    int rc = verdict == MARK_GOOD || verdict == MARK_UNUSED ? 0 : resolve(d, shard, verdict, e);
    if (rc == 0) {
        int64_t first = verdict == MARK_GOOD ? shard_mark_first(m) : 0;
        d->next[shard] = first > d->starts[shard] ? first : d->starts[shard];
        d->reading |= 1u << shard;
        d->unproven |= verdict == MARK_GOOD && m->id != 0 ? 1u << shard : 0;
        kafka_inbox_start(d->inbox, (int32_t)shard, d->next[shard]);
    }
    return rc;
}

/* --- beginning again --- */

static int open_clients(struct delivery *d, struct error *e)
{
    struct kafka_inbox_spec spec = inbox_spec(d);
    int rc = d->admin.client == NULL ? admin_open(&d->admin, d->spec.destination.share, e) : 0;
    d->admin.is_stopped = d->spec.destination.is_stopped;
    return rc == 0 && d->inbox == NULL ? kafka_inbox_open(&d->inbox, &spec, e) : rc;
}

static int find_ends(struct delivery *d, struct error *e)
{
    int rc = route_find_offsets(d->route, &d->admin, RD_KAFKA_OFFSET_END, d->ends, e);
    if (rc == 0 && !d->has_first_ends) {
        memcpy(d->first_ends, d->ends, sizeof d->ends);
        d->has_first_ends = true;
    }
    if (rc == 0 && d->is_finishing && !d->has_last_ends) {
        memcpy(d->last_ends, d->ends, sizeof d->ends);
        d->has_last_ends = true;
    }
    return rc;
}

static bool is_topic_unused(const struct delivery *d)
{
    bool is_unused = true;
    FOR_EACH_SHARD (shard, d->route->shards) {
        is_unused = is_unused && d->ends[shard] == 0;
    }
    return is_unused;
}

static int look_at_topic(struct delivery *d, struct error *e)
{
    int rc = open_clients(d, e);
    rc = rc == 0 ? route_provide_topic(d->route, d->spec.destination.share, &d->admin, e) : rc;
    if (rc == MILL_ENOENT && d->spec.is_removed) {
        log_warn("%s: %s was deleted, so no more rows go to %s", label_of(d), d->route->topic,
                 d->route->output.target);
        d->status->is_done = true;
        return 0;
    }
    if (rc == 0 && (!d->has_first_ends || d->is_finishing)) {
        rc = find_ends(d, e);
        d->status->is_done = d->has_last_ends && is_topic_unused(d);
    }
    return rc == 0
               ? route_find_offsets(d->route, &d->admin, RD_KAFKA_OFFSET_BEGINNING, d->starts, e)
               : rc;
}

static void plan_chores(struct delivery *d)
{
    uint64_t every_ms = failpoint_limit("TIDEMILL_TEST_CHORES_MS", CHORES_EVERY_MS);
    d->chores_us = clock_elapsed_us() + (int64_t)every_ms * 1000;
}

/* An instance without a shard of the route also judges the home's mark. So it reports a target
 * that it cannot use before it has to take over. */
static int resume(struct delivery *d, struct error *e)
{
    uint32_t shards = wanted_shards(d) & ~d->resting;
    stop_reading(d, SHARDS_ALL);
    d->must_resume = false;
    d->refused &= d->resting;
    if (d->inbox != NULL) {
        kafka_inbox_reset(d->inbox);
    }
    if (shards == 0 && d->resting != 0) {
        return 0;
    }
    int rc = look_at_topic(d, e);
    if (rc != 0 || d->status->is_done) {
        return rc;
    }
    rc = read_marks(d, shards | 1u << d->route->home, e);
    rc = rc == 0 ? find_ends(d, e) : rc;
    rc = rc == 0 ? check_home(d, e) : rc;
    if (rc != 0) {
        return rc;
    }
    FOR_EACH_SHARD (shard, shards) {
        if (start_reading(d, shard, e) != 0) {
            fail(d, 1u << shard, e);
        }
    }
    d->resumed_us = clock_elapsed_us();
    succeed(d, SHARDS_ALL & ~wanted_shards(d));
    return 0;
}

/* --- gathering --- */

static int diverge(struct delivery *d, uint32_t shard, struct error *e)
{
    stop_reading(d, 1u << shard);
    return resolve(d, shard, MARK_DIVERGED, e);
}

/* The settings of this script may leave out fields that the next script's rows have. */
static int check_script(const struct delivery *d, const rd_kafka_message_t *m,
                        const struct row_message *rows, struct error *e)
{
    if (rows->script != d->spec.script && m->offset >= d->first_ends[m->partition]) {
        return error_set(e, MILL_EDOWN, "this instance does not run the cluster's script yet");
    }
    if (rows->meaning != d->meaning && d->route->shards == SHARDS_ALL) {
        log_warn_once(d->target.remote->name,
                      "%s: its key has changed while rows waited, so one of them may replace a "
                      "later row with the same new key",
                      label_of(d));
    }
    return 0;
}

/* The sender's clock may be wrong, but a file never stays open for longer than `roll`. */
static void plan_roll(struct delivery *d, int64_t sent_ms)
{
    const struct settings *s = &d->route->output.settings;
    int64_t roll_ms = (int64_t)settings_count_or_zero(s, "roll_ms");
    int64_t age_ms = clock_now_ms(&clock_machine) - sent_ms;
    int64_t left_ms = age_ms < 0 ? roll_ms : age_ms < roll_ms ? roll_ms - age_ms : 0;
    bool is_by_size = roll_ms == 0 && settings_count_or_zero(s, "roll_bytes") > 0;
    d->roll_us = is_by_size ? INT64_MAX : clock_elapsed_us() + left_ms * 1000;
}

static bool is_file_full(const struct delivery *d, const struct message_batch *p)
{
    uint64_t roll_bytes = settings_count_or_zero(&d->route->output.settings, "roll_bytes");
    return p->load.bytes >= FILE_BYTES_MAX || (roll_bytes > 0 && p->load.bytes >= roll_bytes);
}

/* Files that were begun must be made of the same messages again. */
static int take_rows(struct delivery *d, const rd_kafka_message_t *m,
                     const struct row_message *rows, struct error *e)
{
    uint32_t shard = (uint32_t)m->partition;
    const struct mark *mark = &d->target.marks[shard];
    struct message_batch *p = &d->batches[shard];
    if (d->has_last_ends && m->offset >= d->last_ends[shard] && !shards_have(d->unproven, shard)) {
        return 0;
    }
    bool is_named = shards_have(d->unproven, shard) && (uint64_t)m->offset + 1 >= mark->epoch;
    if (is_named && !shard_mark_names(mark, m->offset, rows->checksum)) {
        return diverge(d, shard, e);
    }
    d->unproven &= is_named ? ~(1u << shard) : SHARDS_ALL;
    if ((is_named && mark->rows == MARK_ALL_ROWS) || has_override(d)) {
        return 0;
    }
    if (p->load.messages == 0) {
        plan_roll(d, rows->time_ms);
    }
    int rc = check_script(d, m, rows, e);
    rc = rc == 0 ? message_batch_add(p, m->offset, rows, e) : rc;
    if (d->route->is_files && d->unproven == 0 && (is_named || is_file_full(d, p))) {
        d->due = 1u << shard;
    }
    return rc;
}

static int take_message(struct delivery *d, const rd_kafka_message_t *m, struct error *e)
{
    const char *topic = d->route->topic;
    struct row_message rows;
    enum row_message_kind kind = row_message_decode((struct slice){m->payload, m->len}, &rows);
    d->next[m->partition] = m->offset + 1;
    if (kind == ROW_MESSAGE_GOOD) {
        return rows.row_count > 0 ? take_rows(d, m, &rows, e) : 0;
    }
    if (kind == ROW_MESSAGE_FOREIGN) {
        log_warn_once(label_of(d),
                      "%s: %s-%d, offset %" PRId64 ": ignoring what another program has written",
                      label_of(d), topic, m->partition, m->offset);
        return 0;
    }
    return error_set(e, MILL_ECORRUPT, "%s-%d, offset %" PRId64 ": %s", topic, m->partition,
                     m->offset,
                     kind == ROW_MESSAGE_NEWER
                         ? "a newer version of tidemill has written this; update this instance"
                         : "the message is damaged");
}

/* Rows that the target has put off stay in memory. */
static uint64_t held_bytes(const struct delivery *d)
{
    return d->target.progress.loaded_bytes + (uint64_t)d->target.progress.loaded * MESSAGE_COST;
}

static bool holds_all(const struct delivery *d)
{
    return held_bytes(d) >= ROUND_BYTES;
}

/* @return 1: the round is full; 0: there is no more for now; or an error */
static int gather(struct delivery *d, struct error *e)
{
    uint64_t bytes = held_bytes(d);
    FOR_EACH_SHARD (shard, d->route->is_files ? 0 : d->reading) {
        bytes += d->batches[shard].load.bytes + d->batches[shard].load.messages * MESSAGE_COST;
    }
    int rc = 1;
    while (rc == 1 && bytes < ROUND_BYTES && d->due == 0) {
        const rd_kafka_message_t *m = NULL;
        rc = kafka_inbox_take(d->inbox, &m, e);
        if (rc == 1 && shards_have(d->reading, (uint32_t)m->partition) &&
            take_message(d, m, e) != 0) {
            fail(d, 1u << m->partition, e);
        }
        bytes += rc == 1 ? m->len + MESSAGE_COST : 0;
        kafka_inbox_release(d->inbox);
    }
    return rc;
}

/* After a failure, wait for later rows: only they can show whether the failed rows or the target
 * are at fault. */
static bool is_due(const struct delivery *d, uint32_t shard, bool is_full)
{
    int64_t now_us = clock_elapsed_us();
    if (d->route->is_files) {
        return now_us >= d->roll_us || (d->has_last_ends && has_reached(d, shard, d->last_ends));
    }
    return !shards_have(d->failing, shard) || is_full || has_reached(d, shard, d->ends) ||
           now_us - d->resumed_us >= LATER_ROWS_US;
}

static void review_shard(struct delivery *d, uint32_t shard, bool is_full)
{
    struct error e;
    bool has_rows = d->batches[shard].load.messages > 0 ||
                    progress_is_due(&d->target.progress, clock_elapsed_us());
    if (shards_have(d->unproven, shard)) {
        if (has_reached(d, shard, d->ends) && diverge(d, shard, &e) != 0) {
            fail(d, 1u << shard, &e);
        }
    } else if (has_rows && is_due(d, shard, is_full || holds_all(d))) {
        d->due |= 1u << shard;
    } else if (shards_have(d->failing & ~d->due, shard) && has_reached(d, shard, d->ends)) {
        succeed(d, 1u << shard);
    }
}

/* --- sending --- */

/* Give the shard a mark, and delete offset 0, so that the topic shows that the mark exists. */
static int provide_mark(struct delivery *d, uint32_t shard, struct error *e)
{
    int rc = destination_has_mark(&d->target, shard)
                 ? 0
                 : destination_claim(&d->target, shard, range_of(d, shard), e);
    if (rc == 0 && d->starts[shard] == 0 && d->batches[shard].first > 0) {
        int64_t offsets[SHARD_COUNT] = {0};
        offsets[shard] = d->starts[shard] = 1;
        rc = route_trim(d->route, &d->admin, offsets, e);
    }
    return rc;
}

/* Returns the offset after the last message that the target has seen. */
static int64_t sent_end(const struct delivery *d, uint32_t shard)
{
    return max_i64((int64_t)d->target.marks[shard].epoch, d->target.progress.next);
}

/* If the target itself is down, the other shards need not each find that out. */
static int send_next(struct delivery *d, struct error *e)
{
    uint32_t shard = shards_next(d->due, 0);
    struct message_batch *p = &d->batches[shard];
    d->due &= ~(1u << shard);
    if (provide_mark(d, shard, e) != 0 ||
        destination_send(&d->target, shard, p, holds_all(d), e) != 0) {
        fail(d, 1u << shard, e);
        return d->due != 0 ? read_marks(d, 1u << shard, e) : 0;
    }
    backlog_count_remove(&d->backlog, shard, p->load, sent_end(d, shard));
    message_batch_clear(p);
    succeed(d, 1u << shard);
    return 0;
}

/* The marks are read again first, since the target may have been restored. */
static int trim(struct delivery *d, struct error *e)
{
    int64_t offsets[SHARD_COUNT] = {0};
    int rc = read_marks(d, d->reading | 1u << d->route->home, e);
    FOR_EACH_SHARD (shard, rc == 0 ? d->reading & ~d->unproven : 0) {
        int64_t first = shard_mark_first(&d->target.marks[shard]);
        if (destination_has_mark(&d->target, shard) && first > d->starts[shard]) {
            offsets[shard] = d->starts[shard] = first;
        }
    }
    rc = rc == 0 ? journal_trim(&d->target.progress.journal, e) : rc;
    return rc == 0 ? route_trim(d->route, &d->admin, offsets, e) : rc;
}

static int do_chores(struct delivery *d, struct error *e)
{
    plan_chores(d);
    int rc = d->reading != 0 ? trim(d, e) : 0;
    bool is_taken =
        d->route->shards == SHARDS_ALL && !destination_has_mark(&d->target, d->route->home);
    d->must_resume = d->must_resume || d->reading == 0 || is_taken;
    return rc;
}

/* --- a step --- */

static bool has_sent_all(const struct delivery *d)
{
    bool has_all = d->has_last_ends && d->reading == wanted_shards(d) && d->unproven == 0 &&
                   d->target.progress.loaded == 0;
    FOR_EACH_SHARD (shard, d->reading) {
        has_all =
            has_all && d->batches[shard].load.messages == 0 && has_reached(d, shard, d->last_ends);
    }
    return has_all && !has_override(d);
}

/* @return as gather */
static int read_on(struct delivery *d, struct error *e)
{
    int rc = d->is_finishing && !d->has_last_ends ? find_ends(d, e) : 0;
    if (rc == 0 && has_sent_all(d)) {
        complete(d);
        return 0;
    }
    rc = rc == 0 && !holds_all(d) ? gather(d, e) : rc;
    FOR_EACH_SHARD (shard, rc >= 0 ? d->reading : 0) {
        review_shard(d, shard, rc == 1);
    }
    if (has_override(d) && d->unproven == 0 && (d->reading | d->refused) == wanted_shards(d)) {
        memset(d->status->overrides, 0, sizeof d->status->overrides);
        d->must_resume = true;
    }
    d->is_behind = rc == 1 || d->due != 0;
    return rc;
}

/* @return 1: there is more to do at once; 0; or why all shards must rest */
static int work(struct delivery *d, struct error *e)
{
    int64_t now_us = clock_elapsed_us();
    bool may_retry = d->resting != 0 && now_us >= d->retry_us;
    int rc = 0;
    if (d->due != 0) {
        rc = send_next(d, e);
    } else if (d->must_resume || may_retry) {
        d->resting = may_retry ? 0 : d->resting;
        rc = resume(d, e);
    } else if (now_us >= d->chores_us && (d->unproven & d->reading) == 0) {
        rc = do_chores(d, e);
    } else {
        return d->reading != 0 ? read_on(d, e) : 0;
    }
    return rc == 0 ? 1 : rc;
}

/* Rows that wait for `roll` are no backlog. @return whether there is more to count */
static bool count_waiting(struct delivery *d)
{
    struct delivery_status *s = d->status;
    uint32_t shards = s->is_done || !d->has_first_ends ? 0 : d->target.shared.shards;
    int64_t from[SHARD_COUNT] = {0};
    s->waiting = (struct row_load){0};
    FOR_EACH_SHARD (shard, shards) {
        int64_t sent = sent_end(d, shard);
        bool is_known = destination_has_mark(&d->target, shard) && sent > d->starts[shard];
        from[shard] = is_known ? sent : d->starts[shard];
        if (shards_have(d->due, shard)) {
            row_load_add(&s->waiting, d->batches[shard].load);
        }
    }
    if (d->due != 0) {
        int64_t roll_ms = (int64_t)settings_count_or_zero(&d->route->output.settings, "roll_ms");
        s->waiting.oldest_ms += roll_ms;
        d->is_behind = clock_now_ms(&clock_machine) - s->waiting.oldest_ms > BEHIND_MS;
    }
    bool is_late = holds_all(d) || (d->is_behind && (d->due != 0 || d->backlog.inbox != NULL));
    if (shards == 0 || (s->down_since_us == 0 && !is_late)) {
        backlog_count_close(&d->backlog);
        return false;
    }
    struct kafka_inbox_spec spec = inbox_spec(d);
    struct row_load counted = {0};
    bool has_more = backlog_count_more(&d->backlog, &spec, shards, from);
    FOR_EACH_SHARD (shard, shards) {
        row_load_add(&counted, d->backlog.shards[shard].load);
    }
    s->waiting = counted.rows > s->waiting.rows ? counted : s->waiting;
    return has_more;
}

static void count_held(struct delivery *d)
{
    const struct progress *p = &d->target.progress;
    struct delivery_status *s = d->status;
    bool is_ours = d->target.shared.shards != 0 && !s->is_done;
    row_load_add(&s->waiting, is_ours ? progress_left(p) : (struct row_load){0});
    s->held_since_us = is_ours ? p->held_since_us : 0;
    memcpy(s->held_reason, p->reason, sizeof s->held_reason);
    if (holds_all(d) && s->held_since_us != 0) {
        log_warn_once(d->route->topic,
                      "%s: %d MiB of its rows were put off, so all later rows wait too: %s",
                      label_of(d), (int)(ROUND_BYTES / MIB), p->reason);
    }
}

static void count_sent(struct delivery *d)
{
    struct row_totals now = row_counts_read(&d->target.remote->counts);
    d->status->totals = now.refused > 0 ? now : d->earlier;
    d->status->totals.sent = d->earlier.sent + now.sent;
    d->status->totals.refused = d->earlier.refused + now.refused;
}

static int64_t next_time(const struct delivery *d)
{
    bool awaits_end = (d->reading & (d->is_finishing ? SHARDS_ALL : d->failing | d->unproven)) != 0;
    int64_t due_us = awaits_end ? clock_elapsed_us() + LOOK_US : d->chores_us;
    if (d->resting != 0 && d->retry_us < due_us) {
        due_us = d->retry_us;
    }
    if (d->reading != 0 && d->failing == 0 && d->target.progress.loaded > 0) {
        due_us = min_i64(due_us, d->target.progress.round_us);
    }
    bool is_rolling =
        d->route->is_files && d->unproven == 0 && d->batches[d->route->home].load.messages > 0;
    return is_rolling && d->roll_us < due_us ? d->roll_us : due_us;
}

int64_t delivery_step(struct delivery *d)
{
    struct error e = {0};
    int rc = d->status->is_done ? 0 : work(d, &e);
    if (rc < 0) {
        fail(d, SHARDS_ALL, &e);
    }
    count_sent(d);
    bool has_more = count_waiting(d) || rc == 1 || d->due != 0 || d->must_resume;
    count_held(d);
    return d->status->is_done ? INT64_MAX : has_more ? 0 : next_time(d);
}

void delivery_finish(struct delivery *d)
{
    if (!d->is_finishing) {
        d->is_finishing = true;
        d->retry_us = 0;
        if (wanted_shards(d) == 0) {
            complete(d);
        }
    }
}

struct delivery *delivery_create(const struct delivery_spec *spec)
{
    struct delivery *d = memory_alloc(sizeof *d);
    *d = (struct delivery){*spec, spec->destination.route, spec->status, spec->status->totals,
                           .must_resume = true};
    d->failing = d->status->down_since_us != 0 ? SHARDS_ALL : 0;
    d->status->is_done = false;
    struct row_view *view = row_view_create(&d->route->output);
    d->meaning = view->meaning;
    row_view_destroy(view);
    d->spec.destination.admin = &d->admin;
    destination_open(&d->target, &d->spec.destination);
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        d->batches[shard].remote = d->target.remote;
    }
    plan_chores(d);
    return d;
}

void delivery_destroy(struct delivery *d)
{
    if (d != NULL) {
        stop_reading(d, SHARDS_ALL);
        destination_close(&d->target);
        backlog_count_close(&d->backlog);
        kafka_inbox_close(d->inbox);
        kafka_client_close(d->admin.client);
        memory_free(d);
    }
}
