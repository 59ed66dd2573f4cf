#include "pipeline/script/recent_records.h"

#include <string.h>

#include "base/lock.h"
#include "pipeline/source/requests.h"

void recent_records_init(struct recent_records *l)
{
    pthread_mutex_init(&l->lock, NULL);
    for (uint32_t i = 0; i < LIMIT_SOURCES_MAX; i++) {
        buffer_init(&l->heads[i], RECENT_RECORDS_BYTES);
        buffer_init(&l->texts[i], RECENT_RECORDS_BYTES);
    }
}

void recent_records_deinit(struct recent_records *l)
{
    for (uint32_t i = 0; i < LIMIT_SOURCES_MAX; i++) {
        buffer_deinit(&l->heads[i]);
        buffer_deinit(&l->texts[i]);
    }
    pthread_mutex_destroy(&l->lock);
}

void recent_records_clear(struct recent_records *l)
{
    LOCKED(&l->lock);
    for (uint32_t i = 0; i < LIMIT_SOURCES_MAX; i++) {
        buffer_clear(&l->heads[i]);
        buffer_clear(&l->texts[i]);
    }
}

static void keep(struct buffer *b, struct slice bytes)
{
    buffer_clear(b);
    if (buffer_append(b, bytes.data, bytes.size) != 0) {
        buffer_clear(b);
    }
}

/* Returns the last whole lines of a text, at most RECENT_RECORDS_BYTES. */
static struct slice tail_of(struct slice text)
{
    if (text.size <= RECENT_RECORDS_BYTES) {
        return text;
    }
    const char *from = text.data + text.size - RECENT_RECORDS_BYTES;
    const char *end = memchr(from, '\n', RECENT_RECORDS_BYTES - 1);
    size_t skipped = end == NULL ? text.size : (size_t)(end - text.data) + 1;
    return slice_after(text, skipped);
}

void recent_records_note(struct recent_records *l, uint32_t source, struct slice lines)
{
    if (lines.size > 0 && pthread_mutex_trylock(&l->lock) == 0) {
        keep(&l->texts[source], tail_of(lines));
        pthread_mutex_unlock(&l->lock);
    }
}

void recent_records_note_messages(struct recent_records *l, uint32_t source,
                                  const struct messages *m)
{
    if (pthread_mutex_trylock(&l->lock) == 0) {
        messages_pack(m, &l->texts[source]);
        pthread_mutex_unlock(&l->lock);
    }
}

void recent_records_note_requests(struct recent_records *l, uint32_t source,
                                  struct source_reader *reader, struct slice lines, uint64_t offset)
{
    if (lines.size > 0 && pthread_mutex_trylock(&l->lock) == 0) {
        requests_pack(reader, lines, offset, &l->texts[source]);
        pthread_mutex_unlock(&l->lock);
    }
}

void recent_records_note_header(struct recent_records *l, uint32_t source, struct slice head)
{
    if (pthread_mutex_trylock(&l->lock) == 0) {
        keep(&l->heads[source], head);
        pthread_mutex_unlock(&l->lock);
    }
}

int recent_records_copy(struct recent_records *l, uint32_t source, struct buffer *into)
{
    const struct buffer *head = &l->heads[source];
    const struct buffer *text = &l->texts[source];
    LOCKED(&l->lock);
    int rc = text->size == 0 ? 0 : buffer_append(into, head->data, head->size);
    return rc == 0 ? buffer_append(into, text->data, text->size) : rc;
}

int recent_records_copy_header(struct recent_records *l, uint32_t source, struct buffer *into)
{
    LOCKED(&l->lock);
    return buffer_append(into, l->heads[source].data, l->heads[source].size);
}
