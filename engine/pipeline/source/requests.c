#include "pipeline/source/requests.h"

#include "base/search.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"

#define MARK_BYTES   (sizeof REQUESTS_PACKED - 1)
#define STRING_BYTES ((size_t)5) /* the largest header of a msgpack string */

struct request_list {
    size_t count;
    struct request_entry {
        uint64_t end; /* of its lines */
        struct slice request;
    } entries[];
};

static size_t line_before(struct slice lines, size_t end)
{
    const char *newline = memrchr(lines.data, '\n', end - 1);
    return newline == NULL ? 0 : (size_t)(newline + 1 - lines.data);
}

static size_t line_after(struct slice lines, size_t start)
{
    const char *newline = memchr(lines.data + start, '\n', lines.size - start);
    return newline == NULL ? lines.size : (size_t)(newline + 1 - lines.data);
}

/* Returns the start of the last lines that fit into `room` bytes, with their requests. */
static size_t find_first(struct source_reader *reader, struct slice lines, uint64_t offset,
                         size_t room)
{
    size_t first = lines.size;
    struct slice later = {NULL, 0};
    for (size_t used = MARK_BYTES; first > 0;) {
        size_t start = line_before(lines, first);
        struct slice request = reader->ops->request(reader, offset + start);
        bool is_other = first == lines.size || request.data != later.data;
        used += first - start + (is_other ? request.size + 2 * STRING_BYTES : 0);
        if (used > room) {
            break;
        }
        first = start;
        later = request;
    }
    return first;
}

void requests_pack(struct source_reader *reader, struct slice lines, uint64_t offset,
                   struct buffer *into)
{
    size_t at = find_first(reader, lines, offset, into->max);
    buffer_clear(into);
    (void)!buffer_append(into, REQUESTS_PACKED, at < lines.size ? MARK_BYTES : 0);
    while (at < lines.size) {
        struct slice request = reader->ops->request(reader, offset + at);
        size_t end = line_after(lines, at);
        while (end < lines.size &&
               reader->ops->request(reader, offset + end).data == request.data) {
            end = line_after(lines, end);
        }
        mill_pack_string(into, request.size > 0 ? request.data : "", request.size);
        mill_pack_string(into, lines.data + at, end - at);
        at = end;
    }
}

/* @return false: no string follows, which ends the batch */
static bool next_string(struct slice batch, size_t *at, struct slice *string)
{
    struct slice value = msgpack_next(batch, at);
    if (value.size == 0) {
        return false;
    }
    struct mill_cell cell = cell_of_msgpack(value);
    if (cell.kind == MILL_STRING) {
        *string = (struct slice){cell.ptr, cell.len};
    }
    return cell.kind == MILL_STRING;
}

static bool next_request(struct slice batch, size_t *at, struct slice *request, struct slice *lines)
{
    return next_string(batch, at, request) && next_string(batch, at, lines) &&
           (request->size == 0 || msgpack_is_plain(request->data, request->size));
}

const struct request_list *requests_unpack(struct slice *batch, struct arena *arena)
{
    if (batch->size < MARK_BYTES || memcmp(batch->data, REQUESTS_PACKED, MARK_BYTES) != 0) {
        return NULL;
    }
    struct slice request;
    struct slice lines;
    size_t count = 0;
    for (size_t at = MARK_BYTES; next_request(*batch, &at, &request, &lines);) {
        count++;
    }
    struct request_list *list = arena_alloc(arena, sizeof *list + count * sizeof *list->entries);
    char *text = arena_alloc(arena, batch->size);
    size_t size = 0;
    list->count = 0;
    for (size_t at = MARK_BYTES; next_request(*batch, &at, &request, &lines);) {
        memcpy(text + size, lines.data, lines.size);
        size += lines.size;
        list->entries[list->count++] = (struct request_entry){size, request};
    }
    *batch = (struct slice){text, size};
    return list;
}

struct slice requests_find(const struct request_list *list, uint64_t offset)
{
    size_t count = list == NULL ? 0 : list->count;
    size_t low = SEARCH_COUNT(i, count, list->entries[i].end <= offset);
    return low < count ? list->entries[low].request : (struct slice){NULL, 0};
}
