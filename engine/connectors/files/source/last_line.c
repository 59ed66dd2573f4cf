#include "connectors/files/source/last_line.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/magic.h>
#include <signal.h>
#include <string.h>
#include <sys/vfs.h>

#include "base/file.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/min_max.h"

#define ZFS_MAGIC 0x2fc12fc1

#define LINE_BYTES_MAX ((size_t)64 * KIB) /* a longer line is not judged */

const char *last_line_why_wait(const struct last_line *line)
{
    bool is_over = line->unchanged_ms >= LAST_LINE_WAIT_MS;
    if (line->form == LINE_WHOLE || (is_over && line->holds_watermark)) {
        return NULL;
    }
    if (line->writer == WRITER_FOUND) {
        return "a program has the file open for writing";
    }
    if (is_over || line->once) {
        return NULL;
    }
    if (line->form == LINE_BEGUN) {
        return "its JSON is not complete";
    }
    return line->writer == WRITER_UNKNOWN && line->is_at_block
               ? "the file's size suggests that its writer has not flushed its buffer"
               : NULL;
}

/* Whether a lease shows a file's writers. Network file systems refuse leases for other reasons
 * too. */
static bool knows_writers(int fd)
{
    static const unsigned long types[] = {
        EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC, BTRFS_SUPER_MAGIC,    ZFS_MAGIC,
        F2FS_SUPER_MAGIC, TMPFS_MAGIC,     OVERLAYFS_SUPER_MAGIC};
    struct statfs s;
    if (fstatfs(fd, &s) != 0) {
        return false;
    }
    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        if ((unsigned long)s.f_type == types[i]) {
            return true;
        }
    }
    return false;
}

/* The kernel refuses a read lease while the file is open for writing. Only the file's owner may ask
 * for a lease. A writer that opens the file between the two calls causes a signal: SIGURG is
 * ignored, SIGIO would kill. */
static enum file_writer find_writer(int fd)
{
    if (!knows_writers(fd) || fcntl(fd, F_SETSIG, SIGURG) != 0) {
        return WRITER_UNKNOWN;
    }
    if (fcntl(fd, F_SETLEASE, F_RDLCK) != 0) {
        return errno == EAGAIN ? WRITER_FOUND : WRITER_UNKNOWN;
    }
    (void)fcntl(fd, F_SETLEASE, F_UNLCK);
    return WRITER_NONE;
}

static enum line_form find_form(const struct input_file *file, const struct graph_source *graph)
{
    const struct format_ops *format = graph->format;
    if (format->judge_line == NULL || file->is_packed) {
        return LINE_UNTOLD;
    }
    size_t size = (size_t)min_u64(file->size, LINE_BYTES_MAX);
    OWNED char *text = memory_alloc(size);
    size_t got = 0;
    if (file_read(file->fd, text, size, file->size - size, &got) != 0 || got < size) {
        return LINE_UNTOLD;
    }
    const char *newline = memrchr(text, '\n', size);
    if (newline == NULL) {
        return size == file->size ? format->judge_line((struct slice){text, size}) : LINE_UNTOLD;
    }
    return format->judge_line((struct slice){newline + 1, (size_t)(text + size - newline - 1)});
}

static bool may_wait(const struct file_watch *w, const struct known_file *f)
{
    bool is_unpacked = (f->flags & FILE_PACKED) != 0 && !f->is_live;
    return f->is_still && !is_unpacked && !file_watch_awaits_records(w, f);
}

static void say_wait(const struct file_watch *w, struct known_file *f, const struct last_line *line,
                     const char *why)
{
    bool has_end = line->writer != WRITER_FOUND || line->holds_watermark;
    OWNED char *path = file_watch_path(w, f);
    log_warn("%s ends within a record, which waits because %s. It is read when the rest arrives, "
             "or %s; let the writer flush after each line",
             path, why,
             has_end ? "10 minutes after the file's last change" : "when the file is closed");
    f->wait.was_said = true;
}

void last_line_hold(const struct file_watch *w, struct known_file *f, const struct input_file *file)
{
    if (!may_wait(w, f)) {
        return;
    }
    /* In a stream a record may continue after a line end. The reader returns all whole records
     * anyway. */
    bool is_joined = graph_joins_lines(w->graph);
    bool is_unfinished = input_file_ends_unfinished(file);
    if (!is_unfinished && (is_joined || !input_file_is_stream(file, file->size, w->graph))) {
        return;
    }
    struct last_line line = {
        .form = find_form(file, w->graph),
        .is_at_block = f->size % FILE_BUFFER_BYTES == 0 || f->grew_by_buffers,
        .holds_watermark = is_joined,
        .once = w->once,
        .unchanged_ms = file_moment_unchanged_ms(&w->registry.when, f),
    };
    line.writer = line.form == LINE_WHOLE ? WRITER_UNKNOWN : find_writer(file->fd);
    const char *why = last_line_why_wait(&line);
    f->is_still = why == NULL;
    if (why != NULL && f->is_stuck && !f->wait.was_said && line.unchanged_ms >= LAST_LINE_SAID_MS) {
        say_wait(w, f, &line, why);
    }
}

void last_lines_hold(struct file_watch *w)
{
    for (struct known_file *f = w->registry.files; f < w->registry.files + w->registry.count; f++) {
        struct input_file *file = NULL;
        struct error why;
        if (f->is_stuck && known_file_unread(f) > 0 &&
            file_watch_open(w, f, f->name, &file, &why) == INPUT_OPENED) {
            last_line_hold(w, f, file);
        }
        input_file_close(file);
    }
}

/* A line end just before or after `at` shows that the line was whole. */
static bool is_within_line(const struct input_file *file, uint64_t at)
{
    char around[8];
    size_t half = file_format_line_end(&file->format).size;
    size_t got = 0;
    if (at <= half || file_read(file->fd, around, 2 * half, at - half, &got) != 0 ||
        got < 2 * half) {
        return false;
    }
    bool is_after_mark = at == 3 && around[0] == '\xBF';
    return !is_after_mark && memchr(around, '\n', got) == NULL && memchr(around, '\r', got) == NULL;
}

void last_line_say_split(const struct file_watch *w, struct known_file *f,
                         const struct input_file *file)
{
    uint64_t at = known_file_read(f);
    if ((file->is_packed && !f->is_live) || at == f->split_at || !is_within_line(file, at) ||
        input_file_is_stream(file, file->size, w->graph)) {
        return;
    }
    f->split_at = at;
    OWNED char *path = file_watch_path(w, f);
    log_warn("%s, byte %" PRIu64 ": a line counts as two, because the file seemed finished there "
             "and then grew. Let the writer write whole lines, or write to a "
             "name that ends with .tmp and rename the file when it is complete",
             path, at);
}
