#include "runtime/run/log_writer.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/data/json/json.h"
#include "runtime/run/log_queue.h"
#include "runtime/run/terminal.h"

#define LINE_BYTES_MAX ((size_t)1 << 20)

#define CLEAR_LINE "\r\033[K"

static atomic_bool has_status; /* a status line may be on the terminal */
static bool has_priorities;

/* The settings of log_write_as, for the line that reports lost lines. */
static struct {
    bool is_json;
    const char *script;
} form;

static const char *const names[] = {"error", "warn", "info", "debug"};

/* As in sd-daemon(3). The journal makes an entry of each line. */
static void add_priorities(struct buffer *lines, enum log_level level)
{
    static const char *const priorities[] = {"<3>", "<4>", "<6>", "<7>"};
    struct buffer marked = {.max = SIZE_MAX / 2};
    for (size_t at = 0; at < lines->size;) {
        const char *end = memchr(lines->data + at, '\n', lines->size - at);
        size_t size = end == NULL ? lines->size - at : (size_t)(end - lines->data) + 1 - at;
        (void)!buffer_append_text(&marked, priorities[level]);
        (void)!buffer_append(&marked, lines->data + at, size);
        at += size;
    }
    buffer_deinit(lines);
    *lines = marked;
}

void log_write_priorities(bool is_on)
{
    has_priorities = is_on;
}

static void write_all(struct buffer *b, enum log_level level)
{
    if (has_priorities) {
        add_priorities(b, level);
    }
    struct controls_state state = {.held_size = 0};
    OWNED_BUFFER room = {.max = SIZE_MAX / 2};
    log_queue_write(terminal_text(STDERR_FILENO, &state, buffer_slice(b), &room),
                    level <= LOG_WARN);
    buffer_deinit(b);
}

static void clear_line(void)
{
    log_queue_write((struct slice){CLEAR_LINE, sizeof CLEAR_LINE - 1}, false);
}

/* A line that takes two rows cannot be written over. The terminal itself may add "^C". */
void log_show_status(struct slice text)
{
    struct winsize window = {0};
    size_t margin = sizeof "^C";
    if (ioctl(STDERR_FILENO, TIOCGWINSZ, &window) == 0 && window.ws_col >= margin &&
        text.size > window.ws_col - margin) {
        text.size = window.ws_col - margin;
    }
    OWNED char *line = text_format(CLEAR_LINE "%.*s", (int)text.size, text.data);
    atomic_store(&has_status, true);
    log_queue_write(slice_of(line), false);
}

void log_clear_status(void)
{
    if (atomic_load(&has_status)) {
        clear_line();
        atomic_store(&has_status, false);
    }
}

void log_make_way(void)
{
    if (atomic_load(&has_status) && isatty(STDOUT_FILENO) == 1) {
        clear_line();
    }
}

/* When several scripts share the log, every line of a message begins with the script's name. */
void log_write_text(void *context, enum log_level level, const char *line)
{
    static const char *const prefixes[] = {"", "warning: ", "", "debug: "};
    const char *script = context;
    struct buffer b;
    buffer_init(&b, LINE_BYTES_MAX);
    if (atomic_load(&has_status)) {
        clear_line();
    }
    (void)!buffer_printf(&b, "%s: %s", script == NULL ? "tidemill" : script, prefixes[level]);
    for (const char *end = strchr(line, '\n'); script != NULL && end != NULL;
         line = end + 1, end = strchr(line, '\n')) {
        (void)!buffer_printf(&b, "%.*s\n%s: ", (int)(end - line), line, script);
    }
    (void)!buffer_printf(&b, "%s\n", line);
    write_all(&b, level);
}

static void add_time(struct buffer *b, int64_t now_ms)
{
    time_t seconds = (time_t)(now_ms / 1000);
    struct tm utc = {0};
    char text[32];
    gmtime_r(&seconds, &utc);
    size_t size = strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &utc);
    (void)!buffer_printf(b, "\"time\":\"%.*s.%03dZ\"", (int)size, text, (int)(now_ms % 1000));
}

void log_format_json(struct buffer *b, int64_t now_ms, enum log_level level, const char *script,
                     const char *line)
{
    size_t from = b->size;
    (void)!buffer_append_byte(b, '{');
    add_time(b, now_ms);
    (void)!buffer_printf(b, ",\"level\":\"%s\"", names[level]);
    if (script != NULL) {
        (void)!buffer_append_text(b, ",\"script\":");
        mill_json_string(b, script, strlen(script));
    }
    (void)!buffer_append_text(b, ",\"message\":");
    mill_json_string(b, line, strlen(line));
    (void)!buffer_append_text(b, "}\n");
    json_make_utf8(b, from); /* a file's name may be any bytes */
}

void log_write_json(void *context, enum log_level level, const char *line)
{
    struct buffer b;
    buffer_init(&b, 2 * LINE_BYTES_MAX);
    log_format_json(&b, clock_now_ms(&clock_machine), level, context, line);
    write_all(&b, level);
}

void log_write_json_fields(void *context, enum log_level level, const char *line,
                           const char *fields)
{
    static const char end[] = "}\n";
    struct buffer b;
    buffer_init(&b, 2 * LINE_BYTES_MAX);
    log_format_json(&b, clock_now_ms(&clock_machine), level, context, line);
    b.size -= sizeof end - 1;
    (void)!buffer_printf(&b, ",%s%s", fields, end);
    write_all(&b, level);
}

void log_write_as(enum log_level level_max, bool is_json, char *script)
{
    form.is_json = is_json;
    form.script = script;
    log_to(is_json ? log_write_json : log_write_text, script, level_max);
    log_take_fields(is_json ? log_write_json_fields : NULL);
    /* In the journal, data that a script prints could otherwise set a line's priority. */
    log_take_prints(is_json || script != NULL || has_priorities);
}

static void describe_loss(struct buffer *line, uint64_t count)
{
    OWNED char *text =
        text_format("%" PRIu64 " %s lost, because standard error was not read", count,
                    count == 1 ? "line of the log is" : "lines of the log are");
    (void)!buffer_append_text(line, has_priorities ? "<4>" : "");
    if (form.is_json) {
        log_format_json(line, clock_now_ms(&clock_machine), LOG_WARN, form.script, text);
    } else {
        (void)!buffer_printf(line, "%s: warning: %s\n",
                             form.script == NULL ? "tidemill" : form.script, text);
    }
}

void log_write_without_waiting(void)
{
    log_queue_begin(describe_loss);
}

int log_level_of(const char *name)
{
    for (int level = LOG_ERROR; level <= LOG_DEBUG; level++) {
        if (strcmp(names[level], name) == 0) {
            return level;
        }
    }
    return -1;
}
