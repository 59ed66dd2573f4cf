#include "command/state_command.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <lauxlib.h>

#include "base/file.h"
#include "base/text.h"
#include "base/tree.h"
#include "command/outcome.h"
#include "job/epoch/edit_batch.h"
#include "job/past/folder.h"
#include "job/past/past.h"
#include "job/past/repaired.h"
#include "job/start/backups/restored.h"
#include "job/start/data_open.h"
#include "job/start/lock_file.h"
#include "job/start/owner.h"
#include "pipeline/data/pack.h"
#include "pipeline/script/values.h"
#include "pipeline/stage/edit/state_export.h"
#include "runtime/control/frame.h"
#include "runtime/control/job_request.h"
#include "runtime/run/state_call.h"

#define READ_BYTES MIB

/* @param edit  NULL: copy the store. @return MILL_ENOENT: no job runs */
static int ask_job(const char *data, const struct past_fork_folder *folder,
                   const struct state_edit *edit, struct buffer *answer, struct error *e)
{
    OWNED_BUFFER request = {.max = LIMIT_CONTROL_REQUEST_BYTES};
    control_request_begin(&request, "state_call", edit == NULL ? 1 : 3);
    pack_text(&request, "folder", strrchr(folder->path, '/') + 1);
    if (edit != NULL) {
        pack_flag(&request, "edit", true);
        pack_slice(&request, "operator", edit->operator_name);
    }
    return job_request(data, &request, NULL, NULL, answer, e);
}

/* --- edits --- */

/* `fd` may be a pipe. */
static int read_all(int fd, const char *name, struct buffer *into, struct error *e)
{
    struct stat entry;
    bool is_too_large = fstat(fd, &entry) == 0 && (uint64_t)entry.st_size > STATE_EDIT_BYTES_MAX;
    while (!is_too_large) {
        int rc = buffer_reserve(into, READ_BYTES);
        check(rc == 0);
        ssize_t got = read(fd, into->data + into->size, READ_BYTES);
        if (got == 0 || (got < 0 && errno != EINTR)) {
            return got == 0 ? 0 : error_set_system(e, errno, "cannot read %s", name);
        }
        into->size += got > 0 ? (size_t)got : 0;
        is_too_large = into->size > STATE_EDIT_BYTES_MAX;
    }
    return error_set(e, MILL_ELIMIT,
                     "%s has more than 256 MiB, the most that one import takes. Cut it with `split "
                     "-C 200M`, and import the parts in their order",
                     name);
}

static int read_file(const char *path, struct buffer *into, struct error *e)
{
    if (strcmp(path, "-") == 0) {
        return read_all(STDIN_FILENO, "standard input", into, e);
    }
    (void)owner_reach(path);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    owner_stay();
    if (fd < 0) {
        return error_set_system(e, errno, "cannot read %s", path);
    }
    int rc = read_all(fd, path, into, e);
    close(fd);
    return rc;
}

static int edit_running(const char *data, const struct state_edit *edit, struct buffer *answer,
                        struct error *e)
{
    struct past_fork_folder folder;
    int rc = past_fork_folder_open(&folder, data, e);
    if (rc != 0) {
        return rc;
    }
    OWNED char *path = text_path(folder.path, "edit");
    rc = past_write_file(path, edit->text.data, edit->text.size, e);
    rc = rc == 0 ? ask_job(data, &folder, edit, answer, e) : rc;
    past_fork_folder_close(&folder);
    return rc == MILL_ESTOPPED
               ? error_prefix(e, "`tidemill history` shows whether the edit was made: ")
               : rc;
}

static int edit_stopped(const char *path, const struct state_edit *edit, struct buffer *answer,
                        struct error *e)
{
    struct data_folder data;
    struct state_edit_result result;
    int rc = data_folder_open(&data, path, NULL, FRESH_OFF, e);
    if (rc != 0) {
        return rc;
    }
    state_edit_result_init(&result);
    uint64_t before = data.last.number;
    rc = edit_batch_check_alone(data.store, e);
    rc = rc == 0 ? repaired_finish(&data, NULL, e) : rc;
    if (rc == 0) {
        (void)past_open(&data, 0);
        rc = edit_batch_commit(&data, NULL, edit, &result, e);
        past_close(data.past);
    }
    if (data.last.number > before) {
        restored_warn_of_edit(&data);
    }
    state_call_pack(&result, data.last.number, answer);
    state_edit_result_deinit(&result);
    data_folder_close(&data);
    return rc;
}

/* Only an import from a file may create a data directory. If the file is invalid, the new directory
 * is removed. */
static int edit_job(const char *data, const struct state_edit *edit, bool may_make,
                    struct buffer *answer, struct error *e)
{
    int rc = data_folder_check(data, e);
    if (rc == MILL_EINVAL && may_make) {
        bool is_missing = access(data, F_OK) != 0;
        rc = edit_stopped(data, edit, answer, e);
        int lock = -1; /* a job may have started there meanwhile */
        if (is_missing && rc == MILL_EINVAL && lock_file_take(data, NULL, &lock, NULL) == 0) {
            (void)tree_remove(data, NULL);
            close(lock);
        }
        return rc;
    }
    if (rc != 0) {
        return rc;
    }
    rc = edit_running(data, edit, answer, e);
    return rc == MILL_ENOENT ? edit_stopped(data, edit, answer, e) : rc;
}

