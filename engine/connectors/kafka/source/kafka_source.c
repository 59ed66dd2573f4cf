/*
 * Topics of Kafka as a source: job:kafka.
 *
 *     discovery ── which partitions, from where ──► positions ◄── the store
 *                                                       │
 *     fetcher ──────────── message batches ───────► block queue ──► blocks
 *
 * Discovery and the fetcher have a thread each. This file joins the parts, on the
 * coordinator's thread. Offsets are committed with the state, so each message counts once.
 * In a cluster, the source reads only the partitions of the instance's shards.
 */
#include <inttypes.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/overrides.h"
#include "base/text.h"
#include "connectors/kafka/source/block_queue.h"
#include "connectors/kafka/source/discovery.h"
#include "connectors/kafka/source/kafka_earlier.h"
#include "connectors/kafka/source/kafka_past.h"
#include "pipeline/client/codec.h"
#include "pipeline/source/source_cluster.h"
#include "pipeline/source/source_report.h"
#include "pipeline/state/meta.h"
#include "pipeline/state/shard_notes.h"

/* Stands for the partitions that the source may not know. */
#define UNKNOWN_PARTITIONS LIMIT_KAFKA_PARTITIONS_MAX

struct kafka_source {
    struct source base;
    const struct graph_source *graph;
    struct arena arena; /* the threads outlive a script that is reloaded: they get copies... */
    struct graph_source kept; /* ...of its settings... */
    const char *label;        /* ...and of its label */
    struct positions positions;
    struct discovery *discovery;
    struct block_queue block_queue;
    bool reports;       /* offsets go to the consumer group */
    bool is_discovered; /* partitions were listed in this run */
    bool is_cut_off;    /* the last listing has failed */
    uint64_t sum;       /* of the last successful listing */

    /* The question to the brokers: do they have other partitions than the last listing? */
    bool has_asked;   /* in this run of the epoch */
    bool is_unsure;   /* the last question is not yet answered with DISCOVERY_SAME */
    int64_t asked_us; /* when the last question was asked */

    /* Sets of shards. A job that runs alone has all of them. */
    uint32_t shards;
    uint32_t begun;    /* the option `start` was used, in this run or an earlier one */
    uint32_t unstored; /* the store does not know where some of their partitions start */

    const struct share *share; /* NULL: the job runs alone */
    char *note;                /* the name of the notes that hold the source's positions */
    struct positions lossy;    /* partition 0 of the topics of --accept-loss, in a cluster */
};

static struct kafka_source *of(struct source *s)
{
    return (struct kafka_source *)s;
}

static const struct kafka_source *seen(const struct source *s)
{
    return (const struct kafka_source *)s;
}

/* --- which partitions are read --- */

/* If a listing has used `start` for other shards, a new partition's oldest offset is not
 * known. */
static struct kafka_partition *add_partition(struct kafka_source *s,
                                             const struct partition_list *found,
                                             const struct partition_list_entry *from)
{
    bool is_new = shards_have(s->begun, share_shard_of(from->topic, from->number));
    struct kafka_position at = {.next = is_new && found->uses_start ? 0 : from->start};
    struct kafka_partition *p =
        positions_add(&s->positions, slice_of(from->topic), from->number, at);
    if (p == NULL) {
        return NULL;
    }
    if (is_new) {
        log_info("%s: %s is new, and is read from its beginning", s->label, p->name);
    }
    p->awaited = OFFSET_UNKNOWN;
    p->may_skip = is_new || from->starts_at_oldest;
    s->unstored |= 1u << p->shard;
    return p;
}

/* @param is_listed  out, by partition */
static int note_entries(struct kafka_source *s, const struct partition_list *found, bool *is_listed,
                        struct error *e)
{
    bool is_fixed =
        s->block_queue.once && s->is_discovered; /* --once keeps to the first partition list */
    for (uint32_t i = 0; i < found->count; i++) {
        const struct partition_list_entry *entry = &found->entries[i];
        struct slice topic = slice_of(entry->topic);
        struct kafka_partition *p = positions_find(&s->positions, topic, entry->number);
        bool is_own = shards_have(s->shards, share_shard_of(entry->topic, entry->number));
        if (!is_own || (is_fixed && (p == NULL || !p->is_assigned))) {
            continue;
        }
        p = p != NULL ? p : add_partition(s, found, entry);
        if (p == NULL) {
            return error_set(e, MILL_ELIMIT, "%s: a source can know at most %d partitions",
                             s->label, LIMIT_KAFKA_PARTITIONS_MAX);
        }
        p->end = is_fixed ? p->end : entry->end;
        p->awaited = p->awaited == OFFSET_UNKNOWN ? p->end : p->awaited;
        if (!p->is_assigned) { /* a mark must be checked first */
            p->is_at_end = p->handed.next == p->end && p->handed.mark_end == 0;
        }
        is_listed[p - s->positions.items] = true;
    }
    return 0;
}

