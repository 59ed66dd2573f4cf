#include "connectors/kafka/source/kafka_earlier.h"

#include "base/min_max.h"
#include "base/text.h"
#include "connectors/kafka/output/topic_config.h"
#include "connectors/kafka/source/kafka_past.h"
#include "pipeline/source/kafka/partition_list.h"

/* The messages of a section wait in memory. */
#define SECTION_BYTES_MAX ((uint64_t)32 * MIB)

struct kafka_losses {
    uint64_t count;
    bool is_within;  /* not only the first messages are gone */
    bool is_doubted; /* more may be gone: the history began later than the job */
};

struct earlier_partition {
    struct kafka_span left; /* to be read again */
    int64_t time_ms;        /* of the last message that was */
    struct kafka_losses gone;
};

struct kafka_earlier {
    struct source_earlier base;
    struct positions positions;
    struct earlier_partition *partitions; /* indexed like the positions */
    const char *asked;                    /* the last topic whose configuration was asked for... */
    bool is_compacted;                    /* ...and what that says... */
    bool is_described;                    /* ...if the brokers have shown it */
};

static struct kafka_earlier *of(struct source_earlier *x)
{
    return (struct kafka_earlier *)x;
}

static struct kafka_finder *finder_of(const struct kafka_earlier *x)
{
    return (struct kafka_finder *)x->base.finder;
}

/* --- what is missing --- */

static void ask_for_config(struct kafka_earlier *x, const char *topic)
{
    if (x->asked == NULL || strcmp(x->asked, topic) != 0) {
        struct client_thread *t = &finder_of(x)->client;
        struct topic_rules rules = topic_rules_none();
        x->asked = topic;
        x->is_described = topic_config_ask(t->client, topic, &t->must_stop, &rules);
        x->is_compacted = rules.needs_key;
    }
}

static int count_messages(struct kafka_earlier *x, struct kafka_span span, uint64_t *count,
                          struct error *e)
{
    struct kafka_finder *f = finder_of(x);
    int rc = 0;
    for (*count = 0; rc == 0 && span.from < span.end;) {
        struct message_batch *p = NULL;
        rc = kafka_past_read(f, &span, false, &p, e);
        *count += rc == 0 ? p->messages.count : 0;
        kafka_past_drop_ahead(f);
    }
    return rc;
}

/* If the marked message itself is gone, nothing can be compared.
 * @return 0; MILL_ENOENT: the topic is another one; or another error */
static int check_mark(struct kafka_earlier *x, struct kafka_span span, uint64_t oldest,
                      struct error *e)
{
    const struct kafka_position *at = &span.partition->committed;
    if (at->mark_end <= oldest) {
        return 0;
    }
    struct message_batch *p = NULL;
    span.from = at->mark_end - 1;
    int rc = kafka_past_read(finder_of(x), &span, true, &p, e);
    if (rc == 0 && p->messages.count > 0 && p->after.mark_hash != at->mark_hash) {
        rc = MILL_ENOENT;
    }
    kafka_past_drop_ahead(finder_of(x));
    return rc;
}

/* Markers of transactions have offsets too, so only counting shows what a compaction has removed.
 */
static int count_losses(struct kafka_earlier *x, struct earlier_partition *p, struct error *e)
{
    const struct kafka_history *h = &p->left.partition->history;
    struct kafka_span counted = p->left;
    counted.from = counted.from > h->first ? counted.from : h->first;
    uint64_t expired = min_u64(counted.from - h->first, h->count);
    uint64_t left = counted.end - min_u64(counted.from, counted.end);
    int rc = 0;
    if (p->left.from < p->left.end) {
        ask_for_config(x, p->left.partition->topic);
        p->gone.is_doubted |= h->is_late && x->is_compacted;
        rc = x->is_compacted || !x->is_described ? count_messages(x, counted, &left, e) : 0;
    }
    uint64_t gone = h->count > left ? h->count - left : expired;
    p->gone.count += gone;
    p->gone.is_within = gone > expired;
    return rc;
}

static int look_at(struct kafka_earlier *x, uint32_t index, struct error *e)
{
    const struct kafka_partition *known = &x->positions.items[index];
    const struct kafka_history *h = &known->history;
    struct earlier_partition *p = &x->partitions[index];
    uint64_t end =
        known->committed.mark_end > 0 ? known->committed.mark_end : known->committed.next;
    *p = (struct earlier_partition){{known, index, end, end}, .gone.count = h->lost};
    if (h->first == OFFSET_UNKNOWN) {
        return 0;
    }
    struct error why = {0};
    uint64_t oldest = 0;
    int rc = kafka_past_find_oldest(finder_of(x), &p->left, &oldest, &why);
    rc = rc == 0 ? check_mark(x, p->left, oldest, &why) : rc;
    if (rc == MILL_ENOENT) {
        p->gone = (struct kafka_losses){h->lost + h->count, true, h->is_late};
        return 0;
    }
    if (rc != 0) {
        return error_set(e, rc, "%s", why.message);
    }
    bool reads_all =
        h->is_late && partition_list_starts_at_oldest(&x->base.finder->graph->settings);
    p->left.from = reads_all || oldest > h->first ? oldest : h->first;
    p->gone.is_doubted = h->is_late && p->left.from > 0;
    return count_losses(x, p, e);
}

