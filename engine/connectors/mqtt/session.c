#include "connectors/mqtt/session.h"

#include "base/hash.h"
#include "base/memory.h"
#include "connectors/mqtt/filters.h"

#define FORMAT 'Q'
#define WORDS  (MQTT_IDS / 64)

struct mqtt_session *mqtt_session_create(struct slice bookmark)
{
    struct mqtt_session *s = memory_zero(1, sizeof *s);
    struct reader in;
    buffer_init(&s->filters, MQTT_FILTERS_BYTES_MAX);
    reader_init(&in, bookmark.size == 0 ? "" : bookmark.data, bookmark.size);
    bool is_ours = reader_u8(&in) == FORMAT;
    s->client = reader_u64(&in);
    s->confirmed_qos = reader_u8(&in);
    struct slice filters = reader_string(&in);
    while (!in.failed && reader_left(&in) > 0) {
        uint16_t index = reader_u16(&in);
        s->held[index % WORDS] = reader_u64(&in);
    }
    if (!is_ours || in.failed || buffer_append(&s->filters, filters.data, filters.size) != 0) {
        mqtt_session_reset(s, 0);
    }
    return s;
}

void mqtt_session_destroy(struct mqtt_session *s)
{
    if (s != NULL) {
        buffer_deinit(&s->filters);
    }
    memory_free(s);
}

void mqtt_session_encode(const struct mqtt_session *s, struct buffer *bookmark)
{
    buffer_clear(bookmark);
    (void)!bytes_add_u8(bookmark, FORMAT);
    (void)!bytes_add_u64(bookmark, s->client);
    (void)!bytes_add_u8(bookmark, s->confirmed_qos);
    (void)!bytes_add_string(bookmark, s->filters.data, s->filters.size);
    for (unsigned i = 0; i < WORDS; i++) {
        if (s->held[i] != 0) {
            (void)!bytes_add_u16(bookmark, (uint16_t)i);
            (void)!bytes_add_u64(bookmark, s->held[i]);
        }
    }
}

void mqtt_session_reset(struct mqtt_session *s, uint64_t client)
{
    s->client = client;
    s->confirmed_qos = MQTT_UNCONFIRMED;
    buffer_clear(&s->filters);
    memset(s->held, 0, sizeof s->held);
}

/* --- packet ids --- */

static uint64_t bit_of(uint16_t id)
{
    return (uint64_t)1 << id % 64;
}

/* By the standard, a held id proves a repeat. But a broker that comes back with an older copy of
 * the session gives held ids to new messages, and repeats old messages without the flag. When in
 * doubt, a message counts as new: a duplicate is better than a loss. */
static bool is_repeat(const struct mqtt_session *s, const struct mqtt_packet *p, uint32_t hash)
{
    if ((s->held[p->id / 64] & bit_of(p->id)) == 0) {
        return false;
    }
    if (s->hashes[p->id] == 0) {
        return p->is_duplicate;
    }
    return s->hashes[p->id] == hash && (p->is_duplicate || !s->is_past_repeats);
}

bool mqtt_session_take(struct mqtt_session *s, const struct mqtt_packet *p)
{
    uint64_t seed = hash_bytes_seeded(p->topic.data, p->topic.size, 0);
    size_t size = p->is_cut ? 0 : p->payload.size; /* the cut moves if the properties change */
    uint32_t hash = (uint32_t)hash_bytes_seeded(p->payload.data, size, seed) | 1;
    if (is_repeat(s, p, hash)) {
        return false;
    }
    s->held[p->id / 64] |= bit_of(p->id);
    s->hashes[p->id] = hash;
    s->is_past_repeats = true;
    return true;
}

void mqtt_session_release(struct mqtt_session *s, uint16_t id)
{
    s->held[id / 64] &= ~bit_of(id);
}

/* --- subscriptions --- */

/* A shared subscription brings no retained messages, and mosquitto 2.0.11 drops it at each
 * login. */
static bool is_shared(struct slice filter)
{
    size_t size = strlen("$share/");
    return filter.size > size && memcmp(filter.data, "$share/", size) == 0;
}

void mqtt_session_plan(struct mqtt_session *s, struct slice wanted, bool skips_known,
                       struct buffer *added, struct buffer *removed)
{
    struct slice filter;
    buffer_clear(added);
    buffer_clear(removed);
    for (struct slice rest = buffer_slice(&s->filters); mqtt_next_filter(&rest, &filter);) {
        if (!mqtt_filters_have(wanted, filter)) {
            mqtt_filters_add(removed, filter);
        }
    }
    while (mqtt_next_filter(&wanted, &filter)) {
        bool is_known = mqtt_filters_have(buffer_slice(&s->filters), filter);
        if (!is_known) {
            mqtt_filters_add(&s->filters, filter);
        }
        if (!is_known || !skips_known || is_shared(filter)) {
            mqtt_filters_add(added, filter);
        }
    }
    s->confirmed_qos = MQTT_UNCONFIRMED;
}

void mqtt_session_confirm(struct mqtt_session *s, struct slice wanted, uint8_t qos)
{
    buffer_clear(&s->filters);
    (void)!buffer_append(&s->filters, wanted.data, wanted.size);
    s->confirmed_qos = qos;
}
