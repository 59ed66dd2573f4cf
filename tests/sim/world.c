#include "world.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <zlib.h>

#include <lualib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/text.h"
#include "system/disk.h"
#include "trace.h"

#define END_US (300 * SECOND) /* for a command, or a run with --once */

static struct instance instance;

/* What a later write of the job meets. */
static struct {
    uint32_t writes; /* until then; 0: nothing */
    enum { STRIKE_KILL, STRIKE_POWER, STRIKE_FREEZE, STRIKE_FULL, STRIKE_ERROR, STRIKE_SYNC } kind;
    bool awaits_sync; /* only the writes of a sync count */
} strike;

/* --- the machine --- */

static void strike_now(void)
{
    static const int codes[] = {
        [STRIKE_FULL] = MILL_ENOSPC, [STRIKE_ERROR] = MILL_EIO, [STRIKE_SYNC] = MILL_ESYNC};
    strike.writes = 0;
    if (instance.process == NULL) {
        return;
    }
    if (strike.kind == STRIKE_FREEZE) {
        instance_set_frozen(&instance, true);
    } else if (strike.kind >= STRIKE_FULL) {
        instance.may_fail = instance.may_fail || strike.kind != STRIKE_FULL;
        disks_fail(&instance.machine, codes[strike.kind]);
    } else {
        instance.machine.loses_power = strike.kind == STRIKE_POWER;
        outcome->counts[strike.kind == STRIKE_POWER ? COUNT_power_cuts_in_syncs
                                                    : COUNT_kills_in_syncs] +=
            instance_is_syncing(&instance);
        instance_kill(&instance);
    }
}

static void on_write(struct process *p)
{
    bool counts = p == instance.process && strike.writes > 0 &&
                  (!strike.awaits_sync || instance_is_syncing(&instance));
    if (counts && --strike.writes == 0) {
        strike_now();
        fiber_wake(&strike);
    }
}

/* strike(kind, writes, awaits_sync): at one of the next writes, or after two seconds. */
static int lua_strike(lua_State *L)
{
    static const char *const names[] = {"kill", "power", "freeze", "full", "error", "sync", NULL};
    strike.kind = luaL_checkoption(L, 1, NULL, names);
    strike.writes = (uint32_t)luaL_checkinteger(L, 2);
    strike.awaits_sync = lua_toboolean(L, 3);
    if (strike.writes > 0) {
        fiber_wait(&strike, now_us() + 2 * SECOND);
    }
    if (strike.writes > 0 || lua_tointeger(L, 2) == 0) {
        strike_now();
    }
    return 0;
}

/* machine(name, has_rocksdb, is_slow): the one for the next calls. */
static int lua_machine(lua_State *L)
{
    check(instance.process == NULL);
    instance = (struct instance){.result = 0};
    instance_init(&instance, luaL_checkstring(L, 1));
    disks_equip(&instance.machine, lua_toboolean(L, 2), lua_toboolean(L, 3));
    return 0;
}

void world_wait(void)
{
    for (int64_t until_us = now_us() + END_US; instance.process != NULL; fiber_sleep(20 * MS)) {
        if (!instance.once && instance_text(&instance) != NULL) {
            return;
        }
        if (now_us() > until_us) {
            trace_fail("stall: %s neither ends nor takes a command", instance.machine.name);
        }
    }
}

/* start(once): with --once, it returns at the end of the run. */
static int lua_start(lua_State *L)
{
    instance.once = lua_toboolean(L, 1);
    instance_start(&instance);
    if (instance.once) {
        world_wait();
    }
    return 0;
}

/* send(command): wait until it is done. Returns whether a reload has taken over. */
static int lua_send(lua_State *L)
{
    static const char *const names[] = {"", "stop", "reload", NULL};
    world_wait();
    if (instance.process != NULL) {
        instance_send(&instance, luaL_checkoption(L, 1, NULL, names));
        world_wait();
    }
    lua_pushboolean(L, instance.has_reloaded);
    return 1;
}

static int lua_is_up(lua_State *L)
{
    lua_pushboolean(L, instance.process != NULL);
    return 1;
}

static int lua_thaw(lua_State *L)
{
    (void)L;
    if (instance.process != NULL) {
        instance_set_frozen(&instance, false);
    }
    return 0;
}

static int lua_sleep(lua_State *L)
{
    fiber_sleep((int64_t)luaL_checknumber(L, 1) * MS);
    return 0;
}

