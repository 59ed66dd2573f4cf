/*
 * to_mqtt: each row becomes a message (sender.h). A broker keeps no mark, so after a kill the batch
 * is sent again.
 */
#include "connectors/mqtt/loaded_rows.h"
#include "connectors/mqtt/outlet.h"
#include "connectors/mqtt/sender.h"
#include "pipeline/data/json/json.h"
#include "pipeline/output/row_view.h"

struct mqtt_output {
    struct remote remote;
    struct mqtt_sender sender;
};

static struct mqtt_sender *sender_of(struct remote *r)
{
    return &((struct mqtt_output *)r)->sender;
}

static void row_json(struct row_view *v, struct slice row, struct buffer *into)
{
    struct mqtt_packet p = {0};
    (void)mqtt_row_read(row, &p.topic, &p.payload);
    json_add_text(into, "{\"topic\":");
    row_view_add_text(p.topic, into);
    json_add_text(into, ",\"value\":");
    if (p.payload.size > 0 && settings_flag(&v->output.settings, "is_json")) {
        mill_json_raw(into, p.payload.data, p.payload.size);
    } else {
        row_view_add_text(p.payload, into);
    }
    json_add_text(into, "}");
}

/* Any message, even a retained message, may switch a device. */
const struct row_view_ops row_view_of_mqtt = {
    .size = sizeof(struct row_view),
    .effect = ROW_ACTS,
    .json = row_json,
};

/* The trial of a reload connects too. Logging in with the script's client_id would disconnect the
 * running job. */
static int connect_to(struct remote *r, struct mark *found, struct error *e)
{
    (void)found;
    struct mqtt *c = &sender_of(r)->client;
    mqtt_init(c, &r->base.graph->settings, r->is_stopped, -1);
    int rc = mqtt_dial(c, e);
    rc = rc == 0 && settings_text(c->settings, "client_id") == NULL ? mqtt_outlet_log_in(c, e) : rc;
    rc = mqtt_blame(c, rc, e);
    if (!c->is_logged_in) {
        mqtt_close(c);
    }
    return rc;
}

static void disconnect(struct remote *r)
{
    mqtt_close(&sender_of(r)->client);
}

static int send_rows(struct remote *r, const struct publication *p, uint64_t skipped,
                     struct error *e)
{
    (void)skipped; /* there is no mark */
    return mqtt_sender_send(sender_of(r), r, p, e);
}

static int open_output(struct output *o, struct error *e)
{
    struct remote *r = (struct remote *)o;
    buffer_init(&sender_of(r)->rest.left, SIZE_MAX / 2);
    r->rest = o->env->share == NULL ? &sender_of(r)->rest : NULL;
    return remote_open(o, e);
}

static void close_output(struct output *o)
{
    remote_close(o);
    mqtt_sender_deinit(sender_of((struct remote *)o));
    buffer_deinit(&sender_of((struct remote *)o)->rest.left);
}

static const struct remote_ops broker = {
    .connect = connect_to,
    .send = send_rows,
    .disconnect = disconnect,
};

static const struct manifest_ops messages = {
    .number = 17,
    .framing = ROWS_FRAMED,
    .publish = remote_publish,
};

const struct output_ops output_to_mqtt = {
    .name = "to_mqtt",
    .view = &row_view_of_mqtt,
    .size = sizeof(struct mqtt_output),
    .framing = ROWS_FRAMED,
    .manifests = {&messages},
    .remote = &broker,
    .open = open_output,
    .close = close_output,
    .prepare = remote_prepare,
    .needs_rows = true,
};
