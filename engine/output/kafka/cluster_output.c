#include "output/kafka/cluster_output.h"

#include "output/kafka/row_sender.h"

struct cluster_output {
    struct output base;
    struct row_sender sender;
};

static int send_all(struct row_sender *sender, struct rows_reader *rows, struct error *e)
{
    struct rows_cursor cursor;
    struct slice key;
    struct slice row;
    rows_cursor_init(&cursor, rows);
    int rc = 0;
    while (rc == 0 && (rc = rows_cursor_next(&cursor, ROWS_FRAMED, &key, &row, e)) == 1) {
        rc = row_sender_send(sender, row, e);
    }
    rows_cursor_deinit(&cursor);
    return rc;
}

static int send_rows(struct output *o, struct rows_reader *rows, struct kafka_producer *producer,
                     struct error *e)
{
    struct row_sender *sender = &((struct cluster_output *)o)->sender;
    const struct settings *settings = &o->graph->settings;
    bool is_open = sender->producer != NULL;
    int rc = is_open ? 0 : row_sender_open(sender, settings, o->env->share->is_stopped, e);
    rc = rc == 0 ? row_sender_use(sender, settings, producer, e) : rc;
    rc = rc == 0 ? send_all(sender, rows, e) : rc;
    if (rc != 0) {
        row_sender_close(sender);
        error_prefix(e, "%s: ", o->graph->label);
    }
    return rc;
}

static bool is_idle(const struct output *o, int64_t clock_ms)
{
    (void)o;
    (void)clock_ms;
    return true;
}

static void close_output(struct output *o)
{
    row_sender_close(&((struct cluster_output *)o)->sender);
}

const struct output_ops output_to_kafka_in_cluster = {
    .name = "to_kafka",
    .size = sizeof(struct cluster_output),
    .framing = ROWS_FRAMED,
    .close = close_output,
    .send = send_rows,
    .is_idle = is_idle,
};
