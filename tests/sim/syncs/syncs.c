/*
 * The C half of the seeds of syncs: what play.lua needs besides the functions of world.c.
 */
#include "base/check.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/tree.h"
#include "fake_kafka.h"
#include "job/start/backups/restored.h"
#include "kinds.h"
#include "pipeline/data/pack.h"
#include "pipeline/output/files/waiting.h"
#include "pipeline/output/published_epoch.h"
#include "system/disk.h"
#include "world.h"

#define BACKUPS_MAX      64
#define DATA             "m/data"
#define TOPIC_PARTITIONS 2

static struct {
    struct store *store; /* NULL: it is RocksDB, and among the files */
    uint64_t epoch;
} backups[BACKUPS_MAX];
static uint32_t backup_count;

/* --- starts --- */

/* prepare(option, target): the next start has "--fresh", or an override. */
static int lua_prepare(lua_State *L)
{
    struct instance_options *next = &world_instance()->next;
    next->is_fresh = strcmp(luaL_checkstring(L, 1), "--fresh") == 0;
    if (!next->is_fresh) {
        next->override = (struct override){override_of_option(lua_tostring(L, 1)),
                                           memory_text(luaL_checkstring(L, 2)), false};
    }
    return 0;
}

/* allow_refusal(whether) */
static int lua_allow_refusal(lua_State *L)
{
    world_instance()->may_be_refused = lua_toboolean(L, 1);
    return 0;
}

/* was_refused(): whether the last process has ended so. */
static int lua_was_refused(lua_State *L)
{
    lua_pushboolean(L, world_instance()->result == MILL_EREFUSED);
    return 1;
}

/* wait(): until the job takes a command, or is down. Returns whether it is up. */
static int lua_wait(lua_State *L)
{
    world_wait();
    lua_pushboolean(L, world_instance()->process != NULL);
    return 1;
}

/* --- syncs --- */

/* sync(is_check, deletes): as the command. It does not wait. */
static int lua_sync(lua_State *L)
{
    static struct buffer request = {.max = KIB};
    struct instance *i = world_instance();
    struct sync_wish wish = {lua_toboolean(L, 1), lua_toboolean(L, 2)};
    if (i->process == NULL) {
        i->next.only_syncs = true;
        i->next.wish = wish;
        instance_start(i);
        return 0;
    }
    buffer_clear(&request);
    pack_flag(&request, "check", wish.is_check);
    pack_flag(&request, "delete", wish.deletes);
    pack_map_from(&request, 0);
    instance_call(i, "sync", buffer_slice(&request));
    return 0;
}

/* answer() returns the path and batch of the sync's report, or nil and a reason. */
static int lua_answer(lua_State *L)
{
    world_wait();
    const struct buffer *list = &world_instance()->answer;
    struct slice map = list->size > 0 ? slice_after(buffer_slice(list), 1) : slice_of("\x80");
    struct slice text = pack_find_text(map, "report", "");
    if (text.size > 0) {
        lua_pushlstring(L, text.data, text.size);
        lua_pushnumber(L, pack_find_number(map, "batch", 0));
        return 2;
    }
    text = pack_find_text(map, "skipped", "");
    text = text.size > 0 ? text : pack_find_text(map, "failed", "no answer");
    lua_pushnil(L);
    lua_pushlstring(L, text.data, text.size);
    return 2;
}

/* trouble(): the text of output_out_of_sync, or nil. */
static int lua_trouble(lua_State *L)
{
    OWNED char *trouble = instance_sync_trouble(world_instance());
    lua_pushstring(L, trouble);
    return 1;
}

/* --- backups. The job makes them; only the verifying and the swap of folders are left out --- */

/* back_up(): the job takes commands. Returns the backup's number, or nothing. */
static int lua_back_up(lua_State *L)
{
    struct instance *i = world_instance();
    OWNED char *folder = text_format("backup%u", backup_count);
    int rc = disk_make_folder(&disk_real, DATA "/" BACKUP_FOLDER, NULL);
    instance_call(i, "backup", slice_of("\x80"));
    world_wait();
    rc = rc == 0 ? tree_copy(DATA "/" BACKUP_FOLDER, folder, NULL) : rc;
    rc = rc == 0 ? tree_remove(DATA "/" BACKUP_FOLDER, NULL) : rc;
    check(rc == 0 && backup_count < BACKUPS_MAX);
    backups[backup_count].store = i->machine.saved_store;
    if (i->answer.size > 0) {
        backups[backup_count].epoch = pack_read_uint64(buffer_slice(&i->answer));
    }
    lua_pushnumber(L, backup_count++);
    return i->answer.size > 0;
}

/* restore(number, publishes_again): the job is down. */
static int lua_restore(lua_State *L)
{
    struct instance *i = world_instance();
    uint32_t number = (uint32_t)luaL_checkinteger(L, 1);
    OWNED char *folder = text_format("backup%u", number);
    instance_lose_disk(i);
    int rc = tree_copy(folder, DATA, NULL);
    if (rc == 0 && lua_toboolean(L, 2)) {
        rc = restored_ask(DATA, published_epoch_read_id(&disk_real, DATA), backups[number].epoch,
                          NULL);
    }
    check(rc == 0);
    i->machine.store =
        backups[number].store == NULL ? NULL : disks_copy_store(backups[number].store);
    return 0;
}

/* --- a topic --- */

/* topic(name): its last value for each key. It is created if it is missing. */
static int lua_topic(lua_State *L)
{
    const char *name = luaL_checkstring(L, 1);
    if (fake_kafka_partitions(name) == 0) {
        fake_kafka_create_topic(name, TOPIC_PARTITIONS, false);
    }
    lua_newtable(L);
    for (int32_t partition = 0; partition < TOPIC_PARTITIONS; partition++) {
        struct fake_message m;
        for (int64_t offset = 0; fake_kafka_read(name, partition, &offset, &m);) {
            lua_pushlstring(L, m.key, m.key_size);
            if (m.value != NULL) {
                lua_pushlstring(L, m.value, m.value_size);
            } else {
                lua_pushnil(L);
            }
            lua_settable(L, -3);
        }
    }
    return 1;
}

void syncs_run(void)
{
    static const luaL_Reg functions[] = {{"allow_refusal", lua_allow_refusal},
                                         {"answer", lua_answer},
                                         {"back_up", lua_back_up},
                                         {"prepare", lua_prepare},
                                         {"restore", lua_restore},
                                         {"sync", lua_sync},
                                         {"topic", lua_topic},
                                         {"trouble", lua_trouble},
                                         {"wait", lua_wait},
                                         {"was_refused", lua_was_refused},
                                         {NULL, NULL}};
    lua_State *L = world_open(SIM_FOLDER "/syncs/play.lua", functions);
    lua_pushnumber(L, random_below(UINT32_MAX));
    world_run(L);
}
