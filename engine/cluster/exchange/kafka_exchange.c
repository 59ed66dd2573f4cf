#include "cluster/exchange/kafka_exchange.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/text.h"
#include "cluster/exchange/shard_times.h"
#include "cluster/exchange/stage_address.h"
#include "cluster/kafka_inbox.h"
#include "pipeline/flow/change.h"
#include "pipeline/flow/merge.h"
#include "pipeline/source/source_cluster.h"
#include "pipeline/state/shard_notes.h"

#define MESSAGE_MARK  "\xffmill" /* no text begins like this */
#define MARK_BYTES    (sizeof MESSAGE_MARK - 1)
#define MESSAGE_BYTES (512 * KIB) /* a message ends with the record that passes this */
#define MESSAGE_COST  KIB         /* of memory, besides its bytes */
#define SHARD_TABLES  ""          /* the address of shard tables */
#define NOTE          "exchange"  /* u64 offset, then watermark_exchange_save */

/* The changes of a group are split if a message has this many times its usual size. */
#define GROUP_MESSAGES 16

enum { VERSION_EVENTS = 1, VERSION_CHANGES = 2 };
enum { BEGINS_IN_GROUP = 1, ENDS_IN_GROUP = 2 };

/* Copies of a shard's messages, from one that ends within a group of changes. */
struct held_messages {
    struct buffer *items;
    uint32_t count;
    uint32_t capacity;
    uint32_t delivered; /* the running epoch has the messages before this index */
    uint32_t open;      /* groups whose end has not come */
};

struct kafka_exchange {
    struct exchange base;
    const struct job *job;
    const struct share *share;
    const struct pool *pool;
    struct kafka_inbox *inbox;
    char *addresses[LIMIT_STAGES_MAX];
    struct watermark_exchange watermarks;
    uint64_t bytes_max;
    uint32_t gap_shards; /* the shard whose next message the topic lacks; or 0 */
    struct error gap;
    struct held_messages held[SHARD_COUNT];

    /* What the running epoch has taken. */
    int64_t offsets[SHARD_COUNT]; /* of the next messages */
    uint32_t moved_shards;
    uint64_t bytes;
    bool has_left_room; /* the sources could be read at some point in this run of the epoch */
    struct mill_shuffle *arrived[LIMIT_STAGES_MAX];
    uint64_t counts[LIMIT_STAGES_MAX]; /* of the entries in `arrived` */
};

/* --- opening --- */

void kafka_exchange_init_watermarks(struct watermark_exchange *w, const struct job *job,
                                    uint32_t shards)
{
    OWNED_TEXTS stages = {0};
    OWNED_TEXTS events = {0};
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        texts_add(&stages, stage_address_of(job->graph, &job->identities, i));
    }
    for (uint32_t i = 0; i < job->graph->event_count; i++) {
        texts_add(&events,
                  memory_text(identity_origin(identity_find(&job->identities, IDENTITY_EVENT, i))));
    }
    watermark_exchange_init(w, job->graph, shards, stages.items, events.items);
}

static void renew_watermarks(struct kafka_exchange *x, uint32_t shards)
{
    watermark_exchange_deinit(&x->watermarks);
    kafka_exchange_init_watermarks(&x->watermarks, x->job, shards);
}

static int open_exchange(struct exchange **result, const struct job *job, const struct pool *pool,
                         struct error *e)
{
    const struct share *share = job->options.share;
    struct kafka_exchange *x = memory_alloc(sizeof *x);
    *x = (struct kafka_exchange){{&kafka_exchange_ops}, .job = job, .share = share, .pool = pool};
    *result = &x->base;
    uint64_t batch_bytes = job->graph->options.batch_bytes;
    x->bytes_max = batch_bytes < LIMIT_EXCHANGE_BYTES ? batch_bytes : LIMIT_EXCHANGE_BYTES;
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        x->addresses[i] = stage_address_of(job->graph, &job->identities, i);
        x->arrived[i] = memory_alloc(sizeof *x->arrived[i]);
        shuffle_init(x->arrived[i], NULL, 0);
    }
    renew_watermarks(x, 0);
    struct kafka_inbox_spec spec = {share->label, &share->settings, share->repartition,
                                    .ring = pool->notify, .context = pool->context};
    return kafka_inbox_open(&x->inbox, &spec, e);
}

