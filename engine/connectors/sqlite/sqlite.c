#include "connectors/sqlite/sqlite.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <math.h>
#include <pwd.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/disk.h"
#include "base/machine/library.h"
#include "pipeline/client/lookup/query_ops.h"
#include "pipeline/client/statement_ops.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"

/* clang-format off */
#define SQLITE_FUNCTIONS(X, p)                                                                     \
    X(p, bind_blob) X(p, bind_double) X(p, bind_int64) X(p, bind_null) X(p, bind_parameter_index)  \
    X(p, bind_text) X(p, busy_handler) X(p, close) X(p, column_bytes) X(p, column_count)           \
    X(p, column_double) X(p, column_int64) X(p, column_name) X(p, column_text) X(p, column_type)   \
    X(p, errcode) X(p, errmsg) X(p, file_control) X(p, finalize) X(p, get_autocommit)              \
    X(p, libversion_number) X(p, open_v2) X(p, prepare_v2) X(p, progress_handler) X(p, reset)      \
    X(p, sleep) X(p, step) X(p, db_config) X(p, bind_parameter_count) X(p, bind_parameter_name)    \
    X(p, stmt_readonly) X(p, set_authorizer)
/* clang-format on */

static struct {
    SQLITE_FUNCTIONS(LIBRARY_POINTER, sqlite3_)
} lite;
static const char *const names[] = {SQLITE_FUNCTIONS(LIBRARY_NAME, sqlite3_) NULL};
static struct library library = {
    .file = "libsqlite3.so.0", .package = "libsqlite3-0", .names = names, .functions = &lite};

#define VERSION_MIN     3038000 /* has the operator ->> */
#define LOCK_PAUSE_MS   10
#define STEPS_PER_CHECK 100000 /* of SQLite's virtual machine */

struct sqlite {
    sqlite3 *database;
    const char *file;
    struct timeout timeout;
    int64_t since_us; /* when the last statement began */
    bool is_troubled;
    bool writes;
};

/* SQLite does not say which file it cannot write. A reader that opens the database while no writer
 * has it open creates the -wal and -shm files, and may leave them behind. */
static int fail_with_foreign_files(const struct sqlite *s, struct error *e)
{
    static const char *const endings[] = {"", "-wal", "-shm"};
    char real[PATH_MAX];
    OWNED_BUFFER files = {.max = ERROR_MESSAGE_BYTES_MAX};
    for (size_t i = 0; i < 3 && realpath(s->file, real) != NULL; i++) {
        struct stat status;
        OWNED char *path = text_format("%s%s", real, endings[i]);
        OWNED char *word = text_shell_word(path);
        if (stat(path, &status) == 0 && status.st_uid != geteuid() &&
            faccessat(AT_FDCWD, path, R_OK | W_OK, AT_EACCESS) != 0 && errno == EACCES &&
            buffer_printf(&files, " %s", word) != 0) {
            break;
        }
    }
    if (files.size == 0) {
        return error_set(e, MILL_EIO, "%s: %s", s->file, lite.errmsg(s->database));
    }
    char room[4096];
    struct passwd entry;
    struct passwd *found = NULL;
    (void)getpwuid_r(geteuid(), &entry, room, sizeof room, &found);
    OWNED char *user = found != NULL ? memory_text(found->pw_name) : text_format("%u", geteuid());
    return error_set(e, MILL_EIO,
                     "%s: %s, because another user owns files of it; type as root: chown %s%.*s",
                     s->file, lite.errmsg(s->database), user, (int)files.size, files.data);
}

static int fail(const struct sqlite *s, struct error *e)
{
    int cause = lite.errcode(s->database);
    if (cause == SQLITE_INTERRUPT && timeout_check(&s->timeout, s->since_us, e) != 0) {
        return e->code;
    }
    if (s->writes && (cause == SQLITE_READONLY || cause == SQLITE_CANTOPEN)) {
        return fail_with_foreign_files(s, e);
    }
    bool may_pass = cause == SQLITE_BUSY || cause == SQLITE_FULL || cause == SQLITE_IOERR;
    return error_set(e, may_pass ? MILL_EDOWN : MILL_EIO, "%s: %s", s->file,
                     lite.errmsg(s->database));
}

