#include "observe/web/metrics_merge.h"

#include <string.h>

#include "base/memory.h"
#include "observe/inspect/series_row.h"

#define HELP    "# HELP "
#define RENAMED "script_"
#define ALL     (SIZE_MAX / 2) /* the jobs' texts have limits */

struct metrics_family {
    char *name;
    struct buffer text;
};

static bool starts_with(struct slice text, const char *start)
{
    return text.size >= strlen(start) && memcmp(text.data, start, strlen(start)) == 0;
}

static struct slice rest_of(struct slice text, size_t from)
{
    return (struct slice){text.data + from, text.size - from};
}

/* @return the size of the metric's name at the start of `text` */
static size_t name_size(struct slice text)
{
    size_t size = 0;
    while (size < text.size && text.data[size] != '{' && text.data[size] != ' ') {
        size++;
    }
    return size;
}

/* Jobs have mostly the same families in the same order, so the search begins after the last hit. */
static uint32_t find_family(struct metrics_merge *m, struct slice name, uint32_t last)
{
    for (uint32_t i = 1; i <= m->count; i++) {
        if (slice_is(name, m->families[(last + i) % m->count].name)) {
            return (last + i) % m->count;
        }
    }
    m->families = memory_grow(m->families, (m->count + 1) * sizeof *m->families);
    m->families[m->count] =
        (struct metrics_family){memory_copy(name.data, name.size), {.max = ALL}};
    return m->count++;
}

/* A label that has the new name already moves on too, so that all names stay different. */
static bool must_be_renamed(struct slice label)
{
    while (starts_with(label, RENAMED)) {
        label = rest_of(label, strlen(RENAMED));
    }
    return starts_with(label, "job=");
}

/* @return the size of the label at the start of `text`, with the comma after it */
static size_t label_size(struct slice text)
{
    bool is_quoted = false;
    for (size_t i = 0; i < text.size; i++) {
        char c = text.data[i];
        if (!is_quoted && (c == ',' || c == '}')) {
            return i + (c == ',');
        }
        is_quoted = is_quoted != (c == '"');
        i += c == '\\';
    }
    return text.size;
}

static void add_sample(struct buffer *into, struct slice job, struct slice line)
{
    size_t size = name_size(line);
    struct slice rest = rest_of(line, size);
    (void)!buffer_append(into, line.data, size);
    (void)!buffer_append_text(into, "{job=\"");
    series_escape(into, job);
    (void)!buffer_append_byte(into, '"');
    if (starts_with(rest, "{")) {
        rest = rest_of(rest, 1);
        (void)!buffer_append_text(into, starts_with(rest, "}") ? "" : ",");
        for (; (size = label_size(rest)) > 0; rest = rest_of(rest, size)) {
            (void)!buffer_append_text(into, must_be_renamed(rest) ? RENAMED : "");
            (void)!buffer_append(into, rest.data, size);
        }
    } else {
        (void)!buffer_append_byte(into, '}');
    }
    (void)!buffer_append(into, rest.data, rest.size);
}

void metrics_merge_add(struct metrics_merge *m, struct slice job, struct slice text)
{
    struct buffer *into = NULL;
    uint32_t family = 0;
    bool is_new = false;
    for (const char *end = NULL; text.size > 0 && (end = memchr(text.data, '\n', text.size));) {
        struct slice line = {text.data, (size_t)(end - text.data) + 1};
        text = rest_of(text, line.size);
        if (starts_with(line, HELP)) {
            struct slice rest = rest_of(line, strlen(HELP));
            family = find_family(m, (struct slice){rest.data, name_size(rest)}, family);
            into = &m->families[family].text;
            is_new = into->size == 0;
        }
        if (into != NULL && line.data[0] != '#') {
            add_sample(into, job, line);
        } else if (is_new) {
            (void)!buffer_append(into, line.data, line.size);
        }
    }
}

void metrics_merge_end(struct metrics_merge *m, struct buffer *into)
{
    for (struct metrics_family *f = m->families; m->count > 0; f++, m->count--) {
        (void)!buffer_append(into, f->text.data, f->text.size);
        buffer_deinit(&f->text);
        memory_free(f->name);
    }
    memory_free(m->families);
    m->families = NULL;
}
