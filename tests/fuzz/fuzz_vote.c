/* Goal: any messages in the control topic leave a vote whose catalogs can be written and read. The
 * input is a list of strings. */
#include "base/check.h"
#include "cluster/move/cut.h"
#include "fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct vote v = {0};
    struct cut cut = {0};
    struct reader in;
    reader_init(&in, size > 0 ? (const char *)data : "", size);
    for (struct slice m = reader_string(&in); !in.failed; m = reader_string(&in)) {
        (void)cut_apply(&cut, &v, m);
        check(!cut.is_open || !vote_is_open(&v));
        check(!vote_is_withdrawing(&v) || (v.current.catalog != NULL && v.current.fault != NULL));
        check(!v.is_halted || vote_is_withdrawing(&v));
    }
    if (v.current.catalog != NULL) {
        OWNED_BUFFER bytes = {.max = UINT32_MAX};
        int rc = catalog_encode(v.current.catalog, &bytes);
        struct catalog *again = catalog_decode(buffer_slice(&bytes), &v.current.text);
        check(rc == 0 && again != NULL);
        catalog_destroy(again);
    }
    vote_deinit(&v);
    return 0;
}
