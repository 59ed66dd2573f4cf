/*
 * format = "influx" of sources (pipeline/format/format.h).
 */
#include "base/check.h"
#include "formats/influx/influx_line.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/format/format.h"

#define EXACT_MAX ((int64_t)1 << 53)

/* From here to EXACT_MAX are the times of today in s, ms and us, if they are read as ns. */
#define DOUBTED_NS_MIN 1000000000
#define EARLY_NOTICE   "some times are in 1970"

enum point_part { MEASUREMENT, TAGS, FIELDS, TIME, PART_COUNT };

struct influx_decoder {
    struct decoder base; /* first */
    int64_t unit_ns;
    bool doubts_times;
    int32_t columns[PART_COUNT]; /* -1: nobody reads the part */
    struct buffer room;
    struct buffer padded;
};

static struct influx_decoder *of(struct decoder *d)
{
    return (struct influx_decoder *)d;
}

static void want(struct decoder *d)
{
    static const char *const parts[PART_COUNT] = {"measurement", "tags", "fields", "time"};
    for (size_t part = 0; part < PART_COUNT; part++) {
        of(d)->columns[part] = -1;
        for (uint32_t i = 0; i < d->name_count; i++) {
            if (slice_is(d->names[i], parts[part])) {
                of(d)->columns[part] = (int32_t)i;
            }
        }
    }
}

static const char *parse_row(struct influx_decoder *d, struct slice row, struct influx_point *point)
{
    const char *end = row.data + row.size;
    int rc = d->room.capacity < INFLUX_ROOM(row.size)
                 ? buffer_reserve(&d->room, INFLUX_ROOM(row.size))
                 : 0;
    if (d->base.readable_end - end < INFLUX_PADDING || (*end != '\n' && *end != '\r')) {
        buffer_clear(&d->padded);
        rc |= buffer_append(&d->padded, row.data, row.size);
        rc |= buffer_append(&d->padded, (char[INFLUX_PADDING]){'\n'}, INFLUX_PADDING);
        row.data = d->padded.data;
    }
    check(rc == 0);
    const char *wrong = influx_parse(row, d->unit_ns, d->room.data, point);
    bool has_more = row.data + row.size - point->stop > 1;
    return wrong == NULL && has_more ? "one record has several lines" : wrong;
}

static struct mill_cell cell_of_time(struct influx_decoder *d, int64_t ns)
{
    if (ns > EXACT_MAX || ns < -EXACT_MAX) {
        return (struct mill_cell){.kind = MILL_INT64, .i64 = ns};
    }
    if (d->doubts_times && ns >= DOUBTED_NS_MIN) {
        d->doubts_times = false;
        decoder_notice(&d->base, strlen(EARLY_NOTICE),
                       EARLY_NOTICE "; if the lines do not have nanoseconds, set precision");
    }
    return cell_number((double)ns);
}

static enum decoder_result read_row(struct decoder *decoder, struct slice row,
                                    struct mill_cell *const *columns, uint32_t at,
                                    struct arena *arena)
{
    struct influx_decoder *d = of(decoder);
    struct influx_point p;
    const char *wrong = parse_row(d, row, &p);
    if (wrong != NULL) {
        decoder->reason = wrong;
        return DECODER_BAD;
    }
    if (p.measurement.size == 0) {
        return DECODER_NOTHING;
    }
    const char *json =
        arena_copy(arena, p.measurement.data, p.measurement.size + p.tags.size + p.fields.size);
    struct slice name = {json, p.measurement.size};
    struct slice tags = {json + name.size, p.tags.size};
    struct mill_cell time = p.has_time ? cell_of_time(d, p.time_ns) : (struct mill_cell){0};
    if (d->columns[MEASUREMENT] >= 0) {
        columns[d->columns[MEASUREMENT]][at] =
            p.plain_size > 0 ? cell_bytes(MILL_STRING, (struct slice){row.data, p.plain_size})
                             : json_cell(name, arena);
    }
    if (d->columns[TAGS] >= 0) {
        columns[d->columns[TAGS]][at] = cell_bytes(MILL_RECORD, tags);
    }
    if (d->columns[FIELDS] >= 0) {
        columns[d->columns[FIELDS]][at] =
            cell_bytes(MILL_RECORD, (struct slice){tags.data + tags.size, p.fields.size});
    }
    if (d->columns[TIME] >= 0) {
        columns[d->columns[TIME]][at] = time;
    }
    return DECODER_RECORD;
}

static void to_json(struct decoder *d, struct slice row, struct buffer *into)
{
    struct influx_point p;
    const char *wrong = parse_row(of(d), row, &p);
    check(wrong == NULL);
    json_add_text(into, "{\"measurement\":");
    mill_json_raw(into, p.measurement.data, p.measurement.size);
    json_add_text(into, ",\"tags\":");
    mill_json_raw(into, p.tags.data, p.tags.size);
    json_add_text(into, ",\"fields\":");
    mill_json_raw(into, p.fields.data, p.fields.size);
    if (p.has_time) {
        json_add_text(into, ",\"time\":");
        mill_json_int64(into, p.time_ns);
    }
    json_add_text(into, "}");
}

static void destroy(struct decoder *d)
{
    buffer_deinit(&of(d)->room);
    buffer_deinit(&of(d)->padded);
    memory_free(d);
}

/* options->prepared is the option `precision`. */
static struct decoder *create_decoder(const struct format_options *options)
{
    static const struct decoder_ops ops = {
        .want = want, .read = read_row, .to_json = to_json, .destroy = destroy};
    struct influx_decoder *d = memory_zero(1, sizeof *d);
    d->base.ops = &ops;
    d->unit_ns = influx_unit_ns(options->prepared.data);
    d->doubts_times = options->prepared.data == NULL;
    buffer_init(&d->room, SIZE_MAX / 2);
    buffer_init(&d->padded, SIZE_MAX / 2);
    want(&d->base);
    return &d->base;
}

const struct format_ops format_influx = {
    .name = "influx",
    .number = 14,
    .checks_utf8 = true,
    .create_decoder = create_decoder,
};
