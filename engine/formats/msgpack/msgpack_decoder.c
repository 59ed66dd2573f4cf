/*
 * The decoder of msgpack: a stream of maps, one after the other. A record is a map; nested maps are
 * views, arrays lists, binary data strings. NaN and infinities have no value, as in JSON.
 *
 * A value of another kind, with an extension or deeper than LIMIT_VALUE_DEPTH_MAX is a bad record,
 * and the next value is read. After bytes that are not msgpack, or that claim more than a record
 * may have (dd ff 00 00 00), the next record cannot be found. These bytes become the last record,
 * which is bad.
 */
#include <math.h>
#include <string.h>

#include "base/check.h"
#include "base/limits.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/key.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/format/format.h"

struct msgpack_decoder {
    struct decoder base;   /* first */
    const char *broken_at; /* the row that is broken; NULL: no row is broken */
    const char *broken_why;
    uint32_t strays;                 /* consecutive values so far that are not maps */
    bool is_found[LIMIT_FIELDS_MAX]; /* of the names, in the row that is read */
    struct buffer json;
};

static struct msgpack_decoder *of(struct decoder *d)
{
    return (struct msgpack_decoder *)d;
}

static void begin(struct decoder *d, struct slice text, uint64_t offset)
{
    (void)text;
    of(d)->broken_at = NULL;
    of(d)->strays = offset == 0 ? 0 : of(d)->strays;
    d->is_broken = false;
}

/* --- telling records apart --- */

#define NO_MSGPACK "not msgpack, or larger than 16 MiB; the rest is not read"
#define BREAKS_OFF "truncated msgpack"
#define NO_MAPS    "not msgpack records: 100 values in a row are not maps; the rest is not read"
#define STRAYS_MAX 100

#define BROKEN_BYTES 4096 /* of a broken rest, which are kept as the last record */

static void break_off(struct decoder *d, struct slice rest, struct mill_slice *row, bool is_short)
{
    size_t size = rest.size < BROKEN_BYTES ? rest.size : BROKEN_BYTES;
    *row = (struct mill_slice){.ptr = rest.data, .len = (uint32_t)size};
    of(d)->broken_at = rest.data;
    bool is_cut = is_short && rest.size <= LIMIT_RECORD_BYTES_MAX;
    of(d)->broken_why = is_cut ? BREAKS_OFF : NO_MSGPACK;
    d->is_broken = true;
}

static bool is_map(const char *at)
{
    uint8_t head = (uint8_t)*at;
    return (head & 0xf0) == 0x80 || head == 0xde || head == 0xdf;
}

/*
 * Text, or the zeros of a file that was never written, parse as values of one byte each, and each
 * would be a dead letter. Replace the stray rows of this cut by one bad row that has the rest.
 * @return how many rows stay
 */
static uint32_t drop_strays(struct decoder *d, const char *end, struct mill_slice *rows,
                            uint32_t count)
{
    uint32_t here = count < STRAYS_MAX ? count : STRAYS_MAX;
    struct mill_slice *first = &rows[count - here];
    break_off(d, (struct slice){first->ptr, (size_t)(end - first->ptr)}, first, false);
    of(d)->broken_why = NO_MAPS;
    return count - here + 1;
}

static uint32_t cut(struct decoder *d, const char *text, size_t *size, struct mill_slice *rows,
                    uint32_t rows_max)
{
    const char *at = text;
    const char *end = text + *size;
    uint32_t count = 0;
    while (at < end && at < d->own_end && count < rows_max) {
        struct slice rest = {at, (size_t)(end - at)};
        size_t used = 0;
        enum msgpack_found found = msgpack_measure(at, rest.size, &used);
        bool may_go_on = !d->is_whole || (d->is_cut_off && rest.size <= LIMIT_RECORD_BYTES_MAX);
        if (found == MSGPACK_SHORT && may_go_on) {
            break;
        }
        if (found != MSGPACK_WHOLE) {
            break_off(d, rest, &rows[count++], found == MSGPACK_SHORT);
            at = end;
            break;
        }
        of(d)->strays = is_map(at) ? 0 : of(d)->strays + 1;
        rows[count++] = (struct mill_slice){.ptr = at, .len = (uint32_t)used};
        at += used;
        if (of(d)->strays == STRAYS_MAX) {
            count = drop_strays(d, end, rows, count);
            at = end;
            break;
        }
    }
    *size = (size_t)(at - text);
    return count;
}

/* --- reading --- */

