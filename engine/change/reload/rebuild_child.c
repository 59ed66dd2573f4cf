#include "change/reload/rebuild_child.h"

#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/file.h"
#include "base/memory.h"
#include "change/reload/own_command.h"
#include "pipeline/receive/process.h"
#include "runtime/run/background.h"

#define ERROR_MARK LINE_MARK "cannot rebuild: " /* lua/tidemill/tools/rebuild.lua */
#define LINE_MARK  "tidemill: "

struct child {
    struct runner *runner;
    struct reload_watcher watcher;
    char *data;
    char *plan;
    size_t plan_size;
    struct buffer output;
    int code; /* as own_command_run returns it */
    struct error error;
};

static void run(void *context)
{
    struct child *c = context;
    OWNED_TEXTS words = {NULL, 0};
    int fd = memfd_create("plan", MFD_CLOEXEC);
    if (fd < 0 || write(fd, c->plan, c->plan_size) != (ssize_t)c->plan_size) {
        c->code = error_set_system(&c->error, errno, "cannot hand over the plan of a rebuild");
    } else {
        texts_add(&words, memory_text("reload"));
        texts_add(&words, text_format("--data=%s", c->data));
        texts_add(&words, text_format("--plan=/proc/self/fd/%d", PROCESS_EXTRA_FD));
        c->code = own_command_run(&c->runner->trials, &words, fd, &c->output, &c->error);
    }
    file_close(fd);
}

/* Pass on the lines before the child's error, and keep that. */
static void take_output(struct child *c)
{
    OWNED char *text = memory_copy(c->output.size > 0 ? c->output.data : "", c->output.size);
    char *error = strstr(text, ERROR_MARK);
    if (c->code > 0 && error != NULL) {
        size_t size = strlen(error) - strlen(LINE_MARK) - text_ends_with(error, "\n");
        error_set(&c->error, MILL_EREFUSED, "%.*s", (int)size, error + strlen(LINE_MARK));
        *error = '\0';
    } else if (c->code > 0) {
        error_set(&c->error, MILL_EFAILED, "the rebuild has ended with code %d", c->code);
    }
    char *rest = NULL;
    for (char *line = strtok_r(text, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        c->watcher.says(c->watcher.context,
                        line + (text_starts_with(line, LINE_MARK) ? strlen(LINE_MARK) : 0));
    }
}

static void on_ended(void *context)
{
    struct child *c = context;
    struct runner *r = c->runner;
    if (r->ending.end == RUNNER_RUNS) {
        take_output(c);
        if (c->code != 0) {
            trouble_notes_add_refusal(&r->notes, &c->error);
        }
        c->watcher.ended(c->watcher.context, c->code == 0 ? r->data.last.number : 0,
                         c->code == 0 ? NULL : &c->error);
    }
    buffer_deinit(&c->output);
    memory_free(c->plan);
    memory_free(c->data);
    memory_free(c);
}

void rebuild_child_start(struct runner *r, struct slice plan, const struct reload_watcher *watcher)
{
    struct child *c = memory_zero(1, sizeof *c);
    *c = (struct child){
        .runner = r,
        .watcher = *watcher,
        .data = memory_text(r->data.path),
        .plan = memory_copy(plan.data, plan.size),
        .plan_size = plan.size,
        .output = {.max = OWN_COMMAND_OUTPUT_MAX},
    };
    background_run(&r->loop.uv, run, on_ended, c);
}