/* Handles a deleted partition. Its position stays, so the job notices if a new topic gets the same
 * name. */
static int note_gone(const struct kafka_source *s, const struct kafka_partition *p, struct error *e)
{
    if ((s->block_queue.once || s->block_queue.is_rerun) && !p->is_at_end) {
        return error_set(e, MILL_EFAILED, "%s: the topic %s was deleted while the job read it",
                         s->label, p->topic);
    }
    log_warn("%s: %s was deleted; the job had read it up to offset %" PRIu64, s->label, p->name,
             p->handed.next);
    return 0;
}

/* Before the first fetch. */
static void obey_guard(struct kafka_source *s)
{
    for (uint32_t i = 0; i < s->positions.count; i++) {
        s->positions.items[i].may_adopt = s->base.guard.is_adopted;
    }
}

static int follow_partition_list(struct kafka_source *s, const struct partition_list *found,
                                 struct error *e)
{
    OWNED bool *is_listed = memory_zero(s->positions.count + found->count + 1, sizeof *is_listed);
    if (!s->is_discovered) {
        obey_guard(s);
    }
    int rc = note_entries(s, found, is_listed, e);
    for (uint32_t i = 0; i < s->positions.count && rc == 0; i++) {
        struct kafka_partition *p = &s->positions.items[i];
        if (p->is_assigned != is_listed[i]) {
            rc = p->is_assigned ? note_gone(s, p, e) : 0;
            p->is_assigned = is_listed[i];
            s->block_queue.must_assign = true;
        }
    }
    if (s->reports && s->begun != 0 && !s->is_discovered) {
        discovery_report(s->discovery,
                         &s->positions); /* the last run may have died before its report */
    }
    s->unstored |= s->shards & ~s->begun;
    s->begun = s->shards;
    s->is_discovered = true;
    s->sum = found->sum;
    return rc;
}

static int take_news(struct kafka_source *s, struct error *e)
{
    struct partition_list *found = NULL;
    int rc = discovery_take(s->discovery, &found, e);
    if (rc == 0 && found != NULL) {
        s->is_cut_off = found->has_failed;
        rc = found->has_failed ? 0 : follow_partition_list(s, found, e);
    }
    partition_list_destroy(found);
    return rc == 0 ? fetcher_check(s->block_queue.fetcher, e) : rc;
}

/* --- epochs --- */

static bool is_drained(const struct source *base)
{
    const struct kafka_source *s = seen(base);
    return s->block_queue.once && s->is_discovered && block_queue_is_drained(&s->block_queue);
}

static bool is_waiting(const struct source *base)
{
    const struct kafka_source *s = seen(base);
    return (s->block_queue.once && !s->is_discovered) || block_queue_is_waiting(&s->block_queue);
}

/* Offsets do not tell how many bytes there are, so the source claims all of its share. */
static int plan(struct source *base, uint64_t bytes_max, uint64_t *bytes, struct error *e)
{
    (void)e;
    struct kafka_source *s = of(base);
    uint64_t records_max = s->graph->records_max > 0 ? s->graph->records_max : UINT64_MAX;
    s->block_queue.budget = (struct message_batch_budget){bytes_max, records_max};
    *bytes = is_drained(base) ? 0 : bytes_max;
    return 0;
}

static int next_block(struct source *base, struct source_block *block, struct error *e)
{
    int rc = take_news(of(base), e);
    if (rc != 0 || !block_queue_next(&of(base)->block_queue, block)) {
        return rc;
    }
    block->source = base->index;
    block->order = SOURCE_ORDER(base->index, block->order);
    block->graph = of(base)->graph;
    return 1;
}

static void block_done(struct source *base, const struct source_block *block,
                       const struct source_done *done)
{
    (void)done;
    block_queue_done(&of(base)->block_queue, block);
}

static bool has_ended(const struct kafka_partition *p)
{
    return p->is_at_end && p->handed.next >= p->end;
}

/* The ends that are known may be old. So a partition is read up to the mark when it is at its end,
 * or at the end that the brokers tell next. */
static void mark_ends(struct source *base)
{
    struct kafka_source *s = of(base);
    for (uint32_t i = 0; i < s->positions.count; i++) {
        s->positions.items[i].awaited = OFFSET_UNKNOWN;
    }
}

