#include "connectors/program/program_start.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"
#include "base/memory.h"
#include "pipeline/receive/exec_program.h"
#include "pipeline/receive/process.h"

enum { OUTPUT, ERRORS, STATUS, PIPES };

_Static_assert(EXEC_PROGRAM_FD == PROCESS_EXTRA_FD, "the child writes its status there");

/* --- why the program cannot be started --- */

static int say_missing(const char *name, const char *path, struct error *e)
{
    struct stat s;
    bool has_path = strchr(name, '/') != NULL;
    if (strchr(name, ' ') != NULL && (!has_path || stat(path, &s) != 0)) {
        return error_set(e, MILL_EREFUSED,
                         "cannot start \"%s\": there is no such program; write each argument as a "
                         "separate string: program{\"tail\", \"-F\", \"app.log\"}",
                         name);
    }
    if (!has_path) {
        return error_set(e, MILL_EREFUSED,
                         "cannot start %s: PATH has no such program; write ./%s if it is beside "
                         "the script",
                         name, name);
    }
    if (stat(path, &s) != 0) {
        return error_set(e, MILL_EREFUSED, "cannot start %s: there is no %s", name, path);
    }
    return error_set(e, MILL_EREFUSED,
                     "cannot start %s: its first line names a program that does not exist (if it "
                     "looks right, it ends with a carriage return)",
                     name);
}

static int say_why(int failed, const char *name, const char *path, struct error *e)
{
    struct stat s;
    if (failed == ENOENT) {
        return say_missing(name, path, e);
    }
    bool is_found = failed == EACCES && strchr(name, '/') != NULL && stat(path, &s) == 0;
    if (is_found && S_ISDIR(s.st_mode)) {
        return error_set(e, MILL_EREFUSED, "cannot start %s: it is a folder", name);
    }
    if (is_found && access(path, X_OK) != 0) {
        return error_set(e, MILL_EREFUSED, "cannot start %s: it is not executable; chmod +x %s",
                         name, path);
    }
    if (failed == ENOEXEC) {
        return error_set(e, MILL_EREFUSED,
                         "cannot start %s: the system cannot execute it; its first line must name "
                         "an interpreter, such as #!/usr/bin/env python3",
                         name);
    }
    return error_set_system(e, failed, "cannot start %s", name);
}

/* --- starting --- */

static void close_all(int pipes[PIPES][2], int end)
{
    for (int i = 0; i < PIPES; i++) {
        file_close(pipes[i][end]);
        pipes[i][end] = -1;
    }
}

static int open_all(int pipes[PIPES][2], struct error *e)
{
    memset(pipes, -1, PIPES * sizeof *pipes);
    for (int i = 0; i < PIPES; i++) {
        if (pipe2(pipes[i], O_CLOEXEC) != 0) {
            int failed = errno;
            close_all(pipes, 0);
            close_all(pipes, 1);
            return error_set_system(e, failed, "cannot make a pipe");
        }
    }
    return 0;
}

static char *path_of(const struct program_start *p)
{
    const char *name = p->command->items[0];
    if (strchr(name, '/') == NULL || *name == '/' || *p->folder == '\0') {
        return memory_text(name);
    }
    return text_format("%s%s", p->folder, name + (text_starts_with(name, "./") ? 2 : 0));
}

/* @return 0, or an errno */
static int spawn(struct program_start *p, const char *path, int pipes[PIPES][2])
{
    OWNED_TEXTS arguments = {NULL, 0};
    texts_add(&arguments, memory_text("tidemill"));
    texts_add(&arguments, memory_text(EXEC_PROGRAM_OPTION));
    texts_add(&arguments, text_format("%d", (int)getpid()));
    texts_add(&arguments, memory_text(path));
    for (uint32_t i = 1; i < p->command->count; i++) {
        texts_add(&arguments, memory_text(p->command->items[i]));
    }
    texts_add(&arguments, NULL);
    struct process_options options = {
        .file = PROCESS_SELF,
        .arguments = arguments.items,
        .output = pipes[OUTPUT][1],
        .errors = pipes[ERRORS][1],
        .extra = pipes[STATUS][1],
        .is_detached = true,
        .ended = p->ended,
        .context = p->context,
    };
    return process_start(p->loop, &options, &p->process);
}

/* Waits some milliseconds, until the child has executed the program. @return 0, or an errno */
static int read_status(int fd)
{
    int failed = 0;
    ssize_t n = 0;
    do {
        n = read(fd, &failed, sizeof failed);
    } while (n < 0 && errno == EINTR);
    return n == (ssize_t)sizeof failed ? failed : 0;
}

int program_start(struct program_start *p, struct error *e)
{
    int pipes[PIPES][2];
    int rc = open_all(pipes, e);
    if (rc != 0) {
        return rc;
    }
    OWNED char *path = path_of(p);
    int failed = spawn(p, path, pipes);
    close_all(pipes, 1);
    if (failed == 0) {
        failed = read_status(pipes[STATUS][0]);
        if (failed != 0) {
            waitpid(p->process->pid, NULL, 0); /* this exit must not be reported to `ended` */
            process_close(p->process);
            p->process = NULL;
        }
    }
    if (failed != 0) {
        close_all(pipes, 0);
        rc = say_why(failed, p->command->items[0], path, e);
    } else {
        close(pipes[STATUS][0]);
        p->output = pipes[OUTPUT][0];
        p->errors = pipes[ERRORS][0];
    }
    return rc;
}
