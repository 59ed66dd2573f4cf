#include "formats/json/json_fixed_layout.h"

#include "formats/json/json_plain.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json_number.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/format/decoder.h"

#define DIGITS_MAX 15 /* a double holds this many digits exactly */

/*
 * The range of a string's bytes in a run. It includes the backslash, which is checked separately.
 */
#define TEXT_LEAST '#'
#define TEXT_MOST  0x7f

typedef uint8_t unsigned16 __attribute__((vector_size(16)));

/* --- learning --- */

static bool are_within(const char *at, size_t size, char least, char most)
{
    size_t i = 0;
    while (i < size && at[i] >= least && at[i] <= most) {
        i++;
    }
    return i == size;
}

static struct json_shape shape_of(struct slice value)
{
    bool is_string = value.data[0] == '"';
    bool may_be_fixed =
        is_string ? value.size <= JSON_FIXED_LAYOUT_VALUE_BYTES &&
                        are_within(value.data + 1, value.size - 2, TEXT_LEAST, TEXT_MOST)
                  : value.size <= DIGITS_MAX && are_within(value.data, value.size, '0', '9') &&
                        (value.size == 1 || value.data[0] != '0');
    return (struct json_shape){may_be_fixed ? (uint8_t)value.size : 0, is_string};
}

/* Where the next byte of a fixed layout goes. */
struct pen {
    struct json_fixed_layout *s;
    struct json_run *run;
    uint32_t at;
    uint32_t fixed_count;
};

static void add_range(struct pen *p, uint32_t count, uint8_t least, uint8_t most)
{
    memset(p->s->least + p->at, least ^ 0x80, count);
    memset(p->s->span + p->at, (most - least) ^ 0x80, count);
    p->at += count;
}

static void add_gap(struct pen *p, const struct json_key *gap)
{
    for (uint32_t i = 0; i < gap->size; i++) {
        add_range(p, 1, (uint8_t)gap->key[i], (uint8_t)gap->key[i]);
        p->s->has_line_ends |= gap->key[i] == '\n' || gap->key[i] == '\r';
    }
    p->run->size = (uint16_t)(p->run->size + gap->size);
}

static void add_fixed(struct pen *p, struct json_shape shape, int32_t field)
{
    if (field >= 0) {
        p->s->fixed[p->fixed_count++] = (struct json_fixed){p->run->size, shape, field};
        p->run->fixed_count++;
    }
    if (shape.is_string) {
        add_range(p, 1, '"', '"');
        add_range(p, shape.size - 2u, TEXT_LEAST, TEXT_MOST);
        add_range(p, 1, '"', '"');
    } else {
        add_range(p, 1, shape.size == 1 ? '0' : '1', '9');
        add_range(p, shape.size - 1u, '0', '9');
    }
    p->run->size = (uint16_t)(p->run->size + shape.size);
}

static void end_run(struct pen *p, int32_t field)
{
    add_range(p, -p->at % (uint32_t)sizeof(bytes16), 0, UINT8_MAX);
    p->run->field = field;
    p->run++;
}

static void draw(struct json_fixed_layout *s, const struct json_key *gaps, uint32_t count)
{
    struct pen p = {.s = s, .run = s->runs};
    memset(s->runs, 0, sizeof s->runs);
    s->has_line_ends = false;
    for (uint32_t i = 0; i < count; i++) {
        add_gap(&p, &gaps[i]);
        if (s->shapes[i].size > 0) {
            add_fixed(&p, s->shapes[i], gaps[i].field);
        } else {
            end_run(&p, gaps[i].field);
        }
    }
    add_gap(&p, &gaps[count]);
    end_run(&p, -1);
    s->run_count = (uint32_t)(p.run - s->runs);
}

void json_fixed_layout_adapt(struct json_fixed_layout *s, const struct json_key *gaps,
                             const struct slice *values, uint32_t count)
{
    bool is_new = s->run_count == 0;
    bool has_changed = is_new;
    for (uint32_t i = 0; i < count; i++) {
        struct json_shape *known = &s->shapes[i];
        if (is_new) {
            *known = shape_of(values[i]);
        } else if (known->size > 0) {
            struct json_shape now = shape_of(values[i]);
            bool differs = now.size != known->size || now.is_string != known->is_string;
            known->size = differs ? 0 : known->size;
            has_changed = has_changed || differs;
        }
    }
    if (has_changed) {
        draw(s, gaps, count);
    }
}

/* --- reading --- */

/*
 * Whether the bytes fit a run. A backslash just after the run also makes them fail. That is rare,
 * and the ordinary layout then reads the line.
 * @param place  in the fixed layout's bytes; moves to the next run
 */
static inline bool has_run(const struct json_fixed_layout *s, size_t *place, const char *at,
                           size_t size)
{
    const char *least = (const char *)s->least + *place;
    const char *span = (const char *)s->span + *place;
    unsigned16 wrong = {0};
    size_t i = 0;
    for (; i < size; i += sizeof wrong) {
        bytes16 bytes = scan_load(at + i);
        bytes16 above = (bytes16)((unsigned16)bytes - (unsigned16)scan_load(least + i));
        wrong |= (unsigned16)(above > scan_load(span + i)) | (unsigned16)(bytes == '\\');
    }
    *place += i;
    return scan_bits((bytes16)wrong) == 0;
}

