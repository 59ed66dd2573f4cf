/*
 * The earlier input of a source, for tests: a recorded source, and its sections one by one.
 */
#pragma once

#include "pipeline/source/reading.h"
#include "pipeline/source/source_earlier.h"
#include "pipeline/source/source_past.h"
#include "testing.h"

struct earlier_given {
    char *scratch;
    struct source_recorded where;
    struct source *source;
    struct source_earlier *earlier;
    struct source_reader *readers;
    struct buffer section;
    struct buffer text; /* of the last section that was read; a line for each message */
    uint32_t values;    /* in that section */
    struct error error;
};

static inline void earlier_end(struct earlier_given *g)
{
    source_close(g->source);
    source_earlier_close(g->earlier);
    source_readers_destroy(g->readers);
    buffer_deinit(&g->section);
    buffer_deinit(&g->text);
    if (g->scratch != NULL) {
        folder_remove(g->scratch);
    }
    *g = (struct earlier_given){0};
}

/** @param g  all zero, or begun before  @param o  of the job's source
 *  @return what is missing, or "" */
static inline const char *earlier_begin(struct earlier_given *g, struct source_options o)
{
    earlier_end(g);
    g->scratch = folder_create();
    g->where = (struct source_recorded){g->scratch, g->scratch, g->scratch};
    g->section.max = g->text.max = 1 << 28;
    o.recorded = &g->where;
    if (source_open(&o, &g->source, &g->error) != 0 ||
        source_earlier_open(g->source, o.store, &g->earlier, &g->error) != 0) {
        fail_msg("%s", g->error.message);
    }
    const char *missing = source_earlier_missing(g->earlier);
    return missing == NULL ? "" : missing;
}

/** Feeds the next section. @return its planned bytes; 0: there is no more */
static inline uint64_t earlier_feed(struct earlier_given *g, uint64_t bytes_max)
{
    uint64_t bytes = 0;
    buffer_clear(&g->section);
    if (source_earlier_next(g->earlier, bytes_max, &g->section, &g->error) < 0) {
        fail_msg("%s", g->error.message);
    }
    assert_int_equal(source_feed(g->source, buffer_slice(&g->section), NULL), 0);
    assert_int_equal(g->source->ops->plan(g->source, 1, &bytes, NULL), 0);
    return bytes;
}

/** Reads the section that was fed, which is no stream. @return its text */
static inline const char *earlier_read_fed(struct earlier_given *g)
{
    struct source_block block;
    int rc = 0;
    buffer_clear(&g->text);
    g->values = 0;
    while ((rc = g->source->ops->next_block(g->source, &block, &g->error)) == 1) {
        struct source_reader *r = source_reader_get(&g->readers, block.reader, NULL);
        struct source_piece piece = {.used = 0};
        reader_begin(r, &block);
        while ((rc = reader_next(r, &piece, NULL)) == 1) {
            struct slice text = piece.messages ? buffer_slice(&piece.messages->text) : piece.text;
            assert_int_equal(buffer_append(&g->text, text.data, text.size), 0);
            g->values += piece.value_count;
        }
        assert_int_equal(rc, 0);
        struct source_done done = reader_done(r);
        source_block_done(g->source, &block, &done);
    }
    if (rc != 0 || source_prepare(g->source, &g->error) != 0) {
        fail_msg("%s", g->error.message);
    }
    assert_int_equal(buffer_append_byte(&g->text, 0), 0);
    g->text.size--;
    return g->text.data;
}

/** @return the text of the next section; "": there is no more */
static inline const char *earlier_read(struct earlier_given *g, uint64_t bytes_max)
{
    (void)earlier_feed(g, bytes_max);
    return earlier_read_fed(g);
}