static void free_first(struct held_messages *h, uint32_t count)
{
    for (uint32_t i = 0; i < h->count; i++) {
        if (i < count) {
            buffer_deinit(&h->items[i]);
        } else {
            h->items[i - count] = h->items[i];
        }
    }
    h->count -= count;
    h->delivered = 0;
}

static void forget_held(struct kafka_exchange *x)
{
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        free_first(&x->held[shard], x->held[shard].count);
        memory_free(x->held[shard].items);
        x->held[shard] = (struct held_messages){0};
    }
}

static void close_exchange(struct exchange *base)
{
    struct kafka_exchange *x = (struct kafka_exchange *)base;
    kafka_inbox_close(x->inbox);
    forget_held(x);
    for (uint32_t i = 0; i < LIMIT_STAGES_MAX && x->arrived[i] != NULL; i++) {
        shuffle_deinit(x->arrived[i]);
        memory_free(x->arrived[i]);
        memory_free(x->addresses[i]);
    }
    watermark_exchange_deinit(&x->watermarks);
    memory_free(x);
}

static void forget_taken(struct kafka_exchange *x)
{
    for (uint32_t i = 0; i < x->job->graph->stage_count; i++) {
        shuffle_clear(x->arrived[i]);
        x->counts[i] = 0;
    }
    FOR_EACH_SHARD (shard, x->moved_shards) {
        free_first(&x->held[shard], x->held[shard].delivered);
    }
    kafka_inbox_release(x->inbox);
    x->moved_shards = 0;
    x->bytes = 0;
}

int kafka_exchange_find_offset(struct store *s, uint32_t shard, int64_t *offset, struct error *e)
{
    OWNED_BUFFER note = {.max = SIZE_MAX};
    int rc = shard_note_find(s, shard, NOTE, &note, e);
    *offset = rc == 1 && note.size >= sizeof *offset ? (int64_t)bytes_get_u64(note.data) : 0;
    return rc < 0 ? rc : 0;
}

int kafka_exchange_load_note(struct watermark_exchange *w, const struct job *job, uint32_t shard,
                             int64_t *offset, struct error *e)
{
    OWNED_BUFFER note = {.max = SIZE_MAX};
    *offset = 0;
    int rc = shard_note_find(job->data->store, shard, NOTE, &note, e);
    if (rc != 1) {
        return rc;
    }
    struct reader r = reader_of(buffer_slice(&note));
    *offset = (int64_t)reader_u64(&r);
    if (r.failed || *offset < 0 ||
        !watermark_exchange_load(w, shard, reader_bytes(&r, reader_left(&r)))) {
        return error_set(e, MILL_ECORRUPT, "%s: the stored position of shard %u is damaged",
                         job->options.share->label, shard);
    }
    return 0;
}

/* A gap is a loss, unless another owner has read on in that shard. */
static int reassign(struct exchange *base, struct error *e)
{
    struct kafka_exchange *x = (struct kafka_exchange *)base;
    forget_taken(x);
    forget_held(x);
    kafka_inbox_reset(x->inbox);
    renew_watermarks(x, x->share->shards);
    FOR_EACH_SHARD (shard, x->share->shards) {
        int64_t before = x->offsets[shard];
        int rc = kafka_exchange_load_note(&x->watermarks, x->job, shard, &x->offsets[shard], e);
        if (rc != 0) {
            return rc;
        }
        if (shards_have(x->gap_shards, shard) && x->offsets[shard] <= before) {
            *e = x->gap;
            return e->code;
        }
        kafka_inbox_start(x->inbox, (int32_t)shard, x->offsets[shard]);
    }
    x->gap_shards = 0;
    return 0;
}

bool kafka_exchange_has_gap(const struct exchange *base)
{
    return ((const struct kafka_exchange *)base)->gap_shards != 0;
}

/* Instances may run epochs with the same number, but not with the same first shard. */
static void begin(struct exchange *base, struct host_epoch *of)
{
    struct kafka_exchange *x = (struct kafka_exchange *)base;
    x->has_left_room = false;
    of->first_shard = shards_next(x->watermarks.shards, 0);
}

/* --- receiving --- */

static void deliver(struct kafka_exchange *x, struct slice address, struct packed_run run,
                    uint32_t count)
{
    for (uint32_t i = 0; i < x->job->graph->stage_count; i++) {
        if (slice_is(address, x->addresses[i])) {
            shuffle_add_packed(x->arrived[i], run);
            x->counts[i] += count;
            return;
        }
    }
    log_warn("%s: shard %u drops %u values that an earlier script sent to its %.*s; to lose none, "
             "change such an operator with a reload",
             x->share->label, run.shard, count, (int)address.size, address.data);
}

