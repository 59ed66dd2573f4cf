#include "connectors/files/source/again/record_scan.h"

#include "pipeline/format/records.h"
#include "pipeline/source/file_header.h"

void record_scan_deinit(struct record_scan *s)
{
    source_readers_destroy(s->readers);
    if (s->records != NULL) {
        records_destroy(s->records);
    }
}

/* The header decides the separator of CSV, and so where its quotes count. */
static int give_header(struct decoder *d, struct source_reader *reader, struct error *e)
{
    struct slice head = {NULL, 0};
    d->refusal[0] = '\0';
    d->is_file = reader->ops->head != NULL;
    if (!d->is_file || d->ops->head == NULL) {
        return 0;
    }
    return file_header_give(reader, d, &head, e);
}

static bool is_refused(const struct record_scan *s)
{
    return s->records != NULL && s->records->decoder->refusal[0] != '\0';
}

static void decode(struct record_scan *s, struct source_piece *piece)
{
    struct decoder *d = s->records->decoder;
    struct slice text = piece->text;
    d->is_stream = piece->is_stream;
    d->is_whole = piece->is_whole;
    d->is_cut_off = piece->is_cut_off;
    records_begin(s->records, text, piece->offset, piece->padding);
    d->own_end = text.data + (piece->own > 0 ? piece->own : text.size);
    size_t at = 0;
    for (size_t used = 1; at < text.size && used > 0 && !is_refused(s); at += used) {
        struct slice left = {text.data + at, text.size - at};
        used = records_next(s->records, left, piece->offset + at);
        s->has_record = s->has_record || s->records->count > 0;
    }
    piece->used = at;
    piece->is_broken = d->is_broken;
    piece->too_long = d->too_long;
}

static void pass_frames(struct record_scan *s, const struct framing *f, struct source_piece *piece)
{
    struct slice payload;
    const char *fault = NULL;
    while (source_piece_next_frame(piece, f, &payload, &fault)) {
        s->has_record = s->has_record || fault == NULL;
    }
}

static void take_piece(struct record_scan *s, const struct graph_source *graph,
                       struct source_piece *piece)
{
    if (graph_has_frames(graph)) {
        pass_frames(s, &graph->decoding.framing, piece);
    } else if (piece->messages != NULL) {
        s->has_record = s->has_record || piece->messages->count > piece->stray_count;
    } else if (piece->fault == NULL && s->records != NULL) {
        decode(s, piece);
    } else if (piece->fault == NULL) {
        s->has_record = true;
    }
}

/* A file that the decoder refuses is left whole to a worker, which reports it. */
int record_scan_read(struct record_scan *s, const struct source_block *block, uint64_t *next,
                     struct error *e)
{
    const struct graph_source *graph = block->graph;
    if (s->records == NULL && graph->format->create_decoder != NULL && !graph_joins_lines(graph)) {
        s->records = records_create(graph->format->create_decoder(&graph->decoding));
    }
    struct source_reader *reader = source_reader_get(&s->readers, block->reader, NULL);
    struct source_piece piece = {.used = 0};
    reader->ops->begin(reader, block);
    int rc = s->records == NULL ? 0 : give_header(s->records->decoder, reader, e);
    while (rc >= 0 && !is_refused(s) && (rc = reader->ops->next(reader, &piece, e)) == 1) {
        take_piece(s, graph, &piece);
    }
    uint64_t after = reader->ops->done(reader).next;
    *next = after > block->start && !is_refused(s) ? after : block->limit;
    return rc < 0 ? rc : 0;
}