static enum source_progress progress(struct source *base)
{
    struct kafka_source *s = of(base);
    enum source_progress least = s->is_discovered ? SOURCE_AT_END : SOURCE_HAS_MORE;
    for (uint32_t i = 0; i < s->positions.count && s->is_discovered; i++) {
        struct kafka_partition *p = &s->positions.items[i];
        p->awaited = has_ended(p) ? 0 : p->awaited;
        if (p->is_assigned && !has_ended(p)) {
            bool is_past = p->handed.next >= p->awaited;
            least = is_past && least != SOURCE_HAS_MORE ? SOURCE_PAST_MARK : SOURCE_HAS_MORE;
        }
    }
    return least;
}

static enum source_hearing hearing(const struct source *base)
{
    (void)base;
    return SOURCE_IS_TOLD;
}

/* Lists the empty partitions for the brokers to confirm. A partition that has never had a message
 * does not hold the watermark, just as an unknown partition does not. The fetcher may be slow to
 * bring a first message, so the brokers must say that the partition is still empty. */
static struct partition_list *list_what_is_known(const struct kafka_source *s)
{
    struct partition_list *known = partition_list_create();
    known->sum = s->sum;
    for (uint32_t i = 0; i < s->positions.count; i++) {
        const struct kafka_partition *p = &s->positions.items[i];
        if (p->is_assigned && has_ended(p) && p->handed.mark_end == 0) {
            partition_list_add(known, (struct partition_list_entry){.topic = p->topic,
                                                                    .number = p->number,
                                                                    .has_leader = true,
                                                                    .end = p->handed.next});
        }
    }
    return known;
}

/* A partition that is made after the question has no record older than those of this epoch, apart
 * from max_delay. --once keeps to its first list, and without a list the watermark is held. */
static bool confirm(struct source *base, int64_t age_ms_max)
{
    struct kafka_source *s = of(base);
    if (s->block_queue.once || !s->is_discovered) {
        s->is_unsure = !s->block_queue.once;
        return true;
    }
    if (!s->has_asked) {
        int64_t now_us = clock_elapsed_us();
        if (!s->is_unsure && (now_us - s->asked_us) / 1000 < age_ms_max) {
            return true;
        }
        s->has_asked = true;
        s->asked_us = now_us;
        discovery_ask(s->discovery, list_what_is_known(s));
    }
    enum discovery_answer answer = discovery_answer(s->discovery);
    s->is_unsure = answer != DISCOVERY_SAME;
    return answer != DISCOVERY_WAITS;
}

/* A mark that --adopt has replaced must be stored, although no message has come. */
static bool wants_commit(const struct source *base)
{
    const struct kafka_source *s = seen(base);
    for (uint32_t i = 0; s->base.guard.is_adopted && i < s->positions.count; i++) {
        const struct kafka_partition *p = &s->positions.items[i];
        if (p->may_adopt && p->handed.mark_hash != p->committed.mark_hash) {
            return true;
        }
    }
    return s->unstored != 0;
}

static uint32_t changed_shards(const struct kafka_source *s)
{
    return s->unstored | positions_moved_shards(&s->positions);
}

/* @param shards  all shards if the job runs alone; one shard in a cluster */
static int put_positions(struct kafka_source *s, uint32_t shards, struct store_batch *batch,
                         struct error *e)
{
    OWNED_BUFFER value = {.max = POSITIONS_BYTES_MAX};
    if (positions_encode(&s->positions, shards, &value) != 0) {
        return error_set(e, MILL_ELIMIT, "%s: the names of topics are too long", s->label);
    }
    struct slice bytes = {value.size > 0 ? value.data : "", value.size};
    if (s->share == NULL) {
        meta_put(batch, meta_key_numbered(META_POSITION, s->base.store_id), bytes);
        positions_put_histories(&s->positions, s->base.store_id, batch);
    } else {
        shard_note_put(batch, shards_next(shards, 0), s->note, bytes);
    }
    return 0;
}

static int commit_into(struct source *base, struct store_batch *batch, struct error *e)
{
    struct kafka_source *s = of(base);
    uint32_t changed = changed_shards(s);
    if (s->share == NULL) {
        return changed == 0 ? 0 : put_positions(s, SHARDS_ALL, batch, e);
    }
    int rc = 0;
    FOR_EACH_SHARD (shard, changed) {
        rc = rc == 0 ? put_positions(s, 1u << shard, batch, e) : rc;
    }
    return rc;
}

