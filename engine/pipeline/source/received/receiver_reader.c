/*
 * Reading a block of a receiver log: the lines that begin in [start, end) of its text. Broken lines
 * and those that are too long are pieces of their own. Messages are read like lines.
 *
 * Pieces are cut at multiples of LIMIT_CHUNK_BYTES of the text, so they do not depend on how the
 * text arrived; only many requests with headers end a piece earlier. No line is in two records.
 */
#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "base/memory.h"
#include "base/search.h"
#include "pipeline/source/reader.h"
#include "pipeline/source/received/received_message.h"
#include "pipeline/source/received/received_record.h"
#include "pipeline/source/received/receiver_log.h"
#include "pipeline/source/received/receiver_scan.h"

/* A piece ends with the line that reaches a multiple of LIMIT_CHUNK_BYTES. */
#define PIECE_BYTES_MAX (LIMIT_CHUNK_BYTES + RECEIVED_BYTES_MAX + LIMIT_TEXT_PADDING)
#define KEPT_BYTES_MAX  ((size_t)2 * LIMIT_CHUNK_BYTES)

/* A piece also ends when the requests of its lines reach this size. */
#define REQUESTS_BYTES ((size_t)4 * LIMIT_CHUNK_BYTES)

/* Lines from this offset on came from one connection. */
struct sender {
    uint64_t from;
    uint64_t connection;
    uint32_t request_at; /* in `requests` */
    uint32_t request_size;
};

struct receiver_reader {
    struct source_reader base;
    struct source_block block;
    struct receiver_log *log;
    struct receiver_position place;
    struct received_walk walk;
    struct disk_file file;
    bool is_open;
    bool must_begin;

    struct received_record record; /* the current record; `left` has its lines that remain */
    struct slice left;
    uint64_t left_at;            /* the offset of `left` in the text */
    struct source_piece special; /* with has_special: the next piece, a dead letter */
    bool has_special;
    char fault[128]; /* of a line that is too long */
    struct buffer joined;
    struct sender *senders; /* of the piece, by offset */
    uint32_t sender_count;
    uint32_t sender_capacity;
    struct buffer requests; /* of the senders */
    struct messages messages;
    struct source_done done;
};

static struct receiver_reader *of(struct source_reader *r)
{
    return (struct receiver_reader *)r;
}

static void init(struct source_reader *base)
{
    received_walk_init(&of(base)->walk);
    messages_init(&of(base)->messages);
    buffer_init(&of(base)->joined, PIECE_BYTES_MAX);
    buffer_init(&of(base)->requests, REQUESTS_BYTES + 2 * RECEIVED_NOTE_BYTES_MAX);
}

static void close_file(struct receiver_reader *r)
{
    if (r->is_open) {
        disk_close(r->walk.disk, &r->file);
        r->is_open = false;
    }
}

static void deinit(struct source_reader *base)
{
    struct receiver_reader *r = of(base);
    close_file(r);
    received_walk_deinit(&r->walk);
    buffer_deinit(&r->joined);
    buffer_deinit(&r->requests);
    messages_deinit(&r->messages);
    memory_free(r->senders);
}

static void begin(struct source_reader *base, const struct source_block *block)
{
    struct receiver_reader *r = of(base);
    check(block->start < block->end);
    close_file(r);
    r->block = *block;
    r->log = block->input;
    r->place = receiver_log_find(r->log, block->start);
    r->walk.disk = receiver_log_options_of(r->log)->disk;
    r->walk.key = receiver_log_options_of(r->log)->key;
    r->must_begin = true;
    r->has_special = false;
    r->sender_count = 0;
    buffer_clear(&r->requests);
    r->left = (struct slice){NULL, 0};
    r->done = (struct source_done){0};
    buffer_trim(&r->joined, KEPT_BYTES_MAX);
}

static struct source_done done(struct source_reader *base)
{
    close_file(of(base));
    return of(base)->done;
}

/* --- records --- */

static int open_file(struct receiver_reader *r, struct error *e)
{
    close_file(r);
    OWNED char *path =
        receiver_file_path(receiver_log_options_of(r->log)->folder, r->place.start, r->place.text);
    int rc = disk_open(r->walk.disk, path, DISK_READ, &r->file, e);
    r->is_open = rc == 0;
    if (rc == 0) {
        received_walk_begin(&r->walk, &r->file, r->place.start, r->place.at, r->place.limit);
    }
    return rc == MILL_ENOENT ? MILL_EIO : rc;
}

static int fail(const struct receiver_reader *r, int rc, struct error *e)
{
    if (rc == MILL_EIO) {
        return rc;
    }
    return error_set(e, MILL_ECORRUPT,
                     "%s: the received data in %s/%016" PRIx64 "-%016" PRIx64
                     ".log is damaged at byte %" PRIu64
                     "; restore the file, or start over with --fresh",
                     r->block.partition_name, receiver_log_options_of(r->log)->folder,
                     r->place.start, r->place.text, r->walk.at - r->place.start);
}