struct parsed_message {
    uint32_t count;
    struct slice address;
    uint8_t flags;
    struct slice body;
};

/* The next three return false if the message has a format that this version does not know. */
static bool parse_message(struct slice bytes, struct parsed_message *m)
{
    struct reader r = reader_of(bytes);
    uint8_t version = reader_u8(&r);
    m->count = reader_u32(&r);
    m->address = reader_string(&r);
    m->flags = version == VERSION_CHANGES ? reader_u8(&r) : 0;
    m->body = reader_bytes(&r, reader_left(&r));
    return !r.failed && (version == VERSION_EVENTS || version == VERSION_CHANGES);
}

static bool apply_message(struct kafka_exchange *x, uint32_t shard, const struct parsed_message *m)
{
    if (slice_is(m->address, SHARD_TABLES)) {
        return shard_table_apply(&x->watermarks.received[shard].next, m->body);
    }
    deliver(x, m->address, (struct packed_run){shard, m->body}, m->count);
    return true;
}

/* A stage must get all entries of a changing row in one epoch. So if a group is split, the shard's
 * messages wait for the rest, which may come many epochs later. */
static bool read_message(struct kafka_exchange *x, uint32_t shard, struct slice bytes)
{
    struct held_messages *h = &x->held[shard];
    struct parsed_message m;
    if (!parse_message(bytes, &m)) {
        return false;
    }
    if (h->open == 0 && (m.flags & ENDS_IN_GROUP) == 0) {
        return apply_message(x, shard, &m);
    }
    h->open += (m.flags & ENDS_IN_GROUP) != 0;
    h->open -= (m.flags & BEGINS_IN_GROUP) != 0;
    h->items = memory_room(h->items, h->count, &h->capacity, sizeof *h->items);
    h->items[h->count] = (struct buffer){.max = bytes.size};
    (void)!buffer_append(&h->items[h->count++], bytes.data, bytes.size);
    bool is_known = true;
    for (; h->open == 0 && h->delivered < h->count && is_known; h->delivered++) {
        is_known =
            parse_message(buffer_slice(&h->items[h->delivered]), &m) && apply_message(x, shard, &m);
    }
    return is_known;
}

static int take_message(struct kafka_exchange *x, const rd_kafka_message_t *m, struct error *e)
{
    uint32_t shard = (uint32_t)m->partition;
    const char *topic = x->share->repartition;
    const char *bytes = m->payload;
    if (m->len < MARK_BYTES || memcmp(bytes, MESSAGE_MARK, MARK_BYTES) != 0) {
        log_warn_once(topic,
                      "%s: %s-%u, offset %" PRId64 ": ignoring what another program has written",
                      x->share->label, topic, shard, m->offset);
    } else if (!read_message(x, shard, (struct slice){bytes + MARK_BYTES, m->len - MARK_BYTES})) {
        return error_set(e, MILL_EFAILED,
                         "%s: %s-%u, offset %" PRId64 ": a newer version of tidemill has written "
                         "this message; update this instance",
                         x->share->label, topic, shard, m->offset);
    }
    x->offsets[shard] = x->held[shard].open == 0 ? m->offset + 1 : x->offsets[shard];
    x->moved_shards |= 1u << shard;
    x->bytes += m->len + MESSAGE_COST;
    return 1;
}

static int take(struct exchange *base, struct error *e)
{
    struct kafka_exchange *x = (struct kafka_exchange *)base;
    int rc = 1;
    while (rc == 1 && x->bytes < x->bytes_max && x->gap_shards == 0) {
        const rd_kafka_message_t *m = NULL;
        rc = kafka_inbox_take(x->inbox, &m, e);
        if (rc == MILL_EREFUSED && m != NULL) {
            x->gap_shards = 1u << m->partition;
            x->gap = *e;
            error_clear(e);
            return 1;
        }
        rc = rc == 1 ? take_message(x, m, e) : rc;
    }
    x->has_left_room = x->has_left_room || rc == 0;
    return rc;
}

static uint64_t count_taken(const struct exchange *base)
{
    const struct kafka_exchange *x = (const struct kafka_exchange *)base;
    uint64_t most = 0;
    for (uint32_t i = 0; i < x->job->graph->stage_count; i++) {
        most = x->counts[i] > most ? x->counts[i] : most;
    }
    return most;
}

