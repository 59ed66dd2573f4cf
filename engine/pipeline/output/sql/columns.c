#include "pipeline/output/sql/columns.h"

#include <stdlib.h>
#include <strings.h>

#include "base/text.h"

const char *const columns_of_window[2] = {"window_start", "window_end"};

#define ANY     (~0U)
#define NUMBERS (1U << COLUMN_INTEGER | 1U << COLUMN_NUMBER | 1U << COLUMN_DECIMAL)

static const struct {
    const char *word;
    unsigned takes; /* other types that a script may declare for such a column */
} types[] = {
    [COLUMN_STRING] = {"string", ~(1U << COLUMN_BYTES)},
    [COLUMN_INTEGER] = {"integer", 1U << COLUMN_TIME | 1U << COLUMN_BOOLEAN},
    [COLUMN_NUMBER] = {"number", NUMBERS | 1U << COLUMN_TIME},
    [COLUMN_BOOLEAN] = {"boolean", 0},
    [COLUMN_TIME] = {"time", 0},
    [COLUMN_JSON] = {"json", ~(1U << COLUMN_BYTES)},
    [COLUMN_BYTES] = {"bytes", 1U << COLUMN_STRING},
    [COLUMN_DECIMAL] = {"decimal", NUMBERS},
    [COLUMN_LIST] = {"list", 1U << COLUMN_JSON},
    [COLUMN_UNKNOWN] = {"", ANY},
};

static enum column_type type_of(const char *word)
{
    enum column_type type = 0;
    while (type < COLUMN_UNKNOWN && strcmp(types[type].word, word) != 0) {
        type++;
    }
    return type;
}

static unsigned traits_of(const char *words)
{
    static const char *const names[] = {"generated", "identity", "fixed",       "hidden_default",
                                        "required",  "date",     "time_of_day", "interval",
                                        "no_copy",   "rules",    "strict"};
    unsigned traits = 0;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        traits |= strstr(words, names[i]) == NULL ? 0 : 1U << i;
    }
    return traits;
}

static int64_t nanoseconds_of(const char *unit)
{
    static const struct {
        const char *word;
        int64_t ns;
    } units[] = {{"days", 86400000000000}, {"s", 1000000000}, {"ms", 1000000}, {"us", 1000}};
    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        if (strcmp(units[i].word, unit) == 0) {
            return units[i].ns;
        }
    }
    return 1;
}

static bool says_keep(const struct settings *settings, const char *name)
{
    const char *text = settings_text(settings, name);
    return text != NULL && strcmp(text, "keep") == 0;
}

void columns_init(struct columns *c, const struct settings *settings)
{
    *c = (struct columns){.settings = settings};
    c->items = memory_alloc(LIMIT_TABLE_COLUMNS_MAX * sizeof *c->items);
    c->is_closed = settings_text(settings, "columns") != NULL;
    c->keeps_missing = says_keep(settings, "missing");
    c->keeps_nulls = c->keeps_missing || says_keep(settings, "nulls");
}

void columns_deinit(struct columns *c)
{
    memory_free(c->items);
    arena_deinit(&c->arena);
}

/* --- by name --- */

struct column *columns_find(const struct columns *c, struct slice name)
{
    struct column *similar = NULL;
    for (struct column *column = c->items; column < c->items + c->count; column++) {
        if (slice_equal(column->name, name)) {
            return column;
        }
        if (column->name.size == name.size &&
            strncasecmp(column->name.data, name.data, name.size) == 0) {
            similar = column;
        }
    }
    return similar;
}

static struct column *add(struct columns *c, struct slice name)
{
    if (c->count == LIMIT_TABLE_COLUMNS_MAX) {
        return NULL;
    }
    struct column *column = &c->items[c->count++];
    *column = (struct column){.name = {arena_string(&c->arena, name.data, name.size), name.size},
                              .fallback = ""};
    column->type = column_is_of_window(column) ? COLUMN_TIME : COLUMN_UNKNOWN;
    column->element = COLUMN_UNKNOWN;
    const char *zone = column_is_of_window(column) ? settings_text(c->settings, "zone") : NULL;
    if (zone != NULL) {
        (void)time_zone_load(zone, &column->zone); /* cannot fail: the windows have loaded it */
    }
    return column;
}

static bool is_name(struct slice name)
{
    for (size_t i = 0; i < name.size; i++) {
        if ((unsigned char)name.data[i] < ' ') {
            return false;
        }
    }
    return name.size > 0 && name.size <= LIMIT_COLUMN_NAME_BYTES &&
           text_is_utf8(name.data, name.size);
}

