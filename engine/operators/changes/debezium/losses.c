#include "operators/changes/debezium/losses.h"

#include <stdatomic.h>
#include <string.h>
#include <strings.h>

#include "base/hash.h"
#include "base/min_max.h"
#include "base/text.h"
#include "operators/changes/debezium/placeholders.h"
#include "pipeline/data/doubts.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/data/msgpack.h"

#define VALUE_BYTES_MIN    256
#define BITS_MIN           4096
#define TEXT_ROW_BYTES_MIN 2000 /* a text, unlike a list, is no larger in the server */
#define BEFORE_BYTES_MIN   (LOSS_ROW_BYTES_MIN / 2) /* converting a row may double it */
#define MARKER_BYTES_MAX   128
#define SHOWN_BYTES_MAX    100
#define SLOTS              4096

#define WAY_ON "Give the table REPLICA IDENTITY FULL, and update the row"

enum fact { NULL_DOUBTED, NULL_ENDED, MARKER_DOUBTED, MARKER_ENDED, KEY_CHANGED, LARGE_DELETED };

/* --- values --- */

static bool is_text_of(struct slice value, const char *letters)
{
    return value.data[0] == '"' && strspn(value.data + 1, letters) == value.size - 2;
}

static bool is_bits(struct slice value)
{
    return value.size > BITS_MIN && is_text_of(value, "01");
}

