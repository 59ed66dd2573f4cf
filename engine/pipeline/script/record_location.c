#include "pipeline/script/record_location.h"

#include <stdio.h>
#include <string.h>

#include "base/buffer.h"
#include "base/clock.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/secret.h"
#include "base/text.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/utf8.h"
#include "pipeline/data/words.h"
#include "pipeline/source/reader.h"

#define LONG_US       100000
#define KEY_BYTES_MAX ((size_t)8 * LIMIT_KEY_BYTES_MAX) /* as JSON */

uint64_t record_location_offset(const struct host *h, uint64_t byte)
{
    const struct messages *m = h->position.messages;
    return m == NULL ? byte
                     : m->entries[messages_find(m, byte - h->position.text_offset, 0)].offset;
}

struct record_location record_location_find(const struct host *h, uint32_t index)
{
    struct record_location p = {0};
    const struct host_position *at = &h->position;
    switch (at->input) {
    case INPUT_LINES:
    case INPUT_RECORDS:
        p.record = (struct slice){h->input.lines[index].ptr, h->input.lines[index].len};
        p.offset =
            record_location_offset(h, at->text_offset + (uint64_t)(p.record.data - at->text));
        break;
    case INPUT_WORDS:
        p.record = splitter_line(at->splitter, index, &p.ordinal);
        p.offset = at->text_offset + (uint64_t)(p.record.data - at->text);
        p.has_ordinal = true;
        break;
    case INPUT_CELLS:
        p.offset = at->text_offset;
        p.ordinal = at->cells_before + index;
        p.has_ordinal = true;
        break;
    case INPUT_GROUPS:
        p.key = (struct slice){h->chunk.groups[index].key, h->chunk.groups[index].key_len};
        p.key_operator = h->graph->stages[at->source].operator_id;
        break;
    case INPUT_TEE:
        break;
    }
    return p;
}

uint32_t record_location_root(const struct host *h, uint32_t segment)
{
    const struct graph_segment *s = &h->graph->segments[segment];
    return s->input == INPUT_TEE ? h->tees[s->from].origin[h->control.i] : h->control.i;
}

static struct mill_slice lua_slice_of(const char *text)
{
    return (struct mill_slice){.ptr = text, .len = text == NULL ? 0 : (uint32_t)strlen(text)};
}

uint32_t mill_source(const struct mill_control *c, struct mill_slice *name, double *offset)
{
    const struct host *h = c->host;
    if (h == NULL || h->position.segment == HOST_RUNS_NOTHING) {
        return MILL_NO_RECORD;
    }
    if (h->position.input == INPUT_GROUPS || h->position.partition_name == NULL) {
        return MILL_SHUFFLED;
    }
    struct record_location place =
        record_location_find(h, record_location_root(h, h->position.segment));
    *name = lua_slice_of(h->position.partition_name);
    *offset = (double)place.offset;
    if (h->position.input == INPUT_CELLS) {
        *offset += place.ordinal;
    }
    return MILL_HAS_SOURCE;
}

/* This may read all of the file before the record. That is not the work of the script's function,
 * so after a long search the function's deadline begins again. */
static double find_line(struct host *h, uint64_t offset)
{
    struct source_reader *reader = h->position.reader;
    int64_t begun_us = clock_elapsed_us();
    watch_allow_all(&h->watch);
    double line = (double)reader->ops->line(reader, offset);
    h->control.call += clock_elapsed_us() - begun_us > LONG_US;
    watch_allow(&h->watch, h->graph->options.deadline_ms);
    return line;
}

uint32_t mill_origin(const struct mill_control *c, struct mill_place *place)
{
    struct mill_slice name;
    uint32_t found = mill_source(c, &name, &place->offset);
    if (found != MILL_HAS_SOURCE) {
        return found;
    }
    struct host *h = c->host;
    const struct host_position *at = &h->position;
    const struct graph_operator *o =
        &h->graph->operators[h->graph->sources[at->source].operator_id];
    const struct source_reader_ops *reader = at->reader->ops;
    uint64_t offset = (uint64_t)place->offset;
    bool is_file = reader->line != NULL;
    place->source = lua_slice_of(o->name != NULL ? o->name : o->kind);
    place->file = is_file ? name : lua_slice_of(NULL);
    place->line = is_file ? find_line(h, offset) : 0;
    place->client = reader->client != NULL ? (double)reader->client(at->reader, offset) : 0;
    place->batch = reader->counts_batches ? (double)at->text_offset + 1 : 0;
    place->offset -= reader->counts_batches ? (double)at->text_offset : 0;
    return found;
}

