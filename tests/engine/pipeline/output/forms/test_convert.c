/*
 * Goal: a spool gives a file for each form and partition, and damage gives none outside of the
 * folder. Method: spools as text, and a sink that writes down what it gets.
 */
#include "pipeline/output/forms/convert.h"
#include "testing.h"

struct notes {
    struct file_sink sink;
    struct buffer text;
};

static int note_file(struct file_sink *sink, const struct converted_file *f, struct error *e)
{
    (void)e;
    return buffer_printf(&((struct notes *)sink)->text, "<%s%u.%s>", f->folder, f->number,
                         f->extension);
}

static int note_bytes(struct file_sink *sink, struct slice bytes, struct error *e)
{
    (void)e;
    return buffer_append(&((struct notes *)sink)->text, bytes.data, bytes.size);
}

/* @param files  NULL: the spool is damaged */
static void assert_files(const char *spool, const char *files)
{
    struct notes n = {{.begin = note_file, .write = note_bytes}, {.max = 1000}};
    struct manifest m = {.rows = {spool, strlen(spool)}, .label = {"x", 1}};
    struct publication p = {.env = &(struct output_env){.data_folder = "data"}, .manifest = &m};
    struct error e;
    assert_int_equal(spool_convert(&p, &n.sink, &e), files == NULL ? MILL_ECORRUPT : 0);
    assert_true(files == NULL || slice_is(buffer_slice(&n.text), files));
    buffer_deinit(&n.text);
}

static void sections_of_one_form_share_their_files(void **state)
{
    (void)state;
    assert_files("#rows 2 - txt \na\n#rows 1 - txt \n\n#rows 2 - json \n1\n",
                 "<0.txt>a\n\n<1.json>1\n");
    assert_files("#rows 14 p txt \nk=2/\ta\nk=1/\tb\n#rows 8 p txt \nk=2/\t\tc\n",
                 "<k=1/0.txt>b\n<k=2/0.txt>a\n\tc\n");
    assert_files("#rows 15 - txt \n#rows 2 - txt \n", "<0.txt>#rows 2 - txt \n");
}

static void damage_is_reported(void **state)
{
    (void)state;
    assert_files("a\n", NULL);
    assert_files("#rows 3 - txt \na\n", NULL);
    assert_files("#rows 1 - txt \na\n", NULL);
    assert_files("#rows 2 - txt \na\nb", NULL);
    assert_files("#rows 2 - /../x \na\n", NULL);
    assert_files("#rows 2 p txt \na\n", NULL);
    assert_files("#rows 10 p txt \nk=1/../\ta\n", NULL);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sections_of_one_form_share_their_files),
        cmocka_unit_test(damage_is_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