/* --- files --- */

/* touch(path, age_ms): the kernel does not know the simulated clock. */
static int lua_touch(lua_State *L)
{
    int64_t ms = clock_now_ms(&clock_machine) + instance.machine.clock_ahead_us / MS -
                 (int64_t)luaL_checknumber(L, 2);
    struct timespec at = {ms / 1000, ms % 1000 * 1000000};
    int rc = utimensat(AT_FDCWD, luaL_checkstring(L, 1), (struct timespec[]){at, at}, 0);
    check(rc == 0);
    return 0;
}

static int lua_make_folder(lua_State *L)
{
    int rc = disk_make_folder(&disk_real, luaL_checkstring(L, 1), NULL);
    check(rc == 0);
    return 0;
}

static int lua_gzip(lua_State *L)
{
    size_t size = 0;
    const char *text = luaL_checklstring(L, 1, &size);
    size_t room = size + KIB;
    OWNED char *packed = memory_alloc(room);
    z_stream z = {.next_in = (Bytef *)(uintptr_t)text, /* NOLINT(performance-no-int-to-ptr) */
                  .avail_in = (uInt)size,
                  .next_out = (Bytef *)packed,
                  .avail_out = (uInt)room};
    int rc = deflateInit2(&z, 1, Z_DEFLATED, MAX_WBITS + 16, 1, Z_DEFAULT_STRATEGY);
    check(rc == Z_OK && deflate(&z, Z_FINISH) == Z_STREAM_END);
    lua_pushlstring(L, packed, z.total_out);
    (void)deflateEnd(&z);
    return 1;
}

static int add_part(void *context, const char *name)
{
    OWNED_BUFFER text = {.max = SIZE_MAX / 2};
    struct disk disk = disks_output(&instance.machine);
    if (text_starts_with(name, "part-") && disk_read(&disk, name, &text, NULL) == 0) {
        lua_pushlstring(context, text.size > 0 ? text.data : "", text.size);
        lua_setfield(context, -2, name);
    }
    return 0;
}

/* parts(): the published files, by name. */
static int lua_parts(lua_State *L)
{
    struct disk disk = disks_output(&instance.machine);
    lua_newtable(L);
    (void)disk_list(&disk, "/", add_part, L, NULL);
    return 1;
}

/* --- the trace --- */

static int lua_trace(lua_State *L)
{
    trace("%s", luaL_checkstring(L, 1));
    return 0;
}

static int lua_count(lua_State *L)
{
    outcome->counts[luaL_checkoption(L, 1, NULL, counter_names)] +=
        (uint64_t)luaL_optinteger(L, 2, 1);
    return 0;
}

/* --- the state --- */

void world_call(lua_State *L, int arguments, int results)
{
    if (lua_pcall(L, arguments, results, 0) != 0) {
        fprintf(stderr, "%s\n", lua_tostring(L, -1));
        check(false);
    }
}

void world_load(lua_State *L, const char *path)
{
    int rc = luaL_dostring(L, "jit.off() package.path = '" SIM_FOLDER "/job/?.lua;" SIM_FOLDER
                              "/?.lua'");
    check(rc == 0 && luaL_loadfile(L, path) == 0);
    world_call(L, 0, 1);
}

lua_State *world_open(const char *path, const luaL_Reg *more)
{
    static const luaL_Reg functions[] = {{"count", lua_count},     {"gzip", lua_gzip},
                                         {"is_up", lua_is_up},     {"parts", lua_parts},
                                         {"machine", lua_machine}, {"make_folder", lua_make_folder},
                                         {"send", lua_send},       {"sleep", lua_sleep},
                                         {"start", lua_start},     {"thaw", lua_thaw},
                                         {"strike", lua_strike},   {"touch", lua_touch},
                                         {"trace", lua_trace},     {NULL, NULL}};
    lua_State *L = luaL_newstate();
    luaL_openlibs(L);
    luaL_register(L, "world", functions);
    if (more != NULL) {
        luaL_register(L, "world", more);
    }
    lua_settop(L, 0);
    world_load(L, path);
    return L;
}

void world_run(lua_State *L)
{
    disks_open(on_write);
    if (lua_pcall(L, 1, 0, 0) != 0) {
        trace_fail("%s", lua_tostring(L, -1));
    }
}

struct instance *world_instance(void)
{
    return &instance;
}
