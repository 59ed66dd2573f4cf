#include "command/prompt.h"

#include <errno.h>
#include <poll.h>
#include <stdbool.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <lauxlib.h>

#include "base/clock.h"
#include "base/disk.h"
#include "command/line_editor.h"
#include "command/outcome.h"
#include "pipeline/script/typed_call.h"
#include "runtime/run/terminal.h"

#define WIDTH_DEFAULT  80
#define HEIGHT_DEFAULT 24
#define LINE_BYTES_MAX ((size_t)32 << 20)
#define NAMES_MAX      10000
#define ERASE_LINE     "\r\033[K"
#define EDITOR         "tidemill.line_editor"

static int get_clock(lua_State *L)
{
    lua_pushnumber(L, (double)clock_elapsed_us() / 1e6);
    return 1;
}

static int terminal_width(lua_State *L)
{
    struct winsize size = {0};
    bool is_known = ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0;
    lua_pushinteger(L, is_known ? size.ws_col : WIDTH_DEFAULT);
    return 1;
}

static int terminal_height(lua_State *L)
{
    struct winsize size = {0};
    bool is_known = ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0;
    lua_pushinteger(L, is_known ? size.ws_row : HEIGHT_DEFAULT);
    return 1;
}

/* A key is one byte, or an escape sequence, which arrives whole. @return its size; 0: no input */
static size_t take_key(char *key, size_t size_max)
{
    ssize_t size = 0;
    do {
        size = read(STDIN_FILENO, key, 1);
    } while (size < 0 && errno == EINTR);
    if (size <= 0) {
        return 0;
    }
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    bool has_more = key[0] == '\033' && poll(&input, 1, 0) > 0;
    size = has_more ? read(STDIN_FILENO, key + 1, size_max - 1) : 0;
    return size > 0 ? 1 + (size_t)size : 1;
}

static int read_key(lua_State *L)
{
    const char *question = luaL_checkstring(L, 1);
    struct termios usual;
    if (tcgetattr(STDIN_FILENO, &usual) != 0) {
        return 0;
    }
    struct termios raw = usual;
    raw.c_lflag &= ~(tcflag_t)(ICANON | ECHO | ISIG);
    raw.c_cc[VMIN] = 1;
    raw.c_cc[VTIME] = 0;
    tcsetattr(STDIN_FILENO, TCSANOW, &raw); /* before the question, or its answer could be echoed */
    (void)!fwrite(question, 1, strlen(question), stdout);
    (void)!fflush(stdout);
    char key[8];
    size_t size = take_key(key, sizeof key);
    tcsetattr(STDIN_FILENO, TCSANOW, &usual);
    (void)!fwrite(ERASE_LINE, 1, sizeof ERASE_LINE - 1, terminal_plain_output());
    (void)!fflush(terminal_plain_output());
    lua_pushlstring(L, key, size);
    return size > 0 ? 1 : 0;
}

static int is_interactive(lua_State *L)
{
    lua_pushboolean(L, isatty(STDIN_FILENO) == 1 && isatty(STDOUT_FILENO) == 1);
    return 1;
}

/* A folder that cannot be read gives an empty list. */
static int list_names(lua_State *L)
{
    const char *folder = luaL_checkstring(L, 1);
    lua_newtable(L);
    int count = 0;
    FOR_EACH_FILE (file, &disk_real, folder, NULL, NULL) {
        lua_pushstring(L, file.name);
        lua_rawseti(L, -2, ++count);
        if (count == NAMES_MAX) {
            break;
        }
    }
    return 1;
}

/* --- lines --- */

struct lua_editor {
    struct line_editor *editor;
    lua_State *L;     /* that reads a line */
    int complete_ref; /* the function */
};

static void take_text(lua_State *L, int index, struct buffer *into)
{
    size_t size = 0;
    const char *text = lua_tolstring(L, index, &size);
    if (text != NULL) {
        (void)!buffer_append(into, text, size);
    }
}

