#include "connectors/files/source/line_counter.h"

#include "base/limits.h"
#include "base/memory.h"
#include "base/min_max.h"
#include "pipeline/source/files/input_file.h"
#include "pipeline/source/files/text_stream.h"

#define STEP_BYTES ((size_t)256 * KIB)
#define PLACES     256 /* slots; files that grow at the same time have consecutive numbers */

struct place {
    uint32_t source;
    uint64_t partition;
    uint64_t offset; /* lines before this were counted */
    uint64_t lines;
};

struct line_counter {
    struct place places[PLACES];
    const atomic_int *is_unwanted;
    struct text_stream *stream; /* NULL until the first file */
    const struct place *reads;  /* the place that the stream has reached; NULL: none */
    char text[STEP_BYTES];
};

struct line_counter *line_counter_create(const atomic_int *is_unwanted)
{
    struct line_counter *c = memory_zero(1, sizeof *c);
    c->is_unwanted = is_unwanted;
    return c;
}

void line_counter_destroy(struct line_counter *c)
{
    if (c != NULL) {
        text_stream_destroy(c->stream);
        memory_free(c);
    }
}

void line_counter_begin(struct line_counter *c)
{
    c->reads = NULL;
}

/* Only a plain file can seek; a packed file is counted again from its start. */
static struct place *find_place(struct line_counter *c, const struct source_block *block,
                                uint64_t offset)
{
    const struct input_file *file = block->input;
    struct place *p = &c->places[block->partition % PLACES];
    bool is_known =
        p->source == block->source && p->partition == block->partition && p->offset <= offset;
    if (is_known && c->reads == p) {
        return p;
    }
    if (!is_known || file->is_packed) {
        *p = (struct place){.source = block->source, .partition = block->partition};
    }
    text_stream_begin(&c->stream, file, p->offset);
    c->reads = p;
    return p;
}

uint64_t line_counter_find(struct line_counter *c, const struct source_block *block,
                           uint64_t offset)
{
    struct place *p = find_place(c, block, offset);
    while (p->offset < offset) {
        size_t size = (size_t)min_u64(offset - p->offset, STEP_BYTES);
        size_t got = 0;
        bool is_unwanted = c->is_unwanted != NULL && atomic_load(c->is_unwanted) != 0;
        int rc = is_unwanted ? MILL_ESTOPPED : text_stream_read(c->stream, c->text, size, &got);
        if (rc != 0 || got < size) {
            *p = (struct place){.offset = UINT64_MAX};
            c->reads = NULL;
            return UINT64_MAX;
        }
        p->lines += slice_count((struct slice){c->text, size}, '\n');
        p->offset += size;
    }
    return p->lines;
}
