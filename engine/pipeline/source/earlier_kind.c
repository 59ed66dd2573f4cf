#include "pipeline/source/earlier_kind.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/min_max.h"
#include "base/text.h"

#define SECTION_BLOCKS_MAX 4096 /* more are left to the next section */
#define MISSING_PARTS_MAX  5

void earlier_add(struct source_earlier *x, struct recorded_block b)
{
    b.block.order = x->section.block_count;
    section_add_block(&x->section, &b);
    x->room -= min_u64(x->room, b.block.bytes);
}

bool earlier_is_full(const struct source_earlier *x)
{
    return x->room == 0 || x->section.block_count >= SECTION_BLOCKS_MAX;
}

void earlier_miss(struct source_earlier *x, char *part)
{
    if (x->missing_count++ == 0) {
        x->missing = part;
        return;
    }
    if (x->missing_count <= MISSING_PARTS_MAX + 1) {
        OWNED char *before = x->missing;
        x->missing =
            text_format("%s; %s", before, x->missing_count > MISSING_PARTS_MAX ? "and more" : part);
    }
    memory_free(part);
}

struct earlier_amount earlier_count(uint64_t count, const char *one, const char *many)
{
    struct earlier_amount amount;
    char digits[24];
    size_t size = 0;
    int left = snprintf(digits, sizeof digits, "%" PRIu64, count);
    for (const char *at = digits; *at != '\0'; at++) {
        amount.text[size++] = *at;
        if (--left > 0 && left % 3 == 0) {
            amount.text[size++] = ',';
        }
    }
    snprintf(amount.text + size, sizeof amount.text - size, " %s", count == 1 ? one : many);
    return amount;
}

struct earlier_amount earlier_bytes(uint64_t bytes)
{
    if (bytes < 1024) {
        return earlier_count(bytes, "byte", "bytes");
    }
    struct earlier_amount amount;
    const char *unit = "KMGTPE";
    double number = (double)bytes / 1024;
    for (; number >= 1024; unit++) {
        number /= 1024;
    }
    snprintf(amount.text, sizeof amount.text, "%.1f %ciB", number, *unit);
    return amount;
}
