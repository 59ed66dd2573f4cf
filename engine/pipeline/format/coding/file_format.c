#include "pipeline/format/coding/file_format.h"

#include <stdint.h>
#include <string.h>
#include <strings.h>

#include "base/ffi.h"

#define OPEN_BYTES 8 /* fewer bytes without a line end may be the beginning of anything */

struct magic {
    const char *bytes;
    size_t size;
    size_t offset;
    bool is_word; /* a text may begin with it, too */
    const char *what;
    const char *advice;
};

#define OTHER(bytes, what, advice)                                                                 \
    {                                                                                              \
        bytes, sizeof(bytes) - 1, 0, false, what, advice                                           \
    }
#define WORD(bytes, what, advice)                                                                  \
    {                                                                                              \
        bytes, sizeof(bytes) - 1, 0, true, what, advice                                            \
    }
#define OTHER_AT(at, bytes, what, advice)                                                          \
    {                                                                                              \
        bytes, sizeof(bytes) - 1, at, false, what, advice                                          \
    }

#define UNPACK       "unpack it, and use the files in it"
#define PACK_ANOTHER "unpack it, or compress it with gzip, xz, zstd or bzip2"
#define EXPORT       "export its tables as CSV"
#define CONVERT      "convert it to CSV or JSON, for example with DuckDB"
#define REMOVE       "move it to another folder, or choose files by their names"

static const struct magic others[] = {
    OTHER("SQLite format 3\0", "an SQLite database", EXPORT),
    OTHER("\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1", "an old Excel workbook or Office document",
          "save its tables as CSV"),
    OTHER("%PDF-", "a PDF document", "save its text or its tables as text"),
    WORD("PAR1", "a Parquet file", CONVERT),
    WORD("ORC", "an ORC file", CONVERT),
    WORD("ARROW1", "an Arrow file", CONVERT),
    OTHER("Obj\x01", "an Avro file", CONVERT),
    OTHER("\x89HDF\r\n\x1a\n", "an HDF5 file", CONVERT),
    OTHER("7z\xbc\xaf\x27\x1c", "a 7z archive", UNPACK),
    OTHER("Rar!\x1a\x07", "a RAR archive", UNPACK),
    OTHER_AT(257, "ustar", "a tar archive", UNPACK),
    OTHER("\x1f\x9d", "compressed with compress (.Z)", PACK_ANOTHER),
    OTHER("\x04\x22\x4d\x18", "compressed with lz4", PACK_ANOTHER),
    OTHER("LZIP\x01", "compressed with lzip", PACK_ANOTHER),
    OTHER("\xff\x06\x00\x00sNaPpY", "compressed with snappy", PACK_ANOTHER),
    OTHER("\x89PNG\r\n\x1a\n", "an image", REMOVE),
    OTHER("\xff\xd8\xff", "an image", REMOVE),
    WORD("GIF8", "an image", REMOVE),
    OTHER("\x7f"
          "ELF",
          "a program", REMOVE),
};

static bool begins(const char *head, size_t size, const char *bytes, size_t count)
{
    return size >= count && memcmp(head, bytes, count) == 0;
}

/* --- packed files, and others that are not text --- */

/* A block's magic number follows the level: pi, or the square root of pi in an empty file. */
static bool is_bzip2(const char *head, size_t size)
{
    return size >= 10 && memcmp(head, "BZh", 3) == 0 && head[3] >= '1' && head[3] <= '9' &&
           (memcmp(head + 4, "1AY&SY", 6) == 0 || memcmp(head + 4, "\x17rE8P\x90", 6) == 0);
}

/* Some programs put a frame with notes before the text. */
static bool is_zstd_note(const char *head, size_t size)
{
    return size >= 4 && ((uint8_t)head[0] & 0xf0) == 0x50 &&
           memcmp(head + 1, "\x2a\x4d\x18", 3) == 0;
}