/* Without a schema, a bit string looks like bytes. */
static bool may_be_bits(struct slice value)
{
    return is_text_of(value, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/=");
}

static bool may_come_as_null(struct slice value)
{
    return (value.data[0] != '"' && value.data[0] != '{') || is_bits(value);
}

static bool may_be_marker(struct slice value)
{
    return value.size > strlen("\"\"") && value.size <= MARKER_BYTES_MAX &&
           strchr("\"[{", value.data[0]) != NULL;
}

static bool looks_like_marker(struct slice value)
{
    static const char *const words[] = {"\"_",       "__",    "\"n/a\"",  "unavail",
                                        "unchanged", "toast", "debezium", "placeholder"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        for (size_t at = 0; at + strlen(words[i]) <= value.size; at++) {
            if (strncasecmp(value.data + at, words[i], strlen(words[i])) == 0) {
                return true;
            }
        }
    }
    return false;
}

static bool next_large(struct mill_cursor *c, struct json_item *item)
{
    while (json_next_item(c, item)) {
        if (item->value.size >= VALUE_BYTES_MIN) {
            return true;
        }
    }
    return false;
}

bool losses_may_follow(struct slice value)
{
    struct slice text = msgpack_record(value);
    return text.data == NULL || text.size >= TEXT_ROW_BYTES_MIN ||
           memchr(text.data, '[', text.size) != NULL;
}

/* --- what is remembered --- */

/* Whether any thread has lately seen a thing in another place. */
static bool recurs(_Atomic uint64_t slots[SLOTS], uint64_t thing, uint64_t place)
{
    uint64_t now = (thing & ~(uint64_t)UINT32_MAX) | (uint32_t)place;
    uint64_t last = atomic_load_explicit(&slots[thing % SLOTS], memory_order_relaxed);
    atomic_store_explicit(&slots[thing % SLOTS], now, memory_order_relaxed);
    return last != now && last >> 32 == now >> 32;
}

static bool is_news(struct mill_losses *w, enum fact fact, struct slice column)
{
    const uint32_t capacity = sizeof w->told / sizeof *w->told;
    uint64_t hash = hash_bytes_seeded(column.data, column.size, fact);
    for (uint32_t i = 0; i < w->told_count && i < capacity; i++) {
        if (w->told[i] == hash) {
            return false;
        }
    }
    w->told[w->told_count++ % capacity] = hash;
    return true;
}

/* --- changes of the key --- */

/* The delete and the insert are judged apart, perhaps by two threads. The second fact warns. */
static void note_half(struct mill_losses *w, enum fact fact)
{
    if (!is_news(w, fact, slice_of(""))) {
        return;
    }
    OWNED char *topic = text_format("changed key of %s", w->step);
    OWNED char *text = text_format(
        "%s: the key of a row has changed, and rows have large lists or bit strings. For most "
        "of these, Debezium sends null with the new key if the value is unchanged. " WAY_ON,
        w->step);
    if (mill_doubt_first(topic, 0, fact) != fact) {
        mill_doubt(topic, text);
    }
}

/* A delete's `before` names all columns, also if it has only the values of the key. */
static bool has_large_value(struct slice row)
{
    struct mill_cursor c;
    struct json_item item;
    return mill_json_begin(&c, row.data, row.size) && next_large(&c, &item);
}

int32_t mill_losses_see(struct mill_losses *w, const char *op, const char *source,
                        size_t source_size, const char *before, size_t before_size)
{
    static _Atomic uint64_t sources[SLOTS];
    if (op[0] != 'c' && op[0] != 'd') {
        return op[0] != 'r' && before_size < BEFORE_BYTES_MIN;
    }
    if (source != NULL && recurs(sources, hash_bytes(source, source_size), (uint8_t)op[0]) &&
        json_member_text((struct slice){source, source_size}, "lsn").size > 0) {
        note_half(w, KEY_CHANGED);
    }
    return op[0] == 'd' && (before_size < BEFORE_BYTES_MIN ||
                            !has_large_value((struct slice){before, before_size}));
}

/* --- updates --- */

static char *topic_of(const struct mill_losses *w, enum fact fact, struct slice column)
{
    return fact == MARKER_DOUBTED || fact == MARKER_ENDED
               ? text_format("other placeholder of %s", w->step)
               : text_format("null for %.*s of %s", (int)column.size, column.data, w->step);
}

static void end_doubt(struct mill_losses *w, enum fact fact, struct slice column)
{
    if (is_news(w, fact, column)) {
        OWNED char *topic = topic_of(w, fact, column);
        mill_doubt_found(topic);
    }
}

static void doubt(struct mill_losses *w, enum fact fact, const char *key, struct json_item now)
{
    if (!is_news(w, fact, now.name)) {
        return;
    }
    OWNED char *topic = topic_of(w, fact, now.name);
    OWNED char *text = text_format(
        "%s: an update has replaced the large value of the column %.*s of the key %.*s with %.*s. "
        "%s",
        w->step, (int)min_u64(now.name.size, SHOWN_BYTES_MAX), now.name.data, SHOWN_BYTES_MAX, key,
        (int)now.value.size, now.value.data,
        fact == NULL_DOUBTED
            ? "For most types of lists and for bit strings, Debezium also sends null or the "
              "column's default if the value is unchanged. " WAY_ON
            : "If that is the connector's unavailable.value.placeholder, write it in the option "
              "placeholder, and update the row. If the connector has the default, write "
              "placeholder = \"__debezium_unavailable_value\"");
    mill_doubt(topic, text);
}

/* An edit shortens one value. A placeholder replaces many, always with the same. */
static bool is_repeated(const struct mill_losses *w, const char *key, struct json_item now)
{
    static _Atomic uint64_t values[SLOTS];
    uint64_t step = hash_bytes(w->step, strlen(w->step));
    uint64_t column = hash_bytes(now.name.data, now.name.size);
    uint64_t seed = slice_is(now.value, "null") ? step ^ column : step;
    return recurs(values, hash_bytes_seeded(now.value.data, now.value.size, seed),
                  hash_bytes_seeded(key, strlen(key), column));
}

static void judge_column(struct mill_losses *w, const char *key, struct json_item now,
                         struct slice old)
{
    if (placeholder_is(now.value)) {
        end_doubt(w, NULL_ENDED, now.name);
        end_doubt(w, MARKER_ENDED, slice_of(""));
    } else if (slice_is(now.value, "null")) {
        if (may_come_as_null(old) || (may_be_bits(old) && is_repeated(w, key, now))) {
            doubt(w, NULL_DOUBTED, key, now);
        }
    } else if (!may_be_marker(now.value)) {
        return;
    } else if (is_bits(old)) {
        doubt(w, NULL_DOUBTED, key, now);
    } else if (w->doubts_markers && (looks_like_marker(now.value) || is_repeated(w, key, now))) {
        doubt(w, MARKER_DOUBTED, key, now);
    }
}

void mill_losses_judge(struct mill_losses *w, const char *key, const char *row, size_t row_size,
                       const char *old, size_t old_size)
{
    struct mill_cursor c;
    bool is_open = old_size >= LOSS_ROW_BYTES_MIN && mill_json_begin(&c, old, old_size);
    for (struct json_item item; is_open && next_large(&c, &item);) {
        if (row_size > 0) {
            struct json_item now = item;
            now.value = placeholders_find_value((struct slice){row, row_size}, item.name);
            judge_column(w, key, now, item.value);
        } else if (may_come_as_null(item.value)) {
            note_half(w, LARGE_DELETED);
        }
    }
}
