#include "cluster/follower.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/text.h"
#include "cluster/roster.h"

#define WAIT_MS        50
#define WRITE_EVERY_US 250000 /* each write is synced */
#define WRITE_BYTES    ((size_t)4 << 20)
#define QUEUE_MESSAGES 50000 /* librdkafka stops fetching at either of these */
#define QUEUE_KBYTES   8192

int follower_open(struct follower *f, const struct share *share, struct store *store,
                  struct admin admin, struct error *e)
{
    /* A partition may wait this long to start, and again to report its end. Only a standby keeps
     * fetching when it has caught up. */
    const char *wait_ms = settings_flag(&share->settings, "standby") ? "100" : "10";
    const struct kafka_option defaults[] = {
        {"check.crcs", "true"},
        {"fetch.error.backoff.ms", "100"},
        {"fetch.wait.max.ms", wait_ms},
        {"max.partition.fetch.bytes", "131072"},
        {NULL, NULL},
    };
    static const struct kafka_option fixed[] = {
        {"auto.offset.reset", "error"},
        {"enable.auto.commit", "false"},
        {"enable.partition.eof", "true"},
        {"isolation.level", "read_committed"},
        {"queued.max.messages.kbytes", TEXT_OF(QUEUE_KBYTES)},
        {"queued.min.messages", TEXT_OF(QUEUE_MESSAGES)},
        {NULL, NULL},
    };
    const struct kafka_client_spec spec = {RD_KAFKA_CONSUMER, share->label, &share->settings,
                                           defaults,          fixed,        .is_quiet = true};
    *f = (struct follower){share->label, store, admin, .batch = store_batch_create()};
    buffer_init(&f->key, UINT32_MAX);
    int rc = kafka_client_open(&f->client, &spec, e);
    f->queue = rc == 0 ? kafka.queue_new(kafka_client_handle(f->client)) : NULL;
    return rc;
}

void follower_close(struct follower *f)
{
    (void)follower_stop(f, NULL); /* what is not written is read again */
    if (f->queue != NULL) {
        kafka.queue_destroy(f->queue);
    }
    kafka_client_close(f->client);
    store_batch_destroy(f->batch);
    buffer_deinit(&f->key);
}

static int write_batch(struct follower *f, struct error *e)
{
    changelogs_save(f->logs, f->shards, f->batch);
    int rc = store_batch_bytes(f->batch) > 0 ? store_write(f->store, f->batch, false, e) : 0;
    store_batch_clear(f->batch);
    f->has_new_notes = false;
    f->written_us = clock_elapsed_us();
    return rc;
}

/* --- fetching --- */

static rd_kafka_topic_partition_list_t *list_partitions(const struct changelogs *logs,
                                                        uint32_t shards)
{
    rd_kafka_topic_partition_list_t *list = kafka.topic_partition_list_new(SHARD_COUNT);
    for (uint32_t i = 0; i < logs->count; i++) {
        FOR_EACH_SHARD (shard, shards) {
            kafka.topic_partition_list_add(list, logs->items[i].topic, (int32_t)shard)->offset =
                RD_KAFKA_OFFSET_END;
        }
    }
    return list;
}

/* When the library has had nothing to fetch, or no room, it sleeps for up to a second. Any request
 * wakes it, so send a request and ignore the answer. */
static void wake_library(const struct follower *f)
{
    OWNED_PARTITIONS *list = list_partitions(f->logs, f->shards);
    (void)kafka.offsets_for_times(kafka_client_handle(f->client), list, 0);
}

static void stop_fetching(struct follower_topic *t, uint32_t shards)
{
    FOR_EACH_SHARD (shard, t->fetched & shards) {
        kafka.consume_stop(t->handle, (int32_t)shard);
    }
    t->fetched &= ~shards;
}

static int rebuild(struct follower *f, uint32_t log, struct replica *r, struct error *e)
{
    const char *topic = f->logs->items[log].topic;
    if (!f->is_quiet) {
        log_warn("%s: the local copy of %s-%" PRIu32 " %s; rebuilding it", f->label, topic,
                 r->shard, r->flaw);
    }
    stop_fetching(&f->topics[log], 1u << r->shard);
    int rc = write_batch(f, e);
    return rc == 0 ? replica_clear(r, f->store, e) : rc;
}

