#include "connectors/kafka/source/message_batch.h"

#include "base/memory.h"
#include "base/min_max.h"

struct message_batch *message_batch_create(struct message_batch **spares)
{
    struct message_batch *p = *spares;
    if (p == NULL) {
        p = memory_zero(1, sizeof *p);
        messages_init(&p->messages);
    }
    *spares = p->next;
    *p = (struct message_batch){.messages = p->messages};
    messages_clear(&p->messages);
    return p;
}

void message_batches_destroy(struct message_batch *p)
{
    while (p != NULL) {
        struct message_batch *next = p->next;
        messages_deinit(&p->messages);
        memory_free(p);
        p = next;
    }
}

uint64_t message_batch_bytes(const struct message_batch *p)
{
    return p->messages.text.size + p->messages.extras.size;
}

static void subtract(const struct message_batch *p, struct message_batch_budget *budget)
{
    budget->bytes -= min_u64(budget->bytes, message_batch_bytes(p));
    budget->records -= p->messages.count;
}

bool message_batch_charge(const struct message_batch *p, struct message_batch_budget *budget)
{
    if (p->taken > 0 || message_batch_bytes(p) > budget->bytes ||
        p->messages.count > budget->records) {
        return false;
    }
    subtract(p, budget);
    return true;
}

bool message_batch_split(struct message_batch *p, struct message_batch_budget *budget,
                         struct message_batch *head)
{
    struct message last;
    bool has_more = false;
    do {
        last = messages_get(&p->messages, p->taken++);
        messages_add(&head->messages, &last);
        has_more = p->taken < p->messages.count;
    } while (has_more && message_batch_bytes(head) < budget->bytes &&
             head->messages.count < budget->records);
    head->partition = p->partition;
    head->after = has_more ? position_after(&last) : p->after;
    head->is_at_end = !has_more && p->is_at_end;
    subtract(head, budget);
    return has_more;
}

/* --- the workers' half --- */

struct message_batch_reader {
    struct source_reader base;
    const struct message_batch *message_batch;
    bool is_through;
};

static void begin(struct source_reader *base, const struct source_block *block)
{
    struct message_batch_reader *r = (struct message_batch_reader *)base;
    r->message_batch = block->input;
    r->is_through = false;
}

/* The bytes of these messages are what the source's format decodes. */
static int next(struct source_reader *base, struct source_piece *piece, struct error *e)
{
    (void)e;
    struct message_batch_reader *r = (struct message_batch_reader *)base;
    if (r->is_through) {
        return 0;
    }
    r->is_through = true;
    *piece = (struct source_piece){.messages = &r->message_batch->messages};
    return 1;
}

static struct source_done done(struct source_reader *base)
{
    const struct message_batch *p = ((const struct message_batch_reader *)base)->message_batch;
    return (struct source_done){.next = p->after.next, .bytes = message_batch_bytes(p)};
}

const struct source_reader_ops message_batch_reader = {
    .size = sizeof(struct message_batch_reader),
    .begin = begin,
    .next = next,
    .done = done,
};
