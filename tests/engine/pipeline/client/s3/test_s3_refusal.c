/* Goal: answers that AWS gives and MinIO does not get their code and cause. Method: examples. */
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/client/s3/s3_refusal.h"
#include "testing.h"

static void expect(int status, const char *name, int code, const char *cause)
{
    struct error e;
    OWNED char *body = text_format("<Error><Code>%s</Code></Error>", name);
    const struct s3_refusal r = {status, {body, strlen(body)}, "s3:X", "ours", "its", 3599000};
    assert_int_equal(s3_refusal_explain(&r, &e), code);
    assert_non_null(strstr(e.message, cause));
}

static void each_answer_has_its_cause(void **state)
{
    (void)state;
    expect(301, "PermanentRedirect", MILL_EFAILED, "region its, not in ours");
    expect(403, "AccessDenied", MILL_EFAILED, "the permission s3:X");
    expect(403, "RequestTimeTooSkewed", MILL_EFAILED, "60 minutes ahead");
    expect(400, "ExpiredToken", MILL_EFAILED, "has expired");
    expect(400, "RequestTimeout", MILL_EDOWN, "too slowly");
    expect(409, "ConditionalRequestConflict", MILL_EDOWN, "another client");
    expect(501, "NotImplemented", MILL_EFAILED, "lacks a feature");
    expect(502, "", MILL_EDOWN, "has failed");
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_answer_has_its_cause),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
