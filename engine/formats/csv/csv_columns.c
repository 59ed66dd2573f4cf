#include "formats/csv/csv_columns.h"

#include <stdio.h>
#include <string.h>

#include "formats/csv/csv.h"

/* --- the script's side --- */

struct slice csv_columns_keep(struct csv_columns *c, struct slice text)
{
    return (struct slice){arena_string(&c->kept, text.data, text.size), text.size};
}

static int32_t find_exact(const struct column_names *names, struct slice name)
{
    for (uint32_t i = 0; i < names->count; i++) {
        if (slice_equal(names->items[i], name)) {
            return (int32_t)i;
        }
    }
    return -1;
}

static struct column_names keep_names(struct csv_columns *c, const struct column_names *names)
{
    struct slice *copies = arena_alloc(&c->kept, (names->count + 1) * sizeof *copies);
    for (uint32_t i = 0; i < names->count; i++) {
        copies[i] = csv_columns_keep(c, names->items[i]);
    }
    return (struct column_names){copies, names->count};
}

/* The exact name comes before one that is only alike. @return -1: the list has neither */
static int32_t place_of(const struct column_names *names, struct slice name)
{
    int32_t same = find_exact(names, name);
    return same >= 0 ? same : column_names_index(names, name);
}

bool csv_columns_note_read(struct csv_columns *c, struct slice name)
{
    const struct column_names noted = {c->reads, c->read_count};
    if (c->read_count == CSV_READS_MAX || find_exact(&noted, name) >= 0) {
        return false;
    }
    c->reads[c->read_count++] = csv_columns_keep(c, name);
    return true;
}

/* --- names and types --- */

/* Returns the script's spelling of a name, if the script has only a different spelling. */
static struct slice spell(const struct csv_columns *c, struct slice name)
{
    int32_t i = place_of(&c->spellings, name);
    return i >= 0 ? c->spellings.items[i] : name;
}

static void set_type(const struct csv_columns *c, struct field *column)
{
    int32_t type = column_names_find(c->types, c->type_count, column->name);
    if (type >= 0) {
        column->type = c->types[type].type;
        column->form = c->form;
    }
}

static void add(struct csv_columns *c, struct slice name)
{
    c->fields[c->count] = (struct field){.name = name, .type = FIELD_STRING};
    set_type(c, &c->fields[c->count++]);
}

/* Give a column its name with the next number that no other column has. */
static void number_column(struct csv_columns *c, struct field *column, uint32_t *number)
{
    struct slice name = column->name;
    char *text = arena_alloc(&c->made, name.size + sizeof "_4294967295");
    struct slice numbered = {text, 0};
    memcpy(text, name.data, name.size);
    do {
        int size = snprintf(text + name.size, sizeof "_4294967295", "_%u", ++*number);
        numbered.size = name.size + (size_t)size;
    } while (field_find(c->fields, c->count, numbered) >= 0);
    *column = (struct field){.name = numbered, .type = FIELD_STRING, .is_unnamed = name.size == 0};
    set_type(c, column);
}

static void number_columns(struct csv_columns *c)
{
    for (uint32_t i = 0; i < c->count; i++) {
        uint32_t number = 1;
        for (uint32_t k = i + 1; k < c->count; k++) {
            if (!slice_equal(c->fields[i].name, c->fields[k].name)) {
                continue;
            }
            number_column(c, &c->fields[k], &number);
            if (c->renamed < 0 && !c->fields[k].is_unnamed) {
                c->renamed = (int32_t)k;
                c->renamed_after = (int32_t)i;
            }
        }
    }
}

static const char *find_unknown_type(const struct csv_columns *c)
{
    for (uint32_t t = 0; t < c->type_count; t++) {
        if (column_names_find(c->fields, c->count, c->types[t].name) < 0) {
            return c->types[t].name.data;
        }
    }
    return NULL;
}

/* Two columns keep their own names where the script's spelling would make the names equal. */
static void spell_names(struct csv_columns *c)
{
    for (uint32_t i = 0; i < c->count; i++) {
        struct slice name = spell(c, c->fields[i].name);
        if (field_find(c->fields, c->count, name) < 0) {
            c->fields[i].name = name;
        }
    }
}

/* Unquoting never makes a name longer, so a name is written over its own text. */
static struct slice unquote(const struct csv_field *field, char *into)
{
    size_t size = field->text.size;
    if (field->has_marks) {
        OWNED char *plain = memory_alloc(size);
        size = csv_unquote(field, plain);
        memcpy(into, plain, size);
    } else {
        memmove(into, field->text.data, size);
    }
    return (struct slice){into, size};
}

