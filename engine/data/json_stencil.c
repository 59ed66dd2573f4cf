#include "data/json_stencil.h"

#include "data/cell.h"
#include "data/decoder.h"
#include "data/json_number.h"
#include "data/json_plain.h"
#include "data/json_read.h"

#define DIGITS_MAX 15 /* a double holds so many */

/* Of the bytes of a string in a run. The backslash is between them: it is looked for separately. */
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
        is_string ? value.size <= JSON_STENCIL_VALUE_BYTES &&
                        are_within(value.data + 1, value.size - 2, TEXT_LEAST, TEXT_MOST)
                  : value.size <= DIGITS_MAX && are_within(value.data, value.size, '0', '9') &&
                        (value.size == 1 || value.data[0] != '0');
    return (struct json_shape){may_be_fixed ? (uint8_t)value.size : 0, is_string};
}

/* Where the next byte of a stencil goes. */
struct pen {
    struct json_stencil *s;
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

static void add_gap(struct pen *p, const struct json_place *gap)
{
    for (uint32_t i = 0; i < gap->size; i++) {
        add_range(p, 1, (uint8_t)gap->key[i], (uint8_t)gap->key[i]);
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
    add_range(p, -p->at % sizeof(bytes16), 0, UINT8_MAX);
    p->run->field = field;
    p->run++;
}

static void draw(struct json_stencil *s, const struct json_place *gaps, uint32_t count)
{
    struct pen p = {.s = s, .run = s->runs};
    memset(s->runs, 0, sizeof s->runs);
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

void json_stencil_adapt(struct json_stencil *s, const struct json_place *gaps,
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

/* A backslash just after the run counts, too. That is rare, and the layout then reads the line.
 * @param place  in the stencil's bytes; moves to the next run */
static inline bool has_run(const struct json_stencil *s, size_t *place, const char *at, size_t size)
{
    bytes16 wrong = {0};
    for (const char *end = at + size; at < end; at += sizeof wrong, *place += sizeof wrong) {
        bytes16 bytes = scan_load(at);
        unsigned16 above =
            (unsigned16)bytes - (unsigned16)scan_load((const char *)s->least + *place);
        wrong |= ((bytes16)above > scan_load((const char *)s->span + *place)) | (bytes == '\\');
    }
    return scan_bits(wrong) == 0;
}

static inline struct mill_cell cell_of_string(const char *at, size_t size)
{
    return cell_bytes(MILL_STRING, (struct slice){at + 1, size - 2});
}

static inline bool read_row(const struct json_stencil *s, struct mill_slice *row,
                            struct mill_cell *const *columns, uint32_t cell)
{
    const char *at = row->ptr;
    const char *end = at + row->len;
    const struct json_run *last = &s->runs[s->run_count - 1];
    const struct json_fixed *fixed = s->fixed;
    size_t place = 0;
    bool is_sure = true;
    for (const struct json_run *run = s->runs;; run++) {
        if (run->size > end - at || !has_run(s, &place, at, run->size)) {
            return false;
        }
        for (const struct json_fixed *stop = fixed + run->fixed_count; fixed < stop; fixed++) {
            struct slice value = {at + fixed->offset, fixed->shape.size};
            columns[fixed->field][cell] = fixed->shape.is_string
                                              ? cell_of_string(value.data, value.size)
                                              : json_number_cell(value);
        }
        const char *value = at + run->size;
        if (run == last) {
            row->reserved = value == end && is_sure ? ROW_IS_READABLE : row->reserved;
            return value == end;
        }
        at = plain_end_of_value(value, end, &is_sure);
        if (at == NULL) {
            return false;
        }
        if (run->field >= 0) {
            size_t size = (size_t)(at - value);
            columns[run->field][cell] = *value == '"'
                                            ? cell_of_string(value, size)
                                            : json_plain_cell((struct slice){value, size});
        }
    }
}

uint32_t json_stencil_fill(const struct json_stencil *s, const struct decoder_rows *rows)
{
    uint32_t n = 0;
    for (; n < rows->count && s->run_count > 0; n++) {
        for (uint32_t i = 0; i < rows->column_count; i++) {
            rows->columns[i][rows->at + n] = (struct mill_cell){.kind = MILL_EMPTY};
        }
        if (!read_row(s, &rows->items[n], rows->columns, rows->at + n)) {
            break;
        }
    }
    return n;
}
