#include "runtime/run/recent_file.h"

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

void recent_file_collect(const struct job *job, struct recent_records *recent, struct buffer *into)
{
    OWNED_BUFFER file = {.max = RECENT_FILE_BYTES_MAX};
    recent_file_read(job->data, &file);
    for (uint32_t i = 0; i < job->graph->source_count; i++) {
        uint16_t number = identity_find(&job->identities, IDENTITY_SOURCE, i)->number;
        OWNED_BUFFER text = {.max = 2 * RECENT_RECORDS_BYTES};
        struct slice records = recent_records_copy(recent, i, &text) == 0 && text.size > 0
                                   ? buffer_slice(&text)
                                   : recent_file_find(buffer_slice(&file), number);
        if (records.size > 0 && bytes_add_u16(into, number) == 0) {
            (void)!bytes_add_string(into, records.data, records.size);
        }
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