static bool is_undecided(const struct replica *r)
{
    return r->flaw != NULL && r->phase == REPLICA_FOLLOWS;
}

/* Compare the replicas of a shard's states with its notes, which have caught up. Damaged notes
 * prove nothing. */
static int judge_states(struct follower *f, uint32_t shard, struct error *e)
{
    struct roster roster = {0};
    int rc = f->has_new_notes ? write_batch(f, e) : 0;
    rc = rc == 0 ? roster_read(f->logs, f->store, shard, &roster, e) : rc;
    bool is_sound = roster.exists && roster_find_damage(&roster, f->logs, 0, shard) == NULL;
    for (uint32_t i = 1; i < f->logs->count && rc == 0; i++) {
        struct replica *r = &f->logs->items[i].replicas[shard];
        if (!is_sound && is_undecided(r)) {
            replica_strand(r);
        } else if (is_sound && r->phase == REPLICA_FOLLOWS &&
                   replica_judge(r, roster.entries[i].lineage, roster.entries[i].tip)) {
            stop_fetching(&f->topics[i], 1u << shard);
        }
    }
    f->judged |= 1u << shard;
    return rc;
}

static int fetch(struct follower *f, uint32_t log, uint32_t shard, struct error *e)
{
    struct follower_topic *t = &f->topics[log];
    struct replica *r = &f->logs->items[log].replicas[shard];
    int rc = r->phase == REPLICA_REPLACED ? rebuild(f, log, r, e) : 0;
    if (r->phase == REPLICA_STRANDED || is_undecided(r)) {
        stop_fetching(t, 1u << shard);
        return rc;
    }
    if (rc != 0 || shards_have(t->fetched, shard)) {
        return rc;
    }
    bool resumes = r->lineage != 0 && r->phase == REPLICA_FOLLOWS;
    /* The library looks for the beginning only after 500 ms if the topic is new to it. */
    int64_t beginning = shards_have(t->untrimmed, shard) ? 0 : RD_KAFKA_OFFSET_BEGINNING;
    int64_t from = resumes ? r->last : beginning;
    if (kafka.consume_start_queue(t->handle, (int32_t)shard, from, f->queue) != 0) {
        return error_set(e, MILL_EDOWN, "cannot read %s: %s", f->logs->items[log].topic,
                         kafka.err2str(kafka.last_error()));
    }
    t->next[shard] = resumes ? r->last : 0;
    t->fetched |= 1u << shard;
    return 0;
}

static int tend(struct follower *f, uint32_t shard, struct error *e)
{
    struct replica *notes = &f->logs->items[0].replicas[shard];
    int64_t now_ms = clock_now_ms(&clock_machine);
    for (uint32_t i = 0; i < f->logs->count; i++) {
        struct replica *r = &f->logs->items[i].replicas[shard];
        replica_reach(r, f->topics[i].next[shard], now_ms);
        f->judged &= ~((uint32_t)is_undecided(r) << shard);
    }
    if (is_undecided(notes)) {
        replica_judge_notes(notes);
        stop_fetching(&f->topics[0], 1u << shard);
    }
    int rc = fetch(f, 0, shard, e);
    if (rc == 0 && !notes->is_behind && !shards_have(f->judged, shard)) {
        rc = judge_states(f, shard, e);
    }
    for (uint32_t i = 1; i < f->logs->count && rc == 0; i++) {
        rc = fetch(f, i, shard, e);
    }
    return rc;
}

static int tend_all(struct follower *f, struct error *e)
{
    int rc = 0;
    FOR_EACH_SHARD (shard, f->shards) {
        rc = rc == 0 ? tend(f, shard, e) : rc;
    }
    return rc;
}

/* Where partitions begin and end, in the order of list_partitions. */
struct extents {
    rd_kafka_topic_partition_list_t *starts;
    rd_kafka_topic_partition_list_t *ends;
};

