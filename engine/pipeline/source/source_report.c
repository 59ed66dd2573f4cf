#include "pipeline/source/source_report.h"

#include <inttypes.h>

#include "base/text.h"

static const struct source_report_ops *report_ops(const struct source *s)
{
    static const struct source_report_ops none = {0};
    return s->ops->report == NULL ? &none : s->ops->report;
}

void source_count(const struct source *s, struct source_count *c)
{
    if (report_ops(s)->count != NULL) {
        report_ops(s)->count(s, c);
    }
}

struct source_count sources_count(struct source *const *sources, uint32_t count)
{
    struct source_count sum = {0};
    for (uint32_t i = 0; i < count; i++) {
        source_count(sources[i], &sum);
    }
    return sum;
}

void source_count_unread(struct source_count *c, const struct source_unread *partition)
{
    if ((partition->bytes > 0 || partition->lag > 0) && c->unread_count < c->unread_max) {
        c->unread[c->unread_count++] = *partition;
    }
}

int sources_check_read(struct source *const *sources, uint32_t count, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < count && rc == 0; i++) {
        const struct source_report_ops *ops = report_ops(sources[i]);
        rc = ops->check_read == NULL ? 0 : ops->check_read(sources[i], e);
    }
    return rc;
}

bool source_has_lines(const struct source *s)
{
    return report_ops(s)->find_line != NULL;
}

uint64_t source_find_line(struct source *s, const struct reason_location *at, uint64_t bytes_max)
{
    return report_ops(s)->find_line == NULL ? 0 : report_ops(s)->find_line(s, at, bytes_max);
}

/* Appends the record's first bytes, in quotes; or its offset, if they are not text. */
static void add_head(const struct reason_location *at, struct buffer *b)
{
    size_t size = at->head_size;
    while (size > 0 && !text_is_utf8(at->head, size) && size + 4 > at->head_size) {
        size--; /* the last character may be cut */
    }
    if (size == 0 || !text_is_utf8(at->head, size)) {
        (void)!buffer_printf(b, ", byte %" PRIu64, at->offset);
        return;
    }
    (void)!buffer_append_text(b, ": ");
    mill_json_string(b, at->head, size);
    (void)!buffer_append_text(b, at->head_size == REASON_HEAD_BYTES ? "..." : "");
}

void source_add_location(const struct source *s, const struct reason_location *at, struct buffer *b)
{
    if (report_ops(s)->add_location == NULL || !report_ops(s)->add_location(s, at, b)) {
        (void)!buffer_append_text(b, at->name == NULL ? "" : at->name);
        add_head(at, b);
    }
}

char *source_name_partition(struct source *s, uint64_t partition)
{
    return report_ops(s)->name_partition == NULL ? NULL
                                                 : report_ops(s)->name_partition(s, partition);
}