/* --- opening --- */

static int must_give_up(void *context)
{
    const struct sqlite *s = context;
    return timeout_check(&s->timeout, s->since_us, NULL) != 0;
}

static int wait_for_lock(void *context, int attempts)
{
    (void)attempts;
    lite.sleep(LOCK_PAUSE_MS);
    return !must_give_up(context);
}

static int open_file(struct sqlite **result, const struct settings *settings,
                     const atomic_bool *is_stopped, int flags, struct error *e)
{
    struct sqlite *s = *result = memory_zero(1, sizeof *s);
    s->file = settings_text(settings, "file");
    s->timeout = (struct timeout){(int64_t)settings_count(settings, "timeout"), is_stopped};
    int rc = library_load(&library, e);
    if (rc != 0) {
        return rc;
    }
    /* With "./", names such as ":memory:" and "file:x" are files too. */
    OWNED char *path = text_format("%s%s", s->file[0] == '/' ? "" : "./", s->file);
    s->writes = (flags & SQLITE_OPEN_CREATE) != 0;
    if (s->writes && settings_flag(settings, "create")) {
        OWNED char *folder = memory_copy(path, (size_t)(strrchr(path, '/') - path) + 1);
        (void)disk_make_folder(&disk_real, folder, NULL); /* if it fails, so does opening */
    }
    if (s->writes) {
        /* SQLite would create the file with 0644, whatever the umask allows, and gives -wal and
         * -shm the same mode. Not with open(): closing a file ends the locks that other threads
         * have on it. If this fails, the file exists, or SQLite tries to create it. */
        (void)mknod(path, S_IFREG | 0666, 0);
    }
    if (lite.open_v2(path, &s->database, flags | SQLITE_OPEN_NOMUTEX, NULL) != SQLITE_OK) {
        return fail(s, e);
    }
    lite.busy_handler(s->database, wait_for_lock, s);
    lite.progress_handler(s->database, STEPS_PER_CHECK, must_give_up, s);
    return 0;
}

int sqlite_check_version(int number, struct error *e)
{
    return number >= VERSION_MIN
               ? 0
               : error_set(e, MILL_EINVAL,
                           "this machine has SQLite %d.%d, and writing needs 3.38 or later; "
                           "install a newer libsqlite3.so.0",
                           number / 1000000, number / 1000 % 1000);
}

/* The switch upgrades a read lock to a write lock. Waiting there could deadlock, so SQLite fails at
 * once, without the busy handler. The failure releases the read lock, so a retry is safe. */
static int switch_to_wal(struct sqlite *s, struct error *e)
{
    int64_t since_us = clock_elapsed_us();
    for (;;) {
        int rc = sqlite_run(s, "PRAGMA journal_mode = WAL", NULL, 0, NULL, e);
        if (rc == 0 || lite.errcode(s->database) != SQLITE_BUSY ||
            timeout_check(&s->timeout, since_us, NULL) != 0) {
            return rc;
        }
        lite.sleep(LOCK_PAUSE_MS);
    }
}

int sqlite_open(struct sqlite **result, const struct settings *settings,
                const atomic_bool *is_stopped, struct error *e)
{
    OWNED_TEXTS pages = {0};
    int rc = open_file(result, settings, is_stopped, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, e);
    rc = rc == 0 ? sqlite_check_version(lite.libversion_number(), e) : rc;
    rc = rc == 0 ? sqlite_run(*result, "PRAGMA synchronous = EXTRA", NULL, 0, NULL, e) : rc;
    rc = rc == 0 ? sqlite_run(*result, "PRAGMA page_count", NULL, 0, &pages, e) : rc;
    if (pages.count == 1 && strcmp(pages.items[0], "0") == 0) { /* readers need not wait for us */
        rc = switch_to_wal(*result, e);
    }
    return rc;
}

void sqlite_close(struct sqlite *s)
{
    if (s != NULL && s->database != NULL) {
        lite.close(s->database);
    }
    memory_free(s);
}