static uint32_t running_shards(const struct exchange *base, uint32_t stage)
{
    const struct kafka_exchange *x = (const struct kafka_exchange *)base;
    uint32_t shards = watermark_exchange_running(&x->watermarks, stage);
    for (uint32_t i = 0; i < x->arrived[stage]->packed_count; i++) {
        shards |= 1u << x->arrived[stage]->packed[i].shard;
    }
    return shards;
}

static void fill_task(struct exchange *base, struct stage_task *task)
{
    struct kafka_exchange *x = (struct kafka_exchange *)base;
    if (stage_is_exchanged(&x->job->graph->stages[task->stage])) {
        task->shuffles = &x->arrived[task->stage];
        task->worker_count = 1;
    }
}

/* --- sending --- */

/* Find the workers' shuffles that have records to send to a stage. @return how many */
static uint32_t find_outgoing(const struct kafka_exchange *x, uint32_t stage,
                              struct mill_shuffle **found)
{
    struct host *hosts[LIMIT_WORKERS_MAX];
    bool is_exchanged = stage_is_exchanged(&x->job->graph->stages[stage]);
    uint32_t host_count = is_exchanged ? pool_hosts(x->pool, hosts) : 0;
    uint32_t count = 0;
    for (uint32_t w = 0; w < host_count; w++) {
        struct mill_shuffle *s = &hosts[w]->stages[stage].shuffle;
        if (s->count > 0 || s->run_count > 0) {
            found[count++] = s;
        }
    }
    return count;
}

struct sender {
    const struct kafka_exchange *x;
    struct kafka_producer *producer;
    rd_kafka_topic_t *topic;
    uint32_t shard; /* the receiving shard */
    struct buffer message;
    uint32_t count;    /* of the message's entries */
    size_t full_bytes; /* MESSAGE_BYTES, or less in tests */
};

static void begin_message(struct sender *s, uint8_t version, const char *address)
{
    buffer_clear(&s->message);
    s->count = 0;
    (void)!buffer_append(&s->message, MESSAGE_MARK, MARK_BYTES);
    (void)!bytes_add_u8(&s->message, version);
    (void)!bytes_add_u32(&s->message, 0); /* send_message sets it */
    (void)!bytes_add_string(&s->message, address, strlen(address));
}

static int send_message(struct sender *s, struct error *e)
{
    bytes_put_u32(s->message.data + MARK_BYTES + 1, s->count);
    struct kafka_message m = {s->topic, (int32_t)s->shard, .value = buffer_slice(&s->message)};
    return kafka_producer_send(s->producer, &m, e);
}

/* Without event time, nothing is ordered by position. */
static unsigned position_of(const struct sender *s)
{
    return s->x->job->graph->event_count > 0 ? PACKED_POSITION : 0;
}

static int send_events(struct sender *s, uint32_t stage, struct merge *m, struct error *e)
{
    unsigned extras = s->x->job->graph->stages[stage].has_windows ? PACKED_TIMES : position_of(s);
    const struct shuffle_entry *entry = NULL;
    int rc = merge_next(m, &entry, e);
    while (rc == 1) {
        begin_message(s, VERSION_EVENTS, s->x->addresses[stage]);
        do {
            packed_run_add(&s->message, entry, extras);
            s->count++;
            rc = merge_next(m, &entry, e);
        } while (rc == 1 && s->message.size < s->full_bytes);
        int sent = rc < 0 ? rc : send_message(s, e);
        rc = sent != 0 ? sent : rc;
    }
    return rc;
}

/* Add the entries of one group to the message, until that is far too large.
 * @param is_split  out: the group goes on  @return as merge_next */
static int add_group(struct sender *s, struct merge *m, const struct shuffle_entry **entry,
                     bool *is_split, struct error *e)
{
    size_t size = change_address_size((struct slice){(*entry)->key, (*entry)->key_size});
    int rc = 0;
    do {
        size_t tail = (*entry)->key_size + (*entry)->cell.len; /* a packed entry ends with these */
        packed_run_add(&s->message, *entry, position_of(s));
        s->count++;
        rc = merge_next(m, entry, e);
        *is_split = rc == 1 && (*entry)->key_size >= size &&
                    memcmp((*entry)->key, s->message.data + s->message.size - tail, size) == 0;
    } while (*is_split && s->message.size < GROUP_MESSAGES * s->full_bytes);
    return rc;
}

