#include "pipeline/script/giving.h"

#include <math.h>

#include "base/check.h"
#include "base/min_max.h"
#include "pipeline/flow/change.h"
#include "pipeline/script/record_location.h"

#define NEVER_MS       0x1p53
#define ID_EXTRA_BYTES 64 /* of an id, beside the key and what its producer adds */

static void add_row(struct host *h, const struct graph_segment *s, uint32_t origin,
                    struct slice row)
{
    given_rows_add(&h->given, (struct given_row){s->ledger, s->branch, origin, 0, row});
}

void giving_fail(struct host *h, uint32_t segment, uint32_t origin)
{
    const struct graph *g = h->graph;
    const struct graph_segment *s = &g->segments[segment];
    if (!h->given.is_open) {
        return;
    }
    if (s->ledger != GRAPH_NO_LEDGER) {
        add_row(h, s, origin, (struct slice){"", 0});
    }
    for (uint32_t i = 0; i < g->segment_count && s->terminal == TERMINAL_TEE; i++) {
        if (g->segments[i].input == INPUT_TEE && g->segments[i].from == s->to) {
            giving_fail(h, i, origin);
        }
    }
}

/* An event's id is its place in the running block or shard, which is unique, and sorts events in
 * the order in which they came. Its first byte is above those of the ids that ledgers make. */
static void give_event(struct host *h, const struct graph_segment *s, uint32_t origin,
                       struct slice row)
{
    struct given_rows *g = &h->given;
    struct mill_shuffle *to = &h->stages[s->to].shuffle;
    struct shuffle_entry found = {0};
    shuffle_locate(to, origin, &found);
    const uint64_t at[3] = {to->order, found.origin, h->position.segment};
    g->event_number = memcmp(at, g->last_event, sizeof at) == 0 ? g->event_number + 1 : 0;
    memcpy(g->last_event, at, sizeof at);
    char id[31] = {(char)UINT8_MAX};
    bytes_put_u64(id + 1, to->epoch);
    bytes_put_u64(id + 9, at[0]);
    bytes_put_u64(id + 17, at[1]);
    bytes_put_u16(id + 25, (uint16_t)at[2]);
    bytes_put_u32(id + 27, g->event_number);
    struct change change = {CHANGE_EVENT, {id, sizeof id}, at[1], {found.order, found.position}};
    struct error e = {0};
    g->scratch.max = SIZE_MAX / 2;
    int rc = change_send(to, row, &change, &g->scratch, &e); /* the shuffle keeps its error */
    check(rc != MILL_ECORRUPT);
}

static bool has_short_id(const struct mill_group *group)
{
    size_t own = (group->row & MILL_ROW_HAS_ID) != 0 ? group->after.len : 0;
    return 2 * (size_t)group->key_len + own + ID_EXTRA_BYTES <= CHANGE_NAME_BYTES_MAX;
}

bool mill_change_give(const struct mill_control *c, uint32_t origin, const struct buffer *row)
{
    struct host *h = c->host;
    const struct graph_segment *s = &h->graph->segments[h->position.segment];
    check(s->terminal == TERMINAL_STAGE);
    if (row->failed) {
        return false;
    }
    if (s->ledger == GRAPH_NO_LEDGER) {
        give_event(h, s, origin, buffer_slice(row));
    } else if (h->given.is_open) {
        if (!has_short_id(&h->chunk.groups[origin])) {
            return false;
        }
        add_row(h, s, origin, buffer_slice(row));
    }
    return true;
}

void mill_change_await(const struct mill_control *c, double time_ms)
{
    struct host *h = c->host;
    if (h->given.due_ms == NULL || !(time_ms > 0 && time_ms < NEVER_MS)) {
        return;
    }
    uint64_t at_ms = (uint64_t)ceil(time_ms);
    if (time_ms <= c->time_ms - c->lead_ms) {
        h->given.passed_ms = max_u64(h->given.passed_ms, at_ms);
        return;
    }
    uint32_t group = record_location_root(h, h->position.segment);
    uint64_t *due_ms = &h->given.due_ms[group];
    *due_ms = *due_ms == 0 ? at_ms : min_u64(*due_ms, at_ms);
}