void sqlite_enable_triggers(struct sqlite *s, bool are_on)
{
    lite.db_config(s->database, SQLITE_DBCONFIG_ENABLE_TRIGGER, (int)are_on, NULL);
}

/* --- statements --- */

int sqlite_prepare(struct sqlite *s, const char *statement, sqlite3_stmt **result, struct error *e)
{
    int has_moved = 0; /* SQLite would keep writing to a file that was deleted */
    lite.file_control(s->database, "main", SQLITE_FCNTL_HAS_MOVED, &has_moved);
    if (has_moved) {
        return error_set(e, MILL_EDOWN, "%s was removed or replaced", s->file);
    }
    s->since_us = clock_elapsed_us();
    return lite.prepare_v2(s->database, statement, -1, result, NULL) == SQLITE_OK ? 0 : fail(s, e);
}

void sqlite_forget(sqlite3_stmt *statement)
{
    if (statement != NULL) {
        lite.finalize(statement);
    }
}

static const char *text_of(sqlite3_stmt *row, int column)
{
    const char *text = (const char *)lite.column_text(row, column);
    return text == NULL ? "" : text;
}

/* @return 1; 0 at the end; or an error */
static int next_row(const struct sqlite *s, sqlite3_stmt *statement, struct error *e)
{
    int outcome = lite.step(statement);
    return outcome == SQLITE_ROW || outcome == SQLITE_DONE ? outcome == SQLITE_ROW : fail(s, e);
}

int sqlite_run(struct sqlite *s, const char *statement, const char *const *parameters,
               uint32_t count, struct texts *values, struct error *e)
{
    sqlite3_stmt *prepared = NULL;
    int rc = sqlite_prepare(s, statement, &prepared, e);
    for (uint32_t i = 0; rc == 0 && i < count; i++) {
        char name[16];
        snprintf(name, sizeof name, "$%u", i + 1);
        lite.bind_text(prepared, lite.bind_parameter_index(prepared, name), parameters[i], -1,
                       NULL);
    }
    while (rc >= 0 && (rc = next_row(s, prepared, e)) == 1) {
        for (int i = 0; values != NULL && i < lite.column_count(prepared); i++) {
            texts_add(values, memory_text(text_of(prepared, i)));
        }
    }
    sqlite_forget(prepared);
    return rc;
}

void sqlite_bind(sqlite3_stmt *statement, int number, const struct mill_cell *value, bool is_blob)
{
    sqlite3_destructor_type copy = SQLITE_TRANSIENT; /* NOLINT(performance-no-int-to-ptr) */
    if (value->kind == MILL_STRING && is_blob) {
        lite.bind_blob(statement, number, value->ptr, (int)value->len, copy);
    } else if (value->kind == MILL_STRING) {
        lite.bind_text(statement, number, value->ptr, (int)value->len, copy);
    } else if (value->kind == MILL_BOOLEAN || value->kind == MILL_INT64) {
        lite.bind_int64(statement, number, value->kind == MILL_INT64 ? value->i64 : value->len);
    } else if (value->kind != MILL_NUMBER) {
        lite.bind_null(statement, number);
    } else if (value->num == floor(value->num) && fabs(value->num) < 0x1p63) {
        lite.bind_int64(statement, number, (int64_t)value->num);
    } else {
        lite.bind_double(statement, number, value->num);
    }
}

int sqlite_execute(struct sqlite *s, sqlite3_stmt *statement, struct error *e)
{
    s->since_us = clock_elapsed_us();
    int outcome = lite.step(statement);
    int rc = 0;
    bool is_about_row = outcome == SQLITE_CONSTRAINT || outcome == SQLITE_MISMATCH;
    bool may_be_row = is_about_row || outcome == SQLITE_ERROR || outcome == SQLITE_TOOBIG;
    if (may_be_row && !lite.get_autocommit(s->database)) { /* a trigger can roll back */
        rc = error_set(e, is_about_row ? MILL_EREJECTED : MILL_EIO, "%s", lite.errmsg(s->database));
    } else if (outcome != SQLITE_DONE) {
        rc = fail(s, e);
        s->is_troubled = true;
    }
    lite.reset(statement);
    return rc;
}

