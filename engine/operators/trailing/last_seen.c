#include "operators/trailing/last_seen.h"

#define VALUES_MAX  (STATE_LIST_BYTES_MAX / 64) /* each takes about so many bytes in tables */
#define VALUES_KEPT 1024 /* clearing a larger table would slow down other keys */

#define MEMBER_LETTER 'm'

struct sighting {
    uint64_t time_ms; /* NEVER_SEEN: the value has left */
    bool is_member;   /* in the store */
};

int trail_damaged(struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "a trailing window in the data directory is damaged");
}

static struct key_item member_of(struct state_tag *s, struct slice value)
{
    return state_tag_item(s, MEMBER_LETTER, value);
}

void last_seen_deinit(struct last_seen *l)
{
    keyset_deinit(&l->values);
    memory_free(l->sightings);
    buffer_deinit(&l->found);
}

void last_seen_clear(struct last_seen *l)
{
    l->has_members = false;
    l->found.max = KIB;
    if (l->values.buckets == NULL || l->values.count > VALUES_KEPT) {
        keyset_deinit(&l->values);
        keyset_init(&l->values, VALUES_MAX, STATE_LIST_BYTES_MAX);
    } else if (l->values.count > 0) {
        keyset_clear(&l->values);
    }
}

/* Read when a value came last before this epoch, if it is a member. */
static int read_member(struct last_seen *l, struct state_tag *s, struct slice value,
                       uint64_t *time_ms, struct error *e)
{
    *time_ms = NEVER_SEEN;
    int rc = l->has_members ? state_get(&s->at, member_of(s, value), &l->found, e) : 0;
    if (rc != 1) {
        return rc;
    }
    if (l->found.size != sizeof *time_ms) {
        return trail_damaged(e);
    }
    *time_ms = bytes_get_u64(l->found.data);
    return 0;
}

int last_seen_add(struct last_seen *l, struct state_tag *s, struct timed_value v, uint64_t start_ms,
                  uint64_t *before_ms, struct error *e)
{
    if (v.value.size == 0) {
        return trail_damaged(e);
    }
    uint32_t count = l->values.count;
    uint32_t number = keyset_add_key(&l->values, v.value);
    int rc = 0;
    if (number == 0) {
        return MILL_ELIMIT;
    }
    if (number > count) {
        uint64_t time_ms = 0;
        rc = read_member(l, s, v.value, &time_ms, e);
        time_ms = time_ms < start_ms ? NEVER_SEEN : time_ms; /* it has left in this epoch */
        l->sightings = memory_room(l->sightings, count, &l->capacity, sizeof *l->sightings);
        l->sightings[count] = (struct sighting){time_ms, time_ms != NEVER_SEEN};
    }
    *before_ms = l->sightings[number - 1].time_ms;
    l->sightings[number - 1].time_ms = v.time_ms;
    return rc;
}

int last_seen_leave(struct last_seen *l, struct state_tag *s, struct timed_value v, struct error *e)
{
    if (v.value.size == 0) {
        return trail_damaged(e);
    }
    uint32_t number = keyset_find_key(&l->values, v.value);
    if (number > 0) {
        struct sighting *last = &l->sightings[number - 1];
        bool is_last = last->time_ms == v.time_ms;
        last->time_ms = is_last ? NEVER_SEEN : last->time_ms;
        return is_last;
    }
    uint64_t time_ms = 0;
    int rc = read_member(l, s, v.value, &time_ms, e);
    if (rc != 0 || time_ms != v.time_ms) {
        return rc == 0 && time_ms == NEVER_SEEN ? trail_damaged(e) : rc;
    }
    state_remove(&s->at, member_of(s, v.value));
    return 1;
}

void last_seen_store(struct last_seen *l, struct state_tag *s)
{
    l->has_members = true;
    for (uint32_t i = 0; i < l->values.count; i++) {
        struct slice value = {l->values.keys[i + 1].bytes, l->values.keys[i + 1].size};
        char time[sizeof(uint64_t)];
        bytes_put_u64(time, l->sightings[i].time_ms);
        if (l->sightings[i].time_ms != NEVER_SEEN) {
            state_put(&s->at, member_of(s, value), (struct slice){time, sizeof time});
        } else if (l->sightings[i].is_member) {
            state_remove(&s->at, member_of(s, value));
        }
    }
}
