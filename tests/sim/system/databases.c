#include "system/databases.h"

#include "base/check.h"
#include "connectors/sqlite/sqlite.h"
#include "system/disk.h"
#include "system/wrap.h"

#define HELD_MAX 64

/* Connections and statements that are open. */
static struct held {
    const struct process *process; /* NULL: the place is free */
    void *handle;
    bool is_statement;
} held[HELD_MAX];

static void hold(void *handle, bool is_statement)
{
    struct held *h = held;
    while (h->process != NULL) {
        h++;
        check(h < held + HELD_MAX);
    }
    *h = (struct held){handle == NULL ? NULL : fiber_self()->process, handle, is_statement};
}

static void release(const void *handle)
{
    for (struct held *h = held; h < held + HELD_MAX; h++) {
        h->process = h->handle == handle ? NULL : h->process;
    }
}

WRAP(int, sqlite_open, struct sqlite **result, const struct settings *settings,
     const atomic_bool *is_stopped, struct error *e)
{
    int rc = REAL(sqlite_open)(result, settings, is_stopped, e);
    hold(*result, false);
    return rc;
}

WRAP(void, sqlite_close, struct sqlite *s)
{
    release(s);
    REAL(sqlite_close)(s);
}

WRAP(int, sqlite_prepare, struct sqlite *s, const char *statement, struct sqlite3_stmt **result,
     struct error *e)
{
    disks_wait();
    int rc = REAL(sqlite_prepare)(s, statement, result, e);
    hold(rc == 0 ? *result : NULL, true);
    return rc;
}

WRAP(void, sqlite_forget, struct sqlite3_stmt *statement)
{
    release(statement);
    REAL(sqlite_forget)(statement);
}

WRAP(int, sqlite_run, struct sqlite *s, const char *statement, const char *const *parameters,
     uint32_t count, struct texts *values, struct error *e)
{
    disks_wait();
    return REAL(sqlite_run)(s, statement, parameters, count, values, e);
}

void databases_crash(const struct process *p)
{
    for (struct held *h = held; h < held + HELD_MAX; h++) {
        if (h->process == p && h->is_statement) {
            sqlite_forget(h->handle);
        }
    }
    for (struct held *h = held; h < held + HELD_MAX; h++) {
        if (h->process == p) {
            sqlite_close(h->handle);
        }
    }
}
