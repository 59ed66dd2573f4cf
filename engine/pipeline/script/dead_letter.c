#include "pipeline/script/dead_letter.h"

#include <string.h>

#include "base/search.h"
#include "base/secret.h"
#include "base/text.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_check.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/script/giving.h"
#include "pipeline/script/host_lua.h"
#include "pipeline/script/letters/route_text.h"
#include "pipeline/script/record_location.h"

#define FRAME_START "\n\tat "
#define KEY_SHOWN   100 /* bytes of a key in a message */

/* The most bytes of a key's values in a letter. A letter that is too large would be dropped. */
#define VALUES_BYTES_MAX (8 * MIB)

const char *dead_letter_label(const struct host *h, uint32_t operator_id)
{
    return operator_id == 0 ? "reading" : h->graph->operators[operator_id].label;
}

const char *dead_letter_json_label(const struct host *h, uint32_t operator_id)
{
    return operator_id == 0 ? "reading" : graph_json_label(&h->graph->operators[operator_id]);
}

/* Whether the format of a state was being changed. */
static bool is_migrating(const struct host *h)
{
    return (h->control.op & MILL_MIGRATING) != 0;
}

static enum on_error on_error_of(const struct host *h)
{
    return h->epoch.is_retry ? ON_ERROR_DEAD_LETTER : h->graph->options.on_error;
}

bool dead_letter_is_gathered(const struct host *h)
{
    return h->feeding.letter != NULL && h->feeding.route->kind == ROUTE_INTO_STAGE;
}

static void add_number(struct buffer *b, const char *name, uint64_t v)
{
    json_add_name(b, name);
    mill_json_uint64(b, v);
}

static void add_key(struct buffer *b, struct slice key)
{
    json_add_name(b, "key");
    if (json_add_key(b, key.data, key.size) != 0) {
        json_add_text(b, "null");
    }
}

/* Errors of generated code begin with "segment1:1: ", which means nothing to a user. */
static const char *without_segment(const char *message)
{
    if (!text_starts_with(message, "segment")) {
        return message;
    }
    size_t digits = strspn(message + 7, "0123456789");
    const char *rest = message + 7 + digits;
    return digits > 0 && text_starts_with(rest, ":1: ") ? rest + 4 : message;
}

/* "message\n\tat a\n\tat b" becomes a reason and a list of frames. */
static void add_message(struct buffer *b, const char *message)
{
    message = without_segment(message);
    const char *frame = strstr(message, FRAME_START);
    size_t size = frame == NULL ? strlen(message) : (size_t)(frame - message);
    json_add_name(b, "reason");
    mill_json_string(b, message, size);
    if (frame == NULL) {
        return;
    }
    json_add_name(b, "traceback");
    json_add_text(b, "[");
    for (bool first = true; frame != NULL; first = false) {
        const char *start = frame + 2;
        frame = strstr(start, FRAME_START);
        json_add_text(b, first ? "" : ",");
        mill_json_string(b, start, frame == NULL ? strlen(start) : (size_t)(frame - start));
    }
    json_add_text(b, "]");
}

/* A field that nobody has read may be invalid, as `tru` is. Such a value becomes a string, so that
 * the letter is JSON. A retry takes the values from the member "retry". */
static void add_shown(struct buffer *b, const struct mill_cell *value)
{
    size_t start = b->size;
    cell_add_json(value, b);
    struct slice json = {b->data + start, b->size - start};
    if (json_is_valid_within(json, 2)) { /* the letter, and its list of values */
        return;
    }
    OWNED char *copy = memory_copy(json.data, json.size);
    b->size = start;
    mill_json_string(b, copy, json.size);
}

static void add_group(struct buffer *b, const struct host *h, uint32_t index)
{
    const struct mill_group *g = &h->chunk.groups[index];
    add_key(b, (struct slice){g->key, g->key_len});
    json_add_name(b, "values");
    json_add_text(b, "[");
    uint32_t count = 0;
    for (; count < g->count && b->size < VALUES_BYTES_MAX; count++) {
        json_add_text(b, count > 0 ? "," : "");
        add_shown(b, &h->chunk.cells[g->first + count]);
    }
    json_add_text(b, "]");
    if (count < g->count) {
        add_number(b, "values_left_out", g->count - count);
    }
    if (is_migrating(h) && g->state.kind != MILL_EMPTY) {
        json_add_name(b, "state");
        add_shown(b, &g->state);
    }
}

