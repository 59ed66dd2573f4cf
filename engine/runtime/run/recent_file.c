#include "runtime/run/recent_file.h"

#include <string.h>

#include "base/text.h"
#include "job/past/folder.h"
#include "job/past/past.h"

#define PATH "past/recent"

void recent_file_read(const struct data_folder *d, struct buffer *into)
{
    struct error ignored;
    OWNED char *path = d->in_memory ? NULL : text_path(d->path, PATH);
    if (path != NULL && disk_read(&disk_real, path, into, &ignored) != 0) {
        buffer_clear(into);
    }
}

struct slice recent_file_find(struct slice file, uint16_t source)
{
    struct reader in;
    reader_init(&in, file.size > 0 ? file.data : "", file.size);
    while (reader_left(&in) > 0 && !in.failed) {
        uint16_t number = reader_u16(&in);
        struct slice records = reader_string(&in);
        if (number == source && !in.failed) {
            return records;
        }
    }
    return (struct slice){"", 0};
}

/* Return the part of a file's records that can stand before those in memory. A short run would
 * else leave too few. Both begin with a header of `head` bytes. */
static struct slice find_older(struct slice stored, struct slice now, size_t head)
{
    if (stored.size < head || memcmp(stored.data, now.data, head) != 0) {
        return (struct slice){now.data, head};
    }
    const char *first = now.data + head;
    const char *end = memchr(first, '\n', now.size - head);
    size_t size = end == NULL ? now.size - head : (size_t)(end - first) + 1;
    const char *same = memmem(stored.data + head, stored.size - head, first, size);
    bool is_record = same != NULL && (same == stored.data + head || same[-1] == '\n');
    stored.size = is_record ? (size_t)(same - stored.data) : stored.size;
    return stored.size + now.size <= 2 * RECENT_RECORDS_BYTES ? stored
                                                              : (struct slice){now.data, head};
}

static void add_source(struct recent_records *recent, uint32_t source, struct slice stored,
                       struct buffer *into)
{
    OWNED_BUFFER head = {.max = 2 * RECENT_RECORDS_BYTES};
    OWNED_BUFFER now = {.max = 2 * RECENT_RECORDS_BYTES};
    if (recent_records_copy_header(recent, source, &head) != 0 ||
        recent_records_copy(recent, source, &now) != 0 || now.size <= head.size) {
        (void)!bytes_add_string(into, stored.data, stored.size);
        return;
    }
    struct slice older = find_older(stored, buffer_slice(&now), head.size);
    (void)!bytes_add_u32(into, (uint32_t)(older.size + now.size - head.size));
    (void)!buffer_append(into, older.data, older.size);
    (void)!buffer_append(into, now.data + head.size, now.size - head.size);
}

void recent_file_collect(const struct job *job, struct recent_records *recent, struct buffer *into)
{
    OWNED_BUFFER file = {.max = RECENT_FILE_BYTES_MAX};
    recent_file_read(job->data, &file);
    for (uint32_t i = 0; i < job->graph->source_count; i++) {
        uint16_t number = identity_find(&job->identities, IDENTITY_SOURCE, i)->number;
        (void)!bytes_add_u16(into, number);
        add_source(recent, i, recent_file_find(buffer_slice(&file), number), into);
    }
}

void recent_file_save(const struct job *job, struct recent_records *recent)
{
    if (!past_figures(job->data->past).is_kept) {
        return;
    }
    OWNED_BUFFER file = {.max = RECENT_FILE_BYTES_MAX};
    OWNED char *path = text_path(job->data->path, PATH);
    struct error ignored;
    recent_file_collect(job, recent, &file);
    if (file.size > 0) {
        (void)past_write_private_file(path, file.data, file.size, &ignored);
    }
}
