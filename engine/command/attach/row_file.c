#include "command/attach/row_file.h"

#include <errno.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/buffer.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/data/json/json_decimals.h"

#define WRAPPER        "{\"tidemill.row\":"
#define ROWS_BYTES_MAX ((uint64_t)4 << 30)

uint64_t row_file_free_space(const char *folder)
{
    struct statvfs disk;
    return statvfs(folder, &disk) == 0 ? disk.f_bavail * disk.f_frsize : UINT64_MAX;
}

int row_file_open(struct row_file *f, const char *folder, struct error *e)
{
    uint64_t half = row_file_free_space(folder) / 2;
    *f = (struct row_file){.path = text_path(folder, "rows.jsonl"),
                           .room = half < ROWS_BYTES_MAX ? half : ROWS_BYTES_MAX};
    f->file = fopen(f->path, "wbe");
    return f->file != NULL ? 0 : error_set_system(e, errno, "cannot make %s", f->path);
}

static void wrap(struct row_file *f, struct slice rows, struct buffer *lines)
{
    while (rows.size > 0) {
        const char *end = memchr(rows.data, '\n', rows.size);
        size_t size = end != NULL ? (size_t)(end - rows.data) : rows.size;
        if (!f->is_in_row) {
            bool may_have_mark =
                end == NULL || memchr(rows.data, JSON_DECIMAL_MARK[0], size) != NULL;
            f->is_wrapping = rows.data[0] != '{' || may_have_mark;
            f->wrapped += f->is_wrapping;
            f->rows++;
            (void)!buffer_append_text(lines, f->is_wrapping ? WRAPPER : "");
        }
        (void)!buffer_append(lines, rows.data, size);
        f->is_in_row = end == NULL;
        if (end == NULL) {
            return;
        }
        (void)!buffer_append_text(lines, f->is_wrapping ? "}\n" : "\n");
        rows = (struct slice){end + 1, rows.size - size - 1};
    }
}

int row_file_add(struct row_file *f, struct slice rows, struct error *e)
{
    OWNED_BUFFER lines = {.max = SIZE_MAX / 2};
    wrap(f, rows, &lines);
    if (lines.size > f->room) {
        return error_set(e, MILL_ELIMIT,
                         "these rows need more than 4 GiB, or than half of the disk's free space");
    }
    f->room -= lines.size;
    return lines.size == 0 || fwrite(lines.data, 1, lines.size, f->file) == lines.size
               ? 0
               : error_set_system(e, errno, "cannot write %s", f->path);
}

int row_file_close(struct row_file *f, int rc, struct error *e)
{
    if (f->file != NULL && fclose(f->file) != 0 && rc == 0) {
        rc = error_set_system(e, errno, "cannot write %s", f->path);
    }
    if (rc != 0) {
        (void)unlink(f->path);
    }
    memory_free(f->path);
    f->path = NULL;
    f->file = NULL;
    return rc;
}
