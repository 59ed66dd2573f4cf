/*
 * Functions that generated loops call for state, random numbers, hashes and printing. Their
 * contracts are in base/tidemill_ffi.h.
 */
#include "base/buffer.h"
#include "base/error.h"
#include "base/ffi.h"
#include "base/hash.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/memory.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/doubts.h"
#include "pipeline/data/time/time_zone.h"
#include "pipeline/source/files/text_stream.h"

#define UNREAD_SHOWN_BYTES 60

bool mill_print(const char *text)
{
    return log_print(text);
}

void mill_null_dropped(const char *name, size_t size)
{
    doubts_note("nulls",
                "the field \"%.*s\" is null, and copies of records and the sides of a join leave "
                "such fields out; nulls = \"keep\" in mill.job keeps them, nulls = \"drop\" ends "
                "this warning",
                (int)(size < LIMIT_COLUMN_NAME_BYTES ? size : LIMIT_COLUMN_NAME_BYTES), name);
}

void mill_integer_rounded(const char *text, double number)
{
    doubts_note("tonumber",
                "tonumber rounds \"%s\" to %.0f; mill.number(text) keeps all digits, and "
                "tonumber(mill.number(text)) rounds without this warning",
                text, number);
}

void mill_long_encoded(const char *text)
{
    doubts_note("msgpack",
                "mill.msgpack.encode rounds %s, because msgpack has no integers beyond 64 bits; "
                "convert it with tostring, or require \"tidemill.v2\", where it becomes a string",
                text);
}

void mill_fraction_dropped(const char *place, const char *division)
{
    OWNED char *topic = text_format("division %s", place);
    doubts_note(topic,
                "%s: %s, since a division of 64-bit integers drops the fraction; "
                "tonumber(a) / b keeps it, and (a - a %% b) / b drops it without this warning",
                place, division);
}

void mill_number_unread(const char *label, const char *aggregate, const char *text, size_t size)
{
    OWNED char *topic = text_format("unread %s %s", label, aggregate);
    OWNED_BUFFER shown = {.max = KIB};
    mill_json_string(&shown, text, size < UNREAD_SHOWN_BYTES ? size : UNREAD_SHOWN_BYTES);
    mill_json_end(&shown);
    doubts_note(topic,
                "%s: %s leaves out a record, because %.*s is not a number that can be read; "
                "`tidemill stats` counts such records. Correct the text in the function, or "
                "write assert(...) around the number to make them dead letters",
                label, aggregate, (int)shown.size, shown.data);
}

static void set_state(struct mill_group *g, const struct mill_cell *cell)
{
    g->after = *cell;
    g->changed = (g->changed & ~GROUP_CHANGED) | (cell_equals(&g->state, cell) ? 0 : GROUP_CHANGED);
}

void mill_state_remove(struct mill_group *g)
{
    struct mill_cell none = {.kind = MILL_EMPTY};
    set_state(g, &none);
}

void mill_state_number(struct mill_group *g, double v)
{
    struct mill_cell cell = cell_number(v);
    set_state(g, &cell);
}

int mill_state_packed(struct mill_group *g, struct arena *arena, const struct buffer *value)
{
    if (value->failed || value->size > LIMIT_STATE_VALUE_BYTES_MAX) {
        return MILL_ELIMIT;
    }
    struct mill_cell cell = cell_of_msgpack(buffer_slice(value));
    if (!cell_equals(&g->state, &cell)) {
        cell = cell_of_msgpack(arena_slice(arena, buffer_slice(value)));
    }
    set_state(g, &cell);
    return 0;
}

void mill_state_lose(struct mill_group *g)
{
    g->after = (struct mill_cell){.kind = MILL_BAD, .ptr = ""};
    g->changed |= GROUP_CHANGED;
}

void mill_state_follow(struct mill_group *groups, uint32_t i)
{
    uint32_t at = i - 1;
    uint32_t has_state = GROUP_CHANGED | GROUP_INITIAL | GROUP_FOLLOWS;
    while (at > groups[i].head && (groups[at].changed & has_state) == 0) {
        at--; /* this group's state stayed in the Lua heap, or it failed before it had a state */
    }
    const struct mill_group *before = &groups[at];
    bool is_changed = (before->changed & GROUP_CHANGED) != 0;
    groups[i].state = is_changed ? before->after : before->state;
    groups[i].changed |= GROUP_FOLLOWS | (is_changed ? 0 : before->changed & GROUP_OLD);
}

void mill_state_renew(struct mill_group *g)
{
    g->state = (g->changed & GROUP_CHANGED) != 0 ? g->after : g->state;
    g->changed = (g->changed & ~(GROUP_CHANGED | GROUP_OLD)) | GROUP_INITIAL;
}

double mill_hash(const char *text, size_t size)
{
    return (double)(hash_bytes(text, size) >> 11);
}

bool mill_encoding_exists(const char *name)
{
    return text_encoding_exists(name);
}

bool mill_zone_exists(const char *name)
{
    struct time_zone zone;
    return time_zone_load(name, &zone);
}

const char *mill_zone_blame_folder(const char *name)
{
    return time_zone_blame_folder(name);
}

/* splitmix64 */
double mill_random(struct mill_control *c)
{
    uint64_t z = (c->random[1] += 0x9e3779b97f4a7c15u);
    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9u;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebu;
    return (double)((z ^ (z >> 31)) >> 11) * 0x1p-53;
}
