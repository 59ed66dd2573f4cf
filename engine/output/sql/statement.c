#include "output/sql/statement.h"

#include "base/check.h"
#include "base/text.h"

struct builder {
    struct buffer text; /* the limits of columns bound it */
    const struct columns *columns;
    const char *const *types; /* for new columns */
};

static void add(struct builder *b, const char *text)
{
    check(buffer_append_text(&b->text, text) == 0);
}

/* A line end separates a schema from its table. */
static void add_name(struct builder *b, const char *name)
{
    add(b, "\"");
    for (const char *at = name; *at != '\0'; at++) {
        add(b, *at == '"' ? "\"\"" : *at == '\n' ? "\".\"" : (char[]){*at, '\0'});
    }
    add(b, "\"");
}

static void add_of_column(struct builder *b, char what, const struct column *column,
                          uint32_t number)
{
    check(column != NULL);
    if (what == 'n') {
        add_name(b, column->name.data);
    } else if (what == 'i') {
        check(buffer_printf(&b->text, "%u", number) == 0);
    } else if (what == 'y' && b->types == NULL) {
        add(b, column->sql_type);
    } else if (what == 'y') {
        add(b, b->types[column->type == COLUMN_UNKNOWN ? COLUMN_STRING : column->type]);
    } else if (*column->fallback != '\0' && what == '(') {
        add(b, "coalesce(");
    } else if (*column->fallback != '\0') {
        check(buffer_printf(&b->text, ", %s)", column->fallback) == 0);
    }
}

/* Up to the start or the end of a list. @return where that is */
static const char *add_item(struct builder *b, const char *at, const struct column *column,
                            uint32_t number)
{
    for (; strchr("<|>", *at) == NULL; at++) {
        if (*at != '%') {
            add(b, (char[]){*at, '\0'});
        } else if (*++at == 't') {
            add_name(b, settings_text(b->columns->settings, "table"));
        } else {
            add_of_column(b, *at, column, number);
        }
    }
    return at;
}

static bool is_chosen(const struct column *column, char override)
{
    return column->is_written && (override == 'w' || column->is_key == (override == 'k'));
}

static void add_list(struct builder *b, const char *list)
{
    uint32_t number = 0;
    for (uint32_t i = 0; i < b->columns->count; i++) {
        if (is_chosen(&b->columns->items[i], list[1])) {
            add_item(b, number == 0 ? "" : list + 2, NULL, 0);
            add_item(b, strchr(list, '|') + 1, &b->columns->items[i], ++number);
        }
    }
}

static char *build(const struct columns *c, const char *pattern, const struct column *column,
                   const char *const *types)
{
    struct builder b = {.text.max = INT32_MAX, .columns = c, .types = types};
    for (const char *at = pattern; *(at = add_item(&b, at, column, 0)) != '\0';) {
        add_list(&b, at);
        at = strchr(at, '>') + 1;
    }
    check(buffer_append_byte(&b.text, '\0') == 0);
    return b.text.data;
}

char *statement_build(const struct columns *c, const char *pattern)
{
    return build(c, pattern, NULL, NULL);
}

char *statement_upsert(const struct columns *c, const char *pattern)
{
    OWNED char *others = statement_build(c, "<o|%i>");
    OWNED char *whole =
        text_format("%s ON CONFLICT (<k, |%%n>) DO %s", pattern,
                    *others == '\0' ? "NOTHING" : "UPDATE SET <o, |%n = excluded.%n>");
    return statement_build(c, c->key_count == 0 ? pattern : whole);
}

char *statement_create(const struct columns *c, const char *const *types)
{
    const char *pattern = c->key_count == 0
                              ? "CREATE TABLE %t (<w, |%n %y>)"
                              : "CREATE TABLE %t (<w, |%n %y>, PRIMARY KEY (<k, |%n>))";
    return build(c, pattern, NULL, types);
}

char *statement_add_column(const struct columns *c, const struct column *column,
                           const char *const *types)
{
    return build(c, "ALTER TABLE %t ADD COLUMN %n %y", column, types);
}
