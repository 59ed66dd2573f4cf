#include "pipeline/source/file_header.h"

#include "base/limits.h"

#define HEADER_BYTES_MIN ((size_t)4 * KIB)

int file_header_give(struct source_reader *reader, struct decoder *d, struct slice *head,
                     struct error *e)
{
    int rc = reader->ops->head(reader, HEADER_BYTES_MIN, head, e);
    bool is_enough = d->ops->head(d, *head);
    if (rc == 0 && !is_enough && head->size == HEADER_BYTES_MIN) {
        rc = reader->ops->head(reader, LIMIT_HEADER_BYTES, head, e);
        (void)d->ops->head(d, *head);
    }
    return rc;
}