static struct mill_cell as_json(struct msgpack_decoder *m, struct slice value, enum mill_kind kind,
                                struct arena *arena)
{
    buffer_clear(&m->json);
    cell_scanned_to_json(value, &m->json);
    if (m->json.failed) {
        return cell_bad("too large to be read");
    }
    return cell_bytes(kind, arena_slice(arena, buffer_slice(&m->json)));
}

/* NaN and infinities have no value. */
static struct mill_cell read_value(struct msgpack_decoder *m, struct slice value,
                                   struct arena *arena)
{
    struct mill_cell cell = cell_of_scalar(value);
    uint32_t count = 0;
    if (cell.kind == MILL_PACKED) {
        bool is_list = msgpack_array_header(value.data, value.size, &count) > 0;
        return as_json(m, value, is_list ? MILL_LIST : MILL_RECORD, arena);
    }
    uint8_t head = (uint8_t)value.data[0];
    if (head == 0xca || head == 0xcb) {
        cell.known = cell.num == floor(cell.num); /* its text is 1.0 */
    }
    bool is_null = cell.kind == MILL_EMPTY || (cell.kind == MILL_NUMBER && !isfinite(cell.num));
    return is_null ? (struct mill_cell){.kind = MILL_EMPTY, .known = 1} : cell;
}

static struct slice take_value(struct slice *rest)
{
    size_t size = 0;
    enum msgpack_found found = msgpack_measure(rest->data, rest->size, &size);
    check(found == MSGPACK_WHOLE); /* the row was scanned */
    struct slice value = {rest->data, size};
    *rest = slice_after(*rest, size);
    return value;
}

/* The first of several members of one name counts. */
static void read_member(struct msgpack_decoder *m, struct slice key, struct slice value,
                        struct mill_cell *const *columns, uint32_t at, struct arena *arena)
{
    struct mill_cell name = cell_of_msgpack(key);
    for (uint32_t i = 0; i < m->base.name_count && name.kind == MILL_STRING; i++) {
        struct slice wanted = m->base.names[i];
        if (!m->is_found[i] && key_compare(wanted.data, wanted.size, name.ptr, name.len) == 0) {
            columns[i][at] = read_value(m, value, arena);
            m->is_found[i] = true;
        }
    }
}

static const char *find_wrong(const struct msgpack_decoder *m, struct slice row, size_t *head,
                              uint32_t *members)
{
    if (row.data == m->broken_at) {
        return m->broken_why;
    }
    *head = msgpack_map_header(row.data, row.size, members);
    if (*head == 0) {
        return "no map";
    }
    return msgpack_is_plain(row.data, row.size) ? NULL : "an extension, or deeper than 32 levels";
}

static enum decoder_result read_row(struct decoder *d, struct slice row,
                                    struct mill_cell *const *columns, uint32_t at,
                                    struct arena *arena)
{
    struct msgpack_decoder *m = of(d);
    size_t head = 0;
    uint32_t members = 0;
    d->reason = find_wrong(m, row, &head, &members);
    if (d->reason != NULL) {
        return DECODER_BAD;
    }
    struct slice rest = {row.data + head, row.size - head};
    memset(m->is_found, 0, d->name_count * sizeof *m->is_found);
    for (uint32_t i = 0; i < members && d->name_count > 0; i++) {
        struct slice key = take_value(&rest);
        struct slice value = take_value(&rest);
        read_member(m, key, value, columns, at, arena);
    }
    return DECODER_RECORD;
}

static bool is_null(struct slice row)
{
    return row.size == 1 && (uint8_t)row.data[0] == 0xc0;
}

static void to_json(struct decoder *d, struct slice row, struct buffer *into)
{
    (void)d;
    cell_scanned_to_json(row, into);
}

static void destroy(struct decoder *d)
{
    buffer_deinit(&of(d)->json);
    memory_free(d);
}

static struct decoder *create_decoder(const struct format_options *options)
{
    static const struct decoder_ops ops = {.begin = begin,
                                           .cut = cut,
                                           .read = read_row,
                                           .is_null = is_null,
                                           .to_json = to_json,
                                           .destroy = destroy};
    struct msgpack_decoder *m = memory_zero(1, sizeof *m);
    m->base.ops = &ops;
    m->base.is_binary = true;
    m->base.decimals = (struct decimal_fields){options->csv.types, options->csv.type_count};
    buffer_init(&m->json, 7 * LIMIT_RECORD_BYTES_MAX);
    return &m->base;
}

static bool is_stream(const struct format_options *options, struct slice head)
{
    (void)options;
    (void)head;
    return true;
}

const struct format_ops format_msgpack = {
    .name = "msgpack",
    .number = 5,
    .is_binary = true,
    .create_decoder = create_decoder,
    .is_stream = is_stream,
};
