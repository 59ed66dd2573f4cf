#include "pipeline/script/plan_read.h"

#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "pipeline/flow/reject_outputs.h"
#include "pipeline/format/side_shape.h"
#include "pipeline/script/values.h"

#define SETTINGS_MAX 128 /* of one source, output or stage */

/* The Lua half made the plan, so a field of the wrong type is a bug. */

static double get_number(lua_State *L, const char *field)
{
    lua_getfield(L, -1, field);
    check(lua_type(L, -1) == LUA_TNUMBER);
    double v = lua_tonumber(L, -1);
    lua_pop(L, 1);
    return v;
}

static uint32_t get_u32(lua_State *L, const char *field)
{
    double v = get_number(L, field);
    check(v >= 0 && v <= UINT32_MAX);
    return (uint32_t)v;
}

/* A copy that ends with a NUL; its data is NULL when the field is nil. */
static struct slice get_slice(lua_State *L, const char *field, struct arena *arena)
{
    struct slice text = values_text(L, -1, field);
    text.data = text.data == NULL ? NULL : arena_copy(arena, text.data, text.size + 1);
    return text;
}

static const char *get_text(lua_State *L, const char *field, struct arena *arena)
{
    return get_slice(L, field, arena).data;
}

/* The index of a field's text in a list of words that ends with NULL. */
static int get_enum(lua_State *L, const char *field, const char *const *words)
{
    const char *text = values_text(L, -1, field).data;
    check(text != NULL);
    int i = 0;
    while (words[i] != NULL && strcmp(words[i], text) != 0) {
        i++;
    }
    check(words[i] != NULL);
    return i;
}

static const char *const role_words[] = {"unused", "source", "single", "flat",
                                         "union",  "stage",  "output", NULL};
static const char *const migrates_words[] = {"none", "next", "any", NULL};
static const char *const spread_words[] = {"keys", "inputs", "partitions", "evenly", NULL};
static const char *const combine_words[] = {"lua", "count", "sum",     "min",
                                            "max", "avg",   "summary", NULL};
static const char *const summary_words[] = {"count",
                                            "sum",
                                            "avg",
                                            "min",
                                            "max",
                                            "distinct",
                                            "first",
                                            "last",
                                            "percentile",
                                            "approx_distinct",
                                            "stddev",
                                            "histogram",
                                            "exact_percentile",
                                            NULL};
static const char *const input_words[] = {"lines",  "records", "words", "cells",
                                          "groups", "tee",     NULL};
static const char *const terminal_words[] = {"stage", "output", "tee", "state", NULL};
static const char *const window_words[] = {"tumbling", "sliding", "session", NULL};
static const char *const unit_words[] = {"day", "week", "month", "part", NULL};
static const char *const late_words[] = {"dead_letter", "drop", NULL};
static const char *const event_words[] = {"batch_started", "batch_completed", "error", "stopped",
                                          NULL};
static const char *const change_words[] = {"keep", "rebuild", "refuse", NULL};
static const char *const full_words[] = {"stop", "drop_oldest", NULL};
static const char *const error_words[] = {"dead_letter", "fail", "skip", NULL};

typedef void (*element_fn)(lua_State *L, struct arena *arena, void *element);

struct list {
    element_fn read;
    const char *field;
    size_t max;
    size_t element_bytes;
    size_t extra; /* unused elements before the first */
};

/* Read a list of tables, one element each. Does nothing after an error. @param rc  in and out */
static void *read_list(lua_State *L, struct arena *arena, const struct list *list, uint32_t *count,
                       int *rc, struct error *e)
{
    if (*rc != 0) {
        return NULL;
    }
    lua_getfield(L, -1, list->field);
    size_t n = lua_objlen(L, -1);
    if (n > list->max) {
        lua_pop(L, 1);
        *rc = error_set(e, MILL_ELIMIT, "the job has %zu %s; at most %zu are possible", n,
                        list->field, list->max);
        return NULL;
    }
    char *block = arena_alloc(arena, (n + list->extra) * list->element_bytes + 1);
    memset(block, 0, (n + list->extra) * list->element_bytes);
    for (size_t i = 0; i < n; i++) {
        lua_rawgeti(L, -1, (int)i + 1);
        list->read(L, arena, block + (i + list->extra) * list->element_bytes);
        lua_pop(L, 1);
    }
    lua_pop(L, 1);
    *count = (uint32_t)n;
    return block;
}

