/*
 * What C and Lua share for the messages of a broker, and the requests of a webhook. It belongs to
 * tidemill_ffi.h, comes after it, and follows its rules.
 */

/* What a message has besides its value: data/messages.h. Borrowed until the next chunk. */
struct mill_message {
    struct mill_slice topic;
    struct mill_slice key;
    struct mill_slice headers;
    double time_ms;
    int32_t partition;
    bool has_key;
    bool has_value;
};
/* Of the running record, which has a source. @return false: it is not a message */
bool mill_message_get(const struct mill_control *c, struct mill_message *found);
/* The same for its request (source/requests.h), which is empty if none was kept.
 * @return false: it does not come from a webhook */
bool mill_request_get(const struct mill_control *c, struct mill_slice *request);

struct buffer;

/* A schema of Avro; it is valid if its error is empty. @owns the caller, until mill_avro_destroy */
struct mill_avro *mill_avro_create(const char *schema, size_t size);
void mill_avro_destroy(struct mill_avro *a);
/* @return the bytes of a value in Avro; below 0: it does not fit, and the error says why */
int mill_avro_measure(struct mill_avro *a, const struct buffer *json);
const char *mill_avro_error(const struct mill_avro *a);