bool mill_message_get(const struct mill_control *c, struct mill_message *found)
{
    const struct host *h = c->host;
    const struct messages *all = h->position.messages;
    if (all == NULL || !h->graph->sources[h->position.source].has_messages) {
        return false;
    }
    uint32_t row = record_location_root(h, h->position.segment);
    size_t at = (size_t)(h->input.lines[row].ptr - h->position.text);
    struct message m = messages_get(all, messages_find(all, at, row));
    *found = (struct mill_message){
        .topic = {.ptr = all->topic.data, .len = (uint32_t)all->topic.size},
        .key = {.ptr = m.key.data, .len = (uint32_t)m.key.size},
        .headers = {.ptr = m.headers.data, .len = (uint32_t)m.headers.size},
        .time_ms = (double)m.time_ms,
        .partition = all->partition,
        .has_key = m.key.data != NULL,
        .has_value = m.value.data != NULL,
    };
    return true;
}

struct slice record_location_request(const struct host *h, uint64_t offset)
{
    struct source_reader *reader = h->position.reader;
    bool has_requests = reader != NULL && reader->ops->request != NULL;
    return has_requests ? reader->ops->request(reader, offset) : (struct slice){NULL, 0};
}

bool mill_request_get(const struct mill_control *c, struct mill_slice *request)
{
    const struct host *h = c->host;
    const struct graph_source *source = &h->graph->sources[h->position.source];
    if (!source->is_received || !settings_flag(&source->settings, "has_requests")) {
        return false;
    }
    uint32_t row = record_location_root(h, h->position.segment);
    struct slice found = record_location_request(h, record_location_find(h, row).offset);
    *request = (struct mill_slice){.ptr = found.data, .len = (uint32_t)found.size};
    return true;
}

/* The key as JSON. @owns the caller */
static char *key_text(struct slice key)
{
    OWNED_BUFFER b = {.max = KEY_BYTES_MAX};
    bool is_whole = json_add_key(&b, key.data, key.size) == 0 && !b.failed;
    OWNED char *text = memory_copy(b.data, is_whole ? b.size : 0);
    return secret_hide_quoted(text);
}

/* @return how many of a record's first `size` bytes come before any secret */
static size_t size_before_secret(struct slice record, size_t size)
{
    size_t searched = size + 8 * KIB; /* a secret may begin in the head, and end after it */
    OWNED char *text = memory_copy(record.data, record.size < searched ? record.size : searched);
    OWNED char *shown = secret_hide_quoted(text);
    for (size_t at = 0; at < size && text[at] != '\0'; at++) {
        if (shown[at] != text[at]) {
            return at;
        }
    }
    return size;
}

static void fill_in(const struct host *h, const struct record_location *place,
                    struct reason_location *first)
{
    *first = (struct reason_location){.epoch = h->epoch.number,
                                      .order = h->rows[h->graph->dead_letters].order,
                                      .source = REASON_NO_SOURCE};
    if (place->key.size > 0) {
        first->name = key_text(place->key);
        return;
    }
    if (h->position.input == INPUT_GROUPS) {
        return; /* one row for the whole batch has no key */
    }
    /* Between the lines of a record, the input may have other line ends, or other records. */
    size_t head = place->record.size < REASON_HEAD_BYTES ? place->record.size : REASON_HEAD_BYTES;
    const char *newline = head == 0 ? NULL : memchr(place->record.data, '\n', head);
    head = newline == NULL ? head : (size_t)(newline - place->record.data);
    head = head == 0 ? 0 : size_before_secret(place->record, head);
    first->source = h->position.source;
    first->partition = h->position.partition;
    first->offset = place->offset;
    first->ordinal = place->ordinal;
    first->name = memory_text(h->position.partition_name);
    first->head_size = (uint32_t)head;
    memory_put(first->head, place->record.data, first->head_size);
}