static void add_source(struct buffer *b, const struct host *h)
{
    const struct graph_source *source = &h->graph->sources[h->position.source];
    const struct graph_operator *o = &h->graph->operators[source->operator_id];
    json_add_member(b, "source", o->name != NULL ? o->name : o->label);
    if (h->position.partition_name != NULL) {
        json_add_member(b, "partition", h->position.partition_name);
    }
}

/* Add the topic of a received message, which alone tells who sent it. Such a message has no
 * partition, and its key is the topic. */
static void add_topic(struct buffer *b, const struct messages *all, uint64_t offset)
{
    if (all == NULL || all->partition >= 0) {
        return;
    }
    uint32_t index = SEARCH_LAST(i, all->count, all->entries[i].offset <= offset);
    struct slice topic = messages_get(all, index).key;
    if (topic.size > 0 && text_is_utf8(topic.data, topic.size)) {
        json_add_name(b, "topic");
        mill_json_string(b, topic.data, topic.size);
    }
}

static void add_request(struct buffer *b, const struct host *h, uint64_t offset)
{
    add_topic(b, h->position.messages, offset);
    struct slice request = record_location_request(h, offset);
    if (request.size > 0) {
        json_add_name(b, "request");
        cell_scanned_to_json(request, b);
    }
}

static void add_position(struct buffer *b, const struct host *h, uint32_t index)
{
    if (h->position.input == INPUT_GROUPS) {
        add_group(b, h, index);
        return;
    }
    struct record_location p = record_location_find(h, index);
    add_source(b, h);
    add_number(b, "offset", p.offset);
    if (p.has_ordinal) {
        add_number(b, "ordinal", p.ordinal);
    }
    if (h->position.input == INPUT_CELLS) {
        json_add_name(b, "record");
        cell_add_json(&h->chunk.cells[index], b);
    } else {
        json_add_bytes_member(b, "record", p.record);
        add_request(b, h, p.offset);
    }
}

/* @param route  NULL: the letter gets no member "retry" */
static struct buffer *begin(struct host *h, struct mill_rows *rows, uint32_t operator_id,
                            const struct route_failure *route, const char *message)
{
    OWNED char *reason = memory_text(message); /* it may be on the Lua stack */
    struct buffer *b = mill_row_begin(rows);
    json_add_text(b, "{");
    add_number(b, "epoch", h->epoch.number);
    json_add_member(b, "operator", dead_letter_json_label(h, operator_id));
    if (route != NULL && !h->options.capture) {
        route_text_add(h, route, b);
    }
    add_message(b, reason);
    return b;
}

static int end(struct mill_rows *rows, struct buffer *b, struct error *e)
{
    static const struct buffer no_key = {0};
    json_add_text(b, "}");
    int rc = mill_row_end(rows, &no_key);
    if (rc != 0 && rows->error.code != 0) {
        *e = rows->error;
        return rc;
    }
    return 0;
}

/* A script that cannot migrate a state must not begin, because its commits cannot be undone.
 */
static int fail_trial(struct host *h, uint32_t operator_id, struct slice key, const char *message,
                      struct error *e)
{
    struct buffer *text = &h->value;
    buffer_clear(text);
    if (json_add_key(text, key.data, key.size) != 0) {
        buffer_clear(text);
    }
    bool is_long = text->size > KEY_SHOWN;
    return error_set(e, MILL_EFAILED,
                     "%s: the state of key %.*s%s cannot be migrated, so nothing was committed: %s",
                     dead_letter_label(h, operator_id), is_long ? KEY_SHOWN : (int)text->size,
                     text->data, is_long ? "..." : "", without_segment(message));
}

/* Count the reason of a failure, for the messages of the run. */
static void count_reason(struct host *h, uint32_t operator_id, const char *message,
                         const struct record_location *place)
{
    bool is_kept = on_error_of(h) == ON_ERROR_DEAD_LETTER;
    if (on_error_of(h) == ON_ERROR_FAIL) {
        record_location_keep(h, place);
    }
    record_location_count(h, is_kept ? REASON_DEAD_LETTER : REASON_SKIPPED, operator_id,
                          without_segment(message), place);
}

