#include "operators/changes/debezium/updates.h"

#include "base/ffi.h"
#include "base/min_max.h"
#include "operators/changes/debezium/placeholders.h"
#include "pipeline/data/doubts.h"
#include "pipeline/data/json/json_decimals.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/script/dead_letter.h"

#define BYTES_MAX (SIZE_MAX / 2)

struct updates updates_of(const struct settings *s)
{
    return (struct updates){.keeps_placeholders = settings_flag(s, "keeps_placeholders"),
                            .losses = {.step = settings_text(s, "step"),
                                       .doubts_markers = settings_flag(s, "doubts_markers")}};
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
    OWNED char *key = stage_key_text(g->key);
    struct slice row = json_of(v->value, &new_json);
    old = json_of(old, &old_json);
    mill_losses_judge(&u->losses, key, row.data, row.size, old.data, old.size);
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