void record_location_keep(struct host *h, const struct record_location *place)
{
    memory_free(h->failure.at.name);
    fill_in(h, place, &h->failure.at);
}

void record_location_count(struct host *h, enum reason_kind kind, uint32_t operator_id,
                           const char *message, const struct record_location *place)
{
    if (operator_id == 0) {
        uint32_t from = h->position.source;
        operator_id = h->position.input == INPUT_GROUPS ? h->graph->stages[from].operator_id
                                                        : h->graph->sources[from].operator_id;
    }
    struct reason *reason = reasons_count(&h->counts.reasons, kind, operator_id, message, NULL);
    if (reason == NULL) {
        return;
    }
    fill_in(h, place, &reason->first);
    /* The script may have changed the key since the last shuffle. */
    bool has_failed = kind == REASON_DEAD_LETTER || kind == REASON_SKIPPED;
    bool is_earlier = place->key_operator != 0 && place->key_operator != operator_id;
    if (has_failed && is_earlier && place->key.size > 0) {
        snprintf(reason->first.advice, sizeof reason->first.advice, "the key shown is from %s",
                 h->graph->operators[place->key_operator].label);
    }
}

void record_location_count_untimely(struct host *h, uint32_t stage, struct slice key,
                                    uint64_t count, const char *message)
{
    struct reason *reason =
        reasons_count_many(&h->counts.reasons, REASON_UNTIMELY, h->graph->stages[stage].operator_id,
                           message, NULL, count);
    if (reason != NULL) {
        fill_in(h, &(struct record_location){.key = key}, &reason->first);
    }
}

/* JSON that is not UTF-8 is a dead letter already, so it needs no second look, only advice. */
static void advise_dead_letters(struct host *h, struct slice text)
{
    for (uint32_t i = 0; i < h->counts.reasons.count; i++) {
        struct reason_location *first = &h->counts.reasons.items[i].first;
        if (first->advice[0] == '\0' && first->source == h->position.source &&
            strcmp(h->counts.reasons.items[i].text, "invalid UTF-8") == 0) {
            encoding_advise(ENCODING_NOT_UTF8, text, NULL, first->advice);
        }
    }
}

static void count_lines(struct host *h, enum encoding_fault fault, struct slice text,
                        const char *given)
{
    struct reasons *reasons = &h->counts.reasons;
    uint32_t source = h->graph->sources[h->position.source].operator_id;
    enum reason_kind kind = fault == ENCODING_NOT_UTF8 ? REASON_BYTES : REASON_ENCODING;
    OWNED char *why = text_format("its text %s", encoding_fault_text(fault));
    struct record_location place = {.offset = UINT64_MAX};
    for (struct slice rest = text; encoding_next_line(fault, &rest, &place.record);) {
        uint64_t before = place.offset;
        uint64_t byte = h->position.text_offset + (uint64_t)(place.record.data - h->position.text);
        place.offset = record_location_offset(h, byte); /* a message may have many lines */
        struct reason *reason =
            place.offset == before ? NULL : reasons_count(reasons, kind, source, why, NULL);
        if (reason != NULL) {
            fill_in(h, &place, &reason->first);
            encoding_advise(fault, text, given, reason->first.advice);
        }
    }
}

void record_location_check_text(struct host *h, struct slice text)
{
    const struct graph_source *source = &h->graph->sources[h->position.source];
    const char *given = settings_text(&source->settings, "encoding");
    bool is_checked = source->format->checks_utf8;
    if (is_checked) {
        advise_dead_letters(h, text);
    }
    if (source->format->is_binary || (is_checked && given == NULL)) {
        return;
    }
    enum encoding_fault fault = encoding_check(text, given);
    if (fault != ENCODING_FITS && !(is_checked && fault == ENCODING_NOT_UTF8)) {
        count_lines(h, fault, text, given);
    }
}

/* Returns and resets the outputs' counts of repaired text. Dead letters do not count: they show
 * such bytes as base64. */
static uint64_t take_repaired(struct host *h)
{
    uint64_t repaired = 0;
    for (uint32_t i = 0; i < h->graph->output_count; i++) {
        repaired += i == h->graph->dead_letters ? 0 : h->rows[i].repaired;
        h->rows[i].repaired = 0;
    }
    return repaired;
}

