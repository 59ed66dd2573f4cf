/*
 * The decoders of lines of a fixed form: a pattern of the script's
 * (pipeline/format/lines/pattern.h), and access logs (formats/logs/access_log.h). For a line of
 * another form, the error names the first byte that does not fit.
 */
#include <string.h>

#include "base/check.h"
#include "formats/logs/access_log.h"
#include "pipeline/format/format.h"
#include "pipeline/format/lines/pattern.h"
#include "pipeline/format/named_decoder.h"
#include "pipeline/format/w3c.h"

#define WANTED_SHOWN 40 /* bytes shown of an expected text that is missing */
#define TEXTS_MAX    (LIMIT_PATTERN_FIELDS_MAX + BALANCER_LOG_FIELDS)

struct pattern_decoder {
    struct named_decoder base; /* first */
    struct pattern *pattern;   /* NULL: access logs */
    bool has_noted_padding;
    bool must_note_rest;     /* whole records lack "rest", and no notice has said so yet */
    bool must_note_balancer; /* the same for the fields of load balancers */
    struct slice texts[TEXTS_MAX];
    struct field fields[TEXTS_MAX]; /* of access logs; then the added ones, and of load balancers */
    uint32_t extra_count;
    int32_t balancer_places[BALANCER_LOG_FIELDS]; /* among the fields, or -1 */
    struct balancer_line balancer;
};

_Static_assert(ACCESS_LOG_FIELDS <= LIMIT_PATTERN_FIELDS_MAX, "texts of an access log");

static struct pattern_decoder *of(struct named_decoder *d)
{
    return (struct pattern_decoder *)d;
}

static void take_texts(struct named_decoder *d, struct csv_field *values)
{
    for (uint32_t i = 0; i < d->field_count; i++) {
        values[i] = (struct csv_field){.text = of(d)->texts[i]};
    }
}

static void note_padding(struct pattern_decoder *d, struct slice row)
{
    static const char topic[] = "several blanks in a row";
    struct slice name = d->has_noted_padding ? (struct slice){NULL, 0}
                                             : pattern_find_padding(d->pattern, row, d->texts);
    if (name.size > 0) {
        d->has_noted_padding = true;
        decoder_notice(&d->base.base, sizeof topic - 1,
                       "%s leave <%.*s> empty, or stay in it; with padded = true, a blank of the "
                       "pattern stands for any number of them",
                       topic, (int)name.size, name.data);
    }
}

/* Whether a row is one frame of a stack trace, as Java, Python, Node and .NET write them. */
static bool is_of_trace(struct slice row)
{
    size_t at = 0;
    while (at < row.size && (row.data[at] == ' ' || row.data[at] == '\t')) {
        at++;
    }
    size_t left = row.size - at;
    return at > 0 && left > 6 && memchr(row.data, '\n', row.size) == NULL &&
           (memcmp(row.data + at, "at ", 3) == 0 || memcmp(row.data + at, "File \"", 6) == 0);
}

static const char *split_by_pattern(struct named_decoder *d, struct slice row,
                                    struct csv_field *values)
{
    size_t stopped = 0;
    struct slice wanted = {NULL, 0};
    if (pattern_match(of(d)->pattern, row, of(d)->texts, &stopped, &wanted)) {
        struct slice name = pattern_find_line_end(of(d)->pattern, of(d)->texts);
        if (name.size > 0) {
            return named_decoder_refuse(d,
                                        "the field %.*s does not end in its line; only the last "
                                        "field takes the following lines",
                                        (int)name.size, name.data);
        }
        note_padding(of(d), row);
        take_texts(d, values);
        return NULL;
    }
    int shown = (int)(wanted.size < WANTED_SHOWN ? wanted.size : WANTED_SHOWN);
    return named_decoder_refuse(
        d, "the pattern matches up to byte %zu; after that there is no \"%.*s\"%s", stopped, shown,
        wanted.data,
        is_of_trace(row) ? "; record_begins joins a stack trace with its first line" : "");
}

/* @return NULL, or a message that names the line's format if it is not an access log */
static const char *find_other_format(struct slice line)
{
    if (w3c_is_directive(line)) {
        return "this looks like IIS or another W3C log; format = \"csv\" reads it";
    }
    return line.size > 0 && line.data[0] == '{' ? "this is JSON; format = \"json\" reads it" : NULL;
}

/* Refuse a file in another format, since no line of it could be read. */
static void begin_access_log(struct decoder *d, struct slice text, uint64_t offset)
{
    const char *newline = text.size == 0 ? NULL : memchr(text.data, '\n', text.size);
    size_t size = newline == NULL ? text.size : (size_t)(newline - text.data);
    const char *other = offset == 0 ? find_other_format((struct slice){text.data, size}) : NULL;
    if (other != NULL && d->is_file) {
        decoder_refuse(d, "%s", other);
    }
}

static void note_rest(struct pattern_decoder *d)
{
    static const char topic[] = "lines have more fields than the combined format";
    if (d->must_note_rest && d->texts[ACCESS_LOG_FIELDS].size > 0) {
        d->must_note_rest = false;
        decoder_notice(&d->base.base, sizeof topic - 1,
                       "%s, which are left out; extra = {\"request_time\"} names them, extra = "
                       "{\"rest\"} keeps them as one text, and extra = {} ignores them",
                       topic);
    }
}

