#include "pipeline/data/messages.h"

#include <string.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/search.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/msgpack_member.h"
#include "pipeline/data/words.h"

#define KEPT_BYTES_MAX   (4 * LIMIT_CHUNK_BYTES)
#define PACKED_BYTES_MAX 64 /* of a message, besides its strings */

void messages_init(struct messages *m)
{
    *m = (struct messages){.text = {.max = UINT32_MAX}, .extras = {.max = UINT32_MAX}};
}

void messages_deinit(struct messages *m)
{
    memory_free(m->entries);
    buffer_deinit(&m->text);
    buffer_deinit(&m->extras);
}

void messages_clear(struct messages *m)
{
    m->count = 0;
    buffer_trim(&m->text, KEPT_BYTES_MAX);
    buffer_trim(&m->extras, KEPT_BYTES_MAX);
}

bool messages_are_full(const struct messages *m)
{
    return m->count == LIMIT_CHUNK_RECORDS_MAX ||
           m->text.size + m->extras.size >= LIMIT_CHUNK_BYTES;
}

/* Leaves room for a line end and the padding. */
static inline void append(struct buffer *b, struct slice bytes)
{
    size_t room = bytes.size + 1 + LIMIT_TEXT_PADDING;
    if (b->capacity - b->size < room) {
        int rc = buffer_reserve(b, room);
        check(rc == 0);
    }
    if (bytes.size > 0) {
        memcpy(b->data + b->size, bytes.data, bytes.size);
        b->size += bytes.size;
    }
}

static void add_entry(struct messages *m, const struct message *message)
{
    if (m->count == m->capacity) {
        m->entries = memory_room(m->entries, m->count, &m->capacity, sizeof *m->entries);
    }
    m->entries[m->count++] = (struct message_entry){
        .offset = message->offset,
        .time_ms = message->time_ms,
        .raw_hash = message->raw_hash,
        .at = (uint32_t)m->text.size,
        .size = (uint32_t)message->value.size,
        .extras_at = (uint32_t)m->extras.size,
        .key_size = (uint32_t)message->key.size,
        .headers_size = (uint32_t)message->headers.size,
        .has_value = message->value.data != NULL,
        .has_key = message->key.data != NULL,
        .has_fault = message->fault != NULL,
    };
}

static struct message too_large(const struct message *message)
{
    size_t size = message->value.size;
    return (struct message){
        .offset = message->offset,
        .time_ms = message->time_ms,
        .raw_hash = message->raw_hash,
        .value = {message->value.data, size < MESSAGE_HEADER_BYTES ? size : MESSAGE_HEADER_BYTES},
        .fault = "the message is larger than 16 MiB",
    };
}

void messages_add(struct messages *m, const struct message *message)
{
    struct message head;
    if (message->value.size + message->key.size + message->headers.size > LIMIT_RECORD_BYTES_MAX) {
        head = too_large(message);
        message = &head;
    }
    add_entry(m, message);
    append(&m->text, message->value);
    m->text.data[m->text.size++] = '\n';
    append(&m->extras, message->key);
    append(&m->extras, message->headers);
    if (message->fault != NULL) {
        append(&m->extras, (struct slice){message->fault, strlen(message->fault) + 1});
    }
}

struct message messages_get(const struct messages *m, uint32_t index)
{
    const struct message_entry *entry = &m->entries[index];
    const char *key = m->extras.data + entry->extras_at;
    const char *headers = key + entry->key_size;
    return (struct message){
        .offset = entry->offset,
        .time_ms = entry->time_ms,
        .raw_hash = entry->raw_hash,
        .value = {entry->has_value ? m->text.data + entry->at : NULL, entry->size},
        .key = {entry->has_key ? key : NULL, entry->key_size},
        .headers = {headers, entry->headers_size},
        .fault = entry->has_fault ? headers + entry->headers_size : NULL,
    };
}

