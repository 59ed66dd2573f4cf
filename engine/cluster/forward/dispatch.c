#include "cluster/forward/dispatch.h"

#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "cluster/forward/row_message.h"
#include "pipeline/output/files/part.h"
#include "pipeline/output/row_view.h"

#define MESSAGE_BYTES (512 * KIB) /* a message ends with the row that passes this */

struct dispatch {
    const struct route *route;
    struct row_view *view;
    char *form;
    uint64_t script;
    uint32_t begun_shards; /* offset 0 of their partitions is taken */
};

/* The rows of an epoch while they are being sent. */
struct sending {
    struct dispatch *dispatch;
    struct kafka_producer *producer;
    rd_kafka_topic_t *topic;
    struct buffer rows[SHARD_COUNT];
    uint32_t counts[SHARD_COUNT];
    struct buffer scratch;
};

static char *form_of(const struct graph_output *g)
{
    const char *extension = settings_text(&g->settings, "extension");
    const char *schema = settings_text(&g->settings, "schema");
    return text_format("%c%s %s %s", settings_text(&g->settings, "partitions") != NULL ? 'p' : '-',
                       settings_flag(&g->settings, "is_base64") ? "b" : "",
                       extension != NULL ? extension : part_extension(g->format),
                       schema != NULL ? schema : "");
}

struct dispatch *dispatch_create(const struct route *route, uint64_t script)
{
    struct dispatch *d = memory_alloc(sizeof *d);
    *d = (struct dispatch){route, row_view_create(&route->output),
                           route->is_files ? form_of(&route->output) : memory_text(""), script, 0};
    return d;
}

void dispatch_destroy(struct dispatch *d)
{
    if (d != NULL) {
        row_view_destroy(d->view);
        memory_free(d->form);
        memory_free(d);
    }
}

static int flush(struct sending *s, uint32_t shard, struct error *e)
{
    const struct dispatch *d = s->dispatch;
    struct row_message m = {.row_count = s->counts[shard],
                            .script = d->script,
                            .meaning = d->view->meaning,
                            .time_ms = clock_now_ms(&clock_machine),
                            .is_keyed = d->route->output.is_keyed,
                            .form = {d->form, strlen(d->form)},
                            .rows = buffer_slice(&s->rows[shard])};
    row_message_encode(&m, &s->scratch);
    buffer_clear(&s->rows[shard]);
    s->counts[shard] = 0;
    struct kafka_message sent = {s->topic, (int32_t)shard, .value = buffer_slice(&s->scratch)};
    return kafka_producer_send(s->producer, &sent, e);
}

static uint32_t shard_of(struct sending *s, struct slice row)
{
    const struct dispatch *d = s->dispatch;
    buffer_clear(&s->scratch);
    bool has_key = d->route->shards == SHARDS_ALL && row_view_key(d->view, row, &s->scratch);
    return has_key ? (uint32_t)(hash_bytes(s->scratch.data, s->scratch.size) % SHARD_COUNT)
                   : d->route->home;
}

/* A partition's first message must have no rows: see shard_mark.h. */
static int add_row(struct sending *s, struct slice row, struct error *e)
{
    struct dispatch *d = s->dispatch;
    uint32_t shard = shard_of(s, row);
    int rc = shards_have(d->begun_shards, shard) ? 0 : flush(s, shard, e);
    d->begun_shards |= 1u << shard;
    row_view_frame(d->view, row, &s->rows[shard]);
    s->counts[shard]++;
    return rc == 0 && s->rows[shard].size >= MESSAGE_BYTES ? flush(s, shard, e) : rc;
}

static int add_rows(struct sending *s, struct rows_reader *rows, struct error *e)
{
    OWNED_BUFFER held = {.max = SIZE_MAX};
    struct slice bytes;
    int rc = 0;
    while (rc == 0 && (rc = rows_reader_bytes(rows, &bytes, e)) == 1) {
        rc = buffer_append(&held, bytes.data, bytes.size);
        struct slice rest = buffer_slice(&held);
        for (struct slice row; rc == 0 && row_view_next(s->dispatch->view, &rest, &row);) {
            rc = add_row(s, row, e);
        }
        buffer_drop(&held, held.size - rest.size);
    }
    check(rc != 0 || held.size == 0);
    return rc;
}

int dispatch_send(struct dispatch *d, struct rows_reader *rows, struct kafka_producer *producer,
                  struct error *e)
{
    struct sending s = {d, producer, .scratch = {.max = SIZE_MAX}};
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        buffer_init(&s.rows[shard], SIZE_MAX);
    }
    int rc = kafka_producer_topic(producer, slice_of(d->route->topic), &s.topic, e);
    if (rc == MILL_EREJECTED) { /* a broker may lag; the next assignment asks the controller */
        rc = e->code = MILL_EDOWN;
    }
    rc = rc == 0 ? add_rows(&s, rows, e) : rc;
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        rc = rc == 0 && s.counts[shard] > 0 ? flush(&s, shard, e) : rc;
        buffer_deinit(&s.rows[shard]);
    }
    buffer_deinit(&s.scratch);
    return rc;
}