static int send_changes(struct sender *s, uint32_t stage, struct merge *m, struct error *e)
{
    const struct shuffle_entry *entry = NULL;
    bool is_split = false;
    int rc = merge_next(m, &entry, e);
    while (rc == 1) {
        begin_message(s, VERSION_CHANGES, s->x->addresses[stage]);
        size_t flags_at = s->message.size;
        unsigned flags = is_split ? BEGINS_IN_GROUP : 0;
        (void)!bytes_add_u8(&s->message, 0);
        do {
            rc = add_group(s, m, &entry, &is_split, e);
        } while (rc == 1 && s->message.size < s->full_bytes);
        s->message.data[flags_at] = (char)(flags | (is_split ? ENDS_IN_GROUP : 0));
        int sent = rc < 0 ? rc : send_message(s, e);
        rc = sent != 0 ? sent : rc;
    }
    return rc;
}

static int send_records(struct sender *s, uint32_t stage, struct error *e)
{
    struct mill_shuffle *shuffles[LIMIT_WORKERS_MAX];
    uint32_t count = find_outgoing(s->x, stage, shuffles);
    if (count == 0) {
        return 0;
    }
    struct merge m;
    int rc = merge_open(&m, shuffles, count, s->shard, e);
    if (rc == 0) {
        bool reads_changes = s->x->job->graph->stages[stage].reads_changes;
        rc = reads_changes ? send_changes(s, stage, &m, e) : send_events(s, stage, &m, e);
    }
    merge_close(&m);
    return rc;
}

/* The watermarks come last: a receiver may take only the first messages of a transaction. */
static int send_to_shard(struct sender *s, struct error *e)
{
    const struct watermark_exchange *p = &s->x->watermarks;
    int rc = 0;
    for (uint32_t i = 0; i < p->graph->stage_count && rc == 0; i++) {
        rc = send_records(s, i, e);
    }
    if (rc != 0 || !watermark_exchange_has_changes(p)) {
        return rc;
    }
    begin_message(s, VERSION_EVENTS, SHARD_TABLES);
    shard_table_encode(&p->sent.next, p->shards, &s->message);
    return send_message(s, e);
}

struct listing {
    const struct source *source;
    rd_kafka_topic_partition_list_t *offsets;
};

/* Two sources may read the same topic. The group learns the first source's offset. */
static void list_offset(void *context, uint64_t partition, enum watermark_progress place)
{
    const struct listing *l = context;
    struct source_spot at;
    (void)place;
    if (l->source->ops->cluster->locate(l->source, partition, &at) && at.exists &&
        kafka.topic_partition_list_find(l->offsets, at.topic, at.number) == NULL) {
        kafka.topic_partition_list_add(l->offsets, at.topic, at.number)->offset = (int64_t)at.next;
    }
}

static void list_offsets(const struct kafka_exchange *x, rd_kafka_topic_partition_list_t *offsets)
{
    FOR_EACH_SHARD (shard, x->watermarks.shards) {
        kafka.topic_partition_list_add(offsets, x->share->repartition, (int32_t)shard)->offset =
            x->offsets[shard];
    }
    for (uint32_t i = 0; i < x->job->graph->source_count; i++) {
        struct listing l = {x->job->sources[i], offsets};
        l.source->ops->each_partition(l.source, list_offset, &l);
    }
}

int kafka_exchange_send(struct exchange *base, struct kafka_producer *producer,
                        rd_kafka_topic_partition_list_t *offsets, struct error *e)
{
    struct kafka_exchange *x = (struct kafka_exchange *)base;
    check(base->ops == &kafka_exchange_ops);
    struct sender s = {x, producer, .message = {.max = SIZE_MAX}};
    s.full_bytes = failpoint_limit("TIDEMILL_TEST_MESSAGE_BYTES", MESSAGE_BYTES);
    struct slice topic = {x->share->repartition, strlen(x->share->repartition)};
    int rc = kafka_producer_topic(producer, topic, &s.topic, e);
    for (; s.shard < SHARD_COUNT && rc == 0; s.shard++) {
        rc = send_to_shard(&s, e);
    }
    buffer_deinit(&s.message);
    list_offsets(x, offsets);
    return rc;
}

/* --- committing --- */

