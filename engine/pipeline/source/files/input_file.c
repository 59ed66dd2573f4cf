#include "pipeline/source/files/input_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/hash.h"
#include "base/memory.h"
#include "base/min_max.h"
#include "pipeline/source/files/file_name.h"

struct file_reading file_reading_of(const struct graph_source *graph)
{
    return (struct file_reading){
        .encoding = settings_text(&graph->settings, "encoding"),
        .is_binary = graph->format->is_binary,
    };
}

static enum input_opening fail_to_read(const char *path, struct error *e)
{
    error_set_system(e, errno, "cannot read %s", path);
    return INPUT_UNREADABLE;
}

static enum input_opening fail_as_rewritten(const char *path, struct error *e)
{
    error_set(e, MILL_ENOENT, "%s was rewritten after it was listed", path);
    return INPUT_REWRITTEN;
}

static enum input_opening compare(const struct known_file *known, const char *path,
                                  const void *head, uint64_t size, struct error *e)
{
    switch (known_file_judge(known, head, size)) {
    case FILE_SAME:
        return INPUT_OPENED;
    case FILE_ANOTHER:
        return fail_as_rewritten(path, e);
    case FILE_SMALLER:
        break;
    }
    error_set(e, MILL_EREFUSED,
              "%s has %llu bytes now, and %llu were already read; --reread %s reads it again from "
              "its start, --skip-file %s leaves it out",
              path, (unsigned long long)size, (unsigned long long)known_file_read(known), path,
              path);
    return INPUT_SHRUNK;
}

uint64_t input_file_tail(const struct input_file *file, uint64_t offset)
{
    char bytes[FILE_TAIL_BYTES];
    size_t size = file_tail_size(offset);
    size_t got = 0;
    bool is_read =
        size > 0 && file_read(file->fd, bytes, size, offset - size, &got) == 0 && got == size;
    return is_read ? file_tail_of(bytes, size) : 0;
}

/* Are the last bytes that were read still the same? */
static bool is_tail_equal(const struct input_file *file, const struct known_file *known)
{
    bool is_known = known->tail != 0 && (known->flags & (FILE_PACKED | FILE_NEVER)) == 0;
    return !is_known || input_file_tail(file, known->offset) == known->tail;
}

/* If the head has no line feed, more text is needed to tell how lines end. */
static struct file_format detect_with_more(const struct input_file *file)
{
    OWNED char *text = memory_alloc(FILE_FORMAT_BYTES);
    size_t size = 0;
    int rc = file_read(file->fd, text, FILE_FORMAT_BYTES, 0, &size);
    return file_format_find(text, rc == 0 ? size : 0, &file->reading);
}

/* After a crash, a file may have its size and name but not its bytes. */
static bool is_blank(const char *path, const char *head, size_t size)
{
    return file_name_is_packed(path) && memchr(head, '\0', size) != NULL;
}

static void take_format(struct input_file *file, const char *path, struct known_file *known,
                        const char *head, size_t size)
{
    file->format = file_format_find(head, size, &file->reading);
    if (file->format.kind == FILE_OLD_MAC && size == FILE_HEAD_BYTES) {
        file->format = detect_with_more(file);
    }
    const char *name = (known->flags & FILE_OBJECT) != 0 ? known->name : path;
    if (file->format.kind == FILE_PLAIN && is_blank(name, head, size)) {
        file->format = (struct file_format){.kind = FILE_OTHER,
                                            .what = "damaged",
                                            .advice = "it does not begin like a compressed file"};
    }
    file->is_open = file_format_is_open(head, size);
    known_file_take_format(known, file->format.kind);
    file->is_packed = (known->flags & FILE_PACKED) != 0;
    file->read = known->packed_size;
    file->size = known->size;
}

enum input_opening input_file_check(struct input_file *file, const char *path,
                                    struct known_file *known, struct error *e)
{
    struct listed_file now;
    char head[FILE_HEAD_BYTES];
    size_t head_size = 0;
    int rc = file_fstat(file->fd, &now);
    bool has_identity = rc == 0 && (known->flags & FILE_OBJECT) == 0;
    if (rc == MILL_ENOENT ||
        (has_identity && !file_identity_equal(&now.identity, &known->identity))) {
        error_set(e, MILL_ENOENT, "%s is another file now", path);
        return INPUT_GONE;
    }
    if (rc != 0 || file_read(file->fd, head, sizeof head, 0, &head_size) != 0) {
        return fail_to_read(path, e);
    }
    file->has_changed = now.size != known->size || now.mtime_ns != known->mtime_ns;
    /* Trust the read over the stat. */
    uint64_t size = head_size < sizeof head ? head_size : now.size;
    file->is_shorter = size < known->size || now.size < known->size;
    enum input_opening result = compare(known, path, head, size, e);
    if (result == INPUT_OPENED && size > 0 && !is_tail_equal(file, known)) {
        result = fail_as_rewritten(path, e);
    }
    if (result == INPUT_OPENED && head_size > known->head.size) {
        file_head_take(&known->head, head, head_size);
        known->is_dirty = true;
    }
    if (result == INPUT_OPENED) {
        known->opened_mtime_ns = size > 0 ? now.mtime_ns : known->opened_mtime_ns;
        file->head_size = (uint32_t)head_size;
        file->head_hash = hash_bytes(head, head_size);
        take_format(file, path, known, head, head_size);
    }
    return result;
}

