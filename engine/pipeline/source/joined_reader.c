#include "pipeline/source/joined_reader.h"

#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/search.h"
#include "base/unicode.h"
#include "pipeline/format/lines/joiner.h"

/* Warn once this many lines wait without a record's start: they are too many for a banner. */
#define STRAY_LINES_SAID 100

struct joined_reader {
    struct source_reader base;
    struct source_reader *lines; /* reads the lines */
    struct source_block block;
    struct joiner *joiner;
    struct record_start *start;
    char *start_text; /* the text that `start` was compiled from */

    struct source_piece piece; /* of lines */
    size_t at;                 /* where the next line begins in `piece` */
    uint64_t line_count;       /* lines added to the joiner */
    uint64_t first_offset;     /* of the first added line */
    uint64_t first_line;       /* that line's number in the file; 0: not looked up yet */
    bool is_skipping;          /* the lines belong to the block before */
    bool has_all_lines;
    bool is_through;

    struct messages messages;
    /* Where the previous piece ended; the next begins later, even if records overlap. */
    uint64_t given_to;
    uint64_t numbers[LIMIT_CHUNK_RECORDS_MAX]; /* of each message: lines before it in the block */
    uint32_t strays[LIMIT_CHUNK_RECORDS_MAX];
    uint32_t stray_count;
};

static struct joined_reader *of(struct source_reader *r)
{
    return (struct joined_reader *)r;
}

static bool is_queue(const struct joined_reader *r)
{
    return r->base.ops == &joined_queue_reader;
}

static void init(struct source_reader *base)
{
    struct joined_reader *r = of(base);
    const struct source_reader_ops *ops = base->ops == &joined_file_reader ? &file_reader
                                          : is_queue(r)                    ? &queue_reader
                                                                           : &receiver_reader;
    (void)source_reader_get(&r->lines, ops, base->is_unwanted);
    r->joiner = joiner_create();
    messages_init(&r->messages);
    r->messages.topic = (struct slice){"", 0};
}

static void deinit(struct source_reader *base)
{
    struct joined_reader *r = of(base);
    source_readers_destroy(r->lines);
    joiner_destroy(r->joiner);
    record_start_destroy(r->start);
    memory_free(r->start_text);
    messages_deinit(&r->messages);
}

/* The text was compiled when the script was loaded, so this cannot fail. */
static struct record_start *start_of(struct joined_reader *r, const struct graph_source *graph)
{
    if (graph->record_begins == NULL) {
        return NULL;
    }
    if (r->start == NULL || strcmp(r->start_text, graph->record_begins) != 0) {
        record_start_destroy(r->start);
        memory_free(r->start_text);
        r->start_text = memory_text(graph->record_begins);
        struct error e;
        int rc = record_start_compile(r->start_text, &r->start, &e);
        check(rc == 0);
    }
    record_start_set_format(r->start, &graph->decoding.form);
    return r->start;
}

static void begin(struct source_reader *base, const struct source_block *block)
{
    struct joined_reader *r = of(base);
    const struct graph_source *graph = block->graph;
    struct joiner_options options = {graph->format->read_container_line, start_of(r, graph),
                                     graph->record_wait_ms};
    check(block->starts_a_record || options.container == NULL);
    joiner_begin(r->joiner, &options);
    struct source_block lines = *block;
    lines.end = is_queue(r) ? block->end : block->limit;
    lines.is_stream = false;
    r->lines->ops->begin(r->lines, &lines);
    r->block = *block;
    r->block.end = is_queue(r) ? UINT64_MAX : block->end;
    r->piece = (struct source_piece){.used = 0};
    r->at = 0;
    r->line_count = r->first_line = r->given_to = 0;
    r->is_skipping = !block->starts_a_record;
    r->has_all_lines = r->is_through = false;
}

static struct source_done done(struct source_reader *base)
{
    struct joined_reader *r = of(base);
    struct source_done d = r->lines->ops->done(r->lines);
    struct joined_record left;
    if (is_queue(r)) {
        return d;
    }
    if (r->line_count == 0) {
        return (struct source_done){.next = r->is_skipping ? 0 : d.next, .sum = d.sum};
    }
    if (joiner_peek(r->joiner, &left)) {
        d.next = left.offset;
        d.lines_left = r->line_count - left.number;
    } else if (r->at < r->piece.text.size) {
        d.next = r->piece.offset + r->at;
    }
    d.bytes = d.next - r->first_offset;
    return d;
}