/* Reads the next record with text that the block needs; the log must have such a record.
 * @return 0, MILL_ECORRUPT, MILL_EIO */
static int next_record(struct receiver_reader *r, struct slice *bytes, struct error *e)
{
    for (;;) {
        int rc = received_walk_next(&r->walk, &r->record, bytes, e);
        if (rc == 0 && receiver_log_next(r->log, &r->place)) {
            rc = open_file(r, e);
            if (rc != 0) {
                return rc;
            }
            continue;
        }
        if (rc != 1) {
            return fail(r, rc, e);
        }
        uint64_t size = received_text_bytes(&r->record);
        if (size > 0 && r->record.text + size > r->block.start) {
            return 0;
        }
    }
}

/* Skip the lines that begin before the block. */
static void skip_to_start(const struct receiver_reader *r, struct slice *bytes)
{
    if (r->record.text >= r->block.start) {
        return;
    }
    size_t from = (size_t)(r->block.start - r->record.text) - 1;
    const char *newline = memchr(bytes->data + from, '\n', bytes->size - from);
    size_t passed = newline == NULL ? bytes->size : (size_t)(newline + 1 - bytes->data);
    bytes->data += passed;
    bytes->size -= passed;
}

/* --- pieces --- */

static int give(struct receiver_reader *r, const struct source_piece *given,
                struct source_piece *piece)
{
    *piece = *given;
    r->done.bytes += piece->text.size;
    r->done.next = piece->offset + piece->text.size;
    return 1;
}

/* Takes from `left` the lines that begin before `to`. */
static struct slice take(struct receiver_reader *r, uint64_t to)
{
    struct slice taken = r->left;
    if (r->left_at + r->left.size > to) {
        size_t from = (size_t)(to - r->left_at) - 1;
        const char *newline = memchr(r->left.data + from, '\n', r->left.size - from);
        if (newline != NULL) {
            taken.size = (size_t)(newline + 1 - r->left.data);
        }
    }
    r->left.data += taken.size;
    r->left.size -= taken.size;
    r->left_at += taken.size;
    return taken;
}

/* Returns the offset before which all text was given, or does not begin in the block. */
static uint64_t position(const struct receiver_reader *r)
{
    return r->left.size > 0 ? r->left_at : r->record.text + r->record.size;
}

/* Whether the messages of the log are frames that connections have sent. */
static bool has_frames(const struct receiver_reader *r)
{
    const struct graph_source *graph = r->block.graph;
    return graph != NULL && graph_has_frames(graph) && !graph->has_messages;
}

static const char *explain(struct receiver_reader *r)
{
    switch (r->record.kind) {
    case RECEIVED_BROKEN:
        return has_frames(r) ? "the connection ended within a frame"
                             : "the connection ended within the line";
    case RECEIVED_CROWDED:
        return "the line was not ended, and the unfinished lines of all connections together were "
               "more than 64 MiB";
    case RECEIVED_TOO_LONG:
        source_explain_too_long(r->fault, sizeof r->fault, r->record.line_size);
        return r->fault;
    case RECEIVED_LINES:
    case RECEIVED_PARTIAL:
    case RECEIVED_MESSAGES:
        break;
    }
    return NULL;
}

static void note_sender(struct receiver_reader *r)
{
    r->senders = memory_room(r->senders, r->sender_count, &r->sender_capacity, sizeof *r->senders);
    size_t size = r->record.is_bookmark ? 0 : r->record.note.size;
    r->senders[r->sender_count++] = (struct sender){r->left_at, r->record.connection,
                                                    (uint32_t)r->requests.size, (uint32_t)size};
    int rc = buffer_append(&r->requests, r->record.note.data, size);
    check(rc == 0);
}

/* Keeps only the last sender, whose lines begin the next piece. */
static void forget_senders(struct receiver_reader *r)
{
    r->senders[0] = r->senders[r->sender_count - 1];
    r->sender_count = 1;
    if (r->senders[0].request_at > 0) {
        buffer_drop(&r->requests, r->senders[0].request_at);
        r->senders[0].request_at = 0;
    }
}

/* Take the next record: its lines or messages go into `left`; anything else becomes the next piece.
 */
static int load(struct receiver_reader *r, struct error *e)
{
    struct slice bytes;
    int rc = next_record(r, &bytes, e);
    if (rc != 0) {
        return rc;
    }
    if (r->record.kind == RECEIVED_LINES) {
        size_t size = bytes.size;
        skip_to_start(r, &bytes);
        r->left = bytes;
        r->left_at = r->record.text + (size - bytes.size);
        note_sender(r);
    } else if (r->record.kind == RECEIVED_MESSAGES) {
        r->left = bytes;
        r->left_at = r->record.text;
        if (has_frames(r)) {
            note_sender(r);
        }
    } else if (r->record.text >= r->block.start) {
        r->has_special = true;
        r->special = (struct source_piece){
            .text = bytes,
            .offset = r->record.text,
            .fault = explain(r),
        };
    }
    return 0;
}