static uint32_t *read_numbers(lua_State *L, const char *field, struct arena *arena, uint32_t *count)
{
    lua_getfield(L, -1, field);
    *count = (uint32_t)lua_objlen(L, -1);
    uint32_t *numbers = arena_alloc(arena, (*count + 1) * sizeof *numbers);
    for (uint32_t i = 0; i < *count; i++) {
        lua_rawgeti(L, -1, (int)i + 1);
        numbers[i] = (uint32_t)lua_tonumber(L, -1);
        lua_pop(L, 1);
    }
    lua_pop(L, 1);
    return numbers;
}

static struct setting read_setting(lua_State *L, struct arena *arena)
{
    struct setting s = {.name = arena_copy(arena, lua_tostring(L, -2), lua_objlen(L, -2) + 1)};
    if (lua_type(L, -1) == LUA_TSTRING) {
        s.type = SETTING_TEXT;
        s.text = arena_copy(arena, lua_tostring(L, -1), lua_objlen(L, -1) + 1);
    } else if (lua_isboolean(L, -1)) {
        s.type = SETTING_FLAG;
        s.number = lua_toboolean(L, -1);
    } else {
        check(lua_type(L, -1) == LUA_TNUMBER);
        s.number = lua_tonumber(L, -1);
    }
    return s;
}

/* A kind without settings has no such table. */
struct settings plan_read_settings(lua_State *L, struct arena *arena)
{
    lua_getfield(L, -1, "settings");
    if (!lua_istable(L, -1)) {
        lua_pop(L, 1);
        return (struct settings){0};
    }
    struct setting *items = arena_alloc(arena, SETTINGS_MAX * sizeof *items);
    uint32_t count = 0;
    for (lua_pushnil(L); lua_next(L, -2) != 0; lua_pop(L, 1)) {
        check(count < SETTINGS_MAX);
        items[count++] = read_setting(L, arena);
    }
    lua_pop(L, 1);
    return (struct settings){items, count};
}

static void read_operator(lua_State *L, struct arena *arena, void *element)
{
    struct graph_operator *o = element;
    o->kind = get_text(L, "kind", arena);
    o->label = get_text(L, "label", arena);
    o->name = get_text(L, "name", arena);
    o->json_label = get_text(L, "json_label", arena);
    o->state_name = get_text(L, "state_name", arena);
    o->was = get_text(L, "was", arena);
    o->place = get_text(L, "place", arena);
    o->content = get_text(L, "content", arena);
    o->aggregates = get_text(L, "aggregates", arena);
    o->role = (enum graph_role)get_enum(L, "role", role_words);
    o->inputs = read_numbers(L, "inputs", arena, &o->input_count);
}

static struct slice *read_texts(lua_State *L, const char *field, struct arena *arena,
                                uint32_t *count)
{
    lua_getfield(L, -1, field);
    *count = (uint32_t)lua_objlen(L, -1);
    struct slice *texts = arena_alloc(arena, (*count + 1) * sizeof *texts);
    for (uint32_t i = 0; i < *count; i++) {
        lua_rawgeti(L, -1, (int)i + 1);
        size_t size = 0;
        const char *text = lua_tolstring(L, -1, &size);
        check(text != NULL);
        texts[i] = (struct slice){arena_copy(arena, text, size), size};
        lua_pop(L, 1);
    }
    lua_pop(L, 1);
    return texts;
}

/* Read two lists: names of columns, and their types. */
static void read_types(lua_State *L, struct arena *arena, struct csv_options *o)
{
    uint32_t count = 0;
    const struct slice *names = read_texts(L, "typed", arena, &o->type_count);
    const struct slice *types = read_texts(L, "types", arena, &count);
    check(count == o->type_count);
    struct field *fields = arena_alloc(arena, (count + 1) * sizeof *fields);
    for (uint32_t i = 0; i < count; i++) {
        fields[i] = (struct field){.name = names[i]};
        bool is_known = field_type_of(types[i], &fields[i].type);
        check(is_known);
    }
    o->types = fields;
}

