#include "pipeline/flow/settings.h"

#include <string.h>

#include "base/check.h"
#include "base/error.h"

static const struct setting *find(const struct settings *s, const char *name,
                                  enum setting_type type)
{
    for (uint32_t i = 0; i < s->count; i++) {
        if (strcmp(s->items[i].name, name) != 0) {
            continue;
        }
        check(s->items[i].type == type);
        return &s->items[i];
    }
    return NULL;
}

uint64_t settings_count(const struct settings *s, const char *name)
{
    const struct setting *found = find(s, name, SETTING_NUMBER);
    check(found != NULL);
    check(found->number >= 0 && found->number < 0x1p63);
    return (uint64_t)found->number;
}

uint64_t settings_count_or_zero(const struct settings *s, const char *name)
{
    return find(s, name, SETTING_NUMBER) == NULL ? 0 : settings_count(s, name);
}

const char *settings_text(const struct settings *s, const char *name)
{
    const struct setting *found = find(s, name, SETTING_TEXT);
    return found == NULL ? NULL : found->text;
}

bool settings_flag(const struct settings *s, const char *name)
{
    const struct setting *found = find(s, name, SETTING_FLAG);
    return found != NULL && found->number != 0;
}

static bool is_equal(const struct setting *a, const struct setting *b)
{
    bool has_text = a->text != NULL && b->text != NULL;
    return strcmp(a->name, b->name) == 0 && a->type == b->type && a->number == b->number &&
           (has_text ? strcmp(a->text, b->text) == 0 : a->text == b->text);
}

bool settings_are_equal(const struct settings *a, const struct settings *b)
{
    bool are_equal = a->count == b->count;
    for (uint32_t i = 0; i < a->count && are_equal; i++) {
        are_equal = false;
        for (uint32_t k = 0; k < b->count && !are_equal; k++) {
            are_equal = is_equal(&a->items[i], &b->items[k]);
        }
    }
    return are_equal;
}

struct settings settings_copy(const struct settings *s, struct arena *arena)
{
    struct setting *items = arena_alloc(arena, (s->count + 1) * sizeof *items);
    for (uint32_t i = 0; i < s->count; i++) {
        items[i] = s->items[i];
        items[i].name = arena_text(arena, s->items[i].name);
        items[i].text = arena_text(arena, s->items[i].text);
    }
    return (struct settings){items, s->count};
}

/*
 * --- in the store: u16 count; for each setting its name, u8 type, the bits of its number, and its
 * text. Strings include their NUL, so a string of size 0 stands for NULL. ---
 */

static int add_text(struct buffer *into, const char *text)
{
    return text == NULL ? bytes_add_u32(into, 0) : bytes_add_string(into, text, strlen(text) + 1);
}

struct settings settings_with(const struct settings *s, struct setting more, struct arena *arena)
{
    struct setting *items = arena_alloc(arena, (s->count + 1) * sizeof *items);
    for (uint32_t i = 0; i < s->count; i++) {
        items[i] = s->items[i];
    }
    items[s->count] = more;
    return (struct settings){items, s->count + 1};
}

int settings_encode(const struct settings *s, struct buffer *into)
{
    int rc = s->count <= UINT16_MAX ? bytes_add_u16(into, (uint16_t)s->count) : MILL_ELIMIT;
    for (uint32_t i = 0; i < s->count && rc == 0; i++) {
        const struct setting *item = &s->items[i];
        rc = add_text(into, item->name);
        rc = rc == 0 ? bytes_add_u8(into, (uint8_t)item->type) : rc;
        rc = rc == 0 ? bytes_add_u64(into, double_bits(item->number)) : rc;
        rc = rc == 0 ? add_text(into, item->text) : rc;
    }
    return rc;
}

static const char *read_text(struct reader *in, struct arena *arena)
{
    struct slice text = reader_string(in);
    in->failed = in->failed || (text.size > 0 && text.data[text.size - 1] != '\0');
    return text.size == 0 ? NULL : arena_copy(arena, text.data, text.size);
}

bool settings_decode(struct slice bytes, struct arena *arena, struct settings *s)
{
    struct reader in = reader_of(bytes);
    uint32_t count = reader_u16(&in);
    struct setting *items = arena_alloc(arena, (count + 1) * sizeof *items);
    for (uint32_t i = 0; i < count && !in.failed; i++) {
        items[i].name = read_text(&in, arena);
        items[i].type = reader_u8(&in);
        items[i].number = double_of_bits(reader_u64(&in));
        items[i].text = read_text(&in, arena);
        in.failed = in.failed || items[i].name == NULL;
    }
    *s = (struct settings){items, count};
    return !in.failed && reader_left(&in) == 0;
}
