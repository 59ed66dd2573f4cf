#include "pipeline/format/lines/pattern.h"

#include <stdio.h>
#include <string.h>

#include "base/ffi.h"
#include "base/limits.h"
#include "base/memory.h"
#include "pipeline/data/scan.h"
#include "pipeline/data/time/time_suffix.h"
#include "pipeline/data/time/time_text.h"

/* A pattern is text, field, text, field, ..., text: the texts stand between the fields, the first
 * and the last may be empty. */
struct step {
    struct slice text; /* after the field; in the first step, at the line's start */
    int field;         /* index in `fields`, or FIELD_SKIPPED */
    bool leaves_zone;  /* the pattern may have its own place for the zone's name after a time */
    bool is_date;      /* the next field is its time of day */
};

#define FIELD_SKIPPED (-1)

struct pattern {
    char *source; /* texts and names point into it */
    struct step steps[LIMIT_PATTERN_FIELDS_MAX + 1];
    uint32_t step_count; /* the first step has no field */
    struct field fields[LIMIT_PATTERN_FIELDS_MAX];
    uint32_t field_count;
    bool is_padded;
    bool keeps_to_lines;
};

struct compiler {
    struct pattern *p;
    const char *start;
    char *at;
    char *end;
    struct error *e;
};

static int refuse(const struct compiler *c, const char *at, const char *what)
{
    return error_set(c->e, MILL_EINVAL, "at byte %d of the pattern: %s", (int)(at - c->start) + 1,
                     what);
}

/* Text up to the next field; "<<" becomes "<" in place. */
static struct slice take_text(struct compiler *c)
{
    char *into = c->at;
    struct slice text = {c->at, 0};
    while (c->at < c->end && (c->at[0] != '<' || (c->end - c->at > 1 && c->at[1] == '<'))) {
        c->at += c->at[0] == '<';
        *into++ = *c->at++;
        text.size++;
    }
    return text;
}

static bool is_name(struct slice s)
{
    for (size_t i = 0; i < s.size; i++) {
        char c = s.data[i];
        bool is_word = (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
        if (!is_word && c != '_' && c != '-' && c != '.') {
            return false;
        }
    }
    return s.size > 0;
}

/* Adds a field with its name and optional type. @param number  out: its index in `fields` */
static int add_field(struct compiler *c, struct slice name, struct slice type, int *number)
{
    struct pattern *p = c->p;
    *number = FIELD_SKIPPED;
    if (slice_is(name, "_")) {
        return type.data == NULL ? 0 : refuse(c, type.data, "<_> cannot have a type");
    }
    struct field *f = &p->fields[p->field_count];
    *f = (struct field){.name = name, .type = FIELD_STRING};
    if (!is_name(name)) {
        return refuse(c, name.data, "a name must consist of A-Z a-z 0-9 _ - and '.'");
    }
    if (field_find(p->fields, p->field_count, name) >= 0) {
        return refuse(c, name.data, "two fields with the same name");
    }
    if (type.data != NULL && !field_type_of(type, &f->type)) {
        return refuse(c, type.data, "a type must be string, number, boolean or time");
    }
    *number = (int)p->field_count++;
    return 0;
}

/* <name> or <name:type> */
static int take_field(struct compiler *c, int *number)
{
    const char *opening = c->at;
    const char *closing = memchr(c->at, '>', (size_t)(c->end - c->at));
    if (closing == NULL) {
        return refuse(c, opening, "a field has no >; write << for a <");
    }
    struct slice name = {opening + 1, (size_t)(closing - opening - 1)};
    struct slice type = {0};
    const char *colon = memchr(name.data, ':', name.size);
    if (colon != NULL) {
        type = (struct slice){colon + 1, (size_t)(closing - colon - 1)};
        name.size = (size_t)(colon - name.data);
    }
    c->at += closing + 1 - opening;
    return add_field(c, name, type, number);
}

/*
 * Whether `next` is the time of day for `date`. <day:time> <clock> and <date:time> <time> have the
 * same form as <time:time> <level>, so only the names decide.
 */
static bool is_clock_of(const struct field *date, const struct field *next)
{
    static const char *const names[] = {"clock", "hour", "hms", "tod", "time_of_day"};
    bool is_one = (slice_is(date->name, "date") || slice_is(date->name, "day")) &&
                  slice_is(next->name, "time");
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        is_one = is_one || slice_is(next->name, names[i]);
    }
    return is_one && next->type == FIELD_STRING;
}

