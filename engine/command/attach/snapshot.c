#include "command/attach/snapshot.h"

#include <poll.h>

#include <lauxlib.h>

#include "base/thread.h"
#include "change/fork/forked_scope.h"
#include "change/reload/trial.h"
#include "command/attach/interrupt.h"
#include "command/attach/state_rows.h"
#include "command/outcome.h"
#include "command/state_command.h"
#include "job/epoch/edit_batch.h"
#include "pipeline/flow/graph_order.h"
#include "pipeline/script/values.h"
#include "pipeline/stage/stage.h"
#include "runtime/control/history.h"
#include "runtime/run/launch.h"

#define SNAPSHOT "tidemill.snapshot"
#define POLL_MS  5

struct snapshot {
    struct past_fork_folder folder;
    struct data_folder data;
    struct identity_set members;
};

static struct snapshot *check_snapshot(lua_State *L)
{
    struct snapshot *s = luaL_checkudata(L, 1, SNAPSHOT);
    luaL_argcheck(L, s->data.store != NULL, 1, "the snapshot is closed");
    return s;
}

/* --- work in another thread --- */

struct reading {
    struct snapshot *snapshot;
    int (*work)(struct reading *r, struct error *e);
    atomic_bool is_done;
    struct error error;
    struct row_file file;

    const struct identity *member; /* whose keys are read... */
    struct state_rows keys;

    struct job_options options; /* ...or the script that is run */
    struct trials trials;
    uint32_t output;
    bool closes_windows;
    uint64_t failed;
    struct error of_rows;
};

static void *run_reading(void *context)
{
    struct reading *r = context;
    r->error.code = r->work(r, &r->error);
    atomic_store(&r->is_done, true);
    return NULL;
}

/* The disk is watched here too, because a script may spill to it. */
static int supervise(struct reading *r, struct error *e)
{
    const char *folder = r->snapshot->folder.path;
    uint64_t reserve = row_file_free_space(folder) / 2;
    pthread_t thread;
    int rc = 0;
    atomic_store(&r->keys.percent, -1);
    trials_init(&r->trials);
    thread_start(&thread, run_reading, r);
    while (rc == 0 && !atomic_load(&r->is_done)) {
        (void)poll(NULL, 0, POLL_MS);
        interrupt_show_progress("reading the state", atomic_load(&r->keys.percent));
        rc = row_file_free_space(folder) < reserve
                 ? error_set(e, MILL_ELIMIT, "this needs more than half of the disk's free space")
                 : interrupt_check(e);
    }
    atomic_store(&r->keys.is_over, true);
    trials_stop(&r->trials);
    pthread_join(thread, NULL);
    if (rc == 0) {
        *e = r->error;
    }
    return e->code;
}

static int write_file(lua_State *L, struct reading *r)
{
    struct error e = {0};
    int rc = row_file_open(&r->file, luaL_checkstring(L, 2), &e);
    struct sigaction before = interrupt_begin();
    rc = row_file_close(&r->file, rc == 0 ? supervise(r, &e) : rc, &e);
    interrupt_end(&before);
    if (rc != 0) {
        return outcome_push_failure(L, e.code, &e);
    }
    lua_newtable(L);
    values_set_number(L, "rows", (double)r->file.rows);
    values_set_number(L, "wrapped", (double)r->file.wrapped);
    values_set_number(L, "only_held", (double)r->keys.only_held);
    values_set_number(L, "failed", (double)r->failed);
    return 1;
}

/* --- the keys of an operator --- */

static const struct identity *find_member(lua_State *L, int index, struct error *e)
{
    struct slice name = {NULL, 0};
    name.data = luaL_optlstring(L, index, "", &name.size);
    return state_form_find(&check_snapshot(L)->members, name, e);
}

static int find_operator(lua_State *L)
{
    struct error e = {0};
    struct state_subject s;
    const struct identity *member = find_member(L, 2, &e);
    if (member == NULL) {
        return outcome_push_failure(L, e.code, &e);
    }
    int rc = state_subject_init(&s, check_snapshot(L)->data.store, member, &e);
    bool shows_rows = s.form->has_values || (s.form->shows_rows != NULL && s.form->shows_rows(&s));
    state_subject_deinit(&s);
    lua_pushstring(L, member->identity);
    lua_pushboolean(L, shows_rows);
    return rc == 0 ? 2 : outcome_push_failure(L, e.code, &e);
}

static int read_keys(struct reading *r, struct error *e)
{
    struct state_subject s;
    int rc = state_subject_init(&s, r->snapshot->data.store, r->member, e);
    s.shows_all_rows = true;
    rc = rc == 0 ? state_rows_write(&r->keys, &s, &r->file, e) : rc;
    state_subject_deinit(&s);
    return rc;
}

static int write_keys(lua_State *L)
{
    struct error e = {0};
    struct reading r = {check_snapshot(L), read_keys, .member = find_member(L, 3, &e),
                        .keys.has_details = lua_toboolean(L, 4) != 0};
    return r.member != NULL ? write_file(L, &r) : outcome_push_failure(L, e.code, &e);
}

/* --- the rows of a step --- */

static int push_script(lua_State *L)
{
    static const char newest[] = "\x81\xa6number\x01"; /* msgpack of {number = 1} */
    const struct snapshot *s = check_snapshot(L);
    struct error e = {0};
    OWNED_BUFFER answer = {.max = SIZE_MAX / 2};
    int rc = history_answer(&s->data, (struct slice){newest, sizeof newest - 1}, &answer, &e);
    if (rc == 0 && values_push_msgpack(L, buffer_slice(&answer), NULL) != 0) {
        rc = error_set(&e, MILL_ECORRUPT, "the stored script is damaged");
    }
    return rc == 0 ? 1 : outcome_push_failure(L, e.code, &e);
}