static struct column_names read_names(lua_State *L, const char *field, struct arena *arena)
{
    struct column_names names;
    names.items = read_texts(L, field, arena, &names.count);
    return names;
}

static void read_csv(lua_State *L, struct arena *arena, struct csv_options *o)
{
    o->columns = read_names(L, "columns", arena);
    o->reads = read_names(L, "reads", arena);
    o->spellings = read_names(L, "spelled", arena);
    o->needs_reads = values_flag(L, -1, "has_key");
    read_types(L, arena, o);
    o->dialect.separator = csv_separator_of(slice_of(get_text(L, "separator", arena)));
    o->dialect.escape = get_text(L, "escape", arena)[0];
    if (values_flag(L, -1, "has_null")) {
        o->dialect.null = slice_of(get_text(L, "null", arena));
    }
    o->comment = get_text(L, "comment", arena);
    o->is_excel = values_flag(L, -1, "excel");
    o->has_balancer_fields = values_flag(L, -1, "load_balancer");
    o->has_header = values_flag(L, -1, "header");
    o->is_multiline = values_flag(L, -1, "multiline");
}

/* The options were checked when the script was loaded. */
static void read_field_format(lua_State *L, struct arena *arena, struct field_format *form)
{
    const char *decimal = get_text(L, "decimal", arena);
    const char *wrong =
        mill_time_form_set(&form->time, get_text(L, "unit", arena),
                           get_text(L, "time_format", arena), get_text(L, "zone", arena));
    check(wrong == NULL);
    form->time.year = (uint16_t)values_number(L, -1, "year");
    form->is_padded = values_flag(L, -1, "padded");
    field_format_set_currency(form, get_text(L, "currency", arena));
    form->mark = decimal == NULL   ? NUMBER_MARK_USUAL
                 : *decimal == ',' ? NUMBER_MARK_COMMA
                                   : NUMBER_MARK_POINT;
}

static void read_format(lua_State *L, struct arena *arena, struct graph_source *s)
{
    struct format_options *o = &s->decoding;
    s->format = format_named(get_text(L, "format", arena));
    check(s->format != NULL);
    s->record_begins = get_text(L, "record_begins", arena);
    o->is_strict = values_flag(L, -1, "strict");
    o->expands_repeats = values_flag(L, -1, "repeats");
    o->layout = get_text(L, "layout", arena);
    o->framing = framing_of(get_text(L, "frame", arena));
    o->prepared = get_slice(L, "prepared", arena);
    o->joins_lines = graph_joins_lines(s);
    s->record_wait_ms = o->joins_lines ? (int64_t)get_number(L, "record_wait") : 0;
    read_field_format(L, arena, &o->form);
    lua_getfield(L, -1, "csv");
    if (lua_istable(L, -1)) {
        o->csv.form = o->form;
        read_csv(L, arena, &o->csv);
    }
    lua_pop(L, 1);
}

static const struct side_shape *read_shape(lua_State *L, struct arena *arena)
{
    struct side_shape *s = arena_alloc(arena, sizeof *s);
    lua_getfield(L, -1, "shape");
    *s = (struct side_shape){.key = read_names(L, "key", arena),
                             .from = get_slice(L, "from", arena),
                             .to = get_slice(L, "to", arena),
                             .network = get_slice(L, "network", arena),
                             .includes_to = values_flag(L, -1, "includes_to"),
                             .detects_bounds = values_flag(L, -1, "detects_bounds"),
                             .is_many = values_flag(L, -1, "is_many"),
                             .means_last = values_flag(L, -1, "means_last"),
                             .is_key_network = values_flag(L, -1, "is_key_network")};
    lua_pop(L, 1);
    return s;
}