/* Whether a key or a binary record has text that is not UTF-8. Its encoded bytes differ from its
 * text, so it is converted to JSON first. */
static bool shows_bytes(const struct host *h, const struct record_location *place,
                        struct buffer *json)
{
    buffer_clear(json);
    if (place->key.size > 0) {
        (void)json_add_key(json, place->key.data, place->key.size);
    } else if (place->record.size > 0) {
        struct decoder *d = h->chunk.records[h->position.source]->decoder;
        d->ops->to_json(d, place->record, json);
    }
    return json->size > 0 && !json->failed && !utf8_is_valid(json->data, json->size);
}

void record_location_count_bytes(struct host *h, uint32_t count)
{
    enum graph_input input = h->position.input;
    if (take_repaired(h) == 0 ||
        (input != INPUT_GROUPS &&
         (input != INPUT_RECORDS || !h->graph->sources[h->position.source].format->is_binary))) {
        return;
    }
    OWNED_BUFFER json = {.max = (size_t)8 * LIMIT_RECORD_BYTES_MAX};
    for (uint32_t i = 0; i < count; i++) {
        struct record_location place = record_location_find(h, i);
        if (shows_bytes(h, &place, &json)) {
            record_location_count(h, REASON_BYTES, 0, "its text is not UTF-8", &place);
        }
    }
}

#define ANY UINT32_MAX

static void mark_key(const struct host *h, uint32_t index, struct host_skip *skip)
{
    const struct mill_group *g = &h->chunk.groups[index];
    skip->has_key = true;
    skip->ordinal = g->ordinal;
    skip->key = memory_copy(g->key, g->key_len);
    skip->key_size = g->key_len;
}

static void mark_record(const struct host *h, uint32_t index, struct host_skip *skip)
{
    struct record_location p = record_location_find(h, index);
    skip->partition = h->position.partition;
    skip->offset = p.offset;
    skip->ordinal = p.has_ordinal ? p.ordinal : ANY;
}

void skip_mark(struct host *h, uint32_t segment)
{
    const struct graph_segment *s = &h->graph->segments[segment];
    struct graph_location at = graph_location_of(h->graph, s, &h->control);
    struct host_skip *skip = &h->failure.expired;
    uint32_t root = record_location_root(h, segment);
    memory_free(skip->key);
    /* If the record was only being read, no function is to blame: the next run may be faster. */
    *skip = (struct host_skip){.operator_id = at.doing == DOING_OPERATOR ? at.operator_id : 0,
                               .source = h->position.source};
    memset(skip->element, 0xff, sizeof skip->element);
    if (h->position.input == INPUT_GROUPS) {
        mark_key(h, root, skip);
        return;
    }
    mark_record(h, root, skip);
    if (s->input != INPUT_TEE) {
        memcpy(skip->element, h->control.j, at.depth * sizeof skip->element[0]);
    }
}

static bool is_of_input(const struct host *h, const struct host_skip *skip)
{
    bool by_key = h->position.input == INPUT_GROUPS;
    return skip->has_key == by_key && skip->source == h->position.source &&
           (by_key || skip->partition == h->position.partition);
}

bool skip_is_possible(const struct host *h)
{
    for (uint32_t i = 0; i < h->epoch.skip_count; i++) {
        if (is_of_input(h, &h->epoch.skips[i])) {
            return true;
        }
    }
    return false;
}

static bool names(const struct host *h, const struct host_skip *skip, uint32_t index)
{
    if (skip->has_key) {
        const struct mill_group *g = &h->chunk.groups[index];
        return g->ordinal == skip->ordinal && g->key_len == skip->key_size &&
               memcmp(g->key, skip->key, skip->key_size) == 0;
    }
    struct record_location p = record_location_find(h, index);
    return p.offset == skip->offset && (skip->ordinal == ANY || skip->ordinal == p.ordinal);
}

const struct host_skip *skip_find(const struct host *h, uint32_t index)
{
    for (uint32_t i = 0; i < h->epoch.skip_count; i++) {
        const struct host_skip *skip = &h->epoch.skips[i];
        if (is_of_input(h, skip) && names(h, skip, index)) {
            return skip;
        }
    }
    return NULL;
}