static int node_of(lua_State *L)
{
    const struct graph *g = &launch_check(L, 2)->graph;
    const char *name = luaL_checkstring(L, 3);
    struct error e = {0};
    OWNED_IDENTITIES set = {.count = 0};
    const struct identity *member =
        identity_set_of_graph(g, &set, &e) == 0 ? identity_named(&set, IDENTITY_STATE, name) : NULL;
    uint32_t id = member != NULL ? g->stages[member->index].operator_id : 0;
    lua_pushnumber(L, id);
    return id != 0;
}

static void copy_rows(void *context, const struct driver *d)
{
    struct reading *r = context;
    OWNED_ROWS_READER reader = {0};
    struct slice bytes;
    int rc = 0;
    commit_open_rows(&d->commit, r->output, &reader);
    while (rc == 0 && !atomic_load(&r->keys.is_over) &&
           (rc = rows_reader_bytes(&reader, &bytes, &r->of_rows)) == 1) {
        rc = row_file_add(&r->file, bytes, &r->of_rows);
    }
    r->of_rows.code = rc;
}

static int run_script(struct reading *r, struct error *e)
{
    struct trial_inspector inspector = {.inspect = copy_rows, .context = r};
    int rc = trial_run_without_input(&r->trials, &r->options, &r->snapshot->data, r->closes_windows,
                                     &inspector, e);
    r->failed = inspector.failed;
    if (rc == 0) {
        *e = r->of_rows;
    }
    return rc != 0 ? rc : e->code;
}

/* Mark the operators that produce changing rows for a reader, and all that follow them. */
static void follow_producers(const struct graph *g, bool *runs)
{
    OWNED uint32_t *order = graph_order(g);
    for (const struct graph_ledger *l = g->ledgers; l < g->ledgers + g->ledger_count; l++) {
        uint32_t owner = stage_state_owner(g, l->producer);
        const struct graph_stage *first = &g->stages[owner != STAGE_NONE ? owner : l->producer];
        runs[first->operator_id] |= !g->stages[l->reader].is_left_out;
    }
    for (uint32_t k = 0; k < g->operator_count; k++) {
        const struct graph_operator *o = &g->operators[order[k]];
        for (uint32_t i = 0; i < o->input_count; i++) {
            runs[order[k]] |= runs[o->inputs[i]];
        }
    }
}

/* Some stages emit or forget rows in any batch, even while time stands still. Prevent that. */
static void keep_current_rows(struct graph *g)
{
    OWNED bool *runs = memory_zero(g->operator_count + 1, sizeof *runs);
    follow_producers(g, runs);
    for (struct graph_stage *s = g->stages; s < g->stages + g->stage_count; s++) {
        s->is_left_out |= !runs[s->operator_id] || (s->is_by_batch && !s->is_endless);
        if (s->is_endless && !s->reads_changes) {
            /* Its ttl applies a watermark one batch later, so hide the watermark. */
            s->behind_ms = WATERMARK_END / 2;
        }
    }
}

static int write_step(lua_State *L)
{
    struct reading r = {check_snapshot(L), run_script, .closes_windows = lua_toboolean(L, 4) != 0};
    struct launch *launch = launch_check(L, 3);
    struct graph *g = &launch->graph;
    while (r.output + 1 < g->output_count && g->outputs[r.output + 1].operator_id != 0) {
        r.output++; /* the step's output is the script's last */
    }
    forked_scope_keep_output(g, r.output);
    if (!r.closes_windows) {
        keep_current_rows(g);
    }
    launch_set_options(launch, &r.options);
    return write_file(L, &r);
}

/* --- opening and closing --- */

static void release(struct snapshot *s)
{
    identity_set_deinit(&s->members);
    s->members = (struct identity_set){.count = 0};
    data_folder_close(&s->data);
    past_fork_folder_close(&s->folder);
}

static int close_snapshot(lua_State *L)
{
    release(luaL_checkudata(L, 1, SNAPSHOT));
    return 0;
}

static struct snapshot *push_snapshot(lua_State *L)
{
    static const luaL_Reg methods[] = {{"find", find_operator},    {"script", push_script},
                                       {"node_of", node_of},       {"write_keys", write_keys},
                                       {"write_step", write_step}, {"close", close_snapshot},
                                       {"__gc", close_snapshot},   {NULL, NULL}};
    struct snapshot *s = outcome_push_object(L, sizeof *s, SNAPSHOT, methods);
    *s = (struct snapshot){.folder.lock = -1, .data.lock = -1};
    return s;
}

static int open_copy(struct reading *r, struct error *e)
{
    struct snapshot *s = r->snapshot;
    data_folder_init(&s->data, s->folder.path);
    int rc = data_folder_open_store(&s->data, e);
    rc = rc == 0 ? edit_batch_check_alone(s->data.store, e) : rc;
    return rc == 0 ? state_subject_identities(s->data.store, &s->members, e) : rc;
}

int snapshot_from_lua(lua_State *L)
{
    struct error e = {0};
    const char *data = luaL_checkstring(L, 1);
    struct snapshot *s = push_snapshot(L);
    struct reading r = {.snapshot = s, .work = open_copy};
    struct sigaction before = interrupt_begin();
    int rc = data_folder_check(data, &e);
    rc = rc == 0 ? past_fork_folder_open(&s->folder, data, &e) : rc;
    rc = rc == 0 ? state_command_copy_store(data, &s->folder, &e) : rc;
    rc = rc == 0 ? supervise(&r, &e) : rc;
    interrupt_end(&before);
    if (rc != 0) {
        release(s);
        return outcome_push_failure(L, e.code, &e);
    }
    lua_pushnumber(L, (double)s->data.last.number);
    return 2;
}