static bool is_reserved(const struct columns *c, struct slice name)
{
    for (const char *const *word = c->reserved; word != NULL && *word != NULL; word++) {
        if (slice_is(name, *word)) {
            return true;
        }
    }
    return false;
}

bool column_is_listed(const struct column *column, const char *lines)
{
    const char *line = lines;
    while (line != NULL && *line != '\0') {
        size_t size = strcspn(line, "\n");
        if (size == column->name.size && strncasecmp(line, column->name.data, size) == 0) {
            return true;
        }
        line += size + (line[size] != '\0');
    }
    return false;
}

/* In SQLite, only the name of a type shows that it is for times. A STRICT table has no such type,
 * so the next transaction could not tell a new column from one of numbers. */
static bool holds_times(const struct columns *c, const struct column *column)
{
    if (column->sql_type == NULL) {
        return (c->traits & TRAIT_STRICT) == 0;
    }
    if (column->type == COLUMN_UNKNOWN) {
        return strncasecmp(column->sql_type, "date", 4) == 0 ||
               strncasecmp(column->sql_type, "timestamp", 9) == 0;
    }
    return (column->type == COLUMN_TIME || column->type == COLUMN_STRING) &&
           (column->traits & (TRAIT_INTERVAL | TRAIT_TIME_OF_DAY)) == 0;
}

static void imply_unit(const struct columns *c, struct column *column)
{
    if (column != NULL && column->unit_ns == 0 &&
        column_is_listed(column, settings_text(c->settings, "times")) && holds_times(c, column)) {
        column->unit_ns = nanoseconds_of("ms");
        column->type = column->sql_type == NULL ? COLUMN_TIME : column->type;
    }
}

struct column *columns_provide(struct columns *c, struct slice name)
{
    struct column *column = columns_find(c, name);
    if (column == NULL && is_name(name) && !is_reserved(c, name)) {
        column = add(c, name);
        imply_unit(c, column);
    }
    return column;
}

bool columns_need_update_first(const struct columns *c)
{
    bool is_needed = c->keeps_missing;
    for (const struct column *column = c->items; column < c->items + c->count; column++) {
        is_needed = is_needed || (!column->is_written && (column->traits & TRAIT_REQUIRED) != 0);
    }
    return is_needed && c->key_count > 0;
}

bool column_is_of_window(const struct column *column)
{
    return slice_is(column->name, columns_of_window[0]) ||
           slice_is(column->name, columns_of_window[1]);
}

struct slice columns_value_name(const struct columns *c, bool is_keyed)
{
    const char *named = settings_text(c->settings, "value");
    struct slice only = {0};
    uint32_t count = 0;
    for (const struct column *column = c->items; column < c->items + c->count; column++) {
        bool is_taken = column->is_key || column_is_of_window(column) ||
                        (column->traits & TRAIT_GENERATED) != 0 ||
                        (is_keyed && slice_is(column->name, "key"));
        if (!is_taken && (column->is_declared || !c->is_closed)) {
            only = column->name;
            count++;
        }
    }
    return named == NULL && count == 1 ? only : slice_of(named == NULL ? "value" : named);
}

/* --- from the database, and from the script --- */

void columns_learn(struct columns *c, char *const *about)
{
    struct column *column = columns_find(c, slice_of(about[0]));
    if (column == NULL || !slice_is(column->name, about[0])) {
        column = add(c, slice_of(about[0]));
    }
    if (column != NULL) {
        column->sql_type = arena_text(&c->arena, about[1]);
        column->type = type_of(about[2]);
        column->fallback = arena_text(&c->arena, about[3]);
        column->traits = traits_of(about[4]);
        const char *fields = strstr(about[4], "fields=");
        column->interval_fields =
            fields == NULL ? 0 : (uint32_t)strtoul(fields + strlen("fields="), NULL, 10);
        column->element = type_of(about[5]);
        column->is_json = column->is_json || column->type == COLUMN_JSON;
        c->traits |= column->traits;
    }
    c->has_table = true;
}

/* Returns a copy of a setting, for strsep; NULL if the setting is missing. */
static char *lines_of(struct columns *c, const char *setting)
{
    return arena_text(&c->arena, settings_text(c->settings, setting));
}