/* Escapes control characters: the text has names of fields and files, and the editor writes it
 * unchanged. */
static void take_shown(lua_State *L, int index, struct buffer *into)
{
    struct controls_state state = {.is_for_terminal = true};
    struct slice text = {NULL, 0};
    text.data = lua_tolstring(L, index, &text.size);
    while (text.size > 0) {
        const char *end = memmem(text.data, text.size, "\r\n", 2);
        size_t size = end == NULL ? text.size : (size_t)(end - text.data);
        size_t line_end = end == NULL ? 0 : 2;
        controls_escape(&state, (struct slice){text.data, size}, into);
        (void)!buffer_append(into, "\r\n", line_end);
        text = (struct slice){text.data + size + line_end, text.size - size - line_end};
    }
}

/* A completion that fails completes nothing. */
static void complete(void *context, const char *text, size_t size, struct line_completion *result)
{
    struct lua_editor *x = context;
    lua_State *L = x->L;
    int top = lua_gettop(L);
    lua_rawgeti(L, LUA_REGISTRYINDEX, x->complete_ref);
    lua_pushlstring(L, text, size);
    if (lua_pcall(L, 1, 3, 0) == 0) {
        take_text(L, -3, &result->inserted);
        take_shown(L, -2, &result->shown);
        result->removed = (uint32_t)lua_tointeger(L, -1);
    }
    lua_settop(L, top);
}

static int close_editor(lua_State *L)
{
    struct lua_editor *x = luaL_checkudata(L, 1, EDITOR);
    line_editor_destroy(x->editor);
    x->editor = NULL;
    return 0;
}

static int read_line(lua_State *L)
{
    struct lua_editor *x = luaL_checkudata(L, 1, EDITOR);
    OWNED_BUFFER line = {.max = LINE_BYTES_MAX};
    x->L = L;
    (void)!fflush(stdout);
    (void)typed_call_take_interrupt(); /* it was not meant for what Tab runs */
    enum line_end end = line_editor_read(x->editor, luaL_checkstring(L, 2), &line);
    typed_call_note_interrupts(); /* Ctrl-C ends what runs, but never the program */
    if (end == LINE_READ) {
        lua_pushlstring(L, line.data == NULL ? "" : line.data, line.size);
    } else if (end == LINE_ENDED) {
        lua_pushnil(L);
    } else {
        lua_pushboolean(L, false);
    }
    lua_pushboolean(L, end == LINE_FORGOTTEN);
    return 2;
}

static int remember(lua_State *L)
{
    struct lua_editor *x = luaL_checkudata(L, 1, EDITOR);
    line_editor_remember(x->editor, luaL_checkstring(L, 2));
    return 0;
}

static int make_editor(lua_State *L)
{
    static const luaL_Reg methods[] = {
        {"read", read_line}, {"remember", remember}, {"__gc", close_editor}, {NULL, NULL}};
    luaL_checktype(L, 2, LUA_TFUNCTION);
    struct lua_editor *x = outcome_push_object(L, sizeof *x, EDITOR, methods);
    *x = (struct lua_editor){0};
    lua_pushvalue(L, 2);
    x->complete_ref = luaL_ref(L, LUA_REGISTRYINDEX);
    struct line_editor_options options = {
        .input = stdin,
        .output = terminal_plain_output(),
        .history_path = lua_tostring(L, 1),
        .complete = complete,
        .context = x,
    };
    x->editor = line_editor_create(&options);
    return x->editor == NULL ? 0 : 1;
}

const luaL_Reg prompt_functions[] = {
    {"clock", get_clock},
    {"is_interactive", is_interactive},
    {"line_editor", make_editor},
    {"names", list_names},
    {"read_key", read_key},
    {"terminal_height", terminal_height},
    {"terminal_width", terminal_width},
    {NULL, NULL},
};