/* Join the lines of several records, after those in `first`. */
static int join_lines(struct receiver_reader *r, struct slice first, uint64_t at, uint64_t to,
                      struct error *e)
{
    buffer_clear(&r->joined);
    int rc = buffer_append(&r->joined, first.data, first.size);
    while (rc == 0 && at + r->joined.size < to && !r->has_special &&
           r->requests.size < REQUESTS_BYTES) {
        rc = load(r, e);
        if (rc != 0 || r->record.kind != RECEIVED_LINES) {
            break;
        }
        struct slice more = take(r, to);
        rc = buffer_append(&r->joined, more.data, more.size);
    }
    check(rc != MILL_ELIMIT);
    return rc != 0 ? rc : buffer_reserve(&r->joined, LIMIT_TEXT_PADDING);
}

/* Give lines up to the next multiple of LIMIT_CHUNK_BYTES. */
static int give_lines(struct receiver_reader *r, struct source_piece *piece, struct error *e)
{
    struct source_piece lines = {.offset = r->left_at, .padding = LIMIT_TEXT_PADDING};
    forget_senders(r);
    uint64_t to = (lines.offset / LIMIT_CHUNK_BYTES + 1) * LIMIT_CHUNK_BYTES;
    to = to < r->block.end ? to : r->block.end;
    lines.text = take(r, to);
    if (lines.offset + lines.text.size < to) {
        int rc = join_lines(r, lines.text, lines.offset, to, e);
        if (rc != 0) {
            return rc;
        }
        lines.text = buffer_slice(&r->joined);
    }
    return give(r, &lines, piece);
}

/* Gives a chunk of messages. @return 1; 0: no message of `left` begins in the block; or an error */
static int give_messages(struct receiver_reader *r, struct source_piece *piece, struct error *e)
{
    struct messages *chunk = &r->messages;
    int rc = 0;
    if (r->sender_count > 0) {
        forget_senders(r);
    }
    messages_clear(chunk);
    chunk->topic = (struct slice){"", 0};
    chunk->partition = -1; /* each message has its topic as its key */
    while (rc == 0 && r->record.kind == RECEIVED_MESSAGES && position(r) < r->block.end &&
           !messages_are_full(chunk) && r->requests.size < REQUESTS_BYTES) {
        struct message m;
        if (r->left.size == 0) {
            rc = load(r, e);
            continue;
        }
        if (!received_message_next(&r->left, &m)) {
            return fail(r, MILL_ECORRUPT, e);
        }
        m.offset = r->left_at;
        if (has_frames(r) && !r->record.is_bookmark) { /* trials need the request too */
            m.headers = r->record.note;
        }
        r->left_at = r->record.text + r->record.size - r->left.size;
        if (m.offset >= r->block.start) {
            messages_add(chunk, &m);
            r->done.bytes += r->left_at - m.offset;
            r->done.next = r->left_at;
        }
    }
    if (rc != 0 || chunk->count == 0) {
        return rc;
    }
    *piece = (struct source_piece){.offset = chunk->entries[0].offset, .messages = chunk};
    return 1;
}

static int next(struct source_reader *base, struct source_piece *piece, struct error *e)
{
    struct receiver_reader *r = of(base);
    int rc = 0;
    if (r->must_begin) {
        r->must_begin = false;
        r->record = (struct received_record){.text = r->block.start};
        rc = open_file(r, e);
    }
    while (rc == 0) {
        if (r->has_special) {
            r->has_special = false;
            return give(r, &r->special, piece);
        }
        if (position(r) >= r->block.end) {
            return 0;
        }
        if (r->left.size > 0 && r->record.kind == RECEIVED_LINES) {
            return give_lines(r, piece, e);
        }
        rc = r->left.size > 0 ? give_messages(r, piece, e) : load(r, e);
    }
    return rc;
}

/* Returns the last sender that begins at or before the offset, or else the first sender. NULL: the
 * piece has no senders. */
static const struct sender *find_sender(const struct receiver_reader *r, uint64_t offset)
{
    uint32_t low = SEARCH_LAST(i, r->sender_count, r->senders[i].from <= offset);
    return r->sender_count == 0 ? NULL : &r->senders[low];
}

static uint64_t client(struct source_reader *base, uint64_t offset)
{
    const struct sender *sender = find_sender(of(base), offset);
    return sender == NULL ? 0 : sender->connection;
}

static struct slice request(struct source_reader *base, uint64_t offset)
{
    const struct sender *sender = find_sender(of(base), offset);
    if (sender == NULL || sender->request_size == 0) {
        return (struct slice){NULL, 0};
    }
    return (struct slice){of(base)->requests.data + sender->request_at, sender->request_size};
}

const struct source_reader_ops receiver_reader = {
    .size = sizeof(struct receiver_reader),
    .init = init,
    .deinit = deinit,
    .begin = begin,
    .next = next,
    .done = done,
    .client = client,
    .request = request,
};