static void take_balancer_texts(struct pattern_decoder *d)
{
    static const char topic[] = "lines of a load balancer have more fields";
    for (uint32_t i = 0; i < BALANCER_LOG_FIELDS; i++) {
        if (d->balancer_places[i] >= 0) {
            d->texts[d->balancer_places[i]] = d->balancer.values[i];
        }
    }
    if (d->must_note_balancer) {
        d->must_note_balancer = false;
        decoder_notice(&d->base.base, sizeof topic - 1,
                       "%s, such as target_processing_time, which are left out; load_balancer = "
                       "true keeps them, and extra = {} ignores them",
                       topic);
    }
}

static const char *split_access_log(struct named_decoder *d, struct slice row,
                                    struct csv_field *values)
{
    size_t stopped = 0;
    const char *other = find_other_format(row);
    if (other != NULL) {
        return other;
    }
    const char *wanted = access_log_split(row, of(d)->texts, &stopped, &of(d)->balancer);
    if (wanted != NULL) {
        return named_decoder_refuse(d, "not an access log: at byte %zu, expected %s", stopped + 1,
                                    wanted);
    }
    access_log_split_extra(slice_after(row, stopped), d->fields + ACCESS_LOG_FIELDS,
                           of(d)->extra_count, of(d)->texts + ACCESS_LOG_FIELDS);
    for (uint32_t i = ACCESS_LOG_FIELDS + of(d)->extra_count; i < d->field_count; i++) {
        of(d)->texts[i] = (struct slice){NULL, 0};
    }
    if (of(d)->balancer.time.data != NULL) {
        take_balancer_texts(of(d));
    } else {
        note_rest(of(d));
    }
    take_texts(d, values);
    return NULL;
}

static void destroy(struct decoder *d)
{
    struct pattern_decoder *p = (struct pattern_decoder *)d;
    named_decoder_deinit(&p->base);
    pattern_destroy(p->pattern);
    memory_free(p);
}

static struct pattern_decoder *create(const struct decoder_ops *ops)
{
    struct pattern_decoder *p = memory_zero(1, sizeof *p);
    p->base.base.ops = ops;
    named_decoder_init(&p->base);
    return p;
}

/* The layout was compiled when the script was loaded, so this cannot fail. */
static struct decoder *create_pattern(const struct format_options *options)
{
    static const struct decoder_ops ops = {.want = named_decoder_want,
                                           .read = named_decoder_read,
                                           .to_json = named_decoder_to_json,
                                           .destroy = destroy};
    struct pattern_decoder *p = create(&ops);
    int rc = pattern_compile(options->layout, strlen(options->layout), &p->pattern, NULL);
    check(rc == 0);
    pattern_set_format(p->pattern, &options->form);
    if (options->joins_lines) {
        pattern_keep_to_lines(p->pattern);
    }
    p->base.split = split_by_pattern;
    uint32_t count = 0;
    const struct field *fields = pattern_fields(p->pattern, &count);
    named_decoder_set_fields(&p->base, fields, count);
    return &p->base.base;
}

/* A name in `extra` keeps its place and its type, and gets the value of that name. */
static uint32_t add_balancer_fields(struct pattern_decoder *p, uint32_t count, bool adds_all)
{
    for (uint32_t i = 0; i < BALANCER_LOG_FIELDS; i++) {
        const struct field *field = &balancer_log_fields()[i];
        p->balancer_places[i] = field_find(p->fields, count, field->name);
        if (p->balancer_places[i] < 0 && adds_all) {
            p->balancer_places[i] = (int32_t)count;
            p->fields[count++] = *field;
        }
    }
    return count;
}

/*
 * The option `extra` names the fields that a server adds. In place of its columns, `reads` may have
 * "rest": that can be read, but whole records lack it.
 */
static struct decoder *create_access_log(const struct format_options *options)
{
    static const struct decoder_ops ops = {.begin = begin_access_log,
                                           .want = named_decoder_want,
                                           .read = named_decoder_read,
                                           .to_json = named_decoder_to_json,
                                           .destroy = destroy};
    const struct csv_options *extra = &options->csv;
    struct pattern_decoder *p = create(&ops);
    p->base.split = split_access_log;
    p->base.has_comments = true;
    memcpy(p->fields, access_log_fields(), ACCESS_LOG_FIELDS * sizeof *p->fields);
    uint32_t count = ACCESS_LOG_FIELDS;
    for (uint32_t i = 0; i < extra->columns.count; i++) {
        struct slice name = extra->columns.items[i];
        int32_t typed = field_find(extra->types, extra->type_count, name);
        check(count < LIMIT_PATTERN_FIELDS_MAX);
        p->fields[count++] =
            (struct field){.name = name,
                           .type = typed < 0 ? FIELD_STRING : extra->types[typed].type,
                           .form = extra->form};
    }
    if (extra->reads.count > 0) {
        check(count == ACCESS_LOG_FIELDS);
        p->fields[count++] =
            (struct field){.name = extra->reads.items[0], .type = FIELD_STRING, .is_hidden = true};
        p->must_note_rest = true;
    }
    p->extra_count = count - ACCESS_LOG_FIELDS;
    p->must_note_balancer = p->must_note_rest && !extra->has_balancer_fields;
    count = add_balancer_fields(p, count, extra->has_balancer_fields);
    named_decoder_set_fields(&p->base, p->fields, count);
    return &p->base.base;
}

const struct format_ops format_pattern = {
    .name = "pattern",
    .number = 3,
    .create_decoder = create_pattern,
};

const struct format_ops format_access_log = {
    .name = "access_log",
    .number = 4,
    .create_decoder = create_access_log,
};