static void committed(struct source *base)
{
    struct kafka_source *s = of(base);
    bool must_report = s->reports && changed_shards(s) != 0;
    block_queue_committed(&s->block_queue);
    s->unstored = 0;
    s->has_asked = false;
    if (must_report) {
        discovery_report(s->discovery, &s->positions);
    }
}

static void abandon(struct source *base)
{
    block_queue_abandon(&of(base)->block_queue);
    of(base)->has_asked = false;
}

/* A partition that cannot be reached is not idle: it holds the watermark. */
static void each_partition(const struct source *base, source_partition_fn fn, void *context)
{
    const struct kafka_source *s = seen(base);
    bool may_have_grown = s->is_cut_off && !s->block_queue.once;
    for (uint32_t i = 0; i < s->positions.count; i++) {
        const struct kafka_partition *p = &s->positions.items[i];
        if (p->is_assigned || (!s->is_discovered && !p->is_forgotten)) {
            fn(context, i, has_ended(p) && !may_have_grown ? PARTITION_ENDED : PARTITION_IS_OPEN);
        }
    }
    if (!s->is_discovered || s->is_unsure) {
        fn(context, UNKNOWN_PARTITIONS, PARTITION_WAITS);
    }
}

/* --- in a cluster --- */

static int load_note(struct kafka_source *s, struct store *store, uint32_t shard, struct error *e)
{
    OWNED_BUFFER value = {.max = POSITIONS_BYTES_MAX};
    int rc = shard_note_find(store, shard, s->note, &value, e);
    s->begun |= (uint32_t)(rc == 1) << shard;
    return rc == 1 ? positions_decode(&s->positions, buffer_slice(&value), e) : rc;
}

static void accept_losses(struct kafka_source *s)
{
    for (uint32_t i = 0; i < s->positions.count; i++) {
        struct kafka_partition *p = &s->positions.items[i];
        p->may_skip = positions_find(&s->lossy, slice_of(p->topic), 0) != NULL;
    }
}

/* Takes up the instance's new shards as at a start: nothing is read before the next partition
 * list. */
static int reassign(struct source *base, struct store *store, struct error *e)
{
    struct kafka_source *s = of(base);
    block_queue_reset(&s->block_queue);
    positions_forget(&s->positions);
    s->block_queue.must_assign = true;
    s->is_discovered = s->has_asked = false;
    s->shards = s->share->shards;
    s->begun = s->unstored = 0;
    int rc = 0;
    FOR_EACH_SHARD (shard, s->shards) {
        rc = rc == 0 ? load_note(s, store, shard, e) : rc;
    }
    accept_losses(s);
    discovery_restart(s->discovery, s->begun != s->shards);
    return rc;
}

static bool locate(const struct source *base, uint64_t partition, struct source_spot *spot)
{
    if (partition == UNKNOWN_PARTITIONS) {
        return false;
    }
    const struct kafka_partition *p = &seen(base)->positions.items[partition];
    *spot = (struct source_spot){p->topic, p->number, p->shard, p->handed.next, p->is_assigned};
    return true;
}

/* --- reports and overrides --- */

static void count(const struct source *base, struct source_count *count)
{
    const struct kafka_source *s = seen(base);
    count->has_messages = true;
    count->is_cut_off = count->is_cut_off || s->is_cut_off || !s->is_discovered;
    for (uint32_t i = 0; i < s->positions.count; i++) {
        const struct kafka_partition *p = &s->positions.items[i];
        uint64_t next = p->committed.next;
        uint64_t end =
            p->end != OFFSET_UNKNOWN && p->end > p->handed.next ? p->end : p->handed.next;
        if (p->is_assigned && end > next) {
            count->lag += end - next;
            source_count_unread(count, &(struct source_unread){i, next, .lag = end - next});
        }
    }
}

static bool find_outage(const struct source *base, struct outage *found)
{
    return discovery_find_outage(seen(base)->discovery, found) ||
           fetcher_find_outage(seen(base)->block_queue.fetcher, found);
}

static bool add_location(const struct source *base, const struct reason_location *at,
                         struct buffer *b)
{
    (void)base;
    (void)!buffer_printf(b, "%s, offset %" PRIu64, at->name, at->offset);
    return true;
}

static char *name_partition(struct source *base, uint64_t partition)
{
    const struct positions *all = &of(base)->positions;
    return partition < all->count ? memory_text(all->items[partition].name) : NULL;
}

