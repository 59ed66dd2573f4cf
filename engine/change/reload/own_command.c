#include "change/reload/own_command.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/memory.h"
#include "pipeline/receive/process.h"

#define READ_BYTES ((size_t)4096)

/* The job's loop belongs to another thread, so the child has its own loop. */
struct child {
    uv_loop_t loop;
    uv_process_t *process;
    int code; /* the exit code, or 128 plus the signal */
};

static void on_ended(uv_process_t *process, int64_t code, int signal)
{
    struct child *t = process->data;
    t->code = signal == 0 ? (int)code : 128 + signal;
    process_close(process);
}

/* Wait for the process, if it has started, and close the loop. */
static void finish(struct child *t)
{
    uv_run(&t->loop, UV_RUN_DEFAULT);
    int rc = uv_loop_close(&t->loop);
    check(rc == 0);
}

/* @return 0, and finish must follow; or an errno */
static int start(struct child *t, struct process_options options)
{
    int rc = -uv_loop_init(&t->loop);
    if (rc != 0) {
        return rc;
    }
    options.file = PROCESS_SELF;
    options.ended = on_ended;
    options.context = t;
    rc = process_start(&t->loop, &options, &t->process);
    if (rc != 0) {
        finish(t);
    }
    return rc;
}

int own_command_run_in_terminal(char **arguments, int *code)
{
    struct child child = {0};
    int rc = start(&child, (struct process_options){.arguments = arguments,
                                                    .output = STDOUT_FILENO,
                                                    .errors = STDERR_FILENO});
    if (rc == 0) {
        finish(&child);
    }
    *code = child.code;
    return rc;
}

static void read_all(int fd, struct buffer *output)
{
    ssize_t n = 1;
    while (n > 0 || (n < 0 && errno == EINTR)) {
        char bytes[READ_BYTES];
        n = read(fd, bytes, sizeof bytes);
        if (n > 0) {
            (void)!buffer_append(output, bytes, (size_t)n);
        }
    }
}

int own_command_run(struct trials *all, const struct texts *words, int extra, struct buffer *output,
                    struct error *e)
{
    int ends[2];
    struct child child = {0};
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return error_set_system(e, errno, "cannot make a pipe for `tidemill %s`", words->items[0]);
    }
    char name[] = PROCESS_SELF;
    OWNED char **arguments = memory_zero(words->count + 2, sizeof *arguments);
    arguments[0] = name;
    memcpy(arguments + 1, words->items, words->count * sizeof *arguments);
    int rc = start(
        &child, (struct process_options){
                    .arguments = arguments, .output = ends[1], .errors = ends[1], .extra = extra});
    close(ends[1]);
    if (rc != 0) {
        close(ends[0]);
        return error_set_system(e, rc, "cannot run `tidemill %s`", words->items[0]);
    }
    struct trials_entry entry = {.process = child.process->pid};
    (void)trials_add(all, &entry);
    read_all(ends[0], output);
    close(ends[0]);
    bool has_ended = trials_remove(all, &entry); /* before the pid can be reused */
    finish(&child);
    return has_ended ? child.code : error_set(e, MILL_ESTOPPED, "the job is ending");
}
