#include "connectors/kit/kit_marks.h"

#include <stdio.h>

#include "base/memory.h"
#include "pipeline/output/mark.h"

#define KIT_STORE_ID 0x7e57ab1e5704e1d5U

_Static_assert(MARK_GOOD == 0 && MARK_UNUSED == 1, "marks.lua has these numbers");

void mill_kit_mark(uint32_t epoch, uint32_t rows, uint32_t total, char *text, size_t size)
{
    struct mark m = {KIT_STORE_ID, epoch, rows < total ? rows : MARK_ALL_ROWS, .id = 0};
    OWNED char *line = mark_to_line(&m);
    (void)snprintf(text, size, "%s", line);
}

int mill_kit_judge(const char *text, uint32_t published, uint32_t sent)
{
    struct mark found;
    mark_from_line(text, &found);
    struct mark_bounds ours = {.store_id = KIT_STORE_ID, .published = published, .sent = sent};
    return (int)mark_judge(&found, &ours);
}

uint32_t mill_kit_rows_of(const char *text, uint32_t epoch, uint32_t total)
{
    struct mark found;
    mark_from_line(text, &found);
    return (uint32_t)mark_rows_of(&found, epoch, total);
}