int state_command_edit(lua_State *L)
{
    struct error e = {0};
    const char *data = luaL_checkstring(L, 1);
    OWNED_BUFFER text = {.max = STATE_EDIT_BYTES_MAX + 2 * READ_BYTES};
    OWNED_BUFFER answer = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    const char *file = values_text(L, 2, "file").data;
    int rc = file != NULL ? read_file(file, &text, &e) : 0;
    struct state_edit edit = {.text =
                                  file != NULL ? buffer_slice(&text) : values_text(L, 2, "text"),
                              .operator_name = values_text(L, 2, "operator")};
    if (rc == 0 && edit.text.size == 0) {
        rc = error_set(&e, MILL_EINVAL, "there are no lines to import");
    }
    rc = rc == 0 ? edit_job(data, &edit, file != NULL, &answer, &e) : rc;
    if (rc == 0 && values_push_msgpack(L, buffer_slice(&answer), NULL) != 0) {
        rc = error_set(&e, MILL_ECORRUPT, "the job sent an invalid answer");
    }
    return rc == 0 ? 1 : outcome_push_failure(L, rc, &e);
}

/* --- exports --- */

/* A regular file gets its name when it is whole. */
struct target {
    const char *path;
    char *temporary; /* NULL: the file is written in place */
    int fd;
};

static int write_lines(void *context, struct slice lines, struct error *e)
{
    const struct target *t = context;
    if (file_write_stream(t->fd, lines.data, lines.size) == 0) {
        return 0;
    }
    return errno == EPIPE ? error_set(e, MILL_EPIPE, "%s", error_text(MILL_EPIPE))
                          : error_set_system(e, errno, "cannot write %s", t->path);
}

static int open_target(struct target *t, struct error *e)
{
    struct stat entry;
    if (strcmp(t->path, "-") == 0) {
        t->path = "standard output";
        t->fd = dup(STDOUT_FILENO);
    } else if (lstat(t->path, &entry) == 0 && !S_ISREG(entry.st_mode)) {
        t->fd = open(t->path, O_WRONLY | O_TRUNC | O_CLOEXEC);
    } else {
        t->temporary = text_format("%s.%d.tmp", t->path, (int)getpid());
        (void)unlink(t->temporary);
        t->fd = open(t->temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    }
    return t->fd >= 0 ? 0 : error_set_system(e, errno, "cannot write %s", t->path);
}

static int close_target(struct target *t, int rc, struct error *e)
{
    if (t->temporary != NULL && rc == 0) {
        rc = fsync(t->fd) != 0 ? error_set_system(e, errno, "cannot write %s", t->path)
                               : disk_rename(&disk_real, t->temporary, t->path, e);
    }
    if (t->temporary != NULL && rc != 0) {
        (void)disk_remove(&disk_real, t->temporary, NULL);
    }
    file_close(t->fd);
    memory_free(t->temporary);
    return rc;
}

static int export_store(struct state_export *x, struct store *store, const char *file,
                        struct error *e)
{
    struct target target = {file, NULL, -1};
    x->store = store;
    x->write = write_lines;
    x->context = &target;
    int rc = edit_batch_check_alone(store, e);
    (void)owner_reach(file);
    rc = rc == 0 ? open_target(&target, e) : rc;
    owner_return();
    rc = rc == 0 ? state_export_run(x, e) : rc;
    (void)owner_reach(file);
    rc = close_target(&target, rc, e);
    owner_return();
    x->context = NULL;
    return rc;
}

/* Also a stopped job's store is copied, so that the job can start meanwhile, and so that an export
 * can be piped into an import. */
int state_command_copy_store(const char *path, const struct past_fork_folder *folder,
                             struct error *e)
{
    OWNED char *to = text_path(folder->path, "store");
    OWNED_BUFFER answer = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    struct data_folder data;
    int rc = ask_job(path, folder, NULL, &answer, e);
    if (rc != MILL_ENOENT) {
        return rc;
    }
    rc = data_folder_open_existing(&data, path, e);
    if (rc == 0) {
        rc = store_copy(data.store, to, e);
        data_folder_close(&data);
    }
    return rc;
}

static int export_job(const char *data, struct state_export *x, const char *file, struct error *e)
{
    struct past_fork_folder folder;
    struct store *store = NULL;
    int rc = data_folder_check(data, e);
    rc = rc == 0 ? past_fork_folder_open(&folder, data, e) : rc;
    if (rc != 0) {
        return rc;
    }
    OWNED char *copy = text_path(folder.path, "store");
    rc = state_command_copy_store(data, &folder, e);
    rc = rc == 0 ? store_open_rocksdb(copy, false, &store, e) : rc;
    if (rc == 0) {
        rc = export_store(x, store, file, e);
        store_close(store);
    }
    past_fork_folder_close(&folder);
    return rc;
}

int state_command_export(lua_State *L)
{
    struct error e = {0};
    const char *data = luaL_checkstring(L, 1);
    const char *file = luaL_checkstring(L, 2);
    struct state_export x = {0};
    x.operator_name.data = lua_tolstring(L, 3, &x.operator_name.size);
    e.code = export_job(data, &x, file, &e);
    if (e.code != 0) {
        return outcome_push_failure(L, e.code, &e);
    }
    lua_pushnumber(L, (double)x.key_count);
    lua_pushnumber(L, (double)x.batch);
    return 2;
}