static struct buffer *begin_dead(struct host *h, uint32_t operator_id,
                                 const struct route_failure *route, const char *message)
{
    OWNED char *shown = secret_hide_quoted(message);
    return begin(h, &h->rows[h->graph->dead_letters], operator_id, route, shown);
}

/* @return 0, or MILL_ELIMIT: all dead letters together have become too many */
static int end_dead(struct host *h, struct buffer *b, struct error *e)
{
    struct dead_letter_space *space = h->epoch.is_retry ? NULL : h->options.dead_letters;
    struct mill_rows *rows = &h->rows[h->graph->dead_letters];
    uint64_t size = b->size - rows->row_start;
    if (space != NULL && atomic_fetch_add(&space->bytes, size) + size > space->max) {
        atomic_store(&space->is_full, true);
        return error_set(e, MILL_ELIMIT, "more dead letters than dead_letters_max allows");
    }
    return end(rows, b, e);
}

/* Whether a failure is counted in `heads`. A stage's operator first takes the records of the epoch.
 * At the epoch's end it gives the merged keys to the segments after it, and that work is counted in
 * `heads`. */
static bool is_counted_in_heads(const struct host *h, uint32_t operator_id)
{
    return h->position.input == INPUT_GROUPS &&
           h->graph->stages[h->position.source].operator_id == operator_id;
}

/* Count a failure. @return 1 to write a letter, 0 to write no letter, or MILL_EFAILED */
static int decide(struct host *h, uint32_t operator_id, const char *message, struct error *e)
{
    struct mill_counter *c = is_counted_in_heads(h, operator_id)
                                 ? &h->counts.heads[h->position.source]
                                 : &h->counts.operators[operator_id];
    h->counts.errors++;
    switch (on_error_of(h)) {
    case ON_ERROR_FAIL: {
        OWNED char *shown = secret_hide_quoted(message);
        return error_set(e, MILL_EFAILED, "%s: %s", dead_letter_label(h, operator_id), shown);
    }
    case ON_ERROR_SKIP:
        c->skipped++;
        return 0;
    case ON_ERROR_DEAD_LETTER:
        c->dead++;
        return 1;
    }
    return 0;
}

/* Like decide, for all of a key's input in the epoch. Its records were counted when they
 * arrived. */
static int decide_for_key(struct host *h, uint32_t stage, const char *message, struct error *e)
{
    struct host_position saved = h->position;
    h->position.input = INPUT_GROUPS;
    h->position.source = stage;
    int rc = decide(h, h->graph->stages[stage].operator_id, message, e);
    h->position = saved;
    h->counts.heads[stage].out++; /* a group that was begun, and failed */
    return rc;
}

/* An element that could not be read does not count as given by its list. A record that could not be
 * read at the end of its segment counts as arrived. */
static void count_unread(struct host *h, const struct graph_segment *s,
                         const struct graph_location *at)
{
    struct mill_counter *c = &h->counts.operators[at->operator_id];
    bool is_list = at->doing == DOING_ELEMENT ||
                   (s->input == INPUT_WORDS && at->operator_id == s->input_operator);
    if (at->doing == DOING_OPERATOR || at->operator_id == 0) {
        return;
    }
    if (is_list) {
        c->elements--;
    } else if (at->operator_id == graph_terminal_operator(h->graph, s)) {
        c->elements++;
    }
}

static void add_element(struct buffer *b, const struct host *h, uint32_t depth)
{
    if (depth == 0 || dead_letter_is_gathered(h)) {
        return;
    }
    json_add_name(b, "element");
    json_add_text(b, "[");
    for (uint32_t d = 0; d < depth; d++) {
        json_add_text(b, d > 0 ? "," : "");
        mill_json_uint64(b, h->control.j[d]);
    }
    json_add_text(b, "]");
}