static bool is_zone(const struct pattern *p, const struct step *step)
{
    static const char *const parts[] = {"zone", "Zone", "tz",     "TZ",
                                        "abbr", "skip", "ignore", "unused"};
    bool is_one = step->field == FIELD_SKIPPED;
    for (size_t i = 0; i < sizeof parts / sizeof *parts && !is_one; i++) {
        struct slice name = p->fields[step->field].name;
        is_one =
            slice_is(name, "z") || memmem(name.data, name.size, parts[i], strlen(parts[i])) != NULL;
    }
    return is_one;
}

static int take_step(struct compiler *c)
{
    struct pattern *p = c->p;
    const char *opening = c->at;
    if (p->step_count > LIMIT_PATTERN_FIELDS_MAX) {
        return refuse(c, opening, "more than 64 fields");
    }
    if (p->step_count > 1 && p->steps[p->step_count - 1].text.size == 0) {
        return refuse(c, opening, "two fields need text between them");
    }
    struct step *step = &p->steps[p->step_count];
    int rc = take_field(c, &step->field);
    step->text = take_text(c);
    if (step->field != FIELD_SKIPPED && step[-1].field != FIELD_SKIPPED) {
        step[-1].is_date = is_clock_of(&p->fields[step[-1].field], &p->fields[step->field]);
    }
    step[-1].leaves_zone = rc == 0 && (step[-1].text.size > 1 || is_zone(p, step));
    step->leaves_zone = true;
    p->step_count++;
    return rc;
}

int pattern_compile(const char *text, size_t size, struct pattern **result, struct error *e)
{
    struct pattern *p = memory_zero(1, sizeof *p);
    p->source = memory_copy(text, size);
    struct compiler c = {
        .p = p, .start = p->source, .at = p->source, .end = p->source + size, .e = e};
    p->steps[p->step_count++] = (struct step){.text = take_text(&c), .field = FIELD_SKIPPED};
    int rc = 0;
    while (rc == 0 && c.at < c.end) {
        rc = take_step(&c);
    }
    if (rc == 0 && p->field_count == 0) {
        rc = error_set(e, MILL_EINVAL, "the pattern has no field with a name");
    }
    if (rc != 0) {
        pattern_destroy(p);
        return rc;
    }
    *result = p;
    return 0;
}

void pattern_destroy(struct pattern *p)
{
    if (p != NULL) {
        memory_free(p->source);
        memory_free(p);
    }
}

const struct field *pattern_fields(const struct pattern *p, uint32_t *count)
{
    *count = p->field_count;
    return p->fields;
}

void pattern_set_format(struct pattern *p, const struct field_format *form)
{
    for (uint32_t i = 0; i < p->field_count; i++) {
        p->fields[i].form = *form;
    }
    p->is_padded = form->is_padded;
}

void pattern_keep_to_lines(struct pattern *p)
{
    p->keeps_to_lines = true;
}

struct slice pattern_find_line_end(const struct pattern *p, const struct slice *values)
{
    for (uint32_t i = 0; p->keeps_to_lines && i + 1 < p->field_count; i++) {
        if (values[i].size > 0 && memchr(values[i].data, '\n', values[i].size) != NULL) {
            return p->fields[i].name;
        }
    }
    return (struct slice){NULL, 0};
}

static bool stands_at(const char *at, const char *end, struct slice text)
{
    return text.size == 0 ||
           ((size_t)(end - at) >= text.size && memcmp(at, text.data, text.size) == 0);
}

/*
 * Finds the text after a field: the pattern's last text at the line's end, any other text at its
 * first occurrence. @return NULL if the text is not found
 */
static const char *find_text(const char *at, const char *end, struct slice text, bool is_last)
{
    if (!is_last) {
        return scan_find(at, end, text.data, text.size);
    }
    if ((size_t)(end - at) < text.size) {
        return NULL;
    }
    return stands_at(end - text.size, end, text) ? end - text.size : NULL;
}

