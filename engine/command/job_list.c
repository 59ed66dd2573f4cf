#include "command/job_list.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <lauxlib.h>

#include "base/clock.h"
#include "base/disk.h"
#include "base/memory.h"
#include "base/text.h"
#include "job/start/lock_file.h"
#include "job/start/owner.h"
#include "pipeline/data/sort.h"
#include "pipeline/output/published_epoch.h"
#include "pipeline/script/values.h"
#include "runtime/control/client.h"
#include "runtime/control/frame.h"
#include "runtime/control/socket.h"

#define ANSWER_MS     1000
#define REQUEST_BYTES 64

struct listed_job {
    char *name;
    char *data;
    struct lock_status lock;
    struct control_client client;
    bool is_asked;
    bool is_killed;
};

struct job_list {
    const char *root;
    struct listed_job *jobs;
    uint32_t count;
};

/* --- finding the jobs --- */

static void add(struct job_list *list, const char *name, const char *data)
{
    list->jobs = memory_grow(list->jobs, (list->count + 1) * sizeof *list->jobs);
    list->jobs[list->count++] =
        (struct listed_job){.name = memory_text(name), .data = memory_text(data)};
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(((const struct listed_job *)a)->name, ((const struct listed_job *)b)->name);
}

static int64_t changed_ms(const char *folder, const char *name)
{
    OWNED char *path = text_path(folder, name);
    struct stat s;
    return stat(path, &s) == 0 ? s.st_mtim.tv_sec * 1000 + s.st_mtim.tv_nsec / 1000000 : 0;
}

/* The lock is written at a start; the control socket is removed at an end, and a job that was
 * killed has left the time of its last results. */
static int64_t since_ms(const struct listed_job *job)
{
    if (job->lock.is_held) {
        return changed_ms(job->data, "LOCK");
    }
    int64_t ended_ms = changed_ms(job->data, ".");
    int64_t published_ms = changed_ms(job->data, PUBLISHED_EPOCH);
    return ended_ms > published_ms ? ended_ms : published_ms;
}

/* --- asking the jobs --- */

static void ask(struct listed_job *job)
{
    OWNED_BUFFER request = {.max = REQUEST_BYTES};
    control_request_begin(&request, "status", 0);
    job->is_killed = !job->lock.is_held && control_socket_exists(job->data);
    job->is_asked = control_client_open_now(&job->client, job->data, NULL) == 0 &&
                    control_client_send(&job->client, &request, NULL) == 0;
}

/* --- the result for Lua --- */

static void set_status(lua_State *L, struct listed_job *job, int64_t deadline_us)
{
    struct slice answer;
    int64_t left_ms = (deadline_us - clock_elapsed_us()) / 1000;
    job->client.wait_ms = left_ms > 0 ? left_ms : 0;
    if (job->is_asked && control_client_receive(&job->client, NULL, &answer, NULL) == 0 &&
        values_push_msgpack(L, answer, NULL) == 0) {
        lua_setfield(L, -2, "status");
    }
}

static void push_job(lua_State *L, struct listed_job *job, int64_t deadline_us)
{
    lua_createtable(L, 0, 8);
    values_set_text(L, "name", job->name);
    values_set_text(L, "data", job->data);
    values_set_text(L, "script", job->lock.script);
    values_set_flag(L, "held", job->lock.is_held);
    values_set_flag(L, "is_killed", job->is_killed);
    values_set_flag(L, "is_closed", access(job->data, X_OK) != 0);
    if (job->lock.pid != 0) {
        values_set_number(L, "pid", job->lock.pid);
    }
    uint64_t epoch =
        job->lock.epoch > 0 ? job->lock.epoch : published_epoch_read(&disk_real, job->data);
    values_set_number(L, "epoch", (double)epoch);
    values_set_number(L, "since", (double)since_ms(job));
    set_status(L, job, deadline_us);
}

static void free_job(struct listed_job *job)
{
    control_client_close(&job->client);
    lock_status_deinit(&job->lock);
    memory_free(job->data);
    memory_free(job->name);
}

/* The list of data directories is the second argument. */
static void add_others(lua_State *L, struct job_list *list)
{
    for (int i = 1; lua_istable(L, 2) && i <= (int)lua_objlen(L, 2); i++) {
        lua_rawgeti(L, 2, i);
        const char *data = luaL_checkstring(L, -1);
        const char *slash = strrchr(data, '/');
        add(list, slash != NULL ? slash + 1 : data, data);
        lua_pop(L, 1);
    }
}

int job_list_from_lua(lua_State *L)
{
    struct job_list list = {.root = luaL_checkstring(L, 1)};
    /* A job's data directory has a lock, and its name never begins with a dot. */
    FOR_EACH_FILE (file, &disk_real, list.root, NULL, NULL) {
        OWNED char *lock = text_path(file.path, "LOCK");
        if (file.name[0] != '.' && (access(lock, F_OK) == 0 || errno == EACCES)) {
            add(&list, file.name, file.path);
        }
    }
    sort_array(list.jobs, list.count, sizeof *list.jobs, compare_names);
    add_others(L, &list);
    for (uint32_t i = 0; i < list.count; i++) {
        (void)owner_act(list.jobs[i].data, NULL);
        lock_file_read(list.jobs[i].data, &list.jobs[i].lock);
        ask(&list.jobs[i]);
    }
    int64_t deadline_us = clock_elapsed_us() + ANSWER_MS * INT64_C(1000);
    lua_newtable(L);
    for (uint32_t i = 0; i < list.count; i++) {
        (void)owner_act(list.jobs[i].data, NULL);
        push_job(L, &list.jobs[i], deadline_us);
        lua_rawseti(L, -2, (int)i + 1);
        free_job(&list.jobs[i]);
    }
    owner_leave();
    memory_free(list.jobs);
    return 1;
}
