#include "connectors/mqtt/loaded_rows.h"

#include "base/hash.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"

#define LOADED_BYTES (256 * KIB)

static bool read_string(struct slice row, size_t *at, struct slice *text)
{
    struct slice value = msgpack_next(row, at);
    struct mill_cell cell = value.size == 0 ? (struct mill_cell){0} : cell_of_msgpack(value);
    if (cell.kind == MILL_STRING) {
        *text = (struct slice){cell.ptr, cell.len};
    }
    return cell.kind == MILL_STRING;
}

bool mqtt_row_read(struct slice row, struct slice *topic, struct slice *payload)
{
    uint32_t count = 0;
    size_t at = msgpack_array_header(row.data, row.size, &count);
    return at > 0 && read_string(row, &at, topic) && read_string(row, &at, payload);
}

int mqtt_item_read(struct slice row, struct mqtt_flight_item *item, struct error *e)
{
    return mqtt_row_read(row, &item->topic, &item->payload)
               ? 0
               : error_set(e, MILL_ECORRUPT, "a row that waits is damaged");
}

struct mqtt_row_traits mqtt_item_traits(const struct mqtt_flight_item *item)
{
    return (struct mqtt_row_traits){hash_bytes(item->topic.data, item->topic.size),
                                    item->payload.size};
}

int mqtt_loaded_rows_next(struct mqtt_loaded_rows *l, const struct manifest *m,
                          const uint8_t *settled, struct error *e)
{
    size_t ends[MQTT_FLIGHT_ROWS_MAX];
    uint32_t count = 0;
    struct slice row;
    int rc = 0;
    buffer_clear(&l->bytes);
    while (rc == 0 && count < MQTT_FLIGHT_ROWS_MAX && l->bytes.size < LOADED_BYTES &&
           l->reader.count < m->row_count && (rc = outbox_rows_next(&l->reader, &row, e)) == 1) {
        rc = 0;
        if (!row_set_has(settled, l->reader.count - 1)) {
            (void)!buffer_append(&l->bytes, row.data, row.size); /* else mqtt_item_read fails */
            l->items[count].row = l->reader.count - 1;
            ends[count++] = l->bytes.size;
        }
    }
    for (uint32_t i = 0; i < count && rc == 0; i++) {
        size_t at = i == 0 ? 0 : ends[i - 1];
        rc = mqtt_item_read((struct slice){l->bytes.data + at, ends[i] - at}, &l->items[i], e);
    }
    l->count = rc == 0 ? count : 0;
    return rc;
}

void mqtt_loaded_rows_close(struct mqtt_loaded_rows *l)
{
    outbox_rows_close(&l->reader);
    buffer_deinit(&l->bytes);
}