/* Workbooks and documents are zip archives, too. */
static struct file_format name_zip(const char *head, size_t size)
{
    static const struct {
        const char *entry;
        const char *what;
        const char *advice;
    } kinds[] = {
        {"xl/", "an Excel workbook", "save its sheets as CSV"},
        {"opendocument.spreadsheet", "a LibreOffice workbook", "save its sheets as CSV"},
        {"word/", "a Word document", "save it as plain text"},
        {"opendocument.text", "a LibreOffice document", "save it as plain text"},
        {"[Content_Types].xml", "an Office document", "save its tables as CSV"},
    };
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        if (memmem(head, size, kinds[i].entry, strlen(kinds[i].entry)) != NULL) {
            return (struct file_format){
                .kind = FILE_OTHER, .what = kinds[i].what, .advice = kinds[i].advice};
        }
    }
    return (struct file_format){.kind = FILE_OTHER, .what = "a zip archive", .advice = UNPACK};
}

/* Whether the first 16 bytes are text. In a binary file, control bytes follow the magic word. */
static bool is_text(const char *bytes, size_t size)
{
    size_t i = 0;
    while (i < size && i < 16 && ((uint8_t)bytes[i] >= ' ' || strchr("\t\r\n", bytes[i]) != NULL)) {
        i++;
    }
    return i == size || i == 16;
}

static bool is_magic(const struct magic *m, const char *head, size_t size)
{
    if (size < m->offset + m->size || memcmp(head + m->offset, m->bytes, m->size) != 0) {
        return false;
    }
    return !m->is_word || !is_text(head + m->size, size - m->size);
}

enum file_kind file_format_packing(const void *head, size_t size)
{
    return begins(head, size, "\x1f\x8b\x08", 3)                                   ? FILE_GZIP
           : begins(head, size, "\xfd\x37zXZ\0", 6)                                ? FILE_XZ
           : begins(head, size, "\x28\xb5\x2f\xfd", 4) || is_zstd_note(head, size) ? FILE_ZSTD
           : is_bzip2(head, size)                                                  ? FILE_BZIP2
                                                                                   : FILE_PLAIN;
}

static struct file_format find_magic(const char *head, size_t size)
{
    if (begins(head, size, "PK\x03\x04", 4) || begins(head, size, "PK\x05\x06", 4)) {
        return name_zip(head, size);
    }
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        if (is_magic(&others[i], head, size)) {
            return (struct file_format){
                .kind = FILE_OTHER, .what = others[i].what, .advice = others[i].advice};
        }
    }
    return (struct file_format){.kind = FILE_PLAIN};
}

/* --- encodings --- */

/*
 * Detects UTF-16 without a byte order mark: each line feed must be a whole code unit. Without line
 * feeds, most of the text must be ASCII.
 * @param high  0 or 1: the index of a unit's high byte
 */
static bool is_utf16(const char *head, size_t size, size_t high)
{
    size_t ascii = 0;
    size_t ends = 0;
    for (size_t i = 0; i + 1 < size; i += 2) {
        char low_byte = head[i + 1 - high];
        char high_byte = head[i + high];
        bool is_end = low_byte == '\n' && high_byte == '\0';
        if (low_byte == '\0' || high_byte == '\n' || (low_byte == '\n' && !is_end)) {
            return false;
        }
        ascii += high_byte == '\0';
        ends += is_end;
    }
    return ends > 0 || ascii * 8 >= size * 3;
}

/*
 * Whether lines of other bytes begin like a UTF-16 byte order mark by chance. Read as UTF-16, they
 * would end with half a character, and have no ASCII character.
 */
static bool is_by_chance(const char *head, size_t size)
{
    return size % 2 != 0 && memchr(head, '\n', size) != NULL && memchr(head, '\0', size) == NULL;
}

