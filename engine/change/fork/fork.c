#include "change/fork/fork.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include "base/check.h"
#include "base/file.h"
#include "base/text.h"
#include "base/tree.h"
#include "change/fork/wire.h"
#include "change/reload/own_command.h"
#include "job/past/checkpoint.h"

#define PIPE_BYTES (1 << 20) /* large, so that two forks seldom wait for each other */

struct fork {
    char *folder;
    struct own_command child;
    int orders;
    struct wire_reader frames;
    struct arena arena; /* of the script */
    struct fork_script script;
    bool has_script;
};

static int spawn(struct fork *f, struct error *e)
{
    int orders[2];
    int frames[2];
    if (pipe2(orders, O_CLOEXEC) != 0) {
        return error_set_system(e, errno, "cannot make a pipe for a fork");
    }
    f->orders = orders[1];
    int rc = pipe2(frames, O_CLOEXEC) == 0 ? 0 : errno;
    if (rc == 0) {
        char name[] = "tidemill";
        char option[] = WIRE_OPTION;
        struct process_options options = {
            .arguments = (char *[]){name, option, NULL},
            .output = frames[1],
            .errors = STDERR_FILENO,
            .extra = orders[0],
        };
        f->frames.fd = frames[0];
        (void)fcntl(frames[0], F_SETPIPE_SZ, PIPE_BYTES);
        rc = own_command_start(&f->child, options);
        close(frames[1]);
    }
    close(orders[0]);
    return rc == 0 ? 0 : error_set_system(e, rc, "cannot start a fork");
}

/* Send an order. A closed pipe is no error here: the fork's last frame says why it has ended. */
static int order(struct fork *f, struct wire_head head, struct slice bytes, struct error *e)
{
    OWNED_BUFFER out = {.max = WIRE_BYTES_MAX};
    wire_add(&out, head, bytes);
    int rc = wire_flush(f->orders, &out, e);
    return rc == MILL_EPIPE ? 0 : rc;
}

int fork_start(struct fork **result, const struct span *span, const struct fork_options *options,
               struct error *e)
{
    struct fork *f = memory_zero(1, sizeof *f);
    *result = f;
    f->folder = text_path(span->folder, options->name);
    f->orders = -1;
    f->frames = (struct wire_reader){.fd = -1, .in = {.max = WIRE_BYTES_MAX}};
    OWNED_BUFFER memory = {.max = WIRE_BYTES_MAX};
    OWNED_BUFFER text = {.max = WIRE_BYTES_MAX};
    int rc = tree_remove(f->folder, e);
    rc = rc == 0 ? checkpoint_restore(span->folder, span->checkpoint, f->folder, &memory, e) : rc;
    if (rc == 0 && options->text != NULL && source_text_encode(options->text, &text) != 0) {
        rc = error_set(e, MILL_ELIMIT, "the script is too large");
    }
    rc = rc == 0 ? spawn(f, e) : rc;
    if (rc != 0) {
        return rc;
    }
    struct wire_start start = {
        .data = span->data,
        .links = span->folder,
        .own = f->folder,
        .checkpoint = span->checkpoint,
        .first = span->first.index,
        .linked = span->linked,
        .memory = buffer_slice(&memory),
        .request = options->request,
        .text = buffer_slice(&text),
        .rebuild = options->rebuild,
        .key = options->key,
        .parent = getpid(),
        .has_consent = options->has_consent,
        .keeps_past = options->keeps_past,
        .skips_edits = options->skips_edits,
        .is_job_running = span->is_running,
    };
    OWNED_BUFFER bytes = {.max = WIRE_BYTES_MAX};
    wire_start_encode(&start, &bytes);
    return order(f, (struct wire_head){.kind = WIRE_START}, buffer_slice(&bytes), e);
}

int fork_run_to(struct fork *f, uint64_t index, struct error *e)
{
    struct wire_head head = {.kind = WIRE_RUN_TO, .batch = {.index = index}};
    return order(f, head, (struct slice){NULL, 0}, e);
}

static int read_message(struct fork *f, struct wire_head *head, struct slice *bytes,
                        struct error *e)
{
    int rc = wire_read(&f->frames, head, bytes, e);
    if (rc == MILL_EPIPE) {
        own_command_wait(&f->child);
        return f->child.signal == 0
                   ? error_set(e, MILL_EIO,
                               "the process that runs past batches again (a fork) ended before it "
                               "was done")
                   : error_set(e, MILL_EIO, "a fork was ended by signal %d%s", f->child.signal,
                               f->child.signal == SIGKILL ? "; the machine may be out of memory"
                                                          : "");
    }
    return rc == 0 && head->kind == WIRE_ERROR
               ? error_set(e, -(int)head->count, "%.*s", (int)bytes->size, bytes->data)
               : rc;
}

static void forget_script(struct fork *f)
{
    source_text_deinit(&f->script.text);
    identity_set_deinit(&f->script.identities);
    arena_reset(&f->arena);
    f->has_script = false;
}

int fork_next(struct fork *f, struct fork_frame *frame, struct error *e)
{
    struct wire_head head;
    struct slice bytes;
    int rc = read_message(f, &head, &bytes, e);
    if (rc == 0 && head.kind == FORK_SCRIPT) {
        forget_script(f);
        rc = wire_script_decode(bytes, &f->arena, &f->script, e);
        f->has_script = rc == 0;
    }
    if (rc != 0) {
        return rc;
    }
    check(head.kind <= FORK_LISTED);
    bool has_records = head.kind == FORK_END || head.kind == FORK_PROGRESS;
    *frame = (struct fork_frame){
        .kind = (enum fork_frame_kind)head.kind,
        .batch = head.batch,
        .script = f->has_script ? &f->script : NULL,
        .output = head.output,
        .bytes = bytes,
        .row_count = has_records ? 0 : head.count,
        .records = has_records ? head.count : 0,
        .failed = head.failed,
        .late = head.late,
        .stops = head.stops != 0,
    };
    return 0;
}

bool fork_is_ready(struct fork *f, int wait_ms)
{
    return wire_is_ready(&f->frames, wait_ms);
}

static int ask(struct fork *f, uint32_t kind, struct error *e)
{
    struct wire_head head = {.kind = kind};
    struct slice bytes = {NULL, 0};
    int rc = order(f, head, bytes, e);
    while (rc == 0 && head.kind != WIRE_DONE) {
        rc = read_message(f, &head, &bytes, e);
    }
    return rc;
}

int fork_open_state(struct fork *f, struct store **store, struct error *e)
{
    OWNED char *path = text_format("%s" WIRE_COPY_ENDING, f->folder);
    int rc = ask(f, WIRE_COPY, e);
    return rc == 0 ? store_open_rocksdb(path, false, store, e) : rc;
}

int fork_settle(struct fork *f, struct error *e)
{
    return ask(f, WIRE_SETTLE, e);
}

int fork_finish(struct fork *f, const char **folder, struct error *e)
{
    *folder = f->folder;
    return ask(f, WIRE_FINISH, e);
}

void fork_close(struct fork *f)
{
    if (f == NULL) {
        return;
    }
    if (f->child.process != NULL) {
        (void)uv_process_kill(f->child.process, SIGKILL);
    }
    own_command_wait(&f->child);
    file_close(f->orders);
    file_close(f->frames.fd);
    forget_script(f);
    arena_deinit(&f->arena);
    buffer_deinit(&f->frames.in);
    memory_free(f->folder);
    memory_free(f);
}
