#include "command/backups.h"

#include <inttypes.h>

#include <lauxlib.h>

#include "base/memory.h"
#include "command/comparing.h"
#include "command/moving.h"
#include "command/outcome.h"
#include "job/start/owner.h"
#include "pipeline/output/published_epoch.h"
#include "pipeline/script/plan_read.h"
#include "pipeline/script/values.h"
#include "runtime/backup/bucket_fetch.h"
#include "runtime/backup/checkup.h"
#include "runtime/backup/files.h"
#include "runtime/backup/make.h"
#include "runtime/backup/restore.h"
#include "runtime/backup/series.h"
#include "runtime/run/log_writer.h"

#define LINE_BYTES  200
#define BUCKET_TYPE "tidemill.bucket"

/* --- the options are the first argument; the result is the table on top of the stack --- */

/* The options keep the text alive. @return NULL: no such option */
static const char *get_text(lua_State *L, const char *name)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    lua_getfield(L, 1, name);
    const char *text = lua_type(L, -1) == LUA_TSTRING ? lua_tostring(L, -1) : NULL;
    lua_pop(L, 1);
    return text;
}

static const char *need_text(lua_State *L, const char *name)
{
    const char *text = get_text(L, name);
    luaL_argcheck(L, text != NULL, 1, name);
    return text;
}

/* The options keep the bucket alive. @return NULL: they have no bucket */
static const struct bucket *get_bucket(lua_State *L)
{
    lua_getfield(L, 1, "bucket");
    const struct bucket *b = lua_isnil(L, -1) ? NULL : luaL_checkudata(L, -1, BUCKET_TYPE);
    lua_pop(L, 1);
    return b;
}

static void push_result(lua_State *L, int rc, const struct error *e)
{
    lua_newtable(L);
    if (rc != 0) {
        values_set_text(L, "error", e->message);
        values_set_number(L, "code", error_exit_code(rc));
    }
}

static void set_findings(lua_State *L, const struct findings *f)
{
    values_set_number(L, "batch", (double)f->epoch);
    values_set_number(L, "keys", (double)f->keys);
    values_set_number(L, "damaged", (double)f->damaged);
    values_set_flag(L, "is_running", f->is_running);
    values_set_flag(L, "is_backup", f->is_backup);
    values_set_flag(L, "is_of_cluster", f->is_of_cluster);
    values_set_flag(L, "has_only_snapshots", f->has_snapshots && !f->has_pushed);
    lua_newtable(L);
    for (uint32_t i = 0; i < f->count; i++) {
        lua_newtable(L);
        values_set_text(L, "kind", findings_kind_name(f->items[i].kind));
        values_set_text(L, "file", f->items[i].file);
        values_set_text(L, "what", f->items[i].what);
        lua_rawseti(L, -2, (int)i + 1);
    }
    lua_setfield(L, -2, "findings");
}

/* --- progress --- */

static int watch(const struct progress *p, struct error *e)
{
    if (comparing_is_due()) {
        OWNED_BUFFER text = {.max = LINE_BYTES};
        (void)!buffer_printf(&text, "%s: %" PRIu64, p->step, p->done >> 20);
        if (p->all >= p->done && p->all > 0) {
            (void)!buffer_printf(&text, " of %" PRIu64 " MiB  %" PRIu64 " %%", p->all >> 20,
                                 p->done * 100 / p->all);
        } else {
            (void)!buffer_append_text(&text, " MiB");
        }
        comparing_show(buffer_slice(&text));
    }
    return comparing_check(e);
}

static struct progress begin(lua_State *L)
{
    (void)comparing_begin(values_flag(L, 1, "progress"));
    return (struct progress){.watch = watch, .step = ""};
}

/* A signal that came too late to stop the work does not hide its result. */
static void end(lua_State *L, int rc, const struct error *e)
{
    log_clear_status();
    if (rc != 0) {
        comparing_end();
    }
    push_result(L, rc, e);
}

/* --- the functions --- */

static int close_bucket(lua_State *L)
{
    bucket_close(luaL_checkudata(L, 1, BUCKET_TYPE));
    return 0;
}

static int open_bucket(lua_State *L)
{
    static const luaL_Reg methods[] = {{"__gc", close_bucket}, {NULL, NULL}};
    struct error e = {0};
    struct arena arena = {0};
    const char *url = need_text(L, "url");
    lua_settop(L, 1);
    const struct settings settings = plan_read_settings(L, &arena);
    struct bucket *b = outcome_push_object(L, sizeof *b, BUCKET_TYPE, methods);
    int rc = bucket_open(b, url, &settings, comparing_stop_flag(), &e);
    arena_deinit(&arena);
    push_result(L, rc, &e);
    values_set_flag(L, "is_backup", b->is_one_backup);
    if (rc == 0) {
        lua_pushvalue(L, -2);
        lua_setfield(L, -2, "bucket");
    }
    return 1;
}

/* The options keep the launch alive. Without that option, `launch` is NULL. */
static struct moving get_moving(lua_State *L, struct progress *progress)
{
    lua_getfield(L, 1, "launch");
    struct launch *l = lua_isnil(L, -1) ? NULL : launch_check(L, -1);
    lua_pop(L, 1);
    if (l != NULL) {
        launch_read_overrides(L, 1, &l->overrides);
    }
    return (struct moving){l, progress, values_flag(L, 1, "publish_again"),
                           values_flag(L, 1, "accept_stale"), values_flag(L, 1, "end_cluster")};
}