int sqlite_each_row(struct sqlite *s, sqlite3_stmt *query,
                    int (*fn)(void *context, struct slice text, bool flag, struct error *e),
                    void *context, struct error *e)
{
    int rc = 0;
    s->since_us = clock_elapsed_us();
    while (rc == 0 && (rc = next_row(s, query, e)) == 1) {
        rc = fn(context, slice_of(text_of(query, 0)), lite.column_int64(query, 1) != 0, e);
    }
    lite.reset(query);
    return rc;
}

bool sqlite_is_troubled(const struct sqlite *s)
{
    return s->is_troubled;
}

/* --- a query as JSON --- */

static struct mill_cell cell_of(sqlite3_stmt *row, int column)
{
    switch (lite.column_type(row, column)) {
    case SQLITE_NULL:
        return (struct mill_cell){.kind = MILL_EMPTY};
    case SQLITE_INTEGER:
        return (struct mill_cell){.kind = MILL_INT64, .i64 = lite.column_int64(row, column)};
    case SQLITE_FLOAT:
        return cell_number(lite.column_double(row, column));
    default: {
        const char *text = text_of(row, column);
        return cell_bytes(MILL_STRING,
                          (struct slice){text, (size_t)lite.column_bytes(row, column)});
    }
    }
}

static void add_object(sqlite3_stmt *row, struct buffer *lines)
{
    size_t start = lines->size;
    for (int i = 0; i < lite.column_count(row); i++) {
        const char *name = lite.column_name(row, i);
        struct mill_cell value = cell_of(row, i);
        json_add_text(lines, i == 0 ? "{" : ",");
        mill_json_string(lines, name, strlen(name));
        json_add_text(lines, ":");
        cell_add_json(&value, lines);
    }
    json_add_text(lines, "}");
    json_make_utf8(lines, start);
}

int sqlite_each_object(struct sqlite *s, sqlite3_stmt *query,
                       int (*fn)(void *context, struct slice object, struct error *e),
                       void *context, struct error *e)
{
    OWNED_BUFFER object = {.max = SIZE_MAX / 2};
    int rc = 0;
    s->since_us = clock_elapsed_us();
    while (rc == 0 && (rc = next_row(s, query, e)) == 1) {
        buffer_clear(&object);
        add_object(query, &object);
        rc = fn(context, buffer_slice(&object), e);
    }
    lite.reset(query);
    return rc;
}

static int add_line(sqlite3_stmt *row, struct buffer *lines)
{
    add_object(row, lines);
    json_add_text(lines, "\n");
    return lines->failed ? MILL_ELIMIT : 0;
}

static int read_query(const struct settings *settings, const atomic_bool *is_stopped,
                      struct buffer *lines, struct error *e)
{
    OWNED char *query = text_format("SELECT * FROM (%s\n)", settings_text(settings, "query"));
    struct sqlite *s = NULL;
    sqlite3_stmt *prepared = NULL;
    int rc = open_file(&s, settings, is_stopped, SQLITE_OPEN_READONLY, e);
    rc = rc == 0 ? sqlite_prepare(s, query, &prepared, e) : rc;
    while (rc == 0 && (rc = next_row(s, prepared, e)) == 1) {
        rc = add_line(prepared, lines);
    }
    sqlite_forget(prepared);
    sqlite_close(s);
    return rc;
}

const struct query_ops query_sqlite = {.server = "sqlite", .read = read_query};

/* --- a query with parameters --- */

int sqlite_open_to_read(struct sqlite **result, const struct settings *settings,
                        const atomic_bool *is_stopped, struct error *e)
{
    return open_file(result, settings, is_stopped, SQLITE_OPEN_READONLY, e);
}

/* Blanks, comments and semicolons give no statement. */
static bool has_statement(const struct sqlite *s, const char *text)
{
    sqlite3_stmt *statement = NULL;
    bool has_one =
        lite.prepare_v2(s->database, text, -1, &statement, NULL) != SQLITE_OK || statement != NULL;
    sqlite_forget(statement);
    return has_one;
}

