#include "pipeline/state/store_log.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/disk.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"

#define BLOCK_BYTES     ((size_t)32768)
#define HEADER_BYTES    ((size_t)7)
#define KIND_AT         ((size_t)6) /* in the header; the checksum begins with it */
#define SECTOR_BYTES    ((size_t)512)
#define READ_BYTES_MAX  ((size_t)(2 * GIB))
#define POLYNOMIAL      0x82f63b78u /* CRC-32C, reflected */
#define MASK_DELTA      0xa282ead8u /* RocksDB rotates a checksum and adds this */
#define NOTHING_IS_TORN SIZE_MAX

enum fragment {
    FRAGMENT_WHOLE = 1,
    FRAGMENT_FIRST,
    FRAGMENT_MIDDLE,
    FRAGMENT_LAST,
    FRAGMENT_OTHER,
    FRAGMENT_END,
    FRAGMENT_DAMAGED
};

struct walk {
    const uint8_t *bytes;
    size_t size;
    size_t at;             /* where the next fragment is looked for */
    size_t fragment_start; /* of the fragment that was read last */
    uint32_t table[256];
};

/* --- fragments --- */

static void fill_table(uint32_t table[256])
{
    for (uint32_t i = 0; i < 256; i++) {
        uint32_t v = i;
        for (int bit = 0; bit < 8; bit++) {
            v = v >> 1 ^ ((v & 1) != 0 ? POLYNOMIAL : 0);
        }
        table[i] = v;
    }
}

static uint32_t checksum_of(const uint32_t table[256], const uint8_t *bytes, size_t size)
{
    uint32_t v = UINT32_MAX;
    for (size_t i = 0; i < size; i++) {
        v = v >> 8 ^ table[(v ^ bytes[i]) & 0xff];
    }
    v = ~v;
    return (v >> 15 | v << 17) + MASK_DELTA;
}

static size_t left_in_block(const struct walk *w)
{
    size_t left = BLOCK_BYTES - w->at % BLOCK_BYTES;
    return left < w->size - w->at ? left : w->size - w->at;
}

/* Returns the size of the fragment at w->at, whose header must be whole. */
static size_t fragment_size(const struct walk *w)
{
    const uint8_t *header = w->bytes + w->at;
    return HEADER_BYTES + ((size_t)header[4] | (size_t)header[5] << 8);
}

static bool is_valid(const struct walk *w, size_t size)
{
    uint32_t stored = 0;
    memcpy(&stored, w->bytes + w->at, sizeof stored);
    return stored == checksum_of(w->table, w->bytes + w->at + KIND_AT, size - KIND_AT);
}

/* Read one fragment and move past it. The end of a damaged fragment is not known, so move to the
 * next block, which begins with a fragment. */
static enum fragment next_fragment(struct walk *w)
{
    if (BLOCK_BYTES - w->at % BLOCK_BYTES < HEADER_BYTES) {
        w->at += BLOCK_BYTES - w->at % BLOCK_BYTES; /* no header fits: filled with zeros */
    }
    if (w->at >= w->size || left_in_block(w) < HEADER_BYTES) {
        return FRAGMENT_END;
    }
    w->fragment_start = w->at;
    uint8_t kind = w->bytes[w->at + KIND_AT];
    size_t size = fragment_size(w);
    if (size > left_in_block(w) || !is_valid(w, size)) {
        w->at += left_in_block(w);
        return FRAGMENT_DAMAGED;
    }
    w->at += size;
    return kind < FRAGMENT_OTHER ? (enum fragment)kind : FRAGMENT_OTHER;
}

/* --- records --- */

/* Returns where the first damaged record begins, or NOTHING_IS_TORN. */
static size_t find_damage(struct walk *w)
{
    size_t record_start = 0;
    bool inside = false;
    for (;;) {
        enum fragment fragment = next_fragment(w);
        if (fragment == FRAGMENT_END || fragment == FRAGMENT_OTHER) {
            return NOTHING_IS_TORN;
        }
        if (!inside) {
            record_start = w->fragment_start;
        }
        if (fragment == FRAGMENT_DAMAGED) {
            return record_start;
        }
        inside = fragment == FRAGMENT_FIRST || fragment == FRAGMENT_MIDDLE;
    }
}

/* Whether a record begins in the rest of the block after a damaged fragment. A record's first
 * fragment has a checksum, so trying every byte gives no false match. */
