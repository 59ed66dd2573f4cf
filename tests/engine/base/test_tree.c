/* Goal: folders are linked, copied and removed with all that is in them, and nothing else is.
 * Method: small trees on the real disk. */
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/disk.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/tree.h"
#include "testing.h"

static char *folder;

static int begin(void **state)
{
    (void)state;
    folder = folder_create();
    return 0;
}

static int end(void **state)
{
    (void)state;
    folder_remove(folder);
    return 0;
}

static void write_file(const char *name, const char *text)
{
    struct disk disk = disk_real;
    char *path = text_path(folder, name);
    char *slash = strrchr(path, '/');
    *slash = '\0';
    assert_int_equal(disk_make_folder(&disk, path, NULL), 0);
    *slash = '/';
    assert_int_equal(disk_replace(&disk, path, text, strlen(text), NULL), 0);
    memory_free(path);
}

/* @param text  NULL: it is not there */
static void expect_file(const char *name, const char *text)
{
    struct disk disk = disk_real;
    struct buffer bytes;
    char *path = text_path(folder, name);
    buffer_init(&bytes, 1 << 20);
    int rc = disk_read(&disk, path, &bytes, NULL);
    assert_int_equal(rc, text == NULL ? MILL_ENOENT : 0);
    assert_true(text == NULL || slice_is((struct slice){bytes.data, bytes.size}, text));
    buffer_deinit(&bytes);
    memory_free(path);
}

static int call(int (*fn)(const char *, const char *, struct error *), const char *from,
                const char *to)
{
    char *a = text_path(folder, from);
    char *b = text_path(folder, to);
    int rc = fn(a, b, NULL);
    memory_free(a);
    memory_free(b);
    return rc;
}

static uint64_t inode_of(const char *name)
{
    struct disk disk = disk_real;
    struct disk_entry entry;
    char *path = text_path(folder, name);
    assert_int_equal(disk_stat(&disk, path, &entry, NULL), 0);
    memory_free(path);
    return entry.inode;
}

static void a_linked_tree_has_the_same_files(void **state)
{
    (void)state;
    write_file("from/a", "one");
    write_file("from/inner/.hidden/b", "two");
    assert_int_equal(call(tree_link, "from", "to"), 0);
    expect_file("to/a", "one");
    expect_file("to/inner/.hidden/b", "two");
    assert_int_equal(inode_of("to/a"), inode_of("from/a"));
    assert_int_equal(call(tree_link, "none", "other"), 0);
    assert_int_equal(folder_count(folder), 2);
}

static void a_copied_tree_has_files_of_its_own(void **state)
{
    (void)state;
    write_file("from/inner/a", "one");
    write_file("elsewhere", "two");
    char *link_path = text_path(folder, "from/link");
    assert_int_equal(symlink("../elsewhere", link_path), 0);
    assert_int_equal(call(tree_copy, "from", "to"), 0);
    expect_file("to/inner/a", "one");
    expect_file("to/link", "two");
    assert_int_not_equal(inode_of("to/inner/a"), inode_of("from/inner/a"));
    assert_int_not_equal(inode_of("to/link"), inode_of("elsewhere"));
    char *target = text_path(folder, "elsewhere");
    assert_int_equal(unlink(target), 0);
    assert_int_equal(call(tree_copy, "from", "again"), MILL_ENOENT);
    memory_free(target);
    memory_free(link_path);
}

static void a_large_file_is_copied_whole(void **state)
{
    (void)state;
    size_t size = ((size_t)5 << 20) / 2;
    char *text = memory_alloc(size + 1);
    memset(text, 'x', size);
    memcpy(text + (1 << 20) - 1, "ab", 2);
    text[size] = '\0';
    write_file("from/a", text);
    assert_int_equal(call(tree_copy, "from", "to"), 0);
    struct disk disk = disk_real;
    struct buffer bytes;
    char *path = text_path(folder, "to/a");
    buffer_init(&bytes, 2 * size);
    assert_int_equal(disk_read(&disk, path, &bytes, NULL), 0);
    assert_int_equal(bytes.size, size);
    assert_memory_equal(bytes.data, text, size);
    buffer_deinit(&bytes);
    memory_free(path);
    memory_free(text);
}

static void a_tree_is_removed_but_not_what_its_links_name(void **state)
{
    (void)state;
    write_file("tree/inner/a", "one");
    write_file("kept/b", "two");
    char *tree = text_path(folder, "tree");
    char *link_path = text_path(folder, "tree/link");
    assert_int_equal(symlink("../kept", link_path), 0);
    assert_int_equal(tree_sync(tree, NULL), 0);
    assert_int_equal(tree_remove(tree, NULL), 0);
    assert_int_equal(tree_remove(tree, NULL), 0);
    expect_file("tree/inner/a", NULL);
    expect_file("kept/b", "two");
    assert_int_equal(folder_count(folder), 1);
    memory_free(link_path);
    memory_free(tree);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(a_linked_tree_has_the_same_files),
        TEST(a_copied_tree_has_files_of_its_own),
        TEST(a_large_file_is_copied_whole),
        TEST(a_tree_is_removed_but_not_what_its_links_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