/* --- lines --- */

/* In a test's batch, offsets count from the start of the batch. */
static uint64_t piece_offset(const struct joined_reader *r)
{
    return is_queue(r) ? 0 : r->piece.offset;
}

static struct joiner_line cut_line(struct joined_reader *r)
{
    struct slice text = r->piece.text;
    if (r->piece.fault != NULL) {
        r->at = text.size;
        return (struct joiner_line){text, piece_offset(r), r->line_count, r->piece.fault};
    }
    size_t from = r->at + (piece_offset(r) + r->at == 0 ? utf8_mark_size(text) : 0);
    const char *newline = memchr(text.data + from, '\n', text.size - from);
    size_t to = newline == NULL ? text.size : (size_t)(newline - text.data);
    r->at = to + (newline != NULL);
    return (struct joiner_line){
        {text.data + from, to - from}, piece_offset(r) + from, r->line_count, NULL};
}

static bool begins_record(const struct joined_reader *r, const struct joiner_line *line)
{
    struct slice text = line->text;
    text.size -= text.size > 0 && text.data[text.size - 1] == '\r';
    return line->fault == NULL && record_start_matches(r->start, text);
}

static void add_line(struct joined_reader *r)
{
    struct joiner_line line = cut_line(r);
    if (r->is_skipping) {
        r->is_through = line.offset >= r->block.end;
        if (r->is_through || !begins_record(r, &line)) {
            return;
        }
        r->is_skipping = false;
    }
    r->first_offset = r->line_count == 0 ? line.offset : r->first_offset;
    r->line_count++;
    joiner_add(r->joiner, &line);
}

/* Without this warning, a log that never pauses would silently give no record for 16 MiB. */
static void say_waiting(const struct joined_reader *r)
{
    struct joined_record left;
    if (joiner_peek(r->joiner, &left) && left.is_stray && left.line_count >= STRAY_LINES_SAID) {
        log_warn_once(r->start_text,
                      "%s: record_begins matches none of its last %" PRIu64
                      " lines, which wait to become one record",
                      r->block.partition_name, left.line_count);
    }
}

static int read_lines(struct joined_reader *r, struct error *e)
{
    if (r->base.is_unwanted != NULL && atomic_load(r->base.is_unwanted) != 0) {
        return error_set(e, MILL_ESTOPPED, "stopped");
    }
    int rc = r->lines->ops->next(r->lines, &r->piece, e);
    r->at = 0;
    if (rc == 1 && r->piece.messages != NULL) { /* a named source has changed its kind */
        return error_set(e, MILL_EINVAL,
                         "%s: messages of a broker wait in its log, and cannot be joined; let the "
                         "previous script read them first",
                         r->block.partition_name);
    }
    if (rc == 1) {
        return 0;
    }
    r->piece = (struct source_piece){.used = 0};
    r->has_all_lines = true;
    if (rc == 0 && (r->block.takes_unfinished || joiner_is_too_long(r->joiner))) {
        joiner_end(r->joiner);
    } else if (rc == 0) {
        say_waiting(r);
    }
    return rc;
}

/* --- records --- */

static size_t size_without_empty_lines(struct slice text)
{
    while (text.size > 0 && text.data[text.size - 1] == '\n') {
        text.size--;
    }
    return text.size;
}

/* Adds a record as a message. Only the format "text" keeps empty lines. */
static void add_message(struct joined_reader *r, const struct joined_record *record)
{
    struct message m = {
        .offset = record->offset, .time_ms = -1, .value = record->text, .fault = record->fault};
    size_t size = size_without_empty_lines(m.value);
    if (r->block.graph->format->create_decoder != NULL && m.fault == NULL) {
        m.value.size = size;
        if (size == 0) {
            return;
        }
    }
    if (record->is_stray && size > 0 && m.fault == NULL) {
        r->strays[r->stray_count++] = r->messages.count;
    }
    r->numbers[r->messages.count] = record->number;
    messages_add(&r->messages, &m);
}