static int declare_key(struct columns *c, const char *name, struct error *e)
{
    struct column *column = columns_provide(c, slice_of(name));
    if (column == NULL || (c->has_table && column->sql_type == NULL)) {
        return error_set(e, MILL_EINVAL, "key: the table has no column \"%s\"", name);
    }
    column->is_key = column->is_written = true;
    c->keys[c->key_count++] = column;
    return 0;
}

/* A generated column counts as written only in the key, where it is needed to find rows. */
static void mark_written(struct column *column)
{
    column->is_written = column->is_key || (column->traits & TRAIT_GENERATED) == 0;
}

static int declare_column(struct columns *c, char *line, struct error *e)
{
    enum column_type type = type_of(strsep(&line, " "));
    struct column *column = columns_provide(c, slice_of(line));
    if (column == NULL) {
        return error_set(e, MILL_EINVAL, "columns: the table cannot have a column \"%s\"", line);
    }
    column->place = column->is_declared ? column->place : c->declared_count++;
    column->is_declared = true;
    column->is_json = column->is_json || type == COLUMN_JSON;
    mark_written(column);
    column->type = column->sql_type == NULL ? type : column->type;
    if (column->type != type && (types[column->type].takes & 1U << type) == 0) {
        return error_set(e, MILL_EINVAL,
                         "columns: %s is \"%s\" in the script, but %s in the table; change one of "
                         "them",
                         line, types[type].word, column->sql_type);
    }
    return 0;
}

static int declare_unit(struct columns *c, char *line, struct error *e)
{
    int64_t unit_ns = nanoseconds_of(strsep(&line, " "));
    struct column *column = columns_provide(c, slice_of(line));
    if (column == NULL ||
        (c->has_table && column->sql_type == NULL && !settings_flag(c->settings, "create"))) {
        return error_set(e, MILL_EINVAL, "units: the table has no column \"%s\"", line);
    }
    column->unit_ns = unit_ns;
    column->type = column->sql_type == NULL && !column->is_declared ? COLUMN_TIME : column->type;
    enum column_type type = column->type == COLUMN_LIST ? column->element : column->type;
    if (type != COLUMN_TIME && type != COLUMN_STRING && type != COLUMN_UNKNOWN) {
        return error_set(e, MILL_EINVAL,
                         "units: the column \"%s\" has the type \"%s\", which holds no times; "
                         "remove its unit, or change its type",
                         line, types[type].word);
    }
    return 0;
}

static int check_zone(const struct columns *c, const struct column *column, struct error *e)
{
    const char *type = column->sql_type;
    if (type == NULL || !column_is_of_window(column) || (c->is_closed && !column->is_declared) ||
        !settings_flag(c->settings, "has_many_zones")) {
        return 0;
    }
    if (strcasecmp(type, "date") != 0 && strcasecmp(type, "timestamp") != 0 &&
        strstr(type, "without") == NULL) {
        return 0;
    }
    return error_set(e, MILL_EINVAL,
                     "the column \"%s\" has the type %s, which is for local times, but the windows "
                     "have several zones. Write local_times = false to store UTC; for a local "
                     "date, put window:format() into the value",
                     column->name.data, type);
}

int columns_declare(struct columns *c, const char *written, struct error *e)
{
    int rc = 0;
    for (char *rest = lines_of(c, "key"); rc == 0 && rest != NULL;) {
        rc = declare_key(c, strsep(&rest, "\n"), e);
    }
    for (char *rest = lines_of(c, "columns"); rc == 0 && rest != NULL;) {
        rc = declare_column(c, strsep(&rest, "\n"), e);
    }
    for (char *rest = lines_of(c, "units"); rc == 0 && rest != NULL;) {
        rc = declare_unit(c, strsep(&rest, "\n"), e);
    }
    for (uint32_t i = 0; rc == 0 && i < c->count; i++) {
        imply_unit(c, &c->items[i]);
        rc = check_zone(c, &c->items[i], e);
    }
    for (char *rest = arena_text(&c->arena, written); !c->is_closed && rest != NULL;) {
        struct column *column = columns_find(c, slice_of(strsep(&rest, "\n")));
        if (column != NULL) {
            mark_written(column);
        }
    }
    return rc;
}

char *columns_written(const struct columns *c)
{
    char *names = memory_text("");
    for (const struct column *column = c->items; column < c->items + c->count; column++) {
        if (column->is_written) {
            OWNED char *before = names;
            names = text_format("%s%s%s", before, *before == '\0' ? "" : "\n", column->name.data);
        }
    }
    return names;
}
