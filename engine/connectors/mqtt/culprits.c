#include "connectors/mqtt/culprits.h"

#define BARRED_FAULTS 8
#define BARRED_US     1000000
#define GUESSES_MAX   8
#define SMALL_BYTES   256 /* no broker refuses such a payload for its size */

static const struct mqtt_topic *find_topic(const struct mqtt_culprits *c,
                                           struct mqtt_row_traits row)
{
    const struct mqtt_topic *t = &c->topics[row.topic % MQTT_KNOWN_TOPICS];
    return t->hash == row.topic ? t : NULL;
}

static bool is_like_taken(const struct mqtt_culprits *c, struct mqtt_row_traits row)
{
    const struct mqtt_topic *t = find_topic(c, row);
    return t != NULL && t->faults == 0 && (row.size <= SMALL_BYTES || row.size / 2 < c->size_max);
}

bool mqtt_culprits_trusts(const struct mqtt_culprits *c, struct mqtt_row_traits row)
{
    return !c->is_strict || is_like_taken(c, row);
}

/* The size may be what the broker refuses, so a smaller row is always sent. */
bool mqtt_culprits_is_barred(const struct mqtt_culprits *c, struct mqtt_row_traits row,
                             int64_t now_us)
{
    const struct mqtt_topic *t = find_topic(c, row);
    return t != NULL && t->faults >= BARRED_FAULTS && row.size >= t->size_min &&
           now_us - t->tried_us < BARRED_US;
}

void mqtt_culprits_forget(struct mqtt_culprits *c)
{
    c->hang_ups = 0;
    c->has_witness = false;
}

void mqtt_culprits_taken(struct mqtt_culprits *c, struct mqtt_row_traits row, bool is_witness)
{
    c->topics[row.topic % MQTT_KNOWN_TOPICS] = (struct mqtt_topic){.hash = row.topic};
    c->size_max = row.size < c->size_max ? c->size_max : row.size + 1;
    c->guesses = 0;
    c->has_witness = is_witness;
    c->hang_ups = is_witness ? c->hang_ups : 0;
}

bool mqtt_culprits_hung_up(struct mqtt_culprits *c, struct mqtt_row_traits row, bool is_denied,
                           int64_t now_us)
{
    const struct mqtt_topic *t = find_topic(c, row);
    struct mqtt_topic known = t != NULL ? *t : (struct mqtt_topic){0};
    bool is_proven = c->has_witness || is_denied || !mqtt_culprits_trusts(c, row);
    c->since_us = c->hang_ups++ == 0 ? now_us : c->since_us;
    if (known.faults == 0 && !(c->hang_ups > 1 && is_proven)) {
        return false;
    }
    c->topics[row.topic % MQTT_KNOWN_TOPICS] = (struct mqtt_topic){
        .hash = row.topic,
        .faults = known.faults + (known.faults < BARRED_FAULTS),
        .size_min = known.faults > 0 && known.size_min < row.size ? known.size_min : row.size,
        .tried_us = now_us,
    };
    c->is_strict = true;
    return true;
}

bool mqtt_culprits_guess(struct mqtt_culprits *c, struct mqtt_row_traits row)
{
    bool may_guess = c->size_max > 0 && !is_like_taken(c, row) && c->guesses < GUESSES_MAX;
    c->guesses += may_guess;
    return may_guess;
}