static void take_records(struct joined_reader *r)
{
    struct joined_record record;
    while (!messages_are_full(&r->messages) && joiner_peek(r->joiner, &record)) {
        r->is_through = record.is_border && record.offset >= r->block.end;
        if (r->is_through || !record.is_ready) {
            return;
        }
        add_message(r, &record);
        joiner_take(r->joiner);
    }
}

/* Returns the lines of the last records, as far as they are in the current piece. */
static struct slice sample_of(const struct joined_reader *r)
{
    struct joined_record left;
    uint64_t from = piece_offset(r);
    uint64_t to = joiner_peek(r->joiner, &left) ? left.offset : from + r->at;
    for (uint32_t i = 0; i < r->messages.count && r->piece.fault == NULL; i++) {
        uint64_t offset = r->messages.entries[i].offset;
        if (offset >= from && offset < to && to - offset <= SOURCE_SAMPLE_BYTES &&
            to - from <= r->piece.text.size) {
            return (struct slice){r->piece.text.data + (offset - from), (size_t)(to - offset)};
        }
    }
    return (struct slice){NULL, 0};
}

static int next(struct source_reader *base, struct source_piece *piece, struct error *e)
{
    struct joined_reader *r = of(base);
    messages_clear(&r->messages);
    r->stray_count = 0;
    while (!r->is_through) {
        take_records(r);
        if (r->is_through || messages_are_full(&r->messages)) {
            break;
        }
        if (r->at < r->piece.text.size) {
            add_line(r);
        } else if (r->messages.count > 0 || r->has_all_lines) {
            break;
        } else {
            int rc = read_lines(r, e);
            if (rc != 0) {
                return rc;
            }
        }
    }
    uint64_t first = r->messages.count > 0 ? r->messages.entries[0].offset : 0;
    *piece = (struct source_piece){
        .text = sample_of(r),
        .offset = first > r->given_to ? first : r->given_to,
        .messages = &r->messages,
        .strays = r->strays,
        .stray_count = r->stray_count,
    };
    r->given_to = piece->offset + r->messages.text.size;
    return r->messages.count > 0;
}

int joined_reader_find_end(struct source_reader **readers, const struct source_block *block,
                           uint64_t *end, struct error *e)
{
    check(block->starts_a_record);
    struct source_reader *r = source_reader_get(readers, block->reader, NULL);
    struct source_piece piece = {.used = 0};
    begin(r, block);
    int rc = 1;
    while (rc == 1) {
        rc = next(r, &piece, e);
    }
    uint64_t after = done(r).next;
    *end = after > block->start ? after : block->start;
    return rc;
}

/* --- where a record came from --- */

static uint64_t line(struct source_reader *base, uint64_t offset)
{
    struct joined_reader *r = of(base);
    uint32_t low = SEARCH_LAST(i, r->messages.count, r->messages.entries[i].offset <= offset);
    if (r->first_line == 0) {
        r->first_line = r->lines->ops->line(r->lines, r->first_offset);
    }
    return r->first_line == 0 ? 0 : r->first_line + r->numbers[low];
}

static int text_at(struct source_reader *base, uint64_t offset, size_t size, struct slice *text,
                   struct error *e)
{
    return of(base)->lines->ops->text_at(of(base)->lines, offset, size, text, e);
}

static int64_t written_ms(struct source_reader *base)
{
    return of(base)->lines->ops->written_ms(of(base)->lines);
}

static uint64_t client(struct source_reader *base, uint64_t offset)
{
    return of(base)->lines->ops->client(of(base)->lines, offset);
}

#define JOINED_READER                                                                              \
    .size = sizeof(struct joined_reader), .init = init, .deinit = deinit, .begin = begin,          \
    .next = next, .done = done

const struct source_reader_ops joined_file_reader = {JOINED_READER, .line = line,
                                                     .text_at = text_at, .written_ms = written_ms};
const struct source_reader_ops joined_queue_reader = {JOINED_READER};
const struct source_reader_ops joined_receiver_reader = {JOINED_READER, .client = client};