static int extents_find(struct extents *x, const struct follower *f, const struct changelogs *logs,
                        uint32_t shards, struct error *e)
{
    *x = (struct extents){list_partitions(logs, shards), list_partitions(logs, shards)};
    int rc = topics_find_ends(&f->admin, x->ends, e);
    return rc == 0 ? topics_find_starts(&f->admin, x->starts, e) : rc;
}

static void extents_deinit(struct extents *x)
{
    kafka.topic_partition_list_destroy(x->starts);
    kafka.topic_partition_list_destroy(x->ends);
}

int follower_aim(struct follower *f, struct error *e)
{
    int64_t now_ms = clock_now_ms(&clock_machine);
    struct extents x;
    int rc = extents_find(&x, f, f->logs, f->shards, e);
    for (uint32_t i = 0, at = 0; i < f->logs->count && rc == 0; i++) {
        struct changelog *log = &f->logs->items[i];
        f->topics[i].untrimmed = 0;
        FOR_EACH_SHARD (shard, f->shards) {
            struct replica *r = &log->replicas[shard];
            f->topics[i].untrimmed |= (uint32_t)(x.starts->elems[at].offset == 0) << shard;
            r->is_cut = r->lineage != 0 && x.starts->elems[at].offset > r->first;
            replica_aim(r, (struct replica_end){x.ends->elems[at++].offset, now_ms},
                        log->deletes_ms);
        }
    }
    extents_deinit(&x);
    f->judged = 0;
    return rc == 0 ? tend_all(f, e) : rc;
}

static int finds_deleted(const struct follower *f, const struct changelogs *logs, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < logs->count && rc == 0; i++) {
        OWNED_PARTITIONS *found = kafka.topic_partition_list_new(SHARD_COUNT);
        rc = topics_add_partitions(&f->admin, logs->items[i].topic, found, e);
        rc = rc == 0 ? found->cnt < SHARD_COUNT : rc;
    }
    return rc;
}

/* The store is read first, since epochs go on meanwhile. */
int follower_finds_cut(const struct follower *f, const struct changelogs *logs, uint32_t shards,
                       struct error *e)
{
    int rc = finds_deleted(f, logs, e);
    if (rc != 0) {
        return rc;
    }
    OWNED struct replica *stored = memory_zero((size_t)logs->count * SHARD_COUNT, sizeof *stored);
    uint32_t count = 0;
    for (uint32_t i = 0; i < logs->count; i++) {
        FOR_EACH_SHARD (shard, shards) {
            stored[count] =
                (struct replica){logs->items[i].replicas[shard].operator_number, .shard = shard};
            if (replica_load(&stored[count++], f->store, e) != 0) {
                return e->code;
            }
        }
    }
    struct extents x;
    rc = extents_find(&x, f, logs, shards, e);
    for (uint32_t i = 0; i < count && rc == 0; i++) {
        rc = stored[i].lineage != 0 && (x.starts->elems[i].offset > stored[i].first ||
                                        x.ends->elems[i].offset <= stored[i].last);
    }
    extents_deinit(&x);
    return rc;
}

int follower_start(struct follower *f, struct changelogs *logs, uint32_t shards, struct error *e)
{
    if (shards == 0) {
        return 0;
    }
    f->logs = logs;
    f->shards = shards;
    f->topics = memory_zero(logs->count, sizeof *f->topics);
    error_clear(&f->failure);
    int rc = 0;
    for (uint32_t i = 0; i < logs->count; i++) {
        f->topics[i].handle =
            kafka.topic_new(kafka_client_handle(f->client), logs->items[i].topic, NULL);
        FOR_EACH_SHARD (shard, shards) {
            rc = rc == 0 ? replica_load(&logs->items[i].replicas[shard], f->store, e) : rc;
        }
    }
    return rc == 0 ? follower_aim(f, e) : rc;
}

int follower_stop(struct follower *f, struct error *e)
{
    if (f->shards == 0) {
        return 0;
    }
    int rc = write_batch(f, e);
    for (uint32_t i = 0; i < f->logs->count; i++) {
        stop_fetching(&f->topics[i], SHARDS_ALL);
        kafka.topic_destroy(f->topics[i].handle);
    }
    memory_free(f->topics);
    f->shards = 0;
    return rc;
}

