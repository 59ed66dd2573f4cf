#include "formats/csv/csv_values.h"

#include <string.h>

#include "base/limits.h"
#include "formats/csv/csv_format.h"
#include "pipeline/data/time/date_text.h"
#include "pipeline/data/time/timestamp.h"

/* Limits of what is examined. Most files need only the beginning of that. */
#define ROWS_MAX  1000
#define BYTES_MAX ((size_t)64 * KIB)

/* What all columns together show. */
struct findings {
    enum number_mark mark; /* NUMBER_MARK_USUAL: no column shows a mark */
    enum date_order order;
    bool has_open; /* some value is ambiguous */
};

static bool is_learned(const struct field *f)
{
    return field_is_numeric(f) || f->type == FIELD_TIME;
}

static bool is_mark_open(const struct field_format *form)
{
    return form->mark == NUMBER_MARK_USUAL || form->mark == NUMBER_MARK_OPEN;
}

static void learn_number(struct field_format *form, struct slice text, struct findings *all)
{
    struct number_format found;
    number_format_read(text, form->mark, &found);
    if (found.currency.size > 0 && form->currency[0] == '\0' && found.shape != NUMBER_NONE) {
        memcpy(form->currency, found.currency.data, found.currency.size);
        form->currency[found.currency.size] = '\0';
    }
    all->has_open = all->has_open || found.shape == NUMBER_EITHER;
    if (is_mark_open(form) && (found.shape == NUMBER_POINTS || found.shape == NUMBER_COMMAS)) {
        form->mark = found.shape == NUMBER_POINTS ? NUMBER_MARK_POINT : NUMBER_MARK_COMMA;
        all->mark = all->mark == NUMBER_MARK_USUAL ? form->mark : all->mark;
    }
}

static void learn_date(struct field_format *form, struct slice text, struct findings *all)
{
    struct civil found;
    enum date_shape shape = date_text_read(text, DATE_ORDER_OPEN, &found);
    all->has_open = all->has_open || shape == DATE_EITHER || shape == DATE_SHORT ||
                    (shape == DATE_NONE && timestamp_is_serial(text));
    if (form->time.order == DATE_ORDER_OPEN &&
        (shape == DATE_SHOWS_DAY || shape == DATE_SHOWS_MONTH)) {
        form->time.order = shape == DATE_SHOWS_DAY ? DATE_DAY_FIRST : DATE_MONTH_FIRST;
        all->order = all->order == DATE_ORDER_OPEN ? form->time.order : all->order;
    }
}

static void learn_row(struct field *fields, uint32_t count, const struct csv_field *values,
                      struct findings *all)
{
    for (uint32_t i = 0; i < count; i++) {
        if (field_is_numeric(&fields[i]) && values[i].text.data != NULL) {
            learn_number(&fields[i].form, values[i].text, all);
        } else if (fields[i].type == FIELD_TIME && values[i].text.data != NULL) {
            learn_date(&fields[i].form, values[i].text, all);
        }
    }
}

/* Learn from the other columns too. A point proves nothing there: "1.10" can be a version. */
static void learn_other_columns(struct field *fields, uint32_t count,
                                const struct csv_field *values, struct findings *all)
{
    for (uint32_t i = 0; i < count; i++) {
        if (!is_learned(&fields[i]) && values[i].text.data != NULL) {
            struct field_format form = {.mark = NUMBER_MARK_USUAL};
            struct findings found = {.mark = NUMBER_MARK_USUAL};
            learn_number(&form, values[i].text, &found);
            learn_date(&form, values[i].text, &found);
            bool is_comma = all->mark == NUMBER_MARK_USUAL && found.mark == NUMBER_MARK_COMMA;
            all->mark = is_comma ? NUMBER_MARK_COMMA : all->mark;
            all->order = all->order == DATE_ORDER_OPEN ? found.order : all->order;
        }
    }
}

/* Give each undecided column the form that the other columns show. */
static void share(struct field *fields, uint32_t count, const struct findings *all)
{
    for (uint32_t i = 0; i < count; i++) {
        struct field_format *form = &fields[i].form;
        if (is_mark_open(form) && all->mark != NUMBER_MARK_USUAL) {
            form->mark = all->mark;
        }
        if (form->time.order == DATE_ORDER_OPEN) {
            form->time.order = (uint8_t)all->order;
        }
    }
}

