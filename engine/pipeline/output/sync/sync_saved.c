#include "pipeline/output/sync/sync_saved.h"

#include <inttypes.h>

#include "base/hash.h"
#include "base/text.h"
#include "pipeline/data/json/json.h"

int sync_saved_open(struct sync_saved *s, const struct disk *disk, char *scratch, struct error *e)
{
    s->count = s->hash = 0;
    return sync_file_open(&s->file, disk, scratch, e);
}

int sync_saved_add(struct sync_saved *s, struct slice row, struct error *e)
{
    struct buffer *lines = &s->file.waiting;
    size_t begin = lines->size;
    mill_json_raw(lines, row.data, row.size);
    (void)json_make_utf8(lines, begin);
    for (char *at = lines->data + begin; at < lines->data + lines->size; at++) {
        *at = *at == '\n' || *at == '\r' ? ' ' : *at; /* a column of JSON may keep its blanks */
    }
    json_add_text(lines, "\n");
    s->count++;
    s->hash += hash_bytes(row.data, row.size);
    return sync_file_put(&s->file, e);
}

int sync_saved_keep(struct sync_saved *s, const char *folder, char **path, struct error *e)
{
    struct sync_file *f = &s->file;
    *path = text_format("%s/saved-%016" PRIx64 ".jsonl", folder, s->hash);
    int rc = sync_file_flush(f, e);
    rc = rc == 0 ? disk_sync(f->disk, &f->file, e) : rc;
    rc = rc == 0 ? disk_make_folder_safe(f->disk, folder, e) : rc;
    rc = rc == 0 ? disk_rename(f->disk, f->path, *path, e) : rc;
    return rc == 0 ? disk_sync_folder(f->disk, folder, e) : rc;
}

void sync_saved_close(struct sync_saved *s)
{
    if (s->file.path != NULL) {
        (void)disk_remove(s->file.disk, s->file.path, NULL);
    }
    sync_file_close(&s->file);
}