/* Whether a group's state, or a part of a window, stays in the store with another format. */
static bool keeps_old_version(const struct host *h, const struct graph_segment *s, uint32_t index)
{
    const struct mill_group *g = &h->chunk.groups[index];
    bool is_old = (g->changed & GROUP_OLD) != 0;
    for (uint32_t i = 0; i < g->count && s->terminal == TERMINAL_STATE && !is_old; i++) {
        is_old = h->chunk.cells[g->first + i].known != 0;
    }
    return is_old;
}

/* Returns the reason for a late record. Joins in time have no windows, so their text differs. */
static const char *why_late(const struct host *h, uint32_t segment)
{
    const struct graph_segment *s = &h->graph->segments[segment];
    bool has_windows = s->terminal == TERMINAL_STAGE && h->graph->stages[s->to].has_windows;
    return has_windows ? "late: its windows had ended at the watermark"
                       : "late: the watermark had passed its time";
}

/* Whether late_records of the script gets the record. A retried letter may begin after that
 * branch. */
static bool is_given_to_script(const struct host *h, uint32_t segment)
{
    const struct graph_segment *s = &h->graph->segments[segment];
    return s->terminal == TERMINAL_STAGE && !h->epoch.is_retry &&
           settings_flag(&h->graph->stages[s->to].settings, "gives_late");
}

int dead_letter_of_late(struct host *h, uint32_t segment, struct error *e)
{
    const char *why = why_late(h, segment);
    struct graph_location at =
        graph_location_of(h->graph, &h->graph->segments[segment], &h->control);
    uint32_t root = record_location_root(h, segment);
    struct record_location place = record_location_find(h, root);
    h->counts.operators[at.operator_id].late++;
    if (host_observer != NULL) {
        host_observer->element_lost(h, segment, &at, "late", why);
    }
    if (is_given_to_script(h, segment)) {
        return 0;
    }
    record_location_count(h, REASON_LATE, at.operator_id, why, &place);
    if (h->graph->options.late == LATE_DROP) {
        return 0;
    }
    struct mill_rows *rows = &h->rows[h->graph->late_records];
    struct buffer *b = begin(h, rows, at.operator_id, NULL, why);
    add_element(b, h, at.depth);
    add_position(b, h, root);
    return end(rows, b, e);
}

int dead_letter_of_late_key(struct host *h, uint32_t stage, struct slice key, const char *why,
                            struct error *e)
{
    uint32_t operator_id = h->graph->stages[stage].operator_id;
    h->counts.operators[operator_id].late++;
    record_location_count(h, REASON_LATE, operator_id, why, &(struct record_location){.key = key});
    if (h->graph->options.late == LATE_DROP) {
        return 0;
    }
    struct mill_rows *rows = &h->rows[h->graph->late_records];
    struct buffer *b = begin(h, rows, operator_id, NULL, why);
    add_key(b, key);
    return end(rows, b, e);
}

/* Whether a letter is being fed and has failed before its own operator. Such a failure writes no
 * letter for the earlier operator, because a retry of that letter would reach branches that have
 * had the record. Operator numbers ascend along a stream. */
static bool is_on_the_way(struct host *h, uint32_t operator_id, uint32_t segment,
                          const char *message)
{
    struct feeding *f = &h->feeding;
    if (f->letter == NULL || operator_id >= f->route->operator_id) {
        return false;
    }
    if (f->failure.code == 0 && (!f->has_arrived || segment == f->route->segment)) {
        error_set(&f->failure, MILL_EFAILED, "%s: %s", dead_letter_label(h, operator_id),
                  without_segment(message));
    }
    return true;
}

int dead_letter_again(struct host *h, struct error *e)
{
    const struct feeding *f = &h->feeding;
    const struct letter *l = f->letter;
    struct mill_cursor c;
    struct json_item item;
    (void)decide(h, f->route->operator_id, f->failure.message, e);
    count_reason(h, f->route->operator_id, f->failure.message,
                 &(struct record_location){.offset = l->offset, .record = l->record});
    struct buffer *b = begin_dead(h, f->route->operator_id, NULL, f->failure.message);
    for (bool has_more = mill_json_begin(&c, l->line.data, l->line.size);
         has_more && json_next_item(&c, &item);) {
        if (!slice_is(item.name, "\"epoch\"") && !slice_is(item.name, "\"operator\"") &&
            !slice_is(item.name, "\"reason\"") && !slice_is(item.name, "\"traceback\"")) {
            (void)!buffer_printf(b, ",%.*s:", (int)item.name.size, item.name.data);
            (void)!buffer_append(b, item.value.data, item.value.size);
        }
    }
    return end_dead(h, b, e);
}

