#include "runtime/backup/contents.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "base/text.h"
#include "pipeline/data/sort.h"

#define FIRST_LINE "tidemill backup 1\n"
#define SUM_DIGITS 32
#define END_BYTES  (sizeof "end " + SUM_DIGITS) /* with its line end */
#define HEX        "0123456789abcdef"

void contents_deinit(struct contents *c)
{
    for (uint32_t i = 0; i < c->count; i++) {
        memory_free(c->entries[i].path);
    }
    memory_free(c->entries);
    texts_clear(&c->slabs);
    memory_free(c->from);
    memory_free(c->owner);
    *c = (struct contents){.count = 0};
}

void contents_add(struct contents *c, struct contents_entry entry)
{
    c->entries = memory_room(c->entries, c->count, &c->capacity, sizeof *c->entries);
    c->entries[c->count++] = entry;
}

static int compare(const void *a, const void *b)
{
    return strcmp(((const struct contents_entry *)a)->path,
                  ((const struct contents_entry *)b)->path);
}

void contents_sort(struct contents *c)
{
    sort_array(c->entries, c->count, sizeof *c->entries, compare);
}

static int compare_with_path(const void *path, const void *entry)
{
    return strcmp(path, ((const struct contents_entry *)entry)->path);
}

const struct contents_entry *contents_find(const struct contents *c, const char *path)
{
    return c->count == 0
               ? NULL
               : bsearch(path, c->entries, c->count, sizeof *c->entries, compare_with_path);
}

uint64_t contents_bytes(const struct contents *c)
{
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < c->count; i++) {
        bytes += c->entries[i].size;
    }
    return bytes;
}

bool contents_is_slab(const char *name)
{
    return strspn(name, HEX) == CONTENTS_SLAB_DIGITS && name[CONTENTS_SLAB_DIGITS] == '\0';
}

/* --- writing: a failure sticks to the buffer --- */

static void add_line(struct buffer *into, const char *start, const char *text)
{
    (void)!buffer_append_text(into, start);
    for (const unsigned char *at = (const unsigned char *)text; *at != '\0'; at++) {
        bool is_plain = *at >= ' ' && *at != '%' && *at != 0x7f;
        (void)!(is_plain ? buffer_append_byte(into, *at) : buffer_printf(into, "%%%02x", *at));
    }
    (void)!buffer_append_byte(into, '\n');
}

static void add_sum(struct buffer *into, const char *start, XXH128_hash_t sum)
{
    (void)!buffer_printf(into, "%s%016" PRIx64 "%016" PRIx64, start, sum.high64, sum.low64);
}

int contents_encode(const struct contents *c, struct buffer *into)
{
    buffer_clear(into);
    (void)!buffer_append_text(into, FIRST_LINE);
    add_line(into, "from ", c->from);
    add_line(into, "owner ", c->owner);
    (void)!buffer_printf(into, "store %016" PRIx64 "\nbatch %" PRIu64 "\n", c->store_id, c->epoch);
    for (uint32_t i = 0; i < c->count; i++) {
        const struct contents_entry *entry = &c->entries[i];
        if (!entry->is_folder) {
            add_sum(into, "file ", entry->sum);
            (void)!buffer_printf(into, " %" PRIu64, entry->size);
        }
        add_line(into, entry->is_folder ? "folder " : " ", entry->path);
    }
    for (uint32_t i = 0; i < c->slabs.count; i++) {
        add_line(into, "piece ", c->slabs.items[i]);
    }
    add_sum(into, "end ", XXH3_128bits(into->data, into->size));
    (void)!buffer_append_byte(into, '\n');
    return into->failed ? MILL_ELIMIT : 0;
}

/* --- reading --- */

/* @param digits  the text has at least this many */
static uint64_t read_hex(const char *text, size_t digits)
{
    OWNED char *ended = memory_copy(text, digits);
    return strtoull(ended, NULL, 16);
}

static bool read_sum(const char *text, XXH128_hash_t *sum)
{
    if (strspn(text, HEX) != SUM_DIGITS) {
        return false;
    }
    *sum = (XXH128_hash_t){.high64 = read_hex(text, 16), .low64 = read_hex(text + 16, 16)};
    return true;
}

static char *read_text(const char *text)
{
    char *plain = memory_text(text);
    char *to = plain;
    while (*text != '\0') {
        bool is_escape = *text == '%' && strspn(text + 1, HEX) >= 2;
        *to++ = (char)(is_escape ? (int)read_hex(text + 1, 2) : *text);
        text += is_escape ? 3 : 1;
    }
    *to = '\0';
    return plain;
}

static bool add_entry(struct contents *c, struct contents_entry entry, const char *path)
{
    entry.path = read_text(path);
    contents_add(c, entry);
    OWNED char *framed = text_format("/%s/", entry.path);
    return strstr(framed, "/../") == NULL && strstr(framed, "//") == NULL;
}

static bool read_file(struct contents *c, const char *text)
{
    struct contents_entry entry = {.is_folder = false};
    char *path = NULL;
    if (!read_sum(text, &entry.sum)) {
        return false;
    }
    entry.size = strtoull(text + SUM_DIGITS, &path, 10);
    return *path == ' ' && add_entry(c, entry, path + 1);
}

static bool read_line(struct contents *c, char *line)
{
    const char *kind = strsep(&line, " ");
    if (line == NULL) {
        return true;
    }
    if (strcmp(kind, "from") == 0 && c->from == NULL) {
        c->from = read_text(line);
    } else if (strcmp(kind, "owner") == 0 && c->owner == NULL) {
        c->owner = read_text(line);
    } else if (strcmp(kind, "store") == 0) {
        c->store_id = strtoull(line, NULL, 16);
    } else if (strcmp(kind, "batch") == 0) {
        c->epoch = strtoull(line, NULL, 10);
    } else if (strcmp(kind, "piece") == 0) {
        texts_add(&c->slabs, memory_text(line));
        return contents_is_slab(line);
    } else if (strcmp(kind, "folder") == 0) {
        return add_entry(c, (struct contents_entry){.is_folder = true}, line);
    }
    return strcmp(kind, "file") != 0 || read_file(c, line);
}

int contents_decode(struct slice text, struct contents *c)
{
    if (text.size < END_BYTES) {
        return MILL_ECORRUPT;
    }
    XXH128_hash_t sum;
    size_t size = text.size - END_BYTES;
    OWNED char *lines = memory_copy(text.data, text.size);
    if (!text_starts_with(lines + size, "end ") || !read_sum(lines + size + 4, &sum) ||
        lines[text.size - 1] != '\n' || !XXH128_isEqual(sum, XXH3_128bits(lines, size))) {
        return MILL_ECORRUPT;
    }
    if (!text_starts_with(lines, FIRST_LINE)) {
        return MILL_EREFUSED;
    }
    bool is_good = true;
    for (char *rest = lines; rest != NULL && is_good;) {
        is_good = read_line(c, strsep(&rest, "\n"));
    }
    contents_sort(c);
    return is_good && c->from != NULL && c->owner != NULL ? 0 : MILL_ECORRUPT;
}