static bool has_messages(const struct kafka_exchange *x)
{
    struct mill_shuffle *shuffles[LIMIT_WORKERS_MAX];
    for (uint32_t i = 0; i < x->job->graph->stage_count; i++) {
        if (find_outgoing(x, i, shuffles) > 0) {
            return true;
        }
    }
    return watermark_exchange_has_changes(&x->watermarks);
}

void kafka_exchange_put_note(const struct watermark_exchange *w, uint32_t shard, int64_t offset,
                             struct store_batch *batch)
{
    OWNED_BUFFER note = {.max = SIZE_MAX};
    (void)!bytes_add_u64(&note, (uint64_t)offset);
    watermark_exchange_save(w, shard, &note);
    shard_note_put(batch, shard, NOTE, buffer_slice(&note));
}

static void commit_into(const struct exchange *base, struct store_batch *batch)
{
    const struct kafka_exchange *x = (const struct kafka_exchange *)base;
    uint32_t changed = has_messages(x) ? x->watermarks.shards : x->moved_shards;
    FOR_EACH_SHARD (shard, changed) {
        kafka_exchange_put_note(&x->watermarks, shard, x->offsets[shard], batch);
    }
}

static void committed(struct exchange *base)
{
    struct kafka_exchange *x = (struct kafka_exchange *)base;
    watermark_exchange_committed(&x->watermarks);
    forget_taken(x);
}

/* --- draining --- */

void kafka_exchange_drain(struct exchange *base, uint64_t token)
{
    kafka_exchange_watermarks(base)->drain = token;
}

static bool is_draining(const struct exchange *base)
{
    return ((const struct kafka_exchange *)base)->watermarks.drain != 0;
}

static bool can_drain_further(const struct exchange *base)
{
    return watermark_exchange_can_drain_further(&((const struct kafka_exchange *)base)->watermarks);
}

bool kafka_exchange_is_drained(const struct exchange *base)
{
    check(base->ops == &kafka_exchange_ops);
    const struct kafka_exchange *x = (const struct kafka_exchange *)base;
    return is_draining(base) && watermark_exchange_is_drained(&x->watermarks);
}

/* --- event time --- */

struct watermark_exchange *kafka_exchange_watermarks(struct exchange *base)
{
    check(base->ops == &kafka_exchange_ops);
    return &((struct kafka_exchange *)base)->watermarks;
}

static int load_times(struct exchange *base, uint32_t event, struct watermark *w, struct error *e)
{
    const struct kafka_exchange *x = (struct kafka_exchange *)base;
    return shard_times_load(x->job, &x->watermarks, event, w, e);
}

static void add_reports(struct exchange *base, uint32_t event, struct watermark *w)
{
    watermark_exchange_add_reports(kafka_exchange_watermarks(base), event, w);
}

static void announce(struct exchange *base, struct watermark *marks, bool has_read)
{
    struct kafka_exchange *x = (struct kafka_exchange *)base;
    bool has_records = has_read || count_taken(base) > 0;
    bool held_sources = !x->has_left_room || is_draining(base);
    shard_times_announce(x->job, &x->watermarks, marks, has_records, held_sources);
}

static int64_t watermark_of(const struct exchange *base, const struct stage_task *task,
                            uint32_t event, enum stage_watermark which, bool is_earned)
{
    const struct watermark_exchange *w = &((const struct kafka_exchange *)base)->watermarks;
    uint32_t stage = is_earned ? watermark_exchange_earned(w, task->stage) : task->stage;
    if (which == STAGE_WATERMARK_LATENESS) {
        return watermark_exchange_sent(w, stage, event);
    }
    return watermark_exchange_received(w, task->shard, stage, event, which == STAGE_WATERMARK_NEXT);
}

static void commit_times(const struct exchange *base, uint32_t event, const struct watermark *w,
                         struct store_batch *batch)
{
    shard_times_commit_into(((const struct kafka_exchange *)base)->job, event, w, batch);
}

const struct exchange_ops kafka_exchange_ops = {
    .open = open_exchange,
    .close = close_exchange,
    .reassign = reassign,
    .load_times = load_times,
    .begin = begin,
    .take = take,
    .is_draining = is_draining,
    .can_drain_further = can_drain_further,
    .count = count_taken,
    .add_reports = add_reports,
    .announce = announce,
    .watermark = watermark_of,
    .shards = running_shards,
    .fill_task = fill_task,
    .commit_into = commit_into,
    .commit_times = commit_times,
    .committed = committed,
};
