#include "reload/script_tests.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/buffer.h"
#include "base/memory.h"
#include "base/text.h"

#define PROGRAM    "/proc/self/exe"
#define OUTPUT_MAX ((size_t)64 << 10) /* more is not read, and nobody would */
#define READ_BYTES ((size_t)4096)

/* The command line, with a NULL at its end. */
static struct texts make_arguments(const struct source_text *s)
{
    struct texts list = {NULL, 0};
    texts_add(&list, memory_text(PROGRAM));
    texts_add(&list, memory_text("test"));
    texts_add(&list, memory_text("--if-any"));
    for (uint32_t i = 0; i < s->args.count; i++) {
        const struct named_text *set = &s->args.items[i];
        texts_add(&list, text_format("--set=%s=%s", set->name, set->text));
    }
    for (uint32_t i = 0; i < s->allow.count; i++) {
        texts_add(&list, text_format("--allow=%s", s->allow.items[i].name));
    }
    texts_add(&list, memory_text("--"));
    texts_add(&list, memory_text(s->path));
    texts_add(&list, NULL);
    return list;
}

/* Its output goes into a pipe. @return 0, or an errno */
static int start(const struct source_text *script, int output, pid_t *pid)
{
    struct texts arguments = make_arguments(script);
    posix_spawn_file_actions_t files;
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
    posix_spawn_file_actions_adddup2(&files, output, STDERR_FILENO);
    int rc = posix_spawn(pid, PROGRAM, &files, NULL, arguments.items, environ);
    posix_spawn_file_actions_destroy(&files);
    texts_clear(&arguments);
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

/* @return the exit code, or 128 and the signal */
static int wait_for(pid_t pid)
{
    int status = 0;
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

int script_tests_run(struct trials *all, const struct source_text *script, struct error *e)
{
    const char *path = script->path;
    int ends[2];
    pid_t pid = 0;
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return error_set_system(e, errno, "cannot make a pipe for the tests of %s", path);
    }
    int rc = start(script, ends[1], &pid);
    close(ends[1]);
    if (rc != 0) {
        close(ends[0]);
        return error_set_system(e, rc, "cannot run the tests of %s", path);
    }
    OWNED_BUFFER output = {.max = OUTPUT_MAX};
    (void)trials_set_process(all, pid);
    read_all(ends[0], &output);
    close(ends[0]);
    bool has_ended = trials_set_process(all, 0);
    int code = wait_for(pid);
    if (!has_ended) {
        rc = error_set(e, MILL_ESTOPPED, "the job is ending");
    } else if (code != 0) {
        rc = error_set(e, MILL_EFAILED, "the tests of %s fail:\n%.*s", path, (int)output.size,
                       output.data == NULL ? "" : output.data);
    }
    return rc;
}