static void read_side(lua_State *L, struct arena *arena, void *element)
{
    struct graph_side *s = element;
    s->path = get_text(L, "path", arena);
    s->label = get_text(L, "label", arena);
    s->encoding = get_text(L, "encoding", arena);
    s->shape = read_shape(L, arena);
    s->settings = plan_read_settings(L, arena);
    s->format.target = get_text(L, "beside", arena); /* its name, if it is beside the script */
    s->is_followed = values_flag(L, -1, "is_followed");
    s->may_be_empty = values_flag(L, -1, "may_be_empty");
    read_format(L, arena, &s->format);
}

/* Lists of the plan count from 1. */
static uint32_t *read_indexes(lua_State *L, const char *field, struct arena *arena, uint32_t *count)
{
    uint32_t *numbers = read_numbers(L, field, arena, count);
    for (uint32_t i = 0; i < *count; i++) {
        numbers[i]--;
    }
    return numbers;
}

static uint64_t read_index_set(lua_State *L, const char *field, struct arena *arena)
{
    uint32_t count = 0;
    const uint32_t *indexes = read_indexes(L, field, arena, &count);
    uint64_t set = 0;
    for (uint32_t i = 0; i < count; i++) {
        set |= (uint64_t)1 << indexes[i];
    }
    return set;
}

static void read_source(lua_State *L, struct arena *arena, void *element)
{
    struct graph_source *s = element;
    s->kind = get_text(L, "kind", arena);
    s->operator_id = get_u32(L, "operator");
    s->target = get_text(L, "target", arena);
    s->detail = get_text(L, "detail", arena);
    s->is_received = values_flag(L, -1, "received");
    s->gives_values = values_flag(L, -1, "values");
    s->has_messages = values_flag(L, -1, "messages");
    s->gives_pairs = values_flag(L, -1, "keyed");
    s->skips_nulls = values_flag(L, -1, "skips_nulls");
    s->bytes_max = (uint64_t)get_number(L, "bytes_max");
    s->records_max = (uint64_t)get_number(L, "records_max");
    s->is_table = values_flag(L, -1, "is_table");
    s->needs_rows = values_flag(L, -1, "needs_rows");
    s->awaits = read_index_set(L, "awaits", arena);
    s->settings = plan_read_settings(L, arena);
    read_format(L, arena, s);
}

static void read_event(lua_State *L, struct arena *arena, void *element)
{
    struct graph_event *ev = element;
    ev->operator_id = get_u32(L, "operator");
    ev->max_delay_ms = (int64_t)get_number(L, "max_delay");
    ev->idle_ms = (int64_t)get_number(L, "idle");
    ev->max_outage_ms = (int64_t)get_number(L, "max_outage");
    ev->max_ahead_ms = (int64_t)get_number(L, "max_ahead");
    ev->max_jump_ms = values_flag(L, -1, "max_jump") ? (int64_t)get_number(L, "max_jump") : 0;
    ev->is_told = values_flag(L, -1, "is_told");
    ev->sources = read_indexes(L, "sources", arena, &ev->source_count);
}

static void read_window(lua_State *L, struct arena *arena, struct graph_stage *s)
{
    lua_getfield(L, -1, "window");
    s->has_windows = lua_istable(L, -1);
    if (s->has_windows) {
        enum window_kind kind = (enum window_kind)get_enum(L, "kind", window_words);
        s->window =
            window_shape(kind, (int64_t)get_number(L, "size"), (int64_t)get_number(L, "slide"));
        s->is_by_batch = values_flag(L, -1, "is_by_batch");
        s->is_endless = values_flag(L, -1, "is_endless");
        s->zone = get_text(L, "zone", arena);
        if (s->zone != NULL) {
            s->unit = (enum calendar_unit)get_enum(L, "unit", unit_words);
        }
    }
    lua_pop(L, 1);
    s->events = read_indexes(L, "events", arena, &s->event_count);
    s->sources = read_index_set(L, "sources", arena);
    s->awaited = read_index_set(L, "awaited", arena);
    s->goes_by_clock = values_flag(L, -1, "goes_by_clock");
    s->behind_ms = (int64_t)get_number(L, "behind");
    s->correct_ms = (int64_t)get_number(L, "correct_for");
    s->ends_with_input = values_flag(L, -1, "ends_with_input");
}

