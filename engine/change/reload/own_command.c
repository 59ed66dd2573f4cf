#include "change/reload/own_command.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/memory.h"

#define READ_BYTES ((size_t)4096)

static void on_ended(uv_process_t *process, int64_t code, int signal)
{
    struct own_command *c = process->data;
    c->signal = signal;
    c->code = signal == 0 ? (int)code : 128 + signal;
    c->process = NULL;
    process_close(process);
}

void own_command_wait(struct own_command *c)
{
    if (c->has_loop) {
        uv_run(&c->loop, UV_RUN_DEFAULT);
        int rc = uv_loop_close(&c->loop);
        check(rc == 0);
        c->has_loop = false;
    }
}

int own_command_start(struct own_command *c, struct process_options options)
{
    int rc = -uv_loop_init(&c->loop);
    if (rc != 0) {
        return rc;
    }
    c->has_loop = true;
    options.file = PROCESS_SELF;
    options.ended = on_ended;
    options.context = c;
    rc = process_start(&c->loop, &options, &c->process);
    if (rc != 0) {
        own_command_wait(c);
    }
    return rc;
}

int own_command_run_in_terminal(char **arguments, int *code)
{
    struct own_command child = {0};
    int rc = own_command_start(&child, (struct process_options){.arguments = arguments,
                                                                .output = STDOUT_FILENO,
                                                                .errors = STDERR_FILENO});
    own_command_wait(&child);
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
    struct own_command child = {0};
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return error_set_system(e, errno, "cannot make a pipe for `tidemill %s`", words->items[0]);
    }
    char name[] = PROCESS_SELF;
    OWNED char **arguments = memory_zero(words->count + 2, sizeof *arguments);
    arguments[0] = name;
    memcpy(arguments + 1, words->items, words->count * sizeof *arguments);
    int rc = own_command_start(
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
    own_command_wait(&child);
    return has_ended ? child.code : error_set(e, MILL_ESTOPPED, "the job is ending");
}
