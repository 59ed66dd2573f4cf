#include "pipeline/output/kept_rows.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/memory.h"
#include "base/text.h"
#include "pipeline/data/json/json.h"
#include "pipeline/output/outbox_rows.h"
#include "pipeline/output/row_fields.h"

#define LINE_START "{\"row\":"

static char *folder_of(const struct kept_rows *k)
{
    return text_path(k->remote->base.env->data_folder, KEPT_ROWS_FOLDER);
}

/* Sets the row's bit. @return whether the bit was set already */
static bool note_row(struct kept_rows *k, uint64_t row)
{
    bool had_row = row_set_has(k->has_row, row);
    row_set_add(k->has_row, row);
    return had_row;
}

/* Notes which rows the file has. After a power loss, unsynced bytes may have holes, or end within a
 * line. @return the size of the intact lines before the damage */
static size_t read_lines(struct kept_rows *k, struct slice text, uint64_t row_count)
{
    size_t at = 0;
    while (text.size - at > strlen(LINE_START)) {
        const char *line = text.data + at;
        const char *end = memchr(line, '\n', text.size - at);
        if (end == NULL || memchr(line, '\0', (size_t)(end - line)) != NULL ||
            memcmp(line, LINE_START, strlen(LINE_START)) != 0) {
            break;
        }
        char *rest = NULL;
        uint64_t row = strtoull(line + strlen(LINE_START), &rest, 10);
        if (row == 0 || row > row_count || *rest != ',') {
            break;
        }
        note_row(k, row - 1);
        at = (size_t)(end + 1 - text.data);
    }
    return at;
}

/* The checksum is in the name, because a restored backup may reuse the epoch for other rows. */
static int open_file(struct kept_rows *k, const struct manifest *m, struct error *e)
{
    const struct disk *disk = k->remote->base.env->disk;
    OWNED char *folder = folder_of(k);
    OWNED_BUFFER text = {.max = SIZE_MAX / 2};
    struct disk_entry entry = {0};
    k->path = text_format("%s/%010" PRIu64 "-%u-%08" PRIx32 ".json", folder, m->epoch, m->output,
                          (uint32_t)m->checksum);
    k->epoch = m->epoch;
    k->file = (struct disk_file){.fd = -1};
    k->has_row = memory_zero(m->row_count / 8 + 1, 1);
    int rc = disk_make_folder_safe(disk, folder, e);
    rc = rc == 0 ? disk_stat(disk, k->path, &entry, e) : rc;
    rc = rc == 0 && entry.exists ? disk_read(disk, k->path, &text, e) : rc;
    if (rc != 0) {
        return rc;
    }
    size_t size = text.size;
    check(buffer_append_byte(&text, '\0') == 0);
    k->size = read_lines(k, (struct slice){text.data, size}, m->row_count);
    rc = disk_open(disk, k->path, entry.exists ? DISK_UPDATE : DISK_CREATE, &k->file, e);
    rc = rc == 0 && k->size < size ? disk_truncate(disk, &k->file, k->size, e) : rc;
    return rc == 0 ? disk_sync_folder(disk, folder, e) : rc;
}

static void close_file(struct kept_rows *k)
{
    disk_close(k->remote->base.env->disk, &k->file);
    memory_free(k->path);
    memory_free(k->has_row);
    *k = (struct kept_rows){.remote = k->remote};
}

int kept_rows_finish(struct kept_rows *k, struct error *e)
{
    if (k->path == NULL) {
        return 0;
    }
    int rc = disk_sync(k->remote->base.env->disk, &k->file, e);
    if (rc == 0) {
        OWNED char *folder = folder_of(k);
        row_counts_add_refused(&k->remote->counts, k->remote->base.graph, k->added, k->reason,
                               folder);
    }
    close_file(k);
    return rc;
}

static void add_text(struct buffer *line, const char *before, const char *text)
{
    struct mill_cell value = cell_bytes(MILL_STRING, slice_of(text));
    json_add_text(line, before);
    row_fields_add_json(&value, line);
}

static int append(struct kept_rows *k, uint64_t row, struct slice data, const char *reason,
                  struct error *e)
{
    OWNED_BUFFER line = {.max = SIZE_MAX / 2};
    json_add_text(&line, LINE_START);
    mill_json_uint64(&line, row + 1);
    add_text(&line, ",\"output\":", k->remote->name);
    json_add_text(&line, ",\"epoch\":");
    mill_json_uint64(&line, k->epoch);
    add_text(&line, ",\"reason\":", reason);
    json_add_bytes_member(&line, "data", data);
    json_add_text(&line, "}\n");
    int rc = disk_write(k->remote->base.env->disk, &k->file, line.data, line.size, k->size, e);
    if (rc != 0) {
        k->has_row[row / 8] &= (uint8_t) ~(1 << row % 8);
        return rc;
    }
    k->size += line.size;
    k->added++;
    return 0;
}

int kept_rows_add(struct kept_rows *k, const struct manifest *m, uint64_t row, struct slice data,
                  const char *reason, struct error *e)
{
    check(row < m->row_count);
    char why[ROW_REASON_BYTES]; /* the reason may be e's message */
    snprintf(why, sizeof why, "%s", reason);
    int rc = k->epoch == m->epoch ? 0 : kept_rows_finish(k, e);
    if (rc == 0 && k->path == NULL && (rc = open_file(k, m, e)) != 0) {
        close_file(k);
    }
    if (rc != 0 || note_row(k, row)) {
        return rc;
    }
    memcpy(k->reason, why, sizeof why);
    return append(k, row, data, why, e);
}
