#include "command/backups.h"

#include <inttypes.h>

#include <lauxlib.h>

#include "backup/checkup.h"
#include "backup/files.h"
#include "backup/make.h"
#include "backup/restore.h"
#include "backup/series.h"
#include "base/memory.h"
#include "command/comparing.h"
#include "output/published_epoch.h"
#include "script/values.h"
#include "start/owner.h"

#define LINE_BYTES 200

/* --- the table of options, which is the first argument, and that of the result, on top --- */

/* The options keep the text alive. @return NULL: there is none */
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

static void set_text(lua_State *L, const char *name, const char *text)
{
    lua_pushstring(L, text);
    lua_setfield(L, -2, name);
}

static void set_number(lua_State *L, const char *name, uint64_t number)
{
    lua_pushnumber(L, (double)number);
    lua_setfield(L, -2, name);
}

static void set_flag(lua_State *L, const char *name, bool is_set)
{
    lua_pushboolean(L, is_set);
    lua_setfield(L, -2, name);
}

static void push_result(lua_State *L, int rc, const struct error *e)
{
    lua_newtable(L);
    if (rc != 0) {
        set_text(L, "error", e->message);
        set_number(L, "code", (uint64_t)error_exit_code(rc));
    }
}

static void set_findings(lua_State *L, const struct findings *f)
{
    set_number(L, "batch", f->epoch);
    set_number(L, "keys", f->keys);
    set_number(L, "damaged", f->damaged);
    set_flag(L, "is_running", f->is_running);
    set_flag(L, "is_backup", f->is_backup);
    set_flag(L, "has_contents", f->has_contents);
    lua_newtable(L);
    for (uint32_t i = 0; i < f->count; i++) {
        lua_newtable(L);
        set_text(L, "kind", findings_kind_name(f->items[i].kind));
        set_text(L, "file", f->items[i].file);
        set_text(L, "what", f->items[i].what);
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
    comparing_clear();
    if (rc != 0) {
        comparing_end();
    }
    push_result(L, rc, e);
}

/* --- the functions --- */

static int backup(lua_State *L)
{
    struct error e = {0};
    struct made made;
    struct make_options o = {.data = need_text(L, "data"),
                             .folder = need_text(L, "folder"),
                             .job = get_text(L, "job"),
                             .verifies = values_flag(L, 1, "verify")};
    lua_getfield(L, 1, "keep");
    o.keep = (uint32_t)lua_tointeger(L, -1);
    struct progress progress = begin(L);
    o.progress = &progress;
    end(L, make_backup(&o, &made, &e), &e);
    set_findings(L, &made.findings);
    set_text(L, "path", made.path);
    set_number(L, "batch", made.epoch);
    set_number(L, "bytes", made.bytes);
    set_number(L, "shared", made.shared_bytes);
    set_number(L, "removed", made.removed);
    set_number(L, "others", made.others);
    made_deinit(&made);
    return 1;
}

static int check_path(lua_State *L)
{
    struct error e = {0};
    struct findings findings = {.count = 0};
    const char *path = need_text(L, "path");
    struct progress progress = begin(L);
    int rc = (values_flag(L, 1, "is_backup") ? checkup_backup : checkup_job)(path, &findings,
                                                                             &progress, &e);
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
                                .publishes_again = values_flag(L, 1, "publish_again")};
    struct progress progress = begin(L);
    o.progress = &progress;
    OWNED char *aside = NULL;
    end(L, restore_backup(&o, &findings, &aside, &e), &e);
    set_findings(L, &findings);
    set_text(L, "aside", aside);
    findings_deinit(&findings);
    return 1;
}

static int list_backups(lua_State *L)
{
    struct error e = {0};
    struct texts names = {NULL, 0};
    push_result(L, series_list(need_text(L, "folder"), get_text(L, "job"), &names, &e), &e);
    for (uint32_t i = 0; i < names.count; i++) {
        lua_pushstring(L, names.items[i]);
        lua_rawseti(L, -2, (int)i + 1);
    }
    texts_clear(&names);
    return 1;
}

static int backup_origin(lua_State *L)
{
    const char *path = need_text(L, "path");
    OWNED_CONTENTS c = {.count = 0};
    uid_t uid = 0;
    bool has_contents = files_read_contents(path, &c, NULL) == 0;
    OWNED char *owner = owner_find(path, &uid) ? owner_name(uid) : NULL;
    uint64_t id = published_epoch_read_id(&disk_real, path);
    OWNED char *store = id == 0 ? NULL : text_format("%016" PRIx64, id);
    lua_newtable(L);
    set_flag(L, "is_data", checkup_finds_data(path));
    set_text(L, "from", has_contents ? c.from : NULL);
    /* A user who can write the list must not choose as whom the restored scripts run. */
    set_text(L, "owner", has_contents && uid == 0 ? c.owner : owner);
    set_text(L, "store", store);
    if (has_contents) {
        set_number(L, "batch", c.epoch);
    }
    return 1;
}

void backups_register(lua_State *L)
{
    static const luaL_Reg functions[] = {
        {"backup", backup},    {"backup_origin", backup_origin},
        {"check", check_path}, {"list_backups", list_backups},
        {"restore", restore},  {NULL, NULL},
    };
    luaL_register(L, NULL, functions);
}
