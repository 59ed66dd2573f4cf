#include "operators/joins/join_show.h"

#include "operators/joins/join_kept.h"
#include "pipeline/data/msgpack.h"

struct side {
    struct buffer records; /* as msgpack */
    uint32_t count;
};

static void add_record(struct buffer *b, const struct join_record *r)
{
    struct slice text = msgpack_record(r->value);
    mill_pack_array(b, 4);
    mill_pack_number(b, r->time_ms);
    if (text.data != NULL) {
        mill_pack_string(b, text.data, text.size);
    } else {
        b->failed = buffer_append(b, r->value.data, r->value.size) != 0 || b->failed;
    }
    mill_pack_boolean(b, r->is_matched);
    mill_pack_boolean(b, text.data != NULL);
}

static int add_records(struct side sides[2], struct slice records, double closed_ms)
{
    struct join_record r = {0};
    size_t at = 0;
    int rc = 0;
    while ((rc = join_record_next(records, &at, &r, NULL)) == 1) {
        if (r.until_ms > closed_ms) {
            add_record(&sides[r.side].records, &r);
            sides[r.side].count++;
        }
    }
    return rc;
}

void join_show(struct slice records, double closed_ms, struct buffer *into)
{
    struct side sides[2] = {{.count = 0}, {.count = 0}};
    buffer_init(&sides[0].records, into->max);
    buffer_init(&sides[1].records, into->max);
    into->failed = add_records(sides, records, closed_ms) != 0 || into->failed;
    mill_pack_array(into, 2);
    for (int i = 0; i < 2; i++) {
        struct buffer *list = &sides[i].records;
        mill_pack_array(into, sides[i].count);
        int rc = buffer_append(into, list->data, list->size);
        into->failed = into->failed || list->failed || rc != 0;
        buffer_deinit(list);
    }
}
