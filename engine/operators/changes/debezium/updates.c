#include "operators/changes/debezium/updates.h"

#include "base/ffi.h"
#include "base/hash.h"
#include "base/min_max.h"
#include "operators/changes/debezium/losses.h"
#include "operators/changes/debezium/placeholders.h"
#include "pipeline/data/doubts.h"
#include "pipeline/data/json/json_decimals.h"
#include "pipeline/data/key.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/script/dead_letter.h"

#define BYTES_MAX (SIZE_MAX / 2)

struct updates updates_of(const struct settings *s)
{
    return (struct updates){.keeps_placeholders = settings_flag(s, "keeps_placeholders"),
                            .doubt_of_null = settings_text(s, "doubt_of_null"),
                            .doubt_of_marker = settings_text(s, "doubt_of_marker")};
}

/* @param into  gets the JSON of a value that is not a record. @return empty: it is no object */
static struct slice json_of(struct slice value, struct buffer *into)
{
    struct slice text = msgpack_record(value);
    if (text.data == NULL && json_add_with_marks(value, into) == 0) {
        text = buffer_slice(into);
    }
    return text.data != NULL && slice_starts_with(text, "{") ? text : (struct slice){"", 0};
}

void updates_add_filled(struct updates *u, const struct group *g, struct slice value,
                        struct slice old, struct buffer *into)
{
    OWNED_BUFFER new_json = {.max = BYTES_MAX};
    OWNED_BUFFER old_json = {.max = BYTES_MAX};
    OWNED_BUFFER filled = {.max = BYTES_MAX};
    struct slice text = json_of(value, &new_json);
    struct slice unknown =
        placeholders_fill(text, json_of(old, &old_json), u->keeps_placeholders, &filled);
    if (slice_equal(text, buffer_slice(&filled))) {
        (void)!buffer_append(into, value.data, value.size);
    } else {
        mill_pack_record(into, filled.data, filled.size);
    }
    if (unknown.size == 0 || u->has_said_unknown) {
        return;
    }
    u->has_said_unknown = true;
    const char *label = dead_letter_label(g->c->h, g->c->stage->operator_id);
    OWNED char *key = stage_key_text(g->key);
    OWNED char *topic = text_format("placeholder of %s", label);
    doubts_note(topic,
                "%s: the column %.*s of the key %.*s has Debezium's placeholder for an unchanged "
                "value, and the job has no earlier value, as after a change of the key. So %s. "
                "Give the table REPLICA IDENTITY FULL, and update the row",
                label, (int)min_u64(unknown.size, STAGE_KEY_SHOWN), unknown.data, STAGE_KEY_SHOWN,
                key, u->keeps_placeholders ? "the placeholder stays" : "the column is null");
}

void updates_warn_of_losses(struct updates *u, const struct group *g,
                            const struct change_version *v, struct slice old)
{
    OWNED_BUFFER new_json = {.max = BYTES_MAX};
    OWNED_BUFFER old_json = {.max = BYTES_MAX};
    struct losses found = losses_find(json_of(v->value, &new_json), json_of(old, &old_json));
    bool is_to_null = found.to_null.value.size > 0 && u->doubt_of_null != NULL;
    struct loss loss = is_to_null ? found.to_null : found.to_marker;
    const char *doubt = is_to_null ? u->doubt_of_null : u->doubt_of_marker;
    uint64_t hash = hash_bytes_seeded(v->key.data, v->key.size, is_to_null);
    if (loss.value.size == 0 || doubt == NULL || hash == u->last_doubt) {
        return;
    }
    u->last_doubt = hash;
    struct reader in = reader_of(v->key);
    struct key_element table = {.type = KEY_IS_END};
    bool has_table = v->key.size > 0 && key_read(&in, false, &table) && table.type == KEY_IS_STRING;
    struct slice name = has_table ? table.string : slice_of("");
    OWNED char *topic = text_format("%s %.*s", doubt, (int)name.size, name.data);
    OWNED char *key = stage_key_text(g->key);
    OWNED char *text = text_format(
        "%s: an update has replaced the large value of the column %.*s of the key %.*s with %.*s. "
        "%s",
        dead_letter_label(g->c->h, g->c->stage->operator_id),
        (int)min_u64(loss.column.size, STAGE_KEY_SHOWN), loss.column.data, STAGE_KEY_SHOWN, key,
        (int)loss.value.size, loss.value.data,
        is_to_null ? "For most types of lists, Debezium also sends null if the value is unchanged. "
                     "Give the table REPLICA IDENTITY FULL, and update the row"
                   : "If that is the connector's unavailable.value.placeholder, write it in the "
                     "option placeholder, and update the row");
    mill_doubt(topic, text);
}

void updates_warn_of_tables(struct updates *u, const struct group *g, struct slice one,
                            struct slice other)
{
    if (u->has_said_tables) {
        return;
    }
    u->has_said_tables = true;
    const char *label = dead_letter_label(g->c->h, g->c->stage->operator_id);
    OWNED char *key = stage_key_text(g->key);
    OWNED char *first = stage_key_text(one);
    OWNED char *second = stage_key_text(other);
    OWNED char *topic = text_format("tables of %s", label);
    doubts_note(topic,
                "%s: the tables %.*s and %.*s both have the key %.*s. Both rows are kept, but a "
                "join or an output with that key cannot tell them apart. Choose one with the "
                "option table, or add \"source.db\", \"source.table\" or the like to key. If a "
                "table was renamed, write one_table = true",
                label, STAGE_KEY_SHOWN, first, STAGE_KEY_SHOWN, second, STAGE_KEY_SHOWN, key);
}