int dead_letter_of_segment(struct host *h, uint32_t segment, const char *message, struct error *e)
{
    const struct graph_segment *s = &h->graph->segments[segment];
    struct graph_location at = graph_location_of(h->graph, s, &h->control);
    uint32_t root = record_location_root(h, segment);
    struct record_location place = record_location_find(h, root);
    if (h->epoch.is_trial && is_migrating(h)) {
        return fail_trial(h, at.operator_id, place.key, message, e);
    }
    if (is_on_the_way(h, at.operator_id, segment, message)) {
        return 0;
    }
    count_unread(h, s, &at);
    giving_fail(h, segment, root);
    if (host_observer != NULL) {
        host_observer->element_lost(h, segment, &at, "failed", without_segment(message));
    }
    int rc = decide(h, at.operator_id, message, e);
    if (s->input == INPUT_GROUPS && keeps_old_version(h, s, root)) {
        h->counts.unmigrated++;
    }
    count_reason(h, at.operator_id, message, &place);
    if (rc <= 0) {
        return rc;
    }
    struct route_failure route = {.operator_id = at.operator_id, .segment = segment, .root = root};
    struct buffer *b = begin_dead(h, at.operator_id, &route, message);
    add_element(b, h, at.depth);
    add_position(b, h, root);
    return end_dead(h, b, e);
}

static int reject_record(struct host *h, const struct route_failure *route, struct slice record,
                         const char *message, struct error *e)
{
    uint32_t operator_id = route->operator_id;
    uint64_t offset = record_location_offset(h, route->byte);
    if (is_on_the_way(h, operator_id, ROUTE_NO_SEGMENT, message)) {
        return 0;
    }
    int rc = decide(h, operator_id, message, e);
    count_reason(h, operator_id, message,
                 &(struct record_location){.offset = offset, .record = record});
    if (rc <= 0) {
        return rc;
    }
    struct buffer *b = begin_dead(h, operator_id, route, message);
    add_source(b, h);
    add_number(b, "offset", offset);
    json_add_bytes_member(b, "record", record);
    add_request(b, h, offset);
    return end_dead(h, b, e);
}

int dead_letter_of_record(struct host *h, uint32_t operator_id, uint64_t offset,
                          struct slice record, const char *message, struct error *e)
{
    struct route_failure route = {operator_id, ROUTE_NO_SEGMENT, 0, offset, false};
    return reject_record(h, &route, record, message, e);
}

int dead_letter_of_fault(struct host *h, uint64_t offset, struct slice bytes, const char *message,
                         struct error *e)
{
    struct route_failure route = {0, ROUTE_NO_SEGMENT, 0, offset, true};
    return reject_record(h, &route, bytes, message, e);
}

int dead_letter_of_key(struct host *h, uint32_t stage, struct slice key, const char *message,
                       struct error *e)
{
    int rc = decide_for_key(h, stage, message, e);
    uint32_t operator_id = h->graph->stages[stage].operator_id;
    count_reason(h, operator_id, message, &(struct record_location){.key = key});
    if (host_observer != NULL) {
        host_observer->key_lost(h, operator_id, key, without_segment(message));
    }
    if (rc <= 0) {
        return rc;
    }
    struct buffer *b = begin_dead(h, operator_id, NULL, message);
    add_key(b, key);
    return end_dead(h, b, e);
}

int dead_letter_of_slot(struct host *h, uint32_t stage, uint32_t slot, const char *message,
                        struct error *e)
{
    struct table *t = &h->stages[stage].table;
    const struct keyset_key *key = &t->keys.keys[slot];
    uint32_t head = t->panes == TABLE_KEYS ? 0 : PANE_HEADER_BYTES;
    t->shared.slots[slot].kind = MILL_EMPTY;
    return dead_letter_of_key(h, stage, (struct slice){key->bytes + head, key->size - head},
                              message, e);
}
