/*
 * References become values from the environment or a file, and values are hidden in messages.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "base/secret.h"
#include "base/text.h"
#include "testing.h"

static void assert_resolved(const char *text, const char *wanted)
{
    OWNED char *resolved = NULL;
    assert_int_equal(secret_resolve(text, &resolved, NULL), 0);
    assert_string_equal(resolved, wanted);
}

static void assert_refused(const char *text, const char *words)
{
    char *resolved;
    struct error e;
    assert_int_equal(secret_resolve(text, &resolved, &e), MILL_EINVAL);
    assert_null(resolved);
    assert_non_null(strstr(e.message, words));
}

static void write_file(const char *path, int width, const char *text)
{
    FILE *file = fopen(path, "w");
    fprintf(file, "%*s", width, text);
    fclose(file);
}

static void references_are_replaced_once(void **state)
{
    (void)state;
    setenv("A", "${secret:B}", 1);
    setenv("B", "beta", 1);
    assert_resolved("<${secret:A}${secret:B}>", "<${secret:B}beta>");
    assert_resolved("${secret:../B} ${secret:B", "${secret:../B} ${secret:B");
    assert_true(secret_is_in("a ${secret:B}"));
    assert_false(secret_is_in("${secret:"));
    unsetenv("CREDENTIALS_DIRECTORY");
    setenv("C", "", 1);
    assert_refused("${secret:B}${secret:C}", "variable C, or name a file in C_FILE");
}

static void files_are_read_each_time(void **state)
{
    (void)state;
    char *folder = folder_create();
    OWNED char *path = text_path(folder, "E");
    setenv("D_FILE", path, 1);
    assert_refused("${secret:D}", "No such file");
    write_file(path, 0, "\n");
    assert_refused("${secret:D}", "is empty");
    write_file(path, 2 << 20, "x");
    assert_refused("${secret:D}", "at most");
    write_file(path, 0, "two\nlines\r\n");
    assert_resolved("${secret:D}", "two\nlines");
    setenv("CREDENTIALS_DIRECTORY", folder, 1);
    assert_resolved("${secret:E}", "two\nlines");
    folder_remove(folder);
}

static void values_are_hidden_also_after_a_change(void **state)
{
    (void)state;
    setenv("F", "sesame2", 1);
    assert_resolved("${secret:F}", "sesame2");
    setenv("F", "sesame", 1);
    assert_resolved("${secret:F}", "sesame");
    OWNED char *hidden = secret_hide("sesame or sesame2");
    assert_string_equal(hidden, "*** or ***");
}

static void values_are_hidden_in_other_spellings_and_in_parts(void **state)
{
    (void)state;
    setenv("G", "https://host/hooks/abc?key=x%2Fy1234567", 1);
    assert_resolved("${secret:G}", "https://host/hooks/abc?key=x%2Fy1234567");
    OWNED char *hidden = secret_hide("no \\/hooks\\/abc with x/y1234567, or eC95MTIzNDU2Nw==.");
    assert_string_equal(hidden, "no *** with ***, or ***.");
}

static void a_short_secret_is_hidden_in_our_own_message_only_as_a_word(void **state)
{
    (void)state;
    setenv("H", "4321", 1);
    assert_resolved("${secret:H}", "4321");
    OWNED char *hidden = secret_hide_quoted("pin=4321, amount 543210");
    assert_string_equal(hidden, "pin=***, amount 543210");
}

static void the_tokens_of_several_clients_are_hidden(void **state)
{
    (void)state;
    const char *tokens[] = {"token-01", "token-02", "token-03", "token-03", "t4"};
    for (size_t i = 0; i < sizeof tokens / sizeof *tokens; i++) {
        secret_add_token("issuer", tokens[i]);
    }
    OWNED char *hidden = secret_hide("token-01 token-02 token-03 t4");
    assert_string_equal(hidden, "*** *** *** t4");
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(references_are_replaced_once),
        cmocka_unit_test(files_are_read_each_time),
        cmocka_unit_test(values_are_hidden_also_after_a_change),
        cmocka_unit_test(values_are_hidden_in_other_spellings_and_in_parts),
        cmocka_unit_test(a_short_secret_is_hidden_in_our_own_message_only_as_a_word),
        cmocka_unit_test(the_tokens_of_several_clients_are_hidden),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