/* Read the aggregates of summarize{}: a list of {stored_name=, kind=, field=}. */
static const struct summary_schema *read_summary(lua_State *L, struct arena *arena)
{
    OWNED_BUFFER bytes = {.max = SIZE_MAX / 2};
    struct summary_schema *form = arena_alloc(arena, sizeof *form);
    struct summary_aggregate *aggregates =
        arena_alloc(arena, LIMIT_AGGREGATES_MAX * sizeof *aggregates);
    const char *fields[LIMIT_AGGREGATES_MAX] = {0};
    lua_getfield(L, -1, "summary");
    check(lua_objlen(L, -1) <= LIMIT_AGGREGATES_MAX);
    for (int i = 1; i <= (int)lua_objlen(L, -1); i++) {
        lua_rawgeti(L, -1, i);
        fields[i - 1] = get_text(L, "field", arena);
        struct slice name = values_text(L, -1, "stored_name");
        summary_add_aggregate(&bytes, (enum summary_kind)get_enum(L, "kind", summary_words), name);
        lua_pop(L, 1);
    }
    lua_pop(L, 1);
    struct slice copy = {arena_copy(arena, bytes.data, bytes.size), bytes.size};
    bool is_read = summary_read_schema(copy, aggregates, form);
    check(is_read);
    for (uint32_t i = 0; i < form->count; i++) {
        aggregates[i].field = fields[i];
    }
    return form;
}

static void read_stage(lua_State *L, struct arena *arena, void *element)
{
    struct graph_stage *s = element;
    s->kind = get_text(L, "kind", arena);
    s->operator_id = get_u32(L, "operator");
    s->is_keyed = values_flag(L, -1, "keyed");
    s->is_global = values_flag(L, -1, "global");
    s->has_state = values_flag(L, -1, "has_state");
    s->has_table = values_flag(L, -1, "has_table");
    s->has_seal = values_flag(L, -1, "has_seal");
    s->ignores_clock = values_flag(L, -1, "ignores_clock");
    s->is_local = values_flag(L, -1, "is_local");
    s->adds_rows = values_flag(L, -1, "adds_rows");
    s->gives_corrections = values_flag(L, -1, "gives_corrections");
    s->detail = get_text(L, "detail", arena);
    s->lineage = get_text(L, "lineage", arena);
    s->spread = (enum spread)get_enum(L, "spread", spread_words);
    s->every_ms = (int64_t)get_number(L, "every");
    s->input_every_ms = (int64_t)get_number(L, "input_every");
    s->combine = (enum graph_combine)get_enum(L, "combine", combine_words);
    s->summary = s->combine == COMBINE_SUMMARY ? read_summary(L, arena) : NULL;
    s->version = (uint16_t)get_u32(L, "version");
    s->migrates = (enum graph_migrates)get_enum(L, "migrates", migrates_words);
    s->migrates_back = (enum graph_migrates)get_enum(L, "migrates_back", migrates_words);
    s->settings = plan_read_settings(L, arena);
    read_window(L, arena, s);
    s->reads_changes = values_flag(L, -1, "reads_changes");
    lua_getfield(L, -1, "former");
    if (lua_istable(L, -1)) {
        struct graph_stage *former = memset(arena_alloc(arena, sizeof *former), 0, sizeof *former);
        read_stage(L, arena, former);
        former->lineage = s->lineage;
        s->former = former;
    }
    lua_pop(L, 1);
}