uint32_t messages_find(const struct messages *m, size_t at, uint32_t guess)
{
    if (guess < m->count && m->entries[guess].at == at) {
        return guess;
    }
    return SEARCH_LAST(i, m->count, m->entries[i].at <= at);
}

/* --- as a batch --- */

static void pack_message(const struct messages *m, uint32_t index, struct buffer *b)
{
    struct message message = messages_get(m, index);
    msgpack_add_optional(b, m->topic);
    mill_pack_number(b, m->partition);
    mill_pack_number(b, (double)message.offset);
    mill_pack_number(b, (double)message.time_ms);
    msgpack_add_optional(b, message.value);
    msgpack_add_optional(b, message.key);
    msgpack_add_optional(b, message.headers);
}

void messages_pack(const struct messages *m, struct buffer *into)
{
    uint32_t first = m->count;
    for (size_t size = 1; first > 0; first--) {
        const struct message_entry *e = &m->entries[first - 1];
        size += PACKED_BYTES_MAX + m->topic.size + e->size + e->key_size + e->headers_size;
        if (size > into->max) {
            break;
        }
    }
    buffer_clear(into);
    (void)!buffer_append_byte(into, MESSAGES_PACKED);
    for (uint32_t i = first; i < m->count; i++) {
        if (!m->entries[i].has_fault) {
            pack_message(m, i, into);
        }
    }
}

/* Invalid msgpack ends the batch. */
static struct mill_cell next_cell(struct slice batch, size_t *at)
{
    struct slice value = msgpack_next(batch, at);
    *at = value.size > 0 ? *at : batch.size;
    return value.size > 0 ? cell_of_msgpack(value) : (struct mill_cell){.kind = MILL_EMPTY};
}

static struct slice next_bytes(struct slice batch, size_t *at)
{
    struct mill_cell c = next_cell(batch, at);
    return c.kind == MILL_STRING ? (struct slice){c.ptr, c.len} : (struct slice){NULL, 0};
}

static int64_t next_number(struct slice batch, size_t *at)
{
    struct mill_cell c = next_cell(batch, at);
    return c.kind == MILL_NUMBER && c.num >= 0 && c.num <= 0x1p53 ? (int64_t)c.num : -1;
}

/* @return false if the message belongs to another partition, and was not read */
static bool unpack_message(struct messages *m, struct slice batch, size_t *at)
{
    size_t begin = *at;
    struct slice topic = next_bytes(batch, at);
    int32_t partition = (int32_t)next_number(batch, at);
    if (m->count > 0 && (partition != m->partition || !slice_equal(topic, m->topic))) {
        *at = begin;
        return false;
    }
    m->topic = topic;
    m->partition = partition;
    struct message message = {.offset = (uint64_t)next_number(batch, at)};
    message.time_ms = next_number(batch, at);
    message.value = next_bytes(batch, at);
    message.key = next_bytes(batch, at);
    message.headers = next_bytes(batch, at);
    messages_add(m, &message);
    return true;
}

static void unpack_line(struct messages *m, struct slice batch, size_t *at)
{
    struct mill_slice line;
    size_t size = batch.size - *at;
    (void)lines_split(batch.data + *at, &size, &line, 1);
    m->topic = (struct slice){"", 0};
    m->partition = 0;
    messages_add(m, &(struct message){.offset = *at, .time_ms = -1, .value = {line.ptr, line.len}});
    *at += size;
}

bool messages_unpack(struct messages *m, struct slice batch, size_t *at)
{
    bool is_packed = batch.size > 0 && (uint8_t)batch.data[0] == MESSAGES_PACKED;
    *at += is_packed && *at == 0;
    messages_clear(m);
    while (*at < batch.size && !messages_are_full(m)) {
        if (!is_packed) {
            unpack_line(m, batch, at);
        } else if (!unpack_message(m, batch, at)) {
            break;
        }
    }
    return m->count > 0;
}