static void say_missing(struct source_earlier *x, const char *topic, struct kafka_losses gone)
{
    if (gone.count > 0) {
        struct earlier_amount amount = earlier_count(gone.count, "message", "messages");
        earlier_miss(x, text_format("%s%s of %s %s gone", gone.is_within ? "" : "the first ",
                                    gone.count == 1 && !gone.is_within ? "message" : amount.text,
                                    topic, earlier_verb(gone.count)));
    }
    if (gone.is_doubted) {
        earlier_miss(x, text_format("older messages of %s " EARLIER_UNCOUNTED, topic));
    }
    x->has_gap = x->has_gap || (gone.is_within && (gone.count > 0 || gone.is_doubted));
}

/* Says what is gone of a topic, and clears that in each of its partitions from `first` on. */
static void say_of_topic(struct kafka_earlier *x, uint32_t first)
{
    const char *topic = x->positions.items[first].topic;
    struct kafka_losses sum = {0};
    for (uint32_t i = first; i < x->positions.count; i++) {
        struct kafka_losses *gone = &x->partitions[i].gone;
        if (strcmp(x->positions.items[i].topic, topic) == 0) {
            sum.count += gone->count;
            sum.is_within |= gone->is_within;
            sum.is_doubted |= gone->is_doubted;
            *gone = (struct kafka_losses){0};
        }
    }
    say_missing(&x->base, topic, sum);
}

static int open_earlier(struct source_earlier *base, struct store *store, uint16_t store_id,
                        struct error *e)
{
    struct kafka_earlier *x = of(base);
    int rc = positions_load(&x->positions, store, store_id, e);
    x->partitions = memory_zero(x->positions.count + 1, sizeof *x->partitions);
    for (uint32_t i = 0; i < x->positions.count && rc >= 0; i++) {
        rc = look_at(x, i, e);
    }
    for (uint32_t i = 0; i < x->positions.count; i++) {
        if (x->partitions[i].gone.count > 0 || x->partitions[i].gone.is_doubted) {
            say_of_topic(x, i);
        }
    }
    return rc < 0 ? rc : 0;
}

/* --- sections --- */

static int add_block(struct kafka_earlier *x, struct earlier_partition *p, struct error *e)
{
    struct message_batch *batch = NULL;
    int rc = kafka_past_read(finder_of(x), &p->left, x->base.is_first, &batch, e);
    if (rc != 0 || batch->messages.count == 0) {
        return rc;
    }
    struct recorded_block b = {
        .block = {.partition = p->left.index,
                  .partition_name = p->left.partition->name,
                  .start = batch->messages.entries[0].offset,
                  .end = batch->after.next,
                  .bytes = message_batch_bytes(batch),
                  .input = batch},
        .next = batch->after.next,
    };
    OWNED_BUFFER details = {.max = KIB};
    kafka_past_describe(NULL, &b.block, NULL, &details);
    b.details = buffer_slice(&details);
    earlier_add(&x->base, b);
    p->time_ms = batch->messages.entries[batch->messages.count - 1].time_ms;
    return 0;
}

/* @return NULL: all were read again */
static struct earlier_partition *furthest_behind(const struct kafka_earlier *x)
{
    struct earlier_partition *found = NULL;
    for (struct earlier_partition *p = x->partitions; p < x->partitions + x->positions.count; p++) {
        if (p->left.from < p->left.end && (found == NULL || p->time_ms < found->time_ms)) {
            found = p;
        }
    }
    return found;
}

static int fill(struct source_earlier *base, struct error *e)
{
    struct kafka_earlier *x = of(base);
    int rc = 0;
    kafka_past_drop_ahead(finder_of(x));
    for (uint32_t i = 0; base->is_first && i < x->positions.count && rc == 0; i++) {
        struct earlier_partition *p = &x->partitions[i];
        rc = p->left.from < p->left.end ? add_block(x, p, e) : 0;
    }
    base->room = base->is_first ? 0 : min_u64(base->room, SECTION_BYTES_MAX);
    for (struct earlier_partition *p;
         rc == 0 && !earlier_is_full(base) && (p = furthest_behind(x)) != NULL;) {
        rc = add_block(x, p, e);
    }
    return rc;
}

static void close_earlier(struct source_earlier *base)
{
    positions_deinit(&of(base)->positions);
    memory_free(of(base)->partitions);
}

const struct source_earlier_ops kafka_earlier_ops = {
    .size = sizeof(struct kafka_earlier),
    .open = open_earlier,
    .fill = fill,
    .close = close_earlier,
};
