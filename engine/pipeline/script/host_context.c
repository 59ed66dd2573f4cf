/*
 * The host as the owner of a time context (data/time/time_context.h): it provides the current
 * record and the earlier text of its file, and counts guesses.
 *
 * @thread the host's worker
 */
#include "pipeline/script/host.h"
#include "pipeline/script/record_location.h"
#include "pipeline/source/reader.h"

static struct record_location place_in_hand(const struct host *h)
{
    uint32_t segment = h->position.segment;
    return segment == HOST_RUNS_NOTHING
               ? (struct record_location){.offset = h->position.text_offset}
               : record_location_find(h, record_location_root(h, segment));
}

static struct slice record(void *owner)
{
    return place_in_hand(owner).record;
}

/* Reading the file is not the work of the script's function, so that function's deadline begins
 * again. */
static bool read_file(void *owner, uint64_t offset, size_t size, struct slice *text)
{
    struct host *h = owner;
    struct source_reader *reader = h->position.reader;
    bool is_in_script = h->position.segment != HOST_RUNS_NOTHING;
    *text = (struct slice){NULL, 0};
    if (h->read_back.rc != 0) {
        return false;
    }
    if (is_in_script) {
        watch_allow_all(&h->watch);
    }
    h->read_back.rc = reader->ops->text_at(reader, offset, size, text, &h->read_back.error);
    if (is_in_script) {
        h->control.call++;
        watch_allow(&h->watch, h->graph->options.deadline_ms);
    }
    return h->read_back.rc == 0;
}

static int64_t written_ms(void *owner)
{
    const struct host *h = owner;
    struct source_reader *reader = h->position.reader;
    bool is_file = h->time_context.text.size > 0 && reader->ops->written_ms != NULL;
    int64_t ms = is_file ? reader->ops->written_ms(reader) : 0;
    return ms > 0 ? ms : h->epoch.time_ms - h->epoch.lead_ms;
}

static void say(void *owner, struct slice time, const char *message)
{
    struct host *h = owner;
    const struct time_context *c = &h->time_context;
    struct record_location place = {.record = time};
    if (time.size > 0) {
        place.offset = record_location_offset(h, c->offset + (uint64_t)(time.data - c->text.data));
    } else {
        place = place_in_hand(h);
    }
    record_location_count(h, REASON_TIME, 0, message, &place);
}

/* Whether the text of the pieces is lines as they stand in a file. */
static bool has_lines_of_file(const struct host *h, const struct source_block *block)
{
    const struct graph_source *source = &h->graph->sources[block->source];
    return block->reader->text_at != NULL && !source->format->is_binary &&
           source->format->read_container_line == NULL;
}

void host_context_begin(struct host *h, const struct source_block *block)
{
    static const struct time_context_ops ops = {
        .record = record, .read = read_file, .written_ms = written_ms, .say = say};
    bool is_file = block != NULL && has_lines_of_file(h, block);
    h->time_context.ops = &ops;
    h->time_context.owner = h;
    time_context_begin_block(&h->time_context,
                             is_file ? (uint64_t)(block->source + 1) << 32 | block->partition : 0);
    time_context_use(&h->time_context);
}

void host_context_set_piece(struct host *h, const struct source_piece *piece)
{
    struct slice text = piece->value_count > 0 ? (struct slice){NULL, 0} : piece->text;
    h->time_context.text = piece->messages != NULL ? buffer_slice(&piece->messages->text) : text;
    h->time_context.offset = piece->offset;
}

int host_context_end(struct host *h, int rc, struct error *e)
{
    time_context_use(NULL);
    if (h->read_back.rc != 0 && rc == 0) {
        rc = error_set(e, h->read_back.rc, "%s", h->read_back.error.message);
    }
    h->read_back.rc = 0;
    error_clear(&h->read_back.error);
    return rc;
}