/* --- reading --- */

static void apply(struct follower *f, uint32_t log, const rd_kafka_message_t *m)
{
    const char *topic = f->logs->items[log].topic;
    struct replica *r = &f->logs->items[log].replicas[m->partition];
    struct replica_message change = {m->offset, {m->key, m->key_len}, {m->payload, m->len}};
    enum replica_verdict verdict = replica_apply(r, &change, &f->key, f->batch);
    if (verdict == REPLICA_UNREADABLE) {
        error_set(&f->failure, MILL_EFAILED,
                  "%s-%" PRId32 ", offset %" PRId64 ": a newer version of tidemill has written "
                  "this message; update this instance",
                  topic, m->partition, m->offset);
        return;
    }
    if (verdict == REPLICA_FOREIGN) {
        log_warn_once(topic,
                      "%s: %s-%" PRId32 ", offset %" PRId64
                      ": ignoring what another program has written",
                      f->label, topic, m->partition, m->offset);
    }
    f->topics[log].next[m->partition] = m->offset + 1;
    f->read_bytes += m->len;
    f->has_new_notes = f->has_new_notes || log == 0;
}

static void take(struct follower *f, uint32_t log, const rd_kafka_message_t *m)
{
    const char *topic = f->logs->items[log].topic;
    struct replica *r = &f->logs->items[log].replicas[m->partition];
    if (m->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
        f->topics[log].next[m->partition] = m->offset;
    } else if (m->err == RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET && r->lineage != 0 &&
               r->phase == REPLICA_FOLLOWS) {
        r->flaw = "ends outside the changelog";
    } else if (m->err != 0) {
        error_set(&f->failure, MILL_EDOWN, "cannot read %s: %s", topic, kafka.message_errstr(m));
    } else {
        apply(f, log, m);
    }
}

static void on_message(rd_kafka_message_t *m, void *context)
{
    struct follower *f = context;
    uint32_t shard = (uint32_t)m->partition;
    for (uint32_t i = 0; i < f->logs->count && shard < SHARD_COUNT && f->failure.code == 0; i++) {
        if (f->topics[i].handle == m->rkt && shards_have(f->topics[i].fetched, shard)) {
            take(f, i, m);
        }
    }
}

int follower_read(struct follower *f, struct error *e)
{
    f->read_bytes = 0;
    (void)kafka.poll(kafka_client_handle(f->client), 0);
    int count = kafka.consume_callback_queue(f->queue, WAIT_MS, on_message, f);
    if (f->failure.code != 0) {
        *e = f->failure;
        return e->code;
    }
    if (count >= QUEUE_MESSAGES || f->read_bytes / 1000 >= QUEUE_KBYTES) {
        wake_library(f);
    }
    int rc = tend_all(f, e);
    bool is_due = store_batch_bytes(f->batch) >= WRITE_BYTES ||
                  clock_elapsed_us() - f->written_us >= WRITE_EVERY_US;
    return rc == 0 && is_due ? write_batch(f, e) : rc;
}

uint64_t follower_behind(const struct follower *f)
{
    uint64_t offsets = 0;
    FOR_EACH_SHARD (shard, f->shards) {
        for (uint32_t i = 0; i < f->logs->count; i++) {
            const struct replica *r = &f->logs->items[i].replicas[shard];
            int64_t left = r->aim.offset - f->topics[i].next[shard];
            offsets += !r->is_behind ? 0 : left > 0 ? (uint64_t)left : 1;
        }
    }
    return offsets;
}

char *follower_first_behind(const struct follower *f)
{
    for (uint32_t i = 0; i < f->logs->count; i++) {
        const struct changelog *log = &f->logs->items[i];
        FOR_EACH_SHARD (shard, f->shards) {
            if (log->replicas[shard].is_behind) {
                return text_format("%s-%" PRIu32 ", offset %" PRId64, log->topic, shard,
                                   f->topics[i].next[shard]);
            }
        }
    }
    return NULL;
}
