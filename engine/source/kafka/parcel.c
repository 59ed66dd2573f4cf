#include "source/kafka/parcel.h"

#include "base/memory.h"

struct parcel *parcel_create(struct parcel **spares)
{
    struct parcel *p = *spares;
    if (p == NULL) {
        p = memory_zero(1, sizeof *p);
        messages_init(&p->messages);
    }
    *spares = p->next;
    *p = (struct parcel){.messages = p->messages};
    messages_clear(&p->messages);
    return p;
}

void parcels_destroy(struct parcel *p)
{
    while (p != NULL) {
        struct parcel *next = p->next;
        messages_deinit(&p->messages);
        memory_free(p);
        p = next;
    }
}

uint64_t parcel_bytes(const struct parcel *p)
{
    return p->messages.text.size + p->messages.extras.size;
}

static void subtract(const struct parcel *p, struct parcel_budget *budget)
{
    budget->bytes -= least_offset(budget->bytes, parcel_bytes(p));
    budget->records -= p->messages.count;
}

bool parcel_charge(const struct parcel *p, struct parcel_budget *budget)
{
    if (p->taken > 0 || parcel_bytes(p) > budget->bytes || p->messages.count > budget->records) {
        return false;
    }
    subtract(p, budget);
    return true;
}

bool parcel_split(struct parcel *p, struct parcel_budget *budget, struct parcel *head)
{
    struct message last;
    bool has_more = false;
    do {
        last = messages_get(&p->messages, p->taken++);
        messages_add(&head->messages, &last);
        has_more = p->taken < p->messages.count;
    } while (has_more && parcel_bytes(head) < budget->bytes &&
             head->messages.count < budget->records);
    head->partition = p->partition;
    head->after = has_more ? position_after(&last) : p->after;
    head->is_at_end = !has_more && p->is_at_end;
    subtract(head, budget);
    return has_more;
}

/* --- the workers' half --- */

struct parcel_reader {
    struct source_reader base;
    const struct parcel *parcel;
    bool is_through;
};

static void begin(struct source_reader *base, const struct source_block *block)
{
    struct parcel_reader *r = (struct parcel_reader *)base;
    r->parcel = block->input;
    r->is_through = false;
}

/* The bytes of these messages are what the source's format decodes. */
static int next(struct source_reader *base, struct source_piece *piece, struct error *e)
{
    (void)e;
    struct parcel_reader *r = (struct parcel_reader *)base;
    if (r->is_through) {
        return 0;
    }
    r->is_through = true;
    *piece = (struct source_piece){.messages = &r->parcel->messages};
    return 1;
}

static struct source_done done(struct source_reader *base)
{
    const struct parcel *p = ((const struct parcel_reader *)base)->parcel;
    return (struct source_done){.next = p->after.next, .bytes = parcel_bytes(p)};
}

const struct source_reader_ops parcel_reader = {
    .size = sizeof(struct parcel_reader),
    .begin = begin,
    .next = next,
    .done = done,
};
