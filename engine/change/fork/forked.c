#include "change/fork/forked.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/tree.h"
#include "change/fork/forked_batch.h"
#include "change/fork/priority.h"
#include "job/past/past.h"
#include "pipeline/receive/process.h"
#include "pipeline/script/story/story_events.h"
#include "pipeline/script/story/story_log.h"
#include "pipeline/state/store_folder.h"
#include "runtime/run/log_writer.h"

#define FLUSH_EVERY_US 20000
#define NOTE_START     "fork: " /* of warnings that the user must see */

/* --- orders --- */

static int next_batch(struct forked *f, const struct past_batch **b, struct error *e)
{
    uint64_t index = f->journal.next;
    if (index == f->start.linked + 1) {
        journal_reader_close(&f->journal);
        journal_reader_open(&f->journal, f->start.data, index);
    }
    int rc = journal_next(&f->journal, b, e);
    return rc == 0 || rc == MILL_ENOENT
               ? error_set(e, MILL_EREFUSED, "the job has dropped its past meanwhile")
               : rc;
}

static int run_to(struct forked *f, uint64_t index, struct error *e)
{
    const struct past_batch *b = NULL;
    int rc = 0;
    while (rc == 0 && f->journal.next <= index && (rc = next_batch(f, &b, e)) == 1) {
        f->out.batch = (struct span_batch){b->index, b->number, b->time_ms};
        rc = forked_run_batch(f, b, e);
        if (rc == 0 && clock_elapsed_us() - f->flushed_us >= FLUSH_EVERY_US) {
            f->flushed_us = clock_elapsed_us();
            rc = forked_flush(&f->out, e);
        }
    }
    return rc == 0 ? forked_send_mark(f, FORK_REACHED, e) : rc;
}

static int copy_state(struct forked *f, struct error *e)
{
    OWNED char *copy = text_format("%s" WIRE_COPY_ENDING, f->start.own);
    int rc = tree_remove(copy, e);
    return rc == 0 ? store_copy(f->data.store, copy, e) : rc;
}

static int finish(struct forked *f, struct error *e)
{
    OWNED_BATCH *nothing = store_batch_create();
    /* No such key exists, but an empty batch is not synced. */
    store_batch_remove(nothing, STORE_META, (struct slice){"fork", 4});
    int rc = store_write(f->data.store, nothing, true, e);
    past_close(f->data.past);
    data_folder_close(&f->data);
    return rc == 0 ? tree_sync(f->start.own, e) : rc;
}

/* Carry out an order that the parent waits for. */
static int answer(struct forked *f, uint32_t kind, struct error *e)
{
    int rc = kind == WIRE_COPY     ? copy_state(f, e)
             : kind == WIRE_SETTLE ? store_folder_settle(f->data.store, e)
                                   : finish(f, e);
    return rc == 0 ? forked_send_mark(f, WIRE_DONE, e) : rc;
}

static int open_fork(struct forked *f, struct slice bytes, struct error *e)
{
    const struct wire_start *start = &f->start;
    wire_start_decode(bytes, &f->arena, &f->start);
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != start->parent) {
        return error_set(e, MILL_EPIPE, "the parent of the fork has ended");
    }
    OWNED char *kept = text_path(start->data, "past/received");
    OWNED char *received = text_path(start->data, "received");
    OWNED char *scratch = text_format("%s-input", start->own);
    f->sources = (struct source_recorded){
        .kept = arena_text(&f->arena, kept),
        .received = arena_text(&f->arena, received),
        .scratch = arena_text(&f->arena, scratch),
    };
    if (start->is_job_running) {
        priority_give_way();
    }
    journal_reader_open(&f->journal, start->links, start->checkpoint + 1);
    data_folder_init(&f->data, start->own);
    OWNED char *story = text_format("%s-story", start->own);
    f->rebuild = start->rebuild.size > 0 ? arena_alloc(&f->arena, sizeof *f->rebuild) : NULL;
    int rc = f->rebuild != NULL ? rebuild_plan_decode(start->rebuild, f->rebuild, e) : 0;
    rc = rc == 0 && start->request.size > 0 ? forked_load_new_script(f, e) : rc;
    if (rc == 0 && start->key.size > 0) {
        story_events_observe();
        rc = story_log_open(story, start->key, e);
    }
    rc = rc == 0 ? disk_make_folder(&disk_real, scratch, e) : rc;
    return rc == 0 ? data_folder_open_store(&f->data, e) : rc;
}

static int serve(struct forked *f, struct error *e)
{
    struct wire_head head = {.kind = WIRE_START};
    struct slice bytes;
    int rc = 0;
    while (rc == 0 && head.kind != WIRE_FINISH &&
           (rc = wire_read(&f->orders, &head, &bytes, e)) == 0) {
        rc = head.kind == WIRE_START    ? open_fork(f, bytes, e)
             : head.kind == WIRE_RUN_TO ? run_to(f, head.batch.index, e)
                                        : answer(f, head.kind, e);
        rc = rc == 0 ? forked_flush(&f->out, e) : rc;
    }
    return rc;
}

/* --- the process --- */

/*
 * Pass on only errors, and notes for the user. The job has already logged the other warnings, and
 * what its script prints.
 */
static void on_log(void *context, enum log_level level, const char *line)
{
    struct forked *f = context;
    if (level == LOG_ERROR) {
        log_write_text(NULL, level, line);
    } else if (level == LOG_WARN && text_starts_with(line, NOTE_START)) {
        forked_note(&f->out, memory_text(line + strlen(NOTE_START)));
    }
}

/*
 * Move the frames off standard output. A script that may use `io` must not write into the frames,
 * and programs that it starts must not keep the pipes open.
 * @return the descriptor of the frames
 */
static int take_descriptors(void)
{
    int frames = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, PROCESS_EXTRA_FD + 1);
    int nothing = open("/dev/null", O_WRONLY | O_CLOEXEC);
    (void)dup2(nothing, STDOUT_FILENO);
    close(nothing);
    (void)fcntl(PROCESS_EXTRA_FD, F_SETFD, FD_CLOEXEC);
    return frames;
}

bool forked_is_wanted(int argc, char **argv)
{
    return argc == 2 && strcmp(argv[1], WIRE_OPTION) == 0 && fcntl(PROCESS_EXTRA_FD, F_GETFD) >= 0;
}

/* Nothing is released: the parent removes the files, and workers may be in the middle of a task. */
int forked_main(const struct embedded_module *modules)
{
    static struct forked f;
    struct error e = {0};
    f = (struct forked){
        .modules = modules,
        .orders = {.fd = PROCESS_EXTRA_FD, .in = {.max = WIRE_BYTES_MAX}},
        .out = {.fd = take_descriptors(),
                .waiting = {.max = WIRE_BYTES_MAX},
                .lock = PTHREAD_MUTEX_INITIALIZER},
        .callbacks = forked_callbacks(&f),
    };
    (void)signal(SIGINT, SIG_IGN); /* Ctrl-C is for the parent, which may still want the state */
    sem_init(&f.wake, 0, 0);
    log_to(on_log, &f, LOG_WARN);
    log_take_prints(true);
    int rc = serve(&f, &e);
    if (rc != 0) {
        struct wire_head head = {.kind = WIRE_ERROR, .count = (uint64_t)-rc};
        (void)forked_send(&f.out, head, slice_of(e.message), NULL);
        (void)forked_flush(&f.out, NULL);
    }
    return rc == 0 ? 0 : 1;
}