static bool find_doubt(const struct field *fields, uint32_t count, const struct csv_field *values,
                       struct csv_doubt *doubt)
{
    for (uint32_t i = 0; i < count; i++) {
        struct mill_cell cell;
        if (!is_learned(&fields[i]) || values[i].text.data == NULL) {
            continue;
        }
        const char *reason = field_read(&fields[i], values[i].text, &cell);
        if (reason != NULL && field_names_option(reason)) {
            doubt->name = fields[i].name;
            doubt->value = values[i].text;
            doubt->reason = reason;
            return true;
        }
    }
    return false;
}

static uint32_t line_of(struct slice text, const char *at)
{
    return 1 + (uint32_t)slice_count((struct slice){text.data, (size_t)(at - text.data)}, '\n');
}

/* Reads the first rows with their fields in the first header's order. */
struct row_cursor {
    size_t at;
    uint32_t count; /* of the fields of a later header; 0 before the first one */
    int16_t places[LIMIT_COLUMNS_MAX];
};

static void follow_header(const struct csv_beginning *t, struct row_cursor *c, size_t from)
{
    struct slice line = strip_line_end(t->text.data + from, c->at - from);
    const char *before = memrchr(line.data, '\n', line.size); /* empty rows were skipped */
    line = without_mark(slice_after(line, before == NULL ? 0 : (size_t)(before + 1 - line.data)));
    if (t->repeats == NULL || line.size == 0 || !csv_repeats_may_have(t->repeats, line)) {
        return;
    }
    OWNED struct csv_field *values = memory_alloc(LIMIT_COLUMNS_MAX * sizeof *values);
    if (csv_repeats_find(t->repeats, line, values) >= CSV_REPEAT) {
        c->count = csv_repeats_place(t->repeats, line, values, c->places);
    }
}

/* @return how many fields t->values has got, at most `count`; 0: there is no other row */
static uint32_t next_row(const struct csv_beginning *t, struct row_cursor *c, uint32_t count)
{
    size_t from = c->at;
    uint32_t most = c->count > 0 ? c->count : count;
    uint32_t found = csv_format_row(t->dialect, t->is_multiline, t->text, &c->at, t->values, most);
    found = found < most ? found : most;
    if (found > 0 && c->count > 0) {
        OWNED struct csv_field *read = memory_alloc(found * sizeof *read);
        memcpy(read, t->values, found * sizeof *read);
        memset(t->values, 0, count * sizeof *t->values);
        for (uint32_t i = 0; i < found; i++) {
            if (c->places[i] >= 0) {
                t->values[c->places[i]] = read[i];
            }
        }
        found = count;
    }
    if (found > 0) {
        follow_header(t, c, from);
    }
    return found;
}

enum pass { LEARN, LEARN_FROM_OTHERS, FIND_DOUBT };

/* @return whether a doubt was found */
static bool pass_over(const struct csv_beginning *t, enum pass pass, struct field *fields,
                      uint32_t count, struct findings *all, struct csv_doubt *doubt)
{
    struct row_cursor cursor = {.at = t->rows_at};
    for (uint32_t row = 0; row < ROWS_MAX; row++) {
        uint32_t found = next_row(t, &cursor, count);
        if (found == 0) {
            return false;
        }
        if (pass == LEARN) {
            learn_row(fields, found, t->values, all);
        } else if (pass == LEARN_FROM_OTHERS) {
            learn_other_columns(fields, found, t->values, all);
        } else if (find_doubt(fields, found, t->values, doubt)) {
            doubt->line = line_of(t->text, doubt->value.data);
            return true;
        }
    }
    return false;
}

bool csv_values_learn(struct field *fields, uint32_t count, const struct field_format *given,
                      const struct csv_beginning *file, struct csv_doubt *doubt)
{
    struct findings all = {.mark = NUMBER_MARK_USUAL};
    struct csv_beginning t = *file;
    uint32_t learned = 0;
    for (uint32_t i = 0; i < count; i++) {
        fields[i].form = *given;
        learned += is_learned(&fields[i]);
    }
    t.text.size = t.text.size < BYTES_MAX ? t.text.size : BYTES_MAX;
    if (learned == 0 || t.rows_at >= t.text.size) {
        return false;
    }
    (void)pass_over(&t, LEARN, fields, count, &all, doubt);
    share(fields, count, &all);
    if (!all.has_open || !pass_over(&t, FIND_DOUBT, fields, count, &all, doubt)) {
        return false;
    }
    (void)pass_over(&t, LEARN_FROM_OTHERS, fields, count, &all, doubt);
    share(fields, count, &all);
    return pass_over(&t, FIND_DOUBT, fields, count, &all, doubt);
}