static int apply_override(struct source *base, const struct override *c)
{
    struct kafka_source *s = of(base);
    if (s->share != NULL && c->kind == OVERRIDE_ACCEPT_LOSS) { /* the partitions come later */
        struct slice topic = slice_of(c->name);
        return positions_add(&s->lossy, topic, 0, (struct kafka_position){0}) != NULL;
    }
    int rc = MILL_ENOENT;
    for (uint32_t i = 0; i < s->positions.count && c->kind == OVERRIDE_ACCEPT_LOSS; i++) {
        if (strcmp(s->positions.items[i].topic, c->name) == 0) {
            s->positions.items[i].may_skip = true;
            rc = 1;
        }
    }
    return rc;
}

/* --- opening and closing --- */

static void set_wakeup(struct source *base, struct source_wakeup wakeup)
{
    discovery_set_wakeup(of(base)->discovery, wakeup);
    fetcher_set_wakeup(of(base)->block_queue.fetcher, wakeup);
}

static bool keep(struct source *base, const struct source_options *o)
{
    struct kafka_source *s = of(base);
    if (!settings_are_equal(&s->kept.settings, &o->graph->settings)) {
        return false;
    }
    s->graph = o->graph;
    s->has_asked = false;
    block_queue_reset(&s->block_queue);
    return true;
}

static int probe(const struct source_options *o, bool is_new, struct error *e)
{
    int rc = codec_probe_source(&o->graph->settings, e);
    if (rc != 0) {
        error_prefix(e, "%s: ", o->label);
    }
    return rc == 0 ? discovery_probe(o, is_new, e) : rc;
}

static void close_source(struct source *base)
{
    struct kafka_source *s = of(base);
    discovery_close(s->discovery);
    block_queue_deinit(&s->block_queue);
    positions_deinit(&s->positions);
    positions_deinit(&s->lossy);
    memory_free(s->note);
    arena_deinit(&s->arena);
}

static int load_positions(struct kafka_source *s, struct store *store, struct error *e)
{
    int rc = positions_load(&s->positions, store, s->base.store_id, e);
    s->shards = SHARDS_ALL;
    s->begun = rc == 1 ? SHARDS_ALL : 0;
    return rc < 0 ? rc : 0;
}

static int start_threads(struct kafka_source *s, const struct source_options *o, struct error *e)
{
    struct source_options lasting = *o;
    s->kept.settings = settings_copy(&o->graph->settings, &s->arena);
    lasting.graph = &s->kept;
    lasting.label = s->label = arena_text(&s->arena, o->label);
    int rc = discovery_open(&lasting, s->begun != s->shards, &s->discovery, e);
    return rc == 0 ? fetcher_open(&lasting, &s->block_queue.fetcher, e) : rc;
}

static int open_source(struct source *base, const struct source_options *o, struct error *e)
{
    struct kafka_source *s = of(base);
    s->graph = o->graph;
    s->block_queue = (struct block_queue){.positions = &s->positions, .once = o->mode.is_bounded};
    s->reports = !source_is_captured(o) && o->share == NULL;
    s->share = o->share;
    s->note = o->share == NULL ? NULL : text_format(POSITIONS_NOTE, o->identity);
    int rc = s->share == NULL ? load_positions(s, o->store, e) : 0;
    return rc == 0 ? start_threads(s, o, e) : rc;
}

static const struct source_epoch_ops epoch_ops = {
    .set_wakeup = set_wakeup,
    .is_waiting = is_waiting,
    .confirm = confirm,
    .wants_commit = wants_commit,
    .mark = mark_ends,
    .progress = progress,
    .hearing = hearing,
};

static const struct source_report_ops report_ops = {
    .count = count,
    .add_location = add_location,
    .name_partition = name_partition,
};

static const struct source_cluster_ops cluster_ops = {
    .reassign = reassign,
    .locate = locate,
};

static const struct source_past_ops past_ops = {
    .letter = 'p',
    .describe = kafka_past_describe,
    .size = sizeof(struct kafka_finder),
    .open = kafka_past_open,
    .close = kafka_past_close,
    .find = kafka_past_find,
    .take = kafka_past_take,
    .give_back = kafka_past_give_back,
    .earlier = &kafka_earlier_ops,
    .add_location = add_location,
};

const struct source_ops source_kafka = {
    .name = "kafka",
    .size = sizeof(struct kafka_source),
    .open = open_source,
    .plan = plan,
    .is_drained = is_drained,
    .next_block = next_block,
    .block_done = block_done,
    .commit_into = commit_into,
    .committed = committed,
    .abandon = abandon,
    .each_partition = each_partition,
    .close = close_source,
    .apply_override = apply_override,
    .keep = keep,
    .probe = probe,
    .epoch = &epoch_ops,
    .find_outage = find_outage,
    .rank_partition = positions_rank,
    .report = &report_ops,
    .cluster = &cluster_ops,
    .past = &past_ops,
};