static void read_ledger(lua_State *L, struct arena *arena, void *element)
{
    struct graph_ledger *l = element;
    l->need = get_slice(L, "need", arena);
    l->fields =
        l->need.data == NULL || l->need.size == 0 ? 0 : hash_bytes(l->need.data, l->need.size) | 1;
    l->makers = (uint64_t)get_number(L, "makers");
    l->producer = get_u32(L, "producer") - 1;
    l->reader = get_u32(L, "reader") - 1;
    check(get_u32(L, "slot") < LIMIT_LEDGER_SLOTS);
    l->slot = (uint8_t)get_u32(L, "slot");
    l->is_last = values_flag(L, -1, "is_last");
    l->hash = (uint64_t)get_number(L, "hash") + 1;
    l->has_windows = values_flag(L, -1, "has_windows");
    l->wants_repeats = values_flag(L, -1, "wants_repeats");
    l->repeats_refresh = values_flag(L, -1, "repeats_refresh");
    l->wants_settled = values_flag(L, -1, "wants_settled");
    l->keeps_forgotten = values_flag(L, -1, "keeps_forgotten");
    l->keeps_failed = values_flag(L, -1, "keeps_failed");
    l->follows_clock = values_flag(L, -1, "follows_clock");
    l->follows_tables = read_index_set(L, "follows_tables", arena);
}

static void read_segment(lua_State *L, struct arena *arena, void *element)
{
    struct graph_segment *s = element;
    s->operators = read_numbers(L, "operators", arena, &s->operator_count);
    s->depths = read_numbers(L, "depths", arena, &s->operator_count);
    s->input = (enum graph_input)get_enum(L, "input", input_words);
    s->from = get_u32(L, "from") - 1;
    uint32_t splitter = get_u32(L, "splitter");
    s->splitter = splitter > 0 ? splitter - 1 : 0;
    s->input_operator = get_u32(L, "input_operator");
    s->terminal = (enum graph_terminal)get_enum(L, "terminal", terminal_words);
    s->to = get_u32(L, "to") - 1;
    s->to_input = (uint16_t)get_u32(L, "to_input");
    s->ledger = get_u32(L, "ledger") - 1;
    s->branch = (uint8_t)get_u32(L, "branch");
    s->depth = get_u32(L, "depth");
    s->is_native = values_flag(L, -1, "native");
}

static void read_output(lua_State *L, struct arena *arena, void *element)
{
    struct graph_output *o = element;
    o->kind = get_text(L, "kind", arena);
    o->label = get_text(L, "label", arena);
    o->format = get_text(L, "format", arena);
    o->target = get_text(L, "target", arena);
    o->detail = get_text(L, "detail", arena);
    o->operator_id = get_u32(L, "operator");
    o->is_keyed = values_flag(L, -1, "keyed");
    o->any_order = values_flag(L, -1, "any_order");
    o->has_current_rows = values_flag(L, -1, "has_current_rows");
    o->every_ms = (int64_t)get_number(L, "every");
    o->events = read_indexes(L, "events", arena, &o->event_count);
    o->table_sources = read_indexes(L, "table_sources", arena, &o->table_source_count);
    o->behind_ms = (int64_t)get_number(L, "behind");
    o->settings = plan_read_settings(L, arena);
    lua_getfield(L, -1, "current");
    o->current = lua_istable(L, -1) ? plan_read_settings(L, arena) : (struct settings){NULL, 0};
    lua_pop(L, 1);
}

static void read_handler(lua_State *L, struct arena *arena, void *element)
{
    struct graph_handler *h = element;
    h->event = (enum graph_happening)get_enum(L, "event", event_words);
    h->label = get_text(L, "label", arena);
}

static void read_options(lua_State *L, struct graph_options *o)
{
    lua_getfield(L, -1, "options");
    o->batch_ms = (int64_t)get_number(L, "batch");
    o->workers = (uint32_t)values_number(L, -1, "workers");
    o->batch_bytes = (uint64_t)get_number(L, "batch_bytes");
    o->on_error = (enum on_error)get_enum(L, "on_error", error_words);
    o->late = (enum on_late)get_enum(L, "late", late_words);
    o->on_change = (enum on_change)get_enum(L, "on_change", change_words);
    o->max_error_ratio = get_number(L, "max_error_ratio");
    o->deadline_ms = (int64_t)get_number(L, "deadline");
    o->max_outage_ms = (int64_t)get_number(L, "max_outage");
    o->max_strikes = get_u32(L, "max_strikes");
    o->memory_max = (uint64_t)get_number(L, "memory_max");
    o->shuffle_memory = (uint64_t)get_number(L, "shuffle_memory");
    o->state_cache = (uint64_t)get_number(L, "state_cache");
    o->rows_max = (uint64_t)get_number(L, "collect_max");
    o->dead_letters_max = (uint64_t)get_number(L, "dead_letters_max");
    o->drops_dead_letters = get_enum(L, "dead_letters_when_full", full_words) != 0;
    o->received_max = (uint64_t)get_number(L, "received_max");
    o->keep_ms = (int64_t)values_number(L, -1, "keep"); /* false becomes 0 */
    o->keep_max = (uint64_t)get_number(L, "keep_max");
    lua_pop(L, 1);
}

