#include "transactions.h"

#define TIMEOUT_US_MAX (900000 * MS) /* transaction.max.timeout.ms */
#define CLEANUP_US     (1000 * MS)   /* between two searches for transactions that timed out */

static void plan_markers(struct transaction *t)
{
    int64_t us = fake_happens(fake.network.late_requests) ? fake_random(fake.network.late_us) : 0;
    fake_timer_set(&t->timer, us + fake_latency_us());
}

static void decide(struct transaction *t, bool is_aborted, const char *how)
{
    TRACE("transaction of %s, epoch %d: %s", t->id, t->epoch, how);
    t->phase = TRANSACTION_ENDING;
    t->is_aborted = is_aborted;
    plan_markers(t);
}

static void write_markers(struct transaction *t)
{
    double share = fake_happens(0.7) ? 1 : 0.5;
    uint32_t kept = 0;
    EACH (struct span, s, t->spans) {
        if (fake_happens(share)) {
            fake_log_write_marker(s, t->is_aborted);
        } else {
            t->spans.items[kept++] = s;
        }
    }
    t->spans.count = kept;
    while (t->groups.count > 0 && fake_happens(share)) {
        fake_offsets_end(t->groups.items[--t->groups.count], t, t->is_aborted);
    }
    if (t->spans.count + t->groups.count > 0) {
        plan_markers(t);
    } else {
        TRACE("transaction of %s has all its markers", t->id);
        t->phase = TRANSACTION_ENDED;
    }
}

static void tend(void *transaction)
{
    struct transaction *t = transaction;
    if (fake.is_down) {
        fake_timer_set(&t->timer, CLEANUP_US);
    } else if (t->phase == TRANSACTION_OPEN) {
        decide(t, true, "timed out");
        t->epoch++;
    } else {
        write_markers(t);
    }
}

struct transaction *fake_transaction(const char *id)
{
    EACH (struct transaction, t, fake.transactions) {
        if (strcmp(t->id, id) == 0) {
            return t;
        }
    }
    struct transaction *t = NEW(struct transaction, .id = fake_text(id));
    t->timer = (struct timer){tend, .context = t};
    fake_push(&fake.transactions, t);
    return t;
}

code_t fake_transaction_init(struct transaction *t, int64_t timeout_us)
{
    if (timeout_us > TIMEOUT_US_MAX) {
        return ERR(INVALID_TRANSACTION_TIMEOUT);
    }
    if (t->phase == TRANSACTION_OPEN) {
        decide(t, true, "fenced");
        t->epoch++;
    }
    if (t->phase == TRANSACTION_ENDING) {
        return ERR(CONCURRENT_TRANSACTIONS);
    }
    t->epoch++;
    t->timeout_us = timeout_us;
    t->phase = TRANSACTION_NONE;
    TRACE("producer %s has epoch %d", t->id, t->epoch);
    return 0;
}

static code_t keep_open(struct transaction *t, int32_t epoch)
{
    if (epoch != t->epoch) {
        return ERR(INVALID_PRODUCER_EPOCH);
    }
    if (t->phase == TRANSACTION_ENDING) {
        return ERR(CONCURRENT_TRANSACTIONS);
    }
    if (t->phase != TRANSACTION_OPEN) {
        t->phase = TRANSACTION_OPEN;
        fake_timer_set(&t->timer, t->timeout_us + fake_random(CLEANUP_US));
    }
    return 0;
}

code_t fake_transaction_find_span(const struct transaction *t, int32_t epoch,
                                  const struct partition *p, struct span **span)
{
    if (epoch != t->epoch) {
        return ERR(INVALID_PRODUCER_EPOCH);
    }
    EACH (struct span, s, t->spans) {
        if (s->partition == p && t->phase == TRANSACTION_OPEN) {
            *span = s;
            return 0;
        }
    }
    return ERR(INVALID_TXN_STATE);
}

code_t fake_transaction_add_partition(struct transaction *t, int32_t epoch, struct partition *p)
{
    struct span *known = NULL;
    code_t code = p == NULL ? ERR(UNKNOWN_TOPIC_OR_PART) : keep_open(t, epoch);
    if (code == 0 && fake_transaction_find_span(t, epoch, p, &known) != 0) {
        fake_push(&t->spans, NEW(struct span, p, .first = -1));
    }
    return code;
}

code_t fake_transaction_add_group(struct transaction *t, int32_t epoch, struct group *g)
{
    code_t code = keep_open(t, epoch);
    if (code == 0) {
        fake_remove(&t->groups, g);
        fake_push(&t->groups, g);
    }
    return code;
}

code_t fake_transaction_add_offsets(struct transaction *t, int32_t epoch,
                                    const struct offset_commit *c)
{
    if (epoch != t->epoch) {
        return ERR(INVALID_PRODUCER_EPOCH);
    }
    EACH (struct group, g, t->groups) {
        if (g == c->identity.group && t->phase == TRANSACTION_OPEN) {
            return fake_offsets_commit(c, t);
        }
    }
    return ERR(INVALID_TXN_STATE);
}

code_t fake_transaction_end(struct transaction *t, int32_t epoch, bool is_aborted)
{
    if (epoch != t->epoch) {
        return ERR(INVALID_PRODUCER_EPOCH);
    }
    if (t->phase == TRANSACTION_OPEN) {
        decide(t, is_aborted, is_aborted ? "aborted" : "committed");
        return 0;
    }
    if (t->phase == TRANSACTION_NONE || t->is_aborted != is_aborted) {
        return ERR(INVALID_TXN_STATE);
    }
    return t->phase == TRANSACTION_ENDING ? ERR(CONCURRENT_TRANSACTIONS) : 0;
}
