/* Goal: the lines before an offset are counted, in blocks that come in any order, of files that
 * change places.
 * Method: files of lines by chance, each line end noted when it is written. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/memory.h"
#include "base/text.h"
#include "connectors/files/source/line_counter.h"
#include "pipeline/source/files/input_file.h"
#include "testing.h"

enum { FILES = 3, SIZE = 600000 };

struct world {
    char *folder;
    char *text[FILES];
    struct input_file files[FILES];
    struct line_counter *counter;
};

static int begin(void **state)
{
    struct world *w = memory_zero(1, sizeof *w);
    struct chance c = {5};
    w->folder = folder_create();
    w->counter = line_counter_create(NULL);
    for (int n = 0; n < FILES; n++) {
        char name[] = {(char)('a' + n), '\0'};
        char *path = text_path(w->folder, name);
        w->text[n] = memory_alloc(SIZE);
        for (size_t i = 0; i < SIZE; i++) {
            w->text[n][i] = chance_below(&c, 20) == 0 ? '\n' : 'x';
        }
        FILE *f = fopen(path, "wb");
        assert_int_equal(fwrite(w->text[n], 1, SIZE, f), SIZE);
        fclose(f);
        w->files[n] = (struct input_file){.fd = open(path, O_RDONLY), .size = SIZE};
        memory_free(path);
    }
    *state = w;
    return 0;
}

static int end(void **state)
{
    struct world *w = *state;
    line_counter_destroy(w->counter);
    for (int n = 0; n < FILES; n++) {
        close(w->files[n].fd);
        memory_free(w->text[n]);
    }
    folder_remove(w->folder);
    memory_free(w);
    return 0;
}

static void lines_are_counted_wherever_a_block_begins(void **state)
{
    struct world *w = *state;
    struct chance c = {6};
    for (int i = 0; i < 200; i++) {
        uint32_t n = chance_below(&c, FILES);
        uint64_t offset = chance_below(&c, SIZE + 1);
        struct source_block block = {.partition = n, .input = &w->files[n]};
        if (chance_below(&c, 2) == 0) {
            line_counter_begin(w->counter);
        }
        assert_int_equal(line_counter_find(w->counter, &block, offset),
                         slice_count((struct slice){w->text[n], offset}, '\n'));
    }
}

static void what_the_file_does_not_have_is_not_known(void **state)
{
    struct world *w = *state;
    struct source_block block = {.partition = 1, .input = &w->files[1]};
    assert_true(line_counter_find(w->counter, &block, SIZE + 1) == UINT64_MAX);
    assert_int_equal(line_counter_find(w->counter, &block, 0), 0);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(lines_are_counted_wherever_a_block_begins, begin, end),
        cmocka_unit_test_setup_teardown(what_the_file_does_not_have_is_not_known, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