/* A job uses the zone data that exists when it starts. */
static int read_calendars(struct graph *graph, struct arena *arena, struct error *e)
{
    for (uint32_t i = 0; i < graph->stage_count; i++) {
        struct graph_stage *s = &graph->stages[i];
        if (s->zone == NULL) {
            continue;
        }
        struct calendar *calendar = arena_alloc(arena, sizeof *calendar);
        calendar->unit = s->unit;
        calendar->fraction_ms = s->window.size_ms;
        if (!calendar_read(calendar, s->zone)) {
            return error_set(e, MILL_ENOENT, "there is no time zone \"%s\"", s->zone);
        }
        s->window = window_of_calendar(calendar);
    }
    return 0;
}

int plan_read(lua_State *L, struct arena *arena, struct graph *graph, struct error *e)
{
    *graph = (struct graph){.name = get_text(L, "name", arena)};
    read_options(L, &graph->options);
    graph->cluster = plan_read_settings(L, arena);
    graph->splitters = read_texts(L, "splitters", arena, &graph->splitter_count);
    graph->quotients = (enum mill_quotients)get_u32(L, "quotients");
    graph->tee_count = get_u32(L, "tees");
    graph->is_by_batch = values_flag(L, -1, "is_by_batch");
    graph->reads_clock = values_flag(L, -1, "reads_clock");
    const struct list lists[] = {
        {read_operator, "operators", LIMIT_OPERATORS_MAX, sizeof(struct graph_operator), 1},
        {read_source, "sources", LIMIT_SOURCES_MAX, sizeof(struct graph_source), 0},
        {read_stage, "stages", LIMIT_STAGES_MAX, sizeof(struct graph_stage), 0},
        {read_segment, "segments", LIMIT_OPERATORS_MAX, sizeof(struct graph_segment), 0},
        {read_output, "outputs", LIMIT_OUTPUTS_MAX, sizeof(struct graph_output), 0},
        {read_handler, "handlers", LIMIT_HANDLERS_MAX, sizeof(struct graph_handler), 0},
        {read_event, "events", LIMIT_EVENT_TIMES_MAX, sizeof(struct graph_event), 0},
        {read_side, "sides", LIMIT_SIDE_TABLES_MAX, sizeof(struct graph_side), 0},
        {read_ledger, "ledgers", LIMIT_OPERATORS_MAX, sizeof(struct graph_ledger), 0},
    };
    int rc = 0;
    graph->operators = read_list(L, arena, &lists[0], &graph->operator_count, &rc, e);
    graph->sources = read_list(L, arena, &lists[1], &graph->source_count, &rc, e);
    graph->stages = read_list(L, arena, &lists[2], &graph->stage_count, &rc, e);
    graph->segments = read_list(L, arena, &lists[3], &graph->segment_count, &rc, e);
    graph->outputs = read_list(L, arena, &lists[4], &graph->output_count, &rc, e);
    graph->handlers = read_list(L, arena, &lists[5], &graph->handler_count, &rc, e);
    graph->events = read_list(L, arena, &lists[6], &graph->event_count, &rc, e);
    graph->sides = read_list(L, arena, &lists[7], &graph->side_count, &rc, e);
    graph->ledgers = read_list(L, arena, &lists[8], &graph->ledger_count, &rc, e);
    if (rc == 0) {
        graph->operators[0].label = "job"; /* names the figures of the engine's own outputs */
    }
    lua_pop(L, 1);
    if (rc == 0) {
        reject_outputs_add(graph, arena);
    }
    return rc != 0 ? rc : read_calendars(graph, arena, e);
}
