#include "observe/web/command_route.h"

#include <errno.h>
#include <signal.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/text.h"
#include "observe/web/answer.h"
#include "pipeline/receive/process.h"

#define READ_BYTES   (16 * KIB)
#define MESSAGE_MAX  (64 * KIB)
#define MESSAGE_MARK "tidemill: "

/* Return the command line, with a NULL at its end. */
static struct texts make_arguments(const struct command_route *c)
{
    struct texts list = {NULL, 0};
    texts_add(&list, memory_text("tidemill"));
    texts_add(&list, memory_text(c->command == ROUTE_DIFF ? "diff" : "history"));
    texts_add(&list, memory_text(c->command == ROUTE_DIFF ? "--quiet" : "--diff=0"));
    texts_add(&list, memory_text("--json"));
    texts_add(&list, text_format("--data=%s", c->runner->data.path));
    texts_add(&list, NULL);
    return list;
}

/* Read a whole file. The buffer fails if the file does not fit. */
static void read_file(int fd, struct buffer *into)
{
    char bytes[READ_BYTES];
    ssize_t n = 0;
    while (!into->failed && (n = pread(fd, bytes, sizeof bytes, (off_t)into->size)) > 0) {
        into->failed = buffer_append(into, bytes, (size_t)n) != 0;
    }
}

static void answer_trouble(struct command_route *c)
{
    OWNED_BUFFER said = {.max = MESSAGE_MAX};
    read_file(c->errors, &said);
    while (said.size > 0 && said.data[said.size - 1] == '\n') {
        said.size--;
    }
    OWNED char *text = said.size == 0 ? memory_text("the command has ended without an answer")
                                      : text_format("%.*s", (int)said.size, said.data);
    bool is_marked = text_starts_with(text, MESSAGE_MARK);
    answer_error(c->call, 422, text + (is_marked ? strlen(MESSAGE_MARK) : 0));
}

static void answer(struct command_route *c, bool has_succeeded)
{
    OWNED_BUFFER json = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    read_file(c->output, &json);
    if (has_succeeded && json.size > 0) {
        json.size -= json.data[json.size - 1] == '\n' ? 1 : 0;
        answer_json(c->call, 200, &json);
    } else {
        answer_trouble(c);
    }
    c->call = NULL;
}

static void close_files(const struct command_route *c)
{
    close(c->output);
    close(c->errors);
}

static void forget_child(struct command_route *c)
{
    process_close(c->process);
    c->process = NULL;
    close_files(c);
}

static void start(struct command_route *c);

static void on_ended(uv_process_t *process, int64_t code, int signal)
{
    struct command_route *c = process->data;
    if (!c->is_stale) {
        answer(c, signal == 0 && code <= (c->command == ROUTE_DIFF ? 1 : 0));
    }
    forget_child(c);
    if (c->is_stale) {
        start(c);
    }
}

static void start(struct command_route *c)
{
    c->is_stale = false;
    c->output = memfd_create("output", MFD_CLOEXEC);
    c->errors = c->output < 0 ? -1 : memfd_create("errors", MFD_CLOEXEC);
    int why = c->errors < 0 ? errno : 0;
    OWNED_TEXTS arguments = make_arguments(c);
    struct process_options options = {
        .file = PROCESS_SELF,
        .arguments = arguments.items,
        .output = c->output,
        .errors = c->errors,
        .ended = on_ended,
        .context = c,
    };
    why = why == 0 ? process_start(&c->runner->loop.uv, &options, &c->process) : why;
    if (why != 0) {
        struct error e;
        error_set_system(&e, why, "cannot start a process");
        answer_error(c->call, 503, e.message);
        c->call = NULL;
        close_files(c);
    }
}

void command_route_serve(struct command_route *c, struct http_call *call)
{
    if (http_body(call).size > 0) {
        answer_error(call, 400, "this takes no body: change the script's file instead");
        return;
    }
    if (c->call != NULL) {
        answer_error(c->call, 409, "a newer request has taken the place of this one");
    }
    c->call = call;
    if (c->process == NULL) {
        start(c);
    } else {
        c->is_stale = true;
        (void)uv_process_kill(c->process, SIGTERM);
    }
}

void command_route_stop(struct command_route *c)
{
    c->call = NULL;
    if (c->process != NULL) {
        (void)uv_process_kill(c->process, SIGTERM);
        forget_child(c);
    }
}
