/* Turns the JSON of keys, or of values, into Confluent's format (confluent.h). */
#include "base/limits.h"
#include "base/text.h"
#include "formats/avro/avro_write.h"
#include "formats/avro/confluent.h"
#include "formats/avro/registry.h"
#include "pipeline/format/avro_binary.h"

struct confluent_writer {
    struct codec_writer base;
    const char *field;
    struct registry registry;
    struct registry_entry entry; /**< without a subject, each topic has its own subject */
    struct avro_schema schema;
    struct arena scratch;
    struct buffer message;
    struct texts topics;
    uint32_t ids[LIMIT_SCHEMAS_KEPT]; /**< for each of the topics */
    uint32_t chosen_id;
};

static const char *setting_of(const struct settings *s, const char *field, const char *name)
{
    OWNED char *full = text_format("%s_%s", field, name);
    return settings_text(s, full);
}

int confluent_writer_open(struct codec_writer **writer, const struct settings *s, const char *field,
                          const atomic_bool *stop, struct error *e)
{
    *writer = NULL;
    const char *schema = setting_of(s, field, "schema");
    if (schema == NULL) {
        return 0;
    }
    struct confluent_writer *w = memory_zero(1, sizeof *w);
    w->base.ops = &codec_confluent;
    *writer = &w->base;
    w->field = field;
    w->entry = (struct registry_entry){
        .subject = setting_of(s, field, "subject"),
        .schema = schema,
        .is_avro = settings_flag(s, "is_avro"),
        .may_register = settings_flag(s, "register"),
    };
    buffer_init(&w->message, CONFLUENT_HEADER_BYTES + LIMIT_RECORD_BYTES_MAX);
    int rc = w->entry.is_avro ? avro_schema_add(&w->schema, slice_of(schema), e) : 0;
    return rc != 0 ? rc : registry_open(&w->registry, s, stop, e);
}

void confluent_writer_close(struct codec_writer *base)
{
    struct confluent_writer *w = (struct confluent_writer *)base;
    registry_close(&w->registry);
    avro_schema_deinit(&w->schema);
    arena_deinit(&w->scratch);
    buffer_deinit(&w->message);
    texts_clear(&w->topics);
    memory_free(w);
}

int confluent_writer_probe(struct codec_writer *base, struct error *e)
{
    struct confluent_writer *w = (struct confluent_writer *)base;
    return registry_check(&w->registry, e);
}

static int add_topic(struct confluent_writer *w, struct slice topic, struct error *e)
{
    OWNED char *of_topic = text_format("%.*s-%s", (int)topic.size, topic.data, w->field);
    struct registry_entry entry = w->entry;
    entry.subject = entry.subject != NULL ? entry.subject : of_topic;
    int rc = registry_find_id(&w->registry, &entry, &w->chosen_id, e);
    if (rc != 0) {
        return rc;
    }
    if (w->topics.count == LIMIT_SCHEMAS_KEPT) {
        texts_clear(&w->topics);
    }
    w->ids[w->topics.count] = w->chosen_id;
    texts_add(&w->topics, memory_copy(topic.data, topic.size));
    return 0;
}

int confluent_writer_choose(struct codec_writer *base, struct slice topic, struct error *e)
{
    struct confluent_writer *w = (struct confluent_writer *)base;
    for (uint32_t i = 0; i < w->topics.count; i++) {
        if (slice_is(topic, w->topics.items[i])) {
            w->chosen_id = w->ids[i];
            return 0;
        }
    }
    return add_topic(w, topic, e);
}

/* Confluent's serializers write the schema "bytes" without Avro's length. */
static void remove_length(struct buffer *message)
{
    char *data = message->data + CONFLUENT_HEADER_BYTES;
    struct reader in;
    reader_init(&in, data, message->size - CONFLUENT_HEADER_BYTES);
    struct slice raw = avro_take_bytes(&in);
    memmove(data, raw.data, raw.size);
    message->size = CONFLUENT_HEADER_BYTES + raw.size;
}

int confluent_write(struct codec_writer *base, struct slice *bytes, struct error *e)
{
    struct confluent_writer *w = (struct confluent_writer *)base;
    if (bytes->data == NULL) {
        return 0;
    }
    struct error why;
    buffer_trim(&w->message, LIMIT_CHUNK_BYTES);
    (void)!bytes_add_u8(&w->message, 0); /* the maximum has room for the header and any row */
    (void)!bytes_add_u32(&w->message, w->chosen_id);
    if (!w->entry.is_avro) {
        (void)!buffer_append(&w->message, bytes->data, bytes->size);
    } else if (avro_write(w->schema.root, *bytes, &w->message, &w->scratch, &why) != 0) {
        return error_set(e, MILL_EREJECTED,
                         "a %s from before the schema was changed does not fit it: %s; run the job "
                         "with the old schema first",
                         w->field, why.message);
    } else if (w->schema.root->kind == AVRO_BYTES) {
        remove_length(&w->message);
    }
    *bytes = buffer_slice(&w->message);
    return 0;
}
