#include "pipeline/output/forms/spool.h"

#include <inttypes.h>

#include "pipeline/data/json/json.h"

#define HEAD_WORD           "#rows"
#define COUNT_DIGITS_MAX    19
#define EXTENSION_BYTES_MAX 16

int spool_add_head(const struct spool_form *form, uint64_t byte_count, struct buffer *into)
{
    return buffer_printf(into, HEAD_WORD " %" PRIu64 " %c%s %.*s %.*s\n", byte_count,
                         form->is_partitioned ? 'p' : '-', form->is_base64 ? "b" : "",
                         (int)form->extension.size, form->extension.data, (int)form->schema.size,
                         form->schema.size > 0 ? form->schema.data : "");
}

/* Removes and returns the text before a separator, and removes the separator. If there is no
 * separator, nothing is removed. */
static struct slice take_until(struct slice *text, char separator)
{
    const char *end = text->size == 0 ? NULL : memchr(text->data, separator, text->size);
    struct slice taken = {text->data, end == NULL ? 0 : (size_t)(end - text->data)};
    if (end != NULL) {
        *text = (struct slice){end + 1, text->size - taken.size - 1};
    }
    return taken;
}

bool spool_read_head(struct slice line, uint64_t *byte_count, struct slice *form)
{
    bool is_good = slice_is(take_until(&line, ' '), HEAD_WORD);
    struct slice digits = take_until(&line, ' ');
    *byte_count = 0;
    for (size_t i = 0; i < digits.size && is_good; i++) {
        is_good = digits.data[i] >= '0' && digits.data[i] <= '9' && i < COUNT_DIGITS_MAX;
        *byte_count = *byte_count * 10 + (uint64_t)(digits.data[i] - '0');
    }
    *form = line;
    return is_good && *byte_count > 0 && form->size > 0;
}

bool spool_read_form(struct slice text, struct spool_form *form)
{
    struct slice flags = take_until(&text, ' ');
    form->is_partitioned = flags.size > 0 && flags.data[0] == 'p';
    form->is_base64 = flags.size > 1 && flags.data[1] == 'b';
    form->extension = take_until(&text, ' ');
    form->schema = text;
    size_t size = form->extension.size; /* a blank follows it */
    return size > 0 && size <= EXTENSION_BYTES_MAX &&
           strspn(form->extension.data, ".abcdefghijklmnopqrstuvwxyz") == size;
}

bool spool_decode_row(struct slice row, struct buffer *into)
{
    if (buffer_reserve(into, row.size + 1) != 0) {
        return false;
    }
    size_t size = json_read_base64(row.data, row.size, (uint8_t *)into->data + into->size);
    into->size += size == SIZE_MAX ? 0 : size;
    return size != SIZE_MAX;
}

struct slice spool_take_folder(struct slice *row)
{
    return take_until(row, '\t');
}

bool spool_is_folder(struct slice folder)
{
    bool is_good = folder.size > 0;
    for (size_t i = 0; i < folder.size && is_good; i++) {
        is_good = (unsigned char)folder.data[i] >= ' ';
    }
    while (is_good && folder.size > 0) {
        struct slice name = take_until(&folder, '/');
        is_good = take_until(&name, '=').size > 0;
    }
    return is_good;
}
