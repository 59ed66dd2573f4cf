#include "connectors/kafka/source/partition_cursor.h"

#include <inttypes.h>

#include "base/memory.h"
#include "base/text.h"

uint32_t partition_cursor_init(struct partition_cursor *t, const struct kafka_range *ranges,
                               uint32_t count,
                               const struct partition_cursor_message_batches *message_batches)
{
    uint32_t n = 1;
    while (n < count && ranges[n].partition == ranges[0].partition &&
           ranges[n].from.next >= ranges[n - 1].to) {
        n++;
    }
    *t = (struct partition_cursor){.range = ranges,
                                   .last = &ranges[n - 1],
                                   .message_batches = message_batches,
                                   .at = ranges->from,
                                   .may_skip = ranges->may_skip,
                                   .may_adopt = ranges->may_adopt};
    return n;
}

void partition_cursor_deinit(struct partition_cursor *t)
{
    message_batches_destroy(t->open);
}

/* --- message batches --- */

static struct message_batch *open_message_batch(struct partition_cursor *t)
{
    if (t->open == NULL) {
        t->open = t->message_batches->get(t->message_batches->context);
        t->open->partition = t->range->partition;
    }
    return t->open;
}

/* Only the last message needs a hash. */
static void update_mark(struct partition_cursor *t)
{
    if (t->open != NULL && t->open->messages.count > 0) {
        struct message last = messages_get(&t->open->messages, t->open->messages.count - 1);
        uint64_t next = t->at.next;
        t->at = position_after(&last);
        t->at.next = next;
    }
}

static void seal(struct partition_cursor *t, bool is_at_end)
{
    struct message_batch *p = open_message_batch(t);
    update_mark(t);
    p->after = t->at;
    p->is_at_end = is_at_end;
    t->open = NULL;
    t->message_batches->put(t->message_batches->context, p);
}

void partition_cursor_flush(struct partition_cursor *t)
{
    if (t->open != NULL && t->range->to == OFFSET_UNKNOWN) {
        seal(t, false);
    }
}

/* --- reading --- */

uint64_t partition_cursor_start(struct partition_cursor *t)
{
    update_mark(t);
    t->state = PARTITION_CURSOR_READING;
    t->seeks_mark = t->at.mark_end > 0 && !t->mark_is_gone;
    t->is_sure = t->is_suspect = t->mark_is_gone = false;
    return t->seeks_mark ? t->at.mark_end - 1 : t->at.next;
}

static void end_range(struct partition_cursor *t)
{
    t->at.next = t->range->to > t->at.next ? t->range->to : t->at.next;
    seal(t, true);
    if (t->range == t->last) {
        t->state = PARTITION_CURSOR_DONE;
    } else {
        t->range++;
    }
}

/* Notes that the cursor has all messages before `offset`. */
static inline void advance_to(struct partition_cursor *t, uint64_t offset)
{
    t->is_sure = true;
    t->may_skip = t->may_adopt = false;
    while (offset >= t->range->to && t->state == PARTITION_CURSOR_READING) {
        end_range(t);
    }
}

static bool listens(struct partition_cursor *t)
{
    if (t->is_suspect && t->state == PARTITION_CURSOR_READING) {
        t->state = PARTITION_CURSOR_STOPPED;
    }
    return t->state == PARTITION_CURSOR_READING;
}

/* If compaction has removed the marked message, nothing can be checked. */
static void check_mark(struct partition_cursor *t, const struct message *m)
{
    if (m->offset + 1 != t->at.mark_end) {
        return;
    }
    uint64_t hash = position_after(m).mark_hash;
    if (hash != t->at.mark_hash && t->may_adopt) {
        t->at.mark_hash = hash;
        t->has_adopted = true;
    }
    if (hash != t->at.mark_hash) {
        t->state = PARTITION_CURSOR_REPLACED;
    } else if (t->at.mark_end == t->at.next) {
        advance_to(t, t->at.next);
    }
}

void partition_cursor_message(struct partition_cursor *t, const struct message *m)
{
    if (!listens(t)) {
        return;
    }
    if (m->offset < t->at.next) {
        check_mark(t, m);
        return;
    }
    advance_to(t, m->offset);
    if (t->state == PARTITION_CURSOR_DONE) {
        return;
    }
    if (t->open != NULL && messages_are_full(&t->open->messages)) {
        seal(t, false);
    }
    messages_add(&open_message_batch(t)->messages, m);
    t->at.next = m->offset + 1;
    advance_to(t, t->at.next);
}

void partition_cursor_end(struct partition_cursor *t, uint64_t offset)
{
    if (!listens(t)) {
        return;
    }
    if (offset < t->at.next) {
        partition_cursor_out_of_range(t);
        return;
    }
    advance_to(t, offset);
    if (t->range->to == OFFSET_UNKNOWN) {
        t->at.next = offset;
        seal(t, true);
    }
}

void partition_cursor_suspect(struct partition_cursor *t)
{
    t->is_suspect = t->is_sure;
}

/* --- losses --- */

void partition_cursor_out_of_range(struct partition_cursor *t)
{
    if (t->state == PARTITION_CURSOR_READING) {
        t->state = PARTITION_CURSOR_LOST;
    }
}

/* If a partition begins before the mark and lacks the marked message, the partition ends before the
 * mark, so it was replaced. */
bool partition_cursor_drop_mark(struct partition_cursor *t, uint64_t first)
{
    t->mark_is_gone = t->state == PARTITION_CURSOR_LOST && t->seeks_mark && !t->is_sure &&
                      first >= t->at.mark_end && first <= t->at.next;
    t->state = t->mark_is_gone ? PARTITION_CURSOR_STOPPED : t->state;
    return t->mark_is_gone;
}

/* @owns the caller */
static char *describe_loss(const struct partition_cursor *t, uint64_t first)
{
    if (t->state == PARTITION_CURSOR_REPLACED) {
        return text_format(
            "offset %" PRIu64
            " has a different message from the one the job read there, so the topic "
            "was created again, or this is another cluster, or a broker has lost messages",
            t->at.mark_end - 1);
    }
    if (first > t->at.next) {
        return text_format("offsets %" PRIu64 " to %" PRIu64 " were deleted before the job read "
                           "them, usually by the topic's retention",
                           t->at.next, first - 1);
    }
    return text_format("it ends before offset %" PRIu64
                       ", where the job would continue; perhaps the topic was created again",
                       t->at.next);
}

int partition_cursor_skip(struct partition_cursor *t, uint64_t first, struct error *e)
{
    const struct kafka_range *r = t->range;
    OWNED char *loss = describe_loss(t, first);
    bool is_replaced = t->state == PARTITION_CURSOR_REPLACED;
    if (!t->may_skip) {
        return error_set(e, MILL_EREFUSED,
                         "%s-%d: %s. --accept-loss %s keeps the state and continues with the "
                         "oldest message; --fresh starts over%s",
                         r->topic, r->number, loss, r->topic,
                         is_replaced ? "; for a copy of the topic with the same offsets, --adopt "
                                       "kafka keeps the state and the position"
                                     : "");
    }
    error_set(e, MILL_EREFUSED, "%s-%d: %s; continuing from offset %" PRIu64, r->topic, r->number,
              loss, first);
    t->at = (struct kafka_position){.next = first};
    t->state = PARTITION_CURSOR_STOPPED;
    return 0;
}