static bool record_begins_in_block(const struct walk *w)
{
    struct walk ahead = *w;
    for (ahead.at = w->fragment_start + 1; ahead.at < w->at; ahead.at++) {
        if (left_in_block(&ahead) < HEADER_BYTES) {
            return false;
        }
        uint8_t kind = ahead.bytes[ahead.at + KIND_AT];
        size_t size = fragment_size(&ahead);
        if ((kind == FRAGMENT_WHOLE || kind == FRAGMENT_FIRST) && size <= left_in_block(&ahead) &&
            is_valid(&ahead, size)) {
            return true;
        }
    }
    return false;
}

/* Whether a record begins after the damage at which the walk stands. */
static bool record_follows(struct walk *w)
{
    for (;;) {
        switch (next_fragment(w)) {
        case FRAGMENT_WHOLE:
        case FRAGMENT_FIRST:
        case FRAGMENT_OTHER:
            return true;
        case FRAGMENT_DAMAGED:
            if (record_begins_in_block(w)) {
                return true;
            }
            break;
        case FRAGMENT_END:
            return false;
        case FRAGMENT_MIDDLE:
        case FRAGMENT_LAST:
            break;
        }
    }
}

static bool is_zero(const uint8_t *bytes, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        if (bytes[i] != 0) {
            return false;
        }
    }
    return true;
}

/* Whether a sector from `from` on is all zeros. Lost writes read as zeros, sector by sector; a
 * flipped bit does not. */
static bool has_hole(const struct walk *w, size_t from)
{
    while (from < w->size) {
        size_t size = SECTOR_BYTES - from % SECTOR_BYTES;
        size = size < w->size - from ? size : w->size - from;
        if (is_zero(w->bytes + from, size)) {
            return true;
        }
        from += size;
    }
    return false;
}

static size_t find_torn_record(const struct buffer *log)
{
    struct walk w = {.bytes = (const uint8_t *)log->data, .size = log->size};
    fill_table(w.table);
    size_t start = find_damage(&w);
    if (start == NOTHING_IS_TORN) {
        return NOTHING_IS_TORN;
    }
    w.at = w.fragment_start;
    return record_follows(&w) || !has_hole(&w, start) ? NOTHING_IS_TORN : start;
}

/* --- files --- */

static int cut(const char *path, size_t size, struct error *e)
{
    struct disk_file f = {.fd = -1};
    int rc = disk_open(&disk_real, path, DISK_UPDATE, &f, e);
    rc = rc == 0 ? disk_truncate(&disk_real, &f, size, e) : rc;
    rc = rc == 0 ? disk_sync(&disk_real, &f, e) : rc;
    disk_close(&disk_real, &f);
    return rc;
}

static int repair(const char *path, struct error *e)
{
    OWNED_BUFFER log = {.max = READ_BYTES_MAX};
    int rc = disk_read(&disk_real, path, &log, e);
    size_t start = rc == 0 ? find_torn_record(&log) : NOTHING_IS_TORN;
    if (start == NOTHING_IS_TORN) {
        return rc;
    }
    check(start < log.size);
    rc = cut(path, start, e);
    if (rc != 0) {
        return rc;
    }
    log_warn("discarded the last write, of which only a part is on disk; file=%s from=%zu to=%zu",
             path, start, log.size);
    return 1;
}

int store_log_repair(const char *folder, struct error *e)
{
    OWNED char *newest = NULL;
    uint64_t newest_number = 0;
    int rc = 0;
    FOR_EACH_FILE (file, &disk_real, folder, &rc, e) {
        /* Names are numbers with leading zeros, and may grow longer, so compare them as numbers. */
        uint64_t number = strtoull(file.name, NULL, 10);
        if (text_ends_with(file.name, ".log") && (newest == NULL || number > newest_number)) {
            memory_free(newest);
            newest = memory_text(file.path);
            newest_number = number;
        }
    }
    return rc == 0 && newest != NULL ? repair(newest, e) : rc;
}

int store_log_verify(const char *path, struct error *e)
{
    OWNED_BUFFER log = {.max = READ_BYTES_MAX};
    int rc = disk_read(&disk_real, path, &log, e);
    struct walk w = {.bytes = (const uint8_t *)log.data, .size = log.size};
    fill_table(w.table);
    size_t start = rc == 0 ? find_damage(&w) : NOTHING_IS_TORN;
    return start == NOTHING_IS_TORN
               ? rc
               : error_set(e, MILL_ECORRUPT, "the record at byte %zu is damaged", start);
}