enum input_opening input_file_open(const char *path, struct known_file *known,
                                   const struct file_reading *reading, struct input_file **result,
                                   struct error *e)
{
    *result = NULL;
    int fd = file_open(path);
    if (fd < 0) {
        int rc = error_set_system(e, errno, "cannot open %s", path);
        return rc == MILL_ENOENT ? INPUT_GONE : INPUT_UNREADABLE;
    }
    struct input_file opened = {.fd = fd, .reading = *reading};
    enum input_opening opening = input_file_check(&opened, path, known, e);
    if (opening != INPUT_OPENED) {
        close(fd);
        return opening;
    }
    *result = memory_alloc(sizeof **result);
    **result = opened;
    return INPUT_OPENED;
}

void input_file_close(struct input_file *file)
{
    if (file != NULL) {
        close(file->fd);
        memory_free(file);
    }
}

bool input_file_is_rewritten(const struct input_file *file)
{
    char head[FILE_HEAD_BYTES];
    size_t got = 0;
    return file->head_size > 0 && file_read(file->fd, head, file->head_size, 0, &got) == 0 &&
           hash_bytes(head, got) != file->head_hash;
}

bool input_file_was_cut(const struct input_file *file)
{
    struct listed_file now;
    return file_fstat(file->fd, &now) != 0 || now.size < file->size ||
           input_file_is_rewritten(file);
}

bool input_file_explain_refusal(const struct input_file *file, const char *path, struct error *why)
{
    if (input_file_was_cut(file)) {
        return true;
    }
    size_t size = strlen(why->message);
    snprintf(why->message + size, sizeof why->message - size, "; --skip-file %s leaves it out",
             path);
    return false;
}

bool input_file_is_stream(const struct input_file *file, uint64_t size,
                          const struct graph_source *graph)
{
    if (graph->format->head_bytes == 0 || file->is_packed) {
        return graph_is_stream(graph, (struct slice){NULL, 0});
    }
    size_t head_size = (size_t)min_u64(size, graph->format->head_bytes);
    OWNED char *head = memory_alloc(head_size);
    size_t got = 0;
    int rc = file_read(file->fd, head, head_size, 0, &got); /* the reader reports a failure */
    return rc == 0 && graph_is_stream(graph, (struct slice){head, got});
}

/* Searches backward for a line end, down to `from`, and skips the last `passed` line ends.
 * @return the offset after the line end; `from` if no line end is found */
static uint64_t find_last_end(const struct input_file *file, uint64_t from, uint64_t passed)
{
    char bytes[4096]; /* whole characters of each size */
    struct slice end = file_format_line_end(&file->format);
    uint64_t first = (from + end.size - 1) / end.size * end.size;
    uint64_t to = file->size / end.size * end.size;
    while (to > first) {
        size_t size = (size_t)min_u64(to - first, sizeof bytes);
        size_t got = 0;
        if (file_read(file->fd, bytes, size, to - size, &got) != 0 || got < size) {
            return from;
        }
        for (size_t at = size; at > 0; at -= end.size) {
            if (memcmp(bytes + at - end.size, end.data, end.size) == 0 && passed-- == 0) {
                return to - size + at;
            }
        }
        to -= size;
    }
    return from;
}

uint64_t input_file_before_lines(const struct input_file *file, uint64_t count)
{
    /* Where lines end with \r, a \n also ends a line in the text, so the count would be wrong. */
    struct slice end = file_format_line_end(&file->format);
    bool is_exact =
        file_format_is_live(file->format.kind) && memchr(end.data, '\r', end.size) == NULL;
    return is_exact && count > 0 ? find_last_end(file, 0, count) : 0;
}

bool input_file_end_at_line(struct input_file *file)
{
    file->size = find_last_end(file, file->read, 0);
    return file->size > file->read;
}

bool input_file_ends_unfinished(const struct input_file *file)
{
    char last[4];
    size_t got = 0;
    struct slice end = file_format_line_end(&file->format);
    return file->size > 0 &&
           (file->size < end.size ||
            file_read(file->fd, last, end.size, file->size - end.size, &got) != 0 ||
            got < end.size || memcmp(last, end.data, end.size) != 0);
}