static int move(lua_State *L, int (*fn)(const struct moving *o, const char *data, struct error *e))
{
    struct error e = {0};
    const char *data = need_text(L, "data");
    struct progress progress = begin(L);
    struct moving o = get_moving(L, &progress);
    luaL_argcheck(L, o.launch != NULL, 1, "launch");
    end(L, fn(&o, data, &e), &e);
    return 1;
}

static int adopt(lua_State *L)
{
    return move(L, moving_adopt);
}

static int refill(lua_State *L)
{
    return move(L, moving_refill);
}

static int backup(lua_State *L)
{
    struct error e = {0};
    struct made made;
    struct make_options o = {.data = need_text(L, "data"),
                             .folder = need_text(L, "folder"),
                             .job = get_text(L, "job"),
                             .verifies = values_flag(L, 1, "verify"),
                             .bucket = get_bucket(L)};
    lua_getfield(L, 1, "keep");
    o.keep = (uint32_t)lua_tointeger(L, -1);
    struct progress progress = begin(L);
    o.progress = &progress;
    struct moving moving = get_moving(L, &progress);
    o.complete = moving.launch != NULL ? moving_gather : NULL;
    o.context = &moving;
    end(L, make_backup(&o, &made, &e), &e);
    set_findings(L, &made.findings);
    values_set_text(L, "path", made.path);
    values_set_number(L, "batch", (double)made.epoch);
    values_set_number(L, "bytes", (double)made.bytes);
    values_set_number(L, "shared", (double)made.shared_bytes);
    values_set_number(L, "removed", (double)made.removed);
    values_set_number(L, "others", (double)made.others);
    made_deinit(&made);
    return 1;
}

static int check_path(lua_State *L)
{
    struct error e = {0};
    struct findings findings = {.count = 0};
    const char *path = need_text(L, "path");
    struct progress progress = begin(L);
    const struct bucket *b = get_bucket(L);
    bool is_backup = values_flag(L, 1, "is_backup");
    int rc = b != NULL ? bucket_fetch_verify(b, path, &findings, &progress, &e)
                       : (is_backup ? checkup_backup : checkup_job)(path, &findings, &progress, &e);
    end(L, rc, &e);
    set_findings(L, &findings);
    findings_deinit(&findings);
    return 1;
}

static int restore(lua_State *L)
{
    struct error e = {0};
    struct findings findings;
    struct restore_options o = {.backup = need_text(L, "backup"),
                                .data = need_text(L, "data"),
                                .owner = get_text(L, "owner"),
                                .publishes_again = values_flag(L, 1, "publish_again"),
                                .bucket = get_bucket(L)};
    struct progress progress = begin(L);
    o.progress = &progress;
    OWNED char *aside = NULL;
    end(L, restore_backup(&o, &findings, &aside, &e), &e);
    set_findings(L, &findings);
    values_set_text(L, "aside", aside);
    findings_deinit(&findings);
    return 1;
}

static int list_backups(lua_State *L)
{
    struct error e = {0};
    struct texts names = {NULL, 0};
    const char *job = get_text(L, "job");
    const struct bucket *b = get_bucket(L);
    int rc = b != NULL ? bucket_list_backups(b, job, &names, &e)
                       : series_list(need_text(L, "folder"), job, &names, &e);
    push_result(L, rc, &e);
    for (uint32_t i = 0; i < names.count; i++) {
        lua_pushstring(L, names.items[i]);
        lua_rawseti(L, -2, (int)i + 1);
    }
    texts_clear(&names);
    return 1;
}

/* A list that is damaged or too new gives an empty result. Fetching the backup reports why. */
static int push_origin_in_bucket(lua_State *L, const struct bucket *b, const char *url)
{
    struct error e = {0};
    OWNED_CONTENTS c = {.count = 0};
    int rc = bucket_read_contents(b, strrchr(url, '/') + 1, &c, &e);
    push_result(L,
                rc == MILL_ECORRUPT || rc == MILL_EREFUSED ? 0
                : rc == MILL_ENOENT                        ? MILL_EINVAL
                                                           : rc,
                &e);
    if (rc == 0) {
        OWNED char *store = text_format("%016" PRIx64, c.store_id);
        values_set_text(L, "from", c.from);
        values_set_text(L, "owner", c.owner);
        values_set_text(L, "store", store);
        values_set_number(L, "batch", (double)c.epoch);
    }
    return 1;
}

static int backup_origin(lua_State *L)
{
    const char *path = need_text(L, "path");
    if (get_bucket(L) != NULL) {
        return push_origin_in_bucket(L, get_bucket(L), path);
    }
    OWNED_CONTENTS c = {.count = 0};
    uid_t uid = 0;
    bool has_contents = files_read_contents(path, &c, NULL) == 0;
    OWNED char *owner = owner_find(path, &uid) ? owner_name(uid) : NULL;
    uint64_t id = published_epoch_read_id(&disk_real, path);
    OWNED char *store = id == 0 ? NULL : text_format("%016" PRIx64, id);
    lua_newtable(L);
    values_set_flag(L, "is_data", checkup_finds_data(path));
    values_set_text(L, "from", has_contents ? c.from : NULL);
    /* A user who can write the list must not choose as whom the restored scripts run. */
    values_set_text(L, "owner", has_contents && uid == 0 ? c.owner : owner);
    values_set_text(L, "store", store);
    if (has_contents) {
        values_set_number(L, "batch", (double)c.epoch);
    }
    return 1;
}

const luaL_Reg backups_functions[] = {
    {"adopt", adopt},
    {"backup", backup},
    {"backup_origin", backup_origin},
    {"check", check_path},
    {"list_backups", list_backups},
    {"open_bucket", open_bucket},
    {"refill", refill},
    {"restore", restore},
    {NULL, NULL},
};
