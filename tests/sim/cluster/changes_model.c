/*
 * The model of changing rows. changes.lua makes the graph and the input, and asks SQLite.
 */
#include <stdlib.h>
#include <string.h>

#include <lauxlib.h>
#include <lualib.h>

#include "base/memory.h"
#include "base/text.h"
#include "fake_kafka.h"
#include "model.h"
#include "system/fibers.h"
#include "trace.h"

#define PARTITIONS_MAX 7
#define END_STEPS      600 /* from the last change to a time that closes windows of windows */

static lua_State *L; /* the module is at index 1 */
static uint32_t partition_count;
static uint32_t change_count;
static int64_t offset; /* in the topic of rows */

static void check_call(int rc)
{
    if (rc != 0) {
        trace_fail("test: %s", lua_tostring(L, -1));
    }
}

static void begin_call(const char *name)
{
    lua_settop(L, 1);
    lua_getfield(L, 1, name);
}

/* @return the first of two results, until the next call */
static const char *call(const char *name, uint32_t argument)
{
    begin_call(name);
    lua_pushnumber(L, argument);
    check_call(lua_pcall(L, 1, 2, 0));
    return lua_tostring(L, -2);
}

static void append(uint32_t partition, const char *text)
{
    fake_kafka_append("in", (int32_t)partition,
                      &(struct fake_message){.value = text, .value_size = strlen(text)});
}

static void tick(uint32_t step)
{
    for (uint32_t partition = 0; partition < partition_count; partition++) {
        append(partition, call("tick", step));
    }
}

static char *open_graph(const char *kind)
{
    partition_count = 1 + random_below(PARTITIONS_MAX);
    fake_kafka_create_topic("in", (int32_t)partition_count, false);
    fake_kafka_create_topic("out", 1, false);
    if (one_in(2)) { /* groups of changes are split */
        setenv("TIDEMILL_TEST_MESSAGE_BYTES", one_in(2) ? "10" : "40", 1);
    }
    L = luaL_newstate();
    luaL_openlibs(L);
    check_call(luaL_dostring(L, "jit.off()"));
    check_call(luaL_loadfile(L, SIM_FOLDER "/cluster/changes.lua"));
    lua_pushnumber(L, random_below(UINT32_MAX));
    lua_pushnumber(L, partition_count);
    lua_pushstring(L, SIM_FOLDER "/cluster");
    lua_pushstring(L, kind);
    check_call(lua_pcall(L, 4, 1, 0));
    char *text = memory_text(call("script", 0));
    trace("the graph:\n%s", call("describe", 0));
    tick(0); /* an empty partition holds no watermark back */
    return text;
}

static char *open_model(const struct script *first)
{
    (void)first;
    return open_graph("plain");
}

static char *open_following(const struct script *first)
{
    (void)first;
    return open_graph("following");
}

static int64_t choose_clock(void)
{
    return strtoll(call("choose_clock", 0), NULL, 10) * SECOND;
}

static void feed(void)
{
    const char *text = call("change", ++change_count);
    append((uint32_t)lua_tonumber(L, -1), text);
}

static void end_input(void)
{
    tick(change_count + END_STEPS);
}

static uint32_t count_events(void)
{
    return change_count;
}

static void read_rows(void)
{
    struct fake_message m;
    while (fake_kafka_read("out", 0, &offset, &m)) {
        begin_call("take");
        lua_pushlstring(L, m.key, m.key_size);
        if (m.value != NULL) {
            lua_pushlstring(L, m.value, m.value_size);
        }
        check_call(lua_pcall(L, m.value != NULL ? 2 : 1, 0, 0));
        outcome->counts[COUNT_rows]++;
    }
}

static char *find_missing(const struct script *running)
{
    const char *difference = call("compare", running->form);
    return difference == NULL ? NULL : memory_text(difference);
}

const struct model changes_model = {
    open_model, feed, end_input, count_events, read_rows, find_missing, .must_rest = true,
};

const struct model following_model = {
    open_following, feed, end_input, count_events, read_rows, find_missing, true, choose_clock,
};

/* --- a single job feeds the cluster --- */

#define STEPS_MAX 32 /* of a graph; each may get a topic */

static struct instance feeder;

static char *open_fed(const struct script *first)
{
    (void)first;
    for (uint32_t i = 1; i <= STEPS_MAX; i++) {
        OWNED char *topic = text_format("s%u", i);
        fake_kafka_create_topic(topic, (int32_t)random_between(1, 3), false);
    }
    instance_init(&feeder, "w");
    char *text = open_graph("fed");
    instance_start(&feeder);
    return text;
}

static void feed_and_kill(void)
{
    feed();
    if (feeder.process == NULL && one_in(4)) {
        instance_start(&feeder);
    } else if (feeder.process != NULL && one_in(25)) {
        instance_kill(&feeder);
    }
}

static void end_fed_input(void)
{
    end_input();
    if (feeder.process == NULL) {
        instance_start(&feeder);
    }
}

const struct model fed_model = {
    open_fed,  feed_and_kill, end_fed_input,     count_events,
    read_rows, find_missing,  .must_rest = true,
};