static inline struct mill_cell cell_of_string(struct slice value)
{
    return cell_bytes(MILL_STRING, (struct slice){value.data + 1, value.size - 2});
}

/* @param count  from 1 to DIGITS_MAX */
static inline double value_of_digits(const char *at, uint32_t count)
{
    return (double)(count <= 8 ? json_digits_value(at, count)
                               : json_digits_value(at, count - 8) * 100000000 +
                                     json_digits_value(at + count - 8, 8));
}

/* Find the end of a short number without an exponent, and read it in the same step.
 * @return as plain_end_of_value; NULL for any other value */
static inline const char *read_short_number(const char *at, const char *end, struct mill_cell *cell,
                                            bool *is_sure)
{
    const char *first = at + (*at == '-');
    uint32_t whole = json_count_digits(first);
    uint32_t places = first[whole] == '.' ? json_count_digits(first + whole + 1) : 0;
    const char *after = first + whole + (places > 0) + places;
    if (whole == 0 || (*first == '0' && whole > 1) || after - at > DIGITS_MAX || after >= end ||
        (*after != ',' && *after != '}')) {
        return NULL;
    }
    double v = value_of_digits(first, whole);
    uint16_t known = 0;
    if (places > 0) { /* only the division rounds */
        v = (v * exact_powers[places] + value_of_digits(after - places, places)) /
            exact_powers[places];
        known =
            json_known_of_fraction((struct slice){at, (size_t)(after - at)}, v, (int32_t)places);
    }
    *is_sure = *is_sure && places == 0 && first == at;
    *cell = (struct mill_cell){
        .kind = MILL_NUMBER, .known = known, .len = 1, .num = first == at ? v : -v};
    return after;
}

/* @return as plain_end_of_value */
static inline const char *read_wanted(const char *at, const char *end, struct mill_cell *cell,
                                      bool *is_sure)
{
    const char *after = *at == '"' ? NULL : read_short_number(at, end, cell, is_sure);
    if (after != NULL) {
        return after;
    }
    after = plain_end_of_value(at, end, is_sure);
    if (after != NULL) {
        struct slice value = {at, (size_t)(after - at)};
        *cell = *at == '"' ? cell_of_string(value) : json_plain_cell(value);
    }
    return after;
}

/* Read the record that a text begins with. @return where it ends; NULL: it does not fit */
static inline const char *read_record(const struct json_fixed_layout *s, const char *at,
                                      const char *end, const struct decoder_rows *into,
                                      bool *is_sure)
{
    const struct json_run *last = &s->runs[s->run_count - 1];
    const struct json_fixed *fixed = s->fixed;
    size_t place = 0;
    for (uint32_t i = 0; i < into->column_count; i++) {
        into->columns[i][into->at] = (struct mill_cell){.kind = MILL_EMPTY};
    }
    for (const struct json_run *run = s->runs;; run++) {
        if (run->size > end - at || !has_run(s, &place, at, run->size)) {
            return NULL;
        }
        for (const struct json_fixed *stop = fixed + run->fixed_count; fixed < stop; fixed++) {
            struct slice value = {at + fixed->offset, fixed->shape.size};
            into->columns[fixed->field][into->at] =
                fixed->shape.is_string
                    ? cell_of_string(value)
                    : cell_number(value_of_digits(value.data, fixed->shape.size));
        }
        const char *start = at + run->size;
        if (run == last) {
            return start;
        }
        at = run->field < 0
                 ? plain_end_of_value(start, end, is_sure)
                 : read_wanted(start, end, &into->columns[run->field][into->at], is_sure);
        if (at == NULL) {
            return NULL;
        }
    }
}

/* Take the line of a record off the text. @return false: the line does not end with the record */
static inline bool take_line(struct slice *text, const char *after)
{
    const char *end = text->data + text->size;
    const char *newline = after + (after < end && *after == '\r');
    if (newline >= end || *newline != '\n') {
        return false;
    }
    *text = (struct slice){newline + 1, (size_t)(end - newline - 1)};
    return true;
}

uint32_t json_fixed_layout_fill(const struct json_fixed_layout *s, struct decoder_rows *given)
{
    struct decoder_rows rows = *given;
    bool cuts = rows.text.data != NULL;
    if (s->run_count == 0 || (cuts && s->has_line_ends)) {
        return 0;
    }
    for (; rows.count > 0; rows.count--, rows.items++, rows.at++) {
        struct slice text = cuts ? rows.text : (struct slice){rows.items->ptr, rows.items->len};
        const char *end = text.data + text.size;
        bool is_sure = true;
        const char *after = read_record(s, text.data, end, &rows, &is_sure);
        if (after == NULL || (cuts ? !take_line(&rows.text, after) : after != end)) {
            break;
        }
        *rows.items = (struct mill_slice){text.data, (uint32_t)(after - text.data),
                                          is_sure ? ROW_IS_READABLE : 0};
    }
    uint32_t read = given->count - rows.count;
    *given = rows;
    return read;
}