/* Matches `text` at `at`; a run of blanks matches any such run. @return the end, or NULL */
static const char *pass_padded(const char *at, const char *end, struct slice text)
{
    for (size_t i = 0; i < text.size; i++) {
        if (i > 0 && text.data[i] == ' ' && text.data[i - 1] == ' ') {
            continue;
        }
        if (at == end || *at++ != text.data[i]) {
            return NULL;
        }
        while (text.data[i] == ' ' && at < end && *at == ' ') {
            at++;
        }
    }
    return at;
}

/* As find_text. @param after  out: where the text ends */
static const char *find_padded(const char *at, const char *end, struct slice text, bool is_last,
                               const char **after)
{
    if (text.size == 0) {
        return *after = end;
    }
    for (const char *start = at; at < end; at++) {
        bool is_within_blanks = at > start && *at == ' ' && at[-1] == ' ';
        *after = is_within_blanks ? NULL : pass_padded(at, end, text);
        if (*after != NULL && (!is_last || *after == end)) {
            return at;
        }
    }
    return NULL;
}

/* Returns the least size of a step's field, which is above 0 only for times. */
static size_t least_size(const struct pattern *p, const struct step *step, const char *at,
                         const char *end)
{
    if (step->field == FIELD_SKIPPED || p->fields[step->field].type != FIELD_TIME ||
        (step->is_date && p->fields[step->field].form.time.format == NULL)) {
        return 0;
    }
    struct slice then = step->text;
    then.size = p->is_padded && then.size > 0 ? 1 : then.size;
    struct slice rest = {at, (size_t)(end - at)};
    const struct mill_time_form *form = &p->fields[step->field].form.time;
    if (then.size == 0 || time_text_is_ended_by(rest, *then.data, form)) {
        return 0;
    }
    size_t size = time_text_extent(rest, then, form);
    if (!step->leaves_zone) {
        return size;
    }
    size_t bare = time_suffix_strip((struct slice){at, size}).size;
    return stands_at(at + bare, end, step->text) ? bare : size;
}

/* Matches the text with which the pattern begins. @return the end of the match, or NULL */
static const char *pass_beginning(const struct pattern *p, const char *at, const char *end)
{
    struct slice text = p->steps[0].text;
    if (!p->is_padded) {
        return stands_at(at, end, text) ? at + text.size : NULL;
    }
    while (text.size == 0 && at < end && *at == ' ') {
        at++;
    }
    return pass_padded(at, end, text);
}

bool pattern_match(const struct pattern *p, struct slice line, struct slice *values,
                   size_t *stopped, struct slice *wanted)
{
    const char *end = line.data + line.size;
    const char *at = pass_beginning(p, line.data, end);
    if (at == NULL) {
        *stopped = 0;
        *wanted = p->steps[0].text;
        return false;
    }
    for (uint32_t i = 1; i < p->step_count; i++) {
        const struct step *step = &p->steps[i];
        bool is_last = i + 1 == p->step_count;
        const char *from = is_last ? at : at + least_size(p, step, at, end);
        const char *after = NULL;
        const char *stop = p->is_padded ? find_padded(from, end, step->text, is_last, &after)
                                        : find_text(from, end, step->text, is_last);
        if (stop == NULL) {
            *stopped = (size_t)(at - line.data);
            *wanted = step->text;
            return false;
        }
        if (step->field != FIELD_SKIPPED) {
            values[step->field] = (struct slice){at, (size_t)(stop - at)};
        }
        at = p->is_padded ? after : stop + step->text.size;
    }
    return true;
}

struct slice pattern_find_padding(const struct pattern *p, struct slice line,
                                  const struct slice *values)
{
    const char *end = line.data + line.size;
    for (uint32_t i = 0; i < p->field_count && !p->is_padded; i++) {
        const char *from = values[i].data;
        const char *to = from + values[i].size;
        bool is_trimmed = p->fields[i].type != FIELD_STRING && to > from;
        if (to < end && from > line.data && !is_trimmed &&
            ((from[-1] == ' ' && *from == ' ') || (to[-1] == ' ' && *to == ' '))) {
            return p->fields[i].name;
        }
    }
    return (struct slice){NULL, 0};
}

bool mill_pattern_check(const char *text, size_t size, char *message, size_t message_size)
{
    struct pattern *p = NULL;
    struct error e = {0};
    if (pattern_compile(text, size, &p, &e) != 0) {
        snprintf(message, message_size, "%s", e.message);
        return false;
    }
    pattern_destroy(p);
    return true;
}
