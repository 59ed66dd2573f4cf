#include "operators/lookups/answer_cache.h"

#include <string.h>

#include "base/hash.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/msgpack_member.h"
#include "pipeline/stage/state_form.h"
#include "pipeline/stage/types/state_map.h"

#define HEADER_BYTES (2 * sizeof(uint64_t))
#define IS_FRESH     2 /* ends a walk over the entries */
#define IS_EXPIRED   3

struct answer_cache answer_cache_of(const struct graph_stage *stage, const struct stage_task *t)
{
    const char *meaning = settings_text(&stage->settings, "meaning");
    int64_t now_ms = t->clock_ms + t->clock_offset_ms;
    return (struct answer_cache){
        .task = t,
        .meaning = hash_bytes(meaning, strlen(meaning)),
        .now_ms = now_ms > 0 ? now_ms : 0,
        .ttl_ms = (int64_t)settings_count(&stage->settings, "ttl_ms"),
    };
}

bool answer_cache_is_fresh(const struct answer_cache *c, int64_t asked_ms)
{
    return asked_ms > c->now_ms - c->ttl_ms && asked_ms < c->now_ms + c->ttl_ms;
}

static bool is_fresh(const struct answer_cache *c, uint64_t meaning, int64_t asked_ms)
{
    return meaning == c->meaning && answer_cache_is_fresh(c, asked_ms);
}

static int damaged(struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "an answer of a lookup in the data directory is damaged");
}

int answer_cache_read(const struct answer_cache *c, struct slice stored, struct outcome *outcome,
                      int64_t *asked_ms, struct error *e)
{
    *asked_ms = CACHE_NO_TIME;
    if (stored.data == NULL) {
        return 0;
    }
    if (stored.size < HEADER_BYTES) {
        return damaged(e);
    }
    struct slice value = {stored.data + HEADER_BYTES, stored.size - HEADER_BYTES};
    size_t size = 0;
    if (value.size > 0 && (msgpack_scan(value.data, value.size, &size) != 0 || size < value.size)) {
        return damaged(e);
    }
    *asked_ms = (int64_t)bytes_get_u64(stored.data + sizeof(uint64_t));
    *outcome = (struct outcome){.kind = value.size > 0 ? OUTCOME_FOUND : OUTCOME_NOT_FOUND,
                                .is_stored = true,
                                .asked_ms = *asked_ms,
                                .bytes = value};
    return is_fresh(c, bytes_get_u64(stored.data), *asked_ms);
}

/* --- changes --- */

void answer_cache_put(const struct answer_cache *c, struct slice key, const struct outcome *outcome,
                      int64_t before_ms)
{
    if (c->ttl_ms == 0) {
        return;
    }
    struct key_item item = key_item_at(AREA_VALUE, 0, key);
    const struct state_place *at = STATE_IN(c->task, shard_of_group(item.group));
    OWNED_BUFFER state = {.max = SIZE_MAX};
    (void)!bytes_add_u64(&state, c->meaning);
    (void)!bytes_add_u64(&state, (uint64_t)c->now_ms);
    (void)!buffer_append(&state, outcome->bytes.data, outcome->bytes.size);
    state_put(at, item, buffer_slice(&state));
    if (before_ms != CACHE_NO_TIME) {
        state_remove(at, key_item_at(AREA_PANE, (uint64_t)before_ms, key));
    }
    state_put(at, key_item_at(AREA_PANE, (uint64_t)c->now_ms, key),
              (struct slice){state.data, sizeof c->meaning});
}

/* --- expiry --- */

struct sweep {
    const struct answer_cache *cache;
    struct state_place at;
};

static int judge_entry(void *context, const struct key_item *item, struct error *e)
{
    const struct sweep *s = context;
    if (item->value.size != sizeof(uint64_t)) {
        return damaged(e);
    }
    return is_fresh(s->cache, bytes_get_u64(item->value.data), (int64_t)item->time_ms) ? IS_FRESH
                                                                                       : IS_EXPIRED;
}

static int remove_entry(void *context, const struct key_item *item, struct error *e)
{
    struct sweep *s = context;
    int rc = judge_entry(s, item, e);
    if (rc != IS_EXPIRED) {
        return rc;
    }
    state_remove(&s->at, key_item_at(AREA_VALUE, 0, item->key));
    state_remove(&s->at, *item);
    return 0;
}

/* @return 0, or the first result of `fn` other than IS_FRESH */
static int walk(const struct answer_cache *c, state_item_fn fn, struct error *e)
{
    FOR_EACH_SHARD (shard, SHARDS_ALL & ~c->task->ignored_shards) {
        struct sweep s = {c, *STATE_IN(c->task, shard)};
        int rc = state_each(&s.at, state_area(AREA_PANE), fn, &s, e);
        if (rc != 0 && rc != IS_FRESH) {
            return rc;
        }
    }
    return 0;
}

bool answer_cache_has_expired(const struct answer_cache *c)
{
    return walk(c, judge_entry, NULL) != 0; /* the stage's run hits the same error and reports it */
}

int answer_cache_remove_expired(const struct answer_cache *c, struct error *e)
{
    return walk(c, remove_entry, e);
}

/* --- the form --- */

static int show(const struct state_subject *s, const struct key_state *k, struct state_shown *shown,
                struct error *e)
{
    struct slice stored = k->items[0].value;
    struct buffer *into = &shown->value;
    (void)s;
    (void)e;
    if (stored.size < HEADER_BYTES) {
        mill_pack_nil(into);
        return 0;
    }
    bool is_found = stored.size > HEADER_BYTES;
    mill_pack_map(into, 2u + is_found);
    if (is_found) {
        msgpack_add_name(into, "answer");
        (void)!buffer_append(into, stored.data + HEADER_BYTES, stored.size - HEADER_BYTES);
    }
    msgpack_add_number(into, "asked_at", (double)bytes_get_u64(stored.data + sizeof(uint64_t)));
    msgpack_add_name(into, "found");
    mill_pack_boolean(into, is_found);
    return 0;
}

const struct state_form *answer_cache_form_of(const char *kind)
{
    static const struct state_form form = {
        .areas = AREA_BIT(AREA_VALUE), .has_values = true, .is_cache = true, .show = show};
    return strcmp(kind, "lookup") == 0 ? &form : NULL;
}
