#include "connectors/postgres/follow/charset.h"

#include <stdio.h>

#include "base/memory.h"
#include "base/text.h"
#include "connectors/postgres/follow/change_line.h"

#define HIGH           0x80 /* each byte of a character beyond ASCII has this bit */
#define EUC_SHIFT_2    0x8e
#define EUC_SHIFT_3    0x8f
#define EUC_BYTE_FIRST 0xa1
#define EUC_BYTE_LAST  0xfe
#define ROW_COUNT      ((size_t)19 * HIGH) /* see row_index */

/* The characters that differ only in their last byte. */
struct charset_row {
    char *texts[HIGH]; /* NULL: the server was not asked yet */
};

/* The other encodings have a meaning for each character. */
static bool has_gaps(const char *encoding)
{
    return text_starts_with(encoding, "WIN") || text_starts_with(encoding, "ISO_8859_") ||
           text_starts_with(encoding, "EUC_") || strcmp(encoding, "LATIN3") == 0;
}

void pg_charset_init(struct pg_charset *c, const char *encoding, struct postgres *server)
{
    *c = (struct pg_charset){.server = server};
    if (has_gaps(encoding)) {
        c->rows = memory_zero(ROW_COUNT, sizeof(struct charset_row *));
    }
    if (c->rows != NULL || strcmp(encoding, "SQL_ASCII") == 0) {
        snprintf(c->name, sizeof c->name, "%s", encoding);
    }
}

void pg_charset_deinit(struct pg_charset *c)
{
    for (size_t i = 0; c->rows != NULL && i < ROW_COUNT; i++) {
        for (size_t k = 0; c->rows[i] != NULL && k < HIGH; k++) {
            memory_free(c->rows[i]->texts[k]);
        }
        memory_free(c->rows[i]);
    }
    memory_free(c->rows);
    *c = (struct pg_charset){0};
}

/* --- characters --- */

static uint8_t byte_at(struct slice text, size_t at)
{
    return (uint8_t)text.data[at];
}

/* @return the bytes of the text's first character; 0: it is cut off or malformed */
static size_t character_size(const struct pg_charset *c, struct slice text)
{
    if (!text_starts_with(c->name, "EUC_")) {
        return 1;
    }
    bool has_plane = byte_at(text, 0) == EUC_SHIFT_2 && strcmp(c->name, "EUC_TW") == 0;
    size_t size = has_plane ? 4 : byte_at(text, 0) == EUC_SHIFT_3 ? 3 : 2;
    for (size_t i = 1; i < size; i++) {
        if (i == text.size || byte_at(text, i) < HIGH) {
            return 0;
        }
    }
    return has_plane && byte_at(text, 1) >> 4 != 0xa ? 0 : size;
}

/* Each size has HIGH rows, and each of the 16 planes of EUC_TW has as many. */
static size_t row_index(struct slice character)
{
    if (character.size == 1) {
        return 0;
    }
    size_t plane = character.size == 4 ? byte_at(character, 1) & 0xfu : 0;
    return (character.size - 1 + plane) * HIGH + byte_at(character, character.size - 2) - HIGH;
}

static void add_escapes(struct slice bytes, struct buffer *into)
{
    for (size_t i = 0; i < bytes.size; i++) {
        (void)!buffer_printf(into, "%c%02x", PG_ESCAPE, byte_at(bytes, i));
    }
}

/* Learn a character with each last byte from `first` to `last`.
 * @return MILL_EREJECTED if one of these has no meaning */
static int ask(const struct pg_charset *c, struct slice character, uint32_t first, uint32_t last,
               struct error *e)
{
    OWNED_BUFFER sql = {.max = SIZE_MAX / 2};
    (void)!buffer_append_text(&sql, "SELECT convert_from(set_byte(decode('");
    for (size_t i = 0; i < character.size; i++) {
        (void)!buffer_printf(&sql, "%02x", byte_at(character, i));
    }
    (void)!buffer_printf(&sql, "', 'hex'), %zu, n), '%s') FROM generate_series(%u, %u) n%c",
                         character.size - 1, c->name, first, last, 0);
    OWNED_TEXTS v = {0};
    int rc = postgres_run(c->server, sql.data, NULL, 0, &v, e);
    for (uint32_t i = 0; rc == 0 && i < v.count && first + i <= last; i++) {
        c->rows[row_index(character)]->texts[first + i - HIGH] = memory_text(v.items[i]);
    }
    return rc;
}

/* Most rows of EUC have no gap, so one query gives all their characters. */
static int add_character(const struct pg_charset *c, struct slice character, struct buffer *into,
                         struct error *e)
{
    struct charset_row **row = &c->rows[row_index(character)];
    uint8_t last = byte_at(character, character.size - 1);
    int rc = 0;
    if (*row == NULL) {
        *row = memory_zero(1, sizeof **row);
        rc = character.size > 1 ? ask(c, character, EUC_BYTE_FIRST, EUC_BYTE_LAST, e) : 0;
        rc = rc == MILL_EREJECTED ? 0 : rc;
    }
    char **text = &(*row)->texts[last - HIGH];
    rc = rc == 0 && *text == NULL ? ask(c, character, last, last, e) : rc;
    if (rc != 0 && rc != MILL_EREJECTED) {
        return rc;
    }
    *text = *text != NULL ? *text : memory_text("");
    if (**text == '\0') {
        add_escapes(character, into);
    }
    (void)!buffer_append_text(into, *text);
    return 0;
}

/* --- texts --- */

int pg_charset_add(const struct pg_charset *c, struct slice text, struct buffer *into,
                   struct error *e)
{
    size_t copied = 0;
    int rc = 0;
    for (size_t at = 0; c->rows != NULL && at < text.size && rc == 0;) {
        if (byte_at(text, at) < HIGH) {
            at++;
            continue;
        }
        (void)!buffer_append(into, text.data + copied, at - copied);
        size_t size = character_size(c, slice_after(text, at));
        if (size > 0) {
            rc = add_character(c, (struct slice){text.data + at, size}, into, e);
        } else {
            add_escapes((struct slice){text.data + at, ++size}, into);
        }
        copied = at += size;
    }
    (void)!buffer_append(into, text.data + copied, text.size - copied);
    return rc;
}

int pg_charset_convert(const struct pg_charset *c, struct pg_tuple *row, struct buffer *texts,
                       struct error *e)
{
    if (c->rows == NULL) {
        return 0;
    }
    buffer_clear(texts);
    for (uint32_t i = 0; i < row->count; i++) {
        size_t from = texts->size;
        int rc = pg_charset_add(c, row->values[i].text, texts, e);
        if (rc != 0) {
            return rc;
        }
        row->values[i].text.size = texts->size - from;
    }
    size_t at = 0; /* the buffer no longer moves */
    for (uint32_t i = 0; i < row->count && texts->size > 0; i++) {
        row->values[i].text.data = texts->data + at;
        at += row->values[i].text.size;
    }
    return 0;
}
