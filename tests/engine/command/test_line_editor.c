/* Goal: lines come as they were typed or pasted, keys do what people expect, and the history stays.
 * Method: a pseudo-terminal, on which a thread types as soon as the editor reads. */
#include <poll.h>
#include <pthread.h>
#include <pty.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <time.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/memory.h"
#include "base/text.h"
#include "command/line_editor.h"
#include "testing.h"

struct fixture {
    int keyboard; /* the other end of the terminal */
    int terminal;
    FILE *file;
    char *folder;
    char *history_path;
    struct line_editor *editor;
    struct buffer line;
    const char *keys; /* of the line that is read */
    size_t size;
};

static void complete(void *context, const char *text, size_t size, struct line_completion *result)
{
    (void)context;
    bool is_known = size == 2 && memcmp(text, "ab", 2) == 0;
    assert_int_equal(buffer_append_text(is_known ? &result->inserted : &result->shown, "cd"), 0);
}

static void open_editor(struct fixture *x)
{
    struct line_editor_options options = {
        .input = x->file,
        .output = x->file,
        .history_path = x->history_path,
        .complete = complete,
        .context = x,
    };
    x->editor = line_editor_create(&options);
    assert_non_null(x->editor);
}

static int begin(void **state)
{
    static struct fixture x;
    setenv("TERM", "linux", 1); /* libtinfo leaks a text of most other terminals */
    assert_int_equal(openpty(&x.keyboard, &x.terminal, NULL, NULL, NULL), 0);
    x.file = fdopen(x.terminal, "r+");
    x.folder = folder_create();
    x.history_path = text_format("%s/state/history", x.folder);
    buffer_init(&x.line, (size_t)32 << 20);
    open_editor(&x);
    *state = &x;
    return 0;
}

static int end(void **state)
{
    struct fixture *x = *state;
    line_editor_destroy(x->editor);
    buffer_deinit(&x->line);
    fclose(x->file);
    close(x->keyboard);
    memory_free(x->history_path);
    folder_remove(x->folder);
    return 0;
}

/* Keys that come before the terminal is set would be handled by the terminal itself. What the
 * editor writes is read, or it would wait. */
static void *type(void *context)
{
    struct fixture *x = context;
    struct termios mode = {.c_lflag = ICANON};
    struct timespec pause = {0, 1000 * 1000};
    while ((mode.c_lflag & ICANON) != 0) {
        nanosleep(&pause, NULL);
        tcgetattr(x->terminal, &mode);
    }
    while (x->size > 0) {
        size_t piece = x->size < 512 ? x->size : 512;
        char written[4096];
        assert_int_equal(write(x->keyboard, x->keys, piece), piece);
        x->keys += piece;
        x->size -= piece;
        struct pollfd output = {.fd = x->keyboard, .events = POLLIN};
        if (poll(&output, 1, 0) == 1) {
            (void)!read(x->keyboard, written, sizeof written);
        }
    }
    return NULL;
}

static enum line_end read_line(struct fixture *x, const char *keys)
{
    pthread_t typist;
    x->keys = keys;
    x->size = strlen(keys);
    buffer_clear(&x->line);
    assert_int_equal(pthread_create(&typist, NULL, type, x), 0);
    enum line_end result = line_editor_read(x->editor, "> ", &x->line);
    pthread_join(typist, NULL);
    assert_int_equal(buffer_append_byte(&x->line, 0), 0);
    return result;
}

static void reads(struct fixture *x, const char *keys, const char *wanted)
{
    assert_int_equal(read_line(x, keys), LINE_READ);
    assert_string_equal(x->line.data, wanted);
}

static void a_line_can_be_edited(void **state)
{
    reads(*state, "Zx\177\303\274rich!\001>\r", ">Z\303\274rich!");
    reads(*state, "\r", "");
}

static void ctrl_c_forgets_a_line_and_ctrl_d_ends(void **state)
{
    assert_int_equal(read_line(*state, "abc\003"), LINE_FORGOTTEN);
    assert_int_equal(read_line(*state, "\003"), LINE_CANCELLED);
    reads(*state, "x\r", "x");
    assert_int_equal(read_line(*state, "\004"), LINE_ENDED);
}

static void tab_completes(void **state)
{
    reads(*state, "ab\t!\r", "abcd!");
    reads(*state, "x\ty\r", "xy");
}

static void pasted_text_comes_as_it_is(void **state)
{
    reads(*state, "f(\033[200~a\r\tab\t\033[201~)\r", "f(a\n\tab\t)");
}

static void a_large_text_that_is_pasted_ends_the_line(void **state)
{
    struct buffer keys;
    buffer_init(&keys, MIB);
    assert_int_equal(buffer_append_text(&keys, "x = \033[200~"), 0);
    for (int i = 0; i < 10000; i++) {
        assert_int_equal(buffer_append_text(&keys, "123456789\r"), 0);
    }
    assert_int_equal(buffer_append(&keys, "\033[201~", 7), 0);
    assert_int_equal(read_line(*state, keys.data), LINE_READ);
    struct fixture *x = *state;
    assert_int_equal(x->line.size, 4 + 100000 + 1);
    assert_memory_equal(x->line.data, "x = 123456789\n12", 16);
    buffer_deinit(&keys);
}

static void the_history_stays(void **state)
{
    struct fixture *x = *state;
    line_editor_remember(x->editor, "one");
    line_editor_remember(x->editor, "two\nlines");
    reads(x, "\033[A\033[A\r", "one");
    line_editor_destroy(x->editor);
    open_editor(x);
    reads(x, "\033[A\r", "two\nlines");
    line_editor_remember(x->editor, "three");
    line_editor_destroy(x->editor);
    open_editor(x);
    reads(x, "\033[A\033[A\033[A\r", "one");
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, begin, end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(a_line_can_be_edited),
        TEST(ctrl_c_forgets_a_line_and_ctrl_d_ends),
        TEST(tab_completes),
        TEST(pasted_text_comes_as_it_is),
        TEST(a_large_text_that_is_pasted_ends_the_line),
        TEST(the_history_stays),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