int sqlite_prepare_query(struct sqlite *s, const char *query, sqlite3_stmt **result,
                         struct error *e)
{
    const char *rest = NULL;
    s->since_us = clock_elapsed_us();
    if (lite.prepare_v2(s->database, query, -1, result, &rest) != SQLITE_OK) {
        int rc = fail(s, e);
        return rc == MILL_EIO ? error_prefix(e, "the query is wrong: ") : rc;
    }
    if (*result == NULL || !lite.stmt_readonly(*result) || lite.column_count(*result) == 0 ||
        has_statement(s, rest)) {
        return error_set(e, MILL_EINVAL, "the query must be one SELECT");
    }
    return lite.bind_parameter_count(*result) > 0
               ? 0
               : error_set(e, MILL_EINVAL, "the query needs ? where the key goes, without quotes");
}

bool sqlite_bind_all(sqlite3_stmt *query, const struct mill_cell *values, uint32_t count)
{
    unsigned long last = 0;
    for (int i = 1; i <= lite.bind_parameter_count(query); i++) {
        const char *name = lite.bind_parameter_name(query, i);
        unsigned long number = name == NULL ? 0 : strtoul(name + 1, NULL, 10);
        number = number == 0 ? (unsigned long)i : number;
        last = number > last ? number : last;
        if (number <= count) {
            sqlite_bind(query, i, &values[number - 1], false);
        }
    }
    return last == count;
}

int sqlite_read_rows(struct sqlite *s, sqlite3_stmt *query, int most, struct buffer *rows,
                     struct error *e)
{
    int count = 0;
    int rc = 0;
    s->since_us = clock_elapsed_us();
    while (!rows->failed && (rc = next_row(s, query, e)) == 1 && count++ < most) {
        json_add_text(rows, count == 1 ? "" : ",");
        add_object(query, rows);
    }
    int cause = lite.errcode(s->database);
    if (rc < 0 && (cause == SQLITE_ERROR || cause == SQLITE_MISMATCH || cause == SQLITE_TOOBIG)) {
        rc = error_set(e, MILL_EREJECTED, "%s", lite.errmsg(s->database));
    }
    lite.reset(query);
    return rc < 0 ? rc : count;
}

/* --- statements of connectors in Lua --- */

/* Denies what reaches other files, or the whole process. VACUUM attaches a nameless database. */
static int keep_to_file(void *context, int action, const char *first, const char *second,
                        const char *database, const char *trigger)
{
    (void)context;
    (void)database;
    (void)trigger;
    bool is_wider = (action == SQLITE_ATTACH && (first == NULL || *first != '\0')) ||
                    (action == SQLITE_PRAGMA && (strcasestr(first, "_directory") != NULL ||
                                                 strcasestr(first, "_heap_limit") != NULL)) ||
                    (action == SQLITE_FUNCTION && strcmp(second, "fts3_tokenizer") == 0);
    return is_wider ? SQLITE_DENY : SQLITE_OK;
}

static int open_statements(void **self, const struct settings *settings,
                           const atomic_bool *is_stopped, struct error *e)
{
    struct sqlite *s = NULL;
    int rc = settings_flag(settings, "create") ? sqlite_open(&s, settings, is_stopped, e)
                                               : sqlite_open_to_read(&s, settings, is_stopped, e);
    if (rc == 0) {
        lite.set_authorizer(s->database, keep_to_file, NULL);
    }
    *self = s;
    return rc;
}

static void close_statements(void *self)
{
    sqlite_close(self);
}

static int run_own_statement(void *self, const struct own_statement *own, struct buffer *lines,
                             struct error *e)
{
    sqlite3_stmt *prepared = NULL;
    int rc = sqlite_prepare(self, own->text, &prepared, e);
    if (rc == 0 && !sqlite_bind_all(prepared, own->values, own->count)) {
        rc = error_set(e, MILL_EINVAL, "the statement does not take %u parameters", own->count);
    }
    while (rc == 0 && (rc = next_row(self, prepared, e)) == 1) {
        rc = add_line(prepared, lines);
    }
    sqlite_forget(prepared);
    return rc;
}

const struct statement_ops statement_sqlite = {
    .address = "file",
    .open = open_statements,
    .close = close_statements,
    .run = run_own_statement,
};
