#include "operators/windows/session_parts.h"

#include "base/check.h"
#include "operators/windows/set_parts.h"
#include "operators/windows/window_part.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack_short.h"
#include "pipeline/stage/types/state_map.h"

#define VALUE_BYTES     (2 * KIB) /* a larger value becomes a part */
#define GROWTH          3         /* parts may grow by this multiple of the merged bytes... */
#define ADDED_BYTES_MIN (16 * KIB)
#define ADDED_BYTES_MAX (LIMIT_RECORD_BYTES_MAX / 2) /* ...but must fit in memory together */

void session_parts_add(struct session_parts *p, const struct session_parts *other)
{
    p->count += other->count;
    p->bytes += other->bytes;
    p->merged_bytes += other->merged_bytes;
}

bool session_parts_are_due(const struct stage_chunk *c, const struct session_parts *p)
{
    if (settings_flag(&c->stage->settings, "keeps_list")) {
        return p->bytes > LIMIT_RECORD_BYTES_MAX; /* merging finds that the list is too large */
    }
    uint64_t added = p->bytes - p->merged_bytes;
    return added > ADDED_BYTES_MAX || (added > ADDED_BYTES_MIN && added > GROWTH * p->merged_bytes);
}

/* @param names  gets the bytes of the range */
static struct state_range parts_within(struct slice key, const struct window_span *span,
                                       char names[2][sizeof(uint64_t)])
{
    bytes_put_u64(names[0], (uint64_t)span->first_ms);
    bytes_put_u64(names[1], (uint64_t)span->last_ms);
    struct slice first = {names[0], sizeof names[0]};
    return (struct state_range){key_item_named(key_item_at(AREA_GROWING, 0, key), first),
                                .last = {names[1], sizeof names[1]}};
}

static int recall_part(void *context, const struct key_item *item, struct error *e)
{
    struct stage_chunk *c = context;
    struct mill_cell cell;
    int rc = window_part_get(c, item->value, &cell, e);
    if (rc == 0) {
        stage_chunk_add_cell(c, &cell, true);
    }
    return rc;
}

int session_parts_recall(struct stage_chunk *c, struct slice key, const struct window_span *span,
                         struct error *e)
{
    char names[2][sizeof(uint64_t)];
    return state_each(STATE_OF(c->task), parts_within(key, span, names), recall_part, c, e);
}

int session_parts_remove(struct stage_chunk *c, struct slice key, const struct window_span *span,
                         struct error *e)
{
    char names[2][sizeof(uint64_t)];
    return state_remove_all(STATE_OF(c->task), parts_within(key, span, names), e);
}

/* The numbers of summarize{} stay in the session, so that they are added in the same order. */
static bool split_summary(const struct stage_chunk *c, struct mill_cell *value,
                          struct mill_cell *part)
{
    struct summary s = {0};
    bool is_read = summary_read(c->stage->summary, (struct slice){value->ptr, value->len}, &s);
    check(is_read);
    if (s.set.size <= VALUE_BYTES) {
        return false;
    }
    *part = set_parts_cell(c, &(struct summary){.set = s.set});
    s.set = (struct slice){0};
    *value = set_parts_cell(c, &s);
    return true;
}

static bool split(const struct stage_chunk *c, struct mill_cell *value, struct mill_cell *part)
{
    const struct settings *s = &c->stage->settings;
    if (value->kind != MILL_PACKED || value->len <= VALUE_BYTES) {
        return false;
    }
    if (c->stage->combine == COMBINE_SUMMARY) {
        return split_summary(c, value, part);
    }
    if (!settings_flag(s, "keeps_list") && !settings_flag(s, "keeps_set")) {
        return false;
    }
    *part = *value;
    *value = cell_bytes(MILL_PACKED, MSGPACK_EMPTY_TABLE);
    return true;
}

void session_parts_take(struct stage_chunk *c, struct slice key, const struct window_span *span,
                        struct mill_cell *value, struct session_parts *p)
{
    struct mill_cell part;
    if (!split(c, value, &part)) {
        return;
    }
    char name[sizeof(uint64_t) + sizeof(uint32_t)];
    OWNED_BUFFER bytes = {.max = SIZE_MAX / 2};
    bool is_put = window_part_put(c, &part, &bytes);
    check(is_put);
    bytes_put_u64(name, (uint64_t)span->first_ms);
    bytes_put_u32(name + sizeof(uint64_t), p->count++);
    state_put(STATE_OF(c->task),
              key_item_named(key_item_at(AREA_GROWING, 0, key), (struct slice){name, sizeof name}),
              buffer_slice(&bytes));
    p->bytes += part.len;
}