static const char *split(struct csv_columns *c, const struct csv_dialect *dialect,
                         struct csv_field *values)
{
    const char *reason = NULL;
    struct csv_dialect d = *dialect;
    if (c->head.size == 0) {
        return CSV_NO_HEADER;
    }
    d.null = (struct slice){NULL, 0};
    d.is_padded = d.separator != ' ' && d.separator != '\t';
    uint32_t count = csv_split(buffer_slice(&c->head), &d, values, LIMIT_COLUMNS_MAX, &reason);
    if (count == 0 || count > LIMIT_COLUMNS_MAX) {
        return count == 0 ? reason : "more than 1,024 columns";
    }
    char *at = c->head.data;
    for (uint32_t i = 0; i < count; i++) {
        struct slice name = unquote(&values[i], at);
        add(c, name);
        at += name.size;
    }
    number_columns(c);
    spell_names(c);
    return NULL;
}

void csv_columns_set(struct csv_columns *c, struct slice line, const struct csv_dialect *dialect,
                     struct csv_field *values)
{
    buffer_clear(&c->head);
    arena_reset(&c->made);
    c->renamed = -1;
    c->count = 0;
    c->type_unknown = NULL;
    c->wrong = buffer_append(&c->head, line.data, line.size) != 0
                   ? "a first line of more than 1 MiB"
                   : split(c, dialect, values);
    if (c->wrong == NULL) {
        c->type_unknown = find_unknown_type(c);
    }
}

/* --- a line with the names that the script gives --- */

enum csv_head_order csv_columns_compare(const struct csv_columns *c, struct slice line,
                                        const struct csv_dialect *dialect, struct csv_field *values)
{
    bool is_named[LIMIT_COLUMNS_MAX] = {false};
    const char *reason = NULL;
    struct csv_dialect d = *dialect;
    d.null = (struct slice){NULL, 0};
    d.is_padded = d.separator != ' ' && d.separator != '\t';
    uint32_t count = csv_split(line, &d, values, LIMIT_COLUMNS_MAX, &reason);
    uint32_t named = 0;
    bool is_moved = false;
    for (uint32_t i = 0; i < count && i < LIMIT_COLUMNS_MAX; i++) {
        int32_t place = place_of(&c->known, values[i].text);
        if (place >= 0 && !is_named[place]) {
            is_named[place] = true;
            named++;
            is_moved = is_moved || (uint32_t)place != i;
        }
    }
    if (named == count && count == c->known.count) {
        return is_moved ? CSV_OTHER_ORDER : CSV_SAME_ORDER;
    }
    return is_moved ? CSV_MISPLACED : CSV_NO_NAMES;
}

void csv_columns_order(struct csv_columns *c, const struct csv_field *values)
{
    c->count = 0;
    for (uint32_t i = 0; i < c->known.count; i++) {
        add(c, c->known.items[values == NULL ? i : (uint32_t)place_of(&c->known, values[i].text)]);
    }
}

/* --- what is missing --- */

static bool is_missing(const struct csv_columns *c, uint32_t read)
{
    return column_names_find(c->fields, c->count, c->reads[read]) < 0;
}

uint32_t csv_columns_count_missing(const struct csv_columns *c)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < c->read_count; i++) {
        count += is_missing(c, i);
    }
    return count;
}

size_t csv_columns_explain(const struct csv_columns *c, char *into, size_t size)
{
    struct slice names[CSV_READS_MAX];
    struct column_names missing = {names, 0};
    for (uint32_t i = 0; i < c->read_count; i++) {
        if (is_missing(c, i)) {
            names[missing.count++] = c->reads[i];
        }
    }
    return column_names_explain(c->fields, c->count, &missing, into, size);
}

/* --- creating and freeing --- */

static void keep_types(struct csv_columns *c, const struct csv_options *options)
{
    c->type_count = options->type_count;
    c->types = arena_alloc(&c->kept, (options->type_count + 1) * sizeof *c->types);
    for (uint32_t i = 0; i < c->type_count; i++) {
        c->types[i] = options->types[i];
        c->types[i].name = csv_columns_keep(c, options->types[i].name);
    }
}

void csv_columns_init(struct csv_columns *c, const struct csv_options *options)
{
    *c = (struct csv_columns){.renamed = -1};
    buffer_init(&c->head, LIMIT_HEADER_BYTES);
    c->fields = memory_zero(LIMIT_COLUMNS_MAX, sizeof *c->fields);
    keep_types(c, options);
    c->form = options->form;
    c->form.has_null = options->dialect.null.data != NULL;
    c->spellings = keep_names(c, &options->spellings);
    c->known = keep_names(c, &options->columns);
    csv_columns_order(c, NULL);
    for (uint32_t i = 0; i < options->reads.count; i++) {
        (void)csv_columns_note_read(c, options->reads.items[i]);
    }
    for (uint32_t i = 0; i < options->type_count; i++) {
        (void)csv_columns_note_read(c, options->types[i].name);
    }
    if (options->columns.count == 0) {
        c->known = (struct column_names){c->reads, c->read_count};
    }
}

void csv_columns_deinit(struct csv_columns *c)
{
    arena_deinit(&c->kept);
    arena_deinit(&c->made);
    buffer_deinit(&c->head);
    memory_free(c->fields);
}
