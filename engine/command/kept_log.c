#include "command/kept_log.h"

#include <lauxlib.h>

#include "base/lock.h"
#include "base/log.h"
#include "base/text.h"
#include "pipeline/data/doubts.h"
#include "pipeline/script/values.h"
#include "runtime/run/log_writer.h"

#define LINES_MAX 10000 /* further lines are printed */

static struct {
    pthread_mutex_t lock;
    struct texts lines; /* each begins with 'w' for a warning, or else 'i' */
} kept_log = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* Errors are printed, since the program may exit at once. */
static void keep_line(void *context, enum log_level level, const char *line)
{
    LOCKED(&kept_log.lock);
    if (level == LOG_ERROR || kept_log.lines.count == LINES_MAX) {
        log_write_text(context, level, line);
    } else {
        texts_add(&kept_log.lines, text_format("%c%s", level == LOG_WARN ? 'w' : 'i', line));
    }
}

static struct texts take_lines(void)
{
    LOCKED(&kept_log.lock);
    struct texts lines = kept_log.lines;
    kept_log.lines = (struct texts){NULL, 0};
    return lines;
}

static int keep_log(lua_State *L)
{
    (void)L;
    log_to(keep_line, NULL, LOG_INFO);
    log_forget_topics();
    doubts_forget_suspected();
    return 0;
}

static int take_log(lua_State *L)
{
    OWNED_TEXTS lines = take_lines();
    lua_newtable(L);
    for (size_t i = 0; i < lines.count; i++) {
        lua_newtable(L);
        values_set_flag(L, "is_warning", lines.items[i][0] == 'w');
        values_set_text(L, "text", lines.items[i] + 1);
        lua_rawseti(L, -2, (int)i + 1);
    }
    return 1;
}

static int release_log(lua_State *L)
{
    (void)L;
    log_to(log_write_text, NULL, LOG_INFO);
    doubts_dismiss_all();
    struct texts lines = take_lines();
    texts_clear(&lines);
    return 0;
}

const luaL_Reg kept_log_functions[] = {
    {"keep_log", keep_log},
    {"take_log", take_log},
    {"release_log", release_log},
    {NULL, NULL},
};
