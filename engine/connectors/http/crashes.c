#include "connectors/http/crashes.h"

#include "base/check.h"

static bool covers(struct row_span span, struct row_span row)
{
    return span.epoch == row.epoch && span.first <= row.first && row.first < span.end;
}

/* @return the index of the first failed row in a span; `count` if it has none */
static uint32_t find_row(const struct crashes *c, struct row_span span)
{
    uint32_t i = 0;
    while (i < c->count && !covers(span, c->rows[i])) {
        i++;
    }
    return i;
}

static void forget_rows_before(struct crashes *c, struct row_span oldest)
{
    uint32_t kept = 0;
    uint32_t proven = 0;
    for (uint32_t i = 0; i < c->count; i++) {
        struct row_span row = c->rows[i];
        if (row.epoch > oldest.epoch || (row.epoch == oldest.epoch && row.first >= oldest.first)) {
            proven += i < c->proven_count;
            c->rows[kept++] = row;
        }
    }
    c->count = kept;
    c->proven_count = proven;
}

int64_t crashes_note_request(struct crashes *c, struct row_span request, int64_t now_us)
{
    check(request.first < request.end);
    forget_rows_before(c, request);
    if (!covers(c->request, request)) {
        c->request = request;
        c->since_us = now_us;
        c->has_taken_part = false;
    }
    return now_us - c->since_us;
}

void crashes_note_row(struct crashes *c, struct row_span row)
{
    check(row.end == row.first + 1);
    if (c->count < CRASHED_ROWS_MAX && find_row(c, row) == c->count) {
        c->rows[c->count++] = row;
    }
}

void crashes_note_taken(struct crashes *c, struct row_span request)
{
    if (find_row(c, request) < c->count) {
        *c = (struct crashes){0};
        return;
    }
    c->proven_count = c->count;
    c->has_taken_part = c->has_taken_part || covers(c->request, request);
}

void crashes_note_stuck(struct crashes *c)
{
    c->count = c->proven_count;
}

bool crashes_is_proven(const struct crashes *c, struct row_span row, bool is_last)
{
    return find_row(c, row) < c->proven_count || (is_last && c->has_taken_part);
}