static struct file_format find_encoding(const char *head, size_t size, const char *given)
{
    if (begins(head, size, "\xff\xfe\0\0", 4)) {
        return (struct file_format){.kind = FILE_ENCODED, .encoding = "UTF-32LE", .mark = 4};
    }
    if (begins(head, size, "\xff\xfe", 2) && !is_by_chance(head, size)) {
        return (struct file_format){.kind = FILE_ENCODED, .encoding = "UTF-16LE", .mark = 2};
    }
    if (begins(head, size, "\xfe\xff", 2) && !is_by_chance(head, size)) {
        return (struct file_format){.kind = FILE_ENCODED, .encoding = "UTF-16BE", .mark = 2};
    }
    if (begins(head, size, "\xef\xbb\xbf", 3)) {
        return (struct file_format){.kind = FILE_PLAIN};
    }
    bool has_zeros = memchr(head, '\0', size) != NULL;
    const char *found = has_zeros && is_utf16(head, size, 1)   ? "UTF-16LE"
                        : has_zeros && is_utf16(head, size, 0) ? "UTF-16BE"
                                                               : given;
    return (struct file_format){.kind = found == NULL ? FILE_PLAIN : FILE_ENCODED,
                                .encoding = found};
}

/* --- line ends --- */

/* A carriage return as the last byte may be half of a line end. */
static bool is_old_mac(const char *head, size_t size)
{
    const char *first = memchr(head, '\r', size);
    return first != NULL && first + 1 < head + size && memchr(head, '\n', size) == NULL;
}

struct file_format file_format_find(const void *head, size_t size,
                                    const struct file_reading *reading)
{
    struct file_format format = {.kind = file_format_packing(head, size)};
    if (reading->is_binary || format.kind != FILE_PLAIN) {
        return format;
    }
    format = find_magic(head, size);
    if (format.kind == FILE_PLAIN) {
        format = find_encoding(head, size, reading->encoding);
    }
    if (format.kind == FILE_PLAIN && is_old_mac(head, size)) {
        format.kind = FILE_OLD_MAC;
    }
    return format;
}

bool file_format_is_open(const void *head, size_t size)
{
    return size < OPEN_BYTES && memchr(head, '\n', size) == NULL;
}

struct slice file_format_line_end(const struct file_format *format)
{
    static const struct {
        const char *encoding;
        struct slice end;
    } ends[] = {
        {"UTF-16LE", {"\n\0", 2}},
        {"UTF-16BE", {"\0\n", 2}},
        {"UTF-32LE", {"\n\0\0\0", 4}},
        {"UTF-32BE", {"\0\0\0\n", 4}},
    };
    for (size_t i = 0; format->encoding != NULL && i < sizeof ends / sizeof *ends; i++) {
        if (strcasecmp(format->encoding, ends[i].encoding) == 0) {
            return ends[i].end;
        }
    }
    return (struct slice){format->kind == FILE_OLD_MAC ? "\r" : "\n", 1};
}

const char *file_format_name(enum file_kind kind)
{
    static const char *const names[] = {
        [FILE_GZIP] = "gzip", [FILE_XZ] = "xz", [FILE_ZSTD] = "zstd", [FILE_BZIP2] = "bzip2"};
    return file_format_is_packed(kind) ? names[kind] : NULL;
}

const char *file_format_ending(enum file_kind kind)
{
    static const char *const endings[] = {
        [FILE_GZIP] = ".gz", [FILE_XZ] = ".xz", [FILE_ZSTD] = ".zst", [FILE_BZIP2] = ".bz2"};
    return file_format_is_packed(kind) ? endings[kind] : NULL;
}

size_t mill_file_unpacked_name(const char *name, size_t size)
{
    for (enum file_kind kind = FILE_GZIP; file_format_is_packed(kind); kind++) {
        const char *ending = file_format_ending(kind);
        size_t length = strlen(ending);
        if (size >= length && strncasecmp(name + size - length, ending, length) == 0) {
            return size - length;
        }
    }
    return size;
}
